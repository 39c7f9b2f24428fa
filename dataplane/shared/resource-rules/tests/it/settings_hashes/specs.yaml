# Delivery streams of all kinds; released.txt has the hashes of their settings.
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: clicks-to-lake
spec:
  source:
    stream:
      name: clicks
      startingPosition: TRIM_HORIZON
  processing:
    transform:
      jq:
        program: 'select(.page != "/health") | del(.debug)'
    metadataExtraction:
      query: "{customer: .customer_id}"
  dynamicPartitioning:
    enabled: true
    activePartitionsMax: 1000
  formatConversion:
    output:
      parquet:
        compression: SNAPPY
    schema:
      columns:
        - {name: customer_id, type: string}
        - {name: page, type: string}
        - {name: duration_ms, type: bigint}
        - {name: at, type: timestamp}
  destination:
    s3:
      bucket: lake
      endpoint: http://minio.storage:9000
      credentials:
        accessKeyIdRef: {name: lake-writer, key: accessKeyId}
        secretAccessKeyRef: {name: lake-writer, key: secretAccessKey}
      prefix: clicks/customer=!{partitionKeyFromQuery:customer}/day=!{timestamp:yyyy-MM-dd}/
      errorOutputPrefix: errors/!{firehose:error-output-type}/!{timestamp:yyyy-MM-dd}/
      customTimeZone: Europe/Berlin
  buffering:
    sizeMiB: 128
    intervalSeconds: 300
  compaction:
    targetSizeMiB: 512
    intervalSeconds: 3600
  storage:
    className: local-nvme
    size: 50Gi
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: logs-to-search
spec:
  source:
    directPut:
      shardCount: 2
      retentionPeriodHours: 72
  processing:
    decompression: {}
    cloudWatchLogExtraction: true
  destination:
    opensearch:
      endpoint: https://opensearch.search:9200
      indexName: logs
      indexRotation: OneDay
      credentials:
        basic:
          usernameRef: {name: search-writer, key: username}
          passwordRef: {name: search-writer, key: password}
      tls:
        caRef: {name: search-ca, key: ca.crt}
  buffering:
    sizeMiB: 5
    intervalSeconds: 30
  retryDurationSeconds: 600
  backup:
    mode: FailedOnly
    s3:
      bucket: refused
      errorOutputPrefix: logs/!{firehose:error-output-type}/
      compression: GZIP
  encryption:
    keyId: alias/logs
  pods:
    resources:
      requests: {cpu: 500m, memory: 512Mi}
      limits: {memory: 1Gi}
    nodeSelector: {disk: nvme}
    tolerations:
      - {key: dedicated, operator: Equal, value: ingest, effect: NoSchedule}
    seccompProfile: Localhost/profiles/leat.json
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: orders-to-iceberg
spec:
  source:
    stream: {name: orders}
  destination:
    iceberg:
      catalog:
        rest:
          uri: http://polaris.lake:8181/api/catalog
          warehouse: shop
          credentialRef: {name: polaris, key: credential}
      tables:
        - database: shop
          table: orders
          uniqueKeys: [order_id]
        - database: shop
          table: refunds
          uniqueKeys: [refund_id]
      routing:
        table: .type
        operation: .op
      schemaEvolution: true
  backup:
    s3: {bucket: refused, errorOutputPrefix: orders/}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: clicks-to-azure
spec:
  destination:
    azureBlob:
      account: leatlake
      container: lake
      accountKeyRef: {name: lake, key: account-key}    # or sasTokenRef, a shared access signature
      prefix: clicks/!{timestamp:yyyy/MM/dd}/
      errorOutputPrefix: errors/!{firehose:error-output-type}/
      compression: GZIP
  buffering:
    sizeMiB: 5
    intervalSeconds: 60
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: clicks-compacted
spec:
  destination:
    s3:
      bucket: lake
      prefix: clicks/!{timestamp:yyyy/MM/dd}/
      errorOutputPrefix: errors/!{firehose:error-output-type}/
      compression: GZIP
  buffering:
    sizeMiB: 1
    intervalSeconds: 10
  compaction:
    targetSizeMiB: 512
    intervalSeconds: 3600                      # and a minute after every start
    ageSecondsMin: 900
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: clicks-to-google
spec:
  destination:
    gcs:
      bucket: lake
      serviceAccountRef: {name: lake, key: key.json}
      prefix: clicks/!{timestamp:yyyy/MM/dd}/
      errorOutputPrefix: errors/!{firehose:error-output-type}/
      compression: GZIP
  buffering:
    sizeMiB: 5
    intervalSeconds: 60
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: events-to-endpoint
spec:
  destination:
    httpEndpoint:
      url: http://127.0.0.1:4433/
      accessKeyRef: {name: endpoint, key: key}
      contentEncoding: GZIP
      commonAttributes: {team: data}
  buffering:
    sizeMiB: 1
    intervalSeconds: 5
  retryDurationSeconds: 300
  backup:
    s3:
      bucket: refused
      endpoint: http://127.0.0.1:8333
      credentials:
        accessKeyIdRef: {name: endpoint, key: s3-id}
        secretAccessKeyRef: {name: endpoint, key: s3-secret}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: clicks-to-iceberg
