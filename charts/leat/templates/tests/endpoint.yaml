{{- if has .Values.tls.mode (list "none" "selfSigned") }}
# Without the labels of the chart's other pods, which may connect to streams directly.
apiVersion: v1
kind: Pod
metadata:
  name: leat-test-endpoint
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/name: leat-test
  annotations:
    helm.sh/hook: test
    # The pod is kept for `helm test --logs`.
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- with .Values.image.pullSecrets }}
  imagePullSecrets:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  securityContext:
    {{- include "leat.podSecurity" . | nindent 4 }}
  containers:
  - name: check
    image: {{ include "leat.image" . }}
    imagePullPolicy: {{ .Values.image.pullPolicy }}
    command:
    - leat-operator
    - check
    - --endpoint={{ include "leat.endpoint" . }}
    {{- if include "leat.tlsSecret" . }}
    - --ca-file=/etc/leat/tls/ca.crt
    {{- end }}
    resources:
      requests: {cpu: 20m, memory: 32Mi}
      limits: {memory: 64Mi}
    securityContext:
      {{- include "leat.containerSecurity" . | nindent 6 }}
  {{- if include "leat.tlsSecret" . }}
    volumeMounts:
    - {name: tls, mountPath: /etc/leat/tls}
  volumes:
  - {name: tls, configMap: {name: leat-root-ca.crt}}
  {{- end }}
{{- end }}
