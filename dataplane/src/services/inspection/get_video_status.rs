//! GetVideoStatus: when a video stream last received media, what analyses it, and where the results go.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use aws_protocol::{ApiError, Timestamp};
use aws_service::{Body, Permission, ResourceTarget};
use model::{Offset, UnixMillis};
use resource_catalog::VideoStream;
use resources::pods::StreamRef;
use resources::video_stream::{Detector, Point, VideoStreamSpec};
use serde::Serialize;
use ts_rs::TS;
use video_api::VIDEO_STREAMS;
use video_store::Indexed;

use super::{Call, InspectionService, Link, named};

const WAIT_MAX: Duration = Duration::from_secs(3);

#[derive(Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub(super) struct VideoStatus {
    error_message: Option<String>,
    inputs: Vec<Link>,
    outputs: BTreeSet<Link>,
    retention_hours: u32,
    #[ts(type = "number")]
    timestamp: Timestamp,
    last_fragment: Option<LastFragment>,
    behind_seconds: u64,
    left_out: Vec<String>,
    #[ts(type = "number")]
    skipped_pictures: u64,
    detectors: Vec<DetectorShapes>,
}

#[derive(Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub(super) struct LastFragment {
    #[ts(type = "number")]
    server_timestamp: Timestamp,
    milliseconds: u64,
    bytes: u64,
}

#[derive(Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub(super) struct DetectorShapes {
    name: String,
    zones: Vec<Shape>,
    lines: Vec<Shape>,
}

#[derive(Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Shape {
    name: String,
    /// In percent of the width and the height of the picture.
    points: Vec<[u32; 2]>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[ts(optional)]
    is_mask: Option<bool>,
}

pub(super) const PERMISSION: Permission = Permission::new("get");

pub(super) fn check(call: &Call<'_>) -> Result<(ResourceTarget<Arc<VideoStream>>, ()), ApiError> {
    Ok((named(call, VIDEO_STREAMS, &*call.service.catalogs.video_streams)?, ()))
}

pub(super) async fn run(
    service: &InspectionService,
    stream: Arc<VideoStream>,
    (): (),
) -> Result<Body<VideoStatus>, ApiError> {
    let newest = tokio::time::timeout(WAIT_MAX, newest(service, &stream)).await;
    let newest = newest.unwrap_or_else(|_| Err("its storage does not respond".to_owned()));
    let unreadable = newest.as_ref().err().map(|why| format!("the media cannot be read: {why}"));
    let progress = (service.video_progress)(&stream).unwrap_or_default();
    let spec = &stream.spec;
    Ok(Body(VideoStatus {
        error_message: unreadable.or(progress.last_error),
        inputs: Vec::from_iter(spec.ingest.iter().map(|it| Link::of_url("rtsp", &it.rtsp.url))),
        outputs: outputs(spec),
        retention_hours: stream.retention_hours(),
        timestamp: Timestamp(service.clock.now()),
        last_fragment: newest.ok().flatten().map(|Indexed { entry, .. }| LastFragment {
            server_timestamp: Timestamp(UnixMillis(entry.server_ms)),
            milliseconds: entry.length_ms,
            bytes: entry.bytes,
        }),
        behind_seconds: progress.behind_seconds,
        skipped_pictures: progress.skipped_pictures,
        left_out: progress.left_out,
        detectors: Vec::from_iter(spec.detectors.iter().flatten().map(detector)),
    }))
}

async fn newest(
    service: &InspectionService,
    stream: &VideoStream,
) -> Result<Option<Indexed>, String> {
    let store = service.video.fragments(stream).map_err(|error| error.to_string())?;
    // The end that a gateway has heard of can be old.
    let end = store.index.end_offset().await;
    let last = Offset(end.map_err(|error| error.to_string())?.0.saturating_sub(1));
    store.entry_from(last).await.map_err(|error| error.to_string())
}

/// The receivers of detections, alerts and notifications.
fn outputs(spec: &VideoStreamSpec) -> BTreeSet<Link> {
    let (alerts, notifications) = (spec.alerts.iter().flatten(), spec.notifications.iter());
    let streams = spec.detectors.iter().flatten().map(|it| &it.stream);
    let streams = streams.chain(alerts.clone().map(|it| &it.stream));
    let streams = streams.chain(notifications.clone().map(|it| &it.stream)).flatten();
    let webhooks = alerts.map(|it| &it.webhook).chain(notifications.map(|it| &it.webhook));
    let streams = streams.map(|StreamRef { name }| Link::new("stream", name));
    streams.chain(webhooks.flatten().map(|it| Link::of_url("webhook", &it.url))).collect()
}

fn detector(detector: &Detector) -> DetectorShapes {
    let point = |point: &Point| [point.x_percent, point.y_percent];
    let zones = detector.zones.iter().flatten().map(|zone| {
        let points = Vec::from_iter(zone.polygon.iter().map(point));
        Shape { name: zone.name.clone(), points, is_mask: Some(zone.exclude.unwrap_or(false)) }
    });
    let lines = detector.lines.iter().flatten().map(|line| Shape {
        name: line.name.clone(),
        points: vec![point(&line.start), point(&line.end)],
        is_mask: None,
    });
    DetectorShapes { name: detector.name.clone(), zones: zones.collect(), lines: lines.collect() }
}
