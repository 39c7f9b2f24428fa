//! PutRecordBatch. It stores up to 500 records, each with its own result.

use std::sync::Arc;

use aws_protocol::shapes::Checks;
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Permission, invalid_argument};
use firehose_records::{BatchOutput, PutRecordBatch, Record, RecordOutput};
use resource_catalog::DeliveryStream;

use super::put_record::{WithAttempt, check_record, check_takes_records, put};
use super::{check_name, parse_name};
use crate::errors;
use crate::intake::{PutError, RecordId};
use crate::service::FirehoseService;
use crate::target::{Call, DeliveryStreamTarget, stream_target};

const RECORDS_MAX: usize = 500;
const BYTES_MAX: usize = 4 << 20;

pub(crate) const PERMISSION: Permission = Permission::new("create").on("records");

pub(crate) fn check<'a>(
    call: &Call<'a>,
) -> Result<(DeliveryStreamTarget, WithAttempt<Vec<Record<'a>>>), ApiError> {
    let request = PutRecordBatch::decode(call.encoding(), call.body().bytes())?;
    let mut checks = Checks::of_configuration();
    check_name(&mut checks, request.delivery_stream_name.as_ref());
    if let Some(records) = checks.violations.required("records", request.records.as_ref()) {
        checks.violations.list_length("records", records.len(), 1..=RECORDS_MAX);
        for (at, record) in records.iter().take(RECORDS_MAX).enumerate() {
            check_record(record, &mut checks, || format!("records.{}.member", at + 1));
        }
    }
    checks.finish()?;
    let records = request.records.unwrap_or_default();
    let total: usize = records.iter().map(Record::byte_count).sum();
    if BYTES_MAX < total {
        return Err(invalid_argument(format!(
            "Records size of {total} bytes exceeds the 4 MiB limit of one request."
        )));
    }
    let name = parse_name(request.delivery_stream_name.as_ref())?;
    Ok((stream_target(call, name), (records, call.attempt())))
}

pub(crate) async fn run(
    service: &FirehoseService,
    stream: Arc<DeliveryStream>,
    (records, attempt): WithAttempt<Vec<Record<'_>>>,
) -> Result<BatchOutput, ApiError> {
    check_takes_records(service, &stream)?;
    let puts = put(service, &stream, &records, attempt).await?;
    // All records need the same key, so without it none is stored. The whole request fails, because entries have no
    // error code for a missing key.
    let of_key = puts.iter().filter_map(|put| put.as_ref().err());
    if let Some(error) = of_key.into_iter().find(|error| matches!(error, PutError::Key(_)))
        && puts.iter().all(Result::is_err)
    {
        return Err(errors::put_error(error.clone()));
    }
    Ok(BatchOutput {
        failed_put_count: puts.iter().filter(|put| put.is_err()).count(),
        encrypted: stream.spec.encryption.is_some(),
        request_responses: puts.into_iter().map(result).collect(),
    })
}

fn result(put: Result<RecordId, PutError>) -> RecordOutput {
    match put {
        Ok(RecordId(id)) => RecordOutput { record_id: Some(id), ..RecordOutput::default() },
        Err(error) => {
            let error = errors::put_error(error);
            RecordOutput {
                // The model has only these two codes for entries.
                error_code: Some(match error.code {
                    ErrorCode::ServiceUnavailableException => error.code.name(),
                    _ => ErrorCode::InternalFailure.name(),
                }),
                error_message: Some(error.message),
                ..RecordOutput::default()
            }
        }
    }
}
