//! The fragments of a video stream, in its two shards and in its bucket.

use std::ops::{ControlFlow, RangeInclusive};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use model::{Offset, ShardId, UnixMillis};
use shard::{AppendError, ReadError, ReadReply, ReadRequest, ShardHandle};
use shard_log::RecordBuffer;

use crate::entry::{FragmentEntry, SelectorClock};
use crate::fragment_number::FragmentNumber;
use crate::time_blocks::{BLOCK_ENTRIES, BlockScan, TimeBlocks};
use crate::warm_bucket::{Extent, WarmBucket};

pub(crate) const MEDIA_SHARD: ShardId = ShardId(0);
pub(crate) const INDEX_SHARD: ShardId = ShardId(1);

/// The partition key of a record in the media shard that has the entry of an incomplete fragment. The record before it is the
/// newest one of this fragment, and is missing in the entry.
const OPEN_ENTRY: &str = "open";

/// The entries of the index that are in memory at once.
const ENTRIES_READ_MAX: usize = 1_000;
const INDEX_BYTES_READ_MAX: usize = 1 << 20;
/// A fragment is complete at most this long after it began. Its duration is limited to 20 seconds, but a slow connection can
/// need longer.
pub(crate) const ARRIVAL_MAX: Duration = Duration::from_secs(3600);
/// The clock of a producer can be ahead by this much.
const PRODUCER_AHEAD_MAX: Duration = Duration::from_secs(24 * 3600);
/// The number of a fragment can be ahead of the clock by this much, because numbers are unique.
const NUMBER_AHEAD_MAX: Duration = Duration::from_secs(10);

/// Handles of the shards of a video stream. Cheap to clone. Reads fail while a shard or the bucket is unavailable.
#[derive(Clone, Debug)]
pub struct FragmentStore {
    pub media: ShardHandle,
    pub index: ShardHandle,
    pub(crate) bucket: Option<WarmBucket>,
    pub(crate) time_blocks: Arc<Mutex<TimeBlocks>>,
}

/// Media cannot be read at the moment.
#[derive(Debug, thiserror::Error)]
pub enum MediaReadError {
    #[error(transparent)]
    Shard(#[from] ReadError),
    #[error("warm storage: {0}")]
    Bucket(String),
}

/// An entry with its position in the index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Indexed {
    pub offset: Offset,
    pub entry: FragmentEntry,
}

/// The fragments that begin in a range of time. Both ends are inclusive, in milliseconds since 1970.
#[derive(Clone, Copy, Debug)]
pub struct FragmentRange {
    pub clock: SelectorClock,
    pub start_ms: u64,
    pub end_ms: u64,
}

impl FragmentRange {
    pub fn contains(&self, entry: &FragmentEntry) -> bool {
        (self.start_ms..=self.end_ms).contains(&entry.start(self.clock))
    }
}

#[expect(clippy::missing_errors_doc, reason = "the type describes them")]
impl FragmentStore {
    /// Stores a part of a fragment durably. With `open`, live players find the fragment before it is complete.
    pub(crate) async fn append_media(
        &self,
        part: &[u8],
        open: Option<&FragmentEntry>,
    ) -> Result<Offset, AppendError> {
        match open {
            None => append(&self.media, &[("", part)]).await,
            Some(open) => append(&self.media, &[("", part), (OPEN_ENTRY, &encode(open))]).await,
        }
    }

    /// The fragment that received the newest media, if it has partial segments. It can be complete by now.
    pub async fn open_entry(&self) -> Result<Option<FragmentEntry>, ReadError> {
        let mut end = self.media.progress().commit_end.0;
        let record = loop {
            let reply = self.read_record(Offset(end.saturating_sub(1))).await?;
            // The progress of a shard on another node arrives a little later.
            if reply.progress.commit_end.0 <= end {
                break reply.owned_records().next();
            }
            end = reply.progress.commit_end.0;
        };
        let record = record.filter(|record| record.partition_key == OPEN_ENTRY);
        Ok(record.and_then(|record| {
            let mut entry: FragmentEntry = serde_json::from_slice(&record.data).ok()?;
            entry.records.push((record.offset.0.checked_sub(1)?, 1));
            Some(entry)
        }))
    }

    /// Stores an entry durably. From then on, the fragment exists.
    pub(crate) async fn append_entry(&self, entry: &FragmentEntry) -> Result<Offset, AppendError> {
        append(&self.index, &[("", &encode(entry))]).await
    }

    /// The offset after the last entry that this process knows of. A gateway may know of none.
    pub fn known_end(&self) -> Offset {
        self.index.progress().commit_end
    }

