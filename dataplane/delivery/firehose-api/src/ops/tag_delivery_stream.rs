//! TagDeliveryStream. It adds tags and replaces the values of existing keys.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Counted, Nested, shapes};
use aws_service::{Body, Permission};
use resource_catalog::DeliveryStream;

use super::tags::{self, Tags};
use super::{Empty, checked_name};
use crate::service::FirehoseService;
use crate::target::{Call, DeliveryStreamTarget, stream_target};
use crate::texts::NAME;

shapes! {
    Request {
        DeliveryStreamName: String, Always, NAME;
        Tags: Vec<tags::Tag>, Always, Counted(1..=tags::MAX, Nested);
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(DeliveryStreamTarget, Tags), ApiError> {
    let request: Request = call.decode()?;
    let name = checked_name(&request, request.DeliveryStreamName.as_ref())?;
    let added = tags::to_map(request.Tags.as_deref().unwrap_or_default())?;
    Ok((stream_target(call, name), added))
}

pub(crate) async fn run(
    service: &FirehoseService,
    stream: Arc<DeliveryStream>,
    added: Tags,
) -> Result<Body<Empty>, ApiError> {
    let change = service.change_active(&stream.name, |stream| {
        let before = stream.spec.tags.clone();
        stream.spec.tags.extend(added.clone());
        tags::check_count(stream.spec.tags.len())?;
        Ok(stream.spec.tags != before)
    });
    change.await?;
    Ok(Body(Empty {}))
}
