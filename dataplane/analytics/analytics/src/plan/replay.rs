//! Finds the rows that an application must read again if it has no checkpoint, as after a change of its code.

use super::{Application, Plan};
use crate::expression::Node;
use crate::operator::over::Extent;
use crate::operator::window;

#[derive(Clone, Copy, Debug)]
pub struct ReplayStart {
    pub time: i64,
    /// False if the last digits of floating-point sums can differ, because sliding windows add in another order.
    pub is_exact: bool,
}

impl Application {
    /// The time from which the application must read its inputs again after a restart, so that its results are right from
    /// `time` on. `None` if they depend on all earlier rows.
    #[must_use]
    pub fn replay_start(&self, time: i64) -> Option<ReplayStart> {
        let (mut starts, mut is_exact) = (vec![time; self.relations.len()], true);
        // A stream comes after those from which its rows come, so that its own start is known first here.
        for target in self.order().into_iter().rev() {
            for pump in self.pumps.iter().filter(|pump| pump.target == target) {
                pump.plan.replay(starts[target], &mut starts, &mut is_exact)?;
            }
        }
        Some(ReplayStart { time: starts.into_iter().min()?, is_exact })
    }
}

impl Plan {
    /// The longest time for which the query collects rows before it returns them.
    pub(crate) fn held_for(&self) -> i64 {
        match self {
            Plan::Group { keys, time_column, .. } => {
                window::length(&keys[*time_column], 0).unwrap_or(0)
            }
            Plan::Stagger { length, .. } => *length,
            Plan::Sort { input, time_key, .. } => {
                window::length(time_key, 0).unwrap_or(0).saturating_add(input.held_for())
            }
            Plan::Filter { input, .. } => input.held_for(),
            _ => 0,
        }
    }

    /// Moves the starts of the streams that the query reads, so that its rows from `from` on are right. Returns `None` if they
    /// depend on all earlier rows.
    fn replay(&self, from: i64, starts: &mut [i64], is_exact: &mut bool) -> Option<()> {
        // The last window before `from` can end there.
        let last = from.saturating_sub(1);
        let (input, from) = match self {
            Plan::Relation(at) => {
                starts[*at] = starts[*at].min(from);
                return Some(());
            }
            Plan::Union(inputs) => {
                return inputs.iter().try_for_each(|input| input.replay(from, starts, is_exact));
            }
            Plan::Join { inputs, sides, .. } => {
                // A row without a match is returned at the end of its window, and its partner can be as much earlier.
                let lengths = sides.each_ref().map(|side| length(side.window));
                let from = from.saturating_sub(lengths[0]?).saturating_sub(lengths[1]?);
                return inputs.iter().try_for_each(|input| input.replay(from, starts, is_exact));
            }
            Plan::Filter { input, .. }
            | Plan::Project { input, time: None, .. }
            | Plan::Lookup { input, .. }
            | Plan::Unnest { input, .. }
            | Plan::Rank { input, .. } => (input, from),
            Plan::Group { input, keys, time_column, .. } => {
                (input, window::start(&keys[*time_column], last)?)
            }
            Plan::Sort { input, time_key, .. } => (input, window::start(time_key, last)?),
            Plan::Over { input, frames, .. } => {
                *is_exact = false;
                let lengths = frames.iter().map(|frame| length(frame.extent));
                let longest = lengths.collect::<Option<Vec<i64>>>()?.into_iter().max();
                (input, from.saturating_sub(longest.unwrap_or(0)))
            }
            Plan::Distinct { input, time, .. } => match (&**input, &time.node) {
                (Plan::Project { columns, .. }, Node::Column(at)) => {
                    (input, window::start(&columns[*at], last)?)
                }
                _ => return None,
            },
            Plan::Items { input, length, .. } => {
                (input, last.saturating_sub(last.rem_euclid(*length)))
            }
            Plan::Windows { input, .. } => (input, from),
            // Event times, stagger windows and forests continue from one row to the next.
            Plan::Watermark { .. }
            | Plan::HoldBack { .. }
            | Plan::InOrder { .. }
            | Plan::Shift { .. }
            | Plan::GroupWindows { .. }
            | Plan::Sessions { .. }
            | Plan::Matches { .. }
            | Plan::Number { .. }
            | Plan::RunningGroups { .. }
            | Plan::TopRows { .. }
            | Plan::TemporalJoin { .. }
            | Plan::Project { .. }
            | Plan::GroupAll { .. }
            | Plan::Stagger { .. }
            | Plan::Reorder { .. }
            | Plan::Hotspots { .. }
            | Plan::Forest { .. } => return None,
        };
        input.replay(from, starts, is_exact)
    }
}

/// The length of a window in time.
fn length(window: Extent) -> Option<i64> {
    match window {
        Extent::Millis(length) => Some(length),
        Extent::Rows(_) | Extent::Unlimited => None,
    }
}
