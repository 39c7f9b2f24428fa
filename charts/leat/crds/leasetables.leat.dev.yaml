apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: leasetables.leat.dev
spec:
  group: leat.dev
  names:
    categories:
    - leat
    kind: LeaseTable
    plural: leasetables
    shortNames:
    - ltable
    singular: leasetable
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.conditions[?(@.type=='Ready')].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=='Ready')].reason
      name: Reason
      type: string
    - jsonPath: .spec.partitionKey.name
      name: Key
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: A table for the leases and checkpoints of consumers.
        properties:
          spec:
            description: |-
              A small table in which consumers, such as the KCL, keep their leases and checkpoints. Clients use the
              protocol of DynamoDB.
            properties:
              deletionProtection:
                description: Whether DeleteTable is refused. It does not stop kubectl delete. false when not set.
                nullable: true
                type: boolean
              encryption:
                description: Encrypts new items on disk. They are not encrypted when not set.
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
              indexes:
                description: The global secondary indexes. KCL 3 adds its index by itself.
                items:
                  description: 'A global secondary index: the items that have its keys, in the order of these keys.'
                  properties:
                    attributes:
                      description: The attributes that the index has besides the keys. All attributes when not set.
                      items:
                        type: string
                      maxItems: 20
                      nullable: true
                      type: array
                    name:
                      description: The name of the index.
                      maxLength: 255
                      minLength: 3
                      pattern: ^[a-zA-Z0-9_.-]+$
                      type: string
                    partitionKey:
                      description: The attribute by which queries find items.
                      properties:
                        name:
                          description: The name of the attribute.
                          maxLength: 255
                          minLength: 1
                          type: string
                        type:
                          description: 'The type of the attribute: String, Number or Binary.'
                          enum:
                          - String
                          - Number
                          - Binary
                          type: string
                      required:
                      - name
                      - type
                      type: object
                    sortKey:
                      description: The attribute that orders the items with the same partition key.
                      nullable: true
                      properties:
                        name:
                          description: The name of the attribute.
                          maxLength: 255
                          minLength: 1
                          type: string
                        type:
                          description: 'The type of the attribute: String, Number or Binary.'
                          enum:
                          - String
                          - Number
                          - Binary
                          type: string
                      required:
                      - name
                      - type
                      type: object
                  required:
                  - name
                  - partitionKey
                  type: object
                maxItems: 20
                type: array
              partitionKey:
                description: The attribute that identifies an item. The KCL uses leaseKey, a String. Cannot be changed.
                properties:
                  name:
                    description: The name of the attribute.
                    maxLength: 255
                    minLength: 1
                    type: string
                  type:
                    description: 'The type of the attribute: String, Number or Binary.'
                    enum:
                    - String
                    - Number
                    - Binary
                    type: string
                required:
                - name
                - type
                type: object
              pool:
                description: The pool whose pods store the table, which Streams can share. lease-tables when not set. Cannot be changed.
                maxLength: 40
                minLength: 1
                nullable: true
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                type: string
              replicas:
                description: 'The number of pods that store each item: 1, 3 or 5. The default is that of a Stream.'
                format: uint32
                maximum: 5.0
                minimum: 1.0
                nullable: true
                type: integer
              restoreFrom:
                description: |-
                  Begins with the items that an earlier table has copied to the default bucket: the name of this table in the AWS API,
                  or of its folder, NAME-ID. Only for a new table; can be removed.
                maxLength: 145
                minLength: 3
                nullable: true
                pattern: ^[a-zA-Z0-9_.-]+$
                type: string
              sortKey:
                description: The attribute that orders the items with the same partition key. Cannot be changed.
                nullable: true
                properties:
                  name:
                    description: The name of the attribute.
                    maxLength: 255
                    minLength: 1
                    type: string
                  type:
                    description: 'The type of the attribute: String, Number or Binary.'
                    enum:
                    - String
                    - Number
                    - Binary
                    type: string
                required:
                - name
                - type
                type: object
              tableName:
                description: The name in the AWS API. The name of the resource when not set. Cannot be changed.
                maxLength: 128
                minLength: 3
                nullable: true
                pattern: ^[a-zA-Z0-9_.-]+$
                type: string
              tags:
                additionalProperties:
                  type: string
                description: The tags in the AWS API.
                maxProperties: 50
                type: object
              timeToLiveAttribute:
                description: The attribute with the time after which Leat deletes an item, in seconds since 1970. No item expires when not set.
                maxLength: 255
                minLength: 1
                nullable: true
                type: string
            required:
            - partitionKey
            type: object
            x-kubernetes-validations:
            - message: 'partitionKey and sortKey cannot be changed: create another LeaseTable'
              rule: self.partitionKey == oldSelf.partitionKey && has(self.sortKey) == has(oldSelf.sortKey) && (!has(self.sortKey) || self.sortKey == oldSelf.sortKey)
            - message: 'pool cannot be changed, because stored data would stay behind: create another LeaseTable'
              rule: has(self.pool) == has(oldSelf.pool) && (!has(self.pool) || self.pool == oldSelf.pool)
            - message: 'tableName cannot be changed: create another LeaseTable'
              rule: has(self.tableName) == has(oldSelf.tableName) && (!has(self.tableName) || self.tableName == oldSelf.tableName)
            - message: 'restoreFrom is only for a new table: delete this LeaseTable first'
              rule: '!has(self.restoreFrom) || has(oldSelf.restoreFrom)'
          status:
            default:
              observedGeneration: 0
            description: The observed state of a lease table.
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
              observedGeneration:
                description: The generation of the spec that this status reflects.
                format: int64
                nullable: true
                type: integer
            type: object
        required:
        - spec
        title: LeaseTable
        type: object
    served: true
    storage: true
    subresources:
      status: {}
