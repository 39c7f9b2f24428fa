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
    last_id: u64,
}

/// The memory of one copy.
pub(crate) struct BudgetShare {
    budget: Arc<TableBudget>,
    id: u64,
}

impl TableBudget {
    pub(crate) fn new(bytes_max: usize) -> Arc<TableBudget> {
        Arc::new(TableBudget { bytes_max, copies: Mutex::default() })
    }

    pub(crate) fn share(self: &Arc<Self>) -> BudgetShare {
        let mut copies = self.copies();
        copies.last_id += 1;
        BudgetShare { budget: Arc::clone(self), id: copies.last_id }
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
}

impl Drop for BudgetShare {
    fn drop(&mut self) {
        let mut copies = self.budget.copies();
        copies.total -= copies.by_id.remove(&self.id).unwrap_or(0);
    }
}
