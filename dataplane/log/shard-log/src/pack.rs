//! Replaces a sealed segment by a *pack*: a file of the same name with the same entries in [bundles](crate::bundle).
//!
//! The pack is built in memory, written to a temporary file, synced, read back, and renamed over the segment. After any
//! crash, the name refers to one of two complete files. Running reads continue in the old file; without any, that
//! file can become the [spare](crate::prepare). The writer takes no part, and appends meanwhile.

use std::io;
use std::mem;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use model::UnixMillis;
use planted::{Bug, is_planted};
use storage::{AlignedBuffer, Extents, LogFile, Storage};

use crate::batch::Batch;
use crate::bundle::{BundleEntries, EncodedBundle};
use crate::error::{PackError, ReadError};
use crate::format::{BatchHeader, BatchKind, PackLayout, PackedSizes, encode_batch};
use crate::prepare::SPARE_FILE;
use crate::read::Reader;
use crate::scan::{CHUNK_BYTES_MAX, SegmentScan};
use crate::segment;
use crate::state::Shared;

/// The temporary file. Recovery removes it.
pub(crate) const PACKING_FILE: &str = "packing";
/// A pack may have this part of the segment's size. Smaller savings are not worth a second write.
const SIZE_PERCENT_MAX: u64 = 75;
/// From this position in the segment on, the size of the pack is projected, so that most data that does not compress is
/// not even read.
const SAMPLE_BYTES: u64 = 1 << 20;
/// Bundles are joined to writes of this size, because disks limit the number of operations.
const WRITE_BYTES: usize = 512 << 10;

/// Packs the sealed segments of a log, the oldest first. A log may have one running [`pack`](Self::pack) at a time.
pub struct Packer<S: Storage> {
    shared: Rc<Shared<S>>,
    mode: PackMode,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PackMode {
    /// Change no file, and estimate the savings for [`Reader::sizes`].
    Estimate,
    /// Write packs of up to this size, which is also the memory that they need.
    Write { bytes_max: u64 },
}

/// A sealed segment that [`Packer::pack`] has not decided on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PackCandidate {
    pub segment: u64,
    pub last_timestamp: UnixMillis,
    pub file_bytes: u64,
    /// The sealed segments after this one.
    pub later_segments: usize,
    /// True if the segment was sealed before the log was opened.
    pub is_preexisting: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PackOutcome {
    Packed {
        file_bytes: u64,
    },
    /// The pack would save too little, and was not written. A segment that was sealed early has lost its free space.
    Skipped {
        file_bytes: u64,
    },
    /// The result of [`PackMode::Estimate`].
    Estimated,
    /// The segment was trimmed or truncated, or the log was closed.
    Obsolete,
}

/// The end position and the last index. A truncation within a plain bundle changes only the index.
type SegmentEnd = (u64, u64);

/// A pack in memory.
struct Pack {
    /// The head and the bundles.
    buffers: Vec<AlignedBuffer>,
    layout: PackLayout,
}

/// The sizes of a whole segment, from the part that was read.
struct Projection {
    payload_bytes: u64,
    pack_bytes: u64,
}

enum BuildOutcome {
    Complete(Pack),
    TooLarge(Projection),
    NotEncoded,
}

impl<S: Storage> Packer<S> {
    #[must_use]
    pub fn new(reader: &Reader<S>, mode: PackMode) -> Packer<S> {
        Packer { shared: Rc::clone(&reader.shared), mode }
    }

    #[must_use]
    pub fn directory(&self) -> &Path {
        &self.shared.directory
    }

    /// Completes at the latest when the next segment is sealed, or when the log is closed.
    pub async fn next_change(&self) {
        self.shared.changed.notified().await;
    }

    pub async fn closed(&self) {
        self.shared.closed().await;
    }

    /// Returns the oldest candidate with a record of `timestamp` or later.
    #[must_use]
    pub fn candidate(&self, timestamp: UnixMillis) -> Option<PackCandidate> {
        let state = self.shared.state.borrow();
        let first = state.segments.partition_point(|segment| {
            segment.number <= state.last_pack_attempt || segment.end.timestamp < timestamp
        });
        let mut sealed = state.segments.iter().take(state.segments.len() - 1).skip(first);
        let segment = sealed.find(|segment| segment.pack.is_none())?;
        (!self.shared.is_closed.get()).then_some(PackCandidate {
            segment: segment.number,
            last_timestamp: segment.end.timestamp,
            file_bytes: segment.size_bytes,
            later_segments: sealed.len(),
            is_preexisting: segment.number < self.shared.first_new_segment,
        })
    }