spec:
  destination:
    iceberg:
      catalog:
        rest:
          uri: http://127.0.0.1:8181
          credentialRef: {name: lakehouse, key: catalog}      # remove for a catalog that lets anyone in
      s3:                                                     # remove to write with what the catalog hands out
        endpoint: http://127.0.0.1:8333
        credentials:
          accessKeyIdRef: {name: lakehouse, key: s3-id}
          secretAccessKeyRef: {name: lakehouse, key: s3-secret}
      tables:
      - database: web                                         # dots part the levels of a namespace
        table: clicks
      tableCreation: true                                     # remove to deliver to tables that are there
  buffering:
    sizeMiB: 128
    intervalSeconds: 60
  backup:
    s3:
      bucket: refused
      endpoint: http://127.0.0.1:8333
      credentials:
        accessKeyIdRef: {name: lakehouse, key: s3-id}
        secretAccessKeyRef: {name: lakehouse, key: s3-secret}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: clicks-to-redshift
spec:
  destination:
    redshift:
      clusterJdbcUrl: jdbc:redshift://127.0.0.1:5439/dev    # ?ssl=false for one without TLS
      credentials:
        usernameRef: {name: warehouse, key: user}
        passwordRef: {name: warehouse, key: password}
      copyCommand:
        dataTableName: public.clicks
        copyOptions: JSON 'auto'
      s3:
        bucket: lake
        prefix: clicks/
        compression: GZIP                                   # or UNCOMPRESSED, ZSTD
        credentials:
          accessKeyIdRef: {name: warehouse, key: s3-id}
          secretAccessKeyRef: {name: warehouse, key: s3-secret}
  buffering:
    sizeMiB: 64
    intervalSeconds: 60
  retryDurationSeconds: 3600
  backup:
    s3:
      bucket: lake
      prefix: refused/
      credentials:
        accessKeyIdRef: {name: warehouse, key: s3-id}
        secretAccessKeyRef: {name: warehouse, key: s3-secret}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: clicks-to-serverless
spec:
  destination:
    redshift:
      dataApi:
        workgroupName: analytics               # or clusterIdentifier
        database: dev
        secretArn: arn:aws:secretsmanager:eu-west-1:123456789012:secret:loader
        region: eu-west-1
        endpoint: http://127.0.0.1:8088        # leave out for AWS
        credentials:                           # leave out for the pod's own identity
          accessKeyIdRef: {name: aws, key: id}
          secretAccessKeyRef: {name: aws, key: secret}
      copyCommand:
        dataTableName: public.clicks
        copyOptions: IAM_ROLE default JSON 'auto'
      s3:
        bucket: lake
        prefix: clicks/
  backup:
    s3:
      bucket: lake
      prefix: refused/
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: clicks-to-lake-2
spec:
  destination:
    s3:
      bucket: lake
      endpoint: http://127.0.0.1:8333        # leave out for Amazon S3
      credentials:
        accessKeyIdRef: {name: lake, key: id}
        secretAccessKeyRef: {name: lake, key: secret}
      prefix: clicks/!{timestamp:yyyy/MM/dd}/
      errorOutputPrefix: errors/!{firehose:error-output-type}/
      compression: GZIP                      # UNCOMPRESSED, GZIP, ZIP, Snappy, HADOOP_SNAPPY; ZSTD beyond AWS
  buffering:
    sizeMiB: 5
    intervalSeconds: 60
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: clicks-to-parquet
spec:
  formatConversion:
    output:
      parquet: {compression: SNAPPY}         # or orc: {compression: ZLIB}
    schema:
      columns:
        - {name: number, type: bigint}
        - {name: kind, type: string}
        - {name: customer, type: string}
        - {name: amount, type: 'decimal(10,2)'}
        - {name: at, type: timestamp}
        - {name: tags, type: array<string>}
  destination:
    s3:
      bucket: lake
      prefix: clicks-parquet/
      errorOutputPrefix: errors/!{firehose:error-output-type}/
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: clicks-as-in-glue
spec:
  formatConversion:
    schema:
      glue:
        database: web
        table: clicks
        region: eu-west-1
        versionId: LATEST                    # or a number; LATEST when left out
        endpoint: http://127.0.0.1:5000      # leave out for AWS
        credentials:                         # leave out for the pod's own identity
          accessKeyIdRef: {name: glue, key: id}
          secretAccessKeyRef: {name: glue, key: secret}
  destination:
    s3:
      bucket: lake
      prefix: clicks/
      errorOutputPrefix: errors/!{firehose:error-output-type}/
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: clicks-as-in-iceberg
spec:
  formatConversion:
    schema:
      iceberg:
        catalog: {rest: {uri: 'http://127.0.0.1:8181'}}   # credentialRef and tls as in iceberg.md
        database: web
        table: clicks
  destination:
    s3:
      bucket: lake
      prefix: clicks/
      errorOutputPrefix: errors/!{firehose:error-output-type}/
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: clicks-by-customer
spec:
  processing:
    metadataExtraction:
      query: "{customer: .customer}"
    appendDelimiter: "\n"
  dynamicPartitioning:
    enabled: true
    activePartitionsMax: 500
  destination:
    s3:
      bucket: lake
      prefix: customer=!{partitionKeyFromQuery:customer}/day=!{timestamp:yyyy-MM-dd}/
      errorOutputPrefix: errors/!{firehose:error-output-type}/
      customTimeZone: Europe/Berlin
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: logs-to-search-2
spec:
  destination:
    elasticsearch:                           # or opensearch
      endpoint: http://127.0.0.1:9200
      indexName: logs
      indexRotation: OneDay                  # logs-2026-11-27
      credentials:                           # leave out where nobody logs in
        basic:
          usernameRef: {name: search, key: username}
          passwordRef: {name: search, key: password}
  buffering:
    sizeMiB: 5
    intervalSeconds: 10
  retryDurationSeconds: 300
  backup:
    s3:
      bucket: refused
      endpoint: http://127.0.0.1:8333
      credentials:
        accessKeyIdRef: {name: search, key: s3-id}
        secretAccessKeyRef: {name: search, key: s3-secret}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: clicks-to-snowflake
