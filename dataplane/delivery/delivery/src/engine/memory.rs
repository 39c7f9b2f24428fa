//! The memory budget that all deliveries of a process share.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// The smallest share, however many holders there are.
const ALLOWANCE_BYTES_MIN: usize = 64 << 10;

/// A budget for records that were read and are not delivered. All windows with records have equal shares. A
/// window that exceeds its share is delivered at once, so no window waits for another.
#[derive(Debug)]
pub struct Memory {
    bytes_max: usize,
    holders: AtomicUsize,
}

impl Memory {
    #[must_use]
    pub fn new(bytes_max: usize) -> Arc<Memory> {
        Arc::new(Memory { bytes_max, holders: AtomicUsize::new(0) })
    }

    /// The current share of one holder, in bytes.
    pub(crate) fn allowance(&self) -> usize {
        let holders = self.holders.load(Ordering::Relaxed).max(1);
        (self.bytes_max / holders).max(ALLOWANCE_BYTES_MIN)
    }

    /// Counts a holder until the returned guard is dropped.
    pub(crate) fn hold(self: &Arc<Memory>) -> MemoryHolder {
        self.holders.fetch_add(1, Ordering::Relaxed);
        MemoryHolder(Arc::clone(self))
    }
}

#[derive(Debug)]
pub(crate) struct MemoryHolder(Arc<Memory>);

impl Drop for MemoryHolder {
    fn drop(&mut self) {
        self.0.holders.fetch_sub(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn holders_have_equal_shares_of_the_budget() {
        let memory = Memory::new(1 << 20);
        assert_eq!(memory.allowance(), 1 << 20);
        let holders: Vec<MemoryHolder> = (0..4).map(|_| memory.hold()).collect();
        assert_eq!(memory.allowance(), 256 << 10);
        drop(holders);
        assert_eq!(memory.allowance(), 1 << 20);
        let _many: Vec<MemoryHolder> = (0..1000).map(|_| memory.hold()).collect();
        assert_eq!(memory.allowance(), ALLOWANCE_BYTES_MIN);
    }
}
