//! The messages between an SQL application and its functions: one that transforms records before they become rows, and
//! one that receives results.

use std::collections::HashSet;

use bytes::Bytes;
use model::DeliveryRecord;
use serde::{Deserialize, Serialize};

use super::{Envelope, record_id};
use crate::Item;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct InputCall<'a> {
    invocation_id: &'a str,
    application_arn: &'a str,
    stream_arn: &'a str,
    records: Vec<InputRecord<'a>>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct InputRecord<'a> {
    record_id: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    kinesis_stream_record_metadata: Option<StreamMetadata<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    kinesis_firehose_record_metadata: Option<FirehoseMetadata>,
    data: String,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct StreamMetadata<'a> {
    sequence_number: String,
    partition_key: std::borrow::Cow<'a, str>,
    shard_id: String,
    approximate_arrival_timestamp: u64,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct FirehoseMetadata {
    approximate_arrival_timestamp: u64,
}

/// Encodes a call that transforms records.
pub(super) fn encode_inputs(envelope: &Envelope, invocation_id: &str, items: &[Item]) -> Bytes {
    let stream_arn = envelope.source_arn.as_deref().unwrap_or_default();
    let is_delivery_stream = stream_arn.starts_with("arn:aws:firehose:");
    let record = |DeliveryRecord { data, partition_key, origin }| InputRecord {
        record_id: record_id(origin),
        kinesis_stream_record_metadata: (!is_delivery_stream).then(|| StreamMetadata {
            sequence_number: origin.sequence_number.to_string(),
            partition_key: String::from_utf8_lossy(&partition_key).into_owned().into(),
            shard_id: origin.shard.to_string(),
            approximate_arrival_timestamp: origin.arrival.0,
        }),
        kinesis_firehose_record_metadata: is_delivery_stream
            .then_some(FirehoseMetadata { approximate_arrival_timestamp: origin.arrival.0 }),
        data: base64_simd::STANDARD.encode_to_string(&data),
    };
    to_json(&InputCall {
        invocation_id,
        application_arn: &envelope.arn,
        stream_arn,
        records: items.iter().map(|item| record(item.record.clone())).collect(),
    })
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct OutputCall<'a> {
    invocation_id: &'a str,
    application_arn: &'a str,
    records: Vec<OutputRecord>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct OutputRecord {
    record_id: String,
    lambda_delivery_record_metadata: RetryHint,
    data: String,
}

#[derive(Clone, Copy, Serialize)]
#[serde(rename_all = "camelCase")]
struct RetryHint {
    retry_hint: u32,
}

#[derive(Deserialize)]
struct OutputReply {
    records: Vec<OutputResult>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct OutputResult {
    record_id: String,
    result: String,
}

/// Encodes a call that delivers results. Each has an id and data. `attempt` counts from 0.
#[must_use]
pub fn encode_outputs(
    arn: &str,
    invocation_id: &str,
    results: &[(&str, &[u8])],
    attempt: u32,
) -> Bytes {
    let record = |(id, data): &(&str, &[u8])| OutputRecord {
        record_id: (*id).to_owned(),
        lambda_delivery_record_metadata: RetryHint { retry_hint: attempt },
        data: base64_simd::STANDARD.encode_to_string(data),
    };
    let records = results.iter().map(record).collect();
    to_json(&OutputCall { invocation_id, application_arn: arn, records })
}

/// Returns the ids of the results that a function has accepted.
///
/// # Errors
/// The response does not have the required format.
pub fn decode_outputs(payload: &[u8]) -> Result<HashSet<String>, serde_json::Error> {
    let reply: OutputReply = serde_json::from_slice(payload)?;
    let accepted = reply.records.into_iter().filter(|record| record.result == "Ok");
    Ok(accepted.map(|record| record.record_id).collect())
}

fn to_json(call: &impl Serialize) -> Bytes {
    Bytes::from(serde_json::to_vec(call).expect("texts and numbers are JSON"))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn results_are_accepted_one_by_one() {
        let results = [("0", &b"a"[..]), ("1", b"b")];
        let call: Value =
            serde_json::from_slice(&encode_outputs("arn", "id", &results, 2)).unwrap();
        let record = |id: &str, data: &str| json!({"recordId": id, "lambdaDeliveryRecordMetadata": {"retryHint": 2}, "data": data});
        let want = json!({
            "invocationId": "id", "applicationArn": "arn", "records": [record("0", "YQ=="), record("1", "Yg==")],
        });
        assert_eq!(call, want);
        let reply = br#"{"records": [{"recordId": "1", "result": "Ok"}, {"recordId": "0", "result": "DeliveryFailed"}]}"#;
        assert_eq!(decode_outputs(reply).unwrap(), HashSet::from(["1".to_owned()]));
        assert!(decode_outputs(b"{}").is_err());
    }
}
