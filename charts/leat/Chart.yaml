apiVersion: v2
name: leat
description: The Amazon Kinesis family on your own Kubernetes cluster.
type: application
# Both versions are generated from Cargo.toml.
version: "0.3.0"
appVersion: "0.3.0"
kubeVersion: ">=1.30.0-0"
keywords: [kinesis, streaming, aws, kubernetes-operator]
