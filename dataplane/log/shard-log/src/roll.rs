//! Starts new segments, and decides on their size.

use storage::{BLOCK_BYTES, Extents, LogFile, Storage};

use crate::Options;
use crate::append::{NewBatch, Writer, fenced, is_full};
use crate::error::LogAppendError;
use crate::format::{
    BatchHeader, BatchKind, HEADER_BYTES, PreviousSegment, SegmentHead, encode_batch, padded,
};
use crate::prepare::{NewSegment, is_small};
use crate::segment::{End, Segment};
use crate::terms::Terms;

const START_SEGMENT: &str = "start the next segment";

impl<S: Storage> Writer<S> {
    /// Seals the active segment, and starts the next one with space for `bytes`.
    pub(crate) async fn roll(&mut self, bytes: usize) -> Result<(), LogAppendError> {
        // The next head contains the end of this segment, which must be correct after any crash.
        self.write_back().await?;
        let previous = self.state().active().as_previous();
        let end = self.state().written();
        match self.start_segment(Some(previous), end, self.next_segment(), bytes).await {
            // Callers would report a full disk. To open the log again also closes most of its files.
            Err(LogAppendError::NextSegment(error)) if storage::lacks_open_files(&error) => {
                self.fenced = Some(START_SEGMENT);
                return Err(fenced(START_SEGMENT)(error));
            }
            started => started?,
        }
        self.update_receipt_files();
        self.update_witness().await;
        Ok(())
    }

    /// Starts a segment of the smallest size, because the disk may be nearly full, or the log idle.
    pub(crate) async fn continue_at(
        &mut self,
        previous: Option<(PreviousSegment, Terms)>,
        end: End,
    ) -> Result<(), LogAppendError> {
        let next = NewSegment { size_bytes: self.options.segment_bytes_min, ..self.next_segment() };
        self.start_segment(previous, end, next, 0).await
    }

    /// Starts the segment after `previous`, and makes its head durable.
    async fn start_segment(
        &mut self,
        previous: Option<(PreviousSegment, Terms)>,
        end: End,
        next: NewSegment,
        bytes: usize,
    ) -> Result<(), LogAppendError> {
        let (previous, terms) = previous.unzip();
        let head = SegmentHead {
            previous,
            hard_state: terms.unwrap_or_default().encode_with(&self.hard_state),
            image_index: self.image_index,
            image: self.image.clone(),
        };
        let payload = head.encode();
        let head_bytes = padded(HEADER_BYTES + payload.len());
        let number = next.number;
        let prepared = self
            .preparer
            .take(next, (head_bytes + bytes) as u64)
            .await
            .map_err(LogAppendError::NextSegment)?;
        // Recovery can do without the receipt file of only one sealed segment.
        self.receipt_files.wait().await;

        let new = NewBatch::after(&end, BatchKind::Head);
        let header = BatchHeader { durable_end: 0, ..self.header(&new, number, end) };
        let (header, buffer) = encode_batch(&header, &[&payload]);
        self.fenced = Some(START_SEGMENT);
        let (written, _) = prepared.file.write_durable_at(vec![buffer], 0).await;
        match written {
            Err(error) if is_full(&error) => {
                // The head may be complete on disk. Recovery would then end the log before later batches of the
                // active segment, so the file must be gone before the log continues.
                drop(prepared.file);
                let removed = self.remove_file(number).await;
                removed.map_err(|error| fenced(START_SEGMENT)(error.source))?;
                self.fenced = None;
                return Err(LogAppendError::NextSegment(error));
            }
            written => written.map_err(fenced(START_SEGMENT))?,
        }
        self.fenced = None;

        let segment = Segment::new(prepared.file, prepared.size_bytes, &header);
        self.durable_position = segment.end_position;
        self.unclean_bytes = 0;
        self.written_until = match prepared.extents {
            Extents::Written => segment.size_bytes,
            Extents::Unwritten => segment.end_position,
        };
        self.head_image_index = self.image_index;
        self.state().segments.push_back(segment);
        self.shared.changed.notify_waiters();
        self.shared.resized.notify_one();
        Ok(())
    }

