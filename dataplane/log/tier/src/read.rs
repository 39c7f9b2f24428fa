//! Reads records from the bucket, and downloads ahead of a reader that continues.
//!
//! One request reads a *chunk*: the bundles that begin within one range of an object. A small object is a single chunk with
//! its index.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use model::{Offset, UnixMillis};
use shard_log::{Batch, PartialRead, ReadRequest};
use tokio::time::Instant;

use crate::bucket::TierError;
use crate::download::{Part, WAIT_MAX};
use crate::folder::Folder;
use crate::manifest::Manifest;
use crate::object::{Index, IndexRow};
use crate::object_ref::ObjectRef;
use crate::page::Page;

/// The chunks that are downloaded ahead of a reader.
const CHUNKS_AHEAD: u64 = 8;
/// The objects that one read can span.
const OBJECTS_MAX: usize = 64;

/// A read whose first chunk is in memory.
pub struct ColdRead {
    folder: Folder,
    from: Offset,
    /// The object of the chunk, and those that follow without a gap.
    objects: Vec<ObjectRef>,
    chunk: Chunk,
}

struct Chunk {
    /// The position of the object in [`ColdRead::objects`].
    object: usize,
    index: Index,
    /// The rows that remain to be read.
    rows: Range<usize>,
    part: Part,
    bytes: Bytes,
}

/// The first record that has this offset or a later one, and this timestamp or a later one.
#[derive(Clone, Copy)]
struct Target {
    offset: Offset,
    timestamp: UnixMillis,
}

impl Target {
    fn is_after(self, end: Offset, last_timestamp: UnixMillis) -> bool {
        end <= self.offset || last_timestamp < self.timestamp
    }

    fn is_after_all(self, part: &ObjectRef) -> bool {
        self.is_after(part.end, part.last_timestamp)
    }
}

impl Manifest {
    /// True if an object has a record at or after `offset` that is not older than `timestamp`.
    #[must_use]
    pub fn reaches(&self, offset: Offset, timestamp: UnixMillis) -> bool {
        let newest = self.objects.last().or(self.pages.last());
        newest.is_some_and(|it| !Target { offset, timestamp }.is_after_all(it))
    }
}

impl Folder {
    /// Begins a read at the first record at or after `from` that is not older than `horizon`. Returns `None` unless the manifest
    /// [reaches](Manifest::reaches) such a record.
    ///
    /// # Errors
    /// See [`TierError`]. The call takes at most five seconds.
    pub async fn begin_read(
        self,
        manifest: Arc<Manifest>,
        from: Offset,
        horizon: UnixMillis,
    ) -> Result<Option<ColdRead>, TierError> {
        let deadline = Instant::now() + WAIT_MAX;
        let target = Target { offset: from.max(manifest.start()), timestamp: horizon };
        let objects = self.objects_from(&manifest, target, deadline).await?;
        self.read_first_chunk(objects, target, deadline).await
    }

    /// Returns the offset of the first record with `timestamp` or a later one, if the bucket has such a record.
    ///
    /// # Errors
    /// As [`begin_read`](Self::begin_read).
    pub async fn offset_at(
        self,
        manifest: Arc<Manifest>,
        timestamp: UnixMillis,
    ) -> Result<Option<Offset>, TierError> {
        let deadline = Instant::now() + WAIT_MAX;
        let target = Target { offset: manifest.start(), timestamp };
        let start_of = |part: Option<&ObjectRef>| {
            let is_start =
                |it: &&ObjectRef| target.offset <= it.first && timestamp <= it.first_timestamp;
            part.filter(is_start).map(|it| it.first)
        };
        if let Some(first) = start_of(manifest.pages.iter().find(|it| !target.is_after_all(it))) {
            return Ok(Some(first));
        }
        let objects = self.objects_from(&manifest, target, deadline).await?;
        match start_of(objects.first()) {
            Some(first) => Ok(Some(first)),
            None => Ok(self.read_first_chunk(objects, target, deadline).await?.map(|it| it.from)),
        }
    }

    /// Returns the object with the target, and some that follow it without a gap.
    async fn objects_from(
        &self,
        manifest: &Manifest,
        target: Target,
        deadline: Instant,
    ) -> Result<Vec<ObjectRef>, TierError> {
        let mut objects: Vec<_> = match manifest.pages.iter().find(|it| !target.is_after_all(it)) {
            Some(page) => {
                let page = Page::new(&self.fetch(&Part::of_page(page), deadline).await?);
                let first = page.partition_point(|it| target.is_after_all(it));
                page.rows_from(first).take(OBJECTS_MAX).collect()
            }
            None => {
                manifest.objects.iter().copied().filter(|it| !target.is_after_all(it)).collect()
            }
        };
        let count =
            objects.chunk_by(|one, next| one.end == next.first).next().map_or(0, <[_]>::len);
        objects.truncate(count);
        Ok(objects)
    }

