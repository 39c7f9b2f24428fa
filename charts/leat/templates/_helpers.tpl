{{/* The labels of all objects. The argument is a list of the root context and a component. */}}
{{- define "leat.labels" -}}
{{- $root := index . 0 -}}
{{ include "leat.selector" . }}
app.kubernetes.io/version: {{ $root.Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ $root.Release.Service }}
helm.sh/chart: {{ printf "%s-%s" $root.Chart.Name $root.Chart.Version }}
{{- end }}

{{/*
The labels that select a component's pods. Stream pods accept connections only from pods in the operator's
namespace with the name label "leat", so it must not be changed.
*/}}
{{- define "leat.selector" -}}
{{- $root := index . 0 -}}
app.kubernetes.io/name: leat
app.kubernetes.io/component: {{ index . 1 }}
app.kubernetes.io/instance: {{ $root.Release.Name }}
{{- end }}

{{- define "leat.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{/* As the PodSecurity level "restricted" requires. */}}
{{- define "leat.podSecurity" -}}
runAsNonRoot: true
{{- if not .Values.clusterAssignsUserIds }}
runAsUser: 65532
runAsGroup: 65532
# Only the group can read the mounted Secrets.
fsGroup: 65532
{{- end }}
seccompProfile:
  type: RuntimeDefault
{{- end }}

{{- define "leat.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end }}

{{/* Spreads a component's pods over nodes and zones if possible. The argument is as for leat.labels. */}}
{{- define "leat.spread" -}}
affinity:
  podAntiAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
    - weight: 100
      podAffinityTerm:
        topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels:
            {{- include "leat.selector" . | nindent 12 }}
topologySpreadConstraints:
- maxSkew: 1
  topologyKey: topology.kubernetes.io/zone
  whenUnsatisfiable: ScheduleAnyway
  labelSelector:
    matchLabels:
      {{- include "leat.selector" . | nindent 6 }}
{{- end }}

{{/* The Secret with the certificate of the AWS endpoint; empty without TLS. */}}
{{- define "leat.tlsSecret" -}}
{{- if eq .Values.tls.mode "secret" -}}
{{ required "tls.mode secret requires tls.secretName" .Values.tls.secretName }}
{{- else if eq .Values.tls.mode "selfSigned" -}}
leat-endpoint-tls
{{- else if eq .Values.tls.mode "certManager" -}}
leat-tls
{{- end -}}
{{- end }}

{{- define "leat.scheme" -}}
{{ if eq .Values.tls.mode "none" }}http{{ else }}https{{ end }}
{{- end }}

{{- define "leat.endpoint" -}}
{{ include "leat.scheme" . }}://leat.{{ .Release.Namespace }}:4567
{{- end }}

{{/* The endpoint that GetDataEndpoint returns. Clients without TLS could not use one with it. */}}
{{- define "leat.videoEndpoint" -}}
{{- $endpoint := include "leat.endpoint" . }}
{{- if .Values.tls.allowPlainText }}{{ $endpoint = replace "https://" "http://" $endpoint }}{{ end }}
{{- .Values.gateway.videoEndpoint | default $endpoint }}
{{- end }}

{{/* The host names of the AWS endpoint, as a YAML list. */}}
{{- define "leat.names" -}}
{{- $names := list "leat" }}
{{- range list "" ".svc" ".svc.cluster.local" }}
{{- $names = append $names (printf "leat.%s%s" $.Release.Namespace .) }}
{{- end }}
{{- concat $names .Values.tls.extraNames | toYaml }}
{{- end }}

{{/* The environment variables for connections to destinations. The operator passes them on to its pods. */}}
{{- define "leat.destinations" -}}
{{- with .Values.bindings }}
- name: LEAT_BINDINGS
  value: {{ toJson . | quote }}
{{- end }}
{{- with .Values.tieredStorage }}
{{- if or .s3 .gcs .azureBlob }}
{{- $default := deepCopy . }}
{{- range list "s3" "gcs" "azureBlob" "localBytesPerShard" }}
{{- if not (get $default .) }}{{ $_ := unset $default . }}{{ end }}
{{- end }}
- name: LEAT_TIERED_STORAGE
  value: {{ toJson $default | quote }}
{{- end }}
{{- end }}
{{- if .Values.decodeWithoutSandbox }}
- name: LEAT_DECODE_WITHOUT_SANDBOX
  value: "true"
{{- end }}
{{- with .Values.egress }}
{{- if .proxy }}
- name: LEAT_PROXY
  value: {{ .proxy | quote }}
{{- with .noProxy }}
- name: LEAT_NO_PROXY
  value: {{ join "," . | quote }}
{{- end }}
{{- end }}
{{- with .caCertificates }}
- name: LEAT_CA_CERTIFICATES
  value: {{ . | quote }}
{{- end }}
{{- end }}
{{- end }}
