//! Tests the chart's PrometheusRule with promtool.

use std::collections::BTreeSet;
use std::process::Command;

use serde_json::{Value, json};

use super::{rendered, text};

/// The minute at which the fault of a case begins.
const FAULT_MINUTE: u32 = 90;
/// Series that never change.
const CONSTANT: [(&str, u32); 9] = [
    ("leat_operator_wanted_replicas", 3),
    ("leat_shard_read_errors_total", 0),
    ("leat_shard_reopened_total", 0),
    ("leat_tier_failing_shards", 0),
    ("leat_tier_late_shards", 0),
    (r#"kubelet_volume_stats_capacity_bytes{persistentvolumeclaim="data-clicks-stream-0"}"#, 100),
    (r#"kubelet_volume_stats_capacity_bytes{persistentvolumeclaim="data-shop-apool-0"}"#, 100),
    // The full volume of another program.
    (r#"kubelet_volume_stats_capacity_bytes{persistentvolumeclaim="data-postgres-0"}"#, 100),
    (r#"kubelet_volume_stats_available_bytes{persistentvolumeclaim="data-postgres-0"}"#, 0),
];
/// An alert, its delay in minutes, the values of a series before and after the fault, and the series.
/// `1+1` is a value that grows every minute.
const CASES: &str = r#"
    LeatShardRejectsWrites       1     0     1  leat_shard_unwritable{cause="DiskFull"}
    LeatDiskFails                0     4     5  leat_shard_read_errors_total
    LeatDiskFails                0     0     1  leat_shard_reopened_total
    LeatShardLostRecords         0     0     1  leat_shard_lost_records_total
    LeatStreamLacksReplicas     15     3     2  leat_operator_working_replicas
    LeatShardHasNoMajority       1     3     1  leat_operator_working_replicas
    LeatReplicasShareNodeOrZone 15     0     1  leat_operator_colocated_replicas
    LeatClockJumped              0     0  7200  leat_clock_jump_seconds
    LeatDiskFillsUp              0    15    14  kubelet_volume_stats_available_bytes{persistentvolumeclaim="data-clicks-stream-0"}
    LeatDiskFillsUp              0    15    14  kubelet_volume_stats_available_bytes{persistentvolumeclaim="data-shop-apool-0"}
    LeatBucketFails              5     0     1  leat_tier_failing_shards
    LeatBucketFails              5     0     1  leat_tier_late_shards
    LeatBucketReadsFail         10     0   1+1  leat_tier_read_errors_total
    LeatTableCopyFails          10     0   1+1  leat_tier_table_errors_total
    LeatDeliveryIsLate           5  1800  1801  aws_firehose_DeliveryToS3_DataFreshness
    LeatDeliveryLosesRecords     0     4     5  aws_firehose_Lost_Records_total
    LeatDeliveryLosesRecords     0     0     1  aws_firehose_Expired_Records_total
    LeatDeliveryLosesRecords     0     0     1  aws_firehose_ExpiredCopies_Records_total
    LeatDeliveryLosesRecords     0     0     1  aws_firehose_MirrorGaps_total
    LeatMirrorIsLate             5 1800000 1800001  aws_firehose_KinesisMillisBehindLatest
    LeatConsumerIsLate           5   300   301  leat_consumer_lag_seconds
    LeatConsumerLosesRecords     0     0     1  leat_consumer_expired_records
    LeatConsumerLagIsUnknown    60     0     1  leat_consumer_lag_incomplete
    LeatCameraIsDisconnected     5     1     0  leat_video_camera_connected
    LeatVideoAnalysisIsLate      5    60    61  leat_video_behind_seconds
    LeatIsOverloaded            10     0   1+1  leat_admission_refused_requests_total
"#;

/// A test for promtool: no alert fires before the delay has passed, and then only the alert of the case.
fn test_of(case: &str) -> Value {
    let [alert, delay, before, after, series] = case.split_whitespace().collect::<Vec<_>>()[..]
    else {
        panic!("{case} does not have five columns")
    };
    let others = CONSTANT.iter().filter(|(other, _)| *other != series);
    let mut input: Vec<Value> = others
        .map(|(series, value)| json!({"series": series, "values": format!("{value}+0x200")}))
        .collect();
    let growth = if after.contains('+') { "" } else { "+0" };
    input.push(json!({"series": series, "values": format!("{before}+0x{} {after}{growth}x100", FAULT_MINUTE - 1)}));
    let minute = FAULT_MINUTE + delay.parse::<u32>().unwrap();
    let firing = r#"count by (alertname) (ALERTS{alertstate="firing"})"#;
    let sample = json!({"labels": format!("{{alertname={alert:?}}}"), "value": 1});
    json!({"name": alert, "interval": "1m", "input_series": input, "promql_expr_test": [
        {"expr": firing, "eval_time": format!("{}m", minute - 1), "exp_samples": []},
        {"expr": firing, "eval_time": format!("{minute}m"), "exp_samples": [sample]},
    ]})
}

#[test]
fn each_alert_fires_after_its_fault_and_not_before() {
    let objects = rendered(r#"{"metrics": {"prometheusRule": {"enabled": true}}}"#);
    let rules = &objects.iter().find(|object| object["kind"] == "PrometheusRule").unwrap()["spec"];
    let tests: Value = CASES.trim().lines().map(test_of).collect();
    let names = |list: &Value, key: &str| -> BTreeSet<String> {
        list.as_array().unwrap().iter().map(|item| item[key].to_string()).collect()
    };
    assert_eq!(names(&rules["groups"][0]["rules"], "alert"), names(&tests, "name"));

    let folder = tempfile::tempdir().unwrap();
    let tests = json!({"rule_files": ["rules.json"], "tests": tests});
    for (name, content) in [("rules.json", rules), ("tests.json", &tests)] {
        std::fs::write(folder.path().join(name), content.to_string()).unwrap();
    }
    let mut promtool = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../target/promtool"));
    let output =
        promtool.args(["test", "rules", "tests.json"]).current_dir(&folder).output().unwrap();
    assert!(output.status.success(), "{}", text(&output));
}
