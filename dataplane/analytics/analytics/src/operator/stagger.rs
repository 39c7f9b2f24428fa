//! `WINDOWED BY STAGGER`: a window for each key, which begins with its first row.

use super::groups::{Group, GroupResults, Grouping};
use super::{Operator, Output, ValidParts};
use crate::aggregate::AggregateCall;
use crate::expression::Expression;
use crate::rows::Rows;
use crate::state::{KeyedState, StatePart, StateResult, StateStorage, Timers};

pub(crate) struct Stagger {
    grouping: Grouping,
    length: i64,
    open: StaggerWindows,
}

struct StaggerWindows {
    groups: KeyedState<Group>,
    /// A timer has the number of the window and then its key, so that windows end in the order of their starts.
    ends: Timers,
    count: u64,
}

impl Stagger {
    pub(crate) fn new(
        keys: &[Expression],
        length: i64,
        calls: &[AggregateCall],
        storage: &StateStorage,
    ) -> Stagger {
        let open = StaggerWindows {
            groups: KeyedState::new(storage.appender()),
            ends: Timers::new(storage),
            count: 0,
        };
        Stagger { grouping: Grouping::new(keys, calls), length, open }
    }
}

impl StaggerWindows {
    /// Adds the windows that end until `now` to the results.
    fn close(
        &mut self,
        now: i64,
        results: &mut GroupResults<'_>,
        out: &mut dyn Output,
    ) -> StateResult {
        while let Some((end, timer)) = self.ends.pop(now)? {
            let key = &timer[size_of::<u64>()..];
            if let Some(group) = self.groups.update(key, Option::take)? {
                results.add(key, &group, end, out);
            }
            if results.is_full() {
                out.push(results.take())?;
            }
        }
        Ok(())
    }
}

impl Operator for Stagger {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let Stagger { grouping, length, open } = self;
        let mut results = GroupResults::new(grouping);
        let mut parts = ValidParts::new(rows);
        while let Some((rows, read)) = parts.next(out, |rows| grouping.read(rows)) {
            for row in 0..rows.len() {
                let (time, key) = (rows.times.value(row), read.keys.key(row));
                open.close(time, &mut results, out)?;
                open.groups.update(key, |group| {
                    if group.is_none() {
                        open.ends.add(
                            time.saturating_add(*length),
                            &[&open.count.to_be_bytes(), key].concat(),
                        );
                        open.count += 1;
                    }
                    grouping.add(group.get_or_insert_with(|| grouping.group()), &read, row);
                })?;
            }
        }
        results.finish(out)
    }

    fn advance(&mut self, _: usize, bound: i64, out: &mut dyn Output) -> StateResult<i64> {
        let mut results = GroupResults::new(&self.grouping);
        self.open.close(bound, &mut results, out)?;
        results.finish(out)?;
        Ok(self.open.ends.first_time().unwrap_or(bound))
    }

    fn due(&self, _: i64) -> Option<i64> {
        self.open.ends.first_time()
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.open.groups, &mut self.open.ends, &mut self.open.count]
    }
}