    /// Reads a record of the media shard. Returns `None` if it has expired.
    pub async fn read_media(&self, at: Offset) -> Result<Option<Bytes>, ReadError> {
        let record = self.read_record(at).await?.owned_records().next();
        Ok(record.filter(|record| record.offset == at).map(|record| record.data))
    }

    async fn read_record(&self, at: Offset) -> Result<ReadReply, ReadError> {
        let request = ReadRequest {
            from: at,
            bytes_max: 1,
            records_max: 1,
            wait: Duration::ZERO,
            charged: false,
        };
        self.media.read(request).await
    }

    /// Reads all bytes of a fragment. Returns `None` if a part has expired.
    pub async fn read_fragment(
        &self,
        entry: &FragmentEntry,
    ) -> Result<Option<Vec<u8>>, MediaReadError> {
        let mut whole = Vec::with_capacity(usize::try_from(entry.bytes).unwrap_or(0));
        for at in entry.offsets() {
            let Some(part) = self.read_media(at).await? else {
                drop(whole);
                return Ok(self.read_copy(entry).await?.map(Vec::from));
            };
            whole.extend_from_slice(&part);
        }
        Ok(Some(whole))
    }

    /// Reads a fragment from warm storage. Returns `None` if it is not there.
    pub async fn read_copy(&self, entry: &FragmentEntry) -> Result<Option<Bytes>, MediaReadError> {
        self.read_warm(entry, Extent::Whole).await
    }

    async fn read_warm(
        &self,
        entry: &FragmentEntry,
        extent: Extent,
    ) -> Result<Option<Bytes>, MediaReadError> {
        let Some(bucket) = &self.bucket else { return Ok(None) };
        bucket.read(entry, extent).await.map_err(MediaReadError::Bucket)
    }

    /// Reads the header of a fragment, which has its tracks.
    pub async fn read_header(
        &self,
        entry: &FragmentEntry,
    ) -> Result<Option<Bytes>, MediaReadError> {
        let Some(first) = entry.offsets().next() else { return Ok(None) };
        match self.read_media(first).await? {
            Some(part) => Ok(Some(part.slice(..entry.header_bytes.min(part.len())))),
            None => self.read_warm(entry, Extent::Header).await,
        }
    }

    /// Visits the entries from an offset on, until `visit` breaks or there are no more. Entries whose media has expired are
    /// left out. Returns the offset after the last visited entry.
    pub async fn scan(
        &self,
        from: Offset,
        mut visit: impl FnMut(Indexed, UnixMillis) -> ControlFlow<()>,
    ) -> Result<Offset, ReadError> {
        let oldest_media = self.media.start_offset().await?;
        let mut from = from;
        loop {
            let request = ReadRequest {
                from,
                bytes_max: INDEX_BYTES_READ_MAX,
                records_max: ENTRIES_READ_MAX,
                wait: Duration::ZERO,
                charged: false,
            };
            let reply = self.index.read(request).await?;
            let before = from;
            for (record, arrived) in reply.records() {
                from = record.offset.advance(1);
                let entry = match serde_json::from_slice::<FragmentEntry>(record.data) {
                    Ok(entry) => entry,
                    Err(error) => {
                        tracing::error!(%error, offset = record.offset.0, "an index entry of a video stream cannot be read, skipping its fragment");
                        continue;
                    }
                };
                let has_copy = self.bucket.is_some() && entry.warm_checksum.is_some();
                if !has_copy && entry.offsets().next().is_none_or(|first| first < oldest_media) {
                    continue;
                }
                let indexed = Indexed { offset: record.offset, entry };
                if visit(indexed, arrived).is_break() {
                    return Ok(from);
                }
            }
            if from == before {
                return Ok(from);
            }
        }
    }

    /// Like [`scan`](Self::scan), but it may leave out entries that have no media of these times.
    pub async fn scan_times(
        &self,
        mut from: Offset,
        (clock, times): (SelectorClock, RangeInclusive<u64>),
        mut visit: impl FnMut(Indexed, UnixMillis) -> ControlFlow<()>,
    ) -> Result<Offset, ReadError> {
        if clock == SelectorClock::Server {
            return self.scan(from, visit).await;
        }
        self.check_time_blocks().await?;
        loop {
            from = self.time_blocks().skip(from, &times);
            let (mut spans, mut skipped_to) = (BlockScan::default(), None);
            let scanned = self.scan(from, |indexed, arrived| {
                let (at, mut blocks) = (indexed.offset, self.time_blocks());
                spans.add(at, &indexed.entry, &mut blocks);
                if at.0.is_multiple_of(BLOCK_ENTRIES) {
                    skipped_to = Some(blocks.skip(at, &times)).filter(|next| at < *next);
                }
                drop(blocks);
                if skipped_to.is_some() { ControlFlow::Break(()) } else { visit(indexed, arrived) }
            });
            let end = scanned.await?;
            match skipped_to {
                Some(next) => from = next,
                None => return Ok(end),
            }
        }
    }

