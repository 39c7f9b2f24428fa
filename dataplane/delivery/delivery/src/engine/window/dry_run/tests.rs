use connectors::testing::record;
use serde_json::{Value, json};

use super::*;
use crate::assemble::dry_run;
use crate::testing::delivery_stream;

fn run(mut spec: Value, data: &str) -> DryRun {
    if spec["destination"].is_null() {
        spec["destination"] = json!({"s3": {"bucket": "lake"}});
    }
    dry_run(&delivery_stream(&spec.to_string()), record(0, data)).unwrap()
}

fn jq(program: &str) -> Value {
    json!({"processing": {"transform": {"jq": {"program": program}}}})
}

/// One line for each result. Keys end after their folder.
fn lines(run: &DryRun) -> Vec<String> {
    let text = |data: &DataStart| String::from_utf8_lossy(&data.start).into_owned();
    let line = |result: &DryRunResult| match result {
        DryRunResult::Passed { data, object_key } => {
            let folder = object_key.as_ref().and_then(|key| key.rsplit_once('/'));
            format!("{} in {}", text(data), folder.unwrap_or_default().0)
        }
        DryRunResult::Sent { data } => format!("{} is sent", text(data)),
        DryRunResult::Refused { code, .. } => (*code).to_owned(),
    };
    run.results.iter().map(line).collect()
}

#[test]
fn each_part_of_a_record_has_its_result() {
    let spec = json!({
        "processing": {
            "deaggregation": {},
            "transform": {"jq": {"program": "select(.n != 0) | .n += 1"}},
            "metadataExtraction": {"query": "{shop: .shop}"},
        },
        "dynamicPartitioning": {"enabled": true},
        "buffering": {"sizeMiB": 64},
        "destination": {"s3": {
            "bucket": "lake", "prefix": "!{partitionKeyFromQuery:shop}/", "errorOutputPrefix": "errors/",
        }},
    });
    let found = run(spec, r#"{"shop":"a","n":1} {"n":0} {"shop":"b","n":"x"} {"n":2}"#);
    let want = [
        r#"{"shop":"a","n":2} in a"#,
        "Jq.ProcessingFailed",
        "DynamicPartitioning.MetadataExtractionFailed",
    ];
    assert_eq!(lines(&found), want);
    assert_eq!((found.dropped, found.is_incomplete), (1, false));
}

#[test]
fn records_must_fit_the_columns() {
    let spec = json!({"formatConversion": {
        "output": {"parquet": {}}, "schema": {"columns": [{"name": "n", "type": "int"}]},
    }});
    assert!(lines(&run(spec.clone(), r#"{"n":1}"#))[0].starts_with(r#"{"n":1} in "#));
    assert_eq!(lines(&run(spec, r#"{"n":"x"}"#)), ["DataFormatConversion.MalformedData"]);
}

#[test]
fn it_ends_before_a_call() {
    let spec = json!({"processing": {"transform": {"webhook": {"url": "http://127.0.0.1:1/"}}}});
    assert_eq!(lines(&run(spec, "a")), ["a is sent"]);
}

#[test]
fn its_limits_are_below_those_of_a_delivery() {
    let many = run(jq("range(400)"), "0");
    assert_eq!((many.results.len(), many.is_incomplete), (RESULTS_MAX, true));
    let large = run(jq(r#""x" * 300000"#), "0");
    assert_eq!((large.results.len(), large.is_incomplete), (0, true));
    for program in [r#""x" * 20000000 | length"#, "reduce range(100000) as $n (0; . + 1)"] {
        let found = run(jq(program), "0");
        let is_limit = |result: &DryRunResult| matches!(result, DryRunResult::Refused { message, .. } if message.contains("takes too"));
        assert!(found.results.iter().any(is_limit), "{program}: {found:?}");
    }
}