    async fn read_first_chunk(
        self,
        objects: Vec<ObjectRef>,
        target: Target,
        deadline: Instant,
    ) -> Result<Option<ColdRead>, TierError> {
        let Some(object) = objects.first() else { return Ok(None) };
        let part = self.index_part(object);
        let index = index_in(&part, &self.fetch(&part, deadline).await?);
        let row = index.partition_point(|it| target.is_after(it.end, it.last_timestamp));
        let (part, rows) =
            self.chunk_at(object, &index, row).ok_or_else(|| self.damaged(&part.name))?;
        let bytes = self.fetch(&part, deadline).await?;
        let chunk = Chunk { object: 0, index, rows, part, bytes };
        let mut from = target.offset.max(object.first);
        if object.first_timestamp < target.timestamp {
            let batches = chunk.decode(&self, row)?;
            let first =
                batches.iter().map(Batch::header).find(|it| target.timestamp <= it.timestamp);
            from = first.map_or(from, |header| from.max(header.base_offset));
        }
        Ok(Some(ColdRead { folder: self, from, objects, chunk }))
    }

    fn index_part(&self, object: &ObjectRef) -> Part {
        let position = object.bytes.saturating_sub(Index::encoded_bytes(object.rows));
        let start = if object.bytes <= self.tiering().limits.chunk_bytes { 0 } else { position };
        let table = Some((position, object.checksum));
        Part { name: object.object_name(), range: start..object.bytes, table }
    }

    /// Returns the chunk with a row, and its rows from this one on.
    fn chunk_at(
        &self,
        object: &ObjectRef,
        index: &Index,
        row: usize,
    ) -> Option<(Part, Range<usize>)> {
        let chunk_bytes = self.tiering().limits.chunk_bytes;
        let number_of = |row: &IndexRow| row.positions().start / chunk_bytes;
        let number = number_of(&index.get(row)?);
        let first = index.partition_point(|it| number_of(it) < number);
        let end = index.partition_point(|it| number_of(it) <= number);
        let range = index.get(first)?.positions().start..index.get(end - 1)?.positions().end;
        let part = match object.bytes <= chunk_bytes {
            true => self.index_part(object),
            false => Part { name: object.object_name(), range, table: None },
        };
        Some((part, row..end))
    }
}

fn index_in(part: &Part, bytes: &Bytes) -> Index {
    let position = part.table.map_or(part.range.start, |(position, _)| position);
    Index::new(&part.slice(bytes, position..part.range.end))
}

impl Chunk {
    fn decode_next(&mut self, folder: &Folder) -> Result<Vec<Batch>, TierError> {
        let row = self.rows.next().expect("a chunk is replaced when it has no rows left");
        self.decode(folder, row)
    }

    fn decode(&self, folder: &Folder, row: usize) -> Result<Vec<Batch>, TierError> {
        let decode =
            |row: IndexRow| row.decode_bundle(&self.part.slice(&self.bytes, row.positions()));
        self.index.get(row).and_then(decode).ok_or_else(|| {
            folder.forget(&self.part);
            folder.damaged(&self.part.name)
        })
    }
}

impl ColdRead {
    /// The offset of the first record.
    #[must_use]
    pub fn from(&self) -> Offset {
        self.from
    }

    /// Decodes batches as [`shard_log::Reader::read`] returns them, but only from the chunks that have arrived.
    ///
    /// # Errors
    /// The first bundle is damaged. Any later fault ends the read, and the next one reports it.
    pub async fn finish(mut self, request: ReadRequest) -> Result<Vec<Batch>, TierError> {
        let mut read = PartialRead::new(&ReadRequest { from: self.from, ..request });
        let mut batches = self.chunk.decode_next(&self.folder)?.into_iter();
        loop {
            while let Some(batch) = (!read.is_complete()).then(|| batches.next()).flatten() {
                read.push(batch);
            }
            if batches.len() == 0 && self.chunk.rows.is_empty() {
                self.folder.release(&self.chunk.part);
                let Some(next) = self.read_ahead() else { break };
                self.chunk = next;
            }
            if read.is_complete() {
                break;
            }
            // A read can take 20 ms, and must not delay the requests of others.
            tokio::task::yield_now().await;
            let Ok(next) = self.chunk.decode_next(&self.folder) else { break };
            batches = next.into_iter();
        }
        Ok(read.into_batches())
    }

    /// Starts the downloads that follow the current chunk. Returns the next chunk if it has arrived.
    fn read_ahead(&self) -> Option<Chunk> {
        let (folder, mut next, mut chunks) = (&self.folder, None, 0);
        for (at, object) in self.objects.iter().enumerate().skip(self.chunk.object) {
            let part = folder.index_part(object);
            let (index, mut row) = if at == self.chunk.object {
                (self.chunk.index.clone(), self.chunk.rows.end)
            } else if CHUNKS_AHEAD <= chunks {
                break;
            } else if let Some(bytes) = folder.fetch_ahead(&part) {
                (index_in(&part, &bytes), 0)
            } else {
                chunks += object.bytes.div_ceil(folder.tiering().limits.chunk_bytes);
                continue;
            };
            while chunks < CHUNKS_AHEAD
                && let Some((part, rows)) = folder.chunk_at(object, &index, row)
            {
                row = rows.end;
                if let (0, Some(bytes)) = (chunks, folder.fetch_ahead(&part)) {
                    next = Some(Chunk { object: at, index: index.clone(), rows, part, bytes });
                }
                chunks += 1;
            }
        }
        next
    }
}
