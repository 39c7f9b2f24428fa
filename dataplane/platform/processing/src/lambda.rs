//! The messages between a delivery stream or an SQL application and a Lambda function, or a webhook with the same
//! format.
//!
//! The ids of records are derived from their origins, so they are the same when a call is repeated. An invalid
//! result affects only its own record, as long as the response can be parsed. A response is final: only failed
//! calls are repeated.

use std::collections::HashMap;
use std::collections::hash_map::Entry;

use bytes::Bytes;
use model::Origin;
use serde::Serialize;

use super::{Failed, FailureCode, Item, Metadata, Outcome, failure, keys};

pub mod application;
mod response;

/// Lambda's maximum size of requests and responses.
pub const PAYLOAD_BYTES_MAX: usize = 6 << 20;
/// The maximum number of records in a call. This is enough for the smallest records.
const RECORDS_MAX: usize = 50_000;

/// The allowed sizes of a call, in MiB.
const CALL_MIB_MIN: f64 = 0.2;
const CALL_MIB_MAX: f64 = 3.0;

/// An upper bound for the names, ids, times and punctuation around a record's data and partition key.
const RECORD_OVERHEAD_BYTES: usize = 640;
/// An upper bound for the rest of a request, without the ARNs of the streams.
const CALL_OVERHEAD_BYTES: usize = 512;

/// The members that are the same in all calls of a delivery stream or an application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Envelope {
    pub sender: Sender,
    /// The ARN of the sender.
    pub arn: String,
    /// The ARN of the stream that the records are from. `None` when producers write directly to the delivery stream.
    pub source_arn: Option<String>,
    pub region: String,
}

/// AWS's services name the members of a call differently.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sender {
    DeliveryStream,
    Application,
}

/// Records, grouped into calls.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Calls {
    pub calls: Vec<Vec<Item>>,
    /// Records that are too large for any call.
    pub failed: Vec<Failed>,
}

/// Returns the maximum size of a call's data in bytes, from the configured MiB.
#[must_use]
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "clamped")]
pub fn call_bytes(size_mib: f64) -> usize {
    let size_mib = if size_mib.is_nan() { CALL_MIB_MIN } else { size_mib };
    (size_mib.clamp(CALL_MIB_MIN, CALL_MIB_MAX) * f64::from(1 << 20)) as usize
}