    /// Forgets the blocks that have expired, or all of them if the index has been restored to an earlier state.
    async fn check_time_blocks(&self) -> Result<(), ReadError> {
        let Some((at, number)) = self.time_blocks().last else { return Ok(()) };
        let start = self.index.start_offset().await?;
        let found = self.entry_from(at).await?;
        match found.is_some_and(|it| (it.offset, it.entry.number) == (at, number)) {
            true => self.time_blocks().trim(start),
            false => *self.time_blocks() = TimeBlocks::default(),
        }
        Ok(())
    }

    fn time_blocks(&self) -> MutexGuard<'_, TimeBlocks> {
        self.time_blocks.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The entry at this offset, or the next one.
    pub async fn entry_from(&self, from: Offset) -> Result<Option<Indexed>, ReadError> {
        let mut found = None;
        self.scan(from, |indexed, _| {
            found = Some(indexed);
            ControlFlow::Break(())
        })
        .await?;
        Ok(found)
    }

    /// The newest entry.
    pub async fn newest(&self) -> Result<Option<Indexed>, ReadError> {
        match self.index.end_offset().await?.0.checked_sub(1) {
            Some(last) => self.entry_from(Offset(last)).await,
            None => Ok(None),
        }
    }

    /// Finds a fragment by its number.
    pub async fn find(&self, number: FragmentNumber) -> Result<Option<Indexed>, ReadError> {
        let began = UnixMillis(number.millis);
        let from = self.index.offset_at(began.saturating_sub(NUMBER_AHEAD_MAX)).await?;
        let mut found = None;
        self.scan(from, |indexed, arrived| {
            if indexed.entry.number == number {
                found = Some(indexed);
                return ControlFlow::Break(());
            }
            match began.saturating_add(ARRIVAL_MAX) < arrived {
                true => ControlFlow::Break(()),
                false => ControlFlow::Continue(()),
            }
        })
        .await?;
        Ok(found)
    }

    /// The offset before which no entry has media of this time.
    pub async fn offset_before(
        &self,
        clock: SelectorClock,
        time_ms: u64,
    ) -> Result<Offset, ReadError> {
        let time = UnixMillis(time_ms);
        let time = match clock {
            SelectorClock::Server => time,
            SelectorClock::Producer => time.saturating_sub(PRODUCER_AHEAD_MAX),
        };
        self.index.offset_at(time).await
    }

    /// Reads up to `count` entries of a range, from an offset on. Returns also the offset after the last one, or `None` if
    /// there are no more.
    pub async fn select(
        &self,
        range: &FragmentRange,
        from: Offset,
        count: usize,
    ) -> Result<(Vec<Indexed>, Option<Offset>), ReadError> {
        let mut selected = Vec::new();
        let mut next = None;
        let end = UnixMillis(range.end_ms).saturating_add(ARRIVAL_MAX);
        self.scan_times(from, (range.clock, range.start_ms..=range.end_ms), |indexed, arrived| {
            // Producers can send media long after its time.
            if range.clock == SelectorClock::Server && end < arrived {
                return ControlFlow::Break(());
            }
            if range.contains(&indexed.entry) {
                if selected.len() == count {
                    next = Some(indexed.offset);
                    return ControlFlow::Break(());
                }
                selected.push(indexed);
            }
            ControlFlow::Continue(())
        })
        .await?;
        Ok((selected, next))
    }
}

fn encode(entry: &FragmentEntry) -> Vec<u8> {
    serde_json::to_vec(entry).expect("an entry has a JSON form")
}

/// Appends records, each with its partition key.
async fn append(shard: &ShardHandle, records: &[(&str, &[u8])]) -> Result<Offset, AppendError> {
    let sizes = records.iter().map(|(key, data)| RecordBuffer::encoded_bytes(key, data.len()));
    let mut buffer = RecordBuffer::with_capacity(sizes.sum());
    records.iter().for_each(|(key, data)| buffer.push(key, data));
    Ok(shard.append(buffer).await?.first)
}
