# All settings of the chart. One installation serves the whole cluster, so its names are fixed: the
# AWS endpoint is the Service `leat` in the release's namespace.

image:
  # The image for operator, gateways and streams. It is not in a public registry: build it with
  # `docker build -t REPOSITORY:TAG .`, then push it to your registry or load it onto the nodes.
  repository: leat.dev/leat
  # The appVersion of the chart when empty.
  tag: ""
  pullPolicy: IfNotPresent
  # Secrets for a private registry, such as [{name: regcred}], for the pods of this chart. The pods
  # of streams run in other namespaces, and use pods.imagePullSecrets.
  pullSecrets: []

crds:
  # A Job applies the custom resource definitions of the image before each installation and upgrade.
  # Without the Job, apply them yourself (docs/upgrades.md).
  upgrade: true

# The number of pods that store each record of new streams, delivery streams, video streams and lease tables that name
# none: 1, 3 or 5. With 0, they get 3 if three nodes can run them, and 1 otherwise. Existing resources keep their number.
defaultReplicas: 0

# Raises the format level of all volumes with records, and restarts their pods. Level 2 compresses older records,
# level 3 recognizes retries after a restart, and level 4 makes small writes to many shards faster.
# The level cannot be lowered, and earlier versions no longer open the volumes (docs/disk-space.md).
# With 0, an existing installation keeps its level, and a new one gets the highest.
formatLevel: 0

# Defaults for the pods of all resources, also of those that the AWS API creates. The same field in
# spec.pods of a resource replaces its default. A change restarts the pods.
pods:
  # Such as [{name: regcred}]. The Secrets must exist in each namespace with resources.
  imagePullSecrets: []
  priorityClassName: ""
  # As in a Pod. Without podAntiAffinity, the pods of a resource prefer different nodes.
  affinity: {}
  # As in a Pod. A constraint without labelSelector counts the pods of one resource. When empty, they
  # prefer different zones.
  topologySpreadConstraints: []
  nodeSelector: {}
  tolerations: []

# The servers and credentials for the buckets, functions, domains, catalogs and secrets that requests name,
# and the cloud identity of pods, by namespace (docs/bindings.md). The Secrets are in the namespace of the release.
# With the first binding of a bucket, function or catalog, ALL namespaces need bindings for that kind.
bindings: []
# - namespaces: [shop]
#   buckets:
#   - names: [shop-*]
#     endpoint: http://minio.storage.svc:9000
#     credentials: {accessKeyIdRef: {name: minio, key: id}, secretAccessKeyRef: {name: minio, key: secret}}
#   functions:
#   - url: http://functions.shop.svc/{name}
#   serviceAccountAnnotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::123456789012:role/shop"}

# The hours for which the volumes and objects of a resource stay after its deletion in Kubernetes, so that you can restore it
# (docs/deletion.md). 0 erases them at once.
keepDeletedHours: 24

# The default for all streams, with the fields of a Stream's spec.tieredStorage (docs/tiered-storage.md). Each namespace has
# a folder below the prefix. The credentials come from `bindings`, or from Secrets in the namespace of the stream.
tieredStorage:
  # One of these names the bucket, as in `s3: {bucket: leat-records}`. Without any, there is no default.
  s3: {}
  gcs: {}
  azureBlob: {}
  # With false, only streams that have spec.tieredStorage upload their records.
  enabled: true
  localHours: 6
  # 0 for no limit.
  localBytesPerShard: 0
  uploadIntervalSeconds: 60
  deletionPolicy: Delete

# The connections of streams, delivery streams, SQL applications and video streams to HTTP servers and buckets.
egress:
  # The URL of an HTTP proxy. None when empty.
  proxy: ""
  # The domains and networks that are reached without the proxy.
  noProxy: [localhost, .svc, .cluster.local, .internal, 127.0.0.0/8, 169.254.0.0/16]
  # Certificate authorities to trust beside those of the system, in PEM.
  caCertificates: ""

# True to decode video and run models on nodes without seccomp. A producer's media could then attack the pod.
decodeWithoutSandbox: false

# True for OpenShift: no pod names a user or a group, so that the cluster can assign them.
clusterAssignsUserIds: false

# The region in signatures of clients and in ARNs.
region: us-east-1

# The log level, as for RUST_LOG: "info", "debug", "info,kube=warn".
log: info

# TLS for the AWS endpoint.
tls:
  # selfSigned   a certificate that the operator issues and renews, from an authority of its own.
  # secret       the certificate in your Secret `secretName`, with tls.crt, tls.key, and ca.crt for a private authority.
  # certManager  a certificate in the Secret leat-tls that cert-manager creates and renews.
  # none         plain HTTP. Records, tokens and temporary keys can be read on the network.
  mode: selfSigned
  # True to accept plain HTTP beside TLS, while clients change to it. A forwarded port needs no TLS in any case.
  # When not set, it is false, but an upgrade stops if the gateways have accepted plain HTTP so far.
  allowPlainText: null
  # Mode secret: the name of the Secret.
  secretName: ""
  # Modes selfSigned and certManager: more names for the certificate, besides those of the Service.
  extraNames: []
  selfSigned:
    # The validity of the authority in days. The operator renews it after half of this time.
    days: 3650
  certManager:
    issuer:
      name: ""
      # Issuer or ClusterIssuer.
      kind: Issuer
      group: cert-manager.io

