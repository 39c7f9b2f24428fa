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

/// An object or a page of a manifest that the bucket lacks, or has with another size.
#[derive(Debug, PartialEq, Eq)]
pub struct MissingPart {
    pub records: Range<Offset>,
    pub last_timestamp: UnixMillis,
    pub error: TierError,
}

impl MissingPart {
    fn new(part: &ObjectRef, error: TierError) -> MissingPart {
        MissingPart { records: part.first..part.end, last_timestamp: part.last_timestamp, error }
    }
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
        let is_local = |first: &Offset| records.start.max(manifest.start()) <= *first;
        let (end, faults) = self.faults(manifest, records.clone(), horizon).await?;
        let replaceable = faults.iter().map(|it| it.records.start).find(is_local);
        let (first, fault) =
            faults.into_iter().next().map(|it| (it.records.start, it.error)).unzip();
        Ok(Verification { end: first.unwrap_or(end), fault, replaceable })
    }

    /// Checks a whole manifest as [`verify`](Self::verify) does, and returns all that is missing, in the order of the records.
    ///
    /// # Errors
    /// The bucket has failed.
    pub async fn missing_parts(
        &self,
        manifest: &Manifest,
        horizon: UnixMillis,
    ) -> Result<Vec<MissingPart>, TierError> {
        let (mut checked, mut missing) = (manifest.start(), Vec::new());
        // The listing of one page at a time fits into memory.
        for part in manifest.pages.iter().chain(&manifest.objects) {
            if checked < part.end {
                let (end, faults) = self.faults(manifest, checked..part.end, horizon).await?;
                checked = end;
                missing.extend(faults);
            }
        }
        Ok(missing)
    }

    /// Removes the missing objects from a manifest, so that readers skip their records. The objects of a missing page are
    /// found in the listing.
    ///
    /// # Errors
    /// The bucket has failed. The call can be repeated.
    pub async fn without_missing_parts(
        &self,
        manifest: &Manifest,
        horizon: UnixMillis,
    ) -> Result<Manifest, TierError> {
        let missing = self.missing_parts(manifest, horizon).await?;
        let is_intact = |part: &ObjectRef| {
            let next = missing.partition_point(|it| it.records.end <= part.first);
            missing.get(next).is_none_or(|it| part.end <= it.records.start)
        };
        let mut rest = manifest.clone();
        rest.objects.retain(is_intact);
        rest.pages.clear();
        for page in &manifest.pages {
            if is_intact(page) {
                rest.pages.push(*page);
                continue;
            }
            let kept = match self.read_page(page).await {
                Ok(rows) => Vec::from_iter(rows.rows_from(0).filter(is_intact)),
                Err(TierError::Missing(_) | TierError::Damaged(_)) => {
                    let is_object = |it: &ObjectName| !it.is_page;
                    let (chain, _) = self.listed_chain(page.first..page.end, is_object).await?;
                    Vec::from_iter(chain.into_iter().map(|(object, _)| object))
                }
                Err(error) => return Err(error),
            };
            rest.pages.extend(self.put_page(kept).await?);
        }
        Ok(rest)
    }

    /// Returns the end of the records that were checked, and what is missing of them.
    async fn faults(
        &self,
        manifest: &Manifest,
        records: Range<Offset>,
        horizon: UnixMillis,
    ) -> Result<(Offset, Vec<MissingPart>), TierError> {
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
            let error = match sizes.get(&name) {
                Some(bytes) if *bytes == object.bytes => return None,
                Some(_) => self.damaged(&name),
                None => TierError::Missing(self.url(&name)),
            };
            Some(MissingPart::new(&object, error))
        };
        let mut faults = Vec::new();
        for page in manifest.pages.iter().filter(|it| counts(it)) {
            match self.read_page(page).await {
                Ok(rows) => faults.extend(rows.rows_from(0).filter(counts).filter_map(fault_of)),
                Err(error @ (TierError::Missing(_) | TierError::Damaged(_))) => {
                    faults.push(MissingPart::new(page, error));
                }
                Err(error) => return Err(error),
            }
        }
        faults.extend(manifest.objects.iter().copied().filter(counts).filter_map(fault_of));
        Ok((end, faults))
    }

    /// Stores a page with these objects, if there are any.
    async fn put_page(&self, objects: Vec<ObjectRef>) -> Result<Option<ObjectRef>, TierError> {
        let Some(last) = objects.last().copied() else { return Ok(None) };
        let (page, bytes) = page::encode(objects, last);
        self.put(&page.page_name(), bytes).await?;
        Ok(Some(page))
    }

    /// Returns the change after which the records from `end` on are uploaded again. `end` is the start of an object.
    ///
    /// # Errors
    /// See [`TierError`]. The call can be repeated.
    pub async fn rewind(&self, manifest: &Manifest, end: Offset) -> Result<Change, TierError> {
        let mut page = None;
        if let Some(cut) = manifest.pages.iter().find(|it| it.first < end && end < it.end) {
            let rows = self.read_page(cut).await?;
            page =
                self.put_page(rows.rows_from(0).take_while(|it| it.end <= end).collect()).await?;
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
        let (chain, listed_end) = self.listed_chain(manifest.end()..end_max, |_| true).await?;
        let mut missing = Vec::new();
        for (part, is_page) in chain {
            if manifest.end() < part.first && horizon <= part.first_timestamp {
                missing.push(manifest.end()..part.first);
            }
            // If their page is missing, objects stay without one, and need a new one.
            let is_full = self.tiering().limits.page_objects_min <= manifest.objects.len();
            let loose =
                Vec::from_iter(manifest.objects.iter().copied().filter(|it| it.end <= part.first));
            if let Some(last) = loose.last().copied().filter(|_| is_page || is_full) {
                let page = self.put_page(loose).await?;
                manifest.apply(&Change::Append { after: manifest.end().0, object: last, page });
            }
            let (after, page) = (manifest.end().0, is_page.then_some(part));
            manifest.apply(&Change::Append { after, object: part, page });
        }
        missing.extend(Some(manifest.end()..listed_end).filter(|it| !it.is_empty()));
        Ok(missing)
    }

    /// Returns the intact parts in the listing that end within a range, each with true if it is a page, and the highest end
    /// of any listed part.
    async fn listed_chain(
        &self,
        ends: Range<Offset>,
        counts: impl Fn(&ObjectName) -> bool,
    ) -> Result<(Vec<(ObjectRef, bool)>, Offset), TierError> {
        let is_beyond = |name: &str| ObjectName::parse(name).is_some_and(|it| ends.end < it.end);
        let listed = self.list_until(&ObjectName::after(ends.start), is_beyond).await?;
        let mut parts =
            Vec::from_iter(listed.iter().filter_map(|it| Some((ObjectName::parse(&it.name)?, it))));
        parts.retain(|(name, _)| name.end <= ends.end && counts(name));
        parts.sort_by_key(|(name, _)| (Reverse(name.end), name.first, !name.is_page));
        let listed_end = parts.first().map_or(ends.start, |(name, _)| name.end);
        // Former leaders leave objects that overlap. But each one begins where a committed one ends, so the chain is found
        // from its end.
        let (mut chain, mut reached) = (Vec::new(), listed_end);
        for (name, object) in parts {
            if name.end <= reached {
                match self.describe(name, object).await {
                    Ok(part) => chain.push((part, name.is_page)),
                    Err(TierError::Missing(_) | TierError::Damaged(_)) => continue,
                    Err(error) => return Err(error),
                }
                reached = name.first;
            }
        }
        chain.reverse();
        Ok((chain, listed_end))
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
