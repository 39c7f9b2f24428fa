//! The sizes of a log, for metrics and for users.

use model::{LogSizes, Offset};
use storage::Storage;

use crate::format::RECORD_HEADER_BYTES;
use crate::read::Reader;
use crate::segment::Segment;

impl<S: Storage> Reader<S> {
    /// Until the [`Packer`](crate::Packer) has sampled a segment, its records count with the mean size of the others.
    #[must_use]
    pub fn sizes(&self) -> LogSizes {
        let segments = &self.shared.state.borrow().segments;
        let known = segments.iter().filter(|segment| segment.payload_bytes.is_some());
        let known_bytes: u64 = known.clone().filter_map(|segment| segment.payload_bytes).sum();
        let mean_bytes = known_bytes.checked_div(known.map(Segment::record_count).sum());
        let sizes = segments.iter().map(|segment| {
            let records = segment.record_count();
            let estimate = mean_bytes.unwrap_or(u64::MAX).saturating_mul(records);
            let bytes = segment.payload_bytes.unwrap_or(estimate).min(segment.unpacked_bytes());
            LogSizes {
                record_bytes: bytes.saturating_sub(records * RECORD_HEADER_BYTES as u64),
                disk_bytes: segment.size_bytes,
                reclaimable_bytes: segment.reclaimable_bytes,
            }
        });
        let disk_bytes = self.shared.unused.bytes();
        sizes.chain([LogSizes { disk_bytes, ..LogSizes::default() }]).sum()
    }

    /// Estimates the payload of the records from `from` on. It errs on the high side for segments without a sample.
    #[must_use]
    pub fn payload_bytes_from(&self, from: Offset) -> u64 {
        let segments = &self.shared.state.borrow().segments;
        let later = segments.iter().rev().take_while(|segment| from < segment.end.offset);
        let bytes = later.map(|segment| {
            let records = segment.end.offset.0 - from.max(segment.start.offset).0;
            let bytes = segment.payload_bytes.unwrap_or(segment.unpacked_bytes());
            bytes.saturating_mul(records) / segment.record_count().max(1)
        });
        bytes.sum()
    }

    /// Completes once the sizes have begun to change since the last call. A log may have one caller.
    pub async fn resized(&self) {
        self.shared.resized.notified().await;
    }

    /// Completes once the writer is gone.
    pub async fn closed(&self) {
        self.shared.closed().await;
    }
}
