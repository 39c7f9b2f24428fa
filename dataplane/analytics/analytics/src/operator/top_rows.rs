//! `ROW_NUMBER` without a window: the first rows of each key so far, which later rows can replace.

use std::sync::Arc;

use arrow_array::{BooleanArray, Int64Array};
use arrow_schema::SortOptions;
use serde::{Deserialize, Serialize};

use super::keys::Keys;
use super::row_codec::RowCodec;
use super::{Operator, Output, ValidParts};
use crate::expression::Expression;
use crate::rows::{BATCH, Rows};
use crate::state::{Key, StatePart, StateResult, StateStorage, StateValue, TtlState};
use crate::types::Type;

#[derive(Clone, Debug)]
pub(crate) struct TopSettings {
    pub(crate) partition: Vec<Expression>,
    pub(crate) order: Vec<(Expression, SortOptions)>,
    /// The types of the input.
    pub(crate) kinds: Vec<Type>,
    /// The number of rows of a key. The planner finds it in the condition of the outer query.
    pub(crate) count: Option<usize>,
    /// False gives each row the number 1, so that a row that only moves down needs no update.
    pub(crate) has_numbers: bool,
    /// True if the order is that of time, from the last row on.
    pub(crate) is_latest_first: bool,
    pub(crate) ttl_millis: Option<i64>,
}

/// Adds the number of each row, and the column for retractions.
pub(crate) struct TopRows {
    partition: Keys,
    order: Keys,
    codec: RowCodec,
    count: usize,
    has_numbers: bool,
    /// True if a row comes before earlier ones with the same sort key, as in Flink's deduplication.
    prefers_later: bool,
    tops: TtlState<Vec<TopRow>>,
}

#[derive(Clone, Serialize, Deserialize)]
struct TopRow {
    order: Key,
    row: Key,
}

impl StateValue for TopRow {
    fn heap_bytes(&self) -> usize {
        self.order.heap_bytes() + self.row.heap_bytes()
    }
}

/// The output so far.
#[derive(Default)]
struct TopChanges {
    times: Vec<i64>,
    rows: Vec<Key>,
    numbers: Vec<i64>,
    are_retractions: Vec<bool>,
    bytes: usize,
}

impl TopChanges {
    fn add(&mut self, time: i64, row: &TopRow, position: usize, is_retraction: bool) {
        self.times.push(time);
        self.rows.push(row.row.clone());
        self.numbers.push(position as i64 + 1);
        self.are_retractions.push(is_retraction);
        self.bytes += row.row.len();
    }

    fn into_rows(self, codec: &RowCodec) -> StateResult<Rows> {
        let mut columns = codec.decode(&self.rows)?;
        columns.push(Arc::new(Int64Array::from(self.numbers)));
        columns.push(Arc::new(BooleanArray::from(self.are_retractions)));
        Ok(Rows { times: self.times.into(), columns })
    }
}

impl TopRows {
    pub(crate) fn new(settings: &TopSettings, storage: &StateStorage) -> TopRows {
        let count = settings.count.expect("the planner refuses a query without a limit");
        TopRows {
            partition: Keys::new(&settings.partition),
            order: Keys::ordered(settings.order.iter().cloned()),
            codec: RowCodec::new(&settings.kinds),
            count,
            has_numbers: settings.has_numbers,
            prefers_later: settings.is_latest_first && count == 1,
            tops: TtlState::new(settings.ttl_millis, storage),
        }
    }
}

impl Operator for TopRows {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let TopRows { partition, order, codec, count, has_numbers, prefers_later, tops } = self;
        let encode = |rows: &Rows| {
            Ok((partition.encode(rows)?, order.encode(rows)?, codec.encode(&rows.columns)?))
        };
        let (mut parts, mut changes) = (ValidParts::new(rows), TopChanges::default());
        while let Some((rows, (keys, orders, encoded))) = parts.next(out, encode) {
            for row in 0..rows.len() {
                let (now, order) = (rows.times.value(row), orders.key(row));
                tops.update(keys.key(row), now, Vec::new, |top| {
                    let is_before =
                        |it: &TopRow| *it.order < *order || *it.order == *order && !*prefers_later;
                    let position = top.partition_point(is_before);
                    if *count <= position {
                        return;
                    }
                    top.insert(
                        position,
                        TopRow { order: order.into(), row: encoded.row(row).data().into() },
                    );
                    if *has_numbers {
                        for at in position..top.len().min(*count) {
                            top.get(at + 1).inspect(|old| changes.add(now, old, at, true));
                            changes.add(now, &top[at], at, false);
                        }
                    } else {
                        top.get(*count).inspect(|old| changes.add(now, old, 0, true));
                        changes.add(now, &top[position], 0, false);
                    }
                    top.truncate(*count);
                })?;
                if BATCH.rows <= changes.rows.len() || BATCH.bytes <= changes.bytes {
                    out.push(std::mem::take(&mut changes).into_rows(codec)?)?;
                    out.limit_memory(&mut [tops.part()])?;
                }
            }
        }
        out.push(changes.into_rows(codec)?)
    }

    fn advance(&mut self, _: usize, bound: i64, _: &mut dyn Output) -> StateResult<i64> {
        self.tops.expire(bound);
        Ok(bound)
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![self.tops.part()]
    }
}
