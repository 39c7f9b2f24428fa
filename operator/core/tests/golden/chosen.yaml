apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {name: orders}
spec:
  shardCount: 40
  shardsPerPod: 10
  storage: {className: fast, size: 100Gi, deletionPolicy: Retain}
  pods:
    image: registry.example/leat:2
    nodeSelector: {disk: nvme}
    tolerations: [{key: dedicated, operator: Equal, value: leat, effect: NoSchedule}]
    seccompProfile: Localhost/leat.json
    labels: {azure.workload.identity/use: "true"}
    annotations: {prometheus.io/scrape: "true"}
    serviceAccountAnnotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::123456789012:role/lake"}
    resources: {requests: {cpu: "2", memory: 4Gi}}
