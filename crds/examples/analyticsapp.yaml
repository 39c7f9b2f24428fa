# Only for Kubernetes: the second application runs on Apache Flink, and the first needs a ConfigMap of yours.
---
# Clicks by page and minute, in the SQL of Kinesis Data Analytics.
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata:
  name: clicks-per-page
spec:
  runtime: SQL
  sql:
    code: |
      CREATE OR REPLACE STREAM "CLICKS_PER_PAGE" ("page" VARCHAR(256), "clicks" BIGINT);
      CREATE OR REPLACE PUMP "COUNT_CLICKS" AS
        INSERT INTO "CLICKS_PER_PAGE"
        SELECT STREAM s."page", COUNT(*)
        FROM "CLICKS_001" AS s
        GROUP BY s."page", STEP(s.ROWTIME BY INTERVAL '60' SECOND);
    inputs:
      - namePrefix: CLICKS
        stream: {name: clicks}
        startingPosition: TRIM_HORIZON
        schema:
          format:
            json: {recordRowPath: $}
          columns:
            - {name: page, sqlType: VARCHAR(256), mapping: $.page}
            - {name: customer_id, sqlType: VARCHAR(64), mapping: $.customer_id}
    outputs:
      - name: CLICKS_PER_PAGE
        stream: {name: clicks-per-page}
        format: JSON
    referenceDataSources:
      - tableName: PAGES
        configMap: {name: pages, key: pages.csv}
        schema:
          format:
            csv: {recordColumnDelimiter: ";"}
          columns:
            - {name: page, sqlType: VARCHAR(256)}
            - {name: owner, sqlType: VARCHAR(64)}
  checkpointing:
    intervalSeconds: 30
---
# A Java program on Apache Flink, eight tasks wide, two to a pod.
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata:
  name: fraud
spec:
  runtime: Flink
  flink:
    version: "1.20"
    jar:
      url: https://artifacts.example.com/fraud-1.4.2.jar
      tokenRef: {name: artifacts, key: token}
      sha256: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
    entryClass: com.example.fraud.Main
    args: [--input, payments, --output, alerts]
    propertyGroups:
      Consumer:
        aws.region: us-east-1
        stream.initial.position: TRIM_HORIZON
    parallelism: 8
    parallelismPerKpu: 2
    autoscaling:
      enabled: true
      parallelismMax: 32
  checkpointing:
    intervalSeconds: 60
    s3:
      bucket: flink-state
      prefix: fraud/
      endpoint: http://minio.storage:9000
  snapshots:
    intervalSeconds: 86400
    countMax: 7
    restore:
      type: RESTORE_FROM_LATEST_SNAPSHOT
