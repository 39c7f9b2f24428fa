//! A *page* lists consecutive objects, as a [table](crate::table) of [`ObjectRef`]s.
//!
//! A page is never rewritten. New pages are small, and equal ones are merged, so a manifest has few pages, and an object is
//! listed at most five times.

use bytes::Bytes;

use crate::bucket::TierError;
use crate::download::Part;
use crate::folder::Folder;
use crate::manifest::Manifest;
use crate::object_ref::ObjectRef;
use crate::table::Table;

pub(crate) type Page = Table<ObjectRef>;

impl Part {
    pub(crate) fn of_page(page: &ObjectRef) -> Part {
        let range = 0..Page::encoded_bytes(page.rows);
        Part { name: page.page_name(), range, table: Some((0, page.checksum)) }
    }
}

impl Folder {
    /// Returns the page that is due with a new object, if one is.
    pub(crate) async fn next_page(
        &self,
        manifest: &Manifest,
        object: ObjectRef,
    ) -> Result<Option<(ObjectRef, Bytes)>, TierError> {
        let limits = self.tiering().limits;
        let mut objects = [&manifest.objects[..], &[object]].concat();
        if objects.len() < limits.page_objects_min {
            return Ok(None);
        }
        let mut pages = &manifest.pages[..];
        while objects.len() < limits.page_objects_max as usize
            && let Some(at) = pages.len().checked_sub(limits.merged_pages - 1)
            && pages[at..].iter().all(|page| page.rows as usize == objects.len())
        {
            match self.objects_of(&pages[at..]).await {
                Ok(earlier) => drop(objects.splice(..0, earlier)),
                // New records must not wait for a repair. Readers report the page, unless it has just expired.
                Err(TierError::Missing(_) | TierError::Damaged(_)) => break,
                Err(error) => return Err(error),
            }
            pages = &pages[..at];
        }
        Ok(Some(encode(objects, object)))
    }

    async fn objects_of(&self, pages: &[ObjectRef]) -> Result<Vec<ObjectRef>, TierError> {
        let mut objects = Vec::new();
        for page in pages {
            objects.extend(self.read_page(page).await?.rows_from(0));
        }
        Ok(objects)
    }

    /// Reads a page without the cache, and so without the short time limit of readers.
    pub(crate) async fn read_page(&self, page: &ObjectRef) -> Result<Page, TierError> {
        Ok(Page::new(&self.clone().get_verified(Part::of_page(page)).await?))
    }
}

pub(crate) fn encode(objects: Vec<ObjectRef>, last: ObjectRef) -> (ObjectRef, Bytes) {
    let ObjectRef { first, first_timestamp, .. } = objects[0];
    let (bytes, mut encoded) = (objects.iter().map(|object| object.bytes).sum(), Vec::new());
    let (rows, checksum) = Page::encode(objects, &mut encoded);
    (ObjectRef { first, first_timestamp, bytes, rows, checksum, ..last }, encoded.into())
}
