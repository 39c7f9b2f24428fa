//! PutItem.

use aws_protocol::ApiError;
use aws_service::Permission;
use table_items::check_item;

use crate::errors::invalid;
use crate::expressions::required_item;
pub(super) use crate::item_write::run;
use crate::item_write::{self, ItemChange, ItemWrite};
use crate::service::{Call, TableTarget};

pub(super) const PERMISSION: Permission = Permission::new("update").on("items");

pub(super) fn check(call: &Call<'_>) -> Result<(TableTarget, ItemWrite), ApiError> {
    item_write::check(call, |input, _| {
        let item = required_item("Item", input.item.take())?;
        check_item(&item).map_err(invalid)?;
        Ok(ItemChange::Put(item))
    })
}
