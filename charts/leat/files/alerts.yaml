# The alerts of Leat, as a rule file of Prometheus. docs/operations.md and docs/recovery.md have the remedies.
groups:
- name: leat
  rules:
  - alert: LeatShardRejectsWrites
    expr: sum by (namespace, pod, cause) (leat_shard_unwritable) > 0
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: Shards reject writes. The label cause has the reason.
  - alert: LeatDiskFails
    expr: increase(leat_shard_read_errors_total[15m]) + increase(leat_shard_reopened_total[15m]) > 0
    labels: {severity: critical}
    annotations:
      summary: Reads or writes of a log have failed. Check the disk.
  - alert: LeatShardLostRecords
    expr: leat_shard_lost_records_total > 0
    labels: {severity: critical}
    annotations:
      summary: Segments of a log were missing when the log was opened.
  - alert: LeatStreamLacksReplicas
    expr: leat_operator_working_replicas < leat_operator_wanted_replicas
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: A shard has fewer working replicas than its stream asks for.
  - alert: LeatShardHasNoMajority
    expr: leat_operator_working_replicas < leat_operator_wanted_replicas / 2
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: A shard is unavailable, because most of its replicas do not work.
  - alert: LeatReplicasShareNodeOrZone
    expr: leat_operator_colocated_replicas > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: The loss of one node or zone would stop several replicas of a shard.
  - alert: LeatClockJumped
    expr: leat_clock_jump_seconds > 0
    labels: {severity: warning}
    annotations:
      summary: The clock has jumped ahead. Correct a wrong clock within 24 hours, or records expire early.
  - alert: LeatDiskFillsUp
    expr: |
      kubelet_volume_stats_available_bytes{persistentvolumeclaim=~"data-.+-(stream|pool|analytics|apool)-[0-9]+"}
        / kubelet_volume_stats_capacity_bytes < 0.15
    labels: {severity: warning}
    annotations:
      summary: Less than 15 % of a volume is free.
  - alert: LeatBucketFails
    expr: leat_tier_failing_shards + leat_tier_late_shards > 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: Tiered storage fails or is too slow, so the disks fill up. The condition Degraded of the stream has the reason.
  - alert: LeatBucketReadsFail
    expr: increase(leat_tier_read_errors_total[5m]) > 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: Records in a bucket cannot be read. The log of the pod names the object.
  - alert: LeatTableCopyFails
    expr: increase(leat_tier_table_errors_total[5m]) > 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: A lease table cannot be copied to its bucket, or restored from it. The log of the pod has the reason.
  - alert: LeatDeliveryIsLate
    expr: max by (namespace, DeliveryStreamName) ({__name__=~"aws_firehose_DeliveryTo.*_DataFreshness"}) > 1800
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A record has waited for its delivery for over 30 minutes.
  - alert: LeatMirrorIsLate
    expr: max by (namespace, DeliveryStreamName) (aws_firehose_KinesisMillisBehindLatest) > 1800000
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A mirror is over 30 minutes behind its source.
  - alert: LeatDeliveryLosesRecords
    expr: |
      increase(aws_firehose_Lost_Records_total[15m]) > 0
        or increase(aws_firehose_Expired_Records_total[15m]) > 0
        or increase(aws_firehose_ExpiredCopies_Records_total[15m]) > 0
        or increase(aws_firehose_MirrorGaps_total[15m]) > 0
    labels: {severity: critical}
    annotations:
      summary: Records were rejected without a backup, or expired before their delivery or backup.
  - alert: LeatConsumerIsLate
    expr: max by (account, type, consumer, stream) (leat_consumer_lag_seconds) > 300
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A consumer is over 5 minutes behind its stream.
  - alert: LeatConsumerLosesRecords
    expr: max by (account, type, consumer, stream) (leat_consumer_expired_records) > 0
    labels: {severity: critical}
    annotations:
      summary: Records expired before a consumer read them.
  - alert: LeatConsumerLagIsUnknown
    expr: max by (account, type, consumer, stream) (leat_consumer_lag_incomplete) > 0
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: The lag of a consumer lacks a shard or a stream. `leat get consumers` has the reason.
  - alert: LeatCameraIsDisconnected
    expr: leat_video_camera_connected == 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A camera sends no media.
  - alert: LeatVideoAnalysisIsLate
    expr: leat_video_behind_seconds > 60
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: The analysis of a video stream is over a minute behind.
  - alert: LeatIsOverloaded
    expr: increase(leat_admission_refused_requests_total[5m]) > 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: Requests or connections are refused for lack of room. The log of the pod names the caller that holds the most.
