//! `GROUP BY` without a window: each row updates the result of its group.

use std::sync::Arc;

use arrow_array::{Array, BooleanArray};
use serde::{Deserialize, Serialize};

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

/// Adds the values of `DISTINCT` in all rows to `seen`. Returns, for each call and row, whether the call has seen the value
/// before. The list of a call without `DISTINCT` is empty.
fn find_repeated(
    seen: &mut TtlState<bool>,
    rows: &Rows,
    read: &GroupRows,
) -> StateResult<Vec<Vec<bool>>> {
    let (mut repeated, mut key) = (vec![Vec::new(); read.arguments.len()], Vec::new());
    for ((repeated, values), call) in repeated.iter_mut().zip(&read.arguments).zip(0_u32..) {
        let Values::Distinct(array, encoded) = values else { continue };
        repeated.resize(rows.len(), false);
        let nulls = array.nulls();
        for row in (0..rows.len()).filter(|row| nulls.is_none_or(|it| it.is_valid(*row))) {
            key.clear();
            key.extend_from_slice(read.keys.key(row));
            key.extend_from_slice(&call.to_be_bytes());
            key.extend_from_slice(encoded.row(row).data());
            let now = rows.times.value(row);
            repeated[row] = seen.update(&key, now, || false, |it| std::mem::replace(it, true))?;
        }
    }
    Ok(repeated)
}

impl Operator for RunningGroups {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let RunningGroups { grouping, groups, seen } = self;
        let mut parts = ValidParts::new(rows);
        while let Some((rows, read)) = parts.next(out, |rows| grouping.read(rows)) {
            let (mut changes, mut are_retractions) = (GroupResults::new(grouping), Vec::new());
            let (repeated, mut latest) = (find_repeated(seen, &rows, &read)?, Vec::new());
            for row in 0..rows.len() {
                let (key, now) = (read.keys.key(row), rows.times.value(row));
                let new = || RunningGroup { group: grouping.group(), results: None };
                groups.update(key, now, new, |RunningGroup { group, results }| {
                    let is_repeated = |call: usize| repeated[call].get(row) == Some(&true);
                    grouping.add_unless(group, &read, row, is_repeated);
                    match grouping.results(group, &mut latest) {
                        // The last result stays valid.
                        Err(fault) => out.fail(now, fault),
                        Ok(()) if results.as_ref() == Some(&latest) => {}
                        Ok(()) => {
                            if let Some(old) = results {
                                changes.add_results(key, old, now);
                                are_retractions.push(true);
                            }
                            changes.add_results(key, &latest, now);
                            are_retractions.push(false);
                            results.get_or_insert_default().clone_from(&latest);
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
