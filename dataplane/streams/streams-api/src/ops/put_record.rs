//! PutRecord. It responds once the record is durable.

use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use aws_protocol::validate::Violations;
use aws_protocol::{ApiError, Blob, EMPTY_BLOB, ErrorCode};
use aws_service::{Body, Permission, internal, invalid_argument};
use catalog::Stream;
use model::{Attempt, HashKey, SequenceNumber, limits};
use serde::{Deserialize, Serialize};

use crate::distribution::{HashKeySource, Turn};
use crate::errors::check_dry_run;
use crate::routing::NewRecord;
use crate::service::StreamsService;
use crate::shapes::record_encryption;
use crate::stream_ref::StreamRef;
use crate::target::{Call, StreamTarget};

pub(super) const HASH_KEY_PATTERN: &str = r"0|([1-9]\d{0,38})";
const SEQUENCE_NUMBER_PATTERN: &str = r"0|([1-9]\d{0,128})";
/// The largest record size that a stream can be configured for.
pub(super) const DATA_BYTES_MAX: usize = (limits::RECORD_KIB_MAX as usize) << 10;
/// The largest difference between the clocks of two pods that assign sequence numbers.
const CLOCK_SKEW_MAX: Duration = Duration::from_secs(60);

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request<'a> {
    stream_name: Option<String>,
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    #[serde(borrow)]
    data: Option<Blob<'a>>,
    partition_key: Option<String>,
    explicit_hash_key: Option<String>,
    sequence_number_for_ordering: Option<String>,
    dry_run: Option<bool>,
    #[serde(skip)]
    attempt: Option<Attempt>,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    shard_id: String,
    sequence_number: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    encryption_type: Option<&'static str>,
}

pub(crate) const PERMISSION: Permission =
    Permission::new("create").on("records").open_to_other_accounts();

pub(crate) fn check<'a>(call: &Call<'a>) -> Result<(StreamTarget, Request<'a>), ApiError> {
    let mut checks = Violations::new();
    let request: Request<'a> = call.decode()?;
    let Request { stream_name, stream_arn, explicit_hash_key, .. } = &request;
    let named = StreamRef::check(&mut checks, stream_name.as_deref(), stream_arn.as_deref());
    if let Some(data) = checks.required("data", request.data.as_ref()) {
        checks.blob_length("data", data.byte_count(), 0..=DATA_BYTES_MAX);
    }
    let partition_key = request.partition_key.as_deref();
    checks.length("partitionKey", partition_key, 1..=limits::PARTITION_KEY_CHARS_MAX);
    check_hash_key(&mut checks, "explicitHashKey", explicit_hash_key.as_deref());
    let ordering = request.sequence_number_for_ordering.as_deref();
    let is_number = ordering.is_some_and(is_sequence_number);
    checks.pattern("sequenceNumberForOrdering", ordering, SEQUENCE_NUMBER_PATTERN, is_number);
    checks.finish()?;
    Ok((
        StreamTarget::new(call, named.resolve_for(call)?),
        Request { attempt: call.attempt(), ..request },
    ))
}

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    request: Request<'_>,
) -> Result<Body<Output>, ApiError> {
    let stream = service.check_serving(stream)?;
    let name = &stream.name;
    let mut checks = Violations::new();
    let partition_key = request.partition_key.as_deref();
    let explicit_hash_key = request.explicit_hash_key.as_deref();
    let attempt = request.attempt.filter(|_| stream.settings.deduplicates_retries);
    let source = HashKeySource {
        partition_key: partition_key.map(HashKey::of),
        explicit_hash_key,
        turn: Turn::of(attempt, 0),
    };
    let hash_key = service.hash_key(&stream, source, || {
        checks.required("partitionKey", partition_key);
    });
    checks.finish()?;
    let record = NewRecord {
        number: None,
        hash_key: hash_key?,
        partition_key: partition_key.unwrap_or_default(),
        data: request.data.as_ref().unwrap_or(&EMPTY_BLOB),
    };
    check_size(&stream, "data", &record)?;
    if let Some(ordering) = request.sequence_number_for_ordering.as_deref() {
        check_ordering(service, &stream, ordering)?;
    }
    check_dry_run("PutRecord", request.dry_run)?;
    let bytes = record.bytes();
    let put = service.put_once(name, &[record], attempt).await?.pop();
    let put = put.unwrap_or_else(|| Err(internal(&"the record has no result")));
    match &put {
        Ok(_) => service.options.metrics.count_put_record(name, bytes),
        Err(error) if error.code == ErrorCode::ProvisionedThroughputExceededException => {
            service.options.metrics.count_throttled_write(name);
        }
        Err(_) => {}
    }
    let put = put?;
    Ok(Body(Output {
        shard_id: put.shard.to_string(),
        sequence_number: put.sequence_number.to_string(),
        encryption_type: record_encryption(stream.settings.encryption.is_some()),
    }))
}

pub(super) fn check_hash_key(checks: &mut Violations, path: &str, text: Option<&str>) {
    let is_number = text.is_some_and(|text| {
        let canonical = text == "0" || text.starts_with(|first| matches!(first, '1'..='9'));
        canonical && text.len() <= 39 && text.bytes().all(|digit| digit.is_ascii_digit())
    });
    checks.pattern(path, text, HASH_KEY_PATTERN, is_number);
}

/// Checks the record size limit of the stream. As on AWS, the partition key does not count.
pub(super) fn check_size(
    stream: &Stream,
    path: impl Display,
    record: &NewRecord<'_>,
) -> Result<(), ApiError> {
    let bytes_max = (stream.settings.record_kib_max as usize) << 10;
    if record.data.byte_count() <= bytes_max {
        return Ok(());
    }
    Err(ApiError::new(
        ErrorCode::ValidationException,
        format!(
            "1 validation error detected: Value at '{path}' failed to satisfy constraint: Member must have length less than or equal to {bytes_max}"
        ),
    ))
}

fn is_sequence_number(text: &str) -> bool {
    text.parse::<SequenceNumber>() != Err(model::SequenceNumberError::NotANumber)
}

/// Checks that the sequence number was assigned in the past, or is 0, with which producers begin. It can be of another
/// stream. The records of a shard are always stored in the order of their requests, so it has no other use.
fn check_ordering(service: &StreamsService, stream: &Stream, text: &str) -> Result<(), ApiError> {
    let latest = service.now().saturating_add(CLOCK_SKEW_MAX);
    let is_valid = match text.parse::<SequenceNumber>() {
        Ok(number) => {
            let shard = stream.shards.get(number.shard());
            // After a clock was set back, the stream's own numbers can be later than now.
            shard.is_some_and(|shard| number.belongs_to(shard.id, shard.created))
                || number.assigned() <= latest
        }
        Err(_) => text == "0",
    };
    match is_valid {
        true => Ok(()),
        false => Err(invalid_argument(format!(
            "ExclusiveMinimumSequenceNumber {text} used in PutRecord on stream {} under account {} is invalid.",
            stream.name,
            service.identity().account
        ))),
    }
}
