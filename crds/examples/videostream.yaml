# The camera at the gate: a month of video, motion at night, people and cars by a model on Triton.
apiVersion: leat.dev/v1alpha1
kind: VideoStream
metadata:
  name: gate
spec:
  retentionHours: 720
  retentionSizeMiB: 409600
  mediaType: video/h264,audio/aac
  ingest:
    rtsp:
      url: rtsp://gate-camera.local:554/stream1
      credentials:
        usernameRef: {name: gate-camera, key: username}
        passwordRef: {name: gate-camera, key: password}
  detectors:
    - name: motion
      motion: {sensitivityPercent: 60, areaPercentMin: 2}
      zones:
        - name: street
          exclude: true
          polygon:
            - {xPercent: 0, yPercent: 0}
            - {xPercent: 100, yPercent: 0}
            - {xPercent: 100, yPercent: 25}
            - {xPercent: 0, yPercent: 25}
    - name: objects
      openInference:
        url: http://triton.models:8000
        model: yolo
        input: {widthPixels: 640, heightPixels: 640}
        labels: [person, bicycle, car]
        classes: [person, car]
        confidencePercentMin: 60
      sampling: {intervalMilliseconds: 1000}
      cooldownSeconds: 30
  imageGeneration:
    s3: {bucket: gate-images, prefix: gate/, endpoint: "http://minio.storage:9000"}
    format: JPEG
    jpegQuality: 85
    samplingIntervalMilliseconds: 5000
    widthPixels: 1280
  notifications:
    stream: {name: gate-events}
  storage:
    size: 500Gi
---
# A stream for producers that call PutMedia, followed live and kept for a day.
apiVersion: leat.dev/v1alpha1
kind: VideoStream
metadata:
  name: drone
spec:
  retentionHours: 24
