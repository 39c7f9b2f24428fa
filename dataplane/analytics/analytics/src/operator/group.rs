//! `GROUP BY`: groups of rows within a window of time.

use super::groups::{Group, Grouping};
use super::window::{Window, equal_ranges};
use super::{Operator, Output, ValidParts};
use crate::aggregate::AggregateCall;
use crate::expression::Expression;
use crate::rows::{Rows, scalar};
use crate::state::{KeyedState, StatePart, StateResult, StateStorage};

pub(crate) struct GroupBy {
    grouping: Grouping,
    /// The key that ends windows.
    time_key: Expression,
    time_column: usize,
    window: Option<Window>,
    groups: KeyedState<Group>,
}

impl GroupBy {
    pub(crate) fn new(
        keys: &[Expression],
        time_column: usize,
        calls: &[AggregateCall],
        storage: &StateStorage,
    ) -> GroupBy {
        let grouping = Grouping::new(keys, calls);
        GroupBy {
            groups: grouping.state(storage),
            grouping,
            time_key: keys[time_column].clone(),
            time_column,
            window: None,
        }
    }

    /// Returns a row for each group. `now` is the time of the row or bound that ends the window.
    fn close(&mut self, now: i64, out: &mut dyn Output) -> StateResult {
        let Some(window) = self.window.take() else { return Ok(()) };
        self.grouping.emit_all(self.groups.take(), window.time.unwrap_or(now), out)
    }
}

impl Operator for GroupBy {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let mut parts = ValidParts::new(rows);
        while let Some((rows, read)) = parts.next(out, |rows| self.grouping.read(rows)) {
            let times = &read.keys.columns[self.time_column];
            for range in equal_ranges(times) {
                let (value, now) = (scalar(times, range.start), rows.times.value(range.start));
                if self.window.as_ref().is_some_and(|window| window.value != value) {
                    self.close(now, out)?;
                }
                self.window.get_or_insert_with(|| Window::new(&self.time_key, value, now));
                self.grouping.add_all(&mut self.groups, &read, range)?;
            }
        }
        Ok(())
    }

    fn advance(&mut self, _: usize, bound: i64, out: &mut dyn Output) -> StateResult<i64> {
        if self.window.as_ref().is_some_and(|window| window.has_ended(bound)) {
            self.close(bound, out)?;
        }
        Ok(self.window.as_ref().and_then(|window| window.time).unwrap_or(bound))
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.window, &mut self.groups]
    }
}
