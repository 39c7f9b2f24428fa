//! PutRecord. It responds once the record is durable.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::Checks;
use aws_service::{Body, Permission, internal, invalid_argument};
use firehose_records::{PutRecord, Record};
use model::Attempt;
use resource_catalog::{DeliveryPhase, DeliveryStream};
use serde::Serialize;

use super::{check_name, parse_name};
use crate::errors::{self, FIREHOSE};
use crate::intake::{PutError, RecordId};
use crate::service::FirehoseService;
use crate::source::type_of;
use crate::target::{Call, DeliveryStreamTarget, stream_target};

/// The size limit of a record.
const DATA_BYTES_MAX: usize = 1_024_000;

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    record_id: String,
    encrypted: bool,
}

pub(super) type WithAttempt<T> = (T, Option<Attempt>);

pub(crate) const PERMISSION: Permission = Permission::new("create").on("records");

pub(crate) fn check<'a>(
    call: &Call<'a>,
) -> Result<(DeliveryStreamTarget, WithAttempt<Option<Record<'a>>>), ApiError> {
    let request = PutRecord::decode(call.encoding(), call.body().bytes())?;
    let mut checks = Checks::of_configuration();
    check_name(&mut checks, request.delivery_stream_name.as_ref());
    let record = checks.violations.required("record", request.record);
    if let Some(record) = &record {
        check_record(record, &mut checks, || "record".to_owned());
    }
    checks.finish()?;
    let name = parse_name(request.delivery_stream_name.as_ref())?;
    Ok((stream_target(call, name), (record, call.attempt())))
}

pub(crate) async fn run(
    service: &FirehoseService,
    stream: Arc<DeliveryStream>,
    (record, attempt): WithAttempt<Option<Record<'_>>>,
) -> Result<Body<Output>, ApiError> {
    check_takes_records(service, &stream)?;
    let mut puts = put(service, &stream, record.as_slice(), attempt).await?;
    match puts.swap_remove(0) {
        Ok(RecordId(record_id)) => {
            Ok(Body(Output { record_id, encrypted: stream.spec.encryption.is_some() }))
        }
        Err(error) => Err(errors::put_error(error)),
    }
}

/// Refuses records for delivery streams that are not ACTIVE or that read a stream.
pub(super) fn check_takes_records(
    service: &FirehoseService,
    stream: &DeliveryStream,
) -> Result<(), ApiError> {
    if !stream.is_direct_put() {
        return Err(invalid_argument(format!(
            "This operation is not permitted on {} delivery stream type.",
            type_of(stream)
        )));
    }
    match stream.phase {
        DeliveryPhase::Active => Ok(()),
        DeliveryPhase::Creating | DeliveryPhase::Deleting => {
            Err(FIREHOSE.not_found(&stream.name, service.identity()))
        }
    }
}

/// Stores records and returns a result for each.
pub(super) async fn put(
    service: &FirehoseService,
    stream: &DeliveryStream,
    records: &[Record<'_>],
    attempt: Option<Attempt>,
) -> Result<Vec<Result<RecordId, PutError>>, ApiError> {
    let puts = service.options.intake.put(stream, Record::decode_data(records), attempt).await;
    match puts.len() == records.len() {
        true => Ok(puts),
        false => Err(internal(&"the number of results differs from the number of records")),
    }
}

/// `path` is a function because most records are valid and need no text for it.
pub(super) fn check_record(record: &Record<'_>, checks: &mut Checks, path: impl Fn() -> String) {
    if record.data.is_some() && record.byte_count() <= DATA_BYTES_MAX {
        return;
    }
    let path = format!("{}.data", path());
    if let Some(data) = checks.violations.required(&path, record.data.as_ref()) {
        checks.violations.blob_length(&path, data.byte_count(), 0..=DATA_BYTES_MAX);
    }
}
