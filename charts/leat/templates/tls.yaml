{{- if eq .Values.tls.mode "certManager" }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: leat
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "gateway") | nindent 4 }}
spec:
  secretName: leat-tls
  dnsNames:
    {{- include "leat.names" . | nindent 4 }}
  usages: [digital signature, key encipherment, server auth]
  privateKey:
    algorithm: ECDSA
    size: 256
    rotationPolicy: Always
  issuerRef:
    name: {{ required "tls.mode certManager requires tls.certManager.issuer.name"
      .Values.tls.certManager.issuer.name }}
    kind: {{ .Values.tls.certManager.issuer.kind }}
    group: {{ .Values.tls.certManager.issuer.group }}
{{- end }}
