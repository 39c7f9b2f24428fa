//! One segment as the log keeps it in memory, and the names of segment files.

use std::io;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use model::{Offset, UnixMillis};
use storage::{Extents, Storage};

use crate::format::{BatchHeader, PackLayout, PackedSizes, PreviousSegment};
use crate::index::SparseIndex;
use crate::plain_bundle;
use crate::position::Position;
use crate::terms::Terms;

const FILE_SUFFIX: &str = ".segment";

/// Returns the file name, as in `00000000000000000042.segment`.
pub(crate) fn file_name(number: u64) -> String {
    format!("{number:020}{FILE_SUFFIX}")
}

/// Returns the number in a segment's file name; `None` for any other file.
pub(crate) fn parse_file_name(name: &str) -> Option<u64> {
    let digits = name.strip_suffix(FILE_SUFFIX)?;
    let number = digits.parse().ok()?;
    (file_name(number) == name).then_some(number)
}

pub(crate) fn path(directory: &Path, number: u64) -> PathBuf {
    directory.join(file_name(number))
}

/// Creates a file. It replaces one that an interrupted attempt has left, which never was part of the log.
pub(crate) async fn create<S: Storage>(
    storage: &S,
    path: &Path,
    size_bytes: u64,
    extents: Extents,
) -> io::Result<S::File> {
    match storage.create(path, size_bytes, extents).await {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
            storage.remove(path).await?;
            storage.create(path, size_bytes, extents).await
        }
        created => created,
    }
}

/// The end of the log at some point. The next batch's header is derived from these fields.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct End {
    pub(crate) offset: Offset,
    pub(crate) index: u64,
    pub(crate) term: u64,
    pub(crate) timestamp: UnixMillis,
    pub(crate) checksum: u32,
}

impl End {
    pub(crate) fn after(header: &BatchHeader) -> End {
        End {
            offset: header.end_offset(),
            index: header.index,
            term: header.term,
            timestamp: header.timestamp,
            checksum: header.checksum,
        }
    }

    /// The end of a log that has no batch before `base`.
    pub(crate) fn at(base: Position) -> End {
        let Position { index, term, offset, timestamp } = base;
        End { offset, index, term, timestamp, checksum: 0 }
    }

    pub(crate) fn position(&self) -> Position {
        let End { offset, index, term, timestamp, .. } = *self;
        Position { index, term, offset, timestamp }
    }
}

/// A segment. The last segment of a log is active and grows at `end_position`; the others are sealed.
pub(crate) struct Segment<F> {
    pub(crate) number: u64,
    /// Open for the active segment, and for segments that were read recently.
    pub(crate) file: Option<Rc<F>>,
    /// Each cursor has a clone, whichever handle of the file it reads.
    pub(crate) cursors: Rc<()>,
    pub(crate) size_bytes: u64,
    /// The state of the log before the segment's first batch.
    pub(crate) start: End,
    /// The state of the log after the segment's last batch.
    pub(crate) end: End,
    pub(crate) end_position: u64,
    /// The entries before `end` that are not in the file yet. Room for their bundle is reserved.
    pub(crate) buffered_bytes: usize,
    /// The batches after the head. Known only for the active segment.
    pub(crate) batch_count: u64,
    pub(crate) index: SparseIndex,
    pub(crate) terms: Terms,
    /// `Some` if the file is a pack. `end_position` and `index` then refer to the pack.
    pub(crate) pack: Option<PackedSizes>,
    /// The payloads of the entries with records. Only packs store this size, so recovery leaves other sealed segments
    /// without it.
    pub(crate) payload_bytes: Option<u64>,
    /// The estimated savings of a pack that the format level does not allow.
    pub(crate) reclaimable_bytes: u64,
}

impl<F> Segment<F> {
    /// Creates a segment that has only its head.
    pub(crate) fn new(file: F, size_bytes: u64, head: &BatchHeader) -> Segment<F> {
        Segment {
            number: head.segment,
            file: Some(Rc::new(file)),
            cursors: Rc::default(),
            size_bytes,
            start: End::after(head),
            end: End::after(head),
            end_position: head.padded_bytes() as u64,
            buffered_bytes: 0,
            batch_count: 0,
            index: SparseIndex::default(),
            terms: Terms::default(),
            pack: None,
            payload_bytes: Some(0),
            reclaimable_bytes: 0,
        }
    }

    /// Notes that a batch was written at the end of the file. A plain bundle has the buffered entries.
    pub(crate) fn extend_file(&mut self, batch: &BatchHeader) {
        self.index.add(batch.index_entry(self.end_position));
        self.end_position += batch.padded_bytes() as u64;
        (self.buffered_bytes, self.batch_count) = (0, self.batch_count + 1);
    }

    /// Adds an entry to the log, or another batch that is no bundle.
    pub(crate) fn push(&mut self, header: &BatchHeader) {
        self.payload_bytes = self.payload_bytes.map(|bytes| bytes + header.record_payload_bytes());
        self.advance_end(header);
    }

    pub(crate) fn advance_end(&mut self, header: &BatchHeader) {
        if header.term != self.end.term {
            self.terms.begin(header.index, header.term);
        }
        self.end = End::after(header);
    }

    pub(crate) fn set_layout(&mut self, layout: PackLayout) {
        self.pack = Some(layout.sizes);
        self.payload_bytes = Some(layout.sizes.record_bytes);
        self.end_position = layout.end_position;
        self.index = SparseIndex::from_entries(layout.index);
    }

    pub(crate) fn record_count(&self) -> u64 {
        self.end.offset.0 - self.start.offset.0
    }

    /// The size of the batches before any packing.
    pub(crate) fn unpacked_bytes(&self) -> u64 {
        let reserved_bytes = plain_bundle::padded_bytes(self.buffered_bytes) as u64;
        self.pack.map_or(self.end_position + reserved_bytes, |sizes| sizes.unpacked_bytes)
    }

    /// Describes the segment for the next head.
    pub(crate) fn as_previous(&self) -> (PreviousSegment, Terms) {
        let index = if self.pack.is_some() { Vec::new() } else { self.index.entries().to_vec() };
        let end_position = self.unpacked_bytes();
        (PreviousSegment { number: self.number, end_position, index }, self.terms.clone())
    }

    /// Returns the segment without the entries after `end`, and without its file.
    pub(crate) fn truncated(&self, end: End, end_position: u64) -> Segment<F> {
        let (mut index, mut terms) = (self.index.clone(), self.terms.clone());
        index.truncate(end.index);
        terms.truncate(end.index);
        let payload_bytes = self.payload_bytes.filter(|_| end.offset == self.end.offset);
        let cursors = Rc::clone(&self.cursors);
        Segment { file: None, cursors, end, end_position, index, terms, payload_bytes, ..*self }
    }

    pub(crate) fn free_bytes(&self) -> u64 {
        if self.pack.is_some() { 0 } else { self.size_bytes - self.unpacked_bytes() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_exact_file_names_are_segments() {
        assert_eq!(parse_file_name(&file_name(42)), Some(42));
        assert_eq!(parse_file_name(&file_name(u64::MAX)), Some(u64::MAX));
        for other in ["42.segment", "00000000000000000042.seg", "+0000000000000000042.segment", ""]
        {
            assert_eq!(parse_file_name(other), None, "{other}");
        }
    }
}
