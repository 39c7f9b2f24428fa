//! Merges the rows of several inputs by time.

use super::{Operator, Output};
use crate::rows::Rows;
use crate::state::{RowQueue, StatePart, StateResult, StateStorage};

pub(crate) struct Merge {
    /// The rows of each input that other inputs may still precede.
    waiting: Vec<RowQueue>,
    bounds: Vec<i64>,
}

impl Merge {
    pub(crate) fn new(inputs: usize, storage: &StateStorage) -> Merge {
        let waiting = (0..inputs).map(|_| RowQueue::new(storage.appender())).collect();
        Merge { waiting, bounds: vec![i64::MIN; inputs] }
    }
}

impl Operator for Merge {
    fn push(&mut self, input: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        if self.waiting.len() == 1 {
            return out.push(rows);
        }
        self.waiting[input].push(rows);
        Ok(())
    }

    /// Rows of the same time are returned in the order of the inputs.
    fn advance(&mut self, input: usize, bound: i64, out: &mut dyn Output) -> StateResult<i64> {
        self.bounds[input] = bound;
        let limit = self.bounds.iter().copied().min().unwrap_or(bound);
        loop {
            // All rows before `end` are in the first batches.
            let mut end = limit;
            for waiting in &mut self.waiting {
                end =
                    waiting.front()?.map_or(end, |rows| end.min(rows.times.value(rows.len() - 1)));
            }
            let ready =
                self.waiting.iter_mut().filter_map(|waiting| waiting.pop_before(end).transpose());
            let ready = ready.collect::<StateResult<Vec<Rows>>>()?;
            if !ready.is_empty() {
                out.push(Rows::concat(&ready).sorted_by_time())?;
            }
            if end == limit {
                return Ok(limit);
            }
            for waiting in &mut self.waiting {
                while let Some(rows) = waiting.pop_before(end + 1)? {
                    out.push(rows)?;
                }
            }
        }
    }

    fn due(&self, _: i64) -> Option<i64> {
        self.waiting.iter().filter_map(RowQueue::due).min()
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        self.waiting
            .iter_mut()
            .map(|waiting| waiting as &mut dyn StatePart)
            .chain([&mut self.bounds as _])
            .collect()
    }
}
