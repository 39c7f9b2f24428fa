apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: analyticssnapshots.leat.dev
spec:
  group: leat.dev
  names:
    categories:
    - leat
    kind: AnalyticsSnapshot
    plural: analyticssnapshots
    shortNames:
    - asnap
    singular: analyticssnapshot
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.application
      name: Application
      type: string
    - jsonPath: .status.phase
      name: Phase
      type: string
    - jsonPath: .status.sizeBytes
      name: Bytes
      type: integer
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: An enhanced snapshot of Managed Service for Apache Flink.
        properties:
          spec:
            description: |-
              A savepoint of Apache Flink in the operator's bucket. It is taken from an application or
              imported, and its files are deleted with this resource.
            properties:
              application:
                description: The running application whose state is saved, by its name in the AWS API. Cannot be changed.
                maxLength: 128
                minLength: 1
                nullable: true
                type: string
              description:
                description: Any text about the snapshot.
                maxLength: 1024
                nullable: true
                type: string
              exports:
                description: |-
                  Copies of the snapshot to make. Each is made once, or again if its `to` changes. They are not
                  deleted with the snapshot.
                items:
                  description: A copy of a snapshot.
                  properties:
                    name:
                      description: The name of the export, which is its SnapshotOperationId in the AWS API.
                      maxLength: 64
                      minLength: 1
                      pattern: ^[a-zA-Z0-9_-]+$
                      type: string
                    to:
                      description: |-
                        The directory in which the copy gets a directory of its own, at the S3 endpoint of the
                        operator.
                      properties:
                        bucket:
                          description: The bucket.
                          maxLength: 63
                          minLength: 3
                          pattern: ^[a-z0-9][a-z0-9.-]*$
                          type: string
                        prefix:
                          description: The start of the object keys, as in exports/fraud.
                          maxLength: 2048
                          minLength: 1
                          type: string
                      required:
                      - bucket
                      - prefix
                      type: object
                  required:
                  - name
                  - to
                  type: object
                maxItems: 50
                nullable: true
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              importFrom:
                description: |-
                  The directory of a savepoint to copy, at the S3 endpoint of the operator. Cannot be
                  changed.
                nullable: true
                properties:
                  bucket:
                    description: The bucket.
                    maxLength: 63
                    minLength: 3
                    pattern: ^[a-z0-9][a-z0-9.-]*$
                    type: string
                  prefix:
                    description: The start of the object keys, as in exports/fraud.
                    maxLength: 2048
                    minLength: 1
                    type: string
                required:
                - bucket
                - prefix
                type: object
              snapshotName:
                description: |-
                  The name of the snapshot in the AWS API. The name of this resource when not set. Cannot be
                  changed.
                maxLength: 100
                minLength: 1
                nullable: true
                pattern: ^[a-zA-Z0-9_.-]+$
                type: string
              tags:
                additionalProperties:
                  type: string
                description: The snapshot's tags in the AWS API.
                maxProperties: 50
                type: object
            type: object
            x-kubernetes-validations:
            - message: set exactly one of application and importFrom
              rule: has(self.application) != has(self.importFrom)
            - message: 'application and importFrom cannot be changed: create another AnalyticsSnapshot'
              rule: has(self.application) == has(oldSelf.application) && (!has(self.application) || self.application == oldSelf.application) && (!has(self.importFrom) || !has(oldSelf.importFrom) || self.importFrom == oldSelf.importFrom)
            - message: 'snapshotName cannot be changed: create another AnalyticsSnapshot'
              rule: has(self.snapshotName) == has(oldSelf.snapshotName) && (!has(self.snapshotName) || self.snapshotName == oldSelf.snapshotName)
          status:
            default:
              observedGeneration: 0
            description: The observed state of a snapshot.
            nullable: true
            properties:
              application:
                description: The application from which the snapshot was taken.
                nullable: true
                properties:
                  created:
                    description: When the application was created, RFC 3339.
                    format: date-time
                    type: string
                  flinkVersion:
                    description: The version of Flink, if the application names one.
                    nullable: true
                    type: string
                  version:
                    description: The version of the application in the AWS API.
                    format: uint64
                    minimum: 0.0
                    type: integer
                required:
                - created
                - version
                type: object
              conditions:
                description: The condition Ready.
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
              directory:
                description: The directory that is deleted with this resource.
                nullable: true
                properties:
                  bucket:
                    description: The bucket.
                    maxLength: 63
                    minLength: 3
                    pattern: ^[a-z0-9][a-z0-9.-]*$
                    type: string
                  prefix:
                    description: The start of the object keys, as in exports/fraud.
                    maxLength: 2048
                    minLength: 1
                    type: string
                required:
                - bucket
                - prefix
                type: object
              ended:
                description: When the snapshot became ready or failed, RFC 3339.
                format: date-time
                nullable: true
                type: string
              exports:
                description: The exports of the spec that have begun.
                items:
                  description: The observed state of an export.
                  properties:
                    directory:
                      description: The directory of the copy.
                      properties:
                        bucket:
                          description: The bucket.
                          maxLength: 63
                          minLength: 3
                          pattern: ^[a-z0-9][a-z0-9.-]*$
                          type: string
                        prefix:
                          description: The start of the object keys, as in exports/fraud.
                          maxLength: 2048
                          minLength: 1
                          type: string
                      required:
                      - bucket
                      - prefix
                      type: object
                    ended:
                      description: When the copy was complete or failed, RFC 3339.
                      format: date-time
                      nullable: true
                      type: string
                    error:
                      description: Why the export failed.
                      nullable: true
                      type: string
                    name:
                      description: The name of the export in the spec.
                      type: string
                    started:
                      description: When the export began, RFC 3339.
                      format: date-time
                      type: string
                  required:
                  - directory
                  - name
                  - started
                  type: object
                type: array
              location:
                description: |-
                  The URL of the savepoint. An application starts from it if it is in
                  spec.snapshots.restore.snapshotName.
                nullable: true
                type: string
              message:
                description: Why the snapshot has failed, or what it waits for.
                nullable: true
                type: string
              observedGeneration:
                description: The generation of the spec that this status reflects.
                format: int64
                nullable: true
                type: integer
              phase:
                default: CREATING
                description: How far the snapshot is, as SnapshotStatus in the AWS API.
                enum:
                - CREATING
                - READY
                - FAILED
                - DELETING
                type: string
              sizeBytes:
                description: The size of all its files.
                format: uint64
                minimum: 0.0
                nullable: true
                type: integer
            type: object
        required:
        - spec
        title: AnalyticsSnapshot
        type: object
    served: true
    storage: true
    subresources:
      status: {}
