# Objects that no delivery stream in ../settings_hashes/specs.yaml has.
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: to-s3}
spec:
  destination: {s3: {bucket: lake, tls: {}}}
  backup: {s3: {bucket: refused, tls: {}}}
  pods: {}
  storage: {}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: to-redshift}
spec:
  destination:
    redshift:
      clusterJdbcUrl: jdbc:redshift://h:5439/d
      credentials: {usernameRef: {name: s, key: u}, passwordRef: {name: s, key: p}}
      copyCommand: {dataTableName: t}
      s3: {bucket: lake, tls: {}}
      tls: {}
  backup: {s3: {bucket: refused}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: to-elasticsearch}
spec:
  destination:
    elasticsearch: {endpoint: "https://s", indexName: i, tls: {}, credentials: {basic: {usernameRef: {name: s, key: u}, passwordRef: {name: s, key: p}}}}
  backup: {s3: {bucket: refused}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: to-endpoint}
spec:
  destination: {httpEndpoint: {url: "https://h", tls: {}}}
  backup: {s3: {bucket: refused}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: to-splunk}
spec:
  destination: {splunk: {hecEndpoint: "https://s", hecTokenRef: {name: s, key: t}, tls: {}}}
  backup: {s3: {bucket: refused}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: to-iceberg}
spec:
  destination:
    iceberg: {catalog: {rest: {uri: "http://c", tls: {}}}, routing: {table: .t}}
  backup: {s3: {bucket: refused}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: as-in-iceberg}
spec:
  destination: {s3: {bucket: lake}}
  formatConversion:
    schema: {iceberg: {catalog: {rest: {uri: "http://c", tls: {}}}, database: d, table: t}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: to-kafka}
spec:
  destination: {kafka: {bootstrapServers: ["k:9092"], topic: t, tls: {}, sasl: {credentials: {usernameRef: {name: s, key: u}, passwordRef: {name: s, key: p}}}}}
---
# Refused, whether serverless is set or not: Elasticsearch takes no signed requests.
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: refused}
spec:
  destination: {elasticsearch: {endpoint: "https://s", indexName: i, credentials: {aws: {region: r}}}}
  backup: {s3: {bucket: refused}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: to-directory}
spec:
  destination: {directory: {path: lake}}
  backup: {directory: {path: refused}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: to-function}
spec:
  source: {stream: {name: clicks}}
  destination: {function: {url: "https://f", tls: {}}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: mirror}
spec:
  source: {mirror: {streamName: orders, region: eu-west-1, tls: {}}}
  destination: {stream: {name: orders}}
