//! Copies the undamaged records of a surveyed log into a new log, at the same offsets.
//!
//! A [gap](Batch::is_gap) takes the offsets of lost records, so that no later record gets them. The new log has the id of the old
//! one, to which encrypted records are bound. Commands are not copied: the caller supplies the resulting image.

use std::path::Path;

use model::{Offset, UnixMillis};
use storage::Storage;

use crate::Options;
use crate::append::{Entry, EntryKind};
use crate::batch::Batch;
use crate::bundle::BundleEntries;
use crate::error::{LogAppendError, OpenError, PackError, ReadError};
use crate::format::Payload;
use crate::pack::{PackMode, Packer};
use crate::position::Position;
use crate::recover::{OpenMode, Opened, open};
use crate::survey::Survey;
use crate::trim::TruncateError;

/// Entries are written together up to this size.
const WRITE_BYTES: usize = 4 << 20;
/// The term of a log that is not replicated.
const TERM: u64 = 1;

/// The new log.
#[derive(Clone, Debug)]
pub struct SalvagePlan<'a> {
    /// Must not contain a log.
    pub directory: &'a Path,
    /// Earlier records are left out. No batch may span this offset.
    pub from: Offset,
    /// The offset of the next record. It is at least the survey's end.
    pub end: Offset,
    /// The time of the last record before `from`, if it is known.
    pub timestamp_min: UnixMillis,
    pub image: Vec<u8>,
    pub options: Options,
    pub packing: PackMode,
}

/// Why the new log is incomplete. The old log is unchanged.
#[derive(Debug, thiserror::Error)]
pub enum SalvageError {
    #[error(transparent)]
    Create(#[from] OpenError),
    #[error(transparent)]
    Start(#[from] TruncateError),
    /// The survey could read these batches.
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error(transparent)]
    Append(#[from] LogAppendError),
    #[error(transparent)]
    Pack(#[from] PackError),
}

/// Writes the new log durably, and calls `progress` with the bytes that it has read.
///
/// # Errors
/// See [`SalvageError`].
pub async fn salvage<S: Storage>(
    storage: &S,
    survey: &Survey,
    plan: SalvagePlan<'_>,
    mut progress: impl FnMut(u64),
) -> Result<(), SalvageError> {
    let SalvagePlan { directory, from, end, timestamp_min, image, options, packing } = plan;
    let log = open(storage.clone(), directory, OpenMode::Create(survey.log_id), options).await?;
    let packer = (packing != PackMode::Estimate).then(|| Packer::new(&log.reader, packing));
    let next = survey.start.offset.max(from);
    let mut copy = NewLog { log, packer, image: Some(image), next, entries: Vec::new(), bytes: 0 };
    let mut timestamp = survey.start.timestamp.max(timestamp_min);
    for run in &survey.runs {
        timestamp = timestamp.max(run.after.timestamp);
        if run.after.offset <= copy.next {
            continue;
        }
        let add = async |batch: &Batch, read_bytes| {
            progress(read_bytes);
            copy.add(batch).await
        };
        survey.read_run(storage, run, add).await?;
    }
    copy.skip_to(end, timestamp);
    copy.write(timestamp).await?;
    Ok(copy.log.writer.close().await?)
}

struct NewLog<S: Storage> {
    log: Opened<S>,
    packer: Option<Packer<S>>,
    /// `Some` until the first write.
    image: Option<Vec<u8>>,
    /// The offset after `entries`.
    next: Offset,
    entries: Vec<Entry>,
    bytes: usize,
}

impl<S: Storage> NewLog<S> {
    async fn add(&mut self, batch: &Batch) -> Result<(), SalvageError> {
        let header = batch.header();
        if !header.kind.has_records() || header.base_offset < self.next {
            return Ok(());
        }
        self.skip_to(header.base_offset, header.timestamp);
        let kind = if batch.is_sealed() { EntryKind::SealedRecords } else { EntryKind::Records };
        self.push(kind, header.record_count, header.timestamp, batch.payload());
        if WRITE_BYTES <= self.bytes {
            self.write(header.timestamp).await?;
        }
        Ok(())
    }

    fn skip_to(&mut self, offset: Offset, timestamp: UnixMillis) {
        while self.next < offset {
            let count = u32::try_from(offset.0 - self.next.0).unwrap_or(u32::MAX);
            self.push(EntryKind::Records, count, timestamp, &[]);
        }
    }

    fn push(&mut self, kind: fn(u32) -> EntryKind, count: u32, timestamp: UnixMillis, data: &[u8]) {
        let payload = Payload::concat(&[data]);
        (self.next, self.bytes) =
            (self.next.advance(count.into()), self.bytes + payload.padded_bytes());
        self.entries.push(Entry { kind: kind(count), term: TERM, timestamp, payload });
    }

    /// `timestamp` is that of the last record.
    async fn write(&mut self, timestamp: UnixMillis) -> Result<(), SalvageError> {
        let writer = &mut self.log.writer;
        if let Some(image) = self.image.take() {
            let count = |entry: &Entry| match entry.kind {
                EntryKind::Records(count) | EntryKind::SealedRecords(count) => u64::from(count),
                EntryKind::Command => 0,
            };
            let offset = Offset(self.next.0 - self.entries.iter().map(count).sum::<u64>());
            let timestamp = self.entries.first().map_or(timestamp, |first| first.timestamp);
            // With index 0, a new replica would take its empty log for the same, and would never get the image.
            writer.reset(Position { index: 1, term: TERM, offset, timestamp }, 1, image).await?;
        }
        writer.append_durable(self.entries.drain(..), &mut Vec::new()).await?;
        writer.confirm_image(writer.durable_index());
        self.bytes = 0;
        // Without packing, the copy of a packed log could need many times its space.
        while let Some(packer) = &self.packer
            && let Some(candidate) = packer.candidate(UnixMillis(0))
        {
            packer.pack(candidate, async |entries: BundleEntries| entries.encode()).await?;
        }
        Ok(())
    }
}
