//! Access to items for other parts of Leat, which check the permissions themselves.

use std::sync::Arc;

use aws_protocol::ApiError;
use resource_catalog::{LeaseTable, TableCatalog};
use table_items::Item;
use table_store::ItemEdit;

use crate::errors::storage_error;
use crate::keys::KeySchema;
use crate::service::TableService;
use crate::stored_item::{decode, encode};

impl TableService {
    #[must_use]
    pub fn catalog(&self) -> &Arc<TableCatalog> {
        &self.options.catalog
    }

    /// Parses all items, as they are at one moment.
    ///
    /// # Errors
    /// The table is unavailable.
    pub async fn parse_items<T: Send + 'static>(
        &self,
        table: &LeaseTable,
        parse: fn(&Item) -> Option<T>,
    ) -> Result<Vec<T>, ApiError> {
        self.read(table, move |items| {
            items.all().filter_map(|(_, stored)| parse(&decode(stored))).collect()
        })
        .await
    }

    /// Replaces an item atomically, unless `replace` fails. An empty item stands for a missing one, before and after.
    ///
    /// # Errors
    /// The error of `replace`; or the key is invalid, or the table is unavailable or full.
    pub async fn replace_item(
        &self,
        table: &LeaseTable,
        key: &Item,
        replace: impl Fn(Item) -> Result<Item, ApiError> + Send + Sync + 'static,
    ) -> Result<(), ApiError> {
        let key = KeySchema::of_table(&table.spec).encode_exact(key)?;
        let written =
            self.options.runtime.store.write(self.open(table).await?, key, move |stored| {
                match replace(stored.map(decode).unwrap_or_default()) {
                    Ok(item) if item.is_empty() => (ItemEdit::Delete, Ok(())),
                    Ok(item) => (ItemEdit::Put(encode(&item)), Ok(())),
                    Err(error) => (ItemEdit::Keep, Err(error)),
                }
            });
        written.await.map_err(|error| storage_error(table, &error))?
    }
}
