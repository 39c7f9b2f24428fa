//! `WATERMARK`: follows the event time in the rows of a table.

use std::collections::BTreeMap;

use arrow_array::cast::AsArray;
use arrow_array::types::Int64Type;
use arrow_array::{Array, BooleanArray, Int64Array};
use serde::{Deserialize, Serialize};

use super::event_time::EventTime;
use super::{Operator, Output};
use crate::expression::{Expression, Fault};
use crate::rows::Rows;
use crate::state::{StatePart, StateResult};

#[derive(Clone, Debug)]
pub(crate) struct WatermarkSettings {
    /// The position of the column with the time.
    pub(crate) time: usize,
    /// No further row is expected until then after a row.
    pub(crate) value: Expression,
    /// A shard without rows for this long does not hold back the others.
    pub(crate) idle_millis: i64,
}

/// Replaces the time of each row by that before which no row was expected when it came. The rows stay in the order of their
/// arrival. Their last column, which has the shard, is removed.
pub(crate) struct Watermark {
    settings: WatermarkSettings,
    shards: Vec<Shard>,
    /// The position of each shard.
    positions: BTreeMap<String, usize>,
    /// The latest time of all shards, which goes on with the clock if none has rows.
    latest: EventTime,
    /// The slowest shard's time, and until when it is valid without new rows.
    slowest: Option<(i64, i64)>,
    /// No further row is expected before this time.
    reached: i64,
}

#[derive(Serialize, Deserialize)]
struct Shard {
    bound: i64,
    /// The time of the last row's arrival.
    last: i64,
}

impl Watermark {
    pub(crate) fn new(settings: &WatermarkSettings) -> Watermark {
        Watermark {
            settings: settings.clone(),
            shards: Vec::new(),
            positions: BTreeMap::new(),
            latest: EventTime::new(0),
            slowest: None,
            reached: i64::MIN,
        }
    }

    /// The time before which no further row is expected when the input is at `now`.
    fn reached_at(&mut self, now: i64) -> i64 {
        if self.slowest.is_none_or(|(_, until)| until < now) {
            let idle = self.settings.idle_millis;
            let ends = |shard: &Shard| shard.last.saturating_add(idle);
            let active = self.shards.iter().filter(|shard| now <= ends(shard));
            let active = active.map(|shard| (shard.bound, ends(shard)));
            self.slowest = active.reduce(|one, other| (one.0.min(other.0), one.1.min(other.1)));
        }
        let bound = match self.slowest {
            Some((bound, _)) => Some(bound),
            None => self.latest.at(now),
        };
        self.reached = self.reached.max(bound.unwrap_or(i64::MIN));
        self.reached
    }

    fn position(&mut self, shard: &str) -> usize {
        self.positions.get(shard).copied().unwrap_or_else(|| {
            self.positions.insert(shard.to_owned(), self.shards.len());
            self.shards.push(Shard { bound: i64::MIN, last: i64::MIN });
            self.shards.len() - 1
        })
    }

    fn add(&mut self, position: usize, bound: i64, now: i64) {
        self.latest.add(bound, now);
        let shard = &mut self.shards[position];
        // Another shard stays the slowest one if this one was not.
        let is_slowest = self.slowest.is_none_or(|(slowest, _)| shard.bound <= slowest);
        let was_idle = shard.last.saturating_add(self.settings.idle_millis) < now;
        (shard.bound, shard.last) = (shard.bound.max(bound), now);
        if is_slowest || was_idle {
            self.slowest = None;
        }
    }
}

