{{- /* Runs when the operator has lost its permissions, so that it cannot add its finalizers again. */}}
{{- define "leat.uninstallHook" -}}
name: leat-uninstall
# Without the labels of the chart's other pods, which may connect to streams directly.
labels:
  app.kubernetes.io/name: leat-uninstall
annotations:
  helm.sh/hook: post-delete
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  namespace: {{ .Release.Namespace }}
  {{- include "leat.uninstallHook" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- include "leat.uninstallHook" . | nindent 2 }}
rules:
- apiGroups: [leat.dev]
  resources: [streams, deliverystreams, analyticsapps, analyticssnapshots, videostreams, leasetables]
  verbs: [get, list, patch]
- apiGroups: [leat.dev]
  resources:
  - streams/status
  - deliverystreams/status
  - analyticsapps/status
  - analyticssnapshots/status
  - videostreams/status
  - leasetables/status
  verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  {{- include "leat.uninstallHook" . | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: leat-uninstall
subjects:
- kind: ServiceAccount
  name: leat-uninstall
  namespace: {{ .Release.Namespace }}
---
apiVersion: batch/v1
kind: Job
metadata:
  namespace: {{ .Release.Namespace }}
  {{- include "leat.uninstallHook" . | nindent 2 }}
    helm.sh/hook-weight: "1"
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
spec:
  backoffLimit: 2
  template:
    spec:
      restartPolicy: Never
      serviceAccountName: leat-uninstall
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.operator.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.operator.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        {{- include "leat.podSecurity" . | nindent 8 }}
      containers:
      - name: detach
        image: {{ include "leat.image" . }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        command: [leat-operator, detach]
        resources:
          {{- toYaml .Values.operator.resources | nindent 10 }}
        securityContext:
          {{- include "leat.containerSecurity" . | nindent 10 }}
