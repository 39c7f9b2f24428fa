//! Deletes the items whose time to live has passed. Requests start the work, so a table that nobody uses costs nothing.

use std::collections::HashSet;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::future::try_join_all;
use model::UnixMillis;
use shard::ShardKey;
use table_items::{AttributeValue, Number};
use table_store::{ItemEdit, TableError, TableStore};

use crate::stored_item::decode;

const SWEEP_PAUSE: Duration = Duration::from_secs(10);
const CONCURRENT_DELETIONS: usize = 256;
/// As on AWS, older times are ignored, such as a 0 for "never".
const AGE_MAX: Duration = Duration::from_hours(5 * 365 * 24);

/// The tables with a sweep in progress, or in the pause after one.
#[derive(Clone, Default)]
pub(crate) struct ItemExpiry(Arc<Mutex<HashSet<ShardKey>>>);

impl ItemExpiry {
    pub(crate) fn sweep_if_due(
        &self,
        store: &TableStore,
        table: ShardKey,
        attribute: &str,
        now: UnixMillis,
    ) {
        if !self.tables().insert(table) {
            return;
        }
        let (expiry, store, attribute) = (self.clone(), store.clone(), attribute.to_owned());
        let expired = now.saturating_sub(AGE_MAX).as_seconds().into()..now.as_seconds().into();
        tokio::spawn(async move {
            if let Err(error) = sweep(&store, table, attribute, expired).await {
                tracing::warn!(%error, "deleting the expired items of a lease table failed, will retry");
            }
            tokio::time::sleep(SWEEP_PAUSE).await;
            expiry.tables().remove(&table);
        });
    }

    fn tables(&self) -> MutexGuard<'_, HashSet<ShardKey>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn sweep(
    store: &TableStore,
    table: ShardKey,
    attribute: String,
    expired: Range<Number>,
) -> Result<(), TableError> {
    let is_expired = move |stored: &[u8]| matches!(decode(stored).get(&attribute), Some(AttributeValue::Number(time)) if expired.contains(time));
    let is_still_expired = is_expired.clone();
    let delete = move |stored: Option<&[u8]>| {
        (if stored.is_some_and(&is_still_expired) { ItemEdit::Delete } else { ItemEdit::Keep }, ())
    };
    let keys = store.read(table, move |items| {
        Vec::from_iter(
            items.all().filter(|(_, stored)| is_expired(stored)).map(|(key, _)| key.to_vec()),
        )
    });
    for keys in keys.await?.chunks(CONCURRENT_DELETIONS) {
        try_join_all(keys.iter().map(|key| store.write(table, key.clone(), delete.clone())))
            .await?;
    }
    Ok(())
}