operator:
  # One replica is active, the others are on standby.
  replicas: 2
  # The StatefulSets of pools, which many streams share.
  pools:
    # The number of open shards in each pod.
    shardsPerPod: 100
    # The size of the volume of each pod.
    volumeSize: 20Gi
  # The time after which a pod with replicas gets an empty volume if no node can reach its own, as after
  # the deletion of its node. 0 for never.
  lostVolumeDelaySeconds: 600
  # Streams in mode OnDemand.
  onDemand:
    # The interval of load checks. A shard is split if it received more than half of an AWS shard's
    # limit in this interval.
    intervalSeconds: 15
    # Neighbouring shards are merged when both have had little load for this time.
    quietSeconds: 900
  resources:
    requests: {cpu: 20m, memory: 64Mi}
    limits: {memory: 512Mi}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}

gateway:
  # Serves the web console at /console/.
  console: true
  # Lets people sign in with a token that the Kubernetes API accepts. Their roles then also give access to records.
  tokenSignIn: true
  # The URL at which producers and players of video streams reach the gateways, for GetDataEndpoint. When empty, the name
  # of the Service, which is known only within the cluster.
  videoEndpoint: ""
  # A TURN server for WebRTC clients that cannot reach each other directly.
  turn:
    # Its addresses, as in turn:turn.example.com:3478?transport=udp. None when empty.
    servers: []
    # The name of a Secret in the namespace of the release. Its entry `secret` is the server's static-auth-secret.
    secretName: ""
  # Ignored when autoscaling is enabled.
  replicas: 2
  autoscaling:
    enabled: false
    minReplicas: 2
    maxReplicas: 10
    # The target use of the requested CPU, in percent.
    targetCPU: 70
  service:
    # ClusterIP, NodePort or LoadBalancer.
    type: ClusterIP
    annotations: {}
    # For LoadBalancer: the CIDRs of allowed clients. All clients when empty.
    sourceRanges: []
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    # There is no CPU limit, because throttling increases latency.
    limits: {memory: 1Gi}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}

flink:
  # The image for AnalyticsApps of runtime Flink, with VERSION in place of the version in the resource. Images of the
  # same structure work too: Flink in /opt/flink or $FLINK_HOME, Java, and bash.
  image: flink:VERSION-java17
  # The bucket for the state of applications that name none, such as those that the AWS API creates.
  # Each namespace has the folder PREFIX/namespaces/NAMESPACE there.
  storage:
    bucket: ""
    # The start of object keys.
    prefix: ""
    # The region of this bucket, and of those with code, imports and exports. us-east-1 when empty.
    region: ""
    # The URL of the server, for servers other than AWS.
    endpoint: ""
    # The name of a Secret with the entries access_key_id and secret_access_key, which each namespace has to have. Its programs
    # can read the key. Without it, pods use their web identity or the role of their node (docs/analytics/flink.md).
    namespaceSecret: ""
    # Must be empty: one key for all namespaces is refused.
    secretName: ""

rbac:
  # Adds leat-view-resources to Kubernetes' own ClusterRole view, and leat-edit to edit and admin:
  # users who may edit a namespace may then also read and put records there. Leat's ClusterRoles
  # exist in any case, because access keys are bound to them. With kubectl, leat-edit equals the
  # right to create pods, and gives access to the encryption keys of the namespace.
  aggregate: true
  # True to let `view` read records, video and leases too, as leat-view does.
  # When not set, it is false, but an upgrade stops if `view` could read them so far.
  viewReadsData: null

networkPolicy:
  # Allows only connections to the AWS endpoint and to metrics. Requires a network
  # plugin that enforces NetworkPolicies. (Streams and Flink always have a NetworkPolicy, which the
  # operator creates. Without such a plugin, every pod can reach Flink's ports, which have no login.)
  enabled: false
  # The allowed clients of the AWS endpoint and of the gateways' metrics, as in `from` of a
  # NetworkPolicy. All clients when empty.
  gatewayFrom: []

metrics:
  # ServiceMonitors for the Prometheus operator: for Leat's operator, the gateways, and the streams
  # and delivery streams of all namespaces.
  serviceMonitor:
    enabled: false
    interval: 30s
    # The labels by which your Prometheus selects ServiceMonitors.
    labels: {}
  # A PrometheusRule with the alerts of files/alerts.yaml.
  prometheusRule:
    enabled: false
    # The labels by which your Prometheus selects rules.
    labels: {}
  # A ConfigMap with a dashboard for Grafana's sidecar.
  dashboard:
    enabled: false
    labels:
      grafana_dashboard: "1"

seccomp:
  # io_uring makes writes faster, but the default profiles of containerd and Docker refuse it. This
  # DaemonSet installs a profile on each node that allows io_uring. All pods with logs then use the
  # profile, unless their resource names another.
  # The DaemonSet writes to the node as root, so the namespace must have the PodSecurity level
  # `privileged`. Otherwise, copy files/seccomp-io-uring.json to the nodes yourself.
  installer:
    enabled: false
    # The kubelet's root directory.
    kubeletDir: /var/lib/kubelet
    # The image that keeps the pod running after the installation.
    pauseImage: registry.k8s.io/pause:3.10
    # The default also covers tainted nodes for streams.
    tolerations:
    - operator: Exists

# `helm test` checks that the AWS endpoint is ready and refuses requests without an access key. It
# needs tls.mode none or selfSigned, because the chart does not know the authority of other
# certificates.
tests:
  accessKey:
    # Also puts 1,000 records into a new stream, reads them, and deletes the stream. For this, the
    # chart creates an access key that may edit the streams in the release's namespace.
    create: false
