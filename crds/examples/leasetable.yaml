# The lease table of the KCL application OrderCounter. The KCL can also create its table by itself.
apiVersion: leat.dev/v1alpha1
kind: LeaseTable
metadata:
  name: order-counter
spec:
  tableName: OrderCounter
  partitionKey: {name: leaseKey, type: String}
  deletionProtection: true