    /// Packs a segment if that saves a quarter of its size. The pack is in memory until the call returns.
    ///
    /// `encode` returns the result of [`BundleEntries::encode`]. It can use another thread, and can limit the rate.
    ///
    /// # Errors
    /// See [`PackError`]. The segment remains a candidate unless it is damaged.
    ///
    /// # Cancel safety
    /// Drop the future only together with the log. That is like a crash.
    pub async fn pack(
        &self,
        candidate: PackCandidate,
        encode: impl AsyncFnMut(BundleEntries) -> Option<EncodedBundle>,
    ) -> Result<PackOutcome, PackError> {
        let outcome = match self.try_pack(candidate, encode).await {
            Err(PackError::Read(ReadError::Trimmed { .. })) => Ok(PackOutcome::Obsolete),
            outcome => outcome,
        };
        if let Ok(
            PackOutcome::Packed { .. } | PackOutcome::Skipped { .. } | PackOutcome::Estimated,
        )
        | Err(PackError::Read(ReadError::Corrupt(_))) = outcome
        {
            self.shared.state.borrow_mut().last_pack_attempt = candidate.segment;
            self.shared.resized.notify_one();
        }
        outcome
    }

    async fn try_pack(
        &self,
        candidate: PackCandidate,
        encode: impl AsyncFnMut(BundleEntries) -> Option<EncodedBundle>,
    ) -> Result<PackOutcome, PackError> {
        let number = candidate.segment;
        let Some(file) = self.shared.file(number).await.map_err(ReadError::Io)? else {
            return Ok(PackOutcome::Obsolete);
        };
        let Some(source @ (source_bytes, _)) = self.unpacked_end(number) else {
            return Ok(PackOutcome::Obsolete);
        };
        let scan = SegmentScan::new(&self.shared, number, file, 0, CHUNK_BYTES_MAX);
        let bytes_max = match self.mode {
            PackMode::Estimate => 0,
            PackMode::Write { bytes_max } => bytes_max.min(worthwhile_bytes_max(source_bytes)),
        };
        let pack = match build(scan, source_bytes, bytes_max, encode).await? {
            BuildOutcome::Complete(pack) => pack,
            BuildOutcome::TooLarge(projection) => {
                self.record_projection(number, &projection);
                return self.skip(candidate, source).await;
            }
            BuildOutcome::NotEncoded => return self.skip(candidate, source).await,
        };
        let outcome = self.store(number, source, pack).await;
        if !matches!(outcome, Ok(PackOutcome::Packed { .. })) {
            self.remove_temporary(PACKING_FILE).await;
        }
        outcome
    }

    async fn remove_temporary(&self, name: &str) {
        let _files = self.shared.files.read().await;
        if !self.shared.is_closed.get() {
            // After a failure, recovery removes the file.
            let _ = self.shared.storage.remove(&self.shared.directory.join(name)).await;
        }
    }

    fn record_projection(&self, number: u64, projection: &Projection) {
        let mut state = self.shared.state.borrow_mut();
        let Some(segment) = state.by_number(number) else { return };
        segment.payload_bytes.get_or_insert(projection.payload_bytes);
        if self.mode == PackMode::Estimate
            && projection.pack_bytes <= worthwhile_bytes_max(segment.end_position)
        {
            segment.reclaimable_bytes = segment.size_bytes.saturating_sub(projection.pack_bytes);
        }
    }

    /// Returns `None` unless the segment is in an open log and is not packed.
    fn unpacked_end(&self, number: u64) -> Option<SegmentEnd> {
        let mut state = self.shared.state.borrow_mut();
        let segment = state.by_number(number)?;
        (segment.pack.is_none() && !self.shared.is_closed.get())
            .then_some((segment.end_position, segment.end.index))
    }

