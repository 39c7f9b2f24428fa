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
use serde_json::{Value, json};
use video_api::VIDEO_STREAMS;
use video_store::Indexed;

use super::{Call, InspectionService, Link, named};

const WAIT_MAX: Duration = Duration::from_secs(3);

pub(super) const PERMISSION: Permission = Permission::new("get");

pub(super) fn check(call: &Call<'_>) -> Result<(ResourceTarget<Arc<VideoStream>>, ()), ApiError> {
    Ok((named(call, VIDEO_STREAMS, &*call.service.catalogs.video_streams)?, ()))
}

pub(super) async fn run(
    service: &InspectionService,
    stream: Arc<VideoStream>,
    (): (),
) -> Result<Body<Value>, ApiError> {
    let newest = tokio::time::timeout(WAIT_MAX, newest(service, &stream)).await;
    let newest = newest.unwrap_or_else(|_| Err("its storage does not respond".to_owned()));
    let unreadable = newest.as_ref().err().map(|why| format!("the media cannot be read: {why}"));
    let progress = (service.video_progress)(&stream).unwrap_or_default();
    let spec = &stream.spec;
    Ok(Body(json!({
        "ErrorMessage": unreadable.or(progress.last_error),
        "Inputs": Vec::from_iter(spec.ingest.iter().map(|it| Link::of_url("rtsp", &it.rtsp.url))),
        "Outputs": outputs(spec),
        "RetentionHours": stream.retention_hours(),
        "Timestamp": Timestamp(service.clock.now()),
        "LastFragment": newest.ok().flatten().map(|Indexed { entry, .. }| json!({
            "ServerTimestamp": Timestamp(UnixMillis(entry.server_ms)),
            "Milliseconds": entry.length_ms,
            "Bytes": entry.bytes,
        })),
        "BehindSeconds": progress.behind_seconds,
        "LeftOut": progress.left_out,
        "Detectors": Vec::from_iter(spec.detectors.iter().flatten().map(detector)),
    })))
}

async fn newest(
    service: &InspectionService,
    stream: &VideoStream,
) -> Result<Option<Indexed>, String> {
    let store = service.video.fragments(stream).map_err(|error| error.to_string())?;
    // The end that a gateway has heard of can be old.
    let end = store.index.offset_at(UnixMillis(u64::MAX)).await;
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

fn detector(detector: &Detector) -> Value {
    let point = |point: &Point| [point.x_percent, point.y_percent];
    let zones = detector.zones.iter().flatten().map(|zone| {
        let points = Vec::from_iter(zone.polygon.iter().map(point));
        json!({"Name": zone.name, "Points": points, "IsMask": zone.exclude.unwrap_or(false)})
    });
    let lines = detector.lines.iter().flatten();
    let lines =
        lines.map(|it| json!({"Name": it.name, "Points": [point(&it.start), point(&it.end)]}));
    json!({"Name": detector.name, "Zones": Vec::from_iter(zones), "Lines": Vec::from_iter(lines)})
}
