//! `WATERMARK`: follows the event time in the rows of a table.
//!
//! The watermark is kept for ranges of hash keys, not for shards. So a shard without a first record is a range too, and the
//! children of a shard continue where it ended. The result depends only on the records and their shards.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::ops::RangeInclusive;

use arrow_array::cast::AsArray;
use arrow_array::types::Int64Type;
use arrow_array::{Array, BooleanArray, Int64Array};
use serde::{Deserialize, Serialize};

use super::event_time::EventTime;
use super::{Operator, Output, SourceEvent, ValidParts};
use crate::expression::{Expression, Fault};
use crate::rows::Rows;
use crate::state::{Checkpoint, Loader, StatePart, StateResult};

/// The records of one request arrive in their shards at most this far apart. Within this time after a row, an idle shard can
/// still get an earlier one.
const ARRIVAL_SKEW_MILLIS: i64 = 1_000;

#[derive(Clone, Debug)]
pub(crate) struct WatermarkSettings {
    /// The position of the table among the inputs.
    pub(crate) input: usize,
    /// The position of the column with the time.
    pub(crate) time: usize,
    /// No further row is expected until then after a row.
    pub(crate) value: Expression,
    /// A shard without rows for this long is idle. With `None`, no shard ever is.
    pub(crate) idle_millis: Option<i64>,
    /// After this time without any row, the watermark goes on with the clock.
    pub(crate) silence_millis: Option<i64>,
}

/// Replaces the time of each row by that before which no row was expected when it came. The rows stay in the order of their
/// arrival. Their last column, which has the shard, is removed.
pub(crate) struct Watermark {
    settings: WatermarkSettings,
    /// The hash keys of each shard. An unknown shard has all.
    shards: HashMap<String, RangeInclusive<u128>>,
    follows_clock: bool,
    state: WatermarkState,
    /// Derived from the ranges. `None` if it must be found again.
    slowest: Option<SlowestRanges>,
}

#[derive(Serialize, Deserialize)]
struct WatermarkState {
    /// All hash keys, in their order.
    ranges: Vec<KeyRange>,
    /// The arrival and the bound of the recent rows that raised the highest bound.
    recent: VecDeque<(i64, i64)>,
    /// The highest bound of the rows before those. Idle shards have reached it too.
    settled: i64,
    latest: EventTime,
    /// No further row is expected before this time.
    reached: i64,
}

/// The hash keys from `start` to that of the next range.
#[derive(Clone, Copy, Serialize, Deserialize)]
struct KeyRange {
    start: u128,
    bound: i64,
    /// The arrival of the last row. Without one, that of the table's first row.
    last: Option<i64>,
}

/// The lowest bounds of the active and of the idle ranges, or `i64::MAX` if there is no such range.
#[derive(Clone, Copy)]
struct SlowestRanges {
    active: i64,
    idle: i64,
    /// After this time, another range is idle.
    until: i64,
}

impl Watermark {
    pub(crate) fn new(settings: &WatermarkSettings) -> Watermark {
        let state = WatermarkState {
            ranges: vec![KeyRange { start: 0, bound: i64::MIN, last: None }],
            recent: VecDeque::new(),
            settled: i64::MIN,
            latest: settings.silence_millis.map_or(EventTime::new(0), EventTime::with_silence),
            reached: i64::MIN,
        };
        Watermark {
            settings: settings.clone(),
            shards: HashMap::new(),
            follows_clock: settings.silence_millis.is_some(),
            state,
            slowest: None,
        }
    }

    /// The last time at which a range is active without a further row.
    fn active_until(&self, range: &KeyRange) -> i64 {
        let times = range.last.zip(self.settings.idle_millis);
        times.map_or(i64::MAX, |(last, idle)| last.saturating_add(idle))
    }

    fn find_slowest(&self, now: i64) -> SlowestRanges {
        let mut slowest = SlowestRanges { active: i64::MAX, idle: i64::MAX, until: i64::MAX };
        for range in &self.state.ranges {
            match self.active_until(range) {
                until if until < now => slowest.idle = slowest.idle.min(range.bound),
                until => {
                    slowest.active = slowest.active.min(range.bound);
                    slowest.until = slowest.until.min(until);
                }
            }
        }
        slowest
    }

