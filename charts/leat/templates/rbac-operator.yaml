apiVersion: v1
kind: ServiceAccount
metadata:
  name: leat-operator
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "operator") | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: leat-operator
  labels:
    {{- include "leat.labels" (list . "operator") | nindent 4 }}
rules:
# Leat's resources. The operator deletes none. It creates the Streams that store the records of other
# resources, and restores deleted ones. The operator gives its pods permission to read these resources, and the
# Secrets and ConfigMaps that they refer to. Kubernetes requires that the operator has these
# permissions itself.
- apiGroups: [leat.dev]
  resources: [streams, deliverystreams, analyticsapps, analyticssnapshots, videostreams, leasetables, facecollections]
  verbs: [get, list, watch, create, update, patch]
- apiGroups: [leat.dev]
  resources:
  - streams/status
  - deliverystreams/status
  - analyticsapps/status
  - analyticssnapshots/status
  - videostreams/status
  - leasetables/status
  - facecollections/status
  verbs: [update, patch]
# Required for owner references if the cluster uses OwnerReferencesPermissionEnforcement.
- apiGroups: [leat.dev]
  resources:
  - streams/finalizers
  - deliverystreams/finalizers
  - analyticsapps/finalizers
  - videostreams/finalizers
  - leasetables/finalizers
  verbs: [update, patch]
# The objects for these resources in their namespaces. Server-side apply needs `patch`, and `create`
# for the first time.
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [services, configmaps, serviceaccounts]
  verbs: [get, list, watch, create, patch]
# What the operator permits to programs on Apache Flink: the ConfigMaps by which Flink elects a leader, and records.
- apiGroups: [""]
  resources: [configmaps]
  verbs: [update, delete]
- apiGroups: [leat.dev]
  resources: [streams/records]
  verbs: [get, create]
- apiGroups: [leat.dev]
  resources: [deliverystreams/records]
  verbs: [create]
- apiGroups: [leat.dev]
  resources: [streams/consumers]
  verbs: [get, list, create, delete]
# The certificates of stream pods. Their names contain the names of streams, and RBAC supports
# neither labels nor patterns, so this allows all Secrets.
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, list, watch, create, patch]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, list, watch, create, patch]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [roles, rolebindings]
  verbs: [get, list, watch, create, patch]
# To see which pods are ready, to restart pods with replicas in a safe order, and to move pods off dead nodes.
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, watch, delete]
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
# To give each namespace the certificate authority of the AWS endpoint, and to see that one is being deleted.
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get, list, watch]
# To place replicas in different zones, and to find volumes that no node can reach.
- apiGroups: [""]
  resources: [nodes, persistentvolumes]
  verbs: [list, watch]
# To delete those volumes, and the volumes of deleted streams. To expand volumes whose class allows it.
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, list, watch, patch, delete]
# To keep the volumes of deleted resources for a while, to restore them, and to delete their objects in the end.
- apiGroups: [""]
  resources: [persistentvolumes]
  verbs: [get, patch]
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [create]
- apiGroups: [batch]
  resources: [jobs]
  verbs: [get, create, delete]
- apiGroups: [storage.k8s.io]
  resources: [storageclasses]
  verbs: [list, watch]
# To report why a pod cannot be created or has no volume.
- apiGroups: [""]
  resources: [events]
  verbs: [list, watch]
# To report events.
- apiGroups: ["", events.k8s.io]
  resources: [events]
  verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: leat-operator
  labels:
    {{- include "leat.labels" (list . "operator") | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: leat-operator
subjects:
- kind: ServiceAccount
  name: leat-operator
  namespace: {{ .Release.Namespace }}
---
# For the election of the active operator, and for the Secrets that store deleted resources.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: leat-operator
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "operator") | nindent 4 }}
rules:
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, create, update]
- apiGroups: [""]
  resources: [secrets]
  verbs: [update, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: leat-operator
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "operator") | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: leat-operator
subjects:
- kind: ServiceAccount
  name: leat-operator
  namespace: {{ .Release.Namespace }}
