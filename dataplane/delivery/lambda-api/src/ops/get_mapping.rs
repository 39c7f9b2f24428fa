//! GetEventSourceMapping.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Body, Permission};
use resource_catalog::DeliveryStream;

use crate::description::MappingDescription;
use crate::service::{Call, LambdaService, MappingTarget};

pub(crate) const PERMISSION: Permission = Permission::new("get");

pub(crate) fn check(call: &Call<'_>) -> Result<(MappingTarget, ()), ApiError> {
    Ok((call.service.target(call.parameter("UUID"))?, ()))
}

pub(crate) async fn run(
    service: &LambdaService,
    mapping: Arc<DeliveryStream>,
    (): (),
) -> Result<Body<MappingDescription>, ApiError> {
    Ok(Body(MappingDescription::of(&mapping, service)))
}
