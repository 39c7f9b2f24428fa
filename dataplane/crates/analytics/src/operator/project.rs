//! Chooses rows, and calculates columns.

use arrow_array::cast::AsArray;
use arrow_array::{Array, ArrayRef, BooleanArray, Int64Array};

use super::event_time::EventTime;
use super::{Operator, Output};
use crate::expression::{Expression, Fault};
use crate::rows::Rows;
use crate::state::{StatePart, StateResult};
use crate::time::timestamp_text;

/// Keeps the rows for which a condition is true.
pub(crate) struct Filter(pub(crate) Expression);

impl Operator for Filter {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let parts = out.valid_parts(rows, |rows| self.0.evaluate(rows));
        parts
            .into_iter()
            .try_for_each(|(rows, holds)| out.push(rows.filter(&holds.into_choice(rows.len()))))
    }
}

/// Calculates the columns of the output.
pub(crate) struct Project {
    columns: Vec<Expression>,
    time: Option<Expression>,
    /// The progress of `time`.
    reached: EventTime,
}

impl Project {
    /// `time` returns the time of each row. Without it, rows keep their time. `held_for` is the longest time for which the input
    /// collects rows before it returns them.
    pub(crate) fn new(columns: &[Expression], time: Option<&Expression>, held_for: i64) -> Project {
        Project {
            columns: columns.to_vec(),
            time: time.cloned(),
            reached: EventTime::new(held_for),
        }
    }
}

impl Operator for Project {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let parts = out.valid_parts(rows, |rows| {
            let columns = self.columns.iter().map(|column| column.array(rows));
            let columns = columns.collect::<Result<Vec<ArrayRef>, Fault>>()?;
            Ok((columns, self.time.as_ref().map(|time| time.array(rows)).transpose()?))
        });
        let mut results = Vec::new();
        for (rows, (columns, times)) in parts {
            let Some(times) = times else {
                results.push(Rows { times: rows.times, columns });
                continue;
            };
            let times: Int64Array = times.as_primitive().clone();
            let mut are_valid = Vec::with_capacity(rows.len());
            for row in 0..rows.len() {
                let now = rows.times.value(row);
                let new = times.is_valid(row).then(|| times.value(row));
                let start = self.reached.at(now).unwrap_or(i64::MIN);
                are_valid.push(new.is_some_and(|new| start <= new));
                match new {
                    Some(new) if start <= new => self.reached.add(new, now),
                    Some(new) => {
                        let (new, start) = (timestamp_text(new), timestamp_text(start));
                        let why = format!(
                            "the new ROWTIME {new} is before {start}, which the query has reached"
                        );
                        out.fail(now, Fault::new(why));
                    }
                    None => out.fail(now, Fault::new("the new ROWTIME is NULL")),
                }
            }
            results.push(Rows { times, columns }.filter(&BooleanArray::from(are_valid)));
        }
        // The next operator can need the rows of the same time in one batch.
        if results.is_empty() { Ok(()) } else { out.push(Rows::concat(&results)) }
    }

    fn advance(&mut self, _: usize, bound: i64, _: &mut dyn Output) -> StateResult<i64> {
        Ok(if self.time.is_some() { self.reached.bound(bound) } else { bound })
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        if self.time.is_some() { vec![&mut self.reached] } else { Vec::new() }
    }
}
