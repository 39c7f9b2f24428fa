//! `GROUP BY window_start, window_end` of Flink SQL: groups that end when the watermark passes their window.

use std::collections::BTreeMap;

use arrow_array::Array;
use arrow_array::cast::AsArray;
use arrow_array::types::Int64Type;

use super::groups::{Group, GroupRows, Grouping};
use super::in_order::LateRows;
use super::keys::Keys;
use super::panes::{PaneGroups, PaneSettings};
use super::windows::AssignWindows;
use super::{Operator, Output};
use crate::aggregate::{AggregateCall, Values};
use crate::expression::Expression;
use crate::rows::Rows;
use crate::state::{Checkpoint, KeyedState, Loader, StatePart, StateResult, StateStorage};

#[derive(Clone, Debug)]
pub(crate) struct WindowGroups {
    pub(crate) keys: Vec<Expression>,
    /// The position of the key with the end of the window.
    pub(crate) end: usize,
    pub(crate) calls: Vec<AggregateCall>,
    pub(crate) late: LateRows,
    /// `None` if the rows come with their windows.
    pub(crate) panes: Option<PaneSettings>,
}

pub(crate) struct GroupWindows {
    open: OpenWindows,
    panes: Option<Panes>,
}

struct Panes {
    settings: PaneSettings,
    keys: Keys,
    assign: AssignWindows,
}

struct OpenWindows {
    grouping: Grouping,
    end: usize,
    late: LateRows,
    groups: GroupsByEnd,
}

struct GroupsByEnd {
    by_end: BTreeMap<i64, KeyedState<Group>>,
    /// The state with which a window begins.
    empty: KeyedState<Group>,
}

impl GroupWindows {
    pub(crate) fn new(settings: &WindowGroups, storage: &StateStorage) -> GroupWindows {
        let WindowGroups { keys, end, calls, late, panes } = settings;
        let grouping = Grouping::new(keys, calls);
        let groups = GroupsByEnd { by_end: BTreeMap::new(), empty: grouping.state(storage) };
        let open = OpenWindows { grouping, end: *end, late: late.clone(), groups };
        let panes = panes.clone().map(|settings| Panes {
            keys: Keys::new(&settings.keys),
            assign: AssignWindows::new(
                &settings.time,
                settings.windows,
                Some(settings.needed.clone()),
            ),
            settings,
        });
        GroupWindows { open, panes }
    }
}

impl Operator for GroupWindows {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let Some(panes) = &self.panes else { return self.open.add(rows, out) };
        let in_panes = PaneGroups::find(&rows, &panes.settings, &panes.keys);
        if let Some((in_panes, arguments)) = in_panes.zip(self.open.grouping.arguments(&rows).ok())
        {
            return self.open.add_panes(&rows, &in_panes, arguments, &panes.assign, out);
        }
        panes.assign.for_each_batch(&rows, out, |assigned, out| {
            self.open.add(assigned, out)?;
            self.open.limit_memory(out)
        })
    }

    fn advance(&mut self, _: usize, bound: i64, out: &mut dyn Output) -> StateResult<i64> {
        self.open.close(bound, out).map(|()| bound)
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.open.groups]
    }
}

impl OpenWindows {
    /// Adds rows that have their windows.
    fn add(&mut self, rows: Rows, out: &mut dyn Output) -> StateResult {
        if rows.is_empty() {
            return Ok(());
        }
        for (rows, read) in out.valid_parts(rows, |rows| self.grouping.read(rows)) {
            let is_in_time = |row, end| {
                let bound = rows.times.value(row);
                if end <= bound {
                    self.late.report(&rows, row, bound, out);
                }
                bound < end
            };
            for (end, positions) in rows_by_end(&read.keys.columns[self.end], is_in_time) {
                let groups = self.groups.of_window(end);
                self.grouping.add_all(groups, &read, positions.into_iter())?;
            }
            self.close(rows.times.value(rows.len() - 1), out)?;
        }
        Ok(())
    }

    /// Adds rows that have no windows yet. Only the first row of each group is copied for its windows.
    fn add_panes(
        &mut self,
        rows: &Rows,
        in_panes: &PaneGroups,
        mut arguments: Vec<Values>,
        assign: &AssignWindows,
        out: &mut dyn Output,
    ) -> StateResult {
        const IS_VALID: &str = "the times and the keys were calculated to find the panes";
        let mut done = 0;
        for firsts in assign.chunks(&rows.take(&in_panes.firsts)) {
            // No row is late, so the remaining rows are in none of the windows that close here.
            self.close(firsts.times.value(0), out)?;
            self.limit_memory(out)?;
            let (assigned, places) = assign.assign(&firsts).expect(IS_VALID);
            let keys = self.grouping.keys.encode(&assigned).expect(IS_VALID);
            let read = GroupRows { keys, arguments };
            let rows_of = |key| in_panes.rows(done + places.value(key) as usize);
            for (end, keys) in rows_by_end(&read.keys.columns[self.end], |_, _| true) {
                let groups = self.groups.of_window(end);
                self.grouping.add_by_key(groups, &read, keys.into_iter(), rows_of)?;
            }
            (done, arguments) = (done + firsts.len(), read.arguments);
        }
        self.close(rows.times.value(rows.len() - 1), out)
    }

    /// A single batch can have more groups in all its windows than fit into memory.
    fn limit_memory(&mut self, out: &mut dyn Output) -> StateResult {
        out.limit_memory(&mut [&mut self.groups])
    }

    /// Returns the groups of the windows that end until `bound`.
    fn close(&mut self, bound: i64, out: &mut dyn Output) -> StateResult {
        while let Some(first) = self.groups.by_end.first_entry()
            && *first.key() <= bound
        {
            let (end, groups) = first.remove_entry();
            self.grouping.emit_all(groups, end - 1, out)?;
        }
        Ok(())
    }
}

/// The positions of the rows of each window, as far as `is_kept` is true for the position and the end.
fn rows_by_end(
    ends: &dyn Array,
    mut is_kept: impl FnMut(usize, i64) -> bool,
) -> BTreeMap<i64, Vec<usize>> {
    let mut by_end: BTreeMap<i64, Vec<usize>> = BTreeMap::new();
    for (row, end) in ends.as_primitive::<Int64Type>().iter().enumerate() {
        if let Some(end) = end.filter(|end| is_kept(row, *end)) {
            by_end.entry(end).or_default().push(row);
        }
    }
    by_end
}

impl GroupsByEnd {
    fn of_window(&mut self, end: i64) -> &mut KeyedState<Group> {
        self.by_end.entry(end).or_insert_with(|| self.empty.take())
    }
}

impl StatePart for GroupsByEnd {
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
        loader
            .value::<Vec<i64>>()?
            .into_iter()
            .try_for_each(|end| self.of_window(end).restore(loader))
    }
}
