//! Joins two streams, whose rows meet if they are close enough in time.
//!
//! Rows are compared in the order of their times, those of the left side first. A pair has the time of its later row. A row
//! without a match comes at the end of its window, after the pairs of that time.

mod side;

use arrow_array::BooleanArray;

use super::{Operator, Output};
use crate::expression::Expression;
use crate::rows::{BATCH, Rows};
use crate::state::{StatePart, StateResult, StateStorage};
pub(crate) use side::JoinSide;
use side::Side;

pub(crate) struct Join {
    sides: [Side; 2],
    /// The remaining condition, for the columns of both sides.
    condition: Option<Expression>,
    results: JoinResults,
}

/// The rows that a join returns. For all but `Pairs`, the left side is outer, so that it notes its matches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum JoinResults {
    /// All pairs, and the rows of outer sides that have no match.
    Pairs,
    /// The first pair of each row of the left side.
    FirstMatches,
    /// The rows of the left side that have no match.
    Unmatched,
}

/// The number of pairs whose condition is checked at once.
pub(super) const PAIRS_MAX: usize = 4_096;

/// A row of the output.
#[derive(Clone, Copy)]
struct Pair {
    time: i64,
    /// The number of the row on each side.
    numbers: [Option<u64>; 2],
}

impl Join {
    pub(crate) fn new(
        sides: &[JoinSide; 2],
        condition: Option<&Expression>,
        results: JoinResults,
        storage: &StateStorage,
    ) -> Join {
        let sides = sides.each_ref().map(|side| Side::new(side, storage));
        Join { sides, condition: condition.cloned(), results }
    }

    /// Processes the rows before `limit`.
    fn process(&mut self, limit: i64, out: &mut dyn Output) -> StateResult {
        let (mut pairs, mut met, mut count) = (Vec::new(), Vec::new(), 0);
        loop {
            let [left, right] = &mut self.sides;
            let (time, is_right) = match (left.next_time(limit, out)?, right.next_time(limit, out)?)
            {
                (None, None) => return self.emit(&pairs, limit, out),
                (Some(left), Some(right)) if right < left => (right, true),
                (Some(left), _) => (left, false),
                (None, Some(right)) => (right, true),
            };
            let (own, other) = if is_right { (right, left) } else { (left, right) };
            let number = Some(own.compare_next(other, &mut met)?);
            let numbers = |met| if is_right { [Some(met), number] } else { [number, Some(met)] };
            count += 1;
            // A row with a frequent key can have more pairs than fit into a batch.
            loop {
                let batch_rows = self.batch_rows();
                let oldest = met.drain(met.len().saturating_sub(batch_rows)..).rev();
                pairs.extend(oldest.map(|met| Pair { time, numbers: numbers(met) }));
                if count.max(pairs.len()) < batch_rows {
                    break;
                }
                self.emit(&pairs, time, out)?;
                pairs.clear();
                count = 0;
                // A single step can move more rows than fit into memory from the waiting rows to the index.
                out.limit_memory(&mut self.state())?;
            }
        }
    }

    /// The number of pairs that make a batch.
    fn batch_rows(&self) -> usize {
        let row_bytes = self.sides[0].row_bytes() + self.sides[1].row_bytes();
        if row_bytes * PAIRS_MAX <= BATCH.bytes {
            PAIRS_MAX
        } else {
            BATCH.bytes.div_ceil(row_bytes)
        }
    }