    /// Frees the end of a file that is far from full. Other files keep their size, because they can be recycled.
    async fn skip(
        &self,
        candidate: PackCandidate,
        source @ (used_bytes, _): SegmentEnd,
    ) -> Result<PackOutcome, PackError> {
        let PackCandidate { segment: number, file_bytes, .. } = candidate;
        if self.mode == PackMode::Estimate {
            return Ok(PackOutcome::Estimated);
        }
        if worthwhile_bytes_max(file_bytes) < used_bytes {
            return Ok(PackOutcome::Skipped { file_bytes });
        }
        let _files = self.shared.files.write().await;
        if self.unpacked_end(number) != Some(source) {
            return Ok(PackOutcome::Obsolete);
        }
        let path = segment::path(&self.shared.directory, number);
        let shortened = self.shared.storage.shorten(&path, used_bytes).await;
        shortened.map_err(failed("shortening the file failed"))?;
        if let Some(segment) = self.shared.state.borrow_mut().by_number(number) {
            segment.size_bytes = used_bytes;
        }
        Ok(PackOutcome::Skipped { file_bytes: used_bytes })
    }

    async fn store(
        &self,
        number: u64,
        source: SegmentEnd,
        pack: Pack,
    ) -> Result<PackOutcome, PackError> {
        let Shared { storage, directory, .. } = &*self.shared;
        let Pack { buffers, layout } = pack;
        let (temporary, pack_bytes) = (temporary_path(directory), layout.end_position);
        let is_current = || self.unpacked_end(number) == Some(source);
        let file = {
            let _files = self.shared.files.read().await;
            if !is_current() {
                return Ok(PackOutcome::Obsolete);
            }
            let created =
                segment::create(storage, &temporary, pack_bytes, Extents::Unwritten).await;
            created.map_err(failed("creating the file failed"))?
        };
        write_verified(&file, buffers).await?;
        let files = self.shared.files.write().await;
        if !is_current() && !is_planted(Bug::PackTrimmedSegment) {
            return Ok(PackOutcome::Obsolete);
        }
        let spare_bytes = self.link_spare(number).await;
        let replaced =
            self.replace(number, layout).await.map_err(failed("renaming the file failed"));
        // Later cursors read the pack.
        let is_scanned = self.is_scanned(number) && !is_planted(Bug::RecycleScannedFile);
        drop(files);
        let synced =
            storage.sync_dir(directory).await.map_err(failed("syncing the directory failed"));
        let stored = replaced.and(synced);
        match spare_bytes {
            Some(bytes) if stored.is_ok() && !is_scanned => {
                self.shared.unused.spare_bytes.set(bytes)
            }
            Some(_) => self.remove_temporary(SPARE_FILE).await,
            None => {}
        }
        stored.map(|()| PackOutcome::Packed { file_bytes: pack_bytes })
    }

    /// Gives a segment's file the name of the spare too, if the log will probably need such a file. Returns its size.
    async fn link_spare(&self, number: u64) -> Option<u64> {
        let Shared { storage, directory, state, unused, first_new_segment, .. } = &*self.shared;
        let bytes = state.borrow_mut().by_number(number)?.size_bytes;
        let has_current_size = bytes.abs_diff(state.borrow().active().size_bytes) <= bytes / 4;
        if number < *first_new_segment || !has_current_size || 0 < unused.spare_bytes.get() {
            return None;
        }
        storage.link(&segment::path(directory, number), &directory.join(SPARE_FILE)).await.ok()?;
        Some(bytes)
    }

    fn is_scanned(&self, number: u64) -> bool {
        let mut state = self.shared.state.borrow_mut();
        state.by_number(number).is_none_or(|segment| 1 < Rc::strong_count(&segment.cursors))
    }

