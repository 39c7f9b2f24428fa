# The faces of the staff. Detectors with `faces: {collection: staff}` tell them from strangers.
apiVersion: leat.dev/v1alpha1
kind: FaceCollection
metadata:
  name: staff
spec: {}
