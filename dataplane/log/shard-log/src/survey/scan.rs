//! Finds the undamaged batches of one segment, wherever they are in its file.

use std::ops::Range;
use std::rc::Rc;

use storage::{BLOCK_BYTES, LogFile};

use crate::batch::Batch;
use crate::cursor::{Cursor, CursorError};
use crate::format::{
    BatchHeader, BatchKind, DecodeError, HEADER_BYTES, LogId, is_unknown_batch, is_unknown_head,
};
use crate::recover::{Command, Head, continues, decode_head, is_head_of};
use crate::scan::CHUNK_BYTES_MAX;
use crate::segment::End;

/// Undamaged batches that follow each other in a file and in the log.
#[derive(Clone, Debug)]
pub(crate) struct Run {
    pub(crate) segment: u64,
    pub(crate) positions: Range<u64>,
    /// The state of the log before the first batch, but with that batch's timestamp.
    pub(crate) before: End,
    pub(crate) after: End,
    pub(crate) records: u64,
    pub(super) commands: Vec<Command>,
    pub(super) is_packed: bool,
    /// The highest position that a batch of the run proves to have been durable.
    pub(super) durable_end: u64,
    pub(super) has_hard_state: bool,
    pub(super) last_kind: BatchKind,
    pub(super) next_block: NextBlock,
    /// The entries, if they are in the journal instead of the segment.
    pub(crate) journaled: Vec<Batch>,
}

/// The content of the block after a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NextBlock {
    /// Zeros, or the end of the file.
    Empty,
    /// A header of this segment that the format does not define.
    UnknownBatch,
    Other,
}

/// The part of a file that belongs to the log, according to the later segments.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Limits {
    /// Without effect in a pack.
    pub(super) end_position: Option<u64>,
    pub(super) last_index: Option<u64>,
}

#[derive(Default)]
pub(super) struct ScannedSegment {
    pub(super) head: Option<Head>,
    /// True if the head is invalid in a way that no crash explains.
    pub(super) has_damaged_head: bool,
    /// In the order of the file.
    pub(super) runs: Vec<Run>,
}

/// A later version has written the batch at this position.
pub(super) struct LaterFormat(pub(super) u64);

/// Reads a file block by block where it has no valid batch. Unreadable blocks count as damaged.
pub(super) struct TolerantCursor<F> {
    file: Rc<F>,
    cursor: Cursor<F>,
    has_small_reads: bool,
}

impl<F: LogFile> TolerantCursor<F> {
    pub(super) fn new(file: Rc<F>, chunk_bytes: usize) -> Self {
        let cursor = Cursor::new(Rc::clone(&file), 0, file.size_bytes(), chunk_bytes);
        TolerantCursor { file, cursor, has_small_reads: false }
    }

    /// Returns the position of the next block or batch, and its content. The error is `None` if the disk cannot read it.
    pub(super) async fn next(&mut self) -> Option<(u64, Result<Batch, Option<BadBlock>>)> {
        let (position, size_bytes) = (self.cursor.position(), self.file.size_bytes());
        if size_bytes <= position {
            return None;
        }
        let mut peeked = self.cursor.peek().await;
        if matches!(peeked, Err(CursorError::Io(_))) && !self.has_small_reads {
            // A bad sector fails the whole read that includes it.
            self.has_small_reads = true;
            self.cursor = Cursor::new(Rc::clone(&self.file), position, size_bytes, BLOCK_BYTES);
            peeked = self.cursor.peek().await;
        }
        let found = match peeked {
            Ok(batch) => Ok(batch),
            Err(CursorError::Io(_)) => Err(None),
            Err(CursorError::Bad(error)) => {
                let bytes = self.cursor.peek_bytes().await.ok();
                Err(bytes
                    .map(|it| BadBlock { error, start: it.slice(..it.len().min(HEADER_BYTES)) }))
            }
        };
        self.cursor.skip(found.as_ref().map_or(BLOCK_BYTES, |it| it.header().padded_bytes()));
        Some((position, found))
    }
}

pub(super) struct BadBlock {
    error: DecodeError,
    /// The place of a header.
    start: bytes::Bytes,
}

