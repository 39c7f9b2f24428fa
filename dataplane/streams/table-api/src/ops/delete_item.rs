//! DeleteItem.

use aws_protocol::ApiError;
use aws_service::Permission;

use crate::expressions::required_item;
pub(super) use crate::item_write::run;
use crate::item_write::{self, ItemChange, ItemWrite};
use crate::service::{Call, TableTarget};

pub(super) const PERMISSION: Permission = Permission::new("delete").on("items");

pub(super) fn check(call: &Call<'_>) -> Result<(TableTarget, ItemWrite), ApiError> {
    item_write::check(call, |input, _| {
        Ok(ItemChange::Delete { key: required_item("Key", input.key.take())? })
    })
}
