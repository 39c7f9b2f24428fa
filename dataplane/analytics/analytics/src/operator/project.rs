//! Chooses rows, and calculates columns.

use arrow_array::cast::AsArray;
use arrow_array::{Array, ArrayRef, BooleanArray, Int64Array};

use super::event_time::EventTime;
use super::{Operator, Output, ValidParts};
use crate::expression::{Expression, Fault, arrays};
use crate::rows::{BATCH, Rows};
use crate::state::{StateError, StatePart, StateResult};
use crate::time::timestamp_text;

/// Keeps the rows for which a condition is true.
pub(crate) struct Filter(pub(crate) Expression);

impl Operator for Filter {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let mut parts = ValidParts::new(rows);
        while let Some((rows, holds)) = parts.next(out, |rows| self.0.evaluate(rows)) {
            out.push(rows.filter(&holds.into_choice(rows.len())))?;
        }
        Ok(())
    }
}

/// Calculates the columns of the output.
pub(crate) struct Project {
    columns: Vec<Expression>,
    time: Option<Expression>,
    /// The progress of `time`.
    reached: EventTime,
    /// The limit for the rows of one time, if the next operator needs them in one batch.
    peers_bytes_max: Option<usize>,
}

impl Project {
    /// `time` returns the time of each row. Without it, rows keep their time. `held_for` is the longest time for which the input
    /// collects rows before it returns them.
    pub(crate) fn new(
        columns: &[Expression],
        time: Option<&Expression>,
        held_for: i64,
        peers_bytes_max: Option<usize>,
    ) -> Project {
        Project {
            columns: columns.to_vec(),
            time: time.cloned(),
            reached: EventTime::new(held_for),
            peers_bytes_max,
        }
    }

    fn calculate(&self, rows: &Rows) -> Result<(Vec<ArrayRef>, Option<ArrayRef>), Fault> {
        let columns = arrays(&self.columns, rows)?;
        Ok((columns, self.time.as_ref().map(|time| time.array(rows)).transpose()?))
    }

    /// Gives rows their new times, and leaves out those whose time is not in order.
    fn with_times(&mut self, rows: Rows, times: Int64Array, out: &mut dyn Output) -> Rows {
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
        Rows { times, columns: rows.columns }.filter(&BooleanArray::from(are_valid))
    }
}

impl Operator for Project {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let (mut results, mut bytes) = (Vec::<Rows>::new(), 0);
        let mut parts = ValidParts::new(rows);
        while let Some((rows, (columns, times))) = parts.next(out, |rows| self.calculate(rows)) {
            let mut rows = Rows { times: rows.times, columns };
            if let Some(times) = times {
                rows = self.with_times(rows, times.as_primitive().clone(), out);
            }
            if BATCH.bytes <= bytes {
                let last = results.last().and_then(|rows| rows.times.values().last());
                let peers = last.filter(|_| self.peers_bytes_max.is_some());
                let peers = peers.map_or(0, |time| rows.count_before(time.saturating_add(1)));
                if peers < rows.len() {
                    results.extend((0 < peers).then(|| rows.slice(0, peers)));
                    out.push(Rows::concat(&std::mem::take(&mut results)))?;
                    (rows, bytes) = (rows.slice(peers, rows.len() - peers), 0);
                } else if self.peers_bytes_max.is_some_and(|max| max < bytes) {
                    return Err(StateError::TooLarge("the batch with all rows of one time"));
                }
            }
            bytes += rows.bytes();
            results.push(rows);
        }
        if results.is_empty() { Ok(()) } else { out.push(Rows::concat(&results)) }
    }

    fn advance(&mut self, _: usize, bound: i64, _: &mut dyn Output) -> StateResult<i64> {
        Ok(if self.time.is_some() { self.reached.bound(bound) } else { bound })
    }

    fn due(&self, bound: i64) -> Option<i64> {
        self.reached.jump_after(bound)
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        if self.time.is_some() { vec![&mut self.reached] } else { Vec::new() }
    }
}
