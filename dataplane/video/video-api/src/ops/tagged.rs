//! The resources of TagResource, UntagResource and ListTagsForResource: video streams and signaling channels.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Identity, Target};
use model::StreamName;
use resource_catalog::{SignalingChannel, VideoStream};

use super::tags::Tags;
use super::{channels, reference};
use crate::service::VideoService;
use crate::signaling::target::ChannelTarget;
use crate::target::{Call, VideoTarget};

pub(crate) enum TaggedTarget {
    Stream(VideoTarget),
    Channel(ChannelTarget),
}

pub(crate) enum Tagged {
    Stream(Arc<VideoStream>),
    Channel(Arc<SignalingChannel>),
}

impl TaggedTarget {
    pub(super) fn of_arn(call: &Call<'_>, arn: Option<&String>) -> Result<TaggedTarget, ApiError> {
        match arn.is_some_and(|arn| arn.contains(":channel/")) {
            true => channels::channel(call, arn).map(TaggedTarget::Channel),
            false => reference(call, None, arn).map(TaggedTarget::Stream),
        }
    }
}

impl Target for TaggedTarget {
    type Found = Tagged;

    fn arn(&self, identity: &Identity) -> String {
        match self {
            TaggedTarget::Stream(stream) => stream.arn(identity),
            TaggedTarget::Channel(channel) => channel.arn(identity),
        }
    }

    fn rbac_resource(&self) -> &'static str {
        match self {
            TaggedTarget::Stream(stream) => stream.rbac_resource(),
            TaggedTarget::Channel(channel) => channel.rbac_resource(),
        }
    }

    fn name(&self) -> Option<&StreamName> {
        match self {
            TaggedTarget::Stream(stream) => stream.name(),
            TaggedTarget::Channel(channel) => channel.name(),
        }
    }

    fn found(self, identity: &Identity) -> Result<Tagged, ApiError> {
        match self {
            TaggedTarget::Stream(stream) => stream.found(identity).map(Tagged::Stream),
            TaggedTarget::Channel(channel) => channel.found(identity).map(Tagged::Channel),
        }
    }
}

impl Tagged {
    pub(super) fn tags(&self) -> &Tags {
        match self {
            Tagged::Stream(stream) => &stream.tags,
            Tagged::Channel(channel) => &channel.tags,
        }
    }

    pub(super) async fn change_tags(
        &self,
        service: &VideoService,
        change: impl Fn(&mut Tags) -> Result<(), ApiError>,
    ) -> Result<(), ApiError> {
        match self {
            Tagged::Stream(stream) => {
                let change = |stream: &mut VideoStream| change(&mut stream.tags).map(|()| true);
                service.change_tags(&stream.name, change).await.map(drop)
            }
            Tagged::Channel(channel) => {
                let signaling = service.signaling()?;
                let (catalog, identity) = (&*signaling.options.channels, service.identity());
                let change =
                    |channel: &mut SignalingChannel| change(&mut channel.tags).map(|()| true);
                signaling.changes.change(catalog, identity, &channel.name, change).await.map(drop)
            }
        }
    }
}
