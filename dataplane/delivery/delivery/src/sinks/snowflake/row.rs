//! Converts records to rows.
//!
//! A row is a line of JSON whose members are columns. Only the outermost object is parsed, so numbers of any
//! length keep all digits.

use std::collections::BTreeMap;

use jiff::Timestamp;
use model::{DeliveryRecord, UnixMillis};
use resource_rules::delivery::SnowflakeRow;
use serde::Serialize;
use serde_json::value::RawValue;

use crate::destination::{Failure, StreamIdentity};

pub(super) struct Rows {
    row: SnowflakeRow,
    identity: StreamIdentity,
}

/// The members of a record, or the whole record, by column.
pub(super) type Members<'a> = BTreeMap<String, &'a RawValue>;

/// The content of the metadata column, as AWS defines it.
#[derive(Serialize)]
#[serde(untagged)]
enum Metadata<'a> {
    #[serde(rename_all = "camelCase")]
    Stream {
        kinesis_stream_name: &'a str,
        kinesis_shard_id: String,
        kinesis_partition_key: String,
        kinesis_sequence_number: String,
        subsequence_number: String,
        #[serde(rename = "IngestionTime")]
        ingestion_time: String,
    },
    #[serde(rename_all = "camelCase")]
    DirectPut {
        firehose_delivery_stream_name: &'a str,
        #[serde(rename = "IngestionTime")]
        ingestion_time: String,
    },
}

impl Rows {
    pub(super) fn new(row: SnowflakeRow, identity: StreamIdentity) -> Rows {
        Rows { row, identity }
    }

    pub(super) fn identity(&self) -> &StreamIdentity {
        &self.identity
    }

    /// Calls `write` with the members of the record's row, and returns its result.
    pub(super) fn with_members<T>(
        &self,
        record: &DeliveryRecord,
        write: impl FnOnce(Members<'_>) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let text = str::from_utf8(&record.data).map_err(|_| not_json())?;
        let content = || serde_json::from_str::<&RawValue>(text).map_err(|_| not_json());
        match &self.row {
            SnowflakeRow::Members => {
                write(serde_json::from_str(text).map_err(|_| not_an_object())?)
            }
            SnowflakeRow::Content { column } => {
                write(Members::from([(column.clone(), content()?)]))
            }
            SnowflakeRow::ContentAndMetadata { column, metadata_column } => {
                let mut members = Members::from([(column.clone(), content()?)]);
                let metadata = serde_json::value::to_raw_value(&self.metadata(record));
                let metadata = metadata.expect("texts are JSON");
                members.insert(metadata_column.clone(), &metadata);
                write(members)
            }
        }
    }

    pub(super) fn line(&self, record: &DeliveryRecord) -> Result<Vec<u8>, Failure> {
        self.with_members(record, |members| {
            let mut line = serde_json::to_vec(&members).expect("members are JSON");
            remove_line_breaks(&mut line);
            line.push(b'\n');
            Ok(line)
        })
    }

    fn metadata(&self, record: &DeliveryRecord) -> Metadata<'_> {
        let origin = &record.origin;
        let ingestion_time = time(origin.arrival);
        match &self.identity.source {
            None => Metadata::DirectPut {
                firehose_delivery_stream_name: &self.identity.name,
                ingestion_time,
            },
            Some(stream) => Metadata::Stream {
                kinesis_stream_name: stream,
                kinesis_shard_id: origin.shard.to_string(),
                kinesis_partition_key: String::from_utf8_lossy(&record.partition_key).into_owned(),
                kinesis_sequence_number: origin.sequence_number.to_string(),
                subsequence_number: origin.sub.to_string(),
                ingestion_time,
            },
        }
    }
}

/// Replaces line breaks, which would end the row. In JSON they are only allowed between tokens, so a space can
/// replace them.
pub(super) fn remove_line_breaks(json: &mut [u8]) {
    json.iter_mut().filter(|byte| matches!(byte, b'\n' | b'\r')).for_each(|byte| *byte = b' ');
}

fn time(at: UnixMillis) -> String {
    let millis = i64::try_from(at.0).unwrap_or(i64::MAX);
    let time = Timestamp::from_millisecond(millis).unwrap_or(Timestamp::MAX);
    format!("{time:.3}")
}

fn not_json() -> Failure {
    Failure::new("Snowflake.InvalidInput", "The record is not a single valid JSON value in UTF-8.")
}

fn not_an_object() -> Failure {
    Failure::new("Snowflake.InvalidInput", "The record is not a single valid JSON object in UTF-8.")
}

#[cfg(test)]
mod tests;
