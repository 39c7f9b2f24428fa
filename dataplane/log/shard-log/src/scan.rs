//! A reader's scan of one segment, which can last for several reads.

use std::rc::Rc;

use model::Offset;
use storage::Storage;

use crate::batch::Batch;
use crate::cursor::{CursorError, READS_MAX};
use crate::error::{Corruption, ReadError};
use crate::segment;
use crate::segment_cursor::SegmentCursor;
use crate::state::Shared;

/// The largest disk read, except for a larger batch.
pub(crate) const CHUNK_BYTES_MAX: usize = 1 << 20;
/// The memory of a [`ReadAhead`]: its reads, the chunk that it decodes, and its last batch.
pub const READ_AHEAD_BYTES_MAX: usize = (READS_MAX + 2) * CHUNK_BYTES_MAX;

/// A scan of one segment. It distinguishes damage from trimming.
pub(crate) struct SegmentScan<S: Storage> {
    shared: Rc<Shared<S>>,
    segment: u64,
    cursor: SegmentCursor<S::File>,
    /// A batch to return before those of the cursor, and its position.
    repeated: Option<(Batch, u64)>,
}

/// A scan between two reads. Its disk reads go on meanwhile.
pub struct ReadAhead<S: Storage>(SegmentScan<S>);

impl<S: Storage> SegmentScan<S> {
    /// Begins at `position` in the file that [`Shared::file`] has just returned.
    pub(crate) fn new(
        shared: &Rc<Shared<S>>,
        segment: u64,
        file: Rc<S::File>,
        position: u64,
        chunk_bytes: usize,
    ) -> Self {
        let mut state = shared.state.borrow_mut();
        let scanned = state.by_number(segment).expect("the segment has a file");
        let cursor = SegmentCursor::new(file, scanned, position, chunk_bytes);
        SegmentScan { shared: Rc::clone(shared), segment, cursor, repeated: None }
    }

    pub(crate) fn with_read_ahead(self, bytes: usize) -> Self {
        SegmentScan { cursor: self.cursor.with_read_ahead(bytes), ..self }
    }

    pub(crate) fn segment(&self) -> u64 {
        self.segment
    }

    /// Returns the next batch and its position.
    pub(crate) async fn next(&mut self) -> Result<Option<(Batch, u64)>, ReadError> {
        if let Some(repeated) = self.repeated.take() {
            return Ok(Some(repeated));
        }
        let next = self.cursor.next().await;
        let position = self.cursor.position();
        let what = match next {
            Ok(None) => return Ok(None),
            Ok(Some(batch)) => {
                let header = batch.header();
                if header.segment == self.segment && header.log_id == self.shared.log_id {
                    return Ok(Some((batch, position)));
                }
                format!("a batch of segment {} of log {:x}", header.segment, header.log_id.0)
            }
            Err(CursorError::Io(error)) => return Err(ReadError::Io(error)),
            Err(CursorError::Bad(error)) => error.to_string(),
        };
        // Trimming may have recycled the file during the scan.
        let mut state = self.shared.state.borrow_mut();
        if state.by_number(self.segment).is_none() {
            return Err(ReadError::Trimmed { start: state.start_offset() });
        }
        let path = segment::path(&self.shared.directory, self.segment);
        Err(ReadError::Corrupt(Corruption { path, position, what }))
    }

    /// Keeps the scan with its `last` batch, in which the next read may begin. `None` if the batch is too large to keep.
    pub(crate) fn pause(self, last: Batch, position: u64) -> Option<ReadAhead<S>> {
        let fits = last.header().padded_bytes() <= CHUNK_BYTES_MAX;
        fits.then(|| ReadAhead(SegmentScan { repeated: Some((last, position)), ..self }))
    }
}

impl<S: Storage> ReadAhead<S> {
    /// Returns the scan if it is at `from`, and if the log has been neither reopened nor truncated in its segment.
    pub(crate) fn resume(self, shared: &Rc<Shared<S>>, from: Offset) -> Option<SegmentScan<S>> {
        let ReadAhead(scan) = self;
        let last = scan.repeated.as_ref()?.0.header();
        let last_index = shared.state.borrow_mut().by_number(scan.segment)?.end.index;
        let is_valid = Rc::ptr_eq(shared, &scan.shared) && scan.cursor.last_index() <= last_index;
        let is_next = (last.base_offset..=last.end_offset()).contains(&from);
        (is_valid && is_next).then(|| scan.with_read_ahead(usize::MAX))
    }
}
