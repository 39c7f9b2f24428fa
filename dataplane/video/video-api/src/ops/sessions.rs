//! Starts playback sessions, for GetHLSStreamingSessionURL and GetDASHStreamingSessionURL.

use std::time::Duration;

use aws_protocol::{ApiError, ErrorCode};
use aws_service::invalid_argument;
use model::Offset;
use resource_catalog::VideoStream;
use video_store::{FragmentRange, FragmentStore, Indexed};

use super::selector::FragmentSelector;
use crate::errors::{no_retention, read_error};
use crate::playback::{
    DiscontinuityMode, NO_FRAGMENTS, PlaybackMode, Session, live_entries, target_seconds, tracks_of,
};
use crate::service::VideoService;

/// A live session needs a fragment that is not older than this.
const LIVE_AGE_MAX: Duration = Duration::from_secs(30);
/// The longest wait for the first fragment of a producer that has just connected.
const FIRST_WAIT_MAX: Duration = Duration::from_secs(5);
const RANGE_MS_MAX: u64 = 24 * 3600 * 1000;
const EXPIRES_DEFAULT: u64 = 300;
const LIVE_COUNT_DEFAULT: usize = 5;
/// The target duration is that of the longest among this many fragments, because some cameras vary their key frames.
const MEASURED_COUNT: usize = 30;
const ON_DEMAND_COUNT_DEFAULT: usize = 1_000;

/// The members that both operations have.
pub(super) struct SessionRequest<'a> {
    pub(super) mode: Option<&'a str>,
    pub(super) selector: Option<&'a FragmentSelector>,
    pub(super) expires: Option<u64>,
    pub(super) count: Option<u64>,
}

/// Starts a session. Returns also the tracks of its first fragment.
pub(super) async fn start(
    service: &VideoService,
    stream: &VideoStream,
    request: SessionRequest<'_>,
) -> Result<(Session, Vec<media::Track>), ApiError> {
    if stream.retention_hours() == 0 {
        return Err(no_retention());
    }
    let mode = match request.mode {
        Some("ON_DEMAND") => PlaybackMode::OnDemand,
        Some("LIVE_REPLAY") => PlaybackMode::LiveReplay,
        _ => PlaybackMode::Live,
    };
    let range = check_range(mode, request.selector)?;
    let store = service.store(stream)?;
    let first = match &range {
        None => newest(service, &store).await?,
        Some(range) => oldest(&store, range).await?,
    };
    let missing = || ApiError::new(ErrorCode::ResourceNotFoundException, NO_FRAGMENTS);
    let first = first.ok_or_else(missing)?;
    let tracks = tracks_of(&store, &first.entry).await?;
    let now = service.now();
    let count = request.count.and_then(|count| usize::try_from(count).ok());
    let is_on_demand = mode == PlaybackMode::OnDemand;
    let count_default = if is_on_demand { ON_DEMAND_COUNT_DEFAULT } else { LIVE_COUNT_DEFAULT };
    let count_max = count.unwrap_or(count_default);
    let near = match &range {
        None => live_entries(&store, Offset(0), count_max.max(MEASURED_COUNT)).await,
        Some(range) => store.select(range, first.offset, MEASURED_COUNT).await.map(|it| it.0),
    };
    let near = near.map_err(|error| read_error(&error))?;
    let oldest = near.get(near.len().saturating_sub(count_max)).filter(|_| range.is_none());
    let session = Session {
        account: service.identity().account.clone(),
        stream: stream.name.to_string(),
        expires_ms: now.0 + request.expires.unwrap_or(EXPIRES_DEFAULT) * 1000,
        started_ms: now.0,
        mode,
        clock: request.selector.map(FragmentSelector::clock).unwrap_or_default(),
        range: range.map(|range| (range.start_ms, range.end_ms)),
        first: first.offset.0,
        oldest: oldest.map(|it| it.offset.0),
        first_producer_ms: first.entry.producer_ms,
        first_server_ms: first.entry.server_ms,
        discontinuities: DiscontinuityMode::Never,
        has_times: false,
        has_numbers: false,
        count_max,
        target_seconds: target_seconds(&near),
        is_transport_stream: false,
        generation: stream.spec.session_generation.unwrap_or(0),
    };
    Ok((session, tracks))
}

/// The range of the request, which all modes but LIVE require.
fn check_range(
    mode: PlaybackMode,
    selector: Option<&FragmentSelector>,
) -> Result<Option<FragmentRange>, ApiError> {
    if mode == PlaybackMode::Live {
        return Ok(None);
    }
    let range = selector.map(FragmentSelector::range).transpose()?.flatten();
    let range = range.ok_or_else(|| {
        invalid_argument(
            "A fragment selector with TimestampRange is required for ON_DEMAND and LIVE_REPLAY.",
        )
    })?;
    if mode == PlaybackMode::OnDemand && RANGE_MS_MAX < range.end_ms - range.start_ms {
        return Err(invalid_argument(
            "TimestampRange needs an EndTimestamp, at most 24 hours after StartTimestamp.",
        ));
    }
    Ok(Some(range))
}

/// The newest fragment for a live session. It waits for a producer that has just connected.
async fn newest(
    service: &VideoService,
    store: &FragmentStore,
) -> Result<Option<Indexed>, ApiError> {
    let newest = async || {
        let newest = store.newest().await.map_err(|error| read_error(&error))?;
        let oldest_ms = service.now().saturating_sub(LIVE_AGE_MAX).0;
        let end = |it: &Indexed| it.entry.server_ms + it.entry.length_ms;
        Ok(newest.filter(|it| oldest_ms <= end(it)))
    };
    let end = store.index.end_offset().await.map_err(|error| read_error(&error))?;
    match newest().await? {
        Some(found) => Ok(Some(found)),
        None => {
            store.index.wait_beyond(end, FIRST_WAIT_MAX).await;
            newest().await
        }
    }
}

/// The first fragment in a range.
async fn oldest(store: &FragmentStore, range: &FragmentRange) -> Result<Option<Indexed>, ApiError> {
    let selected = async {
        let from: Offset = store.offset_before(range.clock, range.start_ms).await?;
        store.select(range, from, 1).await
    };
    let (found, _) = selected.await.map_err(|error| read_error(&error))?;
    Ok(found.into_iter().next())
}
