//! DeleteDeliveryStream. It marks the delivery stream. The reconciler, on Kubernetes the operator, deletes it with its
//! records.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, shapes};
use aws_service::{Body, Permission};
use resource_catalog::{DeliveryPhase, DeliveryStream};

use super::{Empty, checked_name};
use crate::errors::{FIREHOSE, status};
use crate::service::FirehoseService;
use crate::target::{Call, DeliveryStreamTarget, stream_target};
use crate::texts::NAME;

shapes! {
    Request {
        DeliveryStreamName: String, Always, NAME;
        // On AWS, a KMS grant can prevent the deletion. Leat has no grants, so the member has no effect.
        AllowForceDelete: bool, Never, Anything;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("delete");

pub(crate) fn check(call: &Call<'_>) -> Result<(DeliveryStreamTarget, ()), ApiError> {
    let request: Request = call.decode()?;
    let name = checked_name(&request, request.DeliveryStreamName.as_ref())?;
    Ok((stream_target(call, name), ()))
}

pub(crate) async fn run(
    service: &FirehoseService,
    stream: Arc<DeliveryStream>,
    _: (),
) -> Result<Body<Empty>, ApiError> {
    let change = service.change(&stream.name, |stream| match stream.phase {
        phase @ DeliveryPhase::Creating => {
            Err(FIREHOSE.not_active(&stream.name, status(phase), service.identity()))
        }
        DeliveryPhase::Deleting => Ok(false),
        DeliveryPhase::Active => {
            stream.phase = DeliveryPhase::Deleting;
            Ok(true)
        }
    });
    change.await?;
    Ok(Body(Empty {}))
}
