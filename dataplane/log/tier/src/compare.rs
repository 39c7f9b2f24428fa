//! Compares a manifest with the listing of its folder. The bucket can lack objects of the manifest, or have later ones.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Buf;
use model::{Offset, UnixMillis};

use crate::bucket::{ListedObject, TierError};
use crate::download::Part;
use crate::folder::{Folder, KEYS_MAX};
use crate::manifest::{Change, Manifest};
use crate::object::Index;
use crate::object_ref::{ObjectName, ObjectRef};
use crate::page::{self, Page};
use crate::table::TRAILER_BYTES;

/// The result of [`Folder::verify`].
#[derive(Debug, PartialEq, Eq)]
pub struct Verification {
    /// The bucket has the records before this offset.
    pub end: Offset,
    /// The object or page that is missing or damaged at `end`.
    pub fault: Option<TierError>,
    /// The start of the first such object or page that the log can replace, because it has all its records.
    pub replaceable: Option<Offset>,
}

impl Folder {
    /// Checks that the bucket has the objects with these records of the log, by their names and sizes. The check can go
    /// beyond the range, whose start is that of the log. Objects from before `horizon` do not count.
    ///
    /// # Errors
    /// The bucket has failed.
    pub async fn verify(
        &self,
        manifest: &Manifest,
        records: Range<Offset>,
        horizon: UnixMillis,
    ) -> Result<Verification, TierError> {
        let end_of = |name: &str| ObjectName::parse(name).map(|it| it.end);
        // The object with the last record can end after the range.
        let parts = manifest.pages.iter().chain(&manifest.objects);
        let wanted = parts.filter(|it| it.first < records.end).map(|it| it.end).max();
        let is_enough = |name: &str| wanted < end_of(name);
        let listed = self.list_until(&ObjectName::after(records.start), is_enough).await?;
        let is_cut_short = KEYS_MAX <= listed.len();
        let end = if is_cut_short { wanted.unwrap_or(records.start) } else { manifest.end() };
        let sizes = BTreeMap::from_iter(listed.into_iter().map(|it| (it.name, it.bytes)));
        let counts = |it: &ObjectRef| {
            records.start < it.end && it.end <= end && horizon <= it.last_timestamp
        };
        let fault_of = |object: ObjectRef| {
            let name = object.object_name();
            match sizes.get(&name) {
                Some(bytes) if *bytes == object.bytes => None,
                Some(_) => Some((object.first, self.damaged(&name))),
                None => Some((object.first, TierError::Missing(self.url(&name)))),
            }
        };
        let mut faults = Vec::new();
        for page in manifest.pages.iter().filter(|it| counts(it)) {
            match self.read_page(page).await {
                Ok(rows) => faults.extend(rows.rows_from(0).filter(counts).filter_map(fault_of)),
                Err(error @ (TierError::Missing(_) | TierError::Damaged(_))) => {
                    faults.push((page.first, error))
                }
                Err(error) => return Err(error),
            }
        }
        faults.extend(manifest.objects.iter().copied().filter(counts).filter_map(fault_of));
        let is_local = |first: &Offset| records.start.max(manifest.start()) <= *first;
        let replaceable = faults.iter().map(|(first, _)| *first).find(is_local);
        let (first, fault) = faults.into_iter().next().unzip();
        Ok(Verification { end: first.unwrap_or(end), fault, replaceable })
    }

    /// Returns the change after which the records from `end` on are uploaded again. `end` is the start of an object.
    ///
    /// # Errors
    /// See [`TierError`]. The call can be repeated.
    pub async fn rewind(&self, manifest: &Manifest, end: Offset) -> Result<Change, TierError> {
        let mut page = None;
        if let Some(cut) = manifest.pages.iter().find(|it| it.first < end && end < it.end) {
            let rows = self.read_page(cut).await?;
            let kept = Vec::from_iter(rows.rows_from(0).take_while(|it| it.end <= end));
            if let Some(last) = kept.last().copied() {
                let (shorter, bytes) = page::encode(kept, last);
                self.put(&shorter.page_name(), bytes).await?;
                page = Some(shorter);
            }
        }
        Ok(Change::Rewind { after: manifest.end().0, end: end.0, page })
    }

