{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: leat-gateway
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "gateway") | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "leat.selector" (list . "gateway") | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
  - ports:
    - port: aws
    - port: admin
    {{- with .Values.networkPolicy.gatewayFrom }}
    from:
      {{- toYaml . | nindent 6 }}
    {{- end }}
  # Gateways pass the clients of signaling channels and the positions of fan-out consumers to each other.
  - ports:
    - port: signaling
    from:
    - podSelector:
        matchLabels:
          {{- include "leat.selector" (list . "gateway") | nindent 10 }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: leat-operator
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "operator") | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "leat.selector" (list . "operator") | nindent 6 }}
  policyTypes: [Ingress]
  # For metrics.
  ingress:
  - ports:
    - port: admin
{{- end }}
