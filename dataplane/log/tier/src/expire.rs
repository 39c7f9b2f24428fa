//! Finds the objects whose records have all expired.

use model::UnixMillis;

use crate::bucket::TierError;
use crate::folder::Folder;
use crate::manifest::{Change, Manifest};

impl Folder {
    /// Returns the change that removes the objects without a record of `horizon` or later, if there are any.
    ///
    /// # Errors
    /// A page cannot be read.
    pub async fn find_expired(
        &self,
        manifest: &Manifest,
        horizon: UnixMillis,
    ) -> Result<Option<Change>, TierError> {
        // The gap of a repair can have an earlier time than the records before it, which must not expire with it.
        let parts = manifest.pages.iter().chain(&manifest.objects).copied();
        let mut newest = parts.take_while(|it| it.last_timestamp < horizon).last();
        let mut expired_bytes = 0;
        let first_kept = manifest.pages.iter().find(|page| horizon <= page.last_timestamp);
        if let Some(page) = first_kept.filter(|page| page.first_timestamp < horizon) {
            let page = self.read_page(page).await?;
            for object in page.rows_from(0).take_while(|it| it.last_timestamp < horizon) {
                (newest, expired_bytes) = (Some(object), expired_bytes + object.bytes);
            }
        }
        Ok(newest.filter(|it| manifest.start() < it.end).map(|it| Change::Expire {
            start: it.end.0,
            last_ms: it.last_timestamp.0,
            expired_bytes,
        }))
    }
}
