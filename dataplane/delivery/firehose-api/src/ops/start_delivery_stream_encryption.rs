//! StartDeliveryStreamEncryption. New records are encrypted on disk. A second call can change the key.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, shapes};
use aws_service::{Body, Permission};
use resource_catalog::DeliveryStream;

use super::{Empty, checked_name};
use crate::service::FirehoseService;
use crate::sse::{self, EncryptionInput};
use crate::target::{Call, DeliveryStreamTarget, stream_target};
use crate::texts::NAME;

shapes! {
    Request {
        DeliveryStreamName: String, Always, NAME;
        DeliveryStreamEncryptionConfigurationInput: EncryptionInput, Never, Nested;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(DeliveryStreamTarget, Request), ApiError> {
    let request: Request = call.decode()?;
    let name = checked_name(&request, request.DeliveryStreamName.as_ref())?;
    Ok((stream_target(call, name), request))
}

pub(crate) async fn run(
    service: &FirehoseService,
    stream: Arc<DeliveryStream>,
    request: Request,
) -> Result<Body<Empty>, ApiError> {
    let given = request.DeliveryStreamEncryptionConfigurationInput.as_ref();
    let change = service.change_active(&stream.name, |stream| {
        sse::check_direct_put(stream)?;
        let encryption = Some(sse::encryption(given, &service.options.has_key)?);
        if stream.spec.encryption == encryption {
            return Ok(false);
        }
        stream.spec.encryption = encryption;
        stream.updated = Some(service.now());
        Ok(true)
    });
    change.await?;
    Ok(Body(Empty {}))
}