    /// Passes on the pairs for which the condition holds, and the rows without a match whose windows end before `now`.
    fn emit(&mut self, pairs: &[Pair], now: i64, out: &mut dyn Output) -> StateResult {
        let batch_rows = self.batch_rows();
        let mut matched = Vec::new();
        for pairs in pairs.chunks(batch_rows) {
            self.collect_matches(pairs, &mut matched, out)?;
        }
        let mut matched = matched.into_iter().peekable();
        let mut unmatched = match self.results {
            JoinResults::FirstMatches => [None, None],
            _ => [self.sides[0].next_unmatched(0, now)?, self.sides[1].next_unmatched(0, now)?],
        };
        let mut results = Vec::new();
        loop {
            let first = (0..2)
                .filter_map(|at| Some((unmatched[at]?, at)))
                .min_by_key(|((time, _), _)| *time);
            if let Some(pair) =
                matched.next_if(|pair| first.is_none_or(|((time, _), _)| pair.time <= time))
            {
                results.push(pair);
            } else if let Some(((time, number), at)) = first {
                results.push(Pair {
                    time,
                    numbers: [0, 1].map(|side| (side == at).then_some(number)),
                });
                unmatched[at] = self.sides[at].next_unmatched(number + 1, now)?;
            } else {
                break;
            }
            if results.len() == batch_rows {
                out.push(self.rows(&std::mem::take(&mut results))?)?;
            }
        }
        if !results.is_empty() {
            out.push(self.rows(&results)?)?;
        }
        self.sides.iter_mut().try_for_each(|side| side.remove_expired(now))
    }

    /// Adds the pairs for which the condition holds to `matched`.
    fn collect_matches(
        &mut self,
        pairs: &[Pair],
        matched: &mut Vec<Pair>,
        out: &mut dyn Output,
    ) -> StateResult {
        let rows = self.condition.is_some().then(|| self.rows(pairs)).transpose()?;
        let holds =
            self.condition.as_ref().zip(rows).map(|(condition, rows)| holds(condition, &rows, out));
        for (_, pair) in
            pairs.iter().enumerate().filter(|(at, _)| holds.as_ref().is_none_or(|it| it.value(*at)))
        {
            let is_result = match self.results {
                JoinResults::Pairs => true,
                JoinResults::FirstMatches => {
                    pair.numbers[0].is_some_and(|left| !self.sides[0].is_matched(left))
                }
                JoinResults::Unmatched => false,
            };
            for (side, number) in self.sides.iter_mut().zip(pair.numbers) {
                number.into_iter().for_each(|number| side.set_matched(number));
            }
            matched.extend(is_result.then_some(*pair));
        }
        Ok(())
    }

    fn rows(&mut self, pairs: &[Pair]) -> StateResult<Rows> {
        let mut columns = Vec::new();
        for (at, side) in self.sides.iter_mut().enumerate() {
            columns.extend(
                side.columns(&pairs.iter().map(|pair| pair.numbers[at]).collect::<Vec<_>>())?,
            );
        }
        Ok(Rows { times: pairs.iter().map(|pair| pair.time).collect(), columns })
    }
}

/// True for the rows for which the condition holds. It does not hold where it has no value.
fn holds(condition: &Expression, rows: &Rows, out: &mut dyn Output) -> BooleanArray {
    let evaluate =
        |rows: &Rows| condition.evaluate(rows).map(|value| value.into_choice(rows.len()));
    evaluate(rows).unwrap_or_else(|_| {
        let one = |row| match evaluate(&rows.slice(row, 1)) {
            Ok(holds) => holds.value(0),
            Err(fault) => {
                out.fail(rows.times.value(row), fault);
                false
            }
        };
        (0..rows.len()).map(one).collect::<Vec<bool>>().into()
    })
}

impl Operator for Join {
    fn push(&mut self, input: usize, rows: Rows, _: &mut dyn Output) -> StateResult {
        self.sides[input].waiting.push(rows);
        Ok(())
    }

    fn advance(&mut self, input: usize, bound: i64, out: &mut dyn Output) -> StateResult<i64> {
        self.sides[input].bound = bound;
        let limit = self.sides[0].bound.min(self.sides[1].bound);
        self.process(limit, out).map(|()| limit)
    }

    fn due(&self, _: i64) -> Option<i64> {
        self.sides.iter().filter_map(Side::due).min()
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        self.sides.iter_mut().flat_map(Side::state).collect()
    }
}
