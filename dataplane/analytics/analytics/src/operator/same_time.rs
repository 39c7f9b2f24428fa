//! Collects the rows of the same time, for functions that need all of them.

use super::{Operator, Output};
use crate::rows::Rows;
use crate::state::{RowQueue, StatePart, StateResult, StateStorage};

/// A function of all rows that have the same time.
pub(crate) trait SameTimeFunction: Send {
    /// Leaves out rows on which the result cannot depend, whatever other rows have the same time.
    fn reduce(&self, rows: Rows) -> Rows {
        rows
    }

    fn emit(&self, rows: RowQueue, storage: &StateStorage, out: &mut dyn Output) -> StateResult;
}

pub(crate) struct SameTime<F> {
    function: F,
    /// The time of the waiting rows.
    time: Option<i64>,
    waiting: RowQueue,
    storage: StateStorage,
}

impl<F: SameTimeFunction> SameTime<F> {
    pub(crate) fn new(function: F, storage: &StateStorage) -> SameTime<F> {
        SameTime {
            function,
            time: None,
            waiting: RowQueue::new(storage.appender()),
            storage: storage.clone(),
        }
    }

    fn emit_before(&mut self, bound: i64, out: &mut dyn Output) -> StateResult {
        match self.time.take_if(|time| *time < bound) {
            Some(_) => self.function.emit(self.waiting.take(), &self.storage, out),
            None => Ok(()),
        }
    }
}

impl<F: SameTimeFunction> Operator for SameTime<F> {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        for range in rows.by_time() {
            let time = rows.times.value(range.start);
            self.emit_before(time, out)?;
            self.time = Some(time);
            self.waiting.push(self.function.reduce(rows.slice(range.start, range.len())));
        }
        Ok(())
    }

    fn advance(&mut self, _: usize, bound: i64, out: &mut dyn Output) -> StateResult<i64> {
        self.emit_before(bound, out).map(|()| bound)
    }

    fn due(&self, _: i64) -> Option<i64> {
        self.time.map(|time| time.saturating_add(1))
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.time, &mut self.waiting]
    }
}
