//! `TUMBLE`, `HOP` and `CUMULATE`: adds the windows in which rows are.

use arrow_array::cast::AsArray;
use arrow_array::{Array, BooleanArray, Int64Array, NullArray, UInt32Array};
use std::ops::Range;
use std::sync::Arc;

use super::{Operator, Output, ValidParts};
use crate::expression::Expression;
use crate::rows::{BATCH, BatchSize, Rows};
use crate::state::StateResult;
use crate::zone::Zone;

/// Windows of a fixed length. All lengths are in milliseconds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Windows {
    /// The time between two windows.
    pub(crate) step: i64,
    pub(crate) size: i64,
    /// The start of a window after a multiple of its step since 1970.
    pub(crate) offset: i64,
    /// The windows begin together, and each is a step longer than the one before.
    pub(crate) is_cumulative: bool,
    /// The zone in which the times, the starts and the ends are local times. The last millisecond is an instant then.
    pub(crate) zone: Option<Zone>,
}

impl Windows {
    /// True if each time is in several windows, which begin and end at whole steps.
    pub(crate) fn has_panes(&self) -> bool {
        self.step < self.size && self.size % self.step == 0
    }

    /// The step in which a time is.
    pub(super) fn pane(&self, time: i64) -> Range<i64> {
        let start = self.floor(time, self.step);
        start..start.saturating_add(self.step)
    }

    /// Rounds a time down to the offset plus a multiple of `length`.
    fn floor(&self, time: i64, length: i64) -> i64 {
        time.saturating_sub(time.saturating_sub(self.offset).rem_euclid(length))
    }

    /// The starts and ends of the windows in which a time is, the earliest end first.
    pub(super) fn at(&self, time: i64) -> impl DoubleEndedIterator<Item = (i64, i64)> + use<> {
        let Windows { step, size, is_cumulative, .. } = *self;
        let floor = |length| self.floor(time, length);
        let (first, count) = match is_cumulative {
            true => {
                let start = floor(size);
                let end = floor(step).saturating_add(step);
                (end, (start.saturating_add(size).saturating_sub(end)) / step + 1)
            }
            false => {
                let last = floor(step);
                // The windows that begin early enough to end after the time.
                let count = (size - (time - last) + step - 1) / step;
                (last.saturating_sub((count - 1) * step).saturating_add(size), count)
            }
        };
        let start = floor(size);
        (0..count).map(move |number| {
            let end = first.saturating_add(number * step);
            (if is_cumulative { start } else { end.saturating_sub(size) }, end)
        })
    }
}

/// Returns a row for each window in which a row is, with the start, the end and the last millisecond of the window, and true
/// for the last window.
pub(crate) struct AssignWindows {
    time: Expression,
    windows: Windows,
    needed: Option<Vec<usize>>,
}

impl AssignWindows {
    /// With `needed`, the other columns are copied only if a row is late, for its report.
    pub(crate) fn new(
        time: &Expression,
        windows: Windows,
        needed: Option<Vec<usize>>,
    ) -> AssignWindows {
        AssignWindows { time: time.clone(), windows, needed }
    }

    /// Divides rows, so that the copies for all their windows make a batch.
    pub(super) fn chunks(&self, rows: &Rows) -> impl Iterator<Item = Rows> {
        let copies = (self.windows.size / self.windows.step / 2).max(1) as usize;
        rows.chunks(BatchSize { rows: BATCH.rows.div_ceil(copies), bytes: BATCH.bytes / copies })
    }

    /// Divides the windows of a chunk, by their numbers for each row. The copies of one large row make several batches.
    pub(super) fn parts(&self, chunk: &Rows) -> impl Iterator<Item = Range<usize>> + use<> {
        let all = (self.windows.size / self.windows.step + 1) as usize;
        let count = if chunk.len() == 1 { BATCH.bytes.div_ceil(chunk.bytes()) } else { all };
        (0..all).step_by(count).map(move |first| first..first + count)
    }

