//! The size of records, beside the disk space that they take.

use std::iter::Sum;

/// The sizes of one log, or the sum for several.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LogSizes {
    /// Data and partition keys. Estimated for segments that were sealed before the log was opened, and are not packed.
    pub record_bytes: u64,
    /// The files of all segments, with their free space.
    pub disk_bytes: u64,
    /// The estimated part of `disk_bytes` that a higher format level would free.
    pub reclaimable_bytes: u64,
}

impl Sum for LogSizes {
    fn sum<I: Iterator<Item = LogSizes>>(all: I) -> LogSizes {
        all.fold(LogSizes::default(), |sum, next| LogSizes {
            record_bytes: sum.record_bytes.saturating_add(next.record_bytes),
            disk_bytes: sum.disk_bytes.saturating_add(next.disk_bytes),
            reclaimable_bytes: sum.reclaimable_bytes.saturating_add(next.reclaimable_bytes),
        })
    }
}
