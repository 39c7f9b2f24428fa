//! The video streams that operations use, for authorization.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{
    AdditionalPermission, Identity, Permission, ResourceTarget, ResourceType, Target,
    invalid_argument,
};
use model::{StreamName, UnixMillis};
use resource_catalog::VideoStream;

use crate::errors::VIDEO_STREAM;
use crate::service::VideoService;

pub(crate) type Call<'a> = aws_service::Call<'a, VideoService>;

pub(crate) type VideoTarget = ResourceTarget<Arc<VideoStream>>;

pub const VIDEO_STREAMS: ResourceType = ResourceType {
    has_time_in_arn: true,
    ..ResourceType::new(VIDEO_STREAM.0, "videostreams", "kinesisvideo", "stream")
};

pub(crate) fn arn(identity: &Identity, stream: &VideoStream) -> String {
    identity.arn("kinesisvideo", stream.arn_resource())
}

/// The video stream that a request names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StreamReference {
    pub(crate) name: StreamName,
    /// From the ARN.
    created_ms: Option<u64>,
}

impl StreamReference {
    /// Parses the members of a request. One of them is required.
    pub(crate) fn parse(
        name: Option<&str>,
        arn: Option<&str>,
    ) -> Result<StreamReference, ApiError> {
        if let Some(arn) = arn {
            return StreamReference::of_arn(arn).ok_or_else(|| {
                invalid_argument(format!("{arn} is not the ARN of a video stream."))
            });
        }
        let name = name.ok_or_else(|| invalid_argument("StreamName or StreamARN is required."))?;
        let name =
            name.parse().map_err(|error| invalid_argument(format!("StreamName: {error}")))?;
        Ok(StreamReference { name, created_ms: None })
    }

    fn of_arn(arn: &str) -> Option<StreamReference> {
        let (_, resource) = arn.split_once(":stream/")?;
        let (name, created) = resource.split_once('/')?;
        Some(StreamReference { name: name.parse().ok()?, created_ms: Some(created.parse().ok()?) })
    }
}

/// An existing video stream.
pub(crate) fn video_target(service: &VideoService, reference: StreamReference) -> VideoTarget {
    let stream = service.catalog().get(&reference.name);
    let requested = reference.created_ms.map(UnixMillis);
    VIDEO_STREAMS.existing(reference.name, stream).created(|it| it.created, requested)
}

/// For a change that sends images or tags of the video elsewhere. The caller must be allowed to read the media.
pub(crate) fn redirected(target: VideoTarget) -> VideoTarget {
    let read = AdditionalPermission {
        action: "kinesisvideo:GetMedia",
        permission: Permission::new("get").on("media"),
        resource_type: VIDEO_STREAMS,
        name: target.name().cloned(),
    };
    target.requiring([read])
}
