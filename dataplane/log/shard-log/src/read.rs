//! Readers return ranges of records, from the tail in memory or from segments.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

use model::{NumberRange, Offset, RecordNumber, RequestPart, UnixMillis};
use planted::{Bug, is_planted};
use storage::Storage;

use crate::batch::Batch;
use crate::error::ReadError;
use crate::format::BatchHeader;
use crate::index::{INTERVAL_BYTES, IndexEntry};
use crate::position::Position;
use crate::receipts::FoundReceipts;
use crate::scan::{CHUNK_BYTES_MAX, ReadAhead, SegmentScan};
use crate::segment::Segment;
use crate::state::Shared;

/// The smallest disk read.
const CHUNK_BYTES_MIN: usize = 64 << 10;
/// The number of positions that are cached. Each is the end of a recent read, so that the next read there needs
/// no scan.
const RESUME_POINTS_MAX: usize = 64;

/// Reads a log while its writer appends. Clones are cheap, and belong to the log's thread.
pub struct Reader<S: Storage> {
    pub(crate) shared: Rc<Shared<S>>,
    pub(crate) resume: Rc<RefCell<VecDeque<ResumePoint>>>,
}

impl<S: Storage> Clone for Reader<S> {
    fn clone(&self) -> Self {
        Reader { shared: Rc::clone(&self.shared), resume: Rc::clone(&self.resume) }
    }
}

/// A range of records, and how many of them to return.
#[derive(Clone, Copy, Debug)]
pub struct ReadRequest {
    pub from: Offset,
    /// The offset after the last record that may be returned. The caller tracks which records are committed.
    pub end: Offset,
    /// Stop after the batch that increases the payload to at least this size.
    pub bytes_max: usize,
    /// Stop after the batch that increases the number of records to at least this value.
    pub records_max: usize,
}

/// The position of a batch.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ResumePoint {
    offset: Offset,
    segment: u64,
    position: u64,
}

impl<S: Storage> Reader<S> {
    /// The offset of the oldest record. In an empty log, the offset of the next record.
    #[must_use]
    pub fn start_offset(&self) -> Offset {
        self.shared.state.borrow().start_offset()
    }

    /// The position before the oldest entry.
    #[must_use]
    pub fn base(&self) -> Position {
        self.shared.state.borrow().oldest().start.position()
    }

    /// Returns the term of an entry of the log, or of its base.
    #[must_use]
    pub fn term(&self, index: u64) -> Option<u64> {
        let state = self.shared.state.borrow();
        match state.segment_of_entry(index) {
            Some(segment) => Some(segment.terms.of(index, segment.start.term)),
            None => (state.oldest().start.index == index).then(|| state.oldest().start.term),
        }
    }

    /// The offset of the next record.
    #[must_use]
    pub fn written_end(&self) -> Offset {
        self.shared.state.borrow().written().offset
    }

    #[must_use]
    pub fn durable_end(&self) -> Offset {
        self.shared.state.borrow().durable.offset
    }

    /// The last timestamp of the oldest segment, if the segment can be trimmed; `None` when only the active
    /// segment exists.
    #[must_use]
    pub fn oldest_sealed_timestamp(&self) -> Option<UnixMillis> {
        let state = self.shared.state.borrow();
        let is_sealed = 1 < state.segments.len();
        is_sealed.then(|| state.segments.front().map(|oldest| oldest.end.timestamp))?
    }

    /// The offset after the oldest segment, on the same condition.
    #[must_use]
    pub fn oldest_sealed_end(&self) -> Option<Offset> {
        let state = self.shared.state.borrow();
        state.segments.get(1).map(|next| next.start.offset)
    }

    /// Completes at the latest when the next segment is sealed, or when the log is closed.
    pub async fn next_change(&self) {
        self.shared.changed.notified().await;
    }

    #[must_use]
    pub fn last_timestamp(&self) -> UnixMillis {
        self.shared.state.borrow().written().timestamp
    }

    /// Looks for earlier attempts of a request among the written entries, committed or not.
    #[must_use]
    pub fn receipts(&self, part: &RequestPart, now: UnixMillis) -> FoundReceipts {
        self.shared.receipts.with(|table| {
            table.expire(now);
            table.find(part)
        })
    }

    /// The high-water marks that cover any number of the ranges, among the written entries.
    #[must_use]
    pub fn high_water_marks(&self, ranges: &[NumberRange]) -> Vec<RecordNumber> {
        if ranges.is_empty() {
            return Vec::new();
        }
        self.shared.receipts.with(|table| table.find_marks(ranges))
    }

