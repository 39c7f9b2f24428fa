//! `ORDER BY`: sorts the rows within a window of time. Adds a column with the time that each row had.

use std::sync::Arc;

use arrow_array::{ArrayRef, Int64Array};
use arrow_schema::SortOptions;

use super::keys::sort_rows;
use super::window::{Window, equal_ranges};
use super::{Operator, Output, ValidParts};
use crate::expression::{Expression, Fault};
use crate::rows::{Rows, scalar};
use crate::state::{RowQueue, StatePart, StateResult, StateStorage};

pub(crate) struct Sort {
    /// The rows are returned when this changes.
    time_key: Expression,
    keys: Vec<(Expression, SortOptions)>,
    window: Option<Window>,
    waiting: RowQueue,
    storage: StateStorage,
}

impl Sort {
    pub(crate) fn new(
        time_key: &Expression,
        keys: &[(Expression, SortOptions)],
        storage: &StateStorage,
    ) -> Sort {
        let (time_key, keys) = (time_key.clone(), keys.to_vec());
        Sort {
            time_key,
            keys,
            window: None,
            waiting: RowQueue::new(storage.appender()),
            storage: storage.clone(),
        }
    }

    fn read_times(&self, rows: &Rows) -> Result<ArrayRef, Fault> {
        // A row without a sort key is reported at once.
        self.keys.iter().try_for_each(|(key, _)| key.array(rows).map(drop))?;
        self.time_key.array(rows)
    }

    fn close(&mut self, now: i64, out: &mut dyn Output) -> StateResult {
        let Some(window) = self.window.take() else { return Ok(()) };
        // The rows are returned together, so they have the same time.
        let time = window.time.unwrap_or(now);
        sort_rows(self.waiting.take(), &self.keys, &self.storage, out)?.finish(
            |Rows { times, mut columns }| {
                let count = times.len();
                columns.push(Arc::new(times));
                out.push(Rows { times: Int64Array::from(vec![time; count]), columns })
            },
        )
    }
}

impl Operator for Sort {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let mut parts = ValidParts::new(rows);
        while let Some((rows, times)) = parts.next(out, |rows| self.read_times(rows)) {
            for range in equal_ranges(&times) {
                let (value, now) = (scalar(&times, range.start), rows.times.value(range.start));
                if self.window.as_ref().is_some_and(|window| window.value != value) {
                    self.close(now, out)?;
                }
                self.window.get_or_insert_with(|| Window::new(&self.time_key, value, now));
                self.waiting.push(rows.slice(range.start, range.len()));
            }
        }
        Ok(())
    }

    fn advance(&mut self, _: usize, bound: i64, out: &mut dyn Output) -> StateResult<i64> {
        if let Some(now) = self.window.as_mut().and_then(|window| window.advance(bound)) {
            self.close(now, out)?;
        }
        Ok(self.window.as_ref().and_then(|window| window.time).unwrap_or(bound))
    }

    fn due(&self, _: i64) -> Option<i64> {
        self.window.as_ref()?.end
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.window, &mut self.waiting]
    }
}
