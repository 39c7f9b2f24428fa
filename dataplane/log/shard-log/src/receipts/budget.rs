//! The memory that the tables of all logs of a process share. The largest tables forget first, so that a busy shard does not
//! shorten the window of a quiet one.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use model::{RECEIPT_WINDOW, UnixMillis};

use super::table::{Table, TableEntry};

const STANDARD_BYTES: usize = 64 << 20;
/// Each pass over all tables frees the budget divided by this number.
const FREED_DIVISOR: usize = 64;

#[derive(Debug)]
pub struct ReceiptBudget {
    bytes_max: usize,
    bytes: AtomicUsize,
    /// The time of the newest receipt that was forgotten for lack of memory, in Unix milliseconds.
    evicted_until: AtomicU64,
    /// No thread takes this lock while it has that of a table.
    tables: Mutex<Vec<Weak<SharedTable>>>,
}

/// The table of one log, which other threads shrink too.
#[derive(Debug)]
pub(crate) struct SharedTable {
    table: Mutex<Table>,
    budget: Arc<ReceiptBudget>,
}

impl Default for ReceiptBudget {
    fn default() -> ReceiptBudget {
        ReceiptBudget::new(STANDARD_BYTES)
    }
}

impl ReceiptBudget {
    #[must_use]
    pub fn new(bytes_max: usize) -> ReceiptBudget {
        let (bytes, evicted_until, tables) = Default::default();
        ReceiptBudget { bytes_max, bytes, evicted_until, tables }
    }

    #[must_use]
    pub fn used_bytes(&self) -> usize {
        self.bytes.load(Ordering::Relaxed)
    }

    /// The age up to which no table has lost a receipt for lack of memory.
    #[must_use]
    pub fn window(&self, now: UnixMillis) -> Duration {
        now.since(UnixMillis(self.evicted_until.load(Ordering::Relaxed))).min(RECEIPT_WINDOW)
    }

    fn enforce(&self, now: UnixMillis) {
        if self.used_bytes() <= self.bytes_max {
            return;
        }
        // Another thread is freeing memory already.
        let Ok(registered) = self.tables.try_lock() else { return };
        let tables: Vec<_> = registered.iter().filter_map(Weak::upgrade).collect();
        // Idle logs do not expire their receipts by themselves.
        let size = |table: &mut Table| {
            table.expire(now);
            table.bytes()
        };
        let sizes = tables.iter().map(|table| table.with(size)).collect();
        let share = fair_share(sizes, self.bytes_max - self.bytes_max / FREED_DIVISOR);
        let evicted = tables.iter().filter_map(|table| table.with(|it| it.shrink_to(share))).max();
        self.evicted_until.fetch_max(evicted.unwrap_or_default().0, Ordering::Relaxed);
    }
}

impl SharedTable {
    pub(crate) fn new(budget: &Arc<ReceiptBudget>) -> Arc<SharedTable> {
        let table = Arc::new(SharedTable { table: Mutex::default(), budget: Arc::clone(budget) });
        let mut tables = lock(&budget.tables);
        tables.retain(|table| 0 < table.strong_count());
        tables.push(Arc::downgrade(&table));
        table
    }

    pub(crate) fn push(&self, entry: TableEntry) {
        let now = entry.timestamp;
        self.with(|table| table.push(entry));
        self.budget.enforce(now);
    }

    /// Uses the table, and counts the change of its size.
    pub(crate) fn with<T>(&self, work: impl FnOnce(&mut Table) -> T) -> T {
        let mut table = lock(&self.table);
        let before = table.bytes();
        let result = work(&mut table);
        if table.bytes() != before {
            self.budget.bytes.fetch_add(table.bytes().wrapping_sub(before), Ordering::Relaxed);
        }
        result
    }
}

impl Drop for SharedTable {
    fn drop(&mut self) {
        self.with(std::mem::take);
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The largest limit for each size with which their sum is at most `total`.
fn fair_share(mut sizes: Vec<usize>, mut total: usize) -> usize {
    sizes.sort_unstable();
    for (size, remaining) in sizes.iter().zip((1..=sizes.len()).rev()) {
        if total / remaining < *size {
            return total / remaining;
        }
        total -= size;
    }
    usize::MAX
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_tables_leave_their_share_to_large_ones() {
        assert_eq!(fair_share(vec![900, 10, 500], 610), 300);
        assert_eq!(fair_share(vec![900, 10, 200], 610), 400);
        assert_eq!(fair_share(vec![400, 10, 200], 610), usize::MAX);
    }
}
