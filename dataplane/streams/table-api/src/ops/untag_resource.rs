//! UntagResource.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Counted, TextRule, shapes};
use aws_service::Permission;
use resource_catalog::LeaseTable;

use crate::service::{Call, TableService, TableTarget};

pub(super) const PERMISSION: Permission = Permission::new("update").on("tags");

shapes! {
    UntagResourceInput {
        ResourceArn: String, Always, Anything;
        TagKeys: Vec<String>, Always, Counted(1..=50, TextRule::any(1, 128));
    }
}

pub(super) fn check(call: &Call<'_>) -> Result<(TableTarget, UntagResourceInput), ApiError> {
    let input: UntagResourceInput = call.checked()?;
    Ok((call.service.target(input.ResourceArn.as_deref())?, input))
}

pub(super) async fn run(
    service: &TableService,
    table: Arc<LeaseTable>,
    input: UntagResourceInput,
) -> Result<(), ApiError> {
    let keys = input.TagKeys.unwrap_or_default();
    let changed = service.change(&table, |table| {
        table.spec.tags.retain(|key, _| !keys.contains(key));
        Ok(())
    });
    changed.await.map(drop)
}
