//! Rows that are grouped by keys, and the results of aggregate functions for each group.

use std::sync::Arc;

use arrow_array::Int64Array;
use serde::{Deserialize, Serialize, Serializer};

use super::Output;
use super::keys::{EncodedKeys, Keys};
use crate::aggregate::{Aggregate, AggregateCall, Aggregator, State, Values};
use crate::expression::{Expression, Fault};
use crate::rows::{BATCH, Rows, Scalar, array};
use crate::state::{Key, KeyedState, MergeOperator, StateResult, StateStorage, StateValue};

/// The state of each function for the rows of a group. It is stored as a list of states.
#[derive(Clone, Debug, Deserialize)]
#[serde(from = "Vec<State>")]
pub(super) enum Group {
    /// The state of a query whose only function is `COUNT(*)`. It needs no allocation.
    Count(u64),
    States(Box<[State]>),
}

impl Group {
    fn with_states<R>(&self, read: impl FnOnce(&[State]) -> R) -> R {
        match self {
            Group::Count(count) => read(&[State::with_count(*count)]),
            Group::States(states) => read(states),
        }
    }
}

impl From<Vec<State>> for Group {
    fn from(states: Vec<State>) -> Group {
        Group::States(states.into())
    }
}

impl Serialize for Group {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        self.with_states(|states| states.serialize(to))
    }
}

impl StateValue for Group {
    fn heap_bytes(&self) -> usize {
        match self {
            Group::Count(_) => 0,
            Group::States(states) => {
                states.iter().map(|state| size_of::<State>() + state.heap_bytes()).sum()
            }
        }
    }
}

/// The keys and the functions of a query.
pub(super) struct Grouping {
    pub(super) keys: Keys,
    aggregators: Arc<[Aggregator]>,
}

/// The keys of a batch of rows, and the arguments of the functions.
pub(super) struct GroupRows {
    pub(super) keys: EncodedKeys,
    pub(super) arguments: Vec<Values>,
}

impl Grouping {
    pub(super) fn new(keys: &[Expression], calls: &[AggregateCall]) -> Grouping {
        Grouping { keys: Keys::new(keys), aggregators: calls.iter().map(Aggregator::new).collect() }
    }

    /// An empty state for groups that are read only by [`emit_all`](Self::emit_all).
    pub(super) fn state(&self, storage: &StateStorage) -> KeyedState<Group> {
        let aggregators = Arc::clone(&self.aggregators);
        let is_exact = aggregators.iter().all(|it| it.call().is_exact_when_merged());
        let operator: MergeOperator<Group> =
            Arc::new(move |group, later| merge(&aggregators, group, later));
        KeyedState::with_operator(storage.appender(), is_exact.then_some(operator))
    }

    pub(super) fn read(&self, rows: &Rows) -> Result<GroupRows, Fault> {
        Ok(GroupRows { arguments: self.arguments(rows)?, keys: self.keys.encode(rows)? })
    }

    pub(super) fn arguments(&self, rows: &Rows) -> Result<Vec<Values>, Fault> {
        self.aggregators.iter().map(|aggregator| aggregator.values(rows)).collect()
    }

    /// A group without rows.
    pub(super) fn group(&self) -> Group {
        match &*self.aggregators {
            [only] if only.call().function == Aggregate::CountAll => Group::Count(0),
            all => Group::States(all.iter().map(|_| State::default()).collect()),
        }
    }

    pub(super) fn add(&self, group: &mut Group, rows: &GroupRows, row: usize) {
        match group {
            Group::Count(count) => *count += 1,
            Group::States(states) => {
                let functions = self.aggregators.iter().zip(&rows.arguments);
                for ((aggregator, values), state) in functions.zip(states) {
                    aggregator.add(state, values, row);
                }
            }
        }
    }

    /// As [`add`](Self::add), if the caller keeps the values of `DISTINCT`. It skips the calls for which `is_repeated` is true.
    pub(super) fn add_unless(
        &self,
        group: &mut Group,
        rows: &GroupRows,
        row: usize,
        is_repeated: impl Fn(usize) -> bool,
    ) {
        let Group::States(states) = group else { return self.add(group, rows, row) };
        for (call, state) in states.iter_mut().enumerate().filter(|(call, _)| !is_repeated(*call)) {
            self.aggregators[call].add_unseen(state, &rows.arguments[call], row);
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
            self.add(group.get_or_insert_with(|| self.group()), rows, row);
        };
        groups.update_all(positions, |row| rows.keys.key(row), add)
    }

    /// Adds the rows of a later group.
    pub(super) fn merge(&self, group: &mut Group, later: &Group) {
        merge(&self.aggregators, group, later);
    }

    /// Replaces `results` by the result of each function for a group.
    pub(super) fn results(&self, group: &Group, results: &mut Vec<Scalar>) -> Result<(), Fault> {
        results.clear();
        group.with_states(|states| {
            for (aggregator, state) in self.aggregators.iter().zip(states) {
                results.push(aggregator.result(state)?);
            }
            Ok(())
        })
    }

    /// Returns a row with this time for each group, in the order of the keys.
    pub(super) fn emit_all(
        &self,
        groups: KeyedState<Group>,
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

fn merge(aggregators: &[Aggregator], group: &mut Group, later: &Group) {
    later.with_states(|later| match group {
        Group::Count(count) => *count += later[0].count(),
        Group::States(states) => {
            let states = aggregators.iter().zip(states).zip(later);
            states.for_each(|((aggregator, state), later)| aggregator.merge(state, later));
        }
    });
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
            columns: vec![Vec::new(); grouping.aggregators.len()],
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
        let functions = self.grouping.aggregators.iter().zip(&mut self.columns);
        let added = group.with_states(|states| {
            functions.zip(states).try_for_each(|((aggregator, column), state)| {
                aggregator.result(state).map(|result| column.push(result))
            })
        });
        if let Err(fault) = added {
            self.columns.iter_mut().for_each(|column| column.truncate(self.times.len()));
            out.fail(time, fault);
            return false;
        }
        self.times.push(time);
        self.keys.push(key.into());
        self.bytes += key.len() + group.heap_bytes();
        true
    }

    /// Adds a row with results that are known.
    pub(super) fn add_results(&mut self, key: &[u8], results: &[Scalar], time: i64) {
        self.bytes += key.len() + results.iter().map(Scalar::heap_bytes).sum::<usize>();
        self.columns
            .iter_mut()
            .zip(results)
            .for_each(|(column, result)| column.push(result.clone()));
        self.times.push(time);
        self.keys.push(key.into());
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_count_keeps_the_stored_form_of_all_groups() {
        let stored = [&[1, 3][..], &[0; 20]].concat();
        assert_eq!(postcard::to_vec(&Group::Count(3)).unwrap(), stored);
        let mut group = Group::Count(4);
        merge(&[], &mut group, &postcard::from_bytes(&stored).unwrap());
        assert!(matches!(group, Group::Count(7)));
    }
}
