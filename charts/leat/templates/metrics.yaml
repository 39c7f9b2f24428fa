{{- if .Values.metrics.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: leat-operator
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "operator") | nindent 4 }}
    {{- with .Values.metrics.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "leat.selector" (list . "operator") | nindent 6 }}
  endpoints:
  - port: admin
    path: /metrics
    interval: {{ .Values.metrics.serviceMonitor.interval }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: leat-gateway
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "gateway") | nindent 4 }}
    {{- with .Values.metrics.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "leat.selector" (list . "gateway") | nindent 6 }}
  endpoints:
  - port: admin
    path: /metrics
    interval: {{ .Values.metrics.serviceMonitor.interval }}
---
# The pods of the data plane in all namespaces, by the labels of their Services.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: leat-streams
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "streams") | nindent 4 }}
    {{- with .Values.metrics.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  namespaceSelector:
    any: true
  selector:
    matchLabels:
      app.kubernetes.io/name: leat
      app.kubernetes.io/managed-by: leat-operator
    matchExpressions:
    - {key: app.kubernetes.io/component, operator: In, values: [stream, delivery, analytics, video]}
  endpoints:
  - port: admin
    path: /metrics
    interval: {{ .Values.metrics.serviceMonitor.interval }}
{{- end }}
{{- if (.Values.metrics.prometheusRule).enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: leat
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "alerts") | nindent 4 }}
    {{- with .Values.metrics.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- .Files.Get "files/alerts.yaml" | nindent 2 }}
{{- end }}
{{- if .Values.metrics.dashboard.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: leat-dashboard
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "dashboard") | nindent 4 }}
    {{- with .Values.metrics.dashboard.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
data:
  leat.json: |-
    {{- .Files.Get "files/dashboard.json" | nindent 4 }}
{{- end }}