/// Returns the id of a record in calls.
#[must_use]
pub fn record_id(origin: Origin) -> String {
    format!("{}.{}.{}", origin.shard, origin.offset, origin.sub)
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Call<'a> {
    invocation_id: &'a str,
    delivery_stream_arn: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    source_kinesis_stream_arn: Option<&'a str>,
    region: &'a str,
    records: Vec<CallRecord<'a>>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct CallRecord<'a> {
    record_id: String,
    approximate_arrival_timestamp: u64,
    data: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    kinesis_record_metadata: Option<KinesisRecordMetadata<'a>>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct KinesisRecordMetadata<'a> {
    shard_id: String,
    partition_key: std::borrow::Cow<'a, str>,
    approximate_arrival_timestamp: u64,
    sequence_number: String,
    subsequence_number: u32,
}

impl Envelope {
    /// Groups `items` into calls with at most `data_bytes` of data, but at least one record. No call exceeds
    /// Lambda's limit.
    #[must_use]
    pub fn split(&self, items: Vec<Item>, data_bytes: usize) -> Calls {
        let mut out = Calls::default();
        let source_bytes = self.source_arn.as_ref().map_or(0, String::len);
        let around = CALL_OVERHEAD_BYTES + 6 * (self.arn.len() + source_bytes + self.region.len());
        let (mut call, mut call_data, mut call_payload) = (Vec::new(), 0, around);
        for item in items {
            let (data, payload) = (item.record.data.len(), self.payload_bytes(&item));
            if PAYLOAD_BYTES_MAX < around + payload {
                let message =
                    "The record exceeds the maximum size of a call of the Lambda function";
                failure::push(&mut out.failed, item.fail(FailureCode::LambdaTooLarge, message));
                continue;
            }
            let full = data_bytes < call_data + data
                || PAYLOAD_BYTES_MAX < call_payload + payload
                || call.len() == RECORDS_MAX;
            if full && !call.is_empty() {
                out.calls.push(std::mem::take(&mut call));
                (call_data, call_payload) = (0, around);
            }
            call_data += data;
            call_payload += payload;
            call.push(item);
        }
        if !call.is_empty() {
            out.calls.push(call);
        }
        out
    }

    /// Returns an upper bound for the size of `item` in a request.
    fn payload_bytes(&self, item: &Item) -> usize {
        let metadata = self.source_arn.as_ref().map_or(0, |_| item.record.partition_key.len());
        RECORD_OVERHEAD_BYTES + item.record.data.len().div_ceil(3) * 4 + 6 * metadata
    }

    /// Encodes a request.
    ///
    /// # Panics
    /// Never: texts and numbers can be written as JSON.
    #[must_use]
    pub fn encode(&self, invocation_id: &str, items: &[Item]) -> Bytes {
        if self.sender == Sender::Application {
            return application::encode_inputs(self, invocation_id, items);
        }
        let from_stream = self.source_arn.is_some();
        let call = Call {
            invocation_id,
            delivery_stream_arn: &self.arn,
            source_kinesis_stream_arn: self.source_arn.as_deref(),
            region: &self.region,
            records: items.iter().map(|item| CallRecord::new(item, from_stream)).collect(),
        };
        Bytes::from(serde_json::to_vec(&call).expect("texts and numbers are JSON"))
    }
}

impl<'a> CallRecord<'a> {
    fn new(item: &'a Item, from_stream: bool) -> CallRecord<'a> {
        let origin = item.record.origin;
        CallRecord {
            record_id: record_id(origin),
            approximate_arrival_timestamp: origin.arrival.0,
            data: base64_simd::STANDARD.encode_to_string(&item.record.data),
            kinesis_record_metadata: from_stream.then(|| KinesisRecordMetadata {
                shard_id: origin.shard.to_string(),
                partition_key: String::from_utf8_lossy(&item.record.partition_key),
                approximate_arrival_timestamp: origin.arrival.0,
                sequence_number: origin.sequence_number.to_string(),
                subsequence_number: origin.sub,
            }),
        }
    }
}

/// Decodes the response of a call. Returns the results for `items`, the records of this call.
#[must_use]
pub fn decode(payload: &[u8], items: Vec<Item>) -> Outcome {
    if PAYLOAD_BYTES_MAX < payload.len() {
        let message = "The response of the Lambda function is larger than 6 MB";
        return fail_all(items, FailureCode::LambdaFunction, message, 1);
    }
    // serde would decode an array as an object.
    let is_object = payload.trim_ascii_start().starts_with(b"{");
    let response = serde_json::from_slice::<response::Response>(payload).ok().filter(|_| is_object);
    let Some(response) = response else {
        let message = "There was an error parsing returned records from the Lambda function. \
            Ensure that the returned records follow the status model required by Firehose.";
        return fail_all(items, FailureCode::LambdaJsonProcessing, message, 1);
    };
    let mut results = HashMap::with_capacity(items.len());
    for record in response.records.0 {
        let Some(id) = &record.record_id else { continue };
        match results.entry(id.clone()) {
            Entry::Vacant(vacant) => {
                vacant.insert(Some(record));
            }
            Entry::Occupied(mut occupied) => {
                occupied.insert(None);
            }
        }
    }
    let mut out = Outcome { passed: Vec::with_capacity(items.len()), ..Outcome::default() };
    for item in items {
        let result = results.remove(&*record_id(item.record.origin));
        match decode_result(result) {
            RecordResult::Transformed(data, metadata) => {
                let mut item = item;
                item.replace_data(data);
                item.metadata = metadata;
                out.passed.push(item);
            }
            RecordResult::Dropped => out.dropped += 1,
            RecordResult::Failed(code, message) => {
                failure::push(&mut out.failed, item.fail(code, message));
            }
        }
    }
    out
}

/// Fails all records of a call after `attempts` attempts.
#[must_use]
pub fn fail_all(items: Vec<Item>, code: FailureCode, message: &str, attempts: u32) -> Outcome {
    let mut out = Outcome::default();
    for item in items {
        failure::push(&mut out.failed, Failed { attempts, ..item.fail(code, message) });
    }
    out
}

enum RecordResult {
    Transformed(Bytes, Option<Box<Metadata>>),
    Dropped,
    Failed(FailureCode, String),
}

/// Decodes the result for one record. The response may contain none (`None`), several (`Some(None)`), or one.
fn decode_result(records: Option<Option<response::Record>>) -> RecordResult {
    let fail = |code, message: &str| RecordResult::Failed(code, message.to_owned());
    let record = match records {
        None => {
            return fail(
                FailureCode::LambdaMissingRecordId,
                "One or more record Ids were not returned. Ensure that the Lambda function returns \
                    all received record Ids.",
            );
        }
        Some(None) => {
            return fail(
                FailureCode::LambdaDuplicatedRecordId,
                "Multiple records were returned with the same record Id. Ensure that the Lambda \
                    function returns a unique record Id for each record.",
            );
        }
        Some(Some(record)) => record,
    };
    match record.result.as_deref() {
        Some("Ok") => decode_transformed(record),
        Some("Dropped") => RecordResult::Dropped,
        Some("ProcessingFailed") => {
            fail(FailureCode::LambdaProcessingFailed, "ProcessingFailed status set for record")
        }
        _ => fail(
            FailureCode::LambdaFunction,
            "Ensure that the returned records contain a valid result: Ok, Dropped or \
                ProcessingFailed.",
        ),
    }
}

fn decode_transformed(record: response::Record) -> RecordResult {
    let fail = |code, message: &str| RecordResult::Failed(code, message.to_owned());
    let Some(data) = record.data else {
        let message = "The data field cannot be null when the processing result is Ok.";
        return fail(FailureCode::LambdaInvalidReturnFormat, message);
    };
    let Some(data) = decode_base64(&data) else {
        return fail(FailureCode::LambdaFunction, "The data field is not base64.");
    };
    let Some(returned) = record.metadata else {
        return RecordResult::Transformed(Bytes::from(data), None);
    };
    let mut metadata = Metadata::default();
    for (name, value) in returned.partition_keys.unwrap_or_default() {
        let inserted = keys::insert(&mut metadata.partition_keys, name, value.0);
        if let Err(message) = inserted {
            return RecordResult::Failed(FailureCode::MetadataExtraction, message);
        }
    }
    match returned.otf_metadata.map(response::OtfMetadata::decode).transpose() {
        Ok(table) => metadata.table = table,
        Err(message) => return RecordResult::Failed(FailureCode::LambdaFunction, message),
    }
    RecordResult::Transformed(Bytes::from(data), Some(Box::new(metadata)))
}

/// Accepts line breaks, which Ruby writes, and padding in the middle, because functions append `Cg==` to encoded data.
fn decode_base64(text: &str) -> Option<Vec<u8>> {
    base64_simd::STANDARD.decode_to_vec(text).ok().or_else(|| {
        let digits = text.replace(['\r', '\n'], "");
        let mut data = Vec::new();
        for group in digits.as_bytes().chunks(4) {
            base64_simd::STANDARD.decode_append(group, &mut data).ok()?;
        }
        Some(data)
    })
}

#[cfg(test)]
mod tests;
