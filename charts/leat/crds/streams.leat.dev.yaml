apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: streams.leat.dev
spec:
  group: leat.dev
  names:
    categories:
    - leat
    kind: Stream
    plural: streams
    shortNames:
    - kds
    singular: stream
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.openShardCount
      name: Shards
      type: integer
    - jsonPath: .status.phase
      name: Phase
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      priority: 1
      type: string
    - jsonPath: .status.workingReplicas
      name: Replicas
      type: string
    - jsonPath: .spec.pool
      name: Pool
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: Auto-generated derived type for StreamSpec via `CustomResource`
        properties:
          metadata:
            type: object
          spec:
            description: |-
              A Kinesis data stream: records in shards, in order within each shard, kept for a retention
              period.
            properties:
              deduplicateRetries:
                description: |-
                  Whether the retry of an AWS SDK gets the sequence numbers of its first attempt, instead of
                  storing the records again. true when not set. Set it to false if different calls can have the
                  same header amz-sdk-invocation-id and the same body, as when a test replays a request.
                nullable: true
                type: boolean
              encryption:
                description: Encrypts new records on disk. Without this field, records are not encrypted.
                nullable: true
                properties:
                  keyId:
                    description: The id of the master key in the Secret of master keys. StartStreamEncryption calls it KeyId.
                    maxLength: 2048
                    minLength: 1
                    type: string
                required:
                - keyId
                type: object
              limits:
                description: |-
                  The throughput limits of each shard. AWS: writes up to 1 MiB/s and 1,000 records/s, reads up to
                  2 MiB/s and 5 calls/s, as one AWS shard. Unlimited when not set.
                enum:
                - Unlimited
                - AWS
                nullable: true
                type: string
              maxRecordSizeKiB:
                description: The maximum size of a record's data, in KiB. 1024 when not set.
                format: uint32
                maximum: 10240.0
                minimum: 1024.0
                nullable: true
                type: integer
              maxShards:
                description: The maximum number of shards in mode OnDemand. 2500 when not set.
                format: uint32
                maximum: 2500.0
                minimum: 1.0
                nullable: true
                type: integer
              minShards:
                description: The minimum number of shards in mode OnDemand. 1 when not set.
                format: uint32
                maximum: 2500.0
                minimum: 1.0
                nullable: true
                type: integer
              mode:
                description: |-
                  How the number of shards is set. Provisioned: by shardCount or shardBoundaries. OnDemand: by the
                  load, between minShards and maxShards. Provisioned when not set.
                enum:
                - Provisioned
                - OnDemand
                nullable: true
                type: string
              pods:
                description: Settings of the stream's pods.
                nullable: true
                properties:
                  affinity:
                    description: |-
                      The affinity, as in a Pod. That in the chart's values when not set. Without podAntiAffinity,
                      the pods prefer different nodes.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  annotations:
                    additionalProperties:
                      type: string
                    description: Annotations for the pods.
                    maxProperties: 64
                    nullable: true
                    type: object
                  image:
                    description: The container image. When not set, that of the operator's own release, or for Flink the chart's flink.image.
                    maxLength: 512
                    minLength: 1
                    nullable: true
                    type: string
                  imagePullSecrets:
                    description: |-
                      The Secrets with which nodes pull the image, in the namespace of the resource. Those in the
                      chart's values when not set.
                    items:
                      description: A Secret in the namespace of the resource.
                      properties:
                        name:
                          description: The name of the Secret.
                          maxLength: 253
                          minLength: 1
                          type: string
                      required:
                      - name
                      type: object
                    maxItems: 16
                    nullable: true
                    type: array
                  labels:
                    additionalProperties:
                      type: string
                    description: |-
                      Labels for the pods, as in azure.workload.identity/use: "true". They do not replace Leat's
                      own labels.
                    maxProperties: 64
                    nullable: true
                    type: object
                  nodeSelector:
                    additionalProperties:
                      type: string
                    description: Labels that a node must have to run the pods. Any node when not set.
                    maxProperties: 64
                    nullable: true
                    type: object
                  priorityClassName:
                    description: The PriorityClass of the pods. That in the chart's values when not set.
                    maxLength: 253
                    minLength: 1
                    nullable: true
                    type: string
                  resources:
                    description: CPU and memory of each pod, as requests and limits of a container.
                    nullable: true
                    properties:
                      limits:
                        additionalProperties:
                          maxLength: 32
                          pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]i|[numkMGTPE]|[eE][0-9]+)?$
                          x-kubernetes-int-or-string: true
                        description: 'The most CPU and memory that each pod may use, as in memory: 2Gi.'
                        maxProperties: 16
                        nullable: true
                        type: object
                      requests:
                        additionalProperties:
                          maxLength: 32
                          pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]i|[numkMGTPE]|[eE][0-9]+)?$
                          x-kubernetes-int-or-string: true
                        description: 'CPU and memory reserved for each pod, as in cpu: 500m, memory: 1Gi.'
                        maxProperties: 16
                        nullable: true
                        type: object
                    type: object
                  seccompProfile:
                    description: |-
                      The seccomp profile: RuntimeDefault, Unconfined, or Localhost/ followed by the path of a
                      profile in the kubelet's seccomp directory, as in Localhost/profiles/leat.json.
                      When not set: the chart's profile for pods with logs if it is installed, or else RuntimeDefault.
                    maxLength: 512
                    nullable: true
                    pattern: ^(RuntimeDefault|Unconfined|Localhost/[^/].*)$
                    type: string
                  serviceAccountAnnotations:
                    additionalProperties:
                      type: string
                    description: 'Annotations for the ServiceAccount of the pods, as in eks.amazonaws.com/role-arn: ARN.'
                    maxProperties: 64
                    nullable: true
                    type: object
                  tolerations:
                    description: Node taints that the pods tolerate.
                    items:
                      properties:
                        effect:
                          description: NoSchedule, PreferNoSchedule or NoExecute. Without an effect, the toleration matches all effects.
                          type: string
                        key:
                          description: The key of the taint. Without a key, operator Exists matches all taints.
                          type: string
                        operator:
                          description: Equal, the default, compares the value. Exists accepts any value.
                          type: string
                        tolerationSeconds:
                          description: How long pods stay on a node with a NoExecute taint. Without a limit, they stay.
                          format: int64
                          type: integer
                        value:
                          description: The value of the taint, for Equal.
                          type: string
                      type: object
                    maxItems: 64
                    nullable: true
                    type: array
                  topologySpreadConstraints:
                    description: |-
                      How the pods are spread, as in a Pod. A constraint without labelSelector counts the pods of
                      this resource. Those in the chart's values when not set, or else the pods prefer different zones.
                    items:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    maxItems: 16
                    type: array
                type: object
              pool:
                description: |-
                  The pool of the stream: all streams with the same pool share pods. The stream has its own
                  pods when not set. Cannot be changed.
                maxLength: 40
                minLength: 1
                nullable: true
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                type: string
              recordDistributionStrategy:
                description: |-
                  How records are assigned to shards. UserPartitionKey: by the partition key that the producer
                  sets. Auto: evenly over all shards, whatever the partition key is. UserPartitionKey when not
                  set.
                enum:
                - UserPartitionKey
                - Auto
                nullable: true
                type: string
              replicas:
                description: |-
                  The number of pods that store each record: 1, 3 or 5. A record is acknowledged once a majority of them has it.
                  Can be changed while the stream is in use. When not set, a new stream gets 3 if three nodes can run them, and 1
                  otherwise. An existing stream keeps its number.
                format: uint32
                maximum: 5.0
                minimum: 1.0
                nullable: true
                type: integer
              resourcePolicy:
                description: |-
                  The stream's resource policy in the AWS API, as JSON. It grants access in addition to the
                  rights that callers have in Kubernetes.
                maxLength: 20480
                nullable: true
                type: string
              restoreFrom:
                description: |-
                  Begins with the records that an earlier stream has uploaded to the same bucket and prefix:
                  the name of this stream, or of its folder, NAME-ID. Only for a new stream; can be removed.
                maxLength: 145
                minLength: 1
                nullable: true
                pattern: ^[a-zA-Z0-9_.-]+$
                type: string
              retentionPeriodHours:
                description: |-
                  How long records are kept, in hours: 24 to 8760, except in the storage of a video stream. 24
                  when not set; leat standalone then keeps the value of an existing stream.
                format: uint32
                maximum: 87600.0
                minimum: 1.0
                nullable: true
                type: integer
              shardBoundaries:
                description: |-
                  The first hash key of each shard, for shards of unequal width: decimal numbers in increasing
                  order, the first one "0". SplitShard and MergeShards change this field. Ignored while
                  shardCount is a different number.
                items:
                  maxLength: 39
                  pattern: ^(0|[1-9][0-9]{0,38})$
                  type: string
                maxItems: 2500
                minItems: 1
                nullable: true
                type: array
              shardCount:
                description: |-
                  The number of shards. They cover equal parts of the hash key range, unless shardBoundaries
                  has this number of entries. 1 when neither is set. `kubectl scale` and autoscalers change
                  this field. They need a value, so the operator writes one into an empty field, as field
                  manager leat-operator-shards, and also writes shardBoundaries if the shards are of unequal
                  width. Such a value does not override shardBoundaries or mode OnDemand: the operator updates
                  or removes it.
                format: uint32
                maximum: 2500.0
                minimum: 1.0
                nullable: true
                type: integer
              shardLevelMetrics:
                description: CloudWatch metrics to measure for each shard as well.
                items:
                  description: A metric of each shard, by its CloudWatch name.
                  enum:
                  - IncomingBytes
                  - IncomingRecords
                  - OutgoingBytes
                  - OutgoingRecords
                  - WriteProvisionedThroughputExceeded
                  - ReadProvisionedThroughputExceeded
                  - IteratorAgeMilliseconds
                  type: string
                maxItems: 7
                type: array
              shardsPerPod:
                description: |-
                  The number of open shards on a pod before another pod is added. Each replica counts as a
                  shard. 16 when not set.
                format: uint32
                maximum: 1000.0
                minimum: 1.0
                nullable: true
                type: integer
              storage:
                description: How records are stored.
                nullable: true
                properties:
                  className:
                    description: |-
                      The StorageClass of the pods' volumes. The cluster's default when not set. Cannot be
                      changed.
                    maxLength: 253
                    minLength: 1
                    nullable: true
                    type: string
                  deletionPolicy:
                    description: |-
                      What happens to the records when the stream is deleted. Delete: they are deleted, after
                      the installation's keepDeletedHours if Kubernetes deletes the stream. Retain: volumes
                      stay until their PersistentVolumeClaims are deleted, and objects until you delete them. Delete
                      when not set.
                    enum:
                    - Delete
                    - Retain
                    nullable: true
                    type: string
                  retentionBytesPerShard:
                    description: |-
                      The maximum size of a shard on disk, in bytes. While a shard is larger, its oldest records
                      are removed before their retention period ends. Unlimited when not set.
                    format: uint64
                    minimum: 1048576.0
                    nullable: true
                    type: integer
                  size:
                    description: |-
                      The size of each pod's volume, as in "100Gi". "10Gi" when not set. A larger size expands the
                      volumes, if their StorageClass allows that. Volumes never shrink.
                    maxLength: 20
                    minLength: 1
                    nullable: true
                    pattern: ^[1-9][0-9]*(Mi|Gi|Ti|M|G|T)$
                    type: string
                type: object
              streamName:
                description: |-
                  The name of the stream in the AWS API: 1 to 128 of the characters a-z, A-Z, 0-9, '_', '.'
                  and '-'. The name of this resource when not set. Cannot be changed.
                maxLength: 128
                minLength: 1
                nullable: true
                type: string
              tags:
                additionalProperties:
                  type: string
                description: The stream's tags in the AWS API.
                maxProperties: 50
                type: object
              tieredStorage:
                description: Keeps older records in a bucket. The default of the installation when not set.
                nullable: true
                properties:
                  azureBlob:
                    description: A container in Azure Blob Storage.
                    nullable: true
                    properties:
                      account:
                        description: The storage account.
                        maxLength: 24
                        minLength: 3
                        pattern: ^[a-z0-9]+$
                        type: string
                      accountKeyRef:
                        description: |-
                          The Secret entry with the account key. The pod's own identity when neither this nor
                          sasTokenRef is set; with endpoint, no authentication.
                        nullable: true
                        properties:
                          key:
                            description: The key of the entry in the Secret's data.
                            maxLength: 253
                            minLength: 1
                            type: string
                          name:
                            description: The name of the Secret.
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - key
                        - name
                        type: object
                      container:
                        description: The container.
                        maxLength: 63
                        minLength: 3
                        type: string
                      endpoint:
                        description: The URL of an emulator, with the account if its paths contain it. Azure's when not set.
                        maxLength: 1000
                        nullable: true
                        pattern: ^https?://
                        type: string
                      prefix:
                        description: The start of object keys. Empty when not set.
                        maxLength: 1024
                        nullable: true
                        type: string
                      sasTokenRef:
                        description: The Secret entry with a shared access signature.
                        nullable: true
                        properties:
                          key:
                            description: The key of the entry in the Secret's data.
                            maxLength: 253
                            minLength: 1
                            type: string
                          name:
                            description: The name of the Secret.
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - key
                        - name
                        type: object
                    required:
                    - account
                    - container
                    type: object
                    x-kubernetes-validations:
                    - message: set accountKeyRef or sasTokenRef, not both
                      rule: '!has(self.accountKeyRef) || !has(self.sasTokenRef)'
                  deletionPolicy:
                    description: |-
                      What happens to the records when the stream is deleted. Delete: they are deleted, after
                      the installation's keepDeletedHours if Kubernetes deletes the stream. Retain: volumes
                      stay until their PersistentVolumeClaims are deleted, and objects until you delete them. Delete
                      when not set.
                    enum:
                    - Delete
                    - Retain
                    nullable: true
                    type: string
                  directory:
                    description: A directory. Only for leat standalone.
                    nullable: true
                    properties:
                      path:
                        description: The directory. A relative path begins at --files-dir.
                        maxLength: 1024
                        minLength: 1
                        type: string
                      prefix:
                        description: The start of the paths of files. Empty when not set.
                        maxLength: 1024
                        nullable: true
                        type: string
                    required:
                    - path
                    type: object
                    x-kubernetes-validations:
                    - message: 'directory is for leat standalone: on Kubernetes, use a bucket'
                      rule: '!has(self.path)'
                  enabled:
                    description: |-
                      True to upload records. With false, new records stay on disk, and earlier objects are still
                      read and deleted. true when not set.
                    nullable: true
                    type: boolean
                  gcs:
                    description: A bucket in Google Cloud Storage.
                    nullable: true
                    properties:
                      bucket:
                        description: The bucket.
                        maxLength: 222
                        minLength: 3
                        type: string
                      endpoint:
                        description: The URL of an emulator. Google's when not set.
                        maxLength: 1000
                        nullable: true
                        pattern: ^https?://
                        type: string
                      prefix:
                        description: The start of object keys. Empty when not set.
                        maxLength: 1024
                        nullable: true
                        type: string
                      serviceAccountRef:
                        description: |-
                          The Secret entry with the key file of a service account, JSON. The pod's own identity when
                          not set; with endpoint, no authentication.
                        nullable: true
                        properties:
                          key:
                            description: The key of the entry in the Secret's data.
                            maxLength: 253
                            minLength: 1
                            type: string
                          name:
                            description: The name of the Secret.
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - key
                        - name
                        type: object
                    required:
                    - bucket
                    type: object
                  localBytesPerShard:
                    description: |-
                      While a shard is larger than this on disk, its oldest uploaded records leave the disk earlier.
                      The size is that before packing. Unlimited when not set.
                    format: uint64
                    minimum: 1048576.0
                    nullable: true
                    type: integer
                  localHours:
                    description: How long uploaded records also stay on disk, in hours. 6 when not set.
                    format: uint32
                    maximum: 8760.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                  s3:
                    description: |-
                      A bucket in Amazon S3, or in another server with its API. Without any bucket, the stream uses
                      the default of the installation.
                    nullable: true
                    properties:
                      bucket:
                        description: The bucket.
                        maxLength: 63
                        minLength: 3
                        type: string
                      credentials:
                        description: The access key for requests to the bucket. The pod's own identity when not set.
                        nullable: true
                        properties:
                          accessKeyIdRef:
                            description: The Secret entry with the access key id.
                            properties:
                              key:
                                description: The key of the entry in the Secret's data.
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                description: The name of the Secret.
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - key
                            - name
                            type: object
                          secretAccessKeyRef:
                            description: The Secret entry with the secret access key.
                            properties:
                              key:
                                description: The key of the entry in the Secret's data.
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                description: The name of the Secret.
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - key
                            - name
                            type: object
                          sessionTokenRef:
                            description: The Secret entry with the session token, for temporary keys.
                            nullable: true
                            properties:
                              key:
                                description: The key of the entry in the Secret's data.
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                description: The name of the Secret.
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - key
                            - name
                            type: object
                        required:
                        - accessKeyIdRef
                        - secretAccessKeyRef
                        type: object
                      endpoint:
                        description: |-
                          The URL of the server, for servers other than AWS, as in http://minio:9000. AWS's when not
                          set.
                        maxLength: 1000
                        nullable: true
                        pattern: ^https?://
                        type: string
                      prefix:
                        description: The start of object keys. Empty when not set.
                        maxLength: 1024
                        nullable: true
                        type: string
                      region:
                        description: The region that requests are signed for. us-east-1 when not set.
                        maxLength: 64
                        minLength: 1
                        nullable: true
                        type: string
                    required:
                    - bucket
                    type: object
                  uploadIntervalSeconds:
                    description: The longest time that a record waits for its upload, in seconds. 60 when not set.
                    format: uint32
                    maximum: 21600.0
                    minimum: 5.0
                    nullable: true
                    type: integer
                type: object
                x-kubernetes-validations:
                - message: set only one of s3, gcs and azureBlob
                  rule: '[has(self.s3), has(self.gcs), has(self.azureBlob), has(self.directory)].filter(it, it).size() <= 1'
              warmThroughputMiBps:
                description: |-
                  The throughput for which a stream in mode OnDemand should always have enough shards, in
                  MiB/s.
                format: uint32
                maximum: 10000.0
                minimum: 1.0
                nullable: true
                type: integer
            type: object
            x-kubernetes-validations:
            - message: 'minShards is more than maxShards: lower one or raise the other'
              rule: '!has(self.minShards) || !has(self.maxShards) || self.minShards <= self.maxShards'
            - message: 'minShards and maxShards are for mode OnDemand: set mode to OnDemand, or set shardCount instead'
              rule: '!has(self.minShards) && !has(self.maxShards) || has(self.mode) && self.mode == ''OnDemand'''
            - message: shardBoundaries must begin with "0", the lowest hash key
              rule: '!has(self.shardBoundaries) || self.shardBoundaries[0] == ''0'''
            - message: 'shardBoundaries must be hash keys: below 2^128'
              rule: '!has(self.shardBoundaries) || self.shardBoundaries.all(key, ''000000000000000000000000000000000000000''.substring(size(key)) + key <= ''340282366920938463463374607431768211455'')'
            - message: 'streamName cannot be changed: create another Stream'
              rule: has(self.streamName) == has(oldSelf.streamName) && (!has(self.streamName) || self.streamName == oldSelf.streamName)
            - message: 'restoreFrom is only for a new stream: create another Stream'
              rule: '!has(self.restoreFrom) || has(oldSelf.restoreFrom)'
            - message: 'a stream cannot be moved into or out of a pool, because its records would stay behind: create another Stream'
              rule: has(self.pool) == has(oldSelf.pool) && (!has(self.pool) || self.pool == oldSelf.pool)
            - message: 'storage.className cannot be changed, because volumes cannot: create another Stream'
              rule: (has(self.storage) && has(self.storage.className)) == (has(oldSelf.storage) && has(oldSelf.storage.className)) && (!has(self.storage) || !has(self.storage.className) || self.storage.className == oldSelf.storage.className)
            - message: 'storage.retentionBytesPerShard deletes records: with tieredStorage, set its localBytesPerShard instead'
              rule: '!has(self.tieredStorage) || has(self.tieredStorage.enabled) && !self.tieredStorage.enabled || !has(self.storage) || !has(self.storage.retentionBytesPerShard)'
            - message: 'retained volumes need their objects: remove tieredStorage.deletionPolicy, or set storage.deletionPolicy to Delete'
              rule: '!has(self.tieredStorage) || !has(self.tieredStorage.deletionPolicy) || self.tieredStorage.deletionPolicy == ''Retain'' || !has(self.storage) || !has(self.storage.deletionPolicy) || self.storage.deletionPolicy == ''Delete'''
            - message: 'pods and shardsPerPod belong to the pool: remove them, or remove pool'
              rule: '!has(self.pool) || (!has(self.pods) && !has(self.shardsPerPod))'
            - message: 'storage.className, size and deletionPolicy belong to the pool: remove them, or remove pool'
              rule: '!has(self.pool) || !has(self.storage) || (!has(self.storage.className) && !has(self.storage.size) && !has(self.storage.deletionPolicy))'
          status:
            default:
              observedGeneration: 0
            description: The observed state of a stream.
            nullable: true
            properties:
              conditions:
                description: The conditions Accepted, Ready, Progressing and Degraded.
                items:
                  properties:
                    lastTransitionTime:
                      description: When the status last changed.
                      format: date-time
                      type: string
                    message:
                      description: The cause of the status, for people.
                      type: string
                    observedGeneration:
                      description: The generation of the resource that the condition is about.
                      format: int64
                      type: integer
                    reason:
                      description: The cause of the status, in one word for programs.
                      type: string
                    status:
                      description: True, False or Unknown.
                      type: string
                    type:
                      description: What the condition is about, as in Ready.
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                maxItems: 16
                type: array
              consumers:
                description: The registered consumers, which receive records by SubscribeToShard.
                items:
                  description: A registered consumer of a stream.
                  properties:
                    createdMs:
                      description: The time of the registration, in milliseconds since 1970.
                      format: uint64
                      minimum: 0.0
                      type: integer
                    name:
                      description: The name of the consumer in the AWS API.
                      type: string
                    resourcePolicy:
                      description: The resource policy of the consumer, as JSON.
                      nullable: true
                      type: string
                    tags:
                      additionalProperties:
                        type: string
                      description: The tags of the consumer in the AWS API.
                      type: object
                  required:
                  - createdMs
                  - name
                  type: object
                type: array
              dataKeys:
                description: |-
                  The data keys of the stream. Each has two entries: encrypted under a master key, and under the key that is
                  derived from this master key for the namespace.
                items:
                  description: 'A data key: it encrypts records of the stream.'
                  properties:
                    keyId:
                      description: The master key under which this key is encrypted.
                      type: string
                    number:
                      description: The number of the key in the stream, from 1.
                      format: uint32
                      minimum: 0.0
                      type: integer
                    wrapped:
                      description: The encrypted key, in base64.
                      type: string
                  required:
                  - keyId
                  - number
                  - wrapped
                  type: object
                type: array
              desiredBoundaries:
                description: |-
                  The first hash key of each shard that the stream should have. The operator splits and merges
                  shards until they match.
                items:
                  type: string
                type: array
              nextShard:
                default: 0
                description: The number that the next new shard gets.
                format: uint32
                minimum: 0.0
                type: integer
              observedGeneration:
                description: The generation of the spec that this status reflects.
                format: int64
                nullable: true
                type: integer
              openShardCount:
                description: The number of shards that take records.
                format: uint32
                minimum: 0.0
                nullable: true
                type: integer
              origins:
                description: The earlier streams whose shards were restored, the oldest first.
                items:
                  description: An earlier stream whose shards were restored.
                  properties:
                    createdMs:
                      description: Its creation time in the AWS API, which the restored stream keeps, in Unix milliseconds.
                      format: uint64
                      minimum: 0.0
                      nullable: true
                      type: integer
                    dataKeys:
                      description: Its data keys.
                      items:
                        description: 'A data key: it encrypts records of the stream.'
                        properties:
                          keyId:
                            description: The master key under which this key is encrypted.
                            type: string
                          number:
                            description: The number of the key in the stream, from 1.
                            format: uint32
                            minimum: 0.0
                            type: integer
                          wrapped:
                            description: The encrypted key, in base64.
                            type: string
                        required:
                        - keyId
                        - number
                        - wrapped
                        type: object
                      type: array
                    folder:
                      description: The folder with its objects, NAME-ID, after the prefix of the bucket.
                      type: string
                    nextShard:
                      description: Its shards have lower numbers than this.
                      format: uint32
                      minimum: 0.0
                      type: integer
                    versionOnVolumes:
                      description: 'If its logs were found on the volumes: the version of its last settings.'
                      format: uint64
                      minimum: 0.0
                      nullable: true
                      type: integer
                  required:
                  - folder
                  - nextShard
                  type: object
                type: array
              phase:
                description: CREATING, ACTIVE, UPDATING or DELETING, as StreamStatus in the AWS API.
                nullable: true
                type: string
              podAddresses:
                description: |-
                  The IP address of each pod of the StatefulSet, by its ordinal, or an empty string. With
                  these addresses, a failover needs no DNS.
                items:
                  type: string
                type: array
              selector:
                description: |-
                  The label selector for autoscalers. It finds the pods if shardsPerPod and replicas are 1;
                  otherwise it finds none, because CPU usage does not determine a number of shards then.
                nullable: true
                type: string
              shards:
                description: All shards whose records can be read, and those that are being created.
                items:
                  description: One shard of a stream.
                  properties:
                    adjacentParentShardId:
                      description: The upper of the two parents of a merged shard.
                      nullable: true
                      type: string
                    closedMs:
                      description: The time at which the shard was closed, in milliseconds since 1970.
                      format: uint64
                      minimum: 0.0
                      nullable: true
                      type: integer
                    createdMs:
                      description: The creation time of the shard, in milliseconds since 1970.
                      format: uint64
                      minimum: 0.0
                      type: integer
                    endOffset:
                      description: The offset after the last record of a closed shard.
                      format: uint64
                      minimum: 0.0
                      nullable: true
                      type: integer
                    endingHashKey:
                      description: The last hash key of the shard, decimal.
                      type: string
                    parentShardId:
                      description: The parent of a shard from a split, or the lower of the two parents of a merged shard.
                      nullable: true
                      type: string
                    placement:
                      description: The pods of a shard that is replicated, or has been.
                      nullable: true
                      properties:
                        complete:
                          description: True once exactly the wanted pods have had a replica that votes.
                          type: boolean
                        confirmedVersion:
                          description: The newest version of the shard's members that the operator has seen.
                          format: uint64
                          minimum: 0.0
                          type: integer
                        generation:
                          description: The number of changes of the wanted pods, and of forced recoveries.
                          format: uint64
                          minimum: 0.0
                          type: integer
                        leaving:
                          description: The ordinals of the pods that are no longer wanted, and may still have a replica.
                          items:
                            format: uint32
                            minimum: 0.0
                            type: integer
                          type: array
                        logId:
                          description: The id that the logs of all replicas have, in hexadecimal digits. A new shard has none.
                          nullable: true
                          type: string
                        onlyCandidate:
                          description: 'During a restore from volumes: the id of the only replica that may become the leader, or 0.'
                          nullable: true
                          type: string
                        pods:
                          description: The ordinals of the wanted pods.
                          items:
                            format: uint32
                            minimum: 0.0
                            type: integer
                          type: array
                        survivor:
                          description: 'After a forced recovery: the id of the remaining replica, in hexadecimal digits.'
                          nullable: true
                          type: string
                      required:
                      - complete
                      - confirmedVersion
                      - generation
                      - pods
                      type: object
                    pod:
                      description: The pod that stores the shard, or the preferred leader among those that do.
                      type: string
                    shardId:
                      description: The id of the shard in the AWS API.
                      type: string
                    startingHashKey:
                      description: The first hash key of the shard, decimal.
                      type: string
                    state:
                      description: The state of the shard.
                      enum:
                      - Pending
                      - Open
                      - Closing
                      - Closed
                      type: string
                  required:
                  - createdMs
                  - endingHashKey
                  - pod
                  - shardId
                  - startingHashKey
                  - state
                  type: object
                type: array
              statefulSet:
                description: The StatefulSet whose pods hold the shards.
                nullable: true
                type: string
              workingReplicas:
                description: |-
                  The number of replicas that work in the shard with the fewest, and the wanted number, as in
                  "2/3". A replica works if its pod is ready, and it leads its shard or follows a leader.
                nullable: true
                type: string
            type: object
        required:
        - spec
        title: Stream
        type: object
        x-kubernetes-validations:
        - message: 'spec.retentionPeriodHours: set 24 to 8760'
          rule: self.metadata.name.endsWith('-video') || !has(self.spec.retentionPeriodHours) || 24 <= self.spec.retentionPeriodHours && self.spec.retentionPeriodHours <= 8760
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.shardCount
        statusReplicasPath: .status.openShardCount
      status: {}
