//! Reads a segment in the same way whether or not it is packed.

use std::rc::Rc;
use std::vec;

use storage::LogFile;

use crate::batch::Batch;
use crate::cursor::{Cursor, CursorError};
use crate::format::{BatchKind, DecodeError};
use crate::segment::Segment;

/// Returns the batches of a segment, and the entries of each bundle instead of the bundle.
pub(crate) struct SegmentCursor<F> {
    cursor: Cursor<F>,
    segment: u64,
    is_pack: bool,
    /// A truncated pack still contains later entries. So does the file that it has replaced, if a crash brings that back.
    last_index: u64,
    /// The remaining entries of a bundle.
    bundled: vec::IntoIter<Batch>,
    position: u64,
    /// Keeps the packer from recycling the file.
    _counted: Rc<()>,
}

impl<F: LogFile> SegmentCursor<F> {
    /// Reads from `position` to the current end of the segment, as [`Cursor::new`] does.
    pub(crate) fn new(
        file: Rc<F>,
        segment: &Segment<F>,
        position: u64,
        chunk_bytes: usize,
    ) -> Self {
        SegmentCursor {
            cursor: Cursor::new(file, position, segment.end_position, chunk_bytes),
            segment: segment.number,
            is_pack: segment.pack.is_some(),
            last_index: segment.end.index,
            bundled: vec::IntoIter::default(),
            position,
            _counted: Rc::clone(&segment.cursors),
        }
    }

    pub(crate) fn with_read_ahead(self, bytes: usize) -> Self {
        SegmentCursor { cursor: self.cursor.with_read_ahead(bytes), ..self }
    }

    /// Reads all entries of a pack whose end no later head has recorded.
    pub(crate) fn without_last_index(self) -> Self {
        SegmentCursor { last_index: u64::MAX, ..self }
    }

    /// The position of the last result or error. An entry of a bundle has the position of its bundle.
    pub(crate) fn position(&self) -> u64 {
        self.position
    }

    /// The position after the last result, or after its bundle.
    pub(crate) fn next_position(&self) -> u64 {
        self.cursor.position()
    }

    pub(crate) fn last_index(&self) -> u64 {
        self.last_index
    }

    pub(crate) async fn next(&mut self) -> Result<Option<Batch>, CursorError> {
        let next = self.next_in_file().await?;
        // A batch of a later segment, as in a recycled file, must not pass for the end.
        Ok(next.filter(|it| {
            it.header().index <= self.last_index || it.header().segment != self.segment
        }))
    }

    async fn next_in_file(&mut self) -> Result<Option<Batch>, CursorError> {
        loop {
            if let Some(entry) = self.bundled.next() {
                return Ok(Some(entry));
            }
            self.position = self.cursor.position();
            let Some(batch) = self.cursor.next().await? else { return Ok(None) };
            let header = batch.header();
            // Positions in a pack and in the segment that it replaces differ, so the wrong file could hide records.
            if header.kind.is_in_pack() != self.is_pack {
                return Err(CursorError::Bad(DecodeError::Implausible));
            }
            if !matches!(header.kind, BatchKind::Bundle | BatchKind::PlainBundle) {
                return Ok(Some(batch));
            }
            self.bundled =
                batch.unbundle().ok_or(CursorError::Bad(DecodeError::Bundle))?.into_iter();
        }
    }
}
