//! StopDeliveryStreamEncryption. Existing records stay encrypted and readable.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::shapes;
use aws_service::{Body, Permission};
use resource_catalog::DeliveryStream;

use super::{Empty, checked_name};
use crate::service::FirehoseService;
use crate::sse;
use crate::target::{Call, DeliveryStreamTarget, stream_target};
use crate::texts::NAME;

shapes! {
    Request {
        DeliveryStreamName: String, Always, NAME;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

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
    let change = service.change_active(&stream.name, |stream| {
        sse::check_direct_put(stream)?;
        if stream.spec.encryption.take().is_none() {
            return Ok(false);
        }
        stream.updated = Some(service.now());
        Ok(true)
    });
    change.await?;
    Ok(Body(Empty {}))
}
