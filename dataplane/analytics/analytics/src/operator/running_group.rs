//! `GROUP BY` without a window: each row updates the result of its group.

use std::sync::Arc;

use arrow_array::{Array, BooleanArray};
use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use super::groups::{Group, GroupResults, GroupRows, Grouping};
use super::{Operator, Output, ValidParts};
use crate::aggregate::{AggregateCall, Values};
use crate::expression::Expression;
use crate::rows::{Rows, Scalar};
use crate::state::{StatePart, StateResult, StateStorage, StateValue, TtlState};

pub(crate) struct RunningGroups {
    grouping: Grouping,
    groups: TtlState<RunningGroup>,
    /// The values of `DISTINCT`, by group, call and value. They are apart from their group, so that they can spill.
    seen: TtlState<bool>,
}

#[derive(Clone, Serialize, Deserialize)]
struct RunningGroup {
    group: Group,
    /// The results in the last row that was returned.
    results: Option<Vec<Scalar>>,
}

impl StateValue for RunningGroup {
    fn heap_bytes(&self) -> usize {
        let results = self.results.iter().flatten().map(|it| size_of::<Scalar>() + it.heap_bytes());
        self.group.heap_bytes() + results.sum::<usize>()
    }
}

impl RunningGroups {
    pub(crate) fn new(
        keys: &[Expression],
        calls: &[AggregateCall],
        ttl_millis: Option<i64>,
        storage: &StateStorage,
    ) -> RunningGroups {
        RunningGroups {
            grouping: Grouping::new(keys, calls),
            groups: TtlState::new(ttl_millis, storage),
            seen: TtlState::new(ttl_millis, storage),
        }
    }
}

/// Adds the values of `DISTINCT` in a row to `seen`. `repeated` receives the calls that have seen their value before.
fn find_repeated(
    seen: &mut TtlState<bool>,
    (read, row): (&GroupRows, usize),
    now: i64,
    repeated: &mut Vec<usize>,
) -> StateResult {
    repeated.clear();
    let mut key = SmallVec::<u8, 128>::new();
    for (call, values) in read.arguments.iter().enumerate() {
        if let Values::Distinct(array, encoded) = values
            && array.is_valid(row)
        {
            key.clear();
            for part in [read.keys.key(row), &(call as u32).to_be_bytes(), encoded.row(row).data()]
            {
                key.extend(part);
            }
            let is_repeated = seen.update(&key, now, || false, |it| std::mem::replace(it, true))?;
            repeated.extend(is_repeated.then_some(call));
        }
    }
    Ok(())
}

impl Operator for RunningGroups {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let RunningGroups { grouping, groups, seen } = self;
        let mut parts = ValidParts::new(rows);
        while let Some((rows, read)) = parts.next(out, |rows| grouping.read(rows)) {
            let (mut changes, mut are_retractions) = (GroupResults::new(grouping), Vec::new());
            let mut repeated = Vec::new();
            for row in 0..rows.len() {
                let (key, now) = (read.keys.key(row), rows.times.value(row));
                find_repeated(seen, (&read, row), now, &mut repeated)?;
                let new = || RunningGroup { group: grouping.group(), results: None };
                groups.update(key, now, new, |RunningGroup { group, results }| {
                    grouping.add_unless(group, &read, row, |call| repeated.contains(&call));
                    match grouping.results(group) {
                        // The last result stays valid.
                        Err(fault) => out.fail(now, fault),
                        Ok(new) if results.as_ref() == Some(&new) => {}
                        Ok(new) => {
                            let old = results.replace(new.clone()).map(|old| (old, true));
                            for (values, is_retraction) in old.into_iter().chain([(new, false)]) {
                                changes.add_results(key, values, now);
                                are_retractions.push(is_retraction);
                            }
                        }
                    }
                })?;
                if changes.is_full() || row + 1 == rows.len() {
                    let mut rows = changes.take();
                    let flags = BooleanArray::from(std::mem::take(&mut are_retractions));
                    rows.columns.push(Arc::new(flags));
                    out.push(rows)?;
                }
            }
        }
        Ok(())
    }

    fn advance(&mut self, _: usize, bound: i64, _: &mut dyn Output) -> StateResult<i64> {
        self.groups.expire(bound);
        self.seen.expire(bound);
        Ok(bound)
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![self.groups.part(), self.seen.part()]
    }
}
