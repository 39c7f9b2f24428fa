apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: videostreams.leat.dev
spec:
  group: leat.dev
  names:
    categories:
    - leat
    kind: VideoStream
    plural: videostreams
    shortNames:
    - vstream
    singular: videostream
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.conditions[?(@.type=='Ready')].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=='Ready')].reason
      name: Reason
      type: string
    - jsonPath: .spec.retentionHours
      name: Retention
      type: integer
    - jsonPath: .status.lastFragmentTime
      name: Last Fragment
      type: date
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: A Kinesis video stream.
        properties:
          spec:
            description: |-
              A Kinesis video stream: stores media from a producer or a camera for a retention period, plays
              it back and runs detectors on it.
            properties:
              alerts:
                description: Alerts about the objects that detectors see.
                items:
                  description: Notifies receivers when detectors see enough objects that match all fields of the alert.
                  properties:
                    classes:
                      description: |-
                        The classes of the objects, as in person. Motion detection has the class motion. All classes
                        when not set.
                      items:
                        maxLength: 128
                        minLength: 1
                        type: string
                      maxItems: 100
                      minItems: 1
                      nullable: true
                      type: array
                    consoleUrl:
                      description: |-
                        The URL at which people open Leat's console, for the link to the recording, as in
                        https://leat.example.com/console/. When not set, only leat standalone adds a link.
                      maxLength: 1000
                      nullable: true
                      pattern: ^https?://[^#]*$
                      type: string
                    cooldownSeconds:
                      description: The pause after an alert, before the next one of the same name, in seconds. 60 when not set.
                      format: uint32
                      maximum: 86400.0
                      minimum: 0.0
                      nullable: true
                      type: integer
                    detectors:
                      description: The names of the detectors. All detectors when not set.
                      items:
                        maxLength: 63
                        minLength: 1
                        type: string
                      maxItems: 16
                      minItems: 1
                      nullable: true
                      type: array
                    event:
                      description: True to create a Kubernetes event for each alert. false when not set.
                      nullable: true
                      type: boolean
                    faces:
                      description: |-
                        For detectors with faces: the results that count, of Known, Stranger and NoUsableFace. When
                        not set, an alert does not wait for the result.
                      items:
                        description: The result of the search for the face of a person.
                        enum:
                        - Known
                        - Stranger
                        - NoUsableFace
                        type: string
                      maxItems: 3
                      minItems: 1
                      nullable: true
                      type: array
                    lines:
                      description: The names of lines. An object must have crossed one of them, or be in one of the zones.
                      items:
                        maxLength: 63
                        minLength: 1
                        type: string
                      maxItems: 16
                      minItems: 1
                      nullable: true
                      type: array
                    moving:
                      description: True to count only objects that move. false when not set.
                      nullable: true
                      type: boolean
                    name:
                      description: The name of the alert. Its notifications contain this name.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    names:
                      description: The known people that count, by the ExternalImageId of their faces. All when not set.
                      items:
                        maxLength: 255
                        minLength: 1
                        type: string
                      maxItems: 100
                      minItems: 1
                      nullable: true
                      type: array
                    objectsMin:
                      description: The minimum number of objects that a detector sees at the same time. 1 when not set.
                      format: uint32
                      maximum: 300.0
                      minimum: 1.0
                      nullable: true
                      type: integer
                    picture:
                      description: |-
                        True to add a JPEG picture with the boxes of the objects, which all readers of the receivers
                        can see. When not set: true for detectors with model, detectLabels or faces, unless the video
                        stream is encrypted.
                      nullable: true
                      type: boolean
                    schedule:
                      description: The hours and days at which the alert is active. Always when not set.
                      nullable: true
                      properties:
                        days:
                          description: The days on which the alert becomes active. Each day when not set.
                          items:
                            description: A day of the week.
                            enum:
                            - Monday
                            - Tuesday
                            - Wednesday
                            - Thursday
                            - Friday
                            - Saturday
                            - Sunday
                            type: string
                          maxItems: 7
                          minItems: 1
                          nullable: true
                          type: array
                        from:
                          description: The time of day at which the alert becomes active, as in 22:00. 00:00 when not set.
                          maxLength: 5
                          nullable: true
                          pattern: ^([01][0-9]|2[0-3]):[0-5][0-9]$
                          type: string
                        timeZone:
                          description: The time zone, as in Europe/Berlin. UTC when not set.
                          maxLength: 64
                          minLength: 1
                          nullable: true
                          type: string
                        to:
                          description: |-
                            The time of day at which the alert becomes inactive, as in 06:00. When it is before from, the
                            alert is active over midnight. Midnight when not set.
                          maxLength: 5
                          nullable: true
                          pattern: ^([01][0-9]|2[0-3]):[0-5][0-9]$
                          type: string
                      type: object
                    secondsMin:
                      description: The minimum time that an object stays, in seconds. 0 when not set.
                      format: uint32
                      maximum: 86400.0
                      minimum: 0.0
                      nullable: true
                      type: integer
                    stream:
                      description: A Stream in the same namespace. It gets a record for each alert.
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
                    webhook:
                      description: A service. It gets a POST request for each alert.
                      nullable: true
                      properties:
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
                    zones:
                      description: |-
                        The names of zones. An object must be in one of them. The whole picture when neither zones
                        nor lines are set.
                      items:
                        maxLength: 63
                        minLength: 1
                        type: string
                      maxItems: 16
                      minItems: 1
                      nullable: true
                      type: array
                  required:
                  - name
                  type: object
                  x-kubernetes-validations:
                  - message: 'an alert needs a receiver: set stream, webhook or event'
                    rule: has(self.stream) || has(self.webhook) || (has(self.event) && self.event)
                maxItems: 16
                nullable: true
                type: array
              detectors:
                description: Detectors that analyse the pictures or the sound.
                items:
                  description: Analyses pictures or sound, and writes a record for each detection to a Stream.
                  properties:
                    audio:
                      description: Built-in detection of loud sound and of silence.
                      nullable: true
                      properties:
                        loudDecibels:
                          description: The level from which sound is loud. -20 when not set.
                          format: int32
                          maximum: 0.0
                          minimum: -100.0
                          nullable: true
                          type: integer
                        reportLevels:
                          description: True to write a record for each measured level. false when not set.
                          nullable: true
                          type: boolean
                        silenceDecibels:
                          description: The level below which there is silence. -60 when not set.
                          format: int32
                          maximum: 0.0
                          minimum: -100.0
                          nullable: true
                          type: integer
                        silenceSeconds:
                          description: The time after which silence is reported, in seconds. 5 when not set.
                          format: uint32
                          maximum: 86400.0
                          minimum: 0.0
                          nullable: true
                          type: integer
                      type: object
                    cooldownSeconds:
                      description: |-
                        The pause after a detection, before the next one of the same class in the same zone, in
                        seconds. 0 when not set.
                      format: uint32
                      maximum: 3600.0
                      minimum: 0.0
                      nullable: true
                      type: integer
                    detectLabels:
                      description: Objects that Amazon Rekognition finds.
                      nullable: true
                      properties:
                        always:
                          description: True to send all sampled pictures, also without motion. false when not set.
                          nullable: true
                          type: boolean
                        classes:
                          description: The labels to report, in any case, as in person. Only labels with boxes are reported.
                          items:
                            maxLength: 128
                            minLength: 1
                            type: string
                          maxItems: 100
                          minItems: 1
                          type: array
                        confidencePercentMin:
                          description: The minimum confidence of a detection, in percent. 50 when not set.
                          format: uint32
                          maximum: 100.0
                          minimum: 0.0
                          nullable: true
                          type: integer
                        motion:
                          description: The motion that makes the detector send a picture. The defaults of its fields when not set.
                          nullable: true
                          properties:
                            areaPercentMax:
                              description: |-
                                The maximum part of the area that can change, in percent. A larger change is a change of
                                light, not motion. 90 when not set.
                              format: double
                              maximum: 100.0
                              minimum: 1.0
                              nullable: true
                              type: number
                            areaPercentMin:
                              description: |-
                                The area that the smallest object covers, in percent of the picture without masks. A person
                                covers about half of the bounding box. 0.1 when not set.
                              format: double
                              maximum: 100.0
                              minimum: 0.0
                              nullable: true
                              type: number
                            sensitivityPercent:
                              description: |-
                                The sensitivity to changes of a pixel, 1 to 100: with 100, the smallest changes count. 50
                                when not set.
                              format: uint32
                              maximum: 100.0
                              minimum: 1.0
                              nullable: true
                              type: integer
                          type: object
                          x-kubernetes-validations:
                          - message: 'areaPercentMin is more than areaPercentMax: lower areaPercentMin'
                            rule: '!has(self.areaPercentMin) || !has(self.areaPercentMax) || self.areaPercentMin <= self.areaPercentMax'
                        rekognition:
                          description: The service.
                          properties:
                            credentials:
                              description: The access key. The identity of the pod or the process when not set.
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
                              description: The URL of the service. That of the region when not set.
                              maxLength: 1000
                              nullable: true
                              pattern: ^https?://
                              type: string
                            region:
                              description: The region, as in eu-west-1.
                              maxLength: 64
                              pattern: ^[a-z0-9-]+$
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
                          type: object
                      required:
                      - classes
                      - rekognition
                      type: object
                    enabled:
                      description: True to run the detector. After a pause, it begins as a new one does. true when not set.
                      nullable: true
                      type: boolean
                    faces:
                      description: Tells known people from strangers. Off when not set.
                      nullable: true
                      properties:
                        always:
                          description: 'For such a detector: true to analyse all sampled pictures. false when not set.'
                          nullable: true
                          type: boolean
                        collection:
                          description: The name of a FaceCollection in the same namespace, or of a collection in Amazon Rekognition.
                          maxLength: 255
                          minLength: 1
                          pattern: ^[a-zA-Z0-9_.-]+$
                          type: string
                        motion:
                          description: 'For a detector that follows the faces themselves: the motion that makes it analyse a picture.'
                          nullable: true
                          properties:
                            areaPercentMax:
                              description: |-
                                The maximum part of the area that can change, in percent. A larger change is a change of
                                light, not motion. 90 when not set.
                              format: double
                              maximum: 100.0
                              minimum: 1.0
                              nullable: true
                              type: number
                            areaPercentMin:
                              description: |-
                                The area that the smallest object covers, in percent of the picture without masks. A person
                                covers about half of the bounding box. 0.1 when not set.
                              format: double
                              maximum: 100.0
                              minimum: 0.0
                              nullable: true
                              type: number
                            sensitivityPercent:
                              description: |-
                                The sensitivity to changes of a pixel, 1 to 100: with 100, the smallest changes count. 50
                                when not set.
                              format: uint32
                              maximum: 100.0
                              minimum: 1.0
                              nullable: true
                              type: integer
                          type: object
                          x-kubernetes-validations:
                          - message: 'areaPercentMin is more than areaPercentMax: lower areaPercentMin'
                            rule: '!has(self.areaPercentMin) || !has(self.areaPercentMax) || self.areaPercentMin <= self.areaPercentMax'
                        rekognition:
                          description: Sends the pictures to SearchFacesByImage of Amazon Rekognition. Leat searches when not set.
                          nullable: true
                          properties:
                            credentials:
                              description: The access key. The identity of the pod or the process when not set.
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
                              description: The URL of the service. That of the region when not set.
                              maxLength: 1000
                              nullable: true
                              pattern: ^https?://
                              type: string
                            region:
                              description: The region, as in eu-west-1.
                              maxLength: 64
                              pattern: ^[a-z0-9-]+$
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
                          type: object
                        similarityPercentMin:
                          description: The minimum similarity of a match, in percent. 80 when not set.
                          format: double
                          maximum: 100.0
                          minimum: 80.0
                          nullable: true
                          type: number
                      required:
                      - collection
                      type: object
                    identities:
                      description: |-
                        For recordFormat Rekognition without faces: the classes that stand for known people. MatchedFaces
                        is empty for all other classes. When not set, every object is reported as a match, also a stranger.
                      items:
                        maxLength: 128
                        minLength: 1
                        type: string
                      maxItems: 2000
                      nullable: true
                      type: array
                    lines:
                      description: Lines in the picture. A detection is written when an object crosses one of them.
                      items:
                        description: A line in the picture.
                        properties:
                          end:
                            description: The end of the line.
                            properties:
                              xPercent:
                                description: The distance from the left edge, in percent of the width.
                                format: uint32
                                maximum: 100.0
                                minimum: 0.0
                                type: integer
                              yPercent:
                                description: The distance from the upper edge, in percent of the height.
                                format: uint32
                                maximum: 100.0
                                minimum: 0.0
                                type: integer
                            required:
                            - xPercent
                            - yPercent
                            type: object
                          name:
                            description: The name of the line. Detections of objects that cross the line contain this name.
                            maxLength: 63
                            minLength: 1
                            type: string
                          start:
                            description: The start of the line. Left and right of the line are as seen from here.
                            properties:
                              xPercent:
                                description: The distance from the left edge, in percent of the width.
                                format: uint32
                                maximum: 100.0
                                minimum: 0.0
                                type: integer
                              yPercent:
                                description: The distance from the upper edge, in percent of the height.
                                format: uint32
                                maximum: 100.0
                                minimum: 0.0
                                type: integer
                            required:
                            - xPercent
                            - yPercent
                            type: object
                        required:
                        - end
                        - name
                        - start
                        type: object
                        x-kubernetes-validations:
                        - message: 'a line needs a length: set different points for start and end'
                          rule: self.start.xPercent != self.end.xPercent || self.start.yPercent != self.end.yPercent
                      maxItems: 16
                      minItems: 1
                      nullable: true
                      type: array
                    model:
                      description: An ONNX model that Leat runs itself.
                      nullable: true
                      properties:
                        always:
                          description: True to analyse all sampled pictures, also without motion. false when not set.
                          nullable: true
                          type: boolean
                        classes:
                          description: The classes to report, by name. All classes when not set.
                          items:
                            maxLength: 128
                            minLength: 1
                            type: string
                          maxItems: 2000
                          minItems: 1
                          nullable: true
                          type: array
                        confidencePercentMin:
                          description: The minimum confidence of a detection, in percent. 50 when not set.
                          format: uint32
                          maximum: 100.0
                          minimum: 0.0
                          nullable: true
                          type: integer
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
                            The format in which the model receives a picture. For a field that is not set, the model's
                            files and the preset come before the field's default.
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
                        labels:
                          description: |-
                            The names of the model's classes, in the order of the model. Those of the model's files or
                            of the preset when not set.
                          items:
                            maxLength: 128
                            minLength: 1
                            type: string
                          maxItems: 2000
                          minItems: 1
                          nullable: true
                          type: array
                        motion:
                          description: The motion that makes the model analyse a picture. The defaults of its fields when not set.
                          nullable: true
                          properties:
                            areaPercentMax:
                              description: |-
                                The maximum part of the area that can change, in percent. A larger change is a change of
                                light, not motion. 90 when not set.
                              format: double
                              maximum: 100.0
                              minimum: 1.0
                              nullable: true
                              type: number
                            areaPercentMin:
                              description: |-
                                The area that the smallest object covers, in percent of the picture without masks. A person
                                covers about half of the bounding box. 0.1 when not set.
                              format: double
                              maximum: 100.0
                              minimum: 0.0
                              nullable: true
                              type: number
                            sensitivityPercent:
                              description: |-
                                The sensitivity to changes of a pixel, 1 to 100: with 100, the smallest changes count. 50
                                when not set.
                              format: uint32
                              maximum: 100.0
                              minimum: 1.0
                              nullable: true
                              type: integer
                          type: object
                          x-kubernetes-validations:
                          - message: 'areaPercentMin is more than areaPercentMax: lower areaPercentMin'
                            rule: '!has(self.areaPercentMin) || !has(self.areaPercentMax) || self.areaPercentMin <= self.areaPercentMax'
                        output:
                          description: |-
                            The format of the model's output. Here, a format that is not set follows from the names and
                            shapes of the tensors.
                          nullable: true
                          properties:
                            boxesName:
                              description: |-
                                The name of the tensor with the boxes, or with the whole output. The model's first output
                                when not set; pred_boxes for Detr.
                              maxLength: 255
                              minLength: 1
                              nullable: true
                              type: string
                            classesName:
                              description: The name of the tensor with the classes, for BoxesScoresClasses.
                              maxLength: 255
                              minLength: 1
                              nullable: true
                              type: string
                            cornerOrder:
                              description: |-
                                The order of the numbers of a corner. XY: the distance from the left edge first. YX: the
                                distance from the upper edge first, as in TensorFlow's detection_boxes. XY when not set.
                              enum:
                              - XY
                              - YX
                              nullable: true
                              type: string
                            format:
                              description: |-
                                The layout of the output tensors. Yolo: one tensor with the centre, the size and a score for
                                each class, for each candidate. BoxesScoresClasses: three tensors with corners from 0 to 1,
                                scores, and classes. Classification: one tensor with scores for the whole picture. Rows: one
                                tensor with two corners, the score and the class, for each object. Detr: the tensors pred_boxes
                                and logits of Hugging Face's DETR. Yolo when not set.
                              enum:
                              - Yolo
                              - BoxesScoresClasses
                              - Classification
                              - Rows
                              - Detr
                              nullable: true
                              type: string
                            scoresName:
                              description: |-
                                The name of the tensor with the scores, for BoxesScoresClasses and Detr. logits for Detr
                                when not set.
                              maxLength: 255
                              minLength: 1
                              nullable: true
                              type: string
                          type: object
                        overlapPercentMax:
                          description: |-
                            The maximum overlap of two boxes of a class, in percent. With more, the box with the lower
                            confidence is dropped. When not set: 100 for the formats Detr and Rows, and 45 for others.
                          format: uint32
                          maximum: 100.0
                          minimum: 0.0
                          nullable: true
                          type: integer
                        path:
                          description: |-
                            The ONNX file. A relative path begins in the --files-dir of leat standalone, or in the
                            directory /models of the pod's image.
                          maxLength: 1000
                          minLength: 1
                          nullable: true
                          type: string
                        preset:
                          description: |-
                            The family of a model. Yolo: YOLOv5 and later. Yolox: YOLOX, with values from 0 to 255 in the
                            order BGR. Both have the 80 labels of COCO.
                          enum:
                          - Yolo
                          - Yolox
                          nullable: true
                          type: string
                        threads:
                          description: The number of threads that analyse a picture. Half of the processors when not set, at most 4.
                          format: uint32
                          maximum: 64.0
                          minimum: 1.0
                          nullable: true
                          type: integer
                      type: object
                      x-kubernetes-validations:
                      - message: set path or huggingFace, not both
                        rule: '!(has(self.path) && has(self.huggingFace))'
                    motion:
                      description: 'Built-in motion detection: finds objects that move in front of a fixed camera.'
                      nullable: true
                      properties:
                        areaPercentMax:
                          description: |-
                            The maximum part of the area that can change, in percent. A larger change is a change of
                            light, not motion. 90 when not set.
                          format: double
                          maximum: 100.0
                          minimum: 1.0
                          nullable: true
                          type: number
                        areaPercentMin:
                          description: |-
                            The area that the smallest object covers, in percent of the picture without masks. A person
                            covers about half of the bounding box. 0.1 when not set.
                          format: double
                          maximum: 100.0
                          minimum: 0.0
                          nullable: true
                          type: number
                        sensitivityPercent:
                          description: |-
                            The sensitivity to changes of a pixel, 1 to 100: with 100, the smallest changes count. 50
                            when not set.
                          format: uint32
                          maximum: 100.0
                          minimum: 1.0
                          nullable: true
                          type: integer
                      type: object
                      x-kubernetes-validations:
                      - message: 'areaPercentMin is more than areaPercentMax: lower areaPercentMin'
                        rule: '!has(self.areaPercentMin) || !has(self.areaPercentMax) || self.areaPercentMin <= self.areaPercentMax'
                    name:
                      description: The name of the detector. Its detections contain this name.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    openInference:
                      description: A model on a server with version 2 of the Open Inference Protocol.
                      nullable: true
                      properties:
                        batchSize:
                          description: The largest number of pictures in a request. They are all of one fragment. 1 when not set.
                          format: uint32
                          maximum: 16.0
                          minimum: 1.0
                          nullable: true
                          type: integer
                        classes:
                          description: The classes to report, by name. All classes when not set.
                          items:
                            maxLength: 128
                            minLength: 1
                            type: string
                          maxItems: 2000
                          minItems: 1
                          nullable: true
                          type: array
                        confidencePercentMin:
                          description: The minimum confidence of a detection, in percent. 50 when not set.
                          format: uint32
                          maximum: 100.0
                          minimum: 0.0
                          nullable: true
                          type: integer
                        input:
                          description: |-
                            The format in which the model receives a picture. The format in the model's metadata when
                            not set.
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
                        labels:
                          description: The names of the model's classes, in the order of the model. Numbers when not set.
                          items:
                            maxLength: 128
                            minLength: 1
                            type: string
                          maxItems: 2000
                          minItems: 1
                          nullable: true
                          type: array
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
                        output:
                          description: The format of the model's response.
                          nullable: true
                          properties:
                            boxesName:
                              description: |-
                                The name of the tensor with the boxes, or with the whole output. The model's first output
                                when not set; pred_boxes for Detr.
                              maxLength: 255
                              minLength: 1
                              nullable: true
                              type: string
                            classesName:
                              description: The name of the tensor with the classes, for BoxesScoresClasses.
                              maxLength: 255
                              minLength: 1
                              nullable: true
                              type: string
                            cornerOrder:
                              description: |-
                                The order of the numbers of a corner. XY: the distance from the left edge first. YX: the
                                distance from the upper edge first, as in TensorFlow's detection_boxes. XY when not set.
                              enum:
                              - XY
                              - YX
                              nullable: true
                              type: string
                            format:
                              description: |-
                                The layout of the output tensors. Yolo: one tensor with the centre, the size and a score for
                                each class, for each candidate. BoxesScoresClasses: three tensors with corners from 0 to 1,
                                scores, and classes. Classification: one tensor with scores for the whole picture. Rows: one
                                tensor with two corners, the score and the class, for each object. Detr: the tensors pred_boxes
                                and logits of Hugging Face's DETR. Yolo when not set.
                              enum:
                              - Yolo
                              - BoxesScoresClasses
                              - Classification
                              - Rows
                              - Detr
                              nullable: true
                              type: string
                            scoresName:
                              description: |-
                                The name of the tensor with the scores, for BoxesScoresClasses and Detr. logits for Detr
                                when not set.
                              maxLength: 255
                              minLength: 1
                              nullable: true
                              type: string
                          type: object
                        overlapPercentMax:
                          description: |-
                            The maximum overlap of two boxes of a class, in percent. With more, the box with the lower
                            confidence is dropped. 45 when not set.
                          format: uint32
                          maximum: 100.0
                          minimum: 0.0
                          nullable: true
                          type: integer
                        timeoutMilliseconds:
                          description: The time limit for a response, in milliseconds. 1000 when not set.
                          format: uint32
                          maximum: 60000.0
                          minimum: 10.0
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
                          description: The URL of the server, as in http://triton:8000. gRPC is not supported.
                          maxLength: 1000
                          pattern: ^(https?|grpcs?)://
                          type: string
                      required:
                      - model
                      - url
                      type: object
                    recordFormat:
                      description: |-
                        The format of the records. Leat: one JSON object for each detection. Rekognition: the format in
                        which Amazon Rekognition writes the results of a face search to a Kinesis stream. Leat when not
                        set.
                      enum:
                      - Leat
                      - Rekognition
                      nullable: true
                      type: string
                    sampling:
                      description: The selection of pictures to analyse, or the time over which the level of sound is measured.
                      nullable: true
                      properties:
                        intervalMilliseconds:
                          description: |-
                            The time between pictures, in milliseconds. With 0, all pictures are analysed. 500 when not
                            set.
                          format: uint32
                          maximum: 3600000.0
                          minimum: 0.0
                          nullable: true
                          type: integer
                        keyFramesOnly:
                          description: True to analyse key frames only, which needs the least CPU. false when not set.
                          nullable: true
                          type: boolean
                      type: object
                      x-kubernetes-validations:
                      - message: set intervalMilliseconds or keyFramesOnly, not both
                        rule: '!(has(self.intervalMilliseconds) && has(self.keyFramesOnly) && self.keyFramesOnly)'
                    stream:
                      description: |-
                        The Stream for the detections. notifications.stream when not set. A detector with an alert
                        needs none.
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
                    streamProcessor:
                      description: The stream processor that this detector is in the AWS API.
                      nullable: true
                      properties:
                        createdMilliseconds:
                          description: The time of creation, in milliseconds since 1970. That of the video stream when not set.
                          format: uint64
                          minimum: 0.0
                          nullable: true
                          type: integer
                        dataSharingOptIn:
                          description: The AWS API returns it as DataSharingPreference; Leat shares no data.
                          nullable: true
                          type: boolean
                        name:
                          description: The name in the AWS API.
                          maxLength: 128
                          minLength: 1
                          pattern: ^[a-zA-Z0-9_.-]+$
                          type: string
                        roleArn:
                          description: The AWS API returns it; Leat does not use it.
                          maxLength: 2048
                          nullable: true
                          type: string
                        tags:
                          additionalProperties:
                            type: string
                          description: The tags in the AWS API.
                          maxProperties: 200
                          type: object
                      required:
                      - name
                      type: object
                    zones:
                      description: The areas to analyse. The whole picture when not set.
                      items:
                        description: An area of the picture.
                        properties:
                          exclude:
                            description: True to exclude the zone instead of analysing it. false when not set.
                            nullable: true
                            type: boolean
                          name:
                            description: The name of the zone. Detections in the zone contain this name.
                            maxLength: 63
                            minLength: 1
                            type: string
                          polygon:
                            description: The corners of the zone, in order.
                            items:
                              description: A point of the picture.
                              properties:
                                xPercent:
                                  description: The distance from the left edge, in percent of the width.
                                  format: uint32
                                  maximum: 100.0
                                  minimum: 0.0
                                  type: integer
                                yPercent:
                                  description: The distance from the upper edge, in percent of the height.
                                  format: uint32
                                  maximum: 100.0
                                  minimum: 0.0
                                  type: integer
                              required:
                              - xPercent
                              - yPercent
                              type: object
                            maxItems: 32
                            minItems: 3
                            type: array
                        required:
                        - name
                        - polygon
                        type: object
                      maxItems: 16
                      minItems: 1
                      nullable: true
                      type: array
                  required:
                  - name
                  type: object
                  x-kubernetes-validations:
                  - message: set exactly one of motion, model, openInference, detectLabels and audio, or faces
                    rule: '[has(self.motion), has(self.audio), has(self.model), has(self.openInference), has(self.detectLabels), has(self.faces) && !has(self.model) && !has(self.openInference) && !has(self.detectLabels)].exists_one(set, set)'
                  - message: 'recordFormat Rekognition is for models: motion has no confidence'
                    rule: '!has(self.recordFormat) || self.recordFormat != ''Rekognition'' || has(self.openInference) || has(self.model) || has(self.detectLabels) || has(self.faces)'
                maxItems: 16
                nullable: true
                type: array
              encryption:
                description: Encrypts fragments on disk. Without this field, they are not encrypted.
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
              imageGeneration:
                description: Writes pictures of tagged fragments to a bucket. Off when not set.
                nullable: true
                properties:
                  directory:
                    description: A directory instead of the bucket. Only for leat standalone.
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
                    description: True to write pictures. true when not set.
                    nullable: true
                    type: boolean
                  format:
                    description: 'The format of the pictures: JPEG makes smaller files, PNG is lossless. JPEG when not set.'
                    enum:
                    - JPEG
                    - PNG
                    nullable: true
                    type: string
                  heightPixels:
                    description: |-
                      The height, in pixels. When not set: the height of the video, or the one that keeps the
                      aspect ratio.
                    format: uint32
                    maximum: 2160.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  imageSelectorType:
                    description: |-
                      The clock for the time between pictures: that of the server or that of the producer.
                      PRODUCER_TIMESTAMP when not set.
                    enum:
                    - SERVER_TIMESTAMP
                    - PRODUCER_TIMESTAMP
                    nullable: true
                    type: string
                  jpegQuality:
                    description: The JPEG quality, 1 to 100. 80 when not set.
                    format: uint32
                    maximum: 100.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  s3:
                    description: The bucket for the pictures. Set this or directory.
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
                  samplingIntervalMilliseconds:
                    description: The time between pictures, in milliseconds. 3000 when not set.
                    format: uint32
                    maximum: 20000.0
                    minimum: 200.0
                    nullable: true
                    type: integer
                  widthPixels:
                    description: |-
                      The width, in pixels. When not set: the width of the video, or the one that keeps the aspect
                      ratio.
                    format: uint32
                    maximum: 3840.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                type: object
                x-kubernetes-validations:
                - message: 'jpegQuality is for format JPEG: remove jpegQuality'
                  rule: '!has(self.jpegQuality) || !has(self.format) || self.format == ''JPEG'''
                - message: set s3, the bucket for the pictures
                  rule: has(self.s3) || has(self.directory)
              ingest:
                description: A source from which Leat fetches media. Producers can call PutMedia as well.
                nullable: true
                properties:
                  rtsp:
                    description: A camera with RTSP.
                    properties:
                      credentials:
                        description: The user name and password for the camera. No authentication when not set.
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
                      fragmentSeconds:
                        description: |-
                          The minimum duration of a fragment, in seconds. Fragments start at key frames. 2 when not
                          set.
                        format: uint32
                        maximum: 10.0
                        minimum: 1.0
                        nullable: true
                        type: integer
                      tls:
                        description: Refused, because Leat has no TLS for cameras.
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
                      transport:
                        description: |-
                          The transport of the media from the camera. TCP: in the RTSP connection. UDP: in separate
                          datagrams. TCP when not set.
                        enum:
                        - TCP
                        - UDP
                        nullable: true
                        type: string
                      url:
                        description: The URL of the camera, as in rtsp://camera:554/stream1, without a password.
                        maxLength: 2048
                        pattern: ^rtsps?://
                        type: string
                      videoOnly:
                        description: True to skip audio. false when not set.
                        nullable: true
                        type: boolean
                    required:
                    - url
                    type: object
                required:
                - rtsp
                type: object
              lowLatency:
                description: Lets live HLS players read a fragment while it arrives. Off when not set.
                nullable: true
                properties:
                  partMilliseconds:
                    description: The duration of a part, in milliseconds. Players stay three parts behind. 300 when not set.
                    format: uint32
                    maximum: 2000.0
                    minimum: 100.0
                    nullable: true
                    type: integer
                type: object
              mediaType:
                description: |-
                  The media type, as in video/h264,audio/aac. The AWS API returns it; Leat does not compare it
                  with the media.
                maxLength: 128
                minLength: 1
                nullable: true
                pattern: ^[\w.+-]+/[\w.+-]+(,[\w.+-]+/[\w.+-]+)*$
                type: string
              notifications:
                description: |-
                  Receivers of notifications about detections and tagged fragments. No notifications when not
                  set.
                nullable: true
                properties:
                  stream:
                    description: A Stream in the same namespace. It gets a record for each notification.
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
                  taggedFragments:
                    description: True to send notifications about tagged fragments. true when not set.
                    nullable: true
                    type: boolean
                  webhook:
                    description: A service. It gets a POST request for each notification.
                    nullable: true
                    properties:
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
                - message: set stream, webhook or both
                  rule: has(self.stream) || has(self.webhook)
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
                  The pool of the video stream: all video streams with the same pool share a StatefulSet. The
                  video stream has its own when not set. Cannot be changed.
                maxLength: 40
                minLength: 1
                nullable: true
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                type: string
              replicas:
                description: 'The number of pods that store each fragment: 1, 3 or 5. The default is that of a Stream.'
                format: uint32
                maximum: 5.0
                minimum: 1.0
                nullable: true
                type: integer
              retentionHours:
                description: |-
                  How long fragments are kept, in hours. With 0, they stay on disk for an hour, and only
                  GetMedia returns them. 0 when not set.
                format: uint32
                maximum: 87600.0
                minimum: 0.0
                nullable: true
                type: integer
              retentionSizeMiB:
                description: |-
                  The maximum size of all fragments, in MiB. While they take more, the oldest ones are removed
                  before their retention period ends. Unlimited when not set.
                format: uint64
                maximum: 1073741824.0
                minimum: 64.0
                nullable: true
                type: integer
              sessionGeneration:
                description: Increase this number to end all HLS and DASH sessions, and never decrease it. 0 when not set.
                format: uint32
                maximum: 1000000000.0
                minimum: 0.0
                nullable: true
                type: integer
              storage:
                description: The persistent volume of each pod. Only its size can be raised later.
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
              tracks:
                description: |-
                  Not implemented: `leat standalone` refuses this field, and on Kubernetes it has no effect. A
                  producer can send up to three tracks of any type.
                items:
                  description: A track of the media.
                  properties:
                    codecId:
                      description: The codec id as defined by Matroska, as in V_MPEG4/ISO/AVC or A_AAC. Any codec when not set.
                      maxLength: 64
                      minLength: 1
                      nullable: true
                      type: string
                    number:
                      description: The number of the track in the media.
                      format: uint32
                      maximum: 127.0
                      minimum: 1.0
                      type: integer
                    type:
                      description: The type of the track.
                      enum:
                      - Video
                      - Audio
                      type: string
                  required:
                  - number
                  - type
                  type: object
                maxItems: 3
                minItems: 1
                nullable: true
                type: array
              warmStorage:
                description: Keeps a copy of each fragment in a bucket. retentionSizeMiB then limits only the disk.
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
                    description: True to copy new fragments. With false, earlier copies are still read. true when not set.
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
                  s3:
                    description: |-
                      A bucket in Amazon S3, or in another server with its API. Without any bucket, the video stream
                      uses the default of tiered storage. On Kubernetes, each bucket needs credentials.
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
                - message: set only one of s3, gcs and azureBlob
                  rule: '[has(self.s3), has(self.gcs), has(self.azureBlob), has(self.directory)].filter(it, it).size() <= 1'
            type: object
            x-kubernetes-validations:
            - message: 'storage.className cannot be changed: create another VideoStream'
              rule: '(has(self.storage) && has(self.storage.className) ? self.storage.className : '''') == (has(oldSelf.storage) && has(oldSelf.storage.className) ? oldSelf.storage.className : '''')'
            - message: 'pool cannot be changed, because stored data would stay behind: create another VideoStream'
              rule: has(self.pool) == has(oldSelf.pool) && (!has(self.pool) || self.pool == oldSelf.pool)
            - message: 'detections need a Stream: set notifications.stream, or give each detector a stream or an alert'
              rule: '!has(self.detectors) || (has(self.notifications) && has(self.notifications.stream)) || self.detectors.all(detector, has(detector.stream) || (has(self.alerts) && self.alerts.exists(alert, !has(alert.detectors) || detector.name in alert.detectors)))'
            - message: 'alerts need at least one detector: set detectors'
              rule: '!has(self.alerts) || has(self.detectors)'
          status:
            default:
              observedGeneration: 0
            description: The observed state of a video stream.
            nullable: true
            properties:
              analysis:
                description: The progress of the pod that runs the detectors.
                nullable: true
                properties:
                  behindSeconds:
                    description: The age of the oldest complete fragment that is not analysed, in seconds.
                    format: uint64
                    minimum: 0.0
                    type: integer
                  detections:
                    description: The number of detections.
                    format: uint64
                    minimum: 0.0
                    type: integer
                  fragments:
                    description: The number of analysed fragments.
                    format: uint64
                    minimum: 0.0
                    type: integer
                  lastError:
                    description: Why the analysis does not go on. Not set while it does.
                    nullable: true
                    type: string
                  leftOut:
                    description: What the recording of the camera lacks since its connection began, such as sound with another codec.
                    items:
                      type: string
                    type: array
                  observedGeneration:
                    description: The generation of the spec that the pod carries out.
                    format: int64
                    nullable: true
                    type: integer
                  pod:
                    description: The name of the pod.
                    type: string
                  runningProcessors:
                    description: The detectors of stream processors that have loaded their models, and read fragments.
                    items:
                      type: string
                    type: array
                  skippedPictures:
                    default: 0
                    description: The number of pictures that models have skipped, because they were too slow or failed.
                    format: uint64
                    minimum: 0.0
                    type: integer
                required:
                - behindSeconds
                - detections
                - fragments
                - pod
                type: object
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
              lastFragmentTime:
                description: The arrival time of the newest fragment, RFC 3339.
                format: date-time
                nullable: true
                type: string
              observedGeneration:
                description: The generation of the spec that this status reflects.
                format: int64
                nullable: true
                type: integer
              phase:
                description: CREATING, ACTIVE, UPDATING or DELETING, as Status in the AWS API.
                nullable: true
                type: string
              restoredUid:
                description: 'After a restore from a backup: the uid that the resource had at first.'
                nullable: true
                type: string
            type: object
        required:
        - spec
        title: VideoStream
        type: object
    served: true
    storage: true
    subresources:
      status: {}