impl Operator for Watermark {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        for (mut rows, values) in out.valid_parts(rows, |rows| self.settings.value.array(rows)) {
            let values = values.as_primitive::<Int64Type>();
            let shards = rows.columns.pop().expect("the plan adds the shard");
            let shards = shards.as_string::<i64>();
            let times = rows.columns[self.settings.time].as_primitive::<Int64Type>();
            let (mut starts, mut last) = (Vec::with_capacity(rows.len()), None);
            for row in 0..rows.len() {
                let now = rows.times.value(row);
                starts.push(self.reached_at(now));
                if times.is_null(row) {
                    out.fail(now, Fault::new("the event time is NULL"));
                } else if values.is_valid(row) {
                    // Consecutive rows are mostly of the same shard.
                    let shard = shards.value(row);
                    let known = last.filter(|(name, _)| *name == shard);
                    let (_, position) =
                        *last.insert(known.unwrap_or_else(|| (shard, self.position(shard))));
                    self.add(position, values.value(row).saturating_add(1), now);
                }
            }
            let are_valid =
                times.nulls().map(|nulls| BooleanArray::new(nulls.inner().clone(), None));
            rows.times = Int64Array::from(starts);
            out.push(are_valid.map(|are_valid| rows.filter(&are_valid)).unwrap_or(rows))?;
        }
        Ok(())
    }

    fn advance(&mut self, _: usize, bound: i64, _: &mut dyn Output) -> StateResult<i64> {
        Ok(self.reached_at(bound))
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![
            &mut self.shards,
            &mut self.positions,
            &mut self.latest,
            &mut self.slowest,
            &mut self.reached,
        ]
    }

    fn watermark(&self) -> Option<i64> {
        Some(self.reached)
    }
}

/// Lets the time of rows be this much earlier than that of the operators before.
pub(crate) struct HoldBack(pub(crate) i64);

impl Operator for HoldBack {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let times = rows.times.unary(|time| time.saturating_sub(self.0));
        out.push(Rows { times, columns: rows.columns })
    }

    fn advance(&mut self, _: usize, bound: i64, _: &mut dyn Output) -> StateResult<i64> {
        Ok(bound.saturating_sub(self.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rows::{Scalar, array};
    use crate::types::Type;

    /// Gives rows to an operator: their arrival, their event time and their shard. Returns the bound before each, and that
    /// at `end`.
    fn bounds(rows: &[(i64, i64, &str)], end: i64) -> (Vec<i64>, i64) {
        let value = Expression::column(0, Type::Timestamp);
        let settings = WatermarkSettings { time: 0, value, idle_millis: 5_000 };
        let mut watermark = Watermark::new(&settings);
        let mut found = Vec::new();
        for (arrival, event, shard) in rows {
            let columns = vec![
                array(&Type::Timestamp, [Scalar::Long(*event)]),
                array(&Type::Varchar(9), [Scalar::Text((*shard).to_owned())]),
            ];
            let mut out = Vec::new();
            watermark.push(0, Rows { times: vec![*arrival].into(), columns }, &mut out).unwrap();
            found.push(out[0].times.value(0));
        }
        (found, watermark.advance(0, end, &mut Vec::new()).unwrap())
    }

    #[test]
    fn the_slowest_shard_counts_unless_it_is_idle() {
        let min = i64::MIN;
        assert_eq!(bounds(&[(0, 100, "a"), (1, 50, "a")], 2), (vec![min, 101], 101));
        let rows = [(0, 100, "a"), (1, 50, "b"), (2, 200, "a"), (3, 90, "b")];
        assert_eq!(bounds(&rows, 4), (vec![min, 101, 101, 101], 101));
        assert_eq!(bounds(&rows, 5_002).1, 101);
        // Nobody waits for the shard b any more.
        let rows = [(0, 100, "b"), (1, 100, "a"), (5_001, 900, "a"), (5_002, 950, "a")];
        assert_eq!(bounds(&rows, 5_003), (vec![min, 101, 101, 901], 951));
        // All are idle.
        assert_eq!(bounds(&[(0, 100, "a"), (0, 300, "b")], 6_000).1, 301);
        assert_eq!(bounds(&[(0, 100, "a")], 60_000 + 500).1, 601);
    }
}