    /// Passes the rows with their windows to `receive`, and reports those whose time cannot be calculated.
    pub(super) fn for_each_batch(
        &self,
        rows: &Rows,
        out: &mut dyn Output,
        mut receive: impl FnMut(Rows, &mut dyn Output) -> StateResult,
    ) -> StateResult {
        for rows in self.chunks(rows) {
            let mut parts = ValidParts::new(rows);
            while let Some((rows, times)) = parts.next(out, |rows| self.time.array(rows)) {
                for part in self.parts(&rows) {
                    receive(self.assign(&rows, times.as_primitive(), part).0, out)?;
                }
            }
        }
        Ok(())
    }

    /// Returns the rows with a part of their windows, and the position in `rows` of each.
    pub(super) fn assign(
        &self,
        rows: &Rows,
        times: &Int64Array,
        part: Range<usize>,
    ) -> (Rows, UInt32Array) {
        let (mut places, mut starts, mut ends) = (Vec::new(), Vec::new(), Vec::new());
        let mut are_last = Vec::new();
        for (row, number) in (0..rows.len()).zip(0_u32..) {
            if times.is_null(row) {
                continue;
            }
            let mut windows = self.windows.at(times.value(row)).skip(part.start);
            for (start, end) in windows.by_ref().take(part.len()) {
                places.push(number);
                starts.push(start);
                ends.push(end);
                are_last.push(false);
            }
            if let (Some(last), None) = (are_last.last_mut(), windows.next()) {
                *last = true;
            }
        }
        let has_one_each = places.iter().copied().eq(0..rows.len() as u32);
        let places = UInt32Array::from(places);
        let mut rows = rows.clone();
        if !has_one_each {
            let has_late_rows = places
                .values()
                .iter()
                .zip(&ends)
                .any(|(row, end)| *end <= rows.times.value(*row as usize));
            if let Some(needed) = self.needed.as_ref().filter(|_| !has_late_rows) {
                let unused =
                    rows.columns.iter_mut().enumerate().filter(|(at, _)| !needed.contains(at));
                unused.for_each(|(_, column)| *column = Arc::new(NullArray::new(column.len())));
            }
            rows = rows.take(&places);
        }
        let ends = Int64Array::from(ends);
        let last_millis: Int64Array = match &self.windows.zone {
            None => ends.unary(|end| end - 1),
            Some(zone) => ends.unary(|end| zone.last_instant_until(end - 1)),
        };
        rows.columns.push(Arc::new(Int64Array::from(starts)));
        rows.columns.push(Arc::new(ends));
        rows.columns.push(Arc::new(last_millis));
        rows.columns.push(Arc::new(BooleanArray::from(are_last)));
        (rows, places)
    }
}

impl Operator for AssignWindows {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        self.for_each_batch(&rows, out, |assigned, out| out.push(assigned))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_in_all_windows_that_contain_it() {
        let check = |(step, size, offset, is_cumulative), time, want: &[(i64, i64)]| {
            let windows = Windows { step, size, offset, is_cumulative, zone: None };
            assert_eq!(windows.at(time).collect::<Vec<_>>(), want, "{windows:?} {time}");
        };
        check((10, 10, 0, false), 9, &[(0, 10)]);
        check((10, 10, 0, false), 10, &[(10, 20)]);
        check((10, 10, 0, false), -1, &[(-10, 0)]);
        check((10, 10, 3, false), 2, &[(-7, 3)]);
        check((5, 10, 0, false), 7, &[(0, 10), (5, 15)]);
        check((5, 10, 0, false), 5, &[(0, 10), (5, 15)]);
        check((4, 10, 0, false), 9, &[(0, 10), (4, 14), (8, 18)]);
        check((10, 5, 0, false), 7, &[]);
        check((10, 5, 0, false), 3, &[(0, 5)]);
        check((5, 20, 0, true), 7, &[(0, 10), (0, 15), (0, 20)]);
        check((5, 20, 0, true), 19, &[(0, 20)]);
        check((5, 20, 0, true), 20, &[(20, 25), (20, 30), (20, 35), (20, 40)]);
    }
}
