//! The memory budget that the copies of all tables share.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::error::TableError;

pub(crate) struct TableBudget {
    bytes_max: usize,
    copies: Mutex<CopySizes>,
}

#[derive(Default)]
struct CopySizes {
    by_id: HashMap<u64, usize>,
    total: usize,
    /// The memory that copies can do without. It is not part of `total`, so it never makes a copy fail.
    spare: usize,
    last_id: u64,
}

/// The memory of one copy.
pub(crate) struct BudgetShare {
    budget: Arc<TableBudget>,
    id: u64,
    spare: usize,
}

impl TableBudget {
    pub(crate) fn new(bytes_max: usize) -> Arc<TableBudget> {
        Arc::new(TableBudget { bytes_max, copies: Mutex::default() })
    }

    pub(crate) fn share(self: &Arc<Self>) -> BudgetShare {
        let mut copies = self.copies();
        copies.last_id += 1;
        BudgetShare { budget: Arc::clone(self), id: copies.last_id, spare: 0 }
    }

    fn copies(&self) -> MutexGuard<'_, CopySizes> {
        self.copies.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl BudgetShare {
    /// Max-min fairness: a copy fails only if the budget would be exceeded even if no other copy were larger. So large
    /// tables cannot stop small ones, and give way with their own next request.
    pub(crate) fn resize(&mut self, bytes: usize) -> Result<(), TableError> {
        let (mut copies, bytes_max) = (self.budget.copies(), self.budget.bytes_max);
        let before = copies.by_id.insert(self.id, bytes).unwrap_or(0);
        copies.total = copies.total + bytes - before;
        let fits = copies.total <= bytes_max
            || copies.by_id.values().map(|other| bytes.min(*other)).sum::<usize>() <= bytes_max;
        fits.then_some(()).ok_or(TableError::NoMemory)
    }

    /// Returns false if there is no room for this much spare memory. The copy must then free all of it.
    pub(crate) fn keep_spare(&mut self, bytes: usize) -> bool {
        let mut copies = self.budget.copies();
        let of_others = copies.spare - self.spare;
        let fits = copies.total + of_others + bytes <= self.budget.bytes_max;
        self.spare = if fits { bytes } else { 0 };
        copies.spare = of_others + self.spare;
        fits
    }
}

impl Drop for BudgetShare {
    fn drop(&mut self) {
        let mut copies = self.budget.copies();
        copies.spare -= self.spare;
        copies.total -= copies.by_id.remove(&self.id).unwrap_or(0);
    }
}
