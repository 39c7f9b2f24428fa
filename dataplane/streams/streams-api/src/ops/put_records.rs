//! PutRecords. It writes up to 500 records, each with its own result.

mod numbers;
mod plain_json;

use std::sync::Arc;

use aws_protocol::validate::Violations;
use aws_protocol::{ApiError, Blob, EMPTY_BLOB, Encoding, ErrorCode, Text, displayed};
use aws_service::{Body, IntoReply, Permission, Reply, invalid_argument};
use catalog::Stream;
use model::{
    Attempt, HashKey, RecordNumber, SequenceNumber, SequenceNumberFormatter, ShardId, limits,
};
use serde::{Deserialize, Serialize, Serializer};

use super::put_record::{DATA_BYTES_MAX, check_hash_key, check_size};
use crate::distribution::{HashKeySource, Turn};
use crate::errors::{check_dry_run, no_data_key_yet};
use crate::routing::{NewRecord, StoredRecord};
use crate::service::StreamsService;
use crate::shapes::record_encryption;
use crate::stream_ref::StreamRef;
use crate::target::{Call, StreamTarget};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request<'a> {
    stream_name: Option<String>,
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    #[serde(borrow)]
    records: Option<Vec<Entry<'a>>>,
    dry_run: Option<bool>,
    #[serde(skip)]
    attempt: Option<Attempt>,
    #[serde(borrow)]
    leat_numbers: Option<Blob<'a>>,
    /// Empty, or one for each record.
    #[serde(skip)]
    numbers: Vec<RecordNumber>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Entry<'a> {
    #[serde(borrow)]
    data: Option<Blob<'a>>,
    #[serde(borrow)]
    partition_key: Option<Text<'a>>,
    #[serde(borrow)]
    explicit_hash_key: Option<Text<'a>>,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    failed_record_count: usize,
    #[serde(serialize_with = "as_entries")]
    records: Vec<Result<StoredRecord, ApiError>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    encryption_type: Option<&'static str>,
}

#[derive(Default, Serialize)]
#[serde(rename_all = "PascalCase")]
struct ResultEntry<'a> {
    #[serde(skip_serializing_if = "Option::is_none", serialize_with = "displayed")]
    sequence_number: Option<SequenceNumber>,
    #[serde(skip_serializing_if = "Option::is_none", serialize_with = "displayed")]
    shard_id: Option<ShardId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    error_code: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    error_message: Option<&'a str>,
}

pub(crate) const PERMISSION: Permission =
    Permission::new("create").on("records").open_to_other_accounts();

pub(crate) fn check<'a>(call: &Call<'a>) -> Result<(StreamTarget, Request<'a>), ApiError> {
    let mut checks = Violations::new();
    let request = match call.encoding() {
        Encoding::Json if let Some(request) = plain_json::decode(call.body().chunks()) => request,
        _ => call.decode()?,
    };
    let Request { stream_name, stream_arn, records, .. } = &request;
    let named = StreamRef::check(&mut checks, stream_name.as_deref(), stream_arn.as_deref());
    if let Some(records) = checks.required("records", records.as_ref()) {
        checks.list_length("records", records.len(), 1..=limits::PUT_RECORDS_MAX);
        for (at, entry) in records.iter().take(limits::PUT_RECORDS_MAX).enumerate() {
            entry.check(&mut checks, at + 1);
        }
    }
    checks.finish()?;
    let count = records.as_ref().map_or(0, Vec::len);
    let numbers = request.leat_numbers.as_ref().map(|it| numbers::decode(it, count, call.caller()));
    let numbers = numbers.transpose()?.unwrap_or_default();
    Ok((
        StreamTarget::new(call, named.resolve_for(call)?),
        Request { attempt: call.attempt(), numbers, ..request },
    ))
}

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    mut request: Request<'_>,
) -> Result<Output, ApiError> {
    let stream = service.check_serving(stream)?;
    let mut checks = Violations::new();
    numbers::vary(&mut request.numbers, stream.settings.distribution);
    let entries = request.records.as_deref().unwrap_or_default();
    let partition_keys =
        entries.iter().map(|entry| entry.partition_key.as_deref().unwrap_or_default());
    let hash_keys = HashKey::of_all(&partition_keys.collect::<Vec<_>>());
    let attempt = request.attempt.filter(|_| stream.settings.deduplicates_retries);
    let mut records = Vec::with_capacity(entries.len());
    for (number, (entry, hash_key)) in (1..).zip(entries.iter().zip(hash_keys)) {
        let record_number = request.numbers.get(number - 1);
        let source = HashKeySource {
            partition_key: entry.partition_key.as_ref().map(|_| hash_key),
            explicit_hash_key: entry.explicit_hash_key.as_deref(),
            turn: record_number.map_or(Turn::of(attempt, number), Turn::Numbered),
        };
        match entry.to_new_record(service, &stream, source, &mut checks, number) {
            Ok(record) => records.push(NewRecord { number: record_number, ..record }),
            Err(error) => return checks.finish().and(Err(error)),
        }
    }
    checks.finish()?;
    let total: usize = records.iter().map(NewRecord::bytes).sum();
    if limits::PUT_RECORDS_BYTES_MAX < total {
        return Err(invalid_argument(format!(
            "Records size of {total} bytes exceeds the 10 MiB limit of one request."
        )));
    }
    for (number, record) in (1..).zip(&records) {
        check_size(&stream, format_args!("records.{number}.member.data"), record)?;
    }
    check_dry_run("PutRecords", request.dry_run)?;

    let puts = service.put_once(&stream.name, &records, attempt).await?;
    let outcomes =
        records.iter().map(NewRecord::bytes).zip(puts.iter().map(|put| put.as_ref().err()));
    service.options.metrics.count_put_records(&stream.name, outcomes);
    if puts.iter().all(Result::is_err) {
        // All records need the same key, so without it none is stored. The whole request fails, because entries have no
        // error code for a missing key, and because SDKs repeat requests but not entries.
        let no_key_yet = no_data_key_yet(&stream.name, service.identity());
        let is_key_error = |error: &&ApiError| {
            error.code == ErrorCode::KmsNotFoundException || **error == no_key_yet
        };
        if let Some(error) = puts.iter().filter_map(|put| put.as_ref().err()).find(is_key_error) {
            return Err(error.clone());
        }
    }
    Ok(Output {
        failed_record_count: puts.iter().filter(|put| put.is_err()).count(),
        records: puts,
        encryption_type: record_encryption(stream.settings.encryption.is_some()),
    })
}

