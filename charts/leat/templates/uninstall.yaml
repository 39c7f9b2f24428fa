{{- /* Runs when the operator has lost its permissions, so that it cannot add its finalizers again. */}}
{{- define "leat.uninstallRules" -}}
- apiGroups: [leat.dev]
  resources: [streams, deliverystreams, analyticsapps, analyticssnapshots, videostreams, leasetables, facecollections]
  verbs: [get, list, patch]
- apiGroups: [""]
  resources: [persistentvolumeclaims]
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
{{- end }}
{{- $rules := include "leat.uninstallRules" . }}
{{ include "leat.hookJob" (dict "root" . "name" "leat-uninstall" "hook" "post-delete" "command" "detach" "rules" $rules) }}
