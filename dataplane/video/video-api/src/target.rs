//! The video streams that operations use, for authorization.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{
    AdditionalPermission, Identity, Permission, ResourceType, Target, invalid_argument,
};
use model::StreamName;
use resource_catalog::VideoStream;

use crate::errors::VIDEO_STREAM;
use crate::service::VideoService;

pub(crate) type Call<'a> = aws_service::Call<'a, VideoService>;

const RBAC_RESOURCE: &str = "videostreams";
const VIDEO_STREAM_TYPE: ResourceType =
    ResourceType { rbac: RBAC_RESOURCE, service: "kinesisvideo", prefix: "stream" };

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

/// For operations that do not name a video stream.
pub(crate) struct AllVideoStreams;

impl Target for AllVideoStreams {
    type Found = ();

    fn arn(&self, _: &Identity) -> String {
        "*".to_owned()
    }

    fn rbac_resource(&self) -> &'static str {
        RBAC_RESOURCE
    }

    fn name(&self) -> Option<&StreamName> {
        None
    }

    fn found(self, _: &Identity) -> Result<(), ApiError> {
        Ok(())
    }
}

/// An existing video stream.
pub(crate) struct VideoTarget {
    reference: StreamReference,
    stream: Option<Arc<VideoStream>>,
    additional: Vec<AdditionalPermission>,
}

impl VideoTarget {
    pub(crate) fn new(service: &VideoService, reference: StreamReference) -> VideoTarget {
        let stream = service.catalog().get(&reference.name);
        let is_same = |stream: &Arc<VideoStream>| {
            reference.created_ms.is_none_or(|created| created == stream.created.0)
        };
        VideoTarget { stream: stream.filter(is_same), reference, additional: Vec::new() }
    }

    /// For a change that sends images or tags of the video elsewhere. The caller must be allowed to read the media.
    pub(crate) fn require_reading(&mut self) {
        self.additional.push(AdditionalPermission {
            action: "kinesisvideo:GetMedia",
            permission: Permission::new("get").on("media"),
            resource_type: VIDEO_STREAM_TYPE,
            name: Some(self.reference.name.clone()),
        });
    }

    /// For a change after which the video stream writes to a Stream. The caller must be allowed to do so.
    pub(crate) fn require_writing(&mut self, stream: StreamName) {
        self.additional.push(AdditionalPermission::write_stream(Some(stream)));
    }
}

impl Target for VideoTarget {
    type Found = Arc<VideoStream>;

    fn arn(&self, identity: &Identity) -> String {
        match &self.stream {
            Some(stream) => arn(identity, stream),
            None => identity.arn("kinesisvideo", format_args!("stream/{}/*", self.reference.name)),
        }
    }

    fn rbac_resource(&self) -> &'static str {
        RBAC_RESOURCE
    }

    fn name(&self) -> Option<&StreamName> {
        Some(&self.reference.name)
    }

    fn additional_permissions(&self) -> Vec<AdditionalPermission> {
        self.additional.clone()
    }

    fn found(self, identity: &Identity) -> Result<Arc<VideoStream>, ApiError> {
        self.stream.ok_or_else(|| VIDEO_STREAM.not_found(&self.reference.name, identity))
    }
}

/// A video stream to create.
pub(crate) struct NewVideoStream(pub(crate) StreamName);

impl Target for NewVideoStream {
    type Found = StreamName;

    fn arn(&self, identity: &Identity) -> String {
        identity.arn("kinesisvideo", format_args!("stream/{}/*", self.0))
    }

    fn rbac_resource(&self) -> &'static str {
        RBAC_RESOURCE
    }

    fn name(&self) -> Option<&StreamName> {
        Some(&self.0)
    }

    fn found(self, _: &Identity) -> Result<StreamName, ApiError> {
        Ok(self.0)
    }
}