impl IntoReply for Output {
    fn into_reply(self, encoding: Encoding) -> Reply {
        match encoding {
            Encoding::Json => Reply::Body(self.to_json().into()),
            _ => Body(self).into_reply(encoding),
        }
    }
}

impl Output {
    /// Encodes the output as serde does, but faster. With serde, this would take a tenth of the time of PutRecords.
    fn to_json(&self) -> Vec<u8> {
        const STORED_BYTES: usize = 112;
        let mut json = Vec::with_capacity(64 + STORED_BYTES * self.records.len());
        json.extend(format!("{{\"FailedRecordCount\":{}", self.failed_record_count).bytes());
        if let Some(encryption_type) = self.encryption_type {
            json.extend(format!(",\"EncryptionType\":\"{encryption_type}\"").bytes());
        }
        json.extend_from_slice(b",\"Records\":[");
        let mut formatter = SequenceNumberFormatter::default();
        for put in &self.records {
            match put {
                Ok(StoredRecord { sequence_number: number, shard }) => {
                    json.extend_from_slice(b"{\"SequenceNumber\":\"");
                    json.extend_from_slice(formatter.digits(*number));
                    json.extend_from_slice(b"\",\"ShardId\":\"");
                    json.extend_from_slice(&shard.text());
                    json.extend_from_slice(b"\"},");
                }
                Err(_) => {
                    let entry = ResultEntry::of(put);
                    serde_json::to_writer(&mut json, &entry).expect("an entry has a JSON form");
                    json.push(b',');
                }
            }
        }
        if !self.records.is_empty() {
            json.pop();
        }
        json.extend_from_slice(b"]}");
        json
    }
}

impl Entry<'_> {
    fn check(&self, checks: &mut Violations, number: usize) {
        // Most records are valid, so the text of the path is created only for errors.
        let key = self.partition_key.as_deref();
        let hash_key = self.explicit_hash_key.as_deref();
        let data_fits = self.data.as_ref().is_some_and(|data| data.byte_count() <= DATA_BYTES_MAX);
        let key_fits =
            key.is_none_or(|key| (1..=limits::PARTITION_KEY_CHARS_MAX).contains(&key.len()));
        if data_fits && key_fits && hash_key.is_none() {
            return;
        }
        let path = |member: &str| format!("records.{number}.member.{member}");
        if let Some(data) = checks.required(&path("data"), self.data.as_ref()) {
            checks.blob_length(&path("data"), data.byte_count(), 0..=DATA_BYTES_MAX);
        }
        checks.length(&path("partitionKey"), key, 1..=limits::PARTITION_KEY_CHARS_MAX);
        check_hash_key(checks, &path("explicitHashKey"), hash_key);
    }

    fn to_new_record(
        &self,
        service: &StreamsService,
        stream: &Stream,
        source: HashKeySource<'_>,
        checks: &mut Violations,
        number: usize,
    ) -> Result<NewRecord<'_>, ApiError> {
        let partition_key = self.partition_key.as_deref();
        let hash_key = service.hash_key(stream, source, || {
            checks.required(&format!("records.{number}.member.partitionKey"), partition_key);
        });
        Ok(NewRecord {
            hash_key: hash_key?,
            partition_key: partition_key.unwrap_or_default(),
            data: self.data.as_ref().unwrap_or(&EMPTY_BLOB),
            number: None,
        })
    }
}

fn as_entries<S: Serializer>(
    puts: &[Result<StoredRecord, ApiError>],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(puts.iter().map(ResultEntry::of))
}

impl ResultEntry<'_> {
    fn of(put: &Result<StoredRecord, ApiError>) -> ResultEntry<'_> {
        match put {
            Ok(put) => ResultEntry {
                sequence_number: Some(put.sequence_number),
                shard_id: Some(put.shard),
                ..ResultEntry::default()
            },
            Err(error) => ResultEntry {
                // The model has only these two codes for entries.
                error_code: Some(match error.code {
                    ErrorCode::ProvisionedThroughputExceededException => error.code.name(),
                    _ => ErrorCode::InternalFailure.name(),
                }),
                error_message: Some(&error.message),
                ..ResultEntry::default()
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use model::{Offset, UnixMillis};
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn the_fast_encoding_is_the_one_of_serde() {
        let number = SequenceNumber::of_record(ShardId(3), UnixMillis(0), Offset(5), UnixMillis(0));
        let stored = Ok(StoredRecord { shard: ShardId(3), sequence_number: number });
        let refused = Err(ApiError::new(ErrorCode::InternalFailure, "a \"disk\" failed"));
        let check = |records: Vec<Result<StoredRecord, ApiError>>, encryption_type| {
            let output = Output { failed_record_count: 1, records, encryption_type };
            let got: Value = serde_json::from_slice(&output.to_json()).unwrap();
            assert_eq!(got, json!(output));
        };
        check(vec![stored.clone(), refused.clone(), stored], Some("KMS"));
        check(vec![refused], None);
        check(Vec::new(), None);
    }
}
