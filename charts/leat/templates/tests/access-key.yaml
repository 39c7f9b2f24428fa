{{- if .Values.tests.accessKey.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: leat-test
  namespace: {{ .Release.Namespace }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: leat-test
  namespace: {{ .Release.Namespace }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: leat-edit
subjects:
- kind: ServiceAccount
  name: leat-test
  namespace: {{ .Release.Namespace }}
---
apiVersion: v1
kind: Secret
metadata:
  name: leat-test
  namespace: {{ .Release.Namespace }}
  labels:
    leat.dev/access-key: "true"
  annotations:
    leat.dev/service-account: leat-test
data:
  {{- with (lookup "v1" "Secret" .Release.Namespace "leat-test").data }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  aws_access_key_id: {{ printf "LEAT%s" (randAlphaNum 16 | upper) | b64enc }}
  aws_secret_access_key: {{ randAlphaNum 40 | b64enc }}
  {{- end }}
{{- if has .Values.tls.mode (list "none" "selfSigned") }}
---
# Without the labels of the chart's other pods, which may connect to streams directly.
apiVersion: v1
kind: Pod
metadata:
  name: leat-test
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/name: leat-test
  annotations:
    helm.sh/hook: test
    # The pod is kept for `helm test --logs`, which shows its measurements.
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
  - name: bench
    image: {{ include "leat.image" . }}
    imagePullPolicy: {{ .Values.image.pullPolicy }}
    command:
    - leat
    - bench
    - --endpoint={{ include "leat.endpoint" . }}
    - --region={{ .Values.region }}
    - --stream=leat-helm-test
    - --create
    - --shards=1
    - --records=1000
    - --check
    env:
    - name: AWS_ACCESS_KEY_ID
      valueFrom:
        secretKeyRef:
          name: leat-test
          key: aws_access_key_id
    - name: AWS_SECRET_ACCESS_KEY
      valueFrom:
        secretKeyRef:
          name: leat-test
          key: aws_secret_access_key
    {{- if include "leat.tlsSecret" . }}
    - name: AWS_CA_BUNDLE
      value: /etc/leat/tls/ca.crt
    {{- end }}
    resources:
      requests: {cpu: 100m, memory: 64Mi}
      limits: {memory: 256Mi}
    securityContext:
      {{- include "leat.containerSecurity" . | nindent 6 }}
  {{- if include "leat.tlsSecret" . }}
    volumeMounts:
    - {name: tls, mountPath: /etc/leat/tls}
  volumes:
  - {name: tls, configMap: {name: leat-root-ca.crt}}
  {{- end }}
{{- end }}
{{- end }}
