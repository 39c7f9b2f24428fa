//! GetHLSStreamingSessionURL.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, OneOf, Within, shapes};
use aws_service::{Body, Permission};
use resource_catalog::VideoStream;
use serde_json::{Value, json};
use video_store::SelectorClock;

use super::selector::FragmentSelector;
use super::sessions::{SessionRequest, start};
use super::{check_request, reference};
use crate::playback::{DiscontinuityMode, Renditions, Session};
use crate::service::VideoService;
use crate::target::{Call, VideoTarget};
use crate::texts::{ARN, NAME};

shapes! {
    Request {
        StreamName: String, Never, NAME;
        StreamARN: String, Never, ARN;
        PlaybackMode: String, Never, OneOf(&["LIVE", "LIVE_REPLAY", "ON_DEMAND"]);
        HLSFragmentSelector: FragmentSelector, Never, Nested;
        ContainerFormat: String, Never, OneOf(&["FRAGMENTED_MP4", "MPEG_TS"]);
        DiscontinuityMode: String, Never, OneOf(&["ALWAYS", "NEVER", "ON_DISCONTINUITY"]);
        DisplayFragmentTimestamp: String, Never, OneOf(&["ALWAYS", "NEVER"]);
        Expires: u64, Never, Within(300..=43_200);
        MaxMediaPlaylistFragmentResults: u64, Never, Within(1..=5_000);
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("get").on("media");

pub(crate) fn check(call: &Call<'_>) -> Result<(VideoTarget, Request), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let target = reference(call, request.StreamName.as_ref(), request.StreamARN.as_ref())?;
    Ok((target, request))
}

pub(crate) async fn run(
    service: &VideoService,
    stream: Arc<VideoStream>,
    request: Request,
) -> Result<Body<Value>, ApiError> {
    let wanted = SessionRequest {
        mode: request.PlaybackMode.as_deref(),
        selector: request.HLSFragmentSelector.as_ref(),
        expires: request.Expires,
        count: request.MaxMediaPlaylistFragmentResults,
    };
    let (session, tracks) = start(service, &stream, wanted).await?;
    Renditions::of(&stream, &tracks)?;
    let is_transport_stream = request.ContainerFormat.as_deref() == Some("MPEG_TS");
    let session = Session { is_transport_stream, ..session };
    let has_parts = session.can_have_parts() && stream.partial_segment_ms().is_some();
    let session = Session {
        discontinuities: match (request.DiscontinuityMode.as_deref(), session.clock) {
            (None, _) if has_parts => DiscontinuityMode::OnDiscontinuity,
            (Some("ALWAYS"), _) | (None, SelectorClock::Server) => DiscontinuityMode::Always,
            (Some("ON_DISCONTINUITY"), _) => DiscontinuityMode::OnDiscontinuity,
            _ => DiscontinuityMode::Never,
        },
        // hls.js needs timestamps to align audio with video if a playlist changes during its start.
        has_times: request.DisplayFragmentTimestamp.map_or(has_parts, |shown| shown == "ALWAYS"),
        ..session
    };
    let url = format!(
        "{}/hls/v1/getHLSMasterPlaylist.m3u8?SessionToken={}",
        (service.options.endpoint)(),
        service.issue_token(&stream, &session)
    );
    Ok(Body(json!({"HLSStreamingSessionURL": url})))
}
