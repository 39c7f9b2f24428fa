//! The event that a function receives.

use std::borrow::Cow;

use base64_simd::STANDARD;
use bytes::Bytes;
use model::{DeliveryRecord, ShardId, UnixMillis};
use serde::{Serialize, Serializer};
use serde_json::value::RawValue;

use crate::task::Task;

/// Lambda's limit, less the members around the records.
pub(crate) const RECORDS_BYTES_MAX: usize = (6 << 20) - 1_024;
/// The names, numbers and constants in the JSON of a record.
const RECORD_FRAME_BYTES: usize = 440;

/// The names that appear in events and failure records.
#[derive(Clone, Debug, Default)]
pub struct Mapping {
    pub uuid: String,
    pub region: String,
    pub stream_arn: String,
    pub function_arn: String,
    pub role_arn: String,
}

#[derive(Serialize)]
struct Event<'a> {
    #[serde(rename = "Records")]
    records: EventRecords<'a>,
    #[serde(flatten)]
    window: Option<WindowMembers<'a>>,
}

struct EventRecords<'a>(&'a Mapping, &'a [DeliveryRecord]);

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct EventRecord<'a> {
    kinesis: KinesisMembers<'a>,
    event_source: &'static str,
    event_version: &'static str,
    #[serde(rename = "eventID")]
    event_id: String,
    event_name: &'static str,
    invoke_identity_arn: &'a str,
    aws_region: &'a str,
    #[serde(rename = "eventSourceARN")]
    event_source_arn: &'a str,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct KinesisMembers<'a> {
    kinesis_schema_version: &'static str,
    partition_key: Cow<'a, str>,
    sequence_number: String,
    data: String,
    approximate_arrival_timestamp: f64,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct WindowMembers<'a> {
    window: WindowTimes,
    state: &'a RawValue,
    shard_id: String,
    #[serde(rename = "eventSourceARN")]
    event_source_arn: &'a str,
    is_final_invoke_for_window: bool,
    is_window_terminated_early: bool,
}

#[derive(Serialize)]
struct WindowTimes {
    start: String,
    end: String,
}

impl Serialize for EventRecords<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.1.iter().map(|record| self.0.event_record(record)))
    }
}

impl Mapping {
    #[must_use]
    pub fn event(&self, shard: ShardId, task: &Task) -> Bytes {
        let window = task.window.as_ref().map(|window| WindowMembers {
            window: WindowTimes {
                start: time(window.arrivals.start).to_string(),
                end: time(window.arrivals.end).to_string(),
            },
            state: &window.state,
            shard_id: shard.to_string(),
            event_source_arn: &self.stream_arn,
            is_final_invoke_for_window: task.records.is_empty(),
            is_window_terminated_early: window.is_full(),
        });
        let event = Event { records: EventRecords(self, &task.records), window };
        serde_json::to_vec(&event).expect("all keys are texts").into()
    }

    /// An upper bound for the size of a record in an event.
    pub(crate) fn record_bytes(&self, record: &DeliveryRecord) -> usize {
        let escaped =
            |byte: &u8| if matches!(byte, ..b' ' | b'"' | b'\\') { "\\u0000".len() } else { 1 };
        let key: usize = record.partition_key.iter().map(escaped).sum();
        let names = self.role_arn.len() + self.region.len() + self.stream_arn.len();
        RECORD_FRAME_BYTES + names + key + STANDARD.encoded_length(record.data.len())
    }

    fn event_record<'a>(&'a self, record: &'a DeliveryRecord) -> EventRecord<'a> {
        let sequence_number = record.origin.sequence_number.to_string();
        EventRecord {
            event_id: format!("{}:{sequence_number}", record.origin.shard),
            kinesis: KinesisMembers {
                kinesis_schema_version: "1.0",
                partition_key: String::from_utf8_lossy(&record.partition_key),
                sequence_number,
                data: STANDARD.encode_to_string(&record.data),
                approximate_arrival_timestamp: record.origin.arrival.0 as f64 / 1_000.0,
            },
            event_source: "aws:kinesis",
            event_version: "1.0",
            event_name: "aws:kinesis:record",
            invoke_identity_arn: &self.role_arn,
            aws_region: &self.region,
            event_source_arn: &self.stream_arn,
        }
    }
}

pub(crate) fn time(at: UnixMillis) -> jiff::Timestamp {
    let millis = i64::try_from(at.0).unwrap_or(i64::MAX);
    jiff::Timestamp::from_millisecond(millis).unwrap_or(jiff::Timestamp::MAX)
}
