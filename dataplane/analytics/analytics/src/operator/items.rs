//! `TOP_K_ITEMS_TUMBLING` and `COUNT_DISTINCT_ITEMS_TUMBLING`: the items of each window.

use arrow_array::Int64Array;

use super::keys::Keys;
use super::{Operator, Output, ValidParts};
use crate::expression::Expression;
use crate::rows::{Rows, Scalar, array};
use crate::state::{Key, KeyedState, StatePart, StateResult, StateStorage};
use crate::types::Type;

/// The result for a window.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ItemsResult {
    /// The most frequent items, at most this number, with their counts.
    Top(usize),
    /// The number of distinct items.
    DistinctCount,
}

/// Counts items in windows of a fixed length.
pub(crate) struct Items {
    keys: Keys,
    length: i64,
    result: ItemsResult,
    /// The end of the current window.
    end: Option<i64>,
    counts: KeyedState<u64>,
}

impl Items {
    pub(crate) fn new(
        item: &Expression,
        length: i64,
        result: ItemsResult,
        storage: &StateStorage,
    ) -> Items {
        let keys = Keys::new(std::slice::from_ref(item));
        Items { keys, length, result, end: None, counts: KeyedState::new(storage.appender()) }
    }

    fn close(&mut self, now: i64, out: &mut dyn Output) -> StateResult {
        let Some(end) = self.end.take_if(|end| *end <= now) else { return Ok(()) };
        let top_max = if let ItemsResult::Top(count) = self.result { count } else { 0 };
        let keep_top = |items: &mut Vec<(Key, u64)>| {
            items.sort_unstable_by(|one, other| (other.1, &one.0).cmp(&(one.1, &other.0)));
            items.truncate(top_max);
        };
        let (mut items, mut distinct) = (Vec::new(), 0);
        self.counts.take().for_each(|item, count| {
            distinct += 1;
            items.push((item.into(), *count));
            if 2 * top_max < items.len() {
                keep_top(&mut items);
            }
            Ok(())
        })?;
        keep_top(&mut items);
        let columns = match self.result {
            ItemsResult::DistinctCount => vec![array(&Type::BigInt, [Scalar::Long(distinct)])],
            ItemsResult::Top(_) => {
                let mut columns = self.keys.decode(items.iter().map(|(item, _)| &**item));
                let counts = items.iter().map(|(_, count)| Scalar::Long(count.cast_signed()));
                columns.push(array(&Type::BigInt, counts));
                columns
            }
        };
        out.push(Rows { times: Int64Array::from(vec![end; columns[0].len()]), columns })
    }
}

impl Operator for Items {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let mut parts = ValidParts::new(rows);
        while let Some((rows, keys)) = parts.next(out, |rows| self.keys.encode(rows)) {
            for row in 0..rows.len() {
                let time = rows.times.value(row);
                self.close(time, out)?;
                let into_window = time.rem_euclid(self.length);
                self.end.get_or_insert(time.saturating_add(self.length - into_window));
                if !keys.has_null(row) {
                    self.counts.update(keys.key(row), |count| *count.get_or_insert(0) += 1)?;
                }
            }
        }
        Ok(())
    }

    fn advance(&mut self, _: usize, bound: i64, out: &mut dyn Output) -> StateResult<i64> {
        self.close(bound, out)?;
        Ok(self.end.unwrap_or(bound))
    }

    fn due(&self, _: i64) -> Option<i64> {
        self.end
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.end, &mut self.counts]
    }
}
