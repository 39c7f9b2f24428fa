//! ListTags.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Body, Permission};
use resource_catalog::DeliveryStream;

use crate::service::{Call, LambdaService, MappingTarget};
use crate::tags::{self, TagMap};

pub(crate) const PERMISSION: Permission = Permission::new("get").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(MappingTarget, ()), ApiError> {
    Ok((tags::target(call)?, ()))
}

pub(crate) async fn run(
    _: &LambdaService,
    mapping: Arc<DeliveryStream>,
    (): (),
) -> Result<Body<TagMap>, ApiError> {
    Ok(Body(TagMap { Tags: Some(mapping.spec.tags.clone()) }))
}
