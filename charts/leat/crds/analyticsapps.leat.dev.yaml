apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: analyticsapps.leat.dev
spec:
  group: leat.dev
  names:
    categories:
    - leat
    kind: AnalyticsApp
    plural: analyticsapps
    shortNames:
    - aapp
    singular: analyticsapp
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.runtime
      name: Runtime
      type: string
    - jsonPath: .status.conditions[?(@.type=='Ready')].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=='Ready')].reason
      name: Reason
      type: string
    - jsonPath: .status.lastSnapshotTime
      name: Snapshot
      type: date
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: A Kinesis Data Analytics application.
        properties:
          spec:
            description: 'An analytics application: SQL over streams in one pod of Leat, or any program on Apache Flink.'
            properties:
              applicationName:
                description: |-
                  The name of the application in the AWS API: 1 to 128 of the characters a-z, A-Z, 0-9, '_',
                  '.' and '-'. The name of this resource when not set. Cannot be changed.
                maxLength: 128
                minLength: 1
                nullable: true
                type: string
              checkpointing:
                description: 'Checkpoints: stored state from which the application continues after a restart.'
                nullable: true
                properties:
                  enabled:
                    description: True to take checkpoints. true when not set.
                    nullable: true
                    type: boolean
                  intervalSeconds:
                    description: The time between the starts of two checkpoints, in seconds. 60 when not set.
                    format: uint32
                    maximum: 86400.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  minPauseSeconds:
                    description: |-
                      The minimum time between the end of a checkpoint and the start of the next one, in seconds.
                      5 when not set.
                    format: uint32
                    maximum: 86400.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                  s3:
                    description: |-
                      The bucket that stores the checkpoints. Checkpoints of runtime Flink need it, unless the chart has
                      flink.storage. With runtime SQL, it gets a copy of the checkpoint and the snapshots, for the loss of the volume.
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
                type: object
                x-kubernetes-validations:
                - message: 'enabled is false: remove intervalSeconds and minPauseSeconds'
                  rule: '!has(self.enabled) || self.enabled || !(has(self.intervalSeconds) || has(self.minPauseSeconds))'
              flink:
                description: The application, for runtime Flink.
                nullable: true
                properties:
                  args:
                    description: The program's arguments.
                    items:
                      maxLength: 4096
                      type: string
                    maxItems: 100
                    nullable: true
                    type: array
                  autoscaling:
                    description: Adapts the parallelism to the load of Kinesis streams. Off when not set.
                    nullable: true
                    properties:
                      enabled:
                        description: |-
                          True to adapt the parallelism, which starts at the configured one and does not fall below it.
                          false when not set.
                        nullable: true
                        type: boolean
                      parallelismMax:
                        description: |-
                          The maximum parallelism. It is also at most the number of open shards that the application
                          reads. 32 when not set.
                        format: uint32
                        maximum: 4096.0
                        minimum: 1.0
                        nullable: true
                        type: integer
                    type: object
                  awsNames:
                    description: |-
                      True to lead AWS's host names for Kinesis and Firehose to Leat within the application's pods.
                      Set it to false for a program that uses streams on AWS. true when not set.
                    nullable: true
                    type: boolean
                  configuration:
                    additionalProperties:
                      type: string
                    description: Flink configuration options, as in Flink's configuration file.
                    maxProperties: 200
                    nullable: true
                    type: object
                  entryClass:
                    description: The class to run. The main class in the JAR's manifest when not set.
                    maxLength: 512
                    minLength: 1
                    nullable: true
                    pattern: ^[A-Za-z_$][A-Za-z0-9_$.]*$
                    type: string
                  jar:
                    description: |-
                      The program as a JAR file. A program in Python is a zip file, whose main file is the property
                      python in the group kinesis.analytics.flink.run.options.
                    nullable: true
                    properties:
                      persistentVolumeClaim:
                        description: A file on a volume that many pods can mount.
                        nullable: true
                        properties:
                          claimName:
                            description: The name of the PersistentVolumeClaim, in the same namespace.
                            maxLength: 253
                            minLength: 1
                            type: string
                          path:
                            description: The path of the file on the volume, as in jobs/clicks.jar.
                            maxLength: 1024
                            minLength: 1
                            pattern: ^[^/]
                            type: string
                        required:
                        - claimName
                        - path
                        type: object
                      sha256:
                        description: |-
                          The SHA-256 of the file, hexadecimal. Pods refuse a file with a different hash. Not checked
                          when not set.
                        maxLength: 64
                        nullable: true
                        pattern: ^[0-9a-f]{64}$
                        type: string
                      tls:
                        description: How the server's certificate is verified.
                        nullable: true
                        properties:
                          caRef:
                            description: |-
                              The Secret entry with the CA certificates to trust, in PEM. The CA certificates of the
                              system when not set.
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
                          insecureSkipVerify:
                            description: Accepts any certificate, for tests only. false when not set.
                            nullable: true
                            type: boolean
                        type: object
                      tokenRef:
                        description: The Secret entry with the bearer token for the download. None when not set.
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
                      url:
                        description: An http, https or s3 URL. Pods download the file when they start.
                        maxLength: 2048
                        nullable: true
                        pattern: ^(https?|s3)://
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: set exactly one of url and persistentVolumeClaim
                      rule: '[has(self.url), has(self.persistentVolumeClaim)].exists_one(set, set)'
                  libraries:
                    description: |-
                      More JAR files on the class path of all pods, such as connectors for SQL. When not set, a program
                      in SQL has the connectors kinesis and firehose.
                    items:
                      description: The location of the JAR file. Set exactly one.
                      properties:
                        persistentVolumeClaim:
                          description: A file on a volume that many pods can mount.
                          nullable: true
                          properties:
                            claimName:
                              description: The name of the PersistentVolumeClaim, in the same namespace.
                              maxLength: 253
                              minLength: 1
                              type: string
                            path:
                              description: The path of the file on the volume, as in jobs/clicks.jar.
                              maxLength: 1024
                              minLength: 1
                              pattern: ^[^/]
                              type: string
                          required:
                          - claimName
                          - path
                          type: object
                        sha256:
                          description: |-
                            The SHA-256 of the file, hexadecimal. Pods refuse a file with a different hash. Not checked
                            when not set.
                          maxLength: 64
                          nullable: true
                          pattern: ^[0-9a-f]{64}$
                          type: string
                        tls:
                          description: How the server's certificate is verified.
                          nullable: true
                          properties:
                            caRef:
                              description: |-
                                The Secret entry with the CA certificates to trust, in PEM. The CA certificates of the
                                system when not set.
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
                            insecureSkipVerify:
                              description: Accepts any certificate, for tests only. false when not set.
                              nullable: true
                              type: boolean
                          type: object
                        tokenRef:
                          description: The Secret entry with the bearer token for the download. None when not set.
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
                        url:
                          description: An http, https or s3 URL. Pods download the file when they start.
                          maxLength: 2048
                          nullable: true
                          pattern: ^(https?|s3)://
                          type: string
                      type: object
                      x-kubernetes-validations:
                      - message: set exactly one of url and persistentVolumeClaim
                        rule: '[has(self.url), has(self.persistentVolumeClaim)].exists_one(set, set)'
                    maxItems: 20
                    nullable: true
                    type: array
                  logLevel:
                    description: The log level. INFO when not set.
                    enum:
                    - ERROR
                    - WARN
                    - INFO
                    - DEBUG
                    nullable: true
                    type: string
                  metricsLevel:
                    description: Has no effect. Leat only stores the value, and returns it in AWS's API.
                    enum:
                    - APPLICATION
                    - TASK
                    - OPERATOR
                    - PARALLELISM
                    nullable: true
                    type: string
                  parallelism:
                    description: The number of parallel tasks of each Flink operator. 1 when not set.
                    format: uint32
                    maximum: 4096.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  parallelismPerKpu:
                    description: The number of parallel tasks in each pod. 1 when not set.
                    format: uint32
                    maximum: 8.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  propertyGroups:
                    additionalProperties:
                      additionalProperties:
                        type: string
                      type: object
                    description: Properties that the program reads at run time, by property group.
                    maxProperties: 50
                    nullable: true
                    type: object
                  sql:
                    description: The program as Flink SQL statements.
                    maxLength: 102400
                    minLength: 1
                    nullable: true
                    type: string
                  streams:
                    description: |-
                      The names of the streams and delivery streams that the program uses, besides those that
                      propertyGroups, args and sql name. When set, also to an empty list, the program's access key
                      covers no others. When not set, it covers all in the namespace.
                    items:
                      maxLength: 128
                      minLength: 1
                      type: string
                    maxItems: 200
                    nullable: true
                    type: array
                  version:
                    description: The version of Flink, which is the start of the image's tag. 1.20 when not set.
                    maxLength: 16
                    nullable: true
                    pattern: ^[12]\.[0-9]+(\.[0-9]+)?$
                    type: string
                type: object
                x-kubernetes-validations:
                - message: 'entryClass and args are for a jar: remove them'
                  rule: has(self.jar) || !(has(self.entryClass) || has(self.args))
                - message: 'autoscaling.parallelismMax is less than parallelism: raise parallelismMax'
                  rule: '!has(self.autoscaling) || !has(self.autoscaling.parallelismMax) || (has(self.parallelism) ? self.parallelism : 1) <= self.autoscaling.parallelismMax'
              pods:
                description: |-
                  Settings of the pods. With runtime Flink, resources are those of one KPU: 1 CPU and 4 GiB
                  when not set.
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
                  The pool of the application, for runtime SQL: all applications with the same pool share a
                  StatefulSet. The application has its own when not set. Cannot be changed.
                maxLength: 40
                minLength: 1
                nullable: true
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                type: string
              resetTime:
                description: |-
                  Any time, as in 2026-12-24T08:00:00Z. When it is set or changed, the application begins anew
                  at the startingPosition of its inputs, for runtime SQL.
                format: date-time
                maxLength: 64
                nullable: true
                type: string
              runtime:
                description: |-
                  The engine that runs the application. An application whose sql has the dialect Flink can
                  move to the other engine, without its state.
                enum:
                - SQL
                - Flink
                type: string
              snapshots:
                description: 'Snapshots: stored state from which a new version of the application can continue.'
                nullable: true
                properties:
                  countMax:
                    description: |-
                      The number of snapshots to keep. The oldest is deleted first. Snapshots
                      that take has named do not count, and stay. 10 when not set.
                    format: uint32
                    maximum: 1000.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  delete:
                    description: The names of snapshots to delete. Names without a snapshot are ignored.
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 1000
                    nullable: true
                    type: array
                  enabled:
                    description: True to take a snapshot before each change and each stop, for runtime Flink. true when not set.
                    nullable: true
                    type: boolean
                  intervalSeconds:
                    description: The interval between additional snapshots, in seconds. Never when not set.
                    format: uint32
                    maximum: 2592000.0
                    minimum: 60.0
                    nullable: true
                    type: integer
                  restore:
                    description: |-
                      The state with which the application starts. It is restored once, and again whenever type,
                      snapshotName or requestTime changes.
                    nullable: true
                    properties:
                      allowNonRestoredState:
                        description: |-
                          True to skip state in the snapshot that the application no longer uses, instead of refusing
                          to start. With runtime SQL, a change of the code makes all state unused. false when not set.
                        nullable: true
                        type: boolean
                      requestTime:
                        description: |-
                          Any time, as in 2026-12-24T08:00:00Z. Change it to repeat the restore, or to start a job of
                          Flink that has ended.
                        format: date-time
                        maxLength: 64
                        nullable: true
                        type: string
                      snapshotName:
                        description: |-
                          The name of the snapshot, for RESTORE_FROM_CUSTOM_SNAPSHOT. With runtime Flink, also the URL of
                          a savepoint, such as status.location of an AnalyticsSnapshot.
                        maxLength: 2048
                        minLength: 1
                        nullable: true
                        type: string
                      type:
                        description: |-
                          The snapshot to restore. SKIP_RESTORE_FROM_SNAPSHOT: start with empty state.
                          RESTORE_FROM_LATEST_SNAPSHOT: the newest one, if there is any. RESTORE_FROM_CUSTOM_SNAPSHOT:
                          snapshotName. RESTORE_FROM_LATEST_SNAPSHOT when not set.
                        enum:
                        - SKIP_RESTORE_FROM_SNAPSHOT
                        - RESTORE_FROM_LATEST_SNAPSHOT
                        - RESTORE_FROM_CUSTOM_SNAPSHOT
                        nullable: true
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: set snapshotName with type RESTORE_FROM_CUSTOM_SNAPSHOT, and only with it
                      rule: (has(self.type) && self.type == 'RESTORE_FROM_CUSTOM_SNAPSHOT') == has(self.snapshotName)
                  rollBack:
                    description: |-
                      The name of a snapshot to which the application returns now, for runtime Flink. Together with
                      the settings of that time, it undoes a change. Each name has this effect once.
                    maxLength: 256
                    minLength: 1
                    nullable: true
                    type: string
                  skip:
                    description: |-
                      True to stop or change the application now, without a snapshot: it continues from its newest
                      checkpoint. For applications that cannot take snapshots any more. false when not set.
                    nullable: true
                    type: boolean
                  take:
                    description: The name of a snapshot to take now. Nothing happens if a snapshot has this name already.
                    maxLength: 256
                    minLength: 1
                    nullable: true
                    pattern: ^[a-zA-Z0-9_.-]+$
                    type: string
                type: object
              sql:
                description: The application, for runtime SQL. Runtime Flink runs its code if the dialect is Flink.
                nullable: true
                properties:
                  code:
                    description: The SQL statements of the application. They can be empty while it is stopped.
                    maxLength: 102400
                    type: string
                  dialect:
                    description: |-
                      The SQL dialect of code. Kinesis: that of runtime SQL-1_0, with streams, pumps and ROWTIME.
                      Flink: that of Flink SQL, with its windowing table functions. Query: one SELECT as for
                      `leat sql query`, whose rows are in the stream RESULT. Kinesis when not set.
                    enum:
                    - Kinesis
                    - Flink
                    - Query
                    nullable: true
                    type: string
                  inputs:
                    description: |-
                      The sources that the application reads. It needs one to run. Empty with dialect Flink, whose
                      tables name their streams.
                    items:
                      description: A source that the application reads.
                      properties:
                        deliveryStream:
                          description: The records that producers send to a DeliveryStream in the same namespace.
                          nullable: true
                          properties:
                            name:
                              description: The name of the DeliveryStream.
                              maxLength: 64
                              minLength: 1
                              type: string
                          required:
                          - name
                          type: object
                        namePrefix:
                          description: |-
                            The start of the names of the in-application streams. _001, _002 and so on follow, up to
                            parallelism.
                          maxLength: 32
                          minLength: 1
                          pattern: ^[a-zA-Z][a-zA-Z0-9_]*$
                          type: string
                        parallelism:
                          description: The number of in-application streams over which the shards are distributed. 1 when not set.
                          format: uint32
                          maximum: 64.0
                          minimum: 1.0
                          nullable: true
                          type: integer
                        processing:
                          description: A transformation of the records before they become rows. None when not set.
                          nullable: true
                          properties:
                            jq:
                              description: A jq program that runs in the pod. Each of its results becomes a record.
                              nullable: true
                              properties:
                                program:
                                  description: The source text of the program.
                                  maxLength: 65536
                                  minLength: 1
                                  type: string
                              required:
                              - program
                              type: object
                            lambda:
                              description: A function that is called by the AWS Lambda API.
                              nullable: true
                              properties:
                                bufferingSizeMiB:
                                  description: |-
                                    The maximum size of the records in a call, in MiB. 1 when not set, 0.25 for splunk,
                                    0.25 for snowflake.
                                  format: double
                                  maximum: 3.0
                                  minimum: 0.2
                                  nullable: true
                                  type: number
                                credentials:
                                  description: The access key for the calls. The pod's own identity when not set.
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
                                  description: The URL of the Lambda API, for servers other than AWS. AWS's when not set.
                                  maxLength: 1000
                                  nullable: true
                                  pattern: ^https?://
                                  type: string
                                functionArn:
                                  description: The ARN or the name of the function.
                                  maxLength: 512
                                  minLength: 1
                                  type: string
                                intervalSeconds:
                                  description: |-
                                    How long a call waits for more records, in seconds. 60 when not set,
                                    30 for snowflake.
                                  format: uint32
                                  maximum: 900.0
                                  minimum: 0.0
                                  nullable: true
                                  type: integer
                                retries:
                                  description: The number of retries of a failed call. 3 when not set.
                                  format: uint32
                                  maximum: 300.0
                                  minimum: 0.0
                                  nullable: true
                                  type: integer
                              required:
                              - functionArn
                              type: object
                            vrl:
                              description: 'Not implemented: a delivery stream with Vector Remap Language does not run. Use `jq`.'
                              nullable: true
                              properties:
                                program:
                                  description: The source text of the program.
                                  maxLength: 65536
                                  minLength: 1
                                  type: string
                              required:
                              - program
                              type: object
                            webhook:
                              description: An HTTP service with the request and response format of a Firehose transformation Lambda.
                              nullable: true
                              properties:
                                bufferingSizeMiB:
                                  description: The maximum size of the records in a call, in MiB. 1 when not set.
                                  format: double
                                  maximum: 3.0
                                  minimum: 0.2
                                  nullable: true
                                  type: number
                                intervalSeconds:
                                  description: How long a call waits for more records, in seconds. 60 when not set.
                                  format: uint32
                                  maximum: 900.0
                                  minimum: 0.0
                                  nullable: true
                                  type: integer
                                retries:
                                  description: The number of retries of a failed call. 3 when not set.
                                  format: uint32
                                  maximum: 300.0
                                  minimum: 0.0
                                  nullable: true
                                  type: integer
                                timeoutSeconds:
                                  description: The time limit for a response, in seconds. 300 when not set.
                                  format: uint32
                                  maximum: 300.0
                                  minimum: 1.0
                                  nullable: true
                                  type: integer
                                tls:
                                  description: How the server's certificate is verified.
                                  nullable: true
                                  properties:
                                    caRef:
                                      description: |-
                                        The Secret entry with the CA certificates to trust, in PEM. The CA certificates of the
                                        system when not set.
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
                                    insecureSkipVerify:
                                      description: Accepts any certificate, for tests only. false when not set.
                                      nullable: true
                                      type: boolean
                                  type: object
                                tokenRef:
                                  description: The Secret entry with the bearer token for the requests. None when not set.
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
                                url:
                                  description: The URL of the service.
                                  maxLength: 1000
                                  pattern: ^https?://
                                  type: string
                              required:
                              - url
                              type: object
                          type: object
                          x-kubernetes-validations:
                          - message: 'set exactly one transform: lambda, webhook, vrl or jq'
                            rule: '[has(self.lambda), has(self.webhook), has(self.vrl), has(self.jq)].exists_one(set, set)'
                        schema:
                          description: The format of the records and the columns of the rows.
                          properties:
                            columns:
                              description: The columns.
                              items:
                                description: A column of the rows.
                                properties:
                                  mapping:
                                    description: |-
                                      The location of the value in a record. For JSON: a JSONPath, as in $.user.id; $. and the
                                      column's name when not set. For CSV: the position in the row, from 0; the position in this
                                      list when not set.
                                    maxLength: 65535
                                    minLength: 1
                                    nullable: true
                                    type: string
                                  name:
                                    description: The name of the column.
                                    maxLength: 256
                                    minLength: 1
                                    type: string
                                  sqlType:
                                    description: The SQL type of the column, as in VARCHAR(32), DOUBLE or TIMESTAMP.
                                    maxLength: 100
                                    minLength: 1
                                    type: string
                                required:
                                - name
                                - sqlType
                                type: object
                              maxItems: 1000
                              minItems: 1
                              type: array
                            format:
                              description: The format of the records.
                              properties:
                                avro:
                                  description: The binary encoding of Apache Avro, for inputs. Columns have paths as for JSON.
                                  nullable: true
                                  properties:
                                    schema:
                                      description: The Avro schema with which the records were written, as JSON.
                                      maxLength: 102400
                                      minLength: 1
                                      type: string
                                  required:
                                  - schema
                                  type: object
                                csv:
                                  description: Text with delimiters, in UTF-8.
                                  nullable: true
                                  properties:
                                    recordColumnDelimiter:
                                      description: The delimiter between columns. "," when not set.
                                      maxLength: 1024
                                      minLength: 1
                                      nullable: true
                                      type: string
                                    recordRowDelimiter:
                                      description: The delimiter between rows. "\n" when not set.
                                      maxLength: 1024
                                      minLength: 1
                                      nullable: true
                                      type: string
                                  type: object
                                json:
                                  description: JSON in UTF-8.
                                  nullable: true
                                  properties:
                                    recordRowPath:
                                      description: The JSONPath of the object or array from which rows are read. $ when not set.
                                      maxLength: 65535
                                      minLength: 1
                                      nullable: true
                                      pattern: ^\$
                                      type: string
                                  type: object
                              type: object
                              x-kubernetes-validations:
                              - message: 'set exactly one format: json, csv or avro'
                                rule: '[has(self.json), has(self.csv), has(self.avro)].exists_one(set, set)'
                          required:
                          - columns
                          - format
                          type: object
                        startingPosition:
                          description: |-
                            The position at which reading starts if there is no checkpoint. NOW: records that arrive from
                            now on. TRIM_HORIZON: the oldest record. LAST_STOPPED_POINT: the position at which the
                            application last stopped, or NOW. NOW when not set.
                          enum:
                          - NOW
                          - TRIM_HORIZON
                          - LAST_STOPPED_POINT
                          nullable: true
                          type: string
                        stream:
                          description: A Stream in the same namespace.
                          nullable: true
                          properties:
                            name:
                              description: The name of the Stream.
                              maxLength: 128
                              minLength: 1
                              type: string
                          required:
                          - name
                          type: object
                      required:
                      - namePrefix
                      - schema
                      type: object
                      x-kubernetes-validations:
                      - message: set exactly one of stream and deliveryStream
                        rule: '[has(self.stream), has(self.deliveryStream)].exists_one(set, set)'
                    maxItems: 16
                    type: array
                  outputs:
                    description: The destinations of the results.
                    items:
                      description: A destination of results.
                      properties:
                        deliveryStream:
                          description: A DeliveryStream in the same namespace.
                          nullable: true
                          properties:
                            name:
                              description: The name of the DeliveryStream.
                              maxLength: 64
                              minLength: 1
                              type: string
                          required:
                          - name
                          type: object
                        format:
                          description: |-
                            The format of the written records. JSON: one object for each row. CSV: one line for each row.
                            JSON when not set.
                          enum:
                          - JSON
                          - CSV
                          nullable: true
                          type: string
                        lambda:
                          description: A function that is called by the AWS Lambda API.
                          nullable: true
                          properties:
                            bufferingSizeMiB:
                              description: |-
                                The maximum size of the records in a call, in MiB. 1 when not set, 0.25 for splunk,
                                0.25 for snowflake.
                              format: double
                              maximum: 3.0
                              minimum: 0.2
                              nullable: true
                              type: number
                            credentials:
                              description: The access key for the calls. The pod's own identity when not set.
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
                              description: The URL of the Lambda API, for servers other than AWS. AWS's when not set.
                              maxLength: 1000
                              nullable: true
                              pattern: ^https?://
                              type: string
                            functionArn:
                              description: The ARN or the name of the function.
                              maxLength: 512
                              minLength: 1
                              type: string
                            intervalSeconds:
                              description: |-
                                How long a call waits for more records, in seconds. 60 when not set,
                                30 for snowflake.
                              format: uint32
                              maximum: 900.0
                              minimum: 0.0
                              nullable: true
                              type: integer
                            retries:
                              description: The number of retries of a failed call. 3 when not set.
                              format: uint32
                              maximum: 300.0
                              minimum: 0.0
                              nullable: true
                              type: integer
                          required:
                          - functionArn
                          type: object
                        name:
                          description: The in-application stream whose rows are written.
                          maxLength: 128
                          minLength: 1
                          type: string
                        stream:
                          description: A Stream in the same namespace.
                          nullable: true
                          properties:
                            name:
                              description: The name of the Stream.
                              maxLength: 128
                              minLength: 1
                              type: string
                          required:
                          - name
                          type: object
                      required:
                      - name
                      type: object
                      x-kubernetes-validations:
                      - message: set exactly one of stream, deliveryStream and lambda
                        rule: '[has(self.stream), has(self.deliveryStream), has(self.lambda)].exists_one(set, set)'
                    maxItems: 16
                    nullable: true
                    type: array
                  referenceDataSources:
                    description: Tables with reference data, for joins.
                    items:
                      description: A table with reference data, for joins. Set exactly one of s3, directory and configMap.
                      properties:
                        configMap:
                          description: An entry of a ConfigMap in the same namespace.
                          nullable: true
                          properties:
                            key:
                              description: The key of the entry in the ConfigMap's data.
                              maxLength: 253
                              minLength: 1
                              type: string
                            name:
                              description: The name of the ConfigMap.
                              maxLength: 253
                              minLength: 1
                              type: string
                          required:
                          - key
                          - name
                          type: object
                        directory:
                          description: A file of up to 1 GiB. The prefix is its whole path in the directory. Only for leat standalone.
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
                        refreshIntervalSeconds:
                          description: |-
                            The interval between two checks for a new version, in seconds. The data is read only at the
                            start and on changes of the application when not set.
                          format: uint32
                          maximum: 86400.0
                          minimum: 10.0
                          nullable: true
                          type: integer
                        s3:
                          description: An object of up to 1 GiB in a bucket. The prefix is the whole key of the object.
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
                        schema:
                          description: The format of the data and the columns of the table.
                          properties:
                            columns:
                              description: The columns.
                              items:
                                description: A column of the rows.
                                properties:
                                  mapping:
                                    description: |-
                                      The location of the value in a record. For JSON: a JSONPath, as in $.user.id; $. and the
                                      column's name when not set. For CSV: the position in the row, from 0; the position in this
                                      list when not set.
                                    maxLength: 65535
                                    minLength: 1
                                    nullable: true
                                    type: string
                                  name:
                                    description: The name of the column.
                                    maxLength: 256
                                    minLength: 1
                                    type: string
                                  sqlType:
                                    description: The SQL type of the column, as in VARCHAR(32), DOUBLE or TIMESTAMP.
                                    maxLength: 100
                                    minLength: 1
                                    type: string
                                required:
                                - name
                                - sqlType
                                type: object
                              maxItems: 1000
                              minItems: 1
                              type: array
                            format:
                              description: The format of the records.
                              properties:
                                avro:
                                  description: The binary encoding of Apache Avro, for inputs. Columns have paths as for JSON.
                                  nullable: true
                                  properties:
                                    schema:
                                      description: The Avro schema with which the records were written, as JSON.
                                      maxLength: 102400
                                      minLength: 1
                                      type: string
                                  required:
                                  - schema
                                  type: object
                                csv:
                                  description: Text with delimiters, in UTF-8.
                                  nullable: true
                                  properties:
                                    recordColumnDelimiter:
                                      description: The delimiter between columns. "," when not set.
                                      maxLength: 1024
                                      minLength: 1
                                      nullable: true
                                      type: string
                                    recordRowDelimiter:
                                      description: The delimiter between rows. "\n" when not set.
                                      maxLength: 1024
                                      minLength: 1
                                      nullable: true
                                      type: string
                                  type: object
                                json:
                                  description: JSON in UTF-8.
                                  nullable: true
                                  properties:
                                    recordRowPath:
                                      description: The JSONPath of the object or array from which rows are read. $ when not set.
                                      maxLength: 65535
                                      minLength: 1
                                      nullable: true
                                      pattern: ^\$
                                      type: string
                                  type: object
                              type: object
                              x-kubernetes-validations:
                              - message: 'set exactly one format: json, csv or avro'
                                rule: '[has(self.json), has(self.csv), has(self.avro)].exists_one(set, set)'
                          required:
                          - columns
                          - format
                          type: object
                        tableName:
                          description: The name of the table in code.
                          maxLength: 128
                          minLength: 1
                          type: string
                      required:
                      - schema
                      - tableName
                      type: object
                      x-kubernetes-validations:
                      - message: set exactly one of s3 and configMap
                        rule: '[has(self.s3), has(self.directory), has(self.configMap)].exists_one(set, set)'
                    maxItems: 16
                    nullable: true
                    type: array
                required:
                - code
                type: object
              state:
                description: |-
                  The desired state of an application. Stopped: the application does not run; its checkpoints and
                  snapshots are kept. Running when not set.
                enum:
                - Running
                - Stopped
                nullable: true
                type: string
              storage:
                description: The persistent volume, for runtime SQL. Cannot be changed.
                nullable: true
                properties:
                  className:
                    description: The StorageClass. The cluster's default when not set.
                    maxLength: 253
                    minLength: 1
                    nullable: true
                    type: string
                  size:
                    description: The size of the volume, as in 20Gi. 10Gi when not set, and 1Gi for an SQL application.
                    maxLength: 32
                    nullable: true
                    pattern: ^[1-9][0-9]*(Mi|Gi|Ti|Pi|M|G|T|P)$
                    type: string
                type: object
              tags:
                additionalProperties:
                  type: string
                description: The application's tags in the AWS API.
                maxProperties: 50
                type: object
            required:
            - runtime
            type: object
            x-kubernetes-validations:
            - message: 'runtime can be changed only while sql is set: create another AnalyticsApp'
              rule: self.runtime == oldSelf.runtime || has(self.sql) && has(oldSelf.sql)
            - message: with runtime SQL, set sql and not flink
              rule: self.runtime == 'Flink' || has(self.sql) && !has(self.flink)
            - message: with runtime Flink, set exactly one of flink.jar, flink.sql and sql
              rule: self.runtime == 'SQL' || [has(self.sql), has(self.flink) && has(self.flink.jar), has(self.flink) && has(self.flink.sql)].exists_one(set, set)
            - message: 'Apache Flink does not support the dialect Kinesis: rewrite sql.code, and set sql.dialect to Flink'
              rule: self.runtime == 'SQL' || !has(self.sql) || has(self.sql.dialect) && self.sql.dialect == 'Flink'
            - message: 'Apache Flink does not support sql.outputs and sql.referenceDataSources: use tables with a connector instead'
              rule: self.runtime == 'SQL' || !has(self.sql) || (!has(self.sql.outputs) || size(self.sql.outputs) == 0) && (!has(self.sql.referenceDataSources) || size(self.sql.referenceDataSources) == 0)
            - message: 'storage cannot be changed: create another AnalyticsApp'
              rule: has(self.storage) == has(oldSelf.storage) && (!has(self.storage) || self.storage == oldSelf.storage)
            - message: 'pool cannot be changed, because stored data would stay behind: create another AnalyticsApp'
              rule: has(self.pool) == has(oldSelf.pool) && (!has(self.pool) || self.pool == oldSelf.pool)
            - message: 'applicationName cannot be changed: create another AnalyticsApp'
              rule: has(self.applicationName) == has(oldSelf.applicationName) && (!has(self.applicationName) || self.applicationName == oldSelf.applicationName)
            - message: 'pool is for runtime SQL: remove pool'
              rule: has(self.sql) || !has(self.pool)
            - message: 'storage is for runtime SQL: set checkpointing.s3 instead'
              rule: has(self.sql) || !has(self.storage)
          status:
            default:
              observedGeneration: 0
            description: The observed state of an application.
            nullable: true
            properties:
              applicationChanged:
                description: The time at which applicationVersion last changed.
                format: date-time
                nullable: true
                type: string
              applicationDigest:
                description: The hash of the settings that applicationVersion covers.
                nullable: true
                type: string
              applicationVersion:
                description: |-
                  The ApplicationVersionId in the AWS API. It starts at 1 and increases with each change of the
                  application.
                format: uint64
                minimum: 0.0
                nullable: true
                type: integer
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
              flink:
                description: The state of the application, for runtime Flink.
                nullable: true
                properties:
                  autoscaling:
                    description: The parallelism that autoscaling has chosen.
                    nullable: true
                    properties:
                      changed:
                        description: When it was chosen, RFC 3339.
                        format: date-time
                        type: string
                      configured:
                        description: The parallelism in the spec at that time. When it changes, the application starts from there.
                        format: uint32
                        minimum: 0.0
                        type: integer
                      failed:
                        description: A higher parallelism with which the application could not start.
                        format: uint32
                        minimum: 0.0
                        nullable: true
                        type: integer
                      parallelism:
                        description: The number of parallel tasks of each Flink operator.
                        format: uint32
                        minimum: 0.0
                        type: integer
                      recordsPerTask:
                        description: The records per second that a task can process, measured while the tasks were too slow.
                        format: uint64
                        minimum: 0.0
                        nullable: true
                        type: integer
                    required:
                    - changed
                    - configured
                    - parallelism
                    type: object
                  failedDigest:
                    description: The hash of the settings that could not start, after a return to the previous ones.
                    nullable: true
                    type: string
                  jobState:
                    description: The state of the job as Flink reports it, as in RUNNING.
                    nullable: true
                    type: string
                  lastFailure:
                    description: Why the last run or snapshot failed.
                    nullable: true
                    type: string
                  operations:
                    description: The last starts, stops and changes of the application, oldest first.
                    items:
                      description: A start, a stop or a change of an application.
                      properties:
                        ended:
                          description: When the operation ended, RFC 3339.
                          format: date-time
                          nullable: true
                          type: string
                        error:
                          description: Why the operation failed.
                          nullable: true
                          type: string
                        fromVersion:
                          description: The version of the application before the operation, if the operation changed it.
                          format: uint64
                          minimum: 0.0
                          nullable: true
                          type: integer
                        id:
                          description: The OperationId in the AWS API.
                          type: string
                        operation:
                          description: StartApplication, StopApplication, UpdateApplication, RollbackApplication or AutoScaling.
                          type: string
                        rollbackId:
                          description: The id of the operation that returned to the version before.
                          nullable: true
                          type: string
                        started:
                          description: When the operation began, RFC 3339.
                          format: date-time
                          type: string
                        status:
                          description: IN_PROGRESS, SUCCESSFUL, FAILED or CANCELLED, as OperationStatus in the AWS API.
                          type: string
                        toVersion:
                          description: The version of the application after the operation, if the operation changed it.
                          format: uint64
                          minimum: 0.0
                          nullable: true
                          type: integer
                      required:
                      - id
                      - operation
                      - started
                      - status
                      type: object
                    type: array
                  pendingSnapshot:
                    description: The snapshot that is being taken.
                    nullable: true
                    properties:
                      name:
                        description: The name of the snapshot.
                        type: string
                      stopsJob:
                        default: false
                        description: True if the job stops with the snapshot.
                        type: boolean
                      trigger:
                        description: The id of the request to Flink, with which it can be repeated.
                        type: string
                    required:
                    - name
                    - trigger
                    type: object
                  previousRun:
                    description: |-
                      The last run before it that worked. The application returns to its settings if the current
                      run cannot start.
                    nullable: true
                    properties:
                      allowsNonRestoredState:
                        default: false
                        description: True if state that the application no longer uses is skipped.
                        type: boolean
                      applicationVersion:
                        description: The version of the application in the AWS API.
                        format: uint64
                        minimum: 0.0
                        type: integer
                      checkpoint:
                        description: The newest checkpoint.
                        nullable: true
                        type: string
                      digest:
                        description: The hash of the settings.
                        type: string
                      endState:
                        description: |-
                          The state in which the job has ended by itself, as in FINISHED. The run stays until the
                          application is stopped or changed.
                        nullable: true
                        type: string
                      hasWorked:
                        default: false
                        description: True since all tasks have run and a checkpoint was completed.
                        type: boolean
                      number:
                        description: The number of the run, from 1.
                        format: uint32
                        minimum: 0.0
                        type: integer
                      settings:
                        description: The fields flink, checkpointing and pods of the spec with which the run was started.
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      started:
                        description: When the run started, RFC 3339.
                        format: date-time
                        type: string
                      state:
                        description: |-
                          The state from which the run started, as in the location of a snapshot. Not set for empty
                          state.
                        nullable: true
                        type: string
                      unreachableSince:
                        description: Since when the JobManager has not answered, RFC 3339.
                        format: date-time
                        nullable: true
                        type: string
                    required:
                    - applicationVersion
                    - digest
                    - number
                    - settings
                    - started
                    type: object
                  run:
                    description: The current run. Not set while the application is stopped.
                    nullable: true
                    properties:
                      allowsNonRestoredState:
                        default: false
                        description: True if state that the application no longer uses is skipped.
                        type: boolean
                      applicationVersion:
                        description: The version of the application in the AWS API.
                        format: uint64
                        minimum: 0.0
                        type: integer
                      checkpoint:
                        description: The newest checkpoint.
                        nullable: true
                        type: string
                      digest:
                        description: The hash of the settings.
                        type: string
                      endState:
                        description: |-
                          The state in which the job has ended by itself, as in FINISHED. The run stays until the
                          application is stopped or changed.
                        nullable: true
                        type: string
                      hasWorked:
                        default: false
                        description: True since all tasks have run and a checkpoint was completed.
                        type: boolean
                      number:
                        description: The number of the run, from 1.
                        format: uint32
                        minimum: 0.0
                        type: integer
                      settings:
                        description: The fields flink, checkpointing and pods of the spec with which the run was started.
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      started:
                        description: When the run started, RFC 3339.
                        format: date-time
                        type: string
                      state:
                        description: |-
                          The state from which the run started, as in the location of a snapshot. Not set for empty
                          state.
                        nullable: true
                        type: string
                      unreachableSince:
                        description: Since when the JobManager has not answered, RFC 3339.
                        format: date-time
                        nullable: true
                        type: string
                    required:
                    - applicationVersion
                    - digest
                    - number
                    - settings
                    - started
                    type: object
                  runs:
                    default: 0
                    description: The number of runs so far. A run is one start of Flink, from a snapshot or with empty state.
                    format: uint32
                    minimum: 0.0
                    type: integer
                  snapshots:
                    description: The snapshots, oldest first.
                    items:
                      description: 'A snapshot: a savepoint of Flink, from which a run can start.'
                      properties:
                        applicationVersion:
                          description: The version of the application in the AWS API that wrote it.
                          format: uint64
                          minimum: 0.0
                          type: integer
                        created:
                          description: When the snapshot was taken, RFC 3339.
                          format: date-time
                          type: string
                        location:
                          description: |-
                            The directory of the snapshot in the bucket. One with * is the newest of several directories;
                            the next run finds it.
                          type: string
                        name:
                          description: The name of the snapshot.
                          type: string
                      required:
                      - applicationVersion
                      - created
                      - location
                      - name
                      type: object
                    type: array
                  versions:
                    description: The last versions of the application, oldest first, as far as there is room for them.
                    items:
                      description: A version of an application in the AWS API.
                      properties:
                        created:
                          description: When the operator first saw the version, RFC 3339.
                          format: date-time
                          type: string
                        settings:
                          description: The fields of the spec that make the version.
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        version:
                          description: The ApplicationVersionId.
                          format: uint64
                          minimum: 0.0
                          type: integer
                      required:
                      - created
                      - settings
                      - version
                      type: object
                    type: array
                  wasStopped:
                    default: false
                    description: True if the last run ended because the application was stopped, and not for a change.
                    type: boolean
                type: object
              lastSnapshotName:
                description: The name of the newest snapshot.
                nullable: true
                type: string
              lastSnapshotTime:
                description: The time of the newest snapshot, RFC 3339.
                format: date-time
                nullable: true
                type: string
              observedGeneration:
                description: The generation of the spec that this status reflects.
                format: int64
                nullable: true
                type: integer
              phase:
                description: |-
                  STARTING, RUNNING, STOPPING, FORCE_STOPPING, READY (stopped), UPDATING, AUTOSCALING,
                  ROLLING_BACK or DELETING, as ApplicationStatus in the AWS API.
                nullable: true
                type: string
              progress:
                description: The progress of the application, for runtime SQL. The pod writes it itself.
                nullable: true
                properties:
                  applicationVersion:
                    description: The version of the application that the pod carries out.
                    format: uint64
                    minimum: 0.0
                    nullable: true
                    type: integer
                  behindSeconds:
                    default: 0
                    description: The age of the oldest record that the application has not processed, in seconds.
                    format: uint64
                    minimum: 0.0
                    type: integer
                  bucketError:
                    description: Why the bucket lacks the newest state. The application continues.
                    nullable: true
                    type: string
                  deliveredUntil:
                    description: The time until which all results were delivered, RFC 3339.
                    format: date-time
                    nullable: true
                    type: string
                  isCodeInvalid:
                    default: false
                    description: True if the SQL does not compile. lastError says why.
                    type: boolean
                  isRunning:
                    default: false
                    description: True while the application runs.
                    type: boolean
                  isStarting:
                    default: false
                    description: True until the application has read its state and its tables.
                    type: boolean
                  lastCheckpointTime:
                    description: When the newest checkpoint was taken, RFC 3339.
                    format: date-time
                    nullable: true
                    type: string
                  lastError:
                    description: Why the application does not go on. Not set while it does.
                    nullable: true
                    type: string
                  lastRefusal:
                    description: Why the last of these records or rows was refused, without the texts of the record.
                    nullable: true
                    type: string
                  lastRefusalTime:
                    description: When the last record or row was refused, RFC 3339.
                    format: date-time
                    nullable: true
                    type: string
                  late:
                    default: 0
                    description: The number of rows that came too late for their window since the pod started.
                    format: uint64
                    minimum: 0.0
                    type: integer
                  observedGeneration:
                    description: The generation of the spec that the pod carries out.
                    format: int64
                    nullable: true
                    type: integer
                  pod:
                    description: The pod that runs the application.
                    type: string
                  records:
                    default: 0
                    description: The number of records that were read since the pod started.
                    format: uint64
                    minimum: 0.0
                    type: integer
                  refused:
                    default: 0
                    description: The number of records and rows with errors since the pod started.
                    format: uint64
                    minimum: 0.0
                    type: integer
                  resetTime:
                    description: |-
                      spec.resetTime when deliveredUntil was reported. While the two are equal, an application that
                      has lost its volume does not begin anew.
                    nullable: true
                    type: string
                  rows:
                    default: 0
                    description: The number of rows that were delivered since the pod started.
                    format: uint64
                    minimum: 0.0
                    type: integer
                  snapshots:
                    default: []
                    description: The snapshots, oldest first.
                    items:
                      description: A snapshot of an application of runtime SQL.
                      properties:
                        applicationVersion:
                          description: The version of the application in the AWS API that wrote it.
                          format: uint64
                          minimum: 0.0
                          type: integer
                        created:
                          description: When the snapshot was taken, RFC 3339.
                          format: date-time
                          type: string
                        name:
                          description: The name of the snapshot.
                          type: string
                      required:
                      - applicationVersion
                      - created
                      - name
                      type: object
                    type: array
                  watermark:
                    description: |-
                      The time before which no further row is expected, RFC 3339. With tables that have an event
                      time, it is that of the slowest one.
                    nullable: true
                    type: string
                required:
                - pod
                type: object
              restoredUid:
                description: 'After a restore from a backup: the uid that the resource had at first.'
                nullable: true
                type: string
              statefulSet:
                description: The StatefulSet whose pod runs the application, for runtime SQL.
                nullable: true
                type: string
            type: object
        required:
        - spec
        title: AnalyticsApp
        type: object
    served: true
    storage: true
    subresources:
      status: {}
