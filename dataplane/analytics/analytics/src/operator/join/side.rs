//! The rows of one stream that can still meet rows of the other one.
//!
//! Rows have numbers in the order of their times. The index has the newest row of each key, and each row has a link to the
//! one before it with the same key. So no value grows with the number of rows, and all of them can be spilled.

use std::collections::VecDeque;
use std::sync::Arc;

use arrow_array::cast::AsArray;
use arrow_array::types::Int64Type;
use arrow_array::{Array, ArrayRef, Int64Array, UInt32Array, new_null_array};
use arrow_schema::DataType;
use arrow_select::interleave::interleave;

use crate::expression::Expression;
use crate::operator::keys::{EncodedKeys, Keys};
use crate::operator::over::Extent;
use crate::operator::{Output, ValidParts};
use crate::rows::{BATCH, Rows};
use crate::state::{ExpiringState, RowQueue, StatePart, StateResult, StateStorage};

/// The link of a row that is the first one with its key.
const NO_LINK: i64 = -1;

/// The settings for one of the streams.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct JoinSide {
    /// The expressions that must be equal to those of the other side.
    pub(crate) keys: Vec<Expression>,
    /// How long a row can meet later ones of the other side. No time for a stream without a window.
    pub(crate) window: Extent,
    /// Rows without a match stay, with NULLs for the other side.
    pub(crate) is_outer: bool,
    /// The types of the columns, and of the time of the row, which is the last column.
    pub(crate) columns: Vec<DataType>,
}

pub(super) struct Side {
    plan: JoinSide,
    keys: Keys,
    /// Rows that the other side may still precede.
    pub(super) waiting: RowQueue,
    pub(super) bound: i64,
    rows: RowQueue,
    /// The times and links of the rows, without those of the current batch.
    links: RowQueue,
    index: ExpiringState<u64>,
    /// A bit for each row of an outer side that has a match, and the number of the first word.
    matched: (VecDeque<u64>, u64),
    /// The batches that are being compared with the other side. Empty between two steps.
    batches: VecDeque<CurrentBatch>,
    /// The approximate size of recent rows.
    row_bytes: usize,
}

struct CurrentBatch {
    times: Int64Array,
    keys: EncodedKeys,
    /// The links of the rows that were compared.
    links: Vec<i64>,
}

impl Side {
    pub(super) fn new(plan: &JoinSide, storage: &StateStorage) -> Side {
        Side {
            plan: plan.clone(),
            keys: Keys::new(&plan.keys),
            waiting: RowQueue::new(storage.appender()),
            bound: i64::MIN,
            rows: RowQueue::new(storage.appender()),
            links: RowQueue::new(storage.appender()),
            index: ExpiringState::new(storage),
            matched: (VecDeque::new(), 0),
            batches: VecDeque::new(),
            row_bytes: 0,
        }
    }

    pub(super) fn state(&mut self) -> [&mut dyn StatePart; 7] {
        let Side { waiting, bound, rows, links, index, matched, row_bytes, .. } = self;
        [waiting, bound, rows, links, index, matched, row_bytes]
    }

    pub(super) fn row_bytes(&self) -> usize {
        self.row_bytes
    }

    /// The first bound at which a row is compared, or leaves its window without a match.
    pub(super) fn due(&self) -> Option<i64> {
        let unmatched = match (self.plan.is_outer, self.plan.window) {
            (true, Extent::Millis(length)) => self.links.due().map(|it| it.saturating_add(length)),
            _ => None,
        };
        self.waiting.due().into_iter().chain(unmatched).min()
    }

    /// The number of the next row to compare.
    fn next_number(&self) -> u64 {
        self.links.end() + self.batches.front().map_or(0, |batch| batch.links.len() as u64)
    }

    /// The time of the next row to compare. `None` if there is none before `limit`.
    pub(super) fn next_time(
        &mut self,
        limit: i64,
        out: &mut dyn Output,
    ) -> StateResult<Option<i64>> {
        while self.batches.is_empty()
            && let Some(rows) = self.waiting.pop_before(limit)?
        {
            // The estimate rises at once, and falls slowly.
            self.row_bytes = (rows.bytes() / rows.len()).max(self.row_bytes - self.row_bytes / 64);
            let mut parts = ValidParts::new(rows);
            while let Some((rows, keys)) = parts.next(out, |rows| self.keys.encode(rows)) {
                self.rows.push_in_small_batches(&rows);
                self.batches.push_back(CurrentBatch {
                    links: Vec::with_capacity(rows.len()),
                    times: rows.times,
                    keys,
                });
            }
        }
        Ok(self.batches.front().map(|batch| batch.times.value(batch.links.len())))
    }

    /// Adds the next row to the index, and returns its number. `met` receives the rows of `other` that it meets, newest first.
    pub(super) fn compare_next(
        &mut self,
        other: &mut Side,
        met: &mut Vec<u64>,
    ) -> StateResult<u64> {
        let number = self.next_number();
        let batch = self.batches.front_mut().expect("there is a next row");
        let (row, mut link) = (batch.links.len(), None);
        if !batch.keys.has_null(row) {
            let key = batch.keys.key(row);
            other.find(key, batch.times.value(row), met)?;
            link = self.index.update(key, number.cast_signed(), |newest| newest.replace(number))?;
        }
        batch.links.push(link.map_or(NO_LINK, u64::cast_signed));
        if let Some(batch) =
            self.batches.pop_front_if(|batch| batch.links.len() == batch.times.len())
        {
            let links = Arc::new(Int64Array::from(batch.links));
            self.links.push_in_small_batches(&Rows { times: batch.times, columns: vec![links] });
        }
        Ok(number)
    }

