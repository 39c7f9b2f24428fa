//! `GROUP BY window_start, window_end` of Flink SQL: groups that end when the watermark passes their window.

use std::collections::BTreeMap;

use arrow_array::cast::AsArray;
use arrow_array::types::Int64Type;
use arrow_array::{Array, Int64Array};

use super::distinct_values::{DistinctSettings, DistinctValues, FirstOccurrences, WindowRange};
use super::groups::{Group, GroupRows, Grouping};
use super::in_order::LateRows;
use super::keys::{EncodedKeys, Keys};
use super::panes::{PaneGroups, PaneSettings};
use super::windows::AssignWindows;
use super::{Growth, Operator, Output, ValidParts};
use crate::aggregate::{AggregateCall, Values};
use crate::expression::{Expression, Fault};
use crate::rows::Rows;
use crate::state::{Checkpoint, KeyedState, Loader, StatePart, StateResult, StateStorage};

/// The size of a window without groups.
const WINDOW_BYTES: usize = 1_200;

#[derive(Clone, Debug)]
pub(crate) struct WindowGroups {
    pub(crate) keys: Vec<Expression>,
    /// The position of the key with the end of the window.
    pub(crate) end: usize,
    pub(crate) calls: Vec<AggregateCall>,
    pub(crate) late: LateRows,
    /// `None` if the rows come with their windows.
    pub(crate) panes: Option<PaneSettings>,
    /// `None` if no call has `DISTINCT`.
    pub(crate) distinct: Option<DistinctSettings>,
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
    distinct: Option<DistinctValues>,
    /// A single batch can have more groups in all its windows than fit into memory.
    growth: Growth,
}

struct GroupsByEnd {
    by_end: BTreeMap<i64, KeyedState<Group>>,
    /// The state with which a window begins.
    empty: KeyedState<Group>,
}

impl GroupWindows {
    pub(crate) fn new(settings: &WindowGroups, storage: &StateStorage) -> GroupWindows {
        let WindowGroups { keys, end, calls, late, panes, distinct } = settings;
        let grouping = Grouping::new(keys, calls);
        let open = OpenWindows {
            groups: GroupsByEnd { by_end: BTreeMap::new(), empty: grouping.state(storage) },
            grouping,
            end: *end,
            late: late.clone(),
            distinct: distinct.as_ref().map(|settings| DistinctValues::new(settings, storage)),
            growth: Growth::default(),
        };
        let panes = panes.clone().map(|settings| Panes {
            keys: Keys::new(&settings.keys),
            assign: AssignWindows::new(
                &settings.time,
                settings.windows.clone(),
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
            return self.open.add_panes(&rows, &in_panes, arguments, panes, out);
        }
        panes.assign.for_each_batch(&rows, out, |assigned, out| self.open.add(assigned, out))
    }

    fn advance(&mut self, _: usize, bound: i64, out: &mut dyn Output) -> StateResult<i64> {
        self.open.close(bound, out)?;
        self.open.distinct.iter_mut().for_each(|distinct| distinct.expire(bound));
        Ok(bound)
    }

    fn due(&self, _: i64) -> Option<i64> {
        self.open.groups.by_end.keys().next().copied()
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        state(&mut self.open.groups, &mut self.open.distinct)
    }
}

fn state<'a>(
    groups: &'a mut GroupsByEnd,
    distinct: &'a mut Option<DistinctValues>,
) -> Vec<&'a mut dyn StatePart> {
    let distinct = distinct.iter_mut().map(|values| values as &mut dyn StatePart);
    [groups as &mut dyn StatePart].into_iter().chain(distinct).collect()
}

