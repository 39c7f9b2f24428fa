//! GetFragmentCounts: the number of fragments that a video stream stored in consecutive periods. For a day, ListFragments
//! would return megabytes.

use std::sync::Arc;
use std::time::Duration;

use aws_protocol::validate::Violations;
use aws_protocol::{ApiError, ErrorCode, Timestamp};
use aws_service::{Body, Permission, ResourceTarget};
use model::UnixMillis;
use resource_catalog::VideoStream;
use serde::{Deserialize, Serialize};
use ts_rs::TS;
use video_api::VIDEO_STREAMS;

use super::{Call, InspectionService, named};

/// Each period can cost a read from the disk.
const PERIODS_MAX: u64 = 240;
const PERIOD_SECONDS_MAX: u64 = 3600;
const WAIT_MAX: Duration = Duration::from_secs(15);

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Request {
    period_seconds: Option<u64>,
    periods: Option<u64>,
    end_timestamp: Option<Timestamp>,
}

#[derive(Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub(super) struct FragmentCounts {
    #[ts(type = "number | null")]
    end_timestamp: Option<Timestamp>,
    fragments: Vec<u64>,
}

pub(super) const PERMISSION: Permission = Permission::new("list").on("media");

/// Returns the bounds of the periods.
pub(super) fn check(
    call: &Call<'_>,
) -> Result<(ResourceTarget<Arc<VideoStream>>, Vec<UnixMillis>), ApiError> {
    let Request { period_seconds, periods, end_timestamp } = call.decode()?;
    let mut checks = Violations::new();
    checks.range("periodSeconds", period_seconds, 1..=PERIOD_SECONDS_MAX);
    checks.range("periods", periods, 1..=PERIODS_MAX);
    checks.finish()?;
    let end = end_timestamp.map_or_else(|| call.service.clock.now(), |end| end.0);
    let seconds = period_seconds.unwrap_or(60);
    let before_end = |periods| end.saturating_sub(Duration::from_secs(periods * seconds));
    let bounds = (0..=periods.unwrap_or(1)).rev().map(before_end).collect();
    Ok((named(call, VIDEO_STREAMS, &*call.service.catalogs.video_streams)?, bounds))
}

pub(super) async fn run(
    service: &InspectionService,
    stream: Arc<VideoStream>,
    bounds: Vec<UnixMillis>,
) -> Result<Body<FragmentCounts>, ApiError> {
    let counts = tokio::time::timeout(WAIT_MAX, count(service, &stream, &bounds)).await;
    let counts = counts.ok().flatten().ok_or_else(|| {
        let what = "The stream cannot be read at the moment; try again.";
        ApiError::new(ErrorCode::ServiceUnavailableException, what)
    })?;
    Ok(Body(FragmentCounts {
        end_timestamp: bounds.last().copied().map(Timestamp),
        fragments: counts,
    }))
}

/// The index has one entry for each fragment, so a count is the difference of two offsets.
async fn count(
    service: &InspectionService,
    stream: &VideoStream,
    bounds: &[UnixMillis],
) -> Option<Vec<u64>> {
    let store = service.video.fragments(stream).ok()?;
    let mut offsets = Vec::with_capacity(bounds.len());
    for bound in bounds {
        offsets.push(store.index.offset_at(*bound).await.ok()?);
    }
    // Entries can outlive their media.
    let oldest = store.entry_from(*offsets.first()?).await.ok()?;
    let oldest = oldest.map_or(u64::MAX, |indexed| indexed.offset.0);
    Some(offsets.windows(2).map(|pair| pair[1].0.saturating_sub(pair[0].0.max(oldest))).collect())
}
