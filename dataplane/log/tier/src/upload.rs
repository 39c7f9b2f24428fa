//! Writes an object, and a page if one is due.

use tokio::sync::OwnedSemaphorePermit;

use crate::bucket::TierError;
use crate::folder::Folder;
use crate::manifest::{Change, Manifest, PAGES_MAX};
use crate::object::ObjectBuilder;

impl Folder {
    /// Waits for the memory to build an object. While the bucket fails, its shards take none, which others need.
    ///
    /// # Errors
    /// The bucket still fails.
    pub async fn reserve_upload(self, bytes: usize) -> Result<OwnedSemaphorePermit, TierError> {
        let memory = self.tiering().reserve_upload_memory(bytes).await;
        if !self.is_failing() {
            return Ok(memory);
        }
        drop(memory);
        self.list("", 1).await?;
        Ok(self.tiering().reserve_upload_memory(bytes).await)
    }

    /// Stores the object that follows those of `manifest`. Returns the change that makes it count, or `None` if the object is
    /// empty.
    ///
    /// # Errors
    /// See [`TierError`]. An object that was stored nevertheless is deleted when its records expire.
    pub async fn upload(
        &self,
        manifest: &Manifest,
        object: ObjectBuilder,
    ) -> Result<Option<Change>, TierError> {
        let Some((object, bytes)) = object.finish() else { return Ok(None) };
        let page = self.next_page(manifest, object).await?;
        if page.is_some() && PAGES_MAX <= manifest.pages.len() {
            return Err(TierError::TooManyObjects);
        }
        self.put(&object.object_name(), bytes).await?;
        if let Some((page, bytes)) = &page {
            self.put(&page.page_name(), bytes.clone()).await?;
        }
        let (after, page) = (manifest.end().0, page.map(|(page, _)| page));
        Ok(Some(Change::Append { after, object, page }))
    }
}
