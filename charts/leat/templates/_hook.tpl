{{/*
A Job that Helm runs as a hook, with permissions that exist only for the time of the Job. The argument is a dictionary:
root, name, hook, command and args (of leat-operator), and rules (of a ClusterRole, in YAML).
*/}}
{{- define "leat.hookJob" -}}
{{- $values := .root.Values -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  namespace: {{ .root.Release.Namespace }}
  {{- include "leat.hookMetadata" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- include "leat.hookMetadata" . | nindent 2 }}
rules:
{{ .rules }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  {{- include "leat.hookMetadata" . | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ .name }}
subjects:
- kind: ServiceAccount
  name: {{ .name }}
  namespace: {{ .root.Release.Namespace }}
---
apiVersion: batch/v1
kind: Job
metadata:
  namespace: {{ .root.Release.Namespace }}
  {{- include "leat.hookMetadata" . | nindent 2 }}
    helm.sh/hook-weight: "1"
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
spec:
  backoffLimit: 2
  template:
    metadata:
      # With the sidecar of a service mesh, the Job would never end.
      labels:
        sidecar.istio.io/inject: "false"
      annotations:
        linkerd.io/inject: disabled
    spec:
      restartPolicy: Never
      serviceAccountName: {{ .name }}
      {{- with $values.image.pullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $values.operator.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $values.operator.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        {{- include "leat.podSecurity" .root | nindent 8 }}
      containers:
      - name: {{ .command }}
        image: {{ include "leat.image" .root }}
        imagePullPolicy: {{ $values.image.pullPolicy }}
        command: [leat-operator, {{ .command }}]
        {{- with .args }}
        args: {{ toJson . }}
        {{- end }}
        resources:
          {{- toYaml $values.operator.resources | nindent 10 }}
        securityContext:
          {{- include "leat.containerSecurity" .root | nindent 10 }}
{{- end }}

{{- define "leat.hookMetadata" -}}
name: {{ .name }}
# Without the labels of the chart's other pods, which may connect to streams directly.
labels:
  app.kubernetes.io/name: {{ .name }}
annotations:
  helm.sh/hook: {{ .hook }}
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