    /// The encoded receipts of an entry, unless they are forgotten. The entry on disk may lack them, as in a pack.
    #[must_use]
    pub fn receipts_of(&self, entry: &BatchHeader) -> Option<Box<[u8]>> {
        self.shared.receipts.with(|table| {
            let found = table.starting_at(entry.base_offset).next()?;
            (found.offsets == (entry.base_offset..entry.end_offset()))
                .then(|| found.receipts.clone())
        })
    }

    /// The size of the log before packing, without the free space in its segments.
    #[must_use]
    pub fn size_bytes(&self) -> u64 {
        self.shared.state.borrow().size_bytes()
    }

    /// The size of the entries with the records from this offset on, if they are in memory and have at most `bytes_max`.
    #[must_use]
    pub fn tail_bytes(&self, from: Offset, bytes_max: usize) -> Option<usize> {
        let state = self.shared.state.borrow();
        if state.written().offset <= from {
            return Some(0);
        }
        state.tail.starting_at(from)?.try_fold(0, |sum, batch| {
            Some(sum + batch.header().length as usize).filter(|sum| *sum <= bytes_max)
        })
    }

    /// The memory that [`read`](Self::read) would need in addition to the tail.
    #[must_use]
    pub fn read_cost_bytes(&self, request: &ReadRequest) -> usize {
        let state = self.shared.state.borrow();
        let is_trimmed = request.from < state.start_offset();
        if request.end <= request.from
            || is_trimmed
            || state.tail.starting_at(request.from).is_some()
        {
            return 0;
        }
        let behind = state.segments.iter().filter(|segment| request.from < segment.end.offset);
        let bytes = behind.map(Segment::unpacked_bytes).sum::<u64>();
        usize::try_from(bytes).unwrap_or(usize::MAX).min(request.bytes_max + CHUNK_BYTES_MAX)
    }

    /// Returns the batches with the records of `[from, end)`, the oldest first, up to the limits, but at least
    /// one batch if there are records. The first batch may begin before `from`, and the last one may end after
    /// `end`: use [`Batch::records_from`], and stop at `end`.
    ///
    /// # Errors
    /// See [`ReadError`].
    ///
    /// # Cancel safety
    /// Dropping the future changes nothing.
    pub async fn read(&self, request: &ReadRequest) -> Result<Vec<Batch>, ReadError> {
        self.read_sequentially(request, &mut None).await
    }

    /// The same as [`read`](Self::read), but a large read from disk leaves its scan in `ahead`. If the next read begins
    /// where that one ended, it continues the scan, and from then on the disk also works between the reads.
    ///
    /// # Errors
    /// See [`ReadError`].
    ///
    /// # Cancel safety
    /// Dropping the future changes nothing but `ahead`.
    pub async fn read_sequentially(
        &self,
        request: &ReadRequest,
        ahead: &mut Option<ReadAhead<S>>,
    ) -> Result<Vec<Batch>, ReadError> {
        let start = self.start_offset();
        if request.from < start {
            return Err(ReadError::Trimmed { start });
        }
        let mut partial = PartialRead::new(request);
        if partial.is_complete() || self.take_from_tail(&mut partial) {
            return Ok(partial.batches);
        }
        let scan = ahead.take().and_then(|ahead| ahead.resume(&self.shared, request.from));
        let is_sequential = scan.is_some();
        if let Some(scan) = scan {
            *ahead = self.take_from_scan(&mut partial, scan).await?;
        }
        while !partial.is_complete() {
            let next = partial.next;
            let expected_bytes =
                if is_sequential { usize::MAX } else { self.expected_bytes(&partial) };
            *ahead = self.take_from_segment(&mut partial, expected_bytes).await?;
            // The rest may be in the tail.
            if next == partial.next || self.take_from_tail(&mut partial) {
                break;
            }
        }
        Ok(partial.batches)
    }

    /// Returns entries from `index` on, commands included. It stops at the end of a segment, and after the entry with
    /// which they take at least `bytes_max`. The result is empty if the log does not have the entry.
    ///
    /// # Errors
    /// See [`ReadError`].
    ///
    /// # Cancel safety
    /// Dropping the future changes nothing.
    pub async fn entries(&self, index: u64, bytes_max: usize) -> Result<Vec<Batch>, ReadError> {
        let (mut entries, mut bytes) = (Vec::new(), 0);
        let mut fill = |batch: &Batch| {
            bytes += batch.header().padded_bytes();
            entries.push(batch.clone());
            bytes_max <= bytes
        };
        let (segment, expected_bytes) = {
            let state = self.shared.state.borrow();
            if let Some(mut tail) = state.tail.starting_at_entry(index) {
                tail.any(fill);
                return Ok(entries);
            }
            let Some(segment) = state.segment_of_entry(index) else { return Ok(entries) };
            let savings = (segment.unpacked_bytes() / segment.end_position).max(1);
            (segment.number, bytes_max / usize::try_from(savings).unwrap_or(usize::MAX))
        };
        let start = |segment: &Segment<_>| position_of(segment.index.before_index(index));
        let Some(mut scan) = self.scan_segment(segment, start, expected_bytes).await? else {
            return Ok(entries);
        };
        while let Some((batch, _)) = scan.next().await? {
            if batch.header().kind.is_entry() && index <= batch.header().index && fill(&batch) {
                break;
            }
        }
        Ok(entries)
    }

