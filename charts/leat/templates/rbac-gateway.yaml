apiVersion: v1
kind: ServiceAccount
metadata:
  name: leat-gateway
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "gateway") | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: leat-gateway
  labels:
    {{- include "leat.labels" (list . "gateway") | nindent 4 }}
rules:
# Operations of the AWS API edit the resources. The gateway first checks the permissions of the
# caller, with the SubjectAccessReviews below.
- apiGroups: [leat.dev]
  resources:
  {{- range $file, $_ := .Files.Glob "crds/*.yaml" }}
  - {{ base $file | trimSuffix ".leat.dev.yaml" }}
  {{- end }}
  verbs: [get, list, watch, create, update, patch, delete]
- apiGroups: [leat.dev]
  resources: [streams/status, facecollections/status]
  verbs: [update, patch]
# Access keys are Secrets with the label leat.dev/access-key=true. RBAC cannot select labels, so
# this allows all Secrets.
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, list, watch]
# Secrets in calls of Data Firehose, such as a Splunk token, are stored in a Secret NAME-delivery.
- apiGroups: [""]
  resources: [secrets]
  verbs: [create, patch]
# A namespace is an account, and an access key belongs to a ServiceAccount.
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [serviceaccounts]
  verbs: [get]
- apiGroups: [authorization.k8s.io]
  resources: [subjectaccessreviews]
  verbs: [create]
# Pods and people exchange their tokens for temporary keys.
- apiGroups: [authentication.k8s.io]
  resources: [tokenreviews]
  verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: leat-gateway
  labels:
    {{- include "leat.labels" (list . "gateway") | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: leat-gateway
subjects:
- kind: ServiceAccount
  name: leat-gateway
  namespace: {{ .Release.Namespace }}
---
# Gateways share the signaling channels, so each knows the pods of the Service.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: leat-gateway
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "gateway") | nindent 4 }}
rules:
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: leat-gateway
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "gateway") | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: leat-gateway
subjects:
- kind: ServiceAccount
  name: leat-gateway
  namespace: {{ .Release.Namespace }}
