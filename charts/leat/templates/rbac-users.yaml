{{- define "leat.viewRules" -}}
- apiGroups: [leat.dev]
  resources:
  - streams
  - streams/status
  - streams/scale
  - streams/consumers
  - streams/policy
  - streams/tags
  - deliverystreams
  - deliverystreams/status
  - deliverystreams/tags
  - analyticsapps
  - analyticsapps/tags
  - analyticsapps/status
  - analyticssnapshots
  - analyticssnapshots/status
  - analyticssnapshots/tags
  - videostreams
  - videostreams/status
  - videostreams/tags
  - signalingchannels
  - signalingchannels/tags
  - facecollections
  - facecollections/tags
  - leasetables
  - leasetables/tags
  - leasetables/status
  verbs: [get, list, watch]
{{- end -}}
# ClusterRoles for users and access keys. The API server only serves the subresources `status` and
# `scale`. The others, such as `streams/records`, exist for permission checks of the gateway.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: leat-view-resources
  labels:
    {{- include "leat.labels" (list . "users") | nindent 4 }}
    {{- if .Values.rbac.aggregate }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
    {{- end }}
rules:
{{ include "leat.viewRules" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: leat-view
  labels:
    {{- include "leat.labels" (list . "users") | nindent 4 }}
    {{- if .Values.rbac.viewReadsData }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    {{- end }}
rules:
{{ include "leat.viewRules" . }}
- apiGroups: [leat.dev]
  resources:
  - streams/records
  - deliverystreams/records
  - videostreams/media
  - signalingchannels/connections
  - leasetables/items
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: leat-edit
  labels:
    {{- include "leat.labels" (list . "users") | nindent 4 }}
    {{- if .Values.rbac.aggregate }}
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
    {{- end }}
rules:
- apiGroups: [leat.dev]
  resources:
  - streams
  - streams/records
  - streams/consumers
  - streams/policy
  - streams/tags
  - deliverystreams
  - deliverystreams/records
  - deliverystreams/tags
  - analyticsapps
  - analyticsapps/tags
  - analyticssnapshots
  - analyticssnapshots/tags
  - videostreams
  - videostreams/media
  - videostreams/tags
  - signalingchannels
  - signalingchannels/connections
  - signalingchannels/tags
  - facecollections
  - facecollections/tags
  - leasetables
  - leasetables/items
  - leasetables/tags
  - metrics
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
- apiGroups: [leat.dev]
  resources: [streams/scale]
  verbs: [get, update, patch]
# Only the operator changes the status.
- apiGroups: [leat.dev]
  resources:
  - streams/status
  - deliverystreams/status
  - analyticsapps/status
  - videostreams/status
  - leasetables/status
  verbs: [get]
---
# Faces are biometric data, so no other role includes `facecollections/faces`.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: leat-faces
  labels:
    {{- include "leat.labels" (list . "users") | nindent 4 }}
rules:
- apiGroups: [leat.dev]
  resources: [facecollections, facecollections/faces, facecollections/tags]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
