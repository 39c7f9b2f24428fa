//! Rows that are grouped by keys, and the results of aggregate functions for each group.

use arrow_array::Int64Array;

use super::Output;
use super::keys::{EncodedKeys, Keys};
use crate::aggregate::{AggregateCall, Aggregator, State, Values};
use crate::expression::{Expression, Fault};
use crate::rows::{BATCH, Rows, Scalar, array};
use crate::state::{Key, KeyedState, StateResult, StateValue};

/// The state of each function for the rows of a group.
pub(super) type Group = Vec<State>;

/// The keys and the functions of a query.
pub(super) struct Grouping {
    keys: Keys,
    aggregators: Vec<Aggregator>,
}

/// The keys of a batch of rows, and the arguments of the functions.
pub(super) struct GroupRows {
    pub(super) keys: EncodedKeys,
    arguments: Vec<Values>,
}

impl Grouping {
    pub(super) fn new(keys: &[Expression], calls: &[AggregateCall]) -> Grouping {
        Grouping { keys: Keys::new(keys), aggregators: calls.iter().map(Aggregator::new).collect() }
    }

    pub(super) fn read(&self, rows: &Rows) -> Result<GroupRows, Fault> {
        let arguments = self.aggregators.iter().map(|aggregator| aggregator.values(rows));
        let arguments = arguments.collect::<Result<_, Fault>>()?;
        Ok(GroupRows { keys: self.keys.encode(rows)?, arguments })
    }

    /// A group without rows.
    pub(super) fn group(&self) -> Group {
        vec![State::default(); self.aggregators.len()]
    }

    pub(super) fn add(&self, group: &mut Group, rows: &GroupRows, row: usize) {
        for ((aggregator, values), state) in self.aggregators.iter().zip(&rows.arguments).zip(group)
        {
            aggregator.add(state, values, row);
        }
    }

    /// Adds the rows at these positions to their groups.
    pub(super) fn add_all(
        &self,
        groups: &mut KeyedState<Group>,
        rows: &GroupRows,
        positions: impl ExactSizeIterator<Item = usize>,
    ) -> StateResult {
        let add = |row, group: &mut Option<Group>| {
            self.add(group.get_or_insert_with(|| self.group()), rows, row)
        };
        groups.update_all(positions, |row| rows.keys.key(row), add)
    }

    /// Adds the rows of a later group.
    pub(super) fn merge(&self, group: &mut Group, later: &Group) {
        let states = self.aggregators.iter().zip(group).zip(later);
        states.for_each(|((aggregator, state), later)| aggregator.merge(state, later));
    }

    /// Returns a row with this time for each group, in the order of the keys.
    pub(super) fn emit_all(
        &self,
        groups: &KeyedState<Group>,
        time: i64,
        out: &mut dyn Output,
    ) -> StateResult {
        let mut results = GroupResults::new(self);
        groups.for_each(|key, group| {
            results.add(key, group, time, out);
            if results.is_full() { out.push(results.take()) } else { Ok(()) }
        })?;
        results.finish(out)
    }
}

/// Collects rows with the keys of groups and the results of their functions.
pub(super) struct GroupResults<'a> {
    grouping: &'a Grouping,
    times: Vec<i64>,
    keys: Vec<Key>,
    columns: Vec<Vec<Scalar>>,
    bytes: usize,
}

impl<'a> GroupResults<'a> {
    pub(super) fn new(grouping: &'a Grouping) -> GroupResults<'a> {
        GroupResults {
            grouping,
            times: Vec::new(),
            keys: Vec::new(),
            columns: Vec::new(),
            bytes: 0,
        }
    }

    /// Adds a row. Reports an error and returns false if a function has no result.
    pub(super) fn add(
        &mut self,
        key: &[u8],
        group: &Group,
        time: i64,
        out: &mut dyn Output,
    ) -> bool {
        self.columns.resize(group.len(), Vec::new());
        for (at, (aggregator, state)) in self.grouping.aggregators.iter().zip(group).enumerate() {
            match aggregator.result(state) {
                Ok(result) => self.columns[at].push(result),
                Err(fault) => {
                    self.columns.iter_mut().for_each(|column| column.truncate(self.times.len()));
                    out.fail(time, fault);
                    return false;
                }
            }
        }
        self.times.push(time);
        self.keys.push(key.into());
        self.bytes += key.len() + group.heap_bytes();
        true
    }

    pub(super) fn is_empty(&self) -> bool {
        self.times.is_empty()
    }

    pub(super) fn is_full(&self) -> bool {
        BATCH.rows <= self.times.len() || BATCH.bytes <= self.bytes
    }

    pub(super) fn take(&mut self) -> Rows {
        let GroupResults { grouping, times, keys, columns, .. } =
            std::mem::replace(self, GroupResults::new(self.grouping));
        let mut all = grouping.keys.decode(keys.iter().map(|key| &**key));
        let kinds = grouping.aggregators.iter().map(|aggregator| &aggregator.call().kind);
        all.extend(kinds.zip(columns).map(|(kind, column)| array(kind, column)));
        Rows { times: Int64Array::from(times), columns: all }
    }

    pub(super) fn finish(mut self, out: &mut dyn Output) -> StateResult {
        if self.is_empty() { Ok(()) } else { out.push(self.take()) }
    }
}
