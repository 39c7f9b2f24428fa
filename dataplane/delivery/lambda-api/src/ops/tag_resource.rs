//! TagResource. It adds tags and replaces the values of existing keys.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::Checks;
use aws_service::Permission;
use resource_catalog::DeliveryStream;

use crate::service::{Call, LambdaService, MappingTarget, checked};
use crate::tags::{self, TagMap};

pub(crate) const PERMISSION: Permission = Permission::new("update").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(MappingTarget, TagMap), ApiError> {
    Ok((tags::target(call)?, checked(call, Checks::of_configuration())?))
}

pub(crate) async fn run(
    service: &LambdaService,
    found: Arc<DeliveryStream>,
    added: TagMap,
) -> Result<(), ApiError> {
    service.change(&found, |mapping| added.add_to(&mut mapping.spec.tags)).await.map(drop)
}