    /// Returns the offset of the first record with a timestamp of `timestamp` or later. If there is none,
    /// returns the offset of the next record.
    ///
    /// # Errors
    /// See [`ReadError`].
    ///
    /// # Cancel safety
    /// Dropping the future changes nothing.
    pub async fn offset_at(&self, timestamp: UnixMillis) -> Result<Offset, ReadError> {
        let (segment, mut offset, buffered) = {
            let state = self.shared.state.borrow();
            let Some(segment) = state.reaching(timestamp) else {
                return Ok(state.written().offset);
            };
            if timestamp <= segment.start.timestamp {
                return Ok(segment.start.offset);
            }
            let is_active = segment.number == state.active().number;
            let buffered = state.tail.buffered_offset_at(timestamp).filter(|_| is_active);
            (segment.number, segment.start.offset, buffered)
        };
        let start = |segment: &Segment<_>| position_of(segment.index.before_timestamp(timestamp));
        let Some(mut batches) = self.scan_segment(segment, start, INTERVAL_BYTES as usize).await?
        else {
            return Err(ReadError::Trimmed { start: self.start_offset() });
        };
        while let Some((batch, _)) = batches.next().await? {
            offset = batch.header().base_offset;
            if timestamp <= batch.header().timestamp {
                return Ok(offset);
            }
            offset = batch.header().end_offset();
        }
        Ok(buffered.unwrap_or(offset))
    }

    /// The number of the oldest segment whose number is at least `number`.
    #[must_use]
    pub fn first_segment_from(&self, number: u64) -> Option<u64> {
        let segments = &self.shared.state.borrow().segments;
        segments.get(segments.partition_point(|it| it.number < number)).map(|it| it.number)
    }

    /// The number of the segment that is closest to a record.
    #[must_use]
    pub fn segment_of_record(&self, offset: Offset) -> u64 {
        self.shared.state.borrow().segment_of(offset).number
    }

    /// The number of the segment with an entry.
    #[must_use]
    pub fn segment_of_entry(&self, index: u64) -> Option<u64> {
        self.shared.state.borrow().segment_of_entry(index).map(|segment| segment.number)
    }

    /// Reads all batches of a segment from the disk, and awaits `pace` with the size of each.
    ///
    /// # Errors
    /// See [`ReadError`]. A truncation during the call can look like damage.
    ///
    /// # Cancel safety
    /// Dropping the future changes nothing.
    pub async fn verify_segment(
        &self,
        segment: u64,
        mut pace: impl AsyncFnMut(usize),
    ) -> Result<(), ReadError> {
        if let Some(mut scan) = self.scan_segment(segment, |_| 0, CHUNK_BYTES_MAX).await? {
            while let Some((batch, _)) = scan.next().await? {
                pace(batch.header().padded_bytes()).await;
            }
        }
        Ok(())
    }

    /// Adds batches from the tail, beginning at `partial.next`. Returns false if the tail begins later.
    fn take_from_tail(&self, partial: &mut PartialRead) -> bool {
        let state = self.shared.state.borrow();
        let Some(batches) = state.tail.starting_at(partial.next) else {
            return false;
        };
        for batch in batches {
            if partial.is_complete() {
                break;
            }
            partial.push(batch.clone());
        }
        true
    }

    /// Adds batches from the segment that contains `partial.next`, at most to the end of the segment. Returns the scan
    /// if the next read could continue it.
    async fn take_from_segment(
        &self,
        partial: &mut PartialRead,
        expected_bytes: usize,
    ) -> Result<Option<ReadAhead<S>>, ReadError> {
        let segment = self.segment_of_record(partial.next);
        let start = |segment: &Segment<_>| self.resume_position(segment, partial.next);
        let Some(scan) = self.scan_segment(segment, start, expected_bytes).await? else {
            return Err(ReadError::Trimmed { start: self.start_offset() });
        };
        let ahead = self.take_from_scan(partial, scan).await?;
        Ok(ahead.filter(|_| CHUNK_BYTES_MAX <= expected_bytes))
    }

