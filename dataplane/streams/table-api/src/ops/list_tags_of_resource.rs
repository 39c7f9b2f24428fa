//! ListTagsOfResource.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, shapes};
use aws_service::{Body, Permission};
use resource_catalog::LeaseTable;
use serde_json::{Value, json};

use crate::service::{Call, TableService, TableTarget};

pub(super) const PERMISSION: Permission = Permission::new("get").on("tags");

shapes! {
    ListTagsOfResourceInput {
        ResourceArn: String, Always, Anything;
    }
}

pub(super) fn check(call: &Call<'_>) -> Result<(TableTarget, ListTagsOfResourceInput), ApiError> {
    let input: ListTagsOfResourceInput = call.checked()?;
    Ok((call.service.target(input.ResourceArn.as_deref())?, input))
}

pub(super) async fn run(
    _: &TableService,
    table: Arc<LeaseTable>,
    _: ListTagsOfResourceInput,
) -> Result<Body<Value>, ApiError> {
    let tags: Value =
        table.spec.tags.iter().map(|(key, value)| json!({"Key": key, "Value": value})).collect();
    Ok(Body(json!({"Tags": tags})))
}