    async fn replace(&self, number: u64, layout: PackLayout) -> io::Result<()> {
        let Shared { storage, directory, state, replacing, changed, .. } = &*self.shared;
        replacing.set(Some(number));
        // Closing the old file after the renaming would free its blocks on the log's thread.
        if let Some(segment) = state.borrow_mut().by_number(number) {
            segment.file = None;
        }
        let renamed =
            storage.rename(&temporary_path(directory), &segment::path(directory, number)).await;
        if let (Ok(()), Some(segment)) = (&renamed, state.borrow_mut().by_number(number)) {
            segment.size_bytes = layout.end_position;
            segment.set_layout(layout);
        }
        replacing.set(None);
        changed.notify_waiters();
        renamed
    }
}

fn temporary_path(directory: &Path) -> PathBuf {
    directory.join(PACKING_FILE)
}

fn worthwhile_bytes_max(source_bytes: u64) -> u64 {
    source_bytes * SIZE_PERCENT_MAX / 100
}

/// Builds the pack of the segment that `scan` reads, unless it would have more than `bytes_max`.
async fn build<S: Storage>(
    mut scan: SegmentScan<S>,
    source_bytes: u64,
    bytes_max: u64,
    mut encode: impl AsyncFnMut(BundleEntries) -> Option<EncodedBundle>,
) -> Result<BuildOutcome, ReadError> {
    let Some((head, _)) = scan.next().await? else { return Ok(BuildOutcome::NotEncoded) };
    let mut sizes = PackedSizes { unpacked_bytes: source_bytes, record_bytes: 0 };
    let (mut bundles, mut bundles_bytes) = (Vec::new(), 0);
    let mut entries = BundleEntries::default();
    loop {
        let next = scan.next().await?;
        let position = next.as_ref().map_or(source_bytes, |(_, position)| *position);
        let next = match next {
            // The next head has the hard state, and only an active segment needs durable marks.
            Some((batch, _)) if !batch.header().kind.is_entry() => continue,
            next => next.map(|(entry, _)| entry),
        };
        if !entries.is_empty() && next.as_ref().is_none_or(|next| !entries.accepts(next.header())) {
            let Some(bundle) = encode(mem::take(&mut entries)).await else {
                return Ok(BuildOutcome::NotEncoded);
            };
            bundles_bytes += bundle.buffer.len() as u64;
            let [payload_bytes, pack_bytes] =
                [sizes.record_bytes, bundles_bytes].map(|bytes| bytes * source_bytes / position);
            if SAMPLE_BYTES <= position && bytes_max < pack_bytes {
                return Ok(BuildOutcome::TooLarge(Projection { payload_bytes, pack_bytes }));
            }
            bundles.push(bundle);
        }
        let Some(entry) = next else { break };
        sizes.record_bytes += entry.header().record_payload_bytes();
        entries.push(entry);
    }
    let pack = assemble(&head, bundles, sizes);
    let (payload_bytes, pack_bytes) = (sizes.record_bytes, pack.layout.end_position);
    Ok(match pack_bytes <= bytes_max {
        true => BuildOutcome::Complete(pack),
        false => BuildOutcome::TooLarge(Projection { payload_bytes, pack_bytes }),
    })
}

fn assemble(head: &Batch, bundles: Vec<EncodedBundle>, sizes: PackedSizes) -> Pack {
    let mut end_position = PackLayout::head_bytes(bundles.len(), head.payload().len()) as u64;
    let mut index = Vec::with_capacity(bundles.len());
    for bundle in &bundles {
        index.push(bundle.header.index_entry(end_position));
        end_position += bundle.buffer.len() as u64;
    }
    let layout = PackLayout { sizes, end_position, index };
    let header = BatchHeader { kind: BatchKind::PackHead, ..*head.header() };
    let (_, head) = encode_batch(&header, &[&layout.encode(), head.payload()]);
    let buffers = [head].into_iter().chain(bundles.into_iter().map(|it| it.buffer)).collect();
    Pack { buffers, layout }
}

/// Writes and syncs a pack, and reads it back, because it is about to become the only copy of its entries on this disk.
async fn write_verified(file: &impl LogFile, buffers: Vec<AlignedBuffer>) -> Result<(), PackError> {
    let (mut written, mut end_position) = (Vec::with_capacity(buffers.len()), 0);
    for buffer in join_small(buffers) {
        let (result, buffer) = file.write_at(buffer, end_position).await;
        result.map_err(failed("writing the file failed"))?;
        let position = end_position;
        end_position += buffer.len() as u64;
        written.push((position, buffer));
    }
    if !is_planted(Bug::RenameBeforeSync) {
        file.sync().await.map_err(failed("syncing the file failed"))?;
    }
    for (position, buffer) in written {
        let (read, found) = file.read_at(AlignedBuffer::zeroed(buffer.len()), position).await;
        if found[..read.map_err(failed("reading the file failed"))?] != *buffer {
            return Err(PackError::Differs { position });
        }
    }
    Ok(())
}

fn join_small(buffers: Vec<AlignedBuffer>) -> impl Iterator<Item = AlignedBuffer> {
    let mut buffers = buffers.into_iter().peekable();
    std::iter::from_fn(move || {
        let mut parts = vec![buffers.next()?];
        let mut bytes = parts[0].len();
        while let Some(next) = buffers.next_if(|next| bytes + next.len() <= WRITE_BYTES) {
            bytes += next.len();
            parts.push(next);
        }
        Some(AlignedBuffer::concat(&Vec::from_iter(parts.iter().map(|part| &part[..]))))
    })
}

fn failed(action: &'static str) -> impl FnOnce(io::Error) -> PackError {
    move |source| PackError::Io { action, source }
}
