apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: deliverystreams.leat.dev
spec:
  group: leat.dev
  names:
    categories:
    - leat
    kind: DeliveryStream
    plural: deliverystreams
    shortNames:
    - dstream
    singular: deliverystream
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.conditions[?(@.type=='Ready')].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=='Ready')].reason
      name: Reason
      type: string
    - jsonPath: .spec.source.stream.name
      name: Stream
      type: string
    - jsonPath: .status.destination
      name: Destination
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: A Firehose delivery stream.
        properties:
          spec:
            description: |-
              A Firehose delivery stream: it delivers records from producers or from a Stream to one
              destination.
            properties:
              backup:
                description: |-
                  The bucket for records that could not be delivered, or for copies of all records. Required
                  for destinations other than s3, gcs, azureBlob, directory, stream, function and kafka.
                nullable: true
                properties:
                  buffering:
                    description: |-
                      The size and the age at which an object with copies is written, for mode AllRecords. Those of
                      the destination when not set.
                    nullable: true
                    properties:
                      intervalSeconds:
                        description: How long an object waits for more records, in seconds.
                        format: uint32
                        maximum: 900.0
                        minimum: 0.0
                        type: integer
                      sizeMiB:
                        description: The size of an object before compression, in MiB.
                        format: uint32
                        maximum: 128.0
                        minimum: 1.0
                        type: integer
                    required:
                    - intervalSeconds
                    - sizeMiB
                    type: object
                  directory:
                    description: A directory instead of the bucket. Only for leat standalone.
                    nullable: true
                    properties:
                      compression:
                        description: The compression of objects. UNCOMPRESSED when not set.
                        enum:
                        - UNCOMPRESSED
                        - GZIP
                        - ZIP
                        - Snappy
                        - HADOOP_SNAPPY
                        - ZSTD
                        nullable: true
                        type: string
                      customTimeZone:
                        description: The time zone of timestamps in keys, as in Europe/Berlin. UTC when not set.
                        maxLength: 50
                        minLength: 1
                        nullable: true
                        type: string
                      errorOutputPrefix:
                        description: |-
                          The start of the keys of refused records. Can contain !{firehose:error-output-type}, and
                          must contain it if there are other expressions. Required if prefix contains expressions.
                        maxLength: 1024
                        nullable: true
                        type: string
                      fileExtension:
                        description: |-
                          The end of object keys, as in .json.gz. The extension of the compression or format when not
                          set.
                        maxLength: 128
                        nullable: true
                        pattern: ^\.[0-9a-z!\-_.*'()]+$
                        type: string
                      path:
                        description: The directory. A relative path begins at --files-dir.
                        maxLength: 1024
                        minLength: 1
                        type: string
                      prefix:
                        description: |-
                          The start of object keys. Can contain !{timestamp:...}, !{firehose:random-string} and
                          partition keys. Without a timestamp expression, yyyy/MM/dd/HH/ follows, unless there are only
                          partition keys. Empty when not set.
                        maxLength: 1024
                        nullable: true
                        type: string
                    required:
                    - path
                    type: object
                    x-kubernetes-validations:
                    - message: 'directory is for leat standalone: on Kubernetes, use a bucket'
                      rule: '!has(self.path)'
                  mode:
                    description: |-
                      The records that the backup bucket receives. Disabled: none. FailedOnly: records that could not
                      be processed or that the destination refused. AllRecords: also copies of all records, as
                      received. FailedOnly when not set.
                    enum:
                    - Disabled
                    - FailedOnly
                    - AllRecords
                    nullable: true
                    type: string
                  s3:
                    description: |-
                      The bucket. Keys of failed records start with errorOutputPrefix, keys of copies start with
                      prefix.
                    nullable: true
                    properties:
                      bucket:
                        description: The bucket.
                        maxLength: 63
                        minLength: 3
                        type: string
                      compression:
                        description: The compression of objects. UNCOMPRESSED when not set.
                        enum:
                        - UNCOMPRESSED
                        - GZIP
                        - ZIP
                        - Snappy
                        - HADOOP_SNAPPY
                        - ZSTD
                        nullable: true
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
                      customTimeZone:
                        description: The time zone of timestamps in keys, as in Europe/Berlin. UTC when not set.
                        maxLength: 50
                        minLength: 1
                        nullable: true
                        type: string
                      endpoint:
                        description: |-
                          The URL of the server, for servers other than AWS, as in http://minio:9000. AWS's when not
                          set.
                        maxLength: 1000
                        nullable: true
                        pattern: ^https?://
                        type: string
                      errorOutputPrefix:
                        description: |-
                          The start of the keys of refused records. Can contain !{firehose:error-output-type}, and
                          must contain it if there are other expressions. Required if prefix contains expressions.
                        maxLength: 1024
                        nullable: true
                        type: string
                      fileExtension:
                        description: |-
                          The end of object keys, as in .json.gz. The extension of the compression or format when not
                          set.
                        maxLength: 128
                        nullable: true
                        pattern: ^\.[0-9a-z!\-_.*'()]+$
                        type: string
                      forcePathStyle:
                        description: |-
                          True to put the bucket name in the path of URLs instead of the host. true when endpoint is
                          set, else false.
                        nullable: true
                        type: boolean
                      kmsKeyArn:
                        description: |-
                          The ARN of the KMS key with which the server encrypts objects. The bucket's default when not
                          set.
                        maxLength: 512
                        minLength: 1
                        nullable: true
                        type: string
                      prefix:
                        description: |-
                          The start of object keys. Can contain !{timestamp:...}, !{firehose:random-string} and
                          partition keys. Without a timestamp expression, yyyy/MM/dd/HH/ follows, unless there are only
                          partition keys. Empty when not set.
                        maxLength: 1024
                        nullable: true
                        type: string
                      region:
                        description: |-
                          The region of the bucket. The one that S3 reports when not set; for other servers that of the
                          environment variable AWS_REGION, or us-east-1.
                        maxLength: 64
                        minLength: 1
                        nullable: true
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
                    required:
                    - bucket
                    type: object
                type: object
                x-kubernetes-validations:
                - message: set s3, or mode Disabled
                  rule: has(self.s3) || (has(self.mode) && self.mode == 'Disabled')
              buffering:
                description: The size and age at which a batch is delivered.
                nullable: true
                properties:
                  intervalSeconds:
                    description: |-
                      How long a batch waits for more records, in seconds; 0 delivers records immediately. 300
                      when not set; 60 for splunk, which allows no more; 0 for snowflake.
                    format: uint32
                    maximum: 900.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                  sizeMiB:
                    description: |-
                      The size of a batch before compression, in MiB. 5 when not set; 128 for snowflake and with
                      formatConversion. At most 100 for elasticsearch and opensearch, 64 for httpEndpoint, 5 for
                      splunk.
                    format: uint32
                    maximum: 128.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                type: object
              compaction:
                description: Merges small objects into larger ones after delivery. Off when not set.
                nullable: true
                properties:
                  ageSecondsMin:
                    description: |-
                      The minimum age of an object that is merged, in seconds, so that compaction does not touch a
                      prefix that is still being written. 900 when not set.
                    format: uint32
                    maximum: 604800.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                  enabled:
                    description: True to merge small objects. true when not set.
                    nullable: true
                    type: boolean
                  intervalSeconds:
                    description: The interval between two searches for small objects, in seconds. 3600 when not set.
                    format: uint32
                    maximum: 86400.0
                    minimum: 60.0
                    nullable: true
                    type: integer
                  targetSizeMiB:
                    description: The target size of merged objects, in MiB. 512 when not set.
                    format: uint32
                    maximum: 4096.0
                    minimum: 16.0
                    nullable: true
                    type: integer
                type: object
              deliveryStreamName:
                description: |-
                  The name of the delivery stream in the AWS API: 1 to 64 of the characters a-z, A-Z, 0-9,
                  '_', '.' and '-'. The name of this resource when not set. Cannot be changed.
                maxLength: 64
                minLength: 1
                nullable: true
                type: string
              destination:
                description: The destination. Set exactly one.
                properties:
                  azureBlob:
                    description: Objects in Azure Blob Storage.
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
                      compression:
                        description: The compression of objects. UNCOMPRESSED when not set.
                        enum:
                        - UNCOMPRESSED
                        - GZIP
                        - ZIP
                        - Snappy
                        - HADOOP_SNAPPY
                        - ZSTD
                        nullable: true
                        type: string
                      container:
                        description: The container.
                        maxLength: 63
                        minLength: 3
                        type: string
                      customTimeZone:
                        description: The time zone of timestamps in keys, as in Europe/Berlin. UTC when not set.
                        maxLength: 50
                        minLength: 1
                        nullable: true
                        type: string
                      endpoint:
                        description: |-
                          The URL of an emulator. If its paths contain the account, the URL contains it too, as in
                          http://127.0.0.1:10000/devstoreaccount1. Azure's when not set.
                        maxLength: 1000
                        nullable: true
                        pattern: ^https?://
                        type: string
                      errorOutputPrefix:
                        description: |-
                          The start of the keys of refused records. Can contain !{firehose:error-output-type}, and
                          must contain it if there are other expressions. Required if prefix contains expressions.
                        maxLength: 1024
                        nullable: true
                        type: string
                      fileExtension:
                        description: |-
                          The end of object keys, as in .json.gz. The extension of the compression or format when not
                          set.
                        maxLength: 128
                        nullable: true
                        pattern: ^\.[0-9a-z!\-_.*'()]+$
                        type: string
                      prefix:
                        description: |-
                          The start of object keys. Can contain !{timestamp:...}, !{firehose:random-string} and
                          partition keys. Without a timestamp expression, yyyy/MM/dd/HH/ follows, unless there are only
                          partition keys. Empty when not set.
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
                  directory:
                    description: Files in a directory. Only for leat standalone.
                    nullable: true
                    properties:
                      compression:
                        description: The compression of objects. UNCOMPRESSED when not set.
                        enum:
                        - UNCOMPRESSED
                        - GZIP
                        - ZIP
                        - Snappy
                        - HADOOP_SNAPPY
                        - ZSTD
                        nullable: true
                        type: string
                      customTimeZone:
                        description: The time zone of timestamps in keys, as in Europe/Berlin. UTC when not set.
                        maxLength: 50
                        minLength: 1
                        nullable: true
                        type: string
                      errorOutputPrefix:
                        description: |-
                          The start of the keys of refused records. Can contain !{firehose:error-output-type}, and
                          must contain it if there are other expressions. Required if prefix contains expressions.
                        maxLength: 1024
                        nullable: true
                        type: string
                      fileExtension:
                        description: |-
                          The end of object keys, as in .json.gz. The extension of the compression or format when not
                          set.
                        maxLength: 128
                        nullable: true
                        pattern: ^\.[0-9a-z!\-_.*'()]+$
                        type: string
                      path:
                        description: The directory. A relative path begins at --files-dir.
                        maxLength: 1024
                        minLength: 1
                        type: string
                      prefix:
                        description: |-
                          The start of object keys. Can contain !{timestamp:...}, !{firehose:random-string} and
                          partition keys. Without a timestamp expression, yyyy/MM/dd/HH/ follows, unless there are only
                          partition keys. Empty when not set.
                        maxLength: 1024
                        nullable: true
                        type: string
                    required:
                    - path
                    type: object
                    x-kubernetes-validations:
                    - message: 'directory is for leat standalone: on Kubernetes, use a bucket'
                      rule: '!has(self.path)'
                  elasticsearch:
                    description: Documents in Elasticsearch.
                    nullable: true
                    properties:
                      changelog:
                        description: |-
                          The format of change events. DebeziumJson: the JSON of Debezium, which is debezium-json in Flink
                          SQL.
                        enum:
                        - DebeziumJson
                        nullable: true
                        type: string
                      credentials:
                        description: The credentials. No authentication when not set.
                        nullable: true
                        properties:
                          apiKeyRef:
                            description: The Secret entry with an API key of Elasticsearch, in its encoded form.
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
                          aws:
                            description: Signs requests, for Amazon OpenSearch Service.
                            nullable: true
                            properties:
                              credentials:
                                description: The access key. The pod's own identity when not set.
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
                              region:
                                description: The AWS region.
                                maxLength: 64
                                minLength: 1
                                type: string
                              serverless:
                                description: True for a collection of OpenSearch Serverless. false when not set.
                                nullable: true
                                type: boolean
                            required:
                            - region
                            type: object
                          basic:
                            description: A user name and a password.
                            nullable: true
                            properties:
                              passwordRef:
                                description: The Secret entry with the password.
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
                              usernameRef:
                                description: The Secret entry with the user name.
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
                            - passwordRef
                            - usernameRef
                            type: object
                        type: object
                        x-kubernetes-validations:
                        - message: 'set exactly one of the credentials: basic, apiKeyRef or aws'
                          rule: '[has(self.basic), has(self.apiKeyRef), has(self.aws)].exists_one(set, set)'
                      documentId:
                        description: |-
                          The origin of document ids. FIREHOSE_DEFAULT: Leat derives the id from the position of the
                          record, so a record that is delivered twice is stored once. NO_DOCUMENT_ID: the search engine
                          generates the id, which is faster, but a record that is delivered twice is stored twice.
                          FIREHOSE_DEFAULT when not set.
                        enum:
                        - FIREHOSE_DEFAULT
                        - NO_DOCUMENT_ID
                        nullable: true
                        type: string
                      endpoint:
                        description: The URL of the cluster, as in https://search:9200, or the ARN of a domain that has a binding.
                        maxLength: 512
                        pattern: ^(https?://|arn:)
                        type: string
                      indexName:
                        description: The name of the index, or the start of it with index rotation.
                        maxLength: 80
                        minLength: 1
                        pattern: ^[^A-Z\\/*?"<>| ,#]+$
                        type: string
                      indexRotation:
                        description: |-
                          How often a new index is started. The name of an index is indexName and the time in UTC:
                          -YYYY-MM-DD-HH for OneHour, -YYYY-MM-DD for OneDay, -YYYY-wNN for OneWeek, -YYYY-MM for
                          OneMonth. NoRotation: always indexName. OneDay when not set.
                        enum:
                        - NoRotation
                        - OneHour
                        - OneDay
                        - OneWeek
                        - OneMonth
                        nullable: true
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
                      typeName:
                        description: The mapping type of the documents, for Elasticsearch before version 7. None when not set.
                        maxLength: 100
                        minLength: 1
                        nullable: true
                        type: string
                      uniqueKeys:
                        description: 'With changelog: the members of a row whose values are the id of its document.'
                        items:
                          type: string
                        maxItems: 100
                        minItems: 1
                        nullable: true
                        type: array
                    required:
                    - endpoint
                    - indexName
                    type: object
                  function:
                    description: Calls of a function, as by an event source mapping of AWS Lambda. Needs source.stream.
                    nullable: true
                    properties:
                      batchSize:
                        description: The maximum number of records in a call. 100 when not set.
                        format: uint32
                        maximum: 10000.0
                        minimum: 1.0
                        nullable: true
                        type: integer
                      batchingWindowSeconds:
                        description: How long a batch waits for more records, in seconds. 0 when not set.
                        format: uint32
                        maximum: 300.0
                        minimum: 0.0
                        nullable: true
                        type: integer
                      bisectBatchOnError:
                        description: True to split a failing batch in two, until the failing record is alone. false when not set.
                        nullable: true
                        type: boolean
                      concurrentCallsMax:
                        description: |-
                          The maximum number of concurrent calls from one pod. Without this field, the emulator in
                          AWS's base images gets one call at a time, and other servers have no limit.
                        format: uint32
                        maximum: 10000.0
                        minimum: 1.0
                        nullable: true
                        type: integer
                      credentials:
                        description: The access key for functionArn. The pod's own identity when not set.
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
                      deaggregate:
                        description: |-
                          True to unpack records of the Kinesis Producer Library, as Lambda does for a consumer with
                          enhanced fan-out. false when not set.
                        nullable: true
                        type: boolean
                      enabled:
                        description: False to pause the calls. The position in the Stream is kept. true when not set.
                        nullable: true
                        type: boolean
                      endpoint:
                        description: The URL of the Lambda API for functionArn. AWS's when not set.
                        maxLength: 1000
                        nullable: true
                        pattern: ^https?://
                        type: string
                      failureStream:
                        description: The name of a Stream that gets a record for each discarded batch, instead of backup.
                        maxLength: 128
                        minLength: 1
                        nullable: true
                        type: string
                      filters:
                        description: |-
                          Patterns of EventBridge, as in '{"data": {"kind": ["purchase"]}}'. The function gets the
                          records that match any of them. All records when not set.
                        items:
                          maxLength: 4096
                          type: string
                        maxItems: 10
                        type: array
                      functionArn:
                        description: 'Instead of url: the ARN or the name of a function in the bindings, or else in AWS Lambda.'
                        maxLength: 512
                        minLength: 1
                        nullable: true
                        type: string
                      parallelizationFactor:
                        description: |-
                          The number of concurrent calls for each shard. The records of a partition key stay in
                          order. 1 when not set.
                        format: uint32
                        maximum: 10.0
                        minimum: 1.0
                        nullable: true
                        type: integer
                      recordAgeSecondsMax:
                        description: The age at which a record is discarded, in seconds. No limit when not set.
                        format: uint32
                        maximum: 604800.0
                        minimum: 1.0
                        nullable: true
                        type: integer
                      reportBatchItemFailures:
                        description: True if the function names failed records in batchItemFailures. false when not set.
                        nullable: true
                        type: boolean
                      retryAttemptsMax:
                        description: The number of retries after which a failing batch is discarded. No limit when not set.
                        format: uint32
                        maximum: 10000.0
                        minimum: 0.0
                        nullable: true
                        type: integer
                      timeoutSeconds:
                        description: |-
                          The time limit for a response, in seconds. Keep it above the function's own limit. 930 when
                          not set.
                        format: uint32
                        maximum: 3600.0
                        minimum: 1.0
                        nullable: true
                        type: integer
                      tls:
                        description: How the certificate of url is verified.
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
                        description: The Secret entry with the bearer token for url. None when not set.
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
                      tumblingWindowSeconds:
                        description: |-
                          The length of the windows in which each call gets the state that the call before it has
                          returned, in seconds; 0 means no windows. 0 when not set.
                        format: uint32
                        maximum: 900.0
                        minimum: 0.0
                        nullable: true
                        type: integer
                      url:
                        description: |-
                          The URL that gets each event by POST. For AWS's base images, it is
                          http://HOST:8080/2015-03-31/functions/function/invocations.
                        maxLength: 1000
                        nullable: true
                        pattern: ^https?://
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: set exactly one of url and functionArn
                      rule: has(self.url) != has(self.functionArn)
                  gcs:
                    description: Objects in Google Cloud Storage.
                    nullable: true
                    properties:
                      bucket:
                        description: The bucket.
                        maxLength: 222
                        minLength: 3
                        type: string
                      compression:
                        description: The compression of objects. UNCOMPRESSED when not set.
                        enum:
                        - UNCOMPRESSED
                        - GZIP
                        - ZIP
                        - Snappy
                        - HADOOP_SNAPPY
                        - ZSTD
                        nullable: true
                        type: string
                      customTimeZone:
                        description: The time zone of timestamps in keys, as in Europe/Berlin. UTC when not set.
                        maxLength: 50
                        minLength: 1
                        nullable: true
                        type: string
                      endpoint:
                        description: The URL of an emulator. Google's when not set.
                        maxLength: 1000
                        nullable: true
                        pattern: ^https?://
                        type: string
                      errorOutputPrefix:
                        description: |-
                          The start of the keys of refused records. Can contain !{firehose:error-output-type}, and
                          must contain it if there are other expressions. Required if prefix contains expressions.
                        maxLength: 1024
                        nullable: true
                        type: string
                      fileExtension:
                        description: |-
                          The end of object keys, as in .json.gz. The extension of the compression or format when not
                          set.
                        maxLength: 128
                        nullable: true
                        pattern: ^\.[0-9a-z!\-_.*'()]+$
                        type: string
                      prefix:
                        description: |-
                          The start of object keys. Can contain !{timestamp:...}, !{firehose:random-string} and
                          partition keys. Without a timestamp expression, yyyy/MM/dd/HH/ follows, unless there are only
                          partition keys. Empty when not set.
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
                  httpEndpoint:
                    description: HTTP requests in the format that AWS documents for HTTP endpoint destinations.
                    nullable: true
                    properties:
                      accessKeyRef:
                        description: The Secret entry that is sent as header X-Amz-Firehose-Access-Key. Nothing when not set.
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
                      commonAttributes:
                        additionalProperties:
                          type: string
                        description: Attributes that are sent as header X-Amz-Firehose-Common-Attributes.
                        maxProperties: 50
                        nullable: true
                        type: object
                      contentEncoding:
                        description: The compression of request bodies. NONE when not set.
                        enum:
                        - NONE
                        - GZIP
                        nullable: true
                        type: string
                      name:
                        description: The display name of the endpoint.
                        maxLength: 256
                        minLength: 1
                        nullable: true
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
                      url:
                        description: The URL of the endpoint.
                        maxLength: 1000
                        pattern: ^https?://
                        type: string
                    required:
                    - url
                    type: object
                  iceberg:
                    description: Rows in Apache Iceberg tables.
                    nullable: true
                    properties:
                      appendOnly:
                        description: True to accept inserts only and refuse updates and deletes. false when not set.
                        nullable: true
                        type: boolean
                      catalog:
                        description: The catalog.
                        properties:
                          glue:
                            description: An AWS Glue Data Catalog.
                            nullable: true
                            properties:
                              catalogId:
                                description: 'The catalog id: an AWS account id. The account of the credentials when not set.'
                                maxLength: 255
                                minLength: 1
                                nullable: true
                                type: string
                              credentials:
                                description: The access key for the Glue API. The pod's own identity when not set.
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
                              region:
                                description: The AWS region.
                                maxLength: 64
                                minLength: 1
                                type: string
                              warehouseLocation:
                                description: The location of new tables, as in s3://lake/warehouse.
                                maxLength: 1024
                                minLength: 1
                                nullable: true
                                type: string
                            required:
                            - region
                            type: object
                          rest:
                            description: A server with Iceberg's REST protocol.
                            nullable: true
                            properties:
                              credentialRef:
                                description: |-
                                  The Secret entry with a bearer token, or with CLIENT_ID:CLIENT_SECRET for OAuth 2. None when
                                  not set.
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
                              oauth2ServerUri:
                                description: The URL that issues OAuth 2 tokens. The catalog's own when not set.
                                maxLength: 1000
                                nullable: true
                                pattern: ^https?://
                                type: string
                              scope:
                                description: |-
                                  The scope of OAuth 2 tokens, as in PRINCIPAL_ROLE:ALL for Apache Polaris. catalog when not
                                  set.
                                maxLength: 1000
                                nullable: true
                                type: string
                              signing:
                                description: Signs requests, for the catalogs of Amazon S3 Tables and AWS Glue.
                                nullable: true
                                properties:
                                  credentials:
                                    description: The access key. The pod's own identity when not set.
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
                                  region:
                                    description: The AWS region.
                                    maxLength: 64
                                    minLength: 1
                                    type: string
                                  service:
                                    description: 'The service''s name in signatures: s3tables or glue.'
                                    maxLength: 64
                                    minLength: 1
                                    type: string
                                required:
                                - region
                                - service
                                type: object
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
                              uri:
                                description: The URL of the catalog.
                                maxLength: 1000
                                pattern: ^https?://
                                type: string
                              warehouse:
                                description: The warehouse to request from the catalog. The catalog's default when not set.
                                maxLength: 1024
                                minLength: 1
                                nullable: true
                                type: string
                            required:
                            - uri
                            type: object
                            x-kubernetes-validations:
                            - message: set credentialRef or signing, not both
                              rule: '!(has(self.credentialRef) && has(self.signing))'
                        type: object
                        x-kubernetes-validations:
                        - message: 'set exactly one catalog: rest or glue'
                          rule: '[has(self.rest), has(self.glue)].exists_one(set, set)'
                      changelog:
                        description: |-
                          The format of change events. DebeziumJson: the JSON of Debezium, which is debezium-json in Flink
                          SQL.
                        enum:
                        - DebeziumJson
                        nullable: true
                        type: string
                      routing:
                        description: How the table and the operation of a record are determined.
                        nullable: true
                        properties:
                          database:
                            description: Returns the namespace, as in .database. The namespace of the listed tables when not set.
                            maxLength: 8192
                            minLength: 1
                            nullable: true
                            type: string
                          operation:
                            description: Returns insert, update or delete. insert when not set.
                            maxLength: 8192
                            minLength: 1
                            nullable: true
                            type: string
                          table:
                            description: Returns the table, as in .table. The single table when not set.
                            maxLength: 8192
                            minLength: 1
                            nullable: true
                            type: string
                        type: object
                      s3:
                        description: The object store of the tables' files. The store that the catalog names when not set.
                        nullable: true
                        properties:
                          credentials:
                            description: The access key for requests to the store. The pod's own identity when not set.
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
                            description: The URL of the server, for servers other than AWS. AWS's when not set.
                            maxLength: 1000
                            nullable: true
                            pattern: ^https?://
                            type: string
                          region:
                            description: |-
                              The region of the bucket. The one that S3 reports when not set; for other servers that of the
                              environment variable AWS_REGION, or us-east-1.
                            maxLength: 64
                            minLength: 1
                            nullable: true
                            type: string
                        type: object
                      schemaEvolution:
                        description: |-
                          True to add columns for new keys in records, and to widen int and float columns for larger
                          numbers. false when not set.
                        nullable: true
                        type: boolean
                      tableCreation:
                        description: True to create missing tables. false when not set.
                        nullable: true
                        type: boolean
                      tables:
                        description: |-
                          The tables. With a single table, it receives all records that routing does not send
                          elsewhere.
                        items:
                          description: A table that records go to.
                          properties:
                            database:
                              description: The namespace.
                              maxLength: 255
                              minLength: 1
                              type: string
                            errorOutputPrefix:
                              description: |-
                                The text after the backup's errorOutputPrefix in the keys of records that this table
                                refused. Nothing when not set.
                              maxLength: 1024
                              minLength: 1
                              nullable: true
                              type: string
                            partitionBy:
                              description: The columns by which a new table is partitioned. None when not set.
                              items:
                                maxLength: 255
                                minLength: 1
                                type: string
                              maxItems: 100
                              nullable: true
                              type: array
                            s3ErrorOutputPrefix:
                              description: |-
                                The prefix for records that this table refused, with expressions. It replaces the errorOutputPrefix
                                of the backup and of the table.
                              maxLength: 1024
                              minLength: 1
                              nullable: true
                              type: string
                            table:
                              description: The table.
                              maxLength: 255
                              minLength: 1
                              type: string
                            uniqueKeys:
                              description: |-
                                The columns that identify a row, for updates and deletes.
                                The table's identifier fields when not set.
                              items:
                                maxLength: 255
                                minLength: 1
                                type: string
                              maxItems: 100
                              nullable: true
                              type: array
                          required:
                          - database
                          - table
                          type: object
                        maxItems: 100
                        minItems: 1
                        nullable: true
                        type: array
                    required:
                    - catalog
                    type: object
                  kafka:
                    description: |-
                      Not implemented: a delivery stream to Apache Kafka does not run. Read the stream with Kafka
                      Connect or Flink instead.
                    nullable: true
                    properties:
                      bootstrapServers:
                        description: The addresses of some brokers, as in kafka-0:9092.
                        items:
                          maxLength: 261
                          minLength: 3
                          type: string
                        maxItems: 16
                        minItems: 1
                        type: array
                      compression:
                        description: The compression of messages. none when not set.
                        enum:
                        - none
                        - gzip
                        - snappy
                        - lz4
                        - zstd
                        nullable: true
                        type: string
                      keyQuery:
                        description: |-
                          A jq program that returns the key of the message, as in .customer_id. The partition key of
                          the record when not set; no key for directPut.
                        maxLength: 1024
                        minLength: 1
                        nullable: true
                        type: string
                      sasl:
                        description: The credentials. No authentication when not set.
                        nullable: true
                        properties:
                          credentials:
                            description: The user name and the password.
                            properties:
                              passwordRef:
                                description: The Secret entry with the password.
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
                              usernameRef:
                                description: The Secret entry with the user name.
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
                            - passwordRef
                            - usernameRef
                            type: object
                          mechanism:
                            description: |-
                              The SASL mechanism. PLAIN sends the password itself and requires tls. SCRAM-SHA-512 when not
                              set.
                            enum:
                            - PLAIN
                            - SCRAM-SHA-256
                            - SCRAM-SHA-512
                            nullable: true
                            type: string
                        required:
                        - credentials
                        type: object
                      tls:
                        description: TLS to the brokers. Plain text when not set.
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
                      topic:
                        description: The topic.
                        maxLength: 249
                        minLength: 1
                        pattern: ^[a-zA-Z0-9._-]+$
                        type: string
                    required:
                    - bootstrapServers
                    - topic
                    type: object
                  opensearch:
                    description: Documents in OpenSearch.
                    nullable: true
                    properties:
                      changelog:
                        description: |-
                          The format of change events. DebeziumJson: the JSON of Debezium, which is debezium-json in Flink
                          SQL.
                        enum:
                        - DebeziumJson
                        nullable: true
                        type: string
                      credentials:
                        description: The credentials. No authentication when not set.
                        nullable: true
                        properties:
                          apiKeyRef:
                            description: The Secret entry with an API key of Elasticsearch, in its encoded form.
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
                          aws:
                            description: Signs requests, for Amazon OpenSearch Service.
                            nullable: true
                            properties:
                              credentials:
                                description: The access key. The pod's own identity when not set.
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
                              region:
                                description: The AWS region.
                                maxLength: 64
                                minLength: 1
                                type: string
                              serverless:
                                description: True for a collection of OpenSearch Serverless. false when not set.
                                nullable: true
                                type: boolean
                            required:
                            - region
                            type: object
                          basic:
                            description: A user name and a password.
                            nullable: true
                            properties:
                              passwordRef:
                                description: The Secret entry with the password.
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
                              usernameRef:
                                description: The Secret entry with the user name.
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
                            - passwordRef
                            - usernameRef
                            type: object
                        type: object
                        x-kubernetes-validations:
                        - message: 'set exactly one of the credentials: basic, apiKeyRef or aws'
                          rule: '[has(self.basic), has(self.apiKeyRef), has(self.aws)].exists_one(set, set)'
                      documentId:
                        description: |-
                          The origin of document ids. FIREHOSE_DEFAULT: Leat derives the id from the position of the
                          record, so a record that is delivered twice is stored once. NO_DOCUMENT_ID: the search engine
                          generates the id, which is faster, but a record that is delivered twice is stored twice.
                          FIREHOSE_DEFAULT when not set.
                        enum:
                        - FIREHOSE_DEFAULT
                        - NO_DOCUMENT_ID
                        nullable: true
                        type: string
                      endpoint:
                        description: The URL of the cluster, as in https://search:9200, or the ARN of a domain that has a binding.
                        maxLength: 512
                        pattern: ^(https?://|arn:)
                        type: string
                      indexName:
                        description: The name of the index, or the start of it with index rotation.
                        maxLength: 80
                        minLength: 1
                        pattern: ^[^A-Z\\/*?"<>| ,#]+$
                        type: string
                      indexRotation:
                        description: |-
                          How often a new index is started. The name of an index is indexName and the time in UTC:
                          -YYYY-MM-DD-HH for OneHour, -YYYY-MM-DD for OneDay, -YYYY-wNN for OneWeek, -YYYY-MM for
                          OneMonth. NoRotation: always indexName. OneDay when not set.
                        enum:
                        - NoRotation
                        - OneHour
                        - OneDay
                        - OneWeek
                        - OneMonth
                        nullable: true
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
                      typeName:
                        description: The mapping type of the documents, for Elasticsearch before version 7. None when not set.
                        maxLength: 100
                        minLength: 1
                        nullable: true
                        type: string
                      uniqueKeys:
                        description: 'With changelog: the members of a row whose values are the id of its document.'
                        items:
                          type: string
                        maxItems: 100
                        minItems: 1
                        nullable: true
                        type: array
                    required:
                    - endpoint
                    - indexName
                    type: object
                  redshift:
                    description: Rows in an Amazon Redshift table, loaded from objects in S3.
                    nullable: true
                    properties:
                      clusterJdbcUrl:
                        description: The URL for a direct connection to the database, as in jdbc:redshift://HOST:5439/DATABASE.
                        maxLength: 512
                        nullable: true
                        pattern: ^jdbc:(redshift|postgresql)://
                        type: string
                      copyCommand:
                        description: The table and the options of the COPY command.
                        properties:
                          copyOptions:
                            description: The end of the command, as in JSON 'auto' GZIP. Nothing when not set.
                            maxLength: 204800
                            minLength: 1
                            nullable: true
                            type: string
                          dataTableColumns:
                            description: The columns, separated by commas. All columns in the order of the table when not set.
                            maxLength: 204800
                            minLength: 1
                            nullable: true
                            type: string
                          dataTableName:
                            description: The name of the table, with its schema if needed, as in public.clicks.
                            maxLength: 512
                            minLength: 1
                            type: string
                        required:
                        - dataTableName
                        type: object
                      credentials:
                        description: The database user for clusterJdbcUrl.
                        nullable: true
                        properties:
                          passwordRef:
                            description: The Secret entry with the password.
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
                          usernameRef:
                            description: The Secret entry with the user name.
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
                        - passwordRef
                        - usernameRef
                        type: object
                      dataApi:
                        description: Access to the database by the Redshift Data API, without a direct connection.
                        nullable: true
                        properties:
                          clusterIdentifier:
                            description: The identifier of a provisioned cluster.
                            maxLength: 63
                            minLength: 1
                            nullable: true
                            type: string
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
                          database:
                            description: The database.
                            maxLength: 127
                            minLength: 1
                            type: string
                          dbUser:
                            description: |-
                              The database user, for clusterIdentifier. The identity of the caller when neither this nor
                              secretArn is set.
                            maxLength: 127
                            minLength: 1
                            nullable: true
                            type: string
                          endpoint:
                            description: The URL of the Redshift Data API, for servers other than AWS. AWS's when not set.
                            maxLength: 1000
                            nullable: true
                            pattern: ^https?://
                            type: string
                          region:
                            description: The AWS region.
                            maxLength: 64
                            minLength: 1
                            type: string
                          secretArn:
                            description: The ARN of an AWS Secrets Manager secret with the database user.
                            maxLength: 2048
                            minLength: 1
                            nullable: true
                            type: string
                          workgroupName:
                            description: The name of a Redshift Serverless workgroup.
                            maxLength: 128
                            minLength: 3
                            nullable: true
                            type: string
                        required:
                        - database
                        - region
                        type: object
                        x-kubernetes-validations:
                        - message: set exactly one of clusterIdentifier and workgroupName
                          rule: '[has(self.clusterIdentifier), has(self.workgroupName)].exists_one(set, set)'
                        - message: set dbUser or secretArn, not both
                          rule: '!(has(self.dbUser) && has(self.secretArn))'
                        - message: 'dbUser is for clusterIdentifier: a workgroup uses secretArn or the identity of the caller'
                          rule: '!has(self.dbUser) || has(self.clusterIdentifier)'
                      s3:
                        description: |-
                          The bucket to load from. Its prefix must not contain expressions; its compression must be
                          UNCOMPRESSED, GZIP or ZSTD.
                        properties:
                          bucket:
                            description: The bucket.
                            maxLength: 63
                            minLength: 3
                            type: string
                          compression:
                            description: The compression of objects. UNCOMPRESSED when not set.
                            enum:
                            - UNCOMPRESSED
                            - GZIP
                            - ZIP
                            - Snappy
                            - HADOOP_SNAPPY
                            - ZSTD
                            nullable: true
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
                          customTimeZone:
                            description: The time zone of timestamps in keys, as in Europe/Berlin. UTC when not set.
                            maxLength: 50
                            minLength: 1
                            nullable: true
                            type: string
                          endpoint:
                            description: |-
                              The URL of the server, for servers other than AWS, as in http://minio:9000. AWS's when not
                              set.
                            maxLength: 1000
                            nullable: true
                            pattern: ^https?://
                            type: string
                          errorOutputPrefix:
                            description: |-
                              The start of the keys of refused records. Can contain !{firehose:error-output-type}, and
                              must contain it if there are other expressions. Required if prefix contains expressions.
                            maxLength: 1024
                            nullable: true
                            type: string
                          fileExtension:
                            description: |-
                              The end of object keys, as in .json.gz. The extension of the compression or format when not
                              set.
                            maxLength: 128
                            nullable: true
                            pattern: ^\.[0-9a-z!\-_.*'()]+$
                            type: string
                          forcePathStyle:
                            description: |-
                              True to put the bucket name in the path of URLs instead of the host. true when endpoint is
                              set, else false.
                            nullable: true
                            type: boolean
                          kmsKeyArn:
                            description: |-
                              The ARN of the KMS key with which the server encrypts objects. The bucket's default when not
                              set.
                            maxLength: 512
                            minLength: 1
                            nullable: true
                            type: string
                          prefix:
                            description: |-
                              The start of object keys. Can contain !{timestamp:...}, !{firehose:random-string} and
                              partition keys. Without a timestamp expression, yyyy/MM/dd/HH/ follows, unless there are only
                              partition keys. Empty when not set.
                            maxLength: 1024
                            nullable: true
                            type: string
                          region:
                            description: |-
                              The region of the bucket. The one that S3 reports when not set; for other servers that of the
                              environment variable AWS_REGION, or us-east-1.
                            maxLength: 64
                            minLength: 1
                            nullable: true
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
                        required:
                        - bucket
                        type: object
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
                    required:
                    - copyCommand
                    - s3
                    type: object
                    x-kubernetes-validations:
                    - message: set exactly one of clusterJdbcUrl and dataApi
                      rule: '[has(self.clusterJdbcUrl), has(self.dataApi)].exists_one(set, set)'
                    - message: 'credentials are for clusterJdbcUrl: set both or neither'
                      rule: has(self.clusterJdbcUrl) == has(self.credentials)
                  s3:
                    description: Objects in Amazon S3 or in another server with the S3 API.
                    nullable: true
                    properties:
                      bucket:
                        description: The bucket.
                        maxLength: 63
                        minLength: 3
                        type: string
                      compression:
                        description: The compression of objects. UNCOMPRESSED when not set.
                        enum:
                        - UNCOMPRESSED
                        - GZIP
                        - ZIP
                        - Snappy
                        - HADOOP_SNAPPY
                        - ZSTD
                        nullable: true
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
                      customTimeZone:
                        description: The time zone of timestamps in keys, as in Europe/Berlin. UTC when not set.
                        maxLength: 50
                        minLength: 1
                        nullable: true
                        type: string
                      endpoint:
                        description: |-
                          The URL of the server, for servers other than AWS, as in http://minio:9000. AWS's when not
                          set.
                        maxLength: 1000
                        nullable: true
                        pattern: ^https?://
                        type: string
                      errorOutputPrefix:
                        description: |-
                          The start of the keys of refused records. Can contain !{firehose:error-output-type}, and
                          must contain it if there are other expressions. Required if prefix contains expressions.
                        maxLength: 1024
                        nullable: true
                        type: string
                      fileExtension:
                        description: |-
                          The end of object keys, as in .json.gz. The extension of the compression or format when not
                          set.
                        maxLength: 128
                        nullable: true
                        pattern: ^\.[0-9a-z!\-_.*'()]+$
                        type: string
                      forcePathStyle:
                        description: |-
                          True to put the bucket name in the path of URLs instead of the host. true when endpoint is
                          set, else false.
                        nullable: true
                        type: boolean
                      kmsKeyArn:
                        description: |-
                          The ARN of the KMS key with which the server encrypts objects. The bucket's default when not
                          set.
                        maxLength: 512
                        minLength: 1
                        nullable: true
                        type: string
                      prefix:
                        description: |-
                          The start of object keys. Can contain !{timestamp:...}, !{firehose:random-string} and
                          partition keys. Without a timestamp expression, yyyy/MM/dd/HH/ follows, unless there are only
                          partition keys. Empty when not set.
                        maxLength: 1024
                        nullable: true
                        type: string
                      region:
                        description: |-
                          The region of the bucket. The one that S3 reports when not set; for other servers that of the
                          environment variable AWS_REGION, or us-east-1.
                        maxLength: 64
                        minLength: 1
                        nullable: true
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
                    required:
                    - bucket
                    type: object
                  snowflake:
                    description: Rows in Snowflake.
                    nullable: true
                    properties:
                      accountUrl:
                        description: The URL of the account, as in https://ORGANISATION-ACCOUNT.snowflakecomputing.com.
                        maxLength: 2048
                        pattern: ^https?://
                        type: string
                      contentColumnName:
                        description: The column for the record, for the VARIANT_* options.
                        maxLength: 255
                        minLength: 1
                        nullable: true
                        type: string
                      dataLoadingOption:
                        description: |-
                          How records are mapped to columns. JSON_MAPPING: each top-level key goes into the column of the
                          same name. VARIANT_CONTENT_MAPPING: the whole record goes into one VARIANT column.
                          VARIANT_CONTENT_AND_METADATA_MAPPING: the metadata goes into a second one. JSON_MAPPING when not
                          set.
                        enum:
                        - JSON_MAPPING
                        - VARIANT_CONTENT_MAPPING
                        - VARIANT_CONTENT_AND_METADATA_MAPPING
                        nullable: true
                        type: string
                      database:
                        description: The database.
                        maxLength: 255
                        minLength: 1
                        type: string
                      keyPassphraseRef:
                        description: The Secret entry with the passphrase of the private key, if the key is encrypted.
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
                      metadataColumnName:
                        description: The column for the metadata, for VARIANT_CONTENT_AND_METADATA_MAPPING.
                        maxLength: 255
                        minLength: 1
                        nullable: true
                        type: string
                      privateKeyRef:
                        description: 'The Secret entry with the user''s private key, PKCS #8 in PEM.'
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
                      role:
                        description: The role of the session. The user's default when not set.
                        maxLength: 255
                        minLength: 1
                        nullable: true
                        type: string
                      schema:
                        description: The schema.
                        maxLength: 255
                        minLength: 1
                        type: string
                      sql:
                        description: |-
                          Loads rows by INSERT statements, for accounts without Snowpipe Streaming. They need a
                          warehouse, and can store a row twice after a failure. Snowpipe Streaming when not set.
                        nullable: true
                        properties:
                          warehouse:
                            description: The warehouse that runs the statements. The user's default when not set.
                            maxLength: 255
                            minLength: 1
                            nullable: true
                            type: string
                        type: object
                      table:
                        description: The table.
                        maxLength: 255
                        minLength: 1
                        type: string
                      user:
                        description: The user.
                        maxLength: 255
                        minLength: 1
                        type: string
                      userRef:
                        description: The Secret entry with the user, instead of user.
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
                    - accountUrl
                    - database
                    - privateKeyRef
                    - schema
                    - table
                    type: object
                    x-kubernetes-validations:
                    - message: set exactly one of user and userRef
                      rule: has(self.user) != has(self.userRef)
                    - message: 'VARIANT_* options put records into a column: set contentColumnName'
                      rule: '!has(self.dataLoadingOption) || self.dataLoadingOption == ''JSON_MAPPING'' || has(self.contentColumnName)'
                    - message: 'this option puts metadata into a column: set metadataColumnName'
                      rule: '!has(self.dataLoadingOption) || self.dataLoadingOption != ''VARIANT_CONTENT_AND_METADATA_MAPPING'' || has(self.metadataColumnName)'
                  splunk:
                    description: Events in Splunk.
                    nullable: true
                    properties:
                      hecAcknowledgmentTimeoutSeconds:
                        description: The time limit for the acknowledgment, in seconds. 300 when not set.
                        format: uint32
                        maximum: 600.0
                        minimum: 180.0
                        nullable: true
                        type: integer
                      hecEndpoint:
                        description: The URL of the collector, as in https://splunk:8088.
                        maxLength: 2048
                        pattern: ^https?://
                        type: string
                      hecEndpointType:
                        description: |-
                          The endpoint of Splunk's HTTP event collector. Raw: accepts records of any format. Event:
                          accepts records in Splunk's event JSON. Raw when not set.
                        enum:
                        - Raw
                        - Event
                        nullable: true
                        type: string
                      hecTokenRef:
                        description: The Secret entry with the collector's token.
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
                    required:
                    - hecEndpoint
                    - hecTokenRef
                    type: object
                  stream:
                    description: Records in a Stream in the same namespace.
                    nullable: true
                    properties:
                      name:
                        description: The name of the Stream.
                        maxLength: 128
                        minLength: 1
                        type: string
                      partitionKeyQuery:
                        description: |-
                          A jq program that returns the partition key, as in .customer_id. The partition key of the
                          source record when not set, or the record's id for directPut.
                        maxLength: 1024
                        minLength: 1
                        nullable: true
                        type: string
                    required:
                    - name
                    type: object
                type: object
                x-kubernetes-validations:
                - message: 'set exactly one destination: s3, gcs, azureBlob, redshift, elasticsearch, opensearch, snowflake, httpEndpoint, splunk, iceberg, stream, function or kafka'
                  rule: '[has(self.s3), has(self.gcs), has(self.azureBlob), has(self.redshift), has(self.elasticsearch), has(self.opensearch), has(self.snowflake), has(self.httpEndpoint), has(self.splunk), has(self.iceberg), has(self.stream), has(self.function), has(self.kafka), has(self.directory)].exists_one(set, set)'
              dynamicPartitioning:
                description: Sorts records into objects by keys in their content. Only for s3, gcs, azureBlob and directory.
                nullable: true
                properties:
                  activePartitionsMax:
                    description: |-
                      The maximum number of partitions that are open at the same time. Records of further
                      partitions go to errorOutputPrefix. 500 when not set.
                    format: uint32
                    maximum: 5000.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  enabled:
                    description: True to partition records. false when not set.
                    nullable: true
                    type: boolean
                  retryDurationSeconds:
                    description: |-
                      DescribeDeliveryStream returns this value; it has no other effect. Writes of objects are
                      retried without a limit.
                    format: uint32
                    maximum: 7200.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                type: object
              encryption:
                description: Encrypts the records of directPut on disk. Without this field, they are not encrypted.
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
              formatConversion:
                description: Converts JSON records to Parquet or ORC. Only for s3, gcs, azureBlob and directory.
                nullable: true
                properties:
                  input:
                    description: How JSON is parsed. The OpenX JSON SerDe with its defaults when not set.
                    nullable: true
                    properties:
                      hive:
                        description: Parses JSON as the Hive JSON SerDe does.
                        nullable: true
                        properties:
                          timestampFormats:
                            description: |-
                              Formats of timestamps in the records, tried in this order: patterns of Joda-Time, or millis
                              for milliseconds since 1970. The format of java.sql.Timestamp when not set.
                            items:
                              maxLength: 128
                              minLength: 1
                              type: string
                            maxItems: 32
                            nullable: true
                            type: array
                        type: object
                      openX:
                        description: Parses JSON as the OpenX JSON SerDe does.
                        nullable: true
                        properties:
                          caseInsensitive:
                            description: Converts keys to lower case before they are matched with columns. true when not set.
                            nullable: true
                            type: boolean
                          columnToJsonKeyMappings:
                            additionalProperties:
                              type: string
                            description: JSON keys by column name, for columns whose key differs from their name.
                            maxProperties: 1000
                            nullable: true
                            type: object
                          convertDotsInJsonKeysToUnderscores:
                            description: Replaces dots in keys by underscores. false when not set.
                            nullable: true
                            type: boolean
                        type: object
                    type: object
                    x-kubernetes-validations:
                    - message: set openX or hive, not both
                      rule: '!(has(self.openX) && has(self.hive))'
                  output:
                    description: The file format. Parquet with its defaults when not set.
                    nullable: true
                    properties:
                      orc:
                        description: Writes Apache ORC files.
                        nullable: true
                        properties:
                          blockSizeMiB:
                            description: The size of a file system block, in MiB. 256 when not set.
                            format: uint32
                            maximum: 1024.0
                            minimum: 64.0
                            nullable: true
                            type: integer
                          bloomFilterColumns:
                            description: Must be empty, because Leat writes no Bloom filters.
                            items:
                              maxLength: 255
                              minLength: 1
                              type: string
                            maxItems: 100
                            nullable: true
                            type: array
                          bloomFilterFalsePositiveProbability:
                            description: The false positive probability of the Bloom filters, 0 to 1. 0.05 when not set.
                            format: double
                            maximum: 1.0
                            minimum: 0.0
                            nullable: true
                            type: number
                          compression:
                            description: |-
                              The compression of the streams in an ORC file: SNAPPY is fast, ZLIB makes smaller files. SNAPPY
                              when not set.
                            enum:
                            - SNAPPY
                            - ZLIB
                            - NONE
                            nullable: true
                            type: string
                          dictionaryKeyThreshold:
                            description: |-
                              The maximum fraction of distinct values for which a column of texts gets a dictionary, 0 to 1.
                              0.8 when not set. With 0, there are no dictionaries.
                            format: double
                            maximum: 1.0
                            minimum: 0.0
                            nullable: true
                            type: number
                          enablePadding:
                            description: True to pad stripes to block boundaries. false when not set.
                            nullable: true
                            type: boolean
                          formatVersion:
                            description: |-
                              The version of the ORC format: V0_11 as Hive 0.11, V0_12 as Hive 0.12 and later. V0_12 when not
                              set.
                            enum:
                            - V0_11
                            - V0_12
                            nullable: true
                            type: string
                          paddingTolerance:
                            description: The maximum fraction of a stripe that is padding, 0 to 1. 0.05 when not set.
                            format: double
                            maximum: 1.0
                            minimum: 0.0
                            nullable: true
                            type: number
                          rowIndexStride:
                            description: The number of rows between two index entries. 10000 when not set.
                            format: uint32
                            maximum: 1000000.0
                            minimum: 1000.0
                            nullable: true
                            type: integer
                          stripeSizeMiB:
                            description: The size of a stripe, in MiB. 64 when not set.
                            format: uint32
                            maximum: 1024.0
                            minimum: 8.0
                            nullable: true
                            type: integer
                        type: object
                      parquet:
                        description: Writes Apache Parquet files.
                        nullable: true
                        properties:
                          blockSizeMiB:
                            description: The size of a row group, in MiB. 256 when not set.
                            format: uint32
                            maximum: 1024.0
                            minimum: 64.0
                            nullable: true
                            type: integer
                          compression:
                            description: 'The compression of pages: SNAPPY is fast, GZIP makes smaller files. SNAPPY when not set.'
                            enum:
                            - SNAPPY
                            - GZIP
                            - UNCOMPRESSED
                            nullable: true
                            type: string
                          enableDictionaryCompression:
                            description: True to store the repeated values of a column once, in a dictionary. true when not set.
                            nullable: true
                            type: boolean
                          maxPaddingBytes:
                            description: The maximum padding between row groups, in bytes. 0 when not set.
                            format: uint32
                            maximum: 1073741824.0
                            minimum: 0.0
                            nullable: true
                            type: integer
                          pageSizeKiB:
                            description: The size of a page, in KiB. 1024 when not set.
                            format: uint32
                            maximum: 65536.0
                            minimum: 64.0
                            nullable: true
                            type: integer
                          timestampType:
                            description: |-
                              The type of timestamps: all versions of Hive read INT96; INT64 has statistics, with which readers
                              skip data. INT96 when not set.
                            enum:
                            - INT96
                            - INT64
                            nullable: true
                            type: string
                          writerVersion:
                            description: |-
                              The version of the Parquet format. All readers support V1; V2 has denser encodings. V1 when not
                              set.
                            enum:
                            - V1
                            - V2
                            nullable: true
                            type: string
                        type: object
                    type: object
                    x-kubernetes-validations:
                    - message: set parquet or orc, not both
                      rule: '!(has(self.parquet) && has(self.orc))'
                  schema:
                    description: The columns and their types.
                    properties:
                      columns:
                        description: The columns, listed here.
                        items:
                          description: A column of the output files.
                          properties:
                            name:
                              description: The name of the column.
                              maxLength: 255
                              minLength: 1
                              type: string
                            type:
                              description: |-
                                The type of the column in the notation of Hive, as in bigint, decimal(10,2), timestamp,
                                array<string> or struct<a:int,b:string>.
                              maxLength: 4096
                              minLength: 1
                              type: string
                          required:
                          - name
                          - type
                          type: object
                        maxItems: 1000
                        minItems: 1
                        nullable: true
                        type: array
                      glue:
                        description: A table in an AWS Glue Data Catalog has the columns.
                        nullable: true
                        properties:
                          catalogId:
                            description: 'The catalog id: an AWS account id. The account of the credentials when not set.'
                            maxLength: 255
                            minLength: 1
                            nullable: true
                            type: string
                          credentials:
                            description: The access key for the Glue API. The pod's own identity when not set.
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
                          database:
                            description: The database.
                            maxLength: 255
                            minLength: 1
                            type: string
                          endpoint:
                            description: The URL of the Glue API, for servers other than AWS. AWS's when not set.
                            maxLength: 1000
                            nullable: true
                            pattern: ^https?://
                            type: string
                          region:
                            description: The AWS region.
                            maxLength: 64
                            minLength: 1
                            type: string
                          table:
                            description: The table.
                            maxLength: 255
                            minLength: 1
                            type: string
                          versionId:
                            description: The version of the table. LATEST is looked up again from time to time. LATEST when not set.
                            maxLength: 32
                            minLength: 1
                            nullable: true
                            pattern: ^(LATEST|[0-9]+)$
                            type: string
                        required:
                        - database
                        - region
                        - table
                        type: object
                      iceberg:
                        description: A table in an Iceberg catalog has the columns.
                        nullable: true
                        properties:
                          catalog:
                            description: The catalog.
                            properties:
                              glue:
                                description: An AWS Glue Data Catalog.
                                nullable: true
                                properties:
                                  catalogId:
                                    description: 'The catalog id: an AWS account id. The account of the credentials when not set.'
                                    maxLength: 255
                                    minLength: 1
                                    nullable: true
                                    type: string
                                  credentials:
                                    description: The access key for the Glue API. The pod's own identity when not set.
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
                                  region:
                                    description: The AWS region.
                                    maxLength: 64
                                    minLength: 1
                                    type: string
                                  warehouseLocation:
                                    description: The location of new tables, as in s3://lake/warehouse.
                                    maxLength: 1024
                                    minLength: 1
                                    nullable: true
                                    type: string
                                required:
                                - region
                                type: object
                              rest:
                                description: A server with Iceberg's REST protocol.
                                nullable: true
                                properties:
                                  credentialRef:
                                    description: |-
                                      The Secret entry with a bearer token, or with CLIENT_ID:CLIENT_SECRET for OAuth 2. None when
                                      not set.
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
                                  oauth2ServerUri:
                                    description: The URL that issues OAuth 2 tokens. The catalog's own when not set.
                                    maxLength: 1000
                                    nullable: true
                                    pattern: ^https?://
                                    type: string
                                  scope:
                                    description: |-
                                      The scope of OAuth 2 tokens, as in PRINCIPAL_ROLE:ALL for Apache Polaris. catalog when not
                                      set.
                                    maxLength: 1000
                                    nullable: true
                                    type: string
                                  signing:
                                    description: Signs requests, for the catalogs of Amazon S3 Tables and AWS Glue.
                                    nullable: true
                                    properties:
                                      credentials:
                                        description: The access key. The pod's own identity when not set.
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
                                      region:
                                        description: The AWS region.
                                        maxLength: 64
                                        minLength: 1
                                        type: string
                                      service:
                                        description: 'The service''s name in signatures: s3tables or glue.'
                                        maxLength: 64
                                        minLength: 1
                                        type: string
                                    required:
                                    - region
                                    - service
                                    type: object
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
                                  uri:
                                    description: The URL of the catalog.
                                    maxLength: 1000
                                    pattern: ^https?://
                                    type: string
                                  warehouse:
                                    description: The warehouse to request from the catalog. The catalog's default when not set.
                                    maxLength: 1024
                                    minLength: 1
                                    nullable: true
                                    type: string
                                required:
                                - uri
                                type: object
                                x-kubernetes-validations:
                                - message: set credentialRef or signing, not both
                                  rule: '!(has(self.credentialRef) && has(self.signing))'
                            type: object
                            x-kubernetes-validations:
                            - message: 'set exactly one catalog: rest or glue'
                              rule: '[has(self.rest), has(self.glue)].exists_one(set, set)'
                          database:
                            description: The namespace.
                            maxLength: 255
                            minLength: 1
                            type: string
                          table:
                            description: The table.
                            maxLength: 255
                            minLength: 1
                            type: string
                        required:
                        - catalog
                        - database
                        - table
                        type: object
                    type: object
                    x-kubernetes-validations:
                    - message: 'set exactly one schema: columns, glue or iceberg'
                      rule: '[has(self.columns), has(self.glue), has(self.iceberg)].exists_one(set, set)'
                required:
                - schema
                type: object
              pods:
                description: Settings of the pods.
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
                  The pool of the delivery stream: all delivery streams with the same pool share pods. The
                  delivery stream has its own pods when not set. Cannot be changed.
                maxLength: 40
                minLength: 1
                nullable: true
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                type: string
              processing:
                description: How records are processed before delivery.
                nullable: true
                properties:
                  appendDelimiter:
                    description: Text that is appended to each record, as in "\n". Nothing when not set.
                    maxLength: 64
                    minLength: 1
                    nullable: true
                    type: string
                  cloudWatchLogExtraction:
                    description: |-
                      True to extract the log events from records of a CloudWatch Logs subscription and drop its
                      control messages. false when not set.
                    nullable: true
                    type: boolean
                  deaggregation:
                    description: Splits records that contain several records. Off when not set.
                    nullable: true
                    properties:
                      delimiter:
                        description: The delimiter for subRecordType DELIMITED, in base64, as in Cg== for a line feed.
                        maxLength: 88
                        minLength: 4
                        nullable: true
                        type: string
                      subRecordType:
                        description: |-
                          How the records within a record are separated. JSON: JSON objects follow each other, with or
                          without white space between; an array is not split. DELIMITED: by delimiter. JSON when not set.
                        enum:
                        - JSON
                        - DELIMITED
                        nullable: true
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: set delimiter with subRecordType DELIMITED, and only with it
                      rule: (has(self.subRecordType) && self.subRecordType == 'DELIMITED') == has(self.delimiter)
                  decompression:
                    description: Decompresses each record. Off when not set.
                    nullable: true
                    properties:
                      format:
                        description: The format in which records are compressed. GZIP when not set.
                        enum:
                        - GZIP
                        nullable: true
                        type: string
                    type: object
                  metadataExtraction:
                    description: Extracts partition keys from JSON records. Off when not set.
                    nullable: true
                    properties:
                      engine:
                        description: The language of the query. JQ-1.6 when not set.
                        enum:
                        - JQ-1.6
                        nullable: true
                        type: string
                      query:
                        description: |-
                          A jq program that returns an object with the partition keys, as in {customer: .customer_id}.
                          A prefix refers to this key as !{partitionKeyFromQuery:customer}.
                        maxLength: 5120
                        minLength: 1
                        type: string
                    required:
                    - query
                    type: object
                  transform:
                    description: Changes, splits or drops records. Off when not set.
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
                type: object
              replicas:
                description: The number of pods that deliver records. 1 when not set.
                format: uint32
                maximum: 256.0
                minimum: 1.0
                nullable: true
                type: integer
              retryDurationSeconds:
                description: |-
                  How long delivery of a batch is retried, in seconds. After that, its records count as
                  refused. 300 when not set, 3600 for redshift. Object stores, stream and kafka are retried
                  without a limit.
                format: uint32
                maximum: 7200.0
                minimum: 0.0
                nullable: true
                type: integer
              source:
                description: |-
                  The source of records. Producers (directPut) when not set. directPut cannot be changed to
                  stream, nor stream to directPut.
                nullable: true
                properties:
                  directPut:
                    description: Producers send the records with PutRecord and PutRecordBatch.
                    nullable: true
                    properties:
                      replicas:
                        description: 'The number of pods that store each record until it is delivered: 1, 3 or 5. The default is that of a Stream.'
                        format: uint32
                        maximum: 5.0
                        minimum: 1.0
                        nullable: true
                        type: integer
                      retentionPeriodHours:
                        description: How long undelivered records are kept, in hours. 24 when not set.
                        format: uint32
                        maximum: 8760.0
                        minimum: 24.0
                        nullable: true
                        type: integer
                      shardCount:
                        description: The number of shards that store the records. 1 when not set.
                        format: uint32
                        maximum: 1000.0
                        minimum: 1.0
                        nullable: true
                        type: integer
                      throughputHintMiB:
                        description: |-
                          The expected throughput of the producers, in MiB/s. DescribeDeliveryStream returns it; it
                          has no other effect.
                        format: uint32
                        maximum: 100.0
                        minimum: 1.0
                        nullable: true
                        type: integer
                    type: object
                  mirror:
                    description: |-
                      Copies records from a stream on AWS or at another endpoint. They are stored like those of
                      directPut, whose producers can send records as well. Can be added and removed.
                    nullable: true
                    properties:
                      credentials:
                        description: The access key. The pod's own identity when not set.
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
                        description: The URL of the Kinesis API, for servers other than AWS. AWS's when not set.
                        maxLength: 1000
                        nullable: true
                        pattern: ^https?://
                        type: string
                      region:
                        description: The AWS region.
                        maxLength: 64
                        minLength: 1
                        pattern: ^[a-z0-9-]+$
                        type: string
                      startingPosition:
                        description: |-
                          The position at which reading starts in shards that this delivery stream has not read before.
                          LATEST: records that arrive after its creation. TRIM_HORIZON: the oldest record. AT_TIMESTAMP:
                          the first record at or after startingTimestamp. LATEST when not set.
                        enum:
                        - LATEST
                        - TRIM_HORIZON
                        - AT_TIMESTAMP
                        nullable: true
                        type: string
                      startingTimestamp:
                        description: The time for startingPosition AT_TIMESTAMP, in RFC 3339, as in 2026-11-24T08:00:00Z.
                        format: date-time
                        maxLength: 64
                        nullable: true
                        type: string
                      streamName:
                        description: The name of the stream.
                        maxLength: 128
                        minLength: 1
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
                    required:
                    - region
                    - streamName
                    type: object
                    x-kubernetes-validations:
                    - message: set startingTimestamp with startingPosition AT_TIMESTAMP, and only with it
                      rule: (has(self.startingPosition) && self.startingPosition == 'AT_TIMESTAMP') == has(self.startingTimestamp)
                  stream:
                    description: The records come from a Stream in the same namespace.
                    nullable: true
                    properties:
                      name:
                        description: The name of the Stream. Cannot be changed.
                        maxLength: 128
                        minLength: 1
                        type: string
                      startingPosition:
                        description: |-
                          The position at which reading starts in shards that this delivery stream has not read before.
                          LATEST: records that arrive after its creation. TRIM_HORIZON: the oldest record. AT_TIMESTAMP:
                          the first record at or after startingTimestamp. LATEST when not set.
                        enum:
                        - LATEST
                        - TRIM_HORIZON
                        - AT_TIMESTAMP
                        nullable: true
                        type: string
                      startingTimestamp:
                        description: The time for startingPosition AT_TIMESTAMP, in RFC 3339, as in 2026-11-24T08:00:00Z.
                        format: date-time
                        maxLength: 64
                        nullable: true
                        type: string
                    required:
                    - name
                    type: object
                    x-kubernetes-validations:
                    - message: 'the source stream cannot be changed: create another DeliveryStream'
                      rule: self.name == oldSelf.name
                    - message: set startingTimestamp with startingPosition AT_TIMESTAMP, and only with it
                      rule: (has(self.startingPosition) && self.startingPosition == 'AT_TIMESTAMP') == has(self.startingTimestamp)
                type: object
                x-kubernetes-validations:
                - message: set directPut or stream, not both
                  rule: '!(has(self.directPut) && has(self.stream))'
                - message: set mirror or stream, not both
                  rule: '!(has(self.mirror) && has(self.stream))'
              storage:
                description: The persistent volumes that store the records of directPut. Only their size can be raised later.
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
                description: The delivery stream's tags in the AWS API.
                maxProperties: 50
                type: object
            required:
            - destination
            type: object
            x-kubernetes-validations:
            - message: 'the kind of source cannot be changed: create another DeliveryStream'
              rule: (has(self.source) && has(self.source.stream)) == (has(oldSelf.source) && has(oldSelf.source.stream))
            - message: 'storage.className cannot be changed: create another DeliveryStream'
              rule: '(has(self.storage) && has(self.storage.className) ? self.storage.className : '''') == (has(oldSelf.storage) && has(oldSelf.storage.className) ? oldSelf.storage.className : '''')'
            - message: 'pool cannot be changed, because stored data would stay behind: create another DeliveryStream'
              rule: has(self.pool) == has(oldSelf.pool) && (!has(self.pool) || self.pool == oldSelf.pool)
            - message: 'deliveryStreamName cannot be changed: create another DeliveryStream'
              rule: has(self.deliveryStreamName) == has(oldSelf.deliveryStreamName) && (!has(self.deliveryStreamName) || self.deliveryStreamName == oldSelf.deliveryStreamName)
            - message: 'encryption is for directPut: set it on the source Stream instead'
              rule: '!has(self.encryption) || !has(self.source) || !has(self.source.stream)'
            - message: 'dynamicPartitioning needs destination s3, gcs or azureBlob: remove it'
              rule: '!has(self.dynamicPartitioning) || !has(self.dynamicPartitioning.enabled) || !self.dynamicPartitioning.enabled || has(self.destination.s3) || has(self.destination.gcs) || has(self.destination.azureBlob) || has(self.destination.directory)'
            - message: 'formatConversion needs destination s3, gcs or azureBlob: remove it'
              rule: '!has(self.formatConversion) || has(self.destination.s3) || has(self.destination.gcs) || has(self.destination.azureBlob) || has(self.destination.directory)'
            - message: 'destination.iceberg: set tables, or routing to find them in the records'
              rule: '!has(self.destination.iceberg) || has(self.destination.iceberg.tables) || has(self.destination.iceberg.routing) || (has(self.processing) && has(self.processing.transform))'
            - message: 'compaction needs destination s3, gcs, azureBlob or iceberg: remove it'
              rule: '!has(self.compaction) || has(self.destination.s3) || has(self.destination.gcs) || has(self.destination.azureBlob) || has(self.destination.directory) || has(self.destination.iceberg)'
            - message: 'this destination can reject records permanently: set backup.s3 to keep them'
              rule: (has(self.backup) && has(self.backup.s3)) || has(self.destination.s3) || has(self.destination.gcs) || has(self.destination.azureBlob) || has(self.destination.directory) || has(self.destination.stream) || has(self.destination.function) || has(self.destination.kafka)
          status:
            default:
              observedGeneration: 0
            description: The observed state of a delivery stream.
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
              destination:
                description: The type of the destination, as in s3.
                nullable: true
                type: string
              destinationChanged:
                description: The time at which destinationVersion last changed.
                format: date-time
                nullable: true
                type: string
              destinationDigest:
                description: The hash of the settings that destinationVersion covers.
                nullable: true
                type: string
              destinationVersion:
                description: |-
                  The VersionId in the AWS API. It starts at 1 and increases with each change of the delivery
                  settings.
                format: uint64
                minimum: 0.0
                nullable: true
                type: integer
              observedGeneration:
                description: The generation of the spec that this status reflects.
                format: int64
                nullable: true
                type: integer
              phase:
                description: |-
                  CREATING, CREATING_FAILED, ACTIVE, DELETING or DELETING_FAILED, as DeliveryStreamStatus in
                  the AWS API.
                nullable: true
                type: string
              pods:
                description: The progress of each pod. The pods write these entries themselves.
                items:
                  description: The progress of one pod.
                  properties:
                    backlog:
                      default: 0
                      description: The number of records that the pod has not read yet.
                      format: uint64
                      minimum: 0.0
                      type: integer
                    freshnessSeconds:
                      default: 0
                      description: |-
                        The age of the oldest record that the pod has read and not delivered, in seconds, at the
                        time of its last report. 0 when there is none.
                      format: uint64
                      minimum: 0.0
                      type: integer
                    lastError:
                      description: The last error of the destination or the backup bucket. Not set while deliveries succeed.
                      nullable: true
                      type: string
                    observedGeneration:
                      description: The generation of the spec that the pod carries out.
                      format: int64
                      nullable: true
                      type: integer
                    pod:
                      description: The name of the pod.
                      type: string
                    refusals:
                      description: 'Why records went to the backup since the pod started: the 8 latest reasons, newest first.'
                      items:
                        description: |-
                          The records that were not delivered for one reason. Only the backup has the messages, because
                          they can quote records.
                        properties:
                          code:
                            description: The errorCode of the documents in the backup.
                            type: string
                          lastMs:
                            description: When the last record was refused, in Unix milliseconds.
                            format: uint64
                            minimum: 0.0
                            type: integer
                          lastSequenceNumber:
                            description: The sequence number of the last record in the source.
                            nullable: true
                            type: string
                          records:
                            description: The number of records.
                            format: uint64
                            minimum: 0.0
                            type: integer
                        required:
                        - code
                        - lastMs
                        - records
                        type: object
                      type: array
                    shards:
                      default: 0
                      description: The number of shards that the pod reads.
                      format: uint32
                      minimum: 0.0
                      type: integer
                    undelivered:
                      description: The number of records in all shards that are not delivered. Only set during a deletion.
                      format: uint64
                      minimum: 0.0
                      nullable: true
                      type: integer
                  required:
                  - pod
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - pod
                x-kubernetes-list-type: map
              restoredUid:
                description: 'After a restore from a backup: the uid that the resource had at first.'
                nullable: true
                type: string
              statefulSet:
                description: The StatefulSet whose pods deliver the records.
                nullable: true
                type: string
            type: object
        required:
        - spec
        title: DeliveryStream
        type: object
    served: true
    storage: true
    subresources:
      status: {}
