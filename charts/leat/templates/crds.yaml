{{- /*
Helm creates the definitions in crds/, but does not upgrade them. As templates, they would need an adoption by hand in
existing installations, and a rollback would remove fields from the resources. A new installation needs the Job too,
because the definitions of an uninstalled version stay.
*/}}
{{- define "leat.crdRules" -}}
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames:
  {{- range $file, $_ := .Files.Glob "crds/*.yaml" }}
  - {{ base $file | trimSuffix ".yaml" }}
  {{- end }}
  verbs: [get, create, patch]
- apiGroups: [apps]
  resources: [deployments]
  resourceNames: [leat-gateway]
  verbs: [get]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterroles]
  resourceNames: [leat-view]
  verbs: [get]
{{- end }}
{{- /* An upgrade with --reuse-values has no such value. */}}
{{- if ne (toString (.Values.crds).upgrade) "false" }}
{{- $rules := include "leat.crdRules" . }}
{{- $args := list }}
{{- with include "leat.plainTextQuestion" . }}{{ $args = append $args (print "--stop-if-plain-text=" .) }}{{ end }}
{{- with include "leat.viewQuestion" . }}{{ $args = append $args (print "--stop-if-view-reads-data=" .) }}{{ end }}
{{- $job := dict "root" . "name" "leat-crds" "hook" "pre-install,pre-upgrade" "command" "apply-crds" "args" $args "rules" $rules }}
{{ include "leat.hookJob" $job }}
{{- end }}
