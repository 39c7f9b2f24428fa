//! UntagResource.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::Permission;
use resource_catalog::DeliveryStream;

use crate::service::{Call, LambdaService, MappingTarget};
use crate::tags;

pub(crate) const PERMISSION: Permission = Permission::new("update").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(MappingTarget, Vec<String>), ApiError> {
    Ok((tags::target(call)?, call.body().parameters("tagKeys").map(str::to_owned).collect()))
}

pub(crate) async fn run(
    service: &LambdaService,
    found: Arc<DeliveryStream>,
    keys: Vec<String>,
) -> Result<(), ApiError> {
    let change = service.change(&found, |mapping| {
        mapping.spec.tags.retain(|key, _| !keys.contains(key));
        Ok(())
    });
    change.await.map(drop)
}
