//! Scan.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::Permission;
use resource_catalog::LeaseTable;
use serde::Deserialize;
use table_items::legacy::AttributeConditions;

use crate::errors::invalid;
use crate::page::{EncodedPage, KeyRange, PageRequest};
use crate::service::{Call, TableService, TableTarget};

pub(super) const PERMISSION: Permission = Permission::new("get").on("items");

const SEGMENTS_MAX: i64 = 1_000_000;

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ScanInput {
    scan_filter: Option<AttributeConditions>,
    segment: Option<i64>,
    total_segments: Option<i64>,
}

pub(super) fn check(call: &Call<'_>) -> Result<(TableTarget, (PageRequest, KeyRange)), ApiError> {
    let input: ScanInput = call.decode()?;
    let (target, request, expressions) =
        PageRequest::check(call, ("ScanFilter", input.scan_filter))?;
    expressions.finish()?;
    let (number, count) = match (input.segment, input.total_segments) {
        (None, None) => (0, 1),
        (Some(number @ 0..), Some(count @ ..=SEGMENTS_MAX)) if number < count => {
            (number.unsigned_abs(), count.unsigned_abs())
        }
        _ => {
            return Err(invalid(format!(
                "A parallel scan needs 0 <= Segment < TotalSegments <= {SEGMENTS_MAX}"
            )));
        }
    };
    Ok((target, (request, KeyRange::Segment { number, count })))
}

pub(super) async fn run(
    service: &TableService,
    table: Arc<LeaseTable>,
    (request, range): (PageRequest, KeyRange),
) -> Result<EncodedPage, ApiError> {
    request.run(service, table, range).await
}
