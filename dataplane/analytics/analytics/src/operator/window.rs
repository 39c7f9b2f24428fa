//! Windows that end when an expression of the row's time changes.

use std::ops::Range;

use arrow_array::{ArrayRef, Int64Array};
use arrow_cmp::make_comparator;
use arrow_schema::SortOptions;
use serde::{Deserialize, Serialize};

use crate::expression::{Expression, Node};
use crate::rows::{Rows, Scalar, scalar};

/// The longest window, about 139 years. A window that does not end until then has no end.
const LENGTH_LOG_MAX: u32 = 42;

/// The bound after the last row. It ends all windows.
pub const END_OF_INPUT: i64 = i64::MAX / 2;

/// Operators that wait for late rows pass on a somewhat earlier bound.
pub(super) fn is_end_of_input(bound: i64) -> bool {
    END_OF_INPUT / 2 < bound
}

/// The current window of an operator.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Window {
    /// The value of the expression for its rows.
    pub(crate) value: Scalar,
    /// The first time at which the expression has another value. `None` if it also depends on columns.
    pub(crate) end: Option<i64>,
    /// The time of the results.
    pub(crate) time: Option<i64>,
    /// The last bound before the end of the input. An input that ends has no checkpoints.
    #[serde(skip)]
    reached: i64,
}

impl Window {
    pub(crate) fn new(expression: &Expression, value: Scalar, time: i64) -> Window {
        let (end, reached) = (end(expression, time), time);
        // `CEIL` returns the last millisecond of its window, and `ROWTIME` the only one. That is also the time of the results.
        let time = end.map(|end| if value == Scalar::Long(end - 1) { end - 1 } else { end });
        Window { value, end, time, reached }
    }

    /// Advances the time to a bound. Returns the current time if the window has ended.
    pub(super) fn advance(&mut self, bound: i64) -> Option<i64> {
        if is_end_of_input(bound) {
            return Some(self.reached);
        }
        self.reached = self.reached.max(bound);
        self.end.filter(|end| *end <= bound).map(|_| bound)
    }
}

/// The consecutive rows with the same value.
pub(super) fn equal_ranges(values: &ArrayRef) -> Vec<Range<usize>> {
    let order =
        make_comparator(values, values, SortOptions::default()).expect("times can be compared");
    let ends =
        (1..=values.len()).filter(|end| *end == values.len() || order(end - 1, *end).is_ne());
    let mut start = 0;
    ends.map(|end| std::mem::replace(&mut start, end)..end).collect()
}

/// The first time at which the expression has another value than at `time`.
fn end(expression: &Expression, time: i64) -> Option<i64> {
    time.checked_add(distance_to_change(expression, time, 1)?)
}

/// The first time at which the expression has the same value as at `time`. `None` if it also depends on columns.
pub(crate) fn start(expression: &Expression, time: i64) -> Option<i64> {
    time.checked_sub(distance_to_change(expression, time, -1)? - 1)
}

/// The length of the window in which a time is. `None` if the expression also depends on columns.
pub(crate) fn length(expression: &Expression, time: i64) -> Option<i64> {
    let after = distance_to_change(expression, time, 1)?;
    after.checked_add(distance_to_change(expression, time, -1)? - 1)
}

/// The shortest time after `time`, or before it, at which the expression has another value.
fn distance_to_change(expression: &Expression, time: i64, direction: i64) -> Option<i64> {
    if expression.any(&mut |node| matches!(node, Node::Column(_))) {
        return None;
    }
    let value = |time: i64| {
        let rows = Rows { times: Int64Array::from(vec![time]), columns: Vec::new() };
        let value = expression.evaluate(&rows).ok()?.into_array(1);
        Some(scalar(&value, 0))
    };
    let current = value(time)?;
    let differs =
        |distance: i64| value(time.saturating_add(distance * direction)).as_ref() != Some(&current);
    // The expression is monotonic, so the first change can be found by halving.
    let mut high = (0..LENGTH_LOG_MAX).map(|log| 1_i64 << log).find(|it| differs(*it))?;
    let mut low = high / 2;
    while 1 < high - low {
        let middle = low + (high - low) / 2;
        if differs(middle) { high = middle } else { low = middle }
    }
    Some(high)
}
