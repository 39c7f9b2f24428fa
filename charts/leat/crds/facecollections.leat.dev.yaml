apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: facecollections.leat.dev
spec:
  group: leat.dev
  names:
    categories:
    - leat
    kind: FaceCollection
    plural: facecollections
    singular: facecollection
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.faces.count
      name: Faces
      type: integer
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: The faces of known people.
        properties:
          spec:
            description: |-
              The faces of known people, for the detectors of video streams. Clients add and delete faces with
              the operations of Amazon Rekognition.
            properties:
              detection:
                description: The model that finds faces. It must have the outputs of YuNet. OpenCV's YuNet when not set.
                nullable: true
                properties:
                  huggingFace:
                    description: A model on Hugging Face. Leat downloads it once.
                    nullable: true
                    properties:
                      endpoint:
                        description: The URL of a mirror. The variable HF_ENDPOINT when not set, or else Hugging Face itself.
                        maxLength: 1000
                        nullable: true
                        pattern: ^https?://
                        type: string
                      file:
                        description: |-
                          The ONNX file in the repository. When not set: onnx/model.onnx, model.onnx, or the only
                          ONNX file.
                        maxLength: 500
                        minLength: 1
                        nullable: true
                        type: string
                      repository:
                        description: The owner and the name, as in onnx-community/dfine_s_coco-ONNX.
                        maxLength: 200
                        pattern: ^[A-Za-z0-9][-_.A-Za-z0-9]*/[A-Za-z0-9][-_.A-Za-z0-9]*$
                        type: string
                      revision:
                        description: The commit, tag or branch. main when not set.
                        maxLength: 200
                        nullable: true
                        pattern: ^[A-Za-z0-9][-_./A-Za-z0-9]*$
                        type: string
                    required:
                    - repository
                    type: object
                  input:
                    description: |-
                      The format in which the model receives a picture. Here, values is ZeroTo255 when not set,
                      and channels is BGR for detection.
                    nullable: true
                    properties:
                      channels:
                        description: 'The order of the colours. RGB: red, green, blue. BGR: blue, green, red. RGB when not set.'
                        enum:
                        - RGB
                        - BGR
                        nullable: true
                        type: string
                      dataType:
                        description: |-
                          The type of the tensor's elements: UINT8 has values from 0 to 255, FP16 and FP32 from 0 to 1
                          unless values is set. FP32 when not set.
                        enum:
                        - UINT8
                        - FP16
                        - FP32
                        nullable: true
                        type: string
                      fit:
                        description: |-
                          How the picture is fitted to the size of the tensor. Letterbox: keeps the aspect ratio and adds
                          bars. Stretch: changes the aspect ratio. Letterbox when not set.
                        enum:
                        - Letterbox
                        - Stretch
                        nullable: true
                        type: string
                      heightPixels:
                        description: The height, in pixels.
                        format: uint32
                        maximum: 4096.0
                        minimum: 1.0
                        nullable: true
                        type: integer
                      layout:
                        description: |-
                          The order of the tensor's dimensions. NCHW: channels, then rows. NHWC: rows, then channels. NCHW
                          when not set.
                        enum:
                        - NCHW
                        - NHWC
                        nullable: true
                        type: string
                      name:
                        description: The name of the input tensor. The model's only input when not set.
                        maxLength: 255
                        minLength: 1
                        nullable: true
                        type: string
                      values:
                        description: |-
                          The values of FP16 and FP32. ZeroToOne: from 0 to 1. ZeroTo255: from 0 to 255. MinusOneToOne:
                          from -1 to 1. ImageNet: with the mean and the standard deviation of ImageNet, as for DETR.
                          ZeroToOne when not set.
                        enum:
                        - ZeroToOne
                        - ZeroTo255
                        - MinusOneToOne
                        - ImageNet
                        nullable: true
                        type: string
                      widthPixels:
                        description: The width, in pixels.
                        format: uint32
                        maximum: 4096.0
                        minimum: 1.0
                        nullable: true
                        type: integer
                    type: object
                  openInference:
                    description: A model on a server with version 2 of the Open Inference Protocol.
                    nullable: true
                    properties:
                      model:
                        description: The name of the model.
                        maxLength: 255
                        minLength: 1
                        type: string
                      modelVersion:
                        description: The version of the model. The server's choice when not set.
                        maxLength: 64
                        minLength: 1
                        nullable: true
                        type: string
                      url:
                        description: The URL of the server, as in http://triton:8000.
                        maxLength: 1000
                        pattern: ^https?://
                        type: string
                    required:
                    - model
                    - url
                    type: object
                  path:
                    description: |-
                      The ONNX file. A relative path begins in the --files-dir of leat standalone, or in the
                      directory /models of the images of gateways and video pods.
                    maxLength: 1000
                    minLength: 1
                    nullable: true
                    type: string
                type: object
                x-kubernetes-validations:
                - message: set only one of path, huggingFace and openInference
                  rule: '[has(self.path), has(self.huggingFace), has(self.openInference)].filter(set, set).size() <= 1'
              encryption:
                description: |-
                  The master key that encrypts the faces, from their next change on. The first key of the key
                  file when not set.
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
              matchCosinePercent:
                description: |-
                  The cosine of two vectors that counts as a similarity of 80 percent, in percent. 60 when not
                  set, which suits SFace.
                format: uint32
                maximum: 95.0
                minimum: 10.0
                nullable: true
                type: integer
              recognition:
                description: |-
                  The model that turns an aligned face into a vector. OpenCV's SFace when not set. The faces of
                  the collection can be used only with the model that has computed their vectors.
                nullable: true
                properties:
                  huggingFace:
                    description: A model on Hugging Face. Leat downloads it once.
                    nullable: true
                    properties:
                      endpoint:
                        description: The URL of a mirror. The variable HF_ENDPOINT when not set, or else Hugging Face itself.
                        maxLength: 1000
                        nullable: true
                        pattern: ^https?://
                        type: string
                      file:
                        description: |-
                          The ONNX file in the repository. When not set: onnx/model.onnx, model.onnx, or the only
                          ONNX file.
                        maxLength: 500
                        minLength: 1
                        nullable: true
                        type: string
                      repository:
                        description: The owner and the name, as in onnx-community/dfine_s_coco-ONNX.
                        maxLength: 200
                        pattern: ^[A-Za-z0-9][-_.A-Za-z0-9]*/[A-Za-z0-9][-_.A-Za-z0-9]*$
                        type: string
                      revision:
                        description: The commit, tag or branch. main when not set.
                        maxLength: 200
                        nullable: true
                        pattern: ^[A-Za-z0-9][-_./A-Za-z0-9]*$
                        type: string
                    required:
                    - repository
                    type: object
                  input:
                    description: |-
                      The format in which the model receives a picture. Here, values is ZeroTo255 when not set,
                      and channels is BGR for detection.
                    nullable: true
                    properties:
                      channels:
                        description: 'The order of the colours. RGB: red, green, blue. BGR: blue, green, red. RGB when not set.'
                        enum:
                        - RGB
                        - BGR
                        nullable: true
                        type: string
                      dataType:
                        description: |-
                          The type of the tensor's elements: UINT8 has values from 0 to 255, FP16 and FP32 from 0 to 1
                          unless values is set. FP32 when not set.
                        enum:
                        - UINT8
                        - FP16
                        - FP32
                        nullable: true
                        type: string
                      fit:
                        description: |-
                          How the picture is fitted to the size of the tensor. Letterbox: keeps the aspect ratio and adds
                          bars. Stretch: changes the aspect ratio. Letterbox when not set.
                        enum:
                        - Letterbox
                        - Stretch
                        nullable: true
                        type: string
                      heightPixels:
                        description: The height, in pixels.
                        format: uint32
                        maximum: 4096.0
                        minimum: 1.0
                        nullable: true
                        type: integer
                      layout:
                        description: |-
                          The order of the tensor's dimensions. NCHW: channels, then rows. NHWC: rows, then channels. NCHW
                          when not set.
                        enum:
                        - NCHW
                        - NHWC
                        nullable: true
                        type: string
                      name:
                        description: The name of the input tensor. The model's only input when not set.
                        maxLength: 255
                        minLength: 1
                        nullable: true
                        type: string
                      values:
                        description: |-
                          The values of FP16 and FP32. ZeroToOne: from 0 to 1. ZeroTo255: from 0 to 255. MinusOneToOne:
                          from -1 to 1. ImageNet: with the mean and the standard deviation of ImageNet, as for DETR.
                          ZeroToOne when not set.
                        enum:
                        - ZeroToOne
                        - ZeroTo255
                        - MinusOneToOne
                        - ImageNet
                        nullable: true
                        type: string
                      widthPixels:
                        description: The width, in pixels.
                        format: uint32
                        maximum: 4096.0
                        minimum: 1.0
                        nullable: true
                        type: integer
                    type: object
                  openInference:
                    description: A model on a server with version 2 of the Open Inference Protocol.
                    nullable: true
                    properties:
                      model:
                        description: The name of the model.
                        maxLength: 255
                        minLength: 1
                        type: string
                      modelVersion:
                        description: The version of the model. The server's choice when not set.
                        maxLength: 64
                        minLength: 1
                        nullable: true
                        type: string
                      url:
                        description: The URL of the server, as in http://triton:8000.
                        maxLength: 1000
                        pattern: ^https?://
                        type: string
                    required:
                    - model
                    - url
                    type: object
                  path:
                    description: |-
                      The ONNX file. A relative path begins in the --files-dir of leat standalone, or in the
                      directory /models of the images of gateways and video pods.
                    maxLength: 1000
                    minLength: 1
                    nullable: true
                    type: string
                type: object
                x-kubernetes-validations:
                - message: set only one of path, huggingFace and openInference
                  rule: '[has(self.path), has(self.huggingFace), has(self.openInference)].filter(set, set).size() <= 1'
              tags:
                additionalProperties:
                  type: string
                description: The tags in the AWS API.
                maxProperties: 200
                type: object
            type: object
          status:
            description: The content of a face collection. Gateways write it.
            nullable: true
            properties:
              faces:
                description: The faces. Not set while there are none.
                nullable: true
                properties:
                  count:
                    description: The number of faces.
                    format: uint32
                    minimum: 0.0
                    type: integer
                  data:
                    description: The encrypted data, in Base64.
                    type: string
                  keyId:
                    description: The id of the master key.
                    type: string
                required:
                - count
                - data
                - keyId
                type: object
            type: object
        required:
        - spec
        title: FaceCollection
        type: object
    served: true
    storage: true
    subresources:
      status: {}