    /// The time before which no further row is expected when the input is at `now`.
    fn reached_at(&mut self, now: i64) -> i64 {
        let known = self.slowest.filter(|slowest| now <= slowest.until);
        let slowest = *self.slowest.insert(known.unwrap_or_else(|| self.find_slowest(now)));
        let WatermarkState { recent, settled, latest, reached, .. } = &mut self.state;
        let is_settled =
            |(arrival, _): &mut (i64, i64)| arrival.saturating_add(ARRIVAL_SKEW_MILLIS) <= now;
        while let Some((_, bound)) = recent.pop_front_if(is_settled) {
            *settled = bound;
        }
        *reached = slowest.active.min(slowest.idle.max(*settled)).max(*reached);
        if self.follows_clock && latest.is_silent(now) {
            *reached = latest.at(now).unwrap_or(i64::MIN).max(*reached);
        }
        *reached
    }

    /// Makes the hash keys of a shard one range, and returns its position.
    fn range_of(&mut self, shard: &str, now: i64) -> usize {
        let keys = self.shards.get(shard).cloned().unwrap_or(0..=u128::MAX);
        let ranges = &mut self.state.ranges;
        ranges[0].last.get_or_insert(now);
        let count = ranges.len();
        let first = split(ranges, *keys.start());
        let end = keys.end().checked_add(1).map_or(ranges.len(), |next| split(ranges, next));
        if count < ranges.len() || first + 1 < end {
            let parents = ranges.drain(first + 1..end).map(|range| range.bound).min();
            ranges[first].bound = ranges[first].bound.min(parents.unwrap_or(i64::MAX));
            self.slowest = None;
        }
        first
    }

    fn add(&mut self, position: usize, bound: i64, now: i64) {
        let range = self.state.ranges[position];
        // Another range stays the slowest one if this one was active, and ahead of it.
        let was_active = now <= self.active_until(&range);
        self.slowest.take_if(|slowest| !was_active || range.bound <= slowest.active);
        let WatermarkState { ranges, recent, settled, latest, .. } = &mut self.state;
        ranges[position] = KeyRange { bound: range.bound.max(bound), last: Some(now), ..range };
        latest.add(bound, now);
        if recent.back().map_or(*settled, |(_, highest)| *highest) < bound {
            recent.pop_back_if(|(arrival, _)| *arrival == now);
            recent.push_back((now, bound));
        }
    }
}

/// Lets a range start at a key, and returns its position.
fn split(ranges: &mut Vec<KeyRange>, start: u128) -> usize {
    ranges.binary_search_by_key(&start, |range| range.start).unwrap_or_else(|at| {
        ranges.insert(at, KeyRange { start, ..ranges[at - 1] });
        at
    })
}

impl Operator for Watermark {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let mut parts = ValidParts::new(rows);
        while let Some((mut rows, values)) = parts.next(out, |rows| self.settings.value.array(rows))
        {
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
                        *last.insert(known.unwrap_or_else(|| (shard, self.range_of(shard, now))));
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

    fn due(&self, bound: i64) -> Option<i64> {
        let WatermarkState { recent, latest, .. } = &self.state;
        let idle = self.slowest.and_then(|slowest| slowest.until.checked_add(1));
        let settled =
            recent.front().map(|(arrival, _)| arrival.saturating_add(ARRIVAL_SKEW_MILLIS));
        let silent = latest.silence_start().filter(|start| self.follows_clock && bound < *start);
        [idle, settled, silent].into_iter().flatten().min()
    }

    fn follows_input(&self) -> bool {
        self.follows_clock
    }

    fn observe(&mut self, event: &SourceEvent) {
        match event {
            SourceEvent::Shard { input, name, keys } if *input == self.settings.input => {
                self.shards.insert(name.clone(), keys.clone());
            }
            SourceEvent::Shard { .. } => {}
            SourceEvent::End => self.follows_clock = true,
        }
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![self]
    }

    fn watermark(&self) -> Option<i64> {
        Some(self.state.reached)
    }
}

impl StatePart for Watermark {
    fn save(&mut self, checkpoint: &mut Checkpoint) -> StateResult {
        checkpoint.value(&self.state)
    }