    fn find(&mut self, key: &[u8], now: i64, met: &mut Vec<u64>) -> StateResult {
        let mut next = self.index.get(key)?;
        while let Some(number) = next.filter(|number| self.rows.start() <= *number) {
            let (time, link) = self.time_and_link(number)?;
            if self.has_left(number, time, now) {
                break;
            }
            met.push(number);
            next = u64::try_from(link).ok();
        }
        Ok(())
    }

    fn time_and_link(&mut self, number: u64) -> StateResult<(i64, i64)> {
        if let (Some(row), Some(batch)) =
            (number.checked_sub(self.links.end()), self.batches.front())
        {
            return Ok((batch.times.value(row as usize), batch.links[row as usize]));
        }
        let (links, row) = self.links.batch_of(number)?;
        Ok((links.times.value(row), links.columns[0].as_primitive::<Int64Type>().value(row)))
    }

    /// True if a row of the other side at `now` cannot meet this one any more.
    fn has_left(&self, number: u64, time: i64, now: i64) -> bool {
        match self.plan.window {
            Extent::Millis(length) => time.saturating_add(length) < now,
            Extent::Rows(count) => number + (count as u64) + 1 < self.next_number(),
            Extent::Unlimited => false,
        }
    }

    pub(super) fn set_matched(&mut self, number: u64) {
        if self.plan.is_outer {
            let (words, first) = &mut self.matched;
            let word = (number / 64 - *first) as usize;
            words.resize(words.len().max(word + 1), 0);
            words[word] |= 1 << (number % 64);
        }
    }

    pub(super) fn is_matched(&self, number: u64) -> bool {
        let (words, first) = &self.matched;
        words.get((number / 64 - first) as usize).is_some_and(|word| word & 1 << (number % 64) != 0)
    }

    /// The first row from `number` on that is returned without a match before `now`, and the time of that result.
    pub(super) fn next_unmatched(
        &mut self,
        number: u64,
        now: i64,
    ) -> StateResult<Option<(i64, u64)>> {
        let (true, Extent::Millis(length)) = (self.plan.is_outer, self.plan.window) else {
            return Ok(None);
        };
        for number in number.max(self.rows.start())..self.next_number() {
            let (time, _) = self.time_and_link(number)?;
            if !self.has_left(number, time, now) {
                break;
            }
            if !self.is_matched(number) {
                return Ok(Some((time.saturating_add(length), number)));
            }
        }
        Ok(None)
    }

    /// Removes the rows that no row from `now` on can meet.
    pub(super) fn remove_expired(&mut self, now: i64) -> StateResult {
        let mut start = self.rows.start();
        match self.plan.window {
            Extent::Millis(length) => {
                let limit = now.saturating_sub(length);
                while self.links.pop_before(limit)?.is_some() {}
                start = start.max(self.links.start());
                if let Some(batch) = self.batches.front().filter(|_| self.links.is_empty()) {
                    let times = &batch.times.values()[..batch.links.len()];
                    start = start
                        .max(self.links.end() + times.partition_point(|time| *time < limit) as u64);
                }
            }
            Extent::Rows(count) => {
                start = start.max(self.next_number().saturating_sub(count as u64 + 1))
            }
            Extent::Unlimited => {}
        }
        self.rows.remove_before(start);
        self.links.remove_before(start.min(self.links.end()));
        self.index.expire(start.cast_signed());
        let (words, first) = &mut self.matched;
        words.drain(..words.len().min((start / 64 - *first) as usize));
        *first = start / 64;
        Ok(())
    }

    /// The columns and the times of rows, with NULLs where there is no row.
    pub(super) fn columns(&mut self, numbers: &[Option<u64>]) -> StateResult<Vec<ArrayRef>> {
        let wanted = numbers.iter().enumerate().filter_map(|(at, number)| Some(((*number)?, at)));
        let mut wanted: Vec<(u64, usize)> = wanted.collect();
        wanted.sort_unstable();
        // The first source is a row of NULLs.
        let (mut sources, mut indices) = (Vec::new(), vec![(0, 0); numbers.len()]);
        let (mut rest, mut bytes) = (&wanted[..], 0);
        while let Some((number, _)) = rest.first() {
            let (batch, row) = self.rows.batch_of(*number)?;
            let first = number - row as u64;
            let (own, after) =
                rest.split_at(rest.partition_point(|it| it.0 < first + batch.len() as u64));
            let rows = own.iter().map(|(number, _)| (number - first) as u32);
            bytes += batch.bytes();
            // Many spilled batches would not fit into memory, so only the wanted rows of further ones are kept.
            let is_whole = bytes < 4 * BATCH.bytes;
            sources.push(if is_whole {
                Rows::clone(&batch)
            } else {
                batch.take(&UInt32Array::from_iter_values(rows.clone()))
            });
            for (taken, ((_, at), row)) in own.iter().zip(rows).enumerate() {
                indices[*at] = (sources.len(), if is_whole { row as usize } else { taken });
            }
            rest = after;
        }
        let column = |(at, kind): (usize, &DataType)| {
            let null = new_null_array(kind, 1);
            let arrays = sources
                .iter()
                .map(|rows| rows.columns.get(at).map_or(&rows.times as &dyn Array, |it| it));
            Ok(interleave(&[&*null].into_iter().chain(arrays).collect::<Vec<_>>(), &indices)?)
        };
        self.plan.columns.iter().enumerate().map(column).collect()
    }
}