impl OpenWindows {
    /// Adds rows that have their windows.
    fn add(&mut self, rows: Rows, out: &mut dyn Output) -> StateResult {
        if rows.is_empty() {
            return Ok(());
        }
        let mut parts = ValidParts::new(rows);
        while let Some((rows, (read, keys))) =
            parts.next(out, |rows| Ok((self.grouping.read(rows)?, self.distinct_keys(rows)?)))
        {
            let ends = read.keys.columns[self.end].as_primitive::<Int64Type>();
            let is_in_time = |row, end| rows.times.value(row) < end;
            let firsts = self.add_distinct((&rows, keys, &read.arguments), |row| {
                let end = ends.value(row);
                (ends.is_valid(row) && is_in_time(row, end)).then_some((end, end))
            })?;
            let by_end = rows_by_end(ends, |row, end| {
                if !is_in_time(row, end) {
                    self.late.report(&rows, row, rows.times.value(row), out);
                }
                is_in_time(row, end)
            });
            self.add_to_windows(by_end, (&read, firsts.as_ref()), std::iter::once, out)?;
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
        Panes { settings, assign, .. }: &Panes,
        out: &mut dyn Output,
    ) -> StateResult {
        const IS_VALID: &str = "the times and the keys were calculated to find the panes";
        let keys = self.distinct_keys(rows).expect(IS_VALID);
        let new_values = self.add_distinct((rows, keys, &arguments), |row| {
            let mut ends = settings.windows.at(in_panes.times.value(row)).map(|(_, end)| end);
            let first = ends.next().filter(|_| in_panes.times.is_valid(row))?;
            Some((first, ends.next_back().unwrap_or(first)))
        })?;
        let mut done = 0;
        for firsts in assign.chunks(&rows.take(&in_panes.firsts)) {
            // No row is late, so the remaining rows are in none of the windows that close here.
            self.close(firsts.times.value(0), out)?;
            let times = settings.time.array(&firsts).expect(IS_VALID);
            for part in assign.parts(&firsts) {
                let (assigned, mut places) = assign.assign(&firsts, times.as_primitive(), part);
                // No row fails, but the keys for all windows can be too large for one batch.
                let mut parts = ValidParts::new(assigned);
                while let Some((assigned, keys)) =
                    parts.next(out, |rows| self.grouping.keys.encode(rows))
                {
                    let read = GroupRows { keys, arguments };
                    let rows_of = |key| in_panes.rows(done + places.value(key) as usize);
                    let by_end =
                        rows_by_end(read.keys.columns[self.end].as_primitive(), |_, _| true);
                    self.add_to_windows(by_end, (&read, new_values.as_ref()), rows_of, out)?;
                    arguments = read.arguments;
                    places = places.slice(assigned.len(), places.len() - assigned.len());
                }
            }
            done += firsts.len();
        }
        self.close(rows.times.value(rows.len() - 1), out)
    }

    fn distinct_keys(&self, rows: &Rows) -> Result<Option<EncodedKeys>, Fault> {
        self.distinct.as_ref().map(|distinct| distinct.keys(rows)).transpose()
    }

    fn add_distinct(
        &mut self,
        (rows, keys, arguments): (&Rows, Option<EncodedKeys>, &[Values]),
        windows_of: impl Fn(usize) -> Option<WindowRange>,
    ) -> StateResult<Option<FirstOccurrences>> {
        let Some((distinct, keys)) = self.distinct.as_mut().zip(keys) else { return Ok(None) };
        distinct.add((rows, &keys, arguments), windows_of).map(Some)
    }

    /// Adds to the groups of each window's keys the rows that `rows_of` returns for them.
    fn add_to_windows<R: Iterator<Item = usize>>(
        &mut self,
        by_end: BTreeMap<i64, Vec<usize>>,
        (read, firsts): (&GroupRows, Option<&FirstOccurrences>),
        rows_of: impl Fn(usize) -> R + Sync,
        out: &mut dyn Output,
    ) -> StateResult {
        let OpenWindows { grouping, groups, distinct, growth, .. } = self;
        for (end, keys) in by_end {
            let before = groups.by_end.get_mut(&end).map_or(0, window_bytes);
            let window = groups.of_window(end);
            let add = |key, group: &mut Option<Group>| {
                let group = group.get_or_insert_with(|| grouping.group());
                for row in rows_of(key) {
                    match firsts {
                        None => grouping.add(group, read, row),
                        Some(firsts) => grouping.add_unless(group, read, row, |call| {
                            firsts.is_repeated(call, row, end)
                        }),
                    }
                }
            };
            window.update_all(keys.into_iter(), |key| read.keys.key(key), add)?;
            let added = window_bytes(window).saturating_sub(before);
            growth.add(added, || state(groups, distinct), out)?;
        }
        Ok(())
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

fn window_bytes(groups: &mut KeyedState<Group>) -> usize {
    WINDOW_BYTES + groups.memory_bytes()
}

/// The positions of the rows of each window, as far as `is_kept` is true for the position and the end.
fn rows_by_end(
    ends: &Int64Array,
    mut is_kept: impl FnMut(usize, i64) -> bool,
) -> BTreeMap<i64, Vec<usize>> {
    let mut by_end: BTreeMap<i64, Vec<usize>> = BTreeMap::new();
    for (row, end) in ends.iter().enumerate() {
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
        self.by_end.values_mut().map(window_bytes).sum()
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