    /// Starts preparing the next segment when the active one is half full.
    pub(crate) fn prepare_next(&mut self) {
        let half_full = {
            let state = self.state();
            state.active().size_bytes <= state.active().unpacked_bytes() * 2
        };
        if half_full && self.preparer.is_idle() {
            let next = self.next_segment();
            self.preparer.start(next);
        }
    }

    fn next_segment(&self) -> NewSegment {
        let (number, extents) = {
            let state = self.state();
            (state.active().number + 1, next_extents(state.active()))
        };
        let size_bytes_min = self.options.segment_bytes_min;
        NewSegment { number, size_bytes: self.next_size_bytes(), size_bytes_min, extents }
    }

    pub(crate) fn next_size_bytes(&self) -> u64 {
        let state = self.state();
        let grown = state.active().size_bytes.next_power_of_two().saturating_mul(GROWTH_FACTOR_MAX);
        let size_bytes = segment_size_bytes(&self.options, state.size_bytes());
        size_bytes.min(grown).max(self.options.segment_bytes_min)
    }
}

/// After an idle log was sealed, a few writes must not allocate a large segment again.
const GROWTH_FACTOR_MAX: u64 = 8;
/// Up to this size, a new segment has half the size of the log. Creating a segment slows appends down for a few
/// milliseconds, so a growing log should soon need few new segments.
const HALF_UNTIL_BYTES: u64 = 4 << 20;

/// Returns the size of the next segment. Beyond [`HALF_UNTIL_BYTES`] it is an eighth of the log, which limits
/// the scan of the active segment at start. The size is a power of two within the configured limits.
fn segment_size_bytes(options: &Options, log_bytes: u64) -> u64 {
    let wanted = (log_bytes / 2).min(HALF_UNTIL_BYTES).max(log_bytes / 8);
    let wanted = wanted.checked_next_power_of_two().unwrap_or(u64::MAX);
    let size_bytes = wanted.min(options.segment_bytes_max).max(options.segment_bytes_min);
    size_bytes.next_multiple_of(BLOCK_BYTES as u64)
}

/// Chooses the extents of the next segment by the batches of the active one.
fn next_extents<F>(active: &Segment<F>) -> Extents {
    let batch_count = active.batch_count + u64::from(0 < active.buffered_bytes);
    let batch_bytes = active.unpacked_bytes().checked_div(batch_count);
    if batch_bytes.is_none_or(is_small) { Extents::Written } else { Extents::Unwritten }
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;

    use super::*;
    use crate::index::SparseIndex;

    #[test]
    fn segments_grow_with_the_log_within_bounds() {
        let options = Options::standard();
        let size_kib = |log_mib: u64| segment_size_bytes(&options, log_mib << 20) >> 10;
        assert_eq!(size_kib(0), 256);
        assert_eq!(size_kib(1), 512);
        assert_eq!(size_kib(4), 2 << 10);
        assert_eq!(size_kib(16), 4 << 10);
        assert_eq!(size_kib(64), 8 << 10);
        assert_eq!(size_kib(1 << 20), 64 << 10);
    }

    #[test]
    fn only_segments_for_small_batches_are_filled_with_zeros() {
        for (batch_count, end_position, want) in [
            (0, 4 << 10, Extents::Written),
            (1_000, 4_000 << 10, Extents::Written),
            (1_000, 64_000 << 10, Extents::Unwritten),
        ] {
            let segment = Segment {
                number: 1,
                file: None::<Rc<()>>,
                cursors: Rc::default(),
                size_bytes: 64 << 20,
                start: End::default(),
                end: End::default(),
                end_position,
                buffered_bytes: 0,
                batch_count,
                index: SparseIndex::default(),
                terms: Terms::default(),
                pack: None,
                payload_bytes: None,
                reclaimable_bytes: 0,
            };
            assert_eq!(next_extents(&segment), want, "{batch_count} in {end_position}");
        }
    }
}