spec:
  destination:
    snowflake:
      accountUrl: https://ORGANISATION-ACCOUNT.snowflakecomputing.com
      user: LOADER
      privateKeyRef: {name: snowflake, key: key}
      database: ANALYTICS
      schema: PUBLIC
      table: CLICKS
      dataLoadingOption: JSON_MAPPING
  backup:
    s3:
      bucket: refused
      credentials:
        accessKeyIdRef: {name: snowflake, key: s3-id}
        secretAccessKeyRef: {name: snowflake, key: s3-secret}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: logs-to-splunk
spec:
  destination:
    splunk:
      hecEndpoint: http://127.0.0.1:8088
      hecEndpointType: Raw                   # or Event
      hecTokenRef: {name: splunk, key: token}
  retryDurationSeconds: 300
  backup:
    s3:
      bucket: refused
      endpoint: http://127.0.0.1:8333
      credentials:
        accessKeyIdRef: {name: splunk, key: s3-id}
        secretAccessKeyRef: {name: splunk, key: s3-secret}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: clicks-to-purchases
spec:
  processing:
    transform:
      jq: {program: 'select(.kind == "purchase")'}
  destination:
    stream:
      name: purchases
      partitionKeyQuery: .customer             # leave out for the source record's
  buffering:
    sizeMiB: 1
    intervalSeconds: 1
  backup:
    s3:
      bucket: lake
      prefix: refused/
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: lambda-to-s3-with-everything
spec:
  source:
    stream: {name: clicks, startingPosition: AT_TIMESTAMP, startingTimestamp: "2026-11-24T08:00:00Z"}
  processing:
    decompression: {format: GZIP}
    cloudWatchLogExtraction: true
    deaggregation: {subRecordType: DELIMITED, delimiter: Cg==}
    transform:
      lambda: {functionArn: "arn:aws:lambda:eu-west-1:1:function:f", endpoint: "http://l:9001", bufferingSizeMiB: 0.25, intervalSeconds: 10, retries: 2}
    appendDelimiter: "\n"
  destination:
    s3: {bucket: lake, region: eu-west-1, forcePathStyle: true, kmsKeyArn: k, prefix: a/, fileExtension: .json.gz, customTimeZone: Europe/Berlin, compression: GZIP}
  buffering: {sizeMiB: 7, intervalSeconds: 11}
  retryDurationSeconds: 5
  backup: {mode: AllRecords, s3: {bucket: all, prefix: raw/, compression: ZIP}}
  tags: {team: a}
  pool: small
  replicas: 3
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: lambda-to-s3-other-bucket-and-interval
spec:
  source:
    stream: {name: clicks, startingPosition: AT_TIMESTAMP, startingTimestamp: "2026-11-24T08:00:00Z"}
  processing:
    decompression: {format: GZIP}
    cloudWatchLogExtraction: true
    deaggregation: {subRecordType: DELIMITED, delimiter: Cg==}
    transform:
      lambda: {functionArn: "arn:aws:lambda:eu-west-1:1:function:f", endpoint: "http://l:9001", bufferingSizeMiB: 0.25, intervalSeconds: 10, retries: 2}
    appendDelimiter: "\n"
  destination:
    s3: {bucket: another, compression: GZIP}
  buffering: {sizeMiB: 7, intervalSeconds: 99}
  backup: {mode: AllRecords, s3: {bucket: all, compression: ZIP}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: webhook-to-gcs
spec:
  source: {directPut: {shardCount: 2, retentionPeriodHours: 48, throughputHintMiB: 3}}
  encryption: {keyId: k}
  processing:
    transform: {webhook: {url: "http://w", bufferingSizeMiB: 3, timeoutSeconds: 9, tokenRef: {name: s, key: t}, tls: {insecureSkipVerify: true}}}
  destination: {gcs: {bucket: lake, compression: ZSTD}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: explicit-defaults-to-azure
spec:
  processing: {cloudWatchLogExtraction: false, deaggregation: {subRecordType: JSON}}
  destination: {azureBlob: {account: acc, container: con, compression: UNCOMPRESSED}}
  buffering: {sizeMiB: 5, intervalSeconds: 300}
  dynamicPartitioning: {enabled: false}
  compaction: {enabled: false}
  backup: {mode: Disabled}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: orc-to-s3
spec:
  destination: {s3: {bucket: lake}}
  formatConversion:
    input: {hive: {timestampFormats: [millis, "yyyy-MM-dd"]}}
    output: {orc: {compression: ZLIB, stripeSizeMiB: 8, paddingTolerance: 0.05, dictionaryKeyThreshold: 0.8}}
    schema: {columns: [{name: a, type: "struct<b:int>"}]}
  storage: {className: fast, size: 1Gi}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: parquet-open-x-to-s3
spec:
  destination: {s3: {bucket: lake}}
  formatConversion:
    input: {openX: {caseInsensitive: false, convertDotsInJsonKeysToUnderscores: true, columnToJsonKeyMappings: {b: B, a: A}}}
    output: {parquet: {compression: GZIP, blockSizeMiB: 64, pageSizeKiB: 64, enableDictionaryCompression: true, writerVersion: V2}}
    schema: {columns: [{name: a, type: int}]}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: redshift-by-connection
spec:
  destination:
    redshift:
      clusterJdbcUrl: jdbc:redshift://h:5439/d
      credentials: {usernameRef: {name: s, key: u}, passwordRef: {name: s, key: p}}
      copyCommand: {dataTableName: t, copyOptions: "JSON 'auto'"}
      s3: {bucket: lake, prefix: load/, compression: GZIP}
  backup: {s3: {bucket: refused, compression: ZSTD}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: opensearch-signed
spec:
  destination:
    opensearch: {endpoint: "https://s", indexName: i, indexRotation: OneHour, documentId: NO_DOCUMENT_ID, credentials: {aws: {region: eu-west-1, serverless: true}}}
  backup: {s3: {bucket: refused}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: snowflake-with-inserts
spec:
  source: {stream: {name: clicks, startingPosition: TRIM_HORIZON}}
  destination:
    snowflake: {accountUrl: "https://a", user: u, privateKeyRef: {name: s, key: k}, database: d, schema: s, table: t, dataLoadingOption: VARIANT_CONTENT_MAPPING, contentColumnName: c, sql: {warehouse: w}}
  backup: {s3: {bucket: refused}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: iceberg-routed
spec:
  destination:
    iceberg:
      catalog: {rest: {uri: "http://c"}}
      tables:
        - {database: shop, table: orders, uniqueKeys: [id]}
        - {database: shop, table: customers, uniqueKeys: [id], partitionBy: [country]}
        - {database: audit, table: orders, uniqueKeys: [id]}
      routing: {database: .db, table: .table, operation: .op}
  backup: {s3: {bucket: refused}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: iceberg-routed-other-order
spec:
  destination:
    iceberg:
      catalog: {rest: {uri: "http://other"}}
      tables:
        - {database: audit, table: orders, uniqueKeys: [id]}
        - {database: shop, table: customers, uniqueKeys: [id]}
        - {database: shop, table: orders, uniqueKeys: [id]}
      routing: {database: .db, table: .table, operation: .op}
  backup: {s3: {bucket: refused}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: iceberg-append-only
spec:
  processing: {transform: {jq: {program: .}}}
  destination:
    iceberg: {catalog: {rest: {uri: "http://c"}}, appendOnly: true, schemaEvolution: true, tableCreation: true, routing: {table: .table}}
  backup: {s3: {bucket: refused}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: to-kafka
spec:
  destination: {kafka: {bootstrapServers: ["k:9092"], topic: t, keyQuery: .id, compression: zstd}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata:
  name: to-stream-with-key
spec:
  source: {stream: {name: clicks}}
  destination: {stream: {name: purchases, partitionKeyQuery: .id}}
