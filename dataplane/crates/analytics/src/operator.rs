//! The operators of a running query. Each receives batches of rows, and returns others.

pub(crate) mod distinct;
mod event_time;
pub(crate) mod forest;
pub(crate) mod group;
mod groups;
pub(crate) mod in_order;
pub(crate) mod items;
pub(crate) mod join;
pub(crate) mod keys;
pub(crate) mod lookup;
pub(crate) mod merge;
pub(crate) mod number;
pub(crate) mod over;
pub(crate) mod pattern;
pub(crate) mod project;
pub(crate) mod rank;
pub(crate) mod reorder;
pub(crate) mod session;
pub(crate) mod sort;
pub(crate) mod stagger;
mod waiting_events;
pub(crate) mod watermark;
pub(crate) mod window;
pub(crate) mod window_group;
pub(crate) mod windows;

use crate::expression::Fault;
use crate::rows::Rows;

pub(crate) trait Operator: Send {
    /// Processes rows of an input.
    fn push(&mut self, input: usize, rows: Rows, out: &mut Output);

    /// Learns that no further row of an input is before `bound`. Returns the bound of the output.
    fn advance(&mut self, input: usize, bound: i64, out: &mut Output) -> i64;

    /// The approximate size of the rows and groups that the operator keeps for later results.
    fn held_bytes(&self) -> usize {
        0
    }
}

/// The approximate size of these rows.
fn bytes_of(rows: &Rows) -> usize {
    const VALUE_BYTES: usize = 16;
    rows.len() * (rows.columns.len() + 1) * VALUE_BYTES
}

#[derive(Debug, Default)]
pub(crate) struct Output {
    pub(crate) rows: Vec<Rows>,
    pub(crate) errors: Vec<RowFault>,
}

/// An error for one row, which the operator left out.
#[derive(Debug)]
pub(crate) struct RowFault {
    /// The time of the row.
    pub(crate) time: i64,
    pub(crate) message: String,
    /// The row as JSON, if it came too late for its window.
    pub(crate) late: Option<Vec<u8>>,
}

impl Output {
    pub(crate) fn push(&mut self, rows: Rows) {
        if !rows.is_empty() {
            self.rows.push(rows);
        }
    }

    pub(crate) fn fail(&mut self, time: i64, fault: Fault) {
        self.errors.push(RowFault { time, message: fault.0, late: None });
    }

    /// Calls `process` with all rows. If it fails, it is called with parts of them, so that only the rows for which it
    /// fails are left out. `process` must change nothing before it fails.
    pub(crate) fn for_valid(
        &mut self,
        rows: &Rows,
        process: &mut dyn FnMut(&Rows, &mut Output) -> Result<(), Fault>,
    ) {
        match process(rows, self) {
            Ok(()) => {}
            // An expression without columns can fail even then.
            Err(_) if rows.is_empty() => {}
            Err(fault) if rows.len() == 1 => self.fail(rows.times.value(0), fault),
            Err(_) => {
                let half = rows.len() / 2;
                self.for_valid(&rows.slice(0, half), process);
                self.for_valid(&rows.slice(half, rows.len() - half), process);
            }
        }
    }
}
