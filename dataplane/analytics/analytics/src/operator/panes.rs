//! Panes of overlapping windows. All rows of a pane are in the same windows, so those with the same key are added to the same
//! groups, which are then looked up once for all of them.

use arrow_array::cast::AsArray;
use arrow_array::types::Int64Type;
use arrow_array::{Array, Int64Array, UInt32Array};
use hashbrown::HashMap;

use super::keys::Keys;
use super::windows::Windows;
use crate::expression::Expression;
use crate::rows::Rows;

/// The windows of a query whose expressions need them only as keys.
#[derive(Clone, Debug)]
pub(crate) struct PaneSettings {
    pub(crate) time: Expression,
    pub(crate) windows: Windows,
    /// The keys that are not columns of the window.
    pub(crate) keys: Vec<Expression>,
    /// The columns that the query reads.
    pub(crate) needed: Vec<usize>,
}

/// The rows of a batch in groups: consecutive rows of one key that are in the same pane.
pub(super) struct PaneGroups {
    /// The first row of each group, in ascending order.
    pub(super) firsts: UInt32Array,
    /// For each row, the next one of its group.
    next: Vec<Option<u32>>,
    /// The event time of each row.
    pub(super) times: Int64Array,
}

impl PaneGroups {
    /// Returns `None` if a row must be reported, because it is late for a window or has an error.
    pub(super) fn find(rows: &Rows, settings: &PaneSettings, keys: &Keys) -> Option<PaneGroups> {
        let (times, keys) = (settings.time.array(rows).ok()?, keys.encode(rows).ok()?);
        let times = times.as_primitive::<Int64Type>();
        let (mut firsts, mut next) = (Vec::new(), vec![None; rows.len()]);
        // The pane and the last row of each key.
        let mut lasts: HashMap<&[u8], (i64, u32), foldhash::fast::RandomState> = HashMap::default();
        let (mut pane, mut first_end) = (0..0, None);
        for (row, number) in (0..rows.len()).zip(0_u32..).filter(|(row, _)| times.is_valid(*row)) {
            let time = times.value(row);
            if !pane.contains(&time) {
                pane = settings.windows.pane(time);
                first_end = settings.windows.at(time).next().map(|(_, end)| end);
            }
            if first_end? <= rows.times.value(row) {
                return None;
            }
            match lasts.insert(keys.key(row), (pane.start, number)) {
                Some((start, last)) if start == pane.start => next[last as usize] = Some(number),
                _ => firsts.push(number),
            }
        }
        Some(PaneGroups { firsts: firsts.into(), next, times: times.clone() })
    }

    /// The rows of a group, in their order.
    pub(super) fn rows(&self, group: usize) -> impl Iterator<Item = usize> {
        let rows =
            std::iter::successors(Some(self.firsts.value(group)), |row| self.next[*row as usize]);
        rows.map(|row| row as usize)
    }
}