    async fn take_from_scan(
        &self,
        partial: &mut PartialRead,
        mut scan: SegmentScan<S>,
    ) -> Result<Option<ReadAhead<S>>, ReadError> {
        let mut last = None;
        while !partial.is_complete() {
            let Some((batch, position)) = scan.next().await? else {
                break;
            };
            partial.push(batch.clone());
            last = Some((batch, position));
        }
        let Some((batch, position)) = last else { return Ok(None) };
        let offset = batch.header().base_offset;
        self.remember(ResumePoint { offset, segment: scan.segment(), position });
        let has_more = partial.is_complete() && partial.next < partial.end;
        Ok(has_more.then(|| scan.pause(batch, position)).flatten())
    }

    /// Estimates the size of the records that are still to be read from their mean size in the segment.
    fn expected_bytes(&self, partial: &PartialRead) -> usize {
        let state = self.shared.state.borrow();
        let segment = state.segment_of(partial.next);
        let records = segment.record_count().max(1);
        let record_bytes = segment.end_position.div_ceil(records);
        let bytes = record_bytes.saturating_mul(partial.records_left);
        usize::try_from(bytes).unwrap_or(usize::MAX).min(partial.bytes_left)
    }

    /// Returns the last known position of a batch at or before the one that contains `offset`.
    fn resume_position(&self, segment: &Segment<S::File>, offset: Offset) -> u64 {
        let indexed = position_of(segment.index.at_offset(offset));
        // The index of a pack has all bundles, and a cached position may be from before packing.
        if segment.pack.is_some() && !is_planted(Bug::KeepPositions) {
            return indexed;
        }
        let resume = self.resume.borrow();
        let cached = resume.iter().filter(|it| it.segment == segment.number && it.offset <= offset);
        cached.map(|point| point.position).fold(indexed, u64::max)
    }

    fn remember(&self, point: ResumePoint) {
        let mut resume = self.resume.borrow_mut();
        let is_point = |known: &ResumePoint| {
            (known.segment, known.position) == (point.segment, point.position)
        };
        if resume.iter().any(is_point) {
            return;
        }
        if resume.len() == RESUME_POINTS_MAX {
            resume.pop_front();
        }
        resume.push_back(point);
    }

    /// Scans the batches of a segment, of which about `expected_bytes` are needed. Returns `None` if the segment was trimmed
    /// in the meantime. `start` is called once the file is open, because packing changes positions.
    async fn scan_segment(
        &self,
        number: u64,
        start: impl FnOnce(&Segment<S::File>) -> u64,
        expected_bytes: usize,
    ) -> Result<Option<SegmentScan<S>>, ReadError> {
        let Some(file) = self.shared.file(number).await.map_err(ReadError::Io)? else {
            return Ok(None);
        };
        let position = self.shared.state.borrow_mut().by_number(number).map_or(0, |it| start(it));
        let chunk_bytes = expected_bytes.clamp(CHUNK_BYTES_MIN, CHUNK_BYTES_MAX);
        let scan = SegmentScan::new(&self.shared, number, file, position, chunk_bytes);
        Ok(Some(scan.with_read_ahead(expected_bytes)))
    }
}

/// Without an index entry, a scan begins at the head.
fn position_of(entry: Option<&IndexEntry>) -> u64 {
    entry.map_or(0, |entry| entry.position)
}

/// The batches of an unfinished read, and the rest of its limits.
pub struct PartialRead {
    batches: Vec<Batch>,
    next: Offset,
    end: Offset,
    bytes_left: usize,
    records_left: u64,
}

impl PartialRead {
    #[must_use]
    pub fn new(request: &ReadRequest) -> PartialRead {
        PartialRead {
            batches: Vec::new(),
            next: request.from,
            end: request.end,
            bytes_left: request.bytes_max.max(1),
            records_left: (request.records_max as u64).max(1),
        }
    }

    #[must_use]
    pub fn into_batches(self) -> Vec<Batch> {
        self.batches
    }

    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.end <= self.next || self.bytes_left == 0 || self.records_left == 0
    }

    /// Adds a batch, unless it ends before the requested range or has no records.
    pub fn push(&mut self, batch: Batch) {
        let header = batch.header();
        let end_offset = header.end_offset();
        if !header.kind.has_records() || end_offset <= self.next {
            return;
        }
        let records = end_offset.0 - self.next.0;
        self.records_left = self.records_left.saturating_sub(records);
        self.bytes_left = self.bytes_left.saturating_sub(batch.payload().len());
        self.next = end_offset;
        self.batches.push(batch);
    }
}
