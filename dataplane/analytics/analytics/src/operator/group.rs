//! `GROUP BY`: groups of rows within a window of time, or within an input that ends.

use super::groups::{Group, Grouping};
use super::window::{Window, equal_ranges, is_end_of_input};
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
        if let Some(now) = self.window.as_mut().and_then(|window| window.advance(bound)) {
            self.close(now, out)?;
        }
        Ok(self.window.as_ref().and_then(|window| window.time).unwrap_or(bound))
    }

    fn due(&self, _: i64) -> Option<i64> {
        self.window.as_ref()?.end
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.window, &mut self.groups]
    }
}

pub(crate) struct GroupAll {
    grouping: Grouping,
    groups: KeyedState<Group>,
    /// True until a query without keys has returned its row, which it also does for an empty input.
    owes_row: bool,
    /// The last bound before the end of the input.
    reached: i64,
}

impl GroupAll {
    pub(crate) fn new(
        keys: &[Expression],
        calls: &[AggregateCall],
        storage: &StateStorage,
    ) -> GroupAll {
        let grouping = Grouping::new(keys, calls);
        GroupAll {
            groups: grouping.state(storage),
            grouping,
            owes_row: keys.is_empty(),
            reached: 0,
        }
    }
}

impl Operator for GroupAll {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let mut parts = ValidParts::new(rows);
        while let Some((rows, read)) = parts.next(out, |rows| self.grouping.read(rows)) {
            self.grouping.add_all(&mut self.groups, &read, 0..rows.len())?;
        }
        Ok(())
    }

    fn advance(&mut self, _: usize, bound: i64, out: &mut dyn Output) -> StateResult<i64> {
        if !is_end_of_input(bound) {
            self.reached = self.reached.max(bound);
            return Ok(bound);
        }
        if std::mem::take(&mut self.owes_row) {
            self.groups.update(&[], |group| {
                group.get_or_insert_with(|| self.grouping.group());
            })?;
        }
        self.grouping.emit_all(self.groups.take(), self.reached, out).map(|()| bound)
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.groups]
    }
}
