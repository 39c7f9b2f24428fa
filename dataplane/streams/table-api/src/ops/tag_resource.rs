//! TagResource.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Counted, Nested, shapes};
use aws_service::Permission;
use resource_catalog::LeaseTable;

use crate::definition::{TableTag, add_tags};
use crate::service::{Call, TableService, TableTarget};

pub(super) const PERMISSION: Permission = Permission::new("update").on("tags");

shapes! {
    TagResourceInput {
        ResourceArn: String, Always, Anything;
        Tags: Vec<TableTag>, Always, Counted(1..=50, Nested);
    }
}

pub(super) fn check(call: &Call<'_>) -> Result<(TableTarget, TagResourceInput), ApiError> {
    let input: TagResourceInput = call.checked()?;
    Ok((call.service.target(input.ResourceArn.as_deref())?, input))
}

pub(super) async fn run(
    service: &TableService,
    table: Arc<LeaseTable>,
    input: TagResourceInput,
) -> Result<(), ApiError> {
    let changed = service.change(&table, |table| {
        add_tags(table, input.Tags.as_deref());
        Ok(())
    });
    changed.await.map(drop)
}
