//! The resources of TagResource, UntagResource and ListTagsForResource: video streams and signaling channels.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{ChangeTags, ResourceTarget, TagsChanged};
use resource_catalog::{SignalingChannel, VideoStream};

use super::tags::Tags;
use super::{channels, reference};
use crate::service::VideoService;
use crate::target::Call;

pub(crate) type Tagged = Arc<dyn aws_service::Tagged<VideoService>>;
pub(crate) type TaggedTarget = ResourceTarget<Tagged>;

pub(super) fn tagged_target(
    call: &Call<'_>,
    arn: Option<&String>,
) -> Result<TaggedTarget, ApiError> {
    Ok(match arn.is_some_and(|arn| arn.contains(":channel/")) {
        true => channels::channel(call, arn)?.map(|it| it as Tagged),
        false => reference(call, None, arn)?.map(|it| it as Tagged),
    })
}

impl aws_service::Tagged<VideoService> for VideoStream {
    fn tags(&self) -> &Tags {
        &self.tags
    }

    fn change_tags<'a>(
        &'a self,
        service: &'a VideoService,
        change: ChangeTags<'a>,
    ) -> TagsChanged<'a> {
        let change = move |stream: &mut VideoStream| change(&mut stream.tags).map(|()| true);
        Box::pin(async move { service.change_without_version(&self.name, change).await.map(drop) })
    }
}

impl aws_service::Tagged<VideoService> for SignalingChannel {
    fn tags(&self) -> &Tags {
        &self.tags
    }

    fn change_tags<'a>(
        &'a self,
        service: &'a VideoService,
        change: ChangeTags<'a>,
    ) -> TagsChanged<'a> {
        let change = move |it: &mut SignalingChannel| change(&mut it.tags).map(|()| true);
        Box::pin(async move {
            let signaling = service.signaling()?;
            let (catalog, identity) = (&*signaling.options.channels, service.identity());
            signaling.changes.change(catalog, identity, &self.name, change).await.map(drop)
        })
    }
}
