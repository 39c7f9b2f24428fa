//! UpdateMaxRecordSize. Existing larger records stay.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::Permission;
use catalog::Stream;
use model::limits::{RECORD_KIB_MAX, RECORD_KIB_MIN};
use serde::Deserialize;

use crate::service::StreamsService;
use crate::stream_ref::StreamRef;
use crate::target::{Call, StreamTarget};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    max_record_size_in_ki_b: Option<i64>,
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, u32), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let named = StreamRef::check(&mut checks, None, request.stream_arn.as_deref());
    checks.required("maxRecordSizeInKiB", request.max_record_size_in_ki_b);
    let sizes = i64::from(RECORD_KIB_MIN)..=i64::from(RECORD_KIB_MAX);
    checks.range("maxRecordSizeInKiB", request.max_record_size_in_ki_b, sizes);
    checks.finish()?;
    let size = request.max_record_size_in_ki_b.and_then(|kib| u32::try_from(kib).ok());
    Ok((StreamTarget::new(call, named.resolve()?), size.unwrap_or(RECORD_KIB_MIN)))
}

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    size_kib: u32,
) -> Result<(), ApiError> {
    service
        .change_active(&stream.name, |stream| {
            let is_new = stream.settings.record_kib_max != size_kib;
            stream.settings.record_kib_max = size_kib;
            Ok(is_new)
        })
        .await?;
    Ok(())
}
