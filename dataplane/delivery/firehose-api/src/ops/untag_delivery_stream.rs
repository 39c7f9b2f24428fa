//! UntagDeliveryStream. It ignores keys that the delivery stream does not have.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Counted, shapes};
use aws_service::{Body, Permission};
use resource_catalog::DeliveryStream;

use super::{Empty, checked_name, tags};
use crate::service::FirehoseService;
use crate::target::{Call, DeliveryStreamTarget, stream_target};
use crate::texts::{NAME, TAG_KEY};

shapes! {
    Request {
        DeliveryStreamName: String, Always, NAME;
        TagKeys: Vec<String>, Always, Counted(1..=tags::MAX, &TAG_KEY);
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(DeliveryStreamTarget, Vec<String>), ApiError> {
    let request: Request = call.decode()?;
    let name = checked_name(&request, request.DeliveryStreamName.as_ref())?;
    Ok((stream_target(call, name), request.TagKeys.unwrap_or_default()))
}

pub(crate) async fn run(
    service: &FirehoseService,
    stream: Arc<DeliveryStream>,
    keys: Vec<String>,
) -> Result<Body<Empty>, ApiError> {
    let change = service.change_active(&stream.name, |stream| {
        let before = stream.spec.tags.len();
        stream.spec.tags.retain(|key, _| !keys.contains(key));
        Ok(stream.spec.tags.len() != before)
    });
    change.await?;
    Ok(Body(Empty {}))
}
