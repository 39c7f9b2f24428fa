apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {name: tiny}
spec: {pool: small}
