//! GetDASHStreamingSessionURL.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, OneOf, Within, shapes};
use aws_service::{Body, Permission};
use resource_catalog::VideoStream;
use serde_json::{Value, json};

use super::selector::FragmentSelector;
use super::sessions::{SessionRequest, start};
use super::{check_request, reference};
use crate::playback::{Renditions, Session};
use crate::service::VideoService;
use crate::target::{Call, VideoTarget};
use crate::texts::{ARN, NAME};

shapes! {
    Request {
        StreamName: String, Never, NAME;
        StreamARN: String, Never, ARN;
        PlaybackMode: String, Never, OneOf(&["LIVE", "LIVE_REPLAY", "ON_DEMAND"]);
        DASHFragmentSelector: FragmentSelector, Never, Nested;
        DisplayFragmentTimestamp: String, Never, OneOf(&["ALWAYS", "NEVER"]);
        DisplayFragmentNumber: String, Never, OneOf(&["ALWAYS", "NEVER"]);
        Expires: u64, Never, Within(300..=43_200);
        MaxManifestFragmentResults: u64, Never, Within(1..=5_000);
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
        selector: request.DASHFragmentSelector.as_ref(),
        expires: request.Expires,
        count: request.MaxManifestFragmentResults,
    };
    let (session, tracks) = start(service, &stream, wanted).await?;
    Renditions::of(&stream, &tracks)?;
    let session = Session {
        has_times: request.DisplayFragmentTimestamp.as_deref() == Some("ALWAYS"),
        has_numbers: request.DisplayFragmentNumber.as_deref() == Some("ALWAYS"),
        ..session
    };
    let url = format!(
        "{}/dash/v1/getDASHManifest.mpd?SessionToken={}",
        (service.options.endpoint)(),
        service.issue_token(&stream, &session)
    );
    Ok(Body(json!({"DASHStreamingSessionURL": url})))
}
