//! The resources that operations use, for authorization.

use std::sync::Arc;

use aws_service::{AdditionalPermission, Identity, ResourceTarget, ResourceType};
use model::StreamName;
use resource_catalog::DeliveryStream;

use crate::service::FirehoseService;

pub(crate) type Call<'a> = aws_service::Call<'a, FirehoseService>;

pub(crate) type DeliveryStreamTarget = ResourceTarget<Arc<DeliveryStream>>;

pub(crate) fn arn(identity: &Identity, name: &StreamName) -> String {
    ResourceType::DELIVERY_STREAM.arn(identity, name)
}

/// The existing delivery stream that a request names.
pub(crate) fn stream_target(call: &Call<'_>, name: StreamName) -> DeliveryStreamTarget {
    let stream = call.service.options.catalog.get(&name);
    ResourceType::DELIVERY_STREAM.existing(name, stream)
}

/// For a change that can send the records elsewhere. It requires the permission to read them.
pub(crate) fn redirected(target: DeliveryStreamTarget) -> DeliveryStreamTarget {
    let read = target.resource().map(|stream| match stream.is_direct_put() {
        true => AdditionalPermission::read_delivery_stream(Some(stream.name.clone())),
        false => AdditionalPermission::read_stream(stream.source()),
    });
    target.requiring(read)
}