pub(super) async fn scan_segment<F: LogFile>(
    file: Rc<F>,
    (log_id, number): (LogId, u64),
    limits: Limits,
) -> Result<ScannedSegment, LaterFormat> {
    let mut scanned = ScannedSegment::default();
    let mut cursor = TolerantCursor::new(file, CHUNK_BYTES_MAX);
    while let Some((position, found)) = cursor.next().await {
        let next_block = match found {
            Ok(batch) if batch.header().segment != number => NextBlock::Other,
            Ok(batch) if batch.header().log_id != log_id => {
                scanned.has_damaged_head |= position == 0;
                NextBlock::Other
            }
            Ok(batch) => {
                scanned.add(&batch, position, limits)?;
                NextBlock::Other
            }
            Err(None) => NextBlock::Other,
            Err(Some(BadBlock { error, start })) => {
                let is_unknown = is_unknown_batch(&start, log_id, number);
                if error == DecodeError::LaterFormat && (is_unknown || position == 0) {
                    return Err(LaterFormat(position));
                }
                scanned.has_damaged_head |= position == 0 && is_unknown_head(&start);
                match is_unknown {
                    true => NextBlock::UnknownBatch,
                    false if start.iter().all(|byte| *byte == 0) => NextBlock::Empty,
                    false => NextBlock::Other,
                }
            }
        };
        if let Some(run) = scanned.runs.last_mut().filter(|run| run.positions.end == position) {
            run.next_block = next_block;
        }
    }
    Ok(scanned)
}

impl ScannedSegment {
    /// Adds a batch of this segment, unless it is outside the limits.
    fn add(&mut self, batch: &Batch, position: u64, limits: Limits) -> Result<(), LaterFormat> {
        let header = batch.header();
        if is_head_of(header.segment, header) {
            if position != 0 {
                self.has_damaged_head |= self.head.is_none();
                return Ok(());
            }
            self.head = Some(decode_head(batch).ok_or(LaterFormat(0))?);
        }
        let is_packed = header.kind.is_in_pack();
        if !is_packed && limits.end_position.is_some_and(|end| end <= position) {
            return Ok(());
        }
        let mut entries = batch.unbundle().unwrap_or_default();
        entries.retain(|it| limits.last_index.is_none_or(|last| it.header().index <= last));
        let Some(first) = entries.first().map(Batch::header) else { return Ok(()) };
        if !self.runs.last().is_some_and(|run| run.is_continued_by(first, position, is_packed)) {
            self.runs.push(Run::before(first, position, is_packed));
        }
        let run = self.runs.last_mut().expect("there is one now");
        run.positions.end = position + header.padded_bytes() as u64;
        entries.iter().for_each(|entry| run.push(entry));
        Ok(())
    }
}

impl Run {
    pub(super) fn before(first: &BatchHeader, position: u64, is_packed: bool) -> Run {
        let index = first.index.saturating_sub(u64::from(first.kind.is_entry()));
        let before = End { offset: first.base_offset, index, ..End::after(first) };
        Run {
            segment: first.segment,
            positions: position..position,
            before,
            after: before,
            records: 0,
            commands: Vec::new(),
            is_packed,
            durable_end: 0,
            has_hard_state: false,
            last_kind: first.kind,
            next_block: NextBlock::Empty,
            journaled: Vec::new(),
        }
    }

    pub(super) fn is_continued_by(
        &self,
        next: &BatchHeader,
        position: u64,
        is_packed: bool,
    ) -> bool {
        // The entries of a bundle have no checksums of their own.
        let end = End { checksum: if is_packed { 0 } else { self.after.checksum }, ..self.after };
        (self.positions.end, self.is_packed) == (position, is_packed)
            && continues(next, next.log_id, self.segment, &end)
    }

    pub(super) fn push(&mut self, batch: &Batch) {
        let header = batch.header();
        (self.after, self.last_kind) = (End::after(header), header.kind);
        self.durable_end = self.durable_end.max(header.durable_end);
        self.has_hard_state |= header.kind == BatchKind::HardState;
        if !batch.is_gap() {
            self.records += u64::from(header.record_count);
        }
        self.commands.extend(Command::of(batch));
    }
}
