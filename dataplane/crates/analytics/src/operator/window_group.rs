//! `GROUP BY window_start, window_end` of Flink SQL: groups that end when the watermark passes their window.

use std::collections::BTreeMap;

use arrow_array::Array;
use arrow_array::cast::AsArray;
use arrow_array::types::Int64Type;

use super::groups::{Group, Grouping};
use super::in_order::LateRows;
use super::{Operator, Output};
use crate::aggregate::AggregateCall;
use crate::expression::Expression;
use crate::rows::Rows;
use crate::state::{
    Appender, Checkpoint, KeyedState, Loader, StatePart, StateResult, StateStorage,
};

#[derive(Clone, Debug)]
pub(crate) struct WindowGroups {
    pub(crate) keys: Vec<Expression>,
    /// The position of the key with the end of the window.
    pub(crate) end: usize,
    pub(crate) calls: Vec<AggregateCall>,
    pub(crate) late: LateRows,
}

pub(crate) struct GroupWindows {
    grouping: Grouping,
    end: usize,
    late: LateRows,
    windows: OpenWindows,
}

struct OpenWindows {
    /// The groups that end at each time.
    by_end: BTreeMap<i64, KeyedState<Group>>,
    appender: Appender,
}

impl GroupWindows {
    pub(crate) fn new(settings: &WindowGroups, storage: &StateStorage) -> GroupWindows {
        let WindowGroups { keys, end, calls, late } = settings;
        let windows = OpenWindows { by_end: BTreeMap::new(), appender: storage.appender() };
        GroupWindows {
            grouping: Grouping::new(keys, calls),
            end: *end,
            late: late.clone(),
            windows,
        }
    }

    /// Returns the groups of the windows that end until `bound`.
    fn close(&mut self, bound: i64, out: &mut dyn Output) -> StateResult {
        while let Some(first) = self.windows.by_end.first_entry()
            && *first.key() <= bound
        {
            let (end, groups) = first.remove_entry();
            self.grouping.emit_all(&groups, end - 1, out)?;
        }
        Ok(())
    }
}

impl Operator for GroupWindows {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        for (rows, read) in out.valid_parts(rows, |rows| self.grouping.read(rows)) {
            let ends = read.keys.columns[self.end].as_primitive::<Int64Type>();
            let mut by_end: BTreeMap<i64, Vec<usize>> = BTreeMap::new();
            for row in (0..rows.len()).filter(|row| ends.is_valid(*row)) {
                let (bound, end) = (rows.times.value(row), ends.value(row));
                match end <= bound {
                    true => self.late.report(&rows, row, bound, out),
                    false => by_end.entry(end).or_default().push(row),
                }
            }
            for (end, positions) in by_end {
                self.grouping.add_all(self.windows.groups(end), &read, positions.into_iter())?;
            }
            self.close(rows.times.value(rows.len() - 1), out)?;
        }
        Ok(())
    }

    fn advance(&mut self, _: usize, bound: i64, out: &mut dyn Output) -> StateResult<i64> {
        self.close(bound, out).map(|()| bound)
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.windows]
    }
}

impl OpenWindows {
    fn groups(&mut self, end: i64) -> &mut KeyedState<Group> {
        self.by_end.entry(end).or_insert_with(|| KeyedState::new(self.appender.clone()))
    }
}

impl StatePart for OpenWindows {
    fn memory_bytes(&mut self) -> usize {
        /// An empty table.
        const WINDOW_BYTES: usize = 1_200;
        self.by_end.values_mut().map(|groups| WINDOW_BYTES + groups.memory_bytes()).sum()
    }

    fn spill(&mut self) -> StateResult {
        self.by_end.values_mut().try_for_each(StatePart::spill)
    }

    fn save(&mut self, checkpoint: &mut Checkpoint) -> StateResult {
        checkpoint.value(&self.by_end.keys().collect::<Vec<_>>())?;
        self.by_end.values_mut().try_for_each(|groups| groups.save(checkpoint))
    }

    fn restore(&mut self, loader: &mut Loader<'_>) -> StateResult {
        loader.value::<Vec<i64>>()?.into_iter().try_for_each(|end| self.groups(end).restore(loader))
    }
}
