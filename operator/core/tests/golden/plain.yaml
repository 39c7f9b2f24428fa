apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {name: clicks}
spec: {shardCount: 4}
