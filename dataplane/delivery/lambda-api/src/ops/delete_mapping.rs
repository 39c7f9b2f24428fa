//! DeleteEventSourceMapping. It marks the delivery stream. The reconciler, on Kubernetes the operator, deletes it.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Body, Permission};
use resource_catalog::{DeliveryPhase, DeliveryStream};

pub(crate) use super::get_mapping::check;
use crate::description::MappingDescription;
use crate::service::LambdaService;

pub(crate) const PERMISSION: Permission = Permission::new("delete");

pub(crate) async fn run(
    service: &LambdaService,
    found: Arc<DeliveryStream>,
    (): (),
) -> Result<Body<MappingDescription>, ApiError> {
    let change = service.change(&found, |mapping| {
        mapping.phase = DeliveryPhase::Deleting;
        Ok(())
    });
    Ok(Body(MappingDescription::of(&*change.await?, service)))
}