    fn restore(&mut self, loader: &mut Loader<'_>) -> StateResult {
        if 3 <= loader.format {
            return self.state.restore(loader);
        }
        // These formats have a bound and an arrival for each shard, without its keys. All keys continue at the watermark.
        let shards: Vec<(i64, i64)> = loader.value()?;
        loader.value::<BTreeMap<String, usize>>()?;
        self.state.latest = loader.value()?;
        loader.value::<Option<(i64, i64)>>()?;
        self.state.reached = loader.value()?;
        let last = shards.iter().map(|(_, last)| *last).max();
        self.state.ranges = vec![KeyRange { start: 0, bound: self.state.reached, last }];
        self.state.recent.extend(last.zip(shards.iter().map(|(bound, _)| *bound).max()));
        Ok(())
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

    const NONE: i64 = i64::MIN;

    /// Gives rows to an operator: their arrival, their event time and their shard. Returns the bound before each, and that
    /// at `end`. The shards a and b are the halves of the shard ab.
    fn bounds(
        (idle_millis, silence_millis): (Option<i64>, Option<i64>),
        rows: &[(i64, i64, &str)],
        end: i64,
    ) -> (Vec<i64>, i64) {
        let value = Expression::column(0, Type::Timestamp);
        let settings = WatermarkSettings { input: 0, time: 0, value, idle_millis, silence_millis };
        let mut watermark = Watermark::new(&settings);
        for (name, keys) in [("a", 0..=9), ("b", 10..=u128::MAX)] {
            watermark.observe(&SourceEvent::Shard { input: 0, name: name.to_owned(), keys });
        }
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
        let bounds = |rows: &[_], end| bounds((Some(5_000), None), rows, end);
        assert_eq!(bounds(&[(0, 100, "ab"), (1, 50, "ab")], 2), (vec![NONE, 101], 101));
        let rows = [(0, 100, "a"), (1, 50, "b"), (2, 200, "a"), (3, 90, "b")];
        assert_eq!(bounds(&rows, 4), (vec![NONE, NONE, 51, 51], 91));
        assert_eq!([5_003, 5_004].map(|end| bounds(&rows, end).1), [91, 201]);
        assert_eq!([5_000, 5_001].map(|end| bounds(&[(0, 100, "a")], end).1), [NONE, 101]);
    }

    #[test]
    fn an_idle_shard_follows_the_others_a_second_later() {
        let rows = [(0, 100, "a"), (0, 100, "b"), (10_000, 900, "a"), (10_500, 950, "a")];
        let at = |end| bounds((Some(5_000), None), &rows, end).1;
        assert_eq!([10_999, 11_000, 11_500].map(at), [101, 901, 951]);
    }

    #[test]
    fn without_a_timeout_only_closed_shards_are_not_waited_for() {
        let at_end = |rows: &[_]| bounds((None, None), rows, 86_400_000).1;
        assert_eq!(at_end(&[(0, 100, "a")]), NONE);
        assert_eq!(at_end(&[(0, 100, "ab"), (1, 300, "a")]), 101);
        assert_eq!(at_end(&[(0, 100, "ab"), (1, 300, "a"), (2, 200, "b")]), 201);
        assert_eq!(at_end(&[(0, 100, "a"), (1, 300, "ab")]), 301);
    }

    #[test]
    fn the_clock_moves_the_watermark_only_on_request() {
        let at = |silence, end| bounds((Some(5_000), silence), &[(0, 100, "ab")], end).1;
        assert_eq!(at(None, 86_400_000), 101);
        assert_eq!([20_000, 20_500].map(|end| at(Some(20_000), end)), [101, 601]);
    }
}