    /// Adds the objects up to `end_max` that were uploaded after a manifest was stored. Returns the records between them that no intact
    /// object has, unless they are from before `horizon`.
    ///
    /// # Errors
    /// The bucket has failed.
    pub async fn add_later_objects(
        &self,
        manifest: &mut Manifest,
        end_max: Offset,
        horizon: UnixMillis,
    ) -> Result<Vec<Range<Offset>>, TierError> {
        let listed = self.list_until(&ObjectName::after(manifest.end()), |_| false).await?;
        let mut later =
            Vec::from_iter(listed.iter().filter_map(|it| Some((ObjectName::parse(&it.name)?, it))));
        later.retain(|(name, _)| name.end <= end_max);
        later.sort_by_key(|(name, _)| (Reverse(name.end), name.first, !name.is_page));
        let listed_end = later.first().map_or(manifest.end(), |(name, _)| name.end);
        // Former leaders leave objects that overlap. But each one begins where a committed one ends, so the chain is found
        // from its end.
        let (mut chain, mut reached) = (Vec::new(), listed_end);
        for (name, object) in later {
            if name.end <= reached {
                match self.describe(name, object).await {
                    Ok(part) => chain.push((part, name.is_page)),
                    Err(TierError::Missing(_) | TierError::Damaged(_)) => continue,
                    Err(error) => return Err(error),
                }
                reached = name.first;
            }
        }
        let mut missing = Vec::new();
        for (part, is_page) in chain.into_iter().rev() {
            if manifest.end() < part.first && horizon <= part.first_timestamp {
                missing.push(manifest.end()..part.first);
            }
            // If their page is missing, objects stay without one, and need a new one.
            let is_full = self.tiering().limits.page_objects_min <= manifest.objects.len();
            let loose =
                Vec::from_iter(manifest.objects.iter().copied().filter(|it| it.end <= part.first));
            if let Some(last) = loose.last().copied().filter(|_| is_page || is_full) {
                let (page, bytes) = page::encode(loose, last);
                self.put(&page.page_name(), bytes).await?;
                manifest.apply(&Change::Append {
                    after: manifest.end().0,
                    object: last,
                    page: Some(page),
                });
            }
            let (after, page) = (manifest.end().0, is_page.then_some(part));
            manifest.apply(&Change::Append { after, object: part, page });
        }
        missing.extend(Some(manifest.end()..listed_end).filter(|it| !it.is_empty()));
        Ok(missing)
    }

    /// Reads from an object or a page what the manifest needs to know about it.
    async fn describe(
        &self,
        parsed: ObjectName,
        listed: &ListedObject,
    ) -> Result<ObjectRef, TierError> {
        let ObjectName { first, end, checksum, is_page } = parsed;
        let (name, bytes) = (&listed.name, listed.bytes);
        let damaged = || self.damaged(name);
        let trailer = bytes.checked_sub(TRAILER_BYTES as u64).ok_or_else(damaged)?;
        let rows = self.get(name, trailer..bytes).await?.get_u32_le();
        let table_bytes =
            if is_page { Page::encoded_bytes(rows) } else { Index::encoded_bytes(rows) };
        let start = bytes.checked_sub(table_bytes).ok_or_else(damaged)?;
        let part = Part { name: name.clone(), range: start..bytes, table: Some((start, checksum)) };
        let table = self.clone().get_verified(part).await?;
        if is_page {
            let objects = Vec::from_iter(Page::new(&table).rows_from(0));
            let last = objects.last().copied().ok_or_else(damaged)?;
            return Ok(page::encode(objects, last).0);
        }
        let index = Index::new(&table);
        let (oldest, newest) = index.get(0).zip(index.rows_from(0).last()).ok_or_else(damaged)?;
        let batches = oldest.decode_bundle(&self.get(name, oldest.positions()).await?);
        let first_timestamp =
            batches.and_then(|it| Some(it.first()?.header().timestamp)).ok_or_else(damaged)?;
        let last_timestamp = newest.last_timestamp;
        Ok(ObjectRef { first, end, first_timestamp, last_timestamp, bytes, rows, checksum })
    }
}
