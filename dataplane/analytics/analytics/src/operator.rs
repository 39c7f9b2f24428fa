//! The operators of a running query. Each receives batches of rows, and passes others to the next one.
//!
//! An operator whose results change adds a last column, which is true for a *retraction*: a copy of an earlier row that no
//! longer holds. An update is a retraction followed by the new row.

pub(crate) mod distinct;
pub(crate) mod distinct_values;
mod event_time;
pub(crate) mod forest;
pub(crate) mod group;
mod groups;
pub(crate) mod hotspots;
pub(crate) mod in_order;
pub(crate) mod items;
pub(crate) mod join;
pub(crate) mod keys;
pub(crate) mod local_time;
pub(crate) mod lookup;
pub(crate) mod merge;
pub(crate) mod number;
pub(crate) mod over;
pub(crate) mod panes;
pub(crate) mod pattern;
pub(crate) mod project;
pub(crate) mod rank;
pub(crate) mod reorder;
pub(crate) mod row_codec;
pub(crate) mod running_group;
pub(crate) mod same_time;
pub(crate) mod session;
pub(crate) mod sort;
pub(crate) mod stagger;
pub(crate) mod temporal_join;
pub(crate) mod top_rows;
pub(crate) mod unnest;
mod waiting_events;
pub(crate) mod watermark;
pub(crate) mod window;
pub(crate) mod window_group;
pub(crate) mod windows;

use std::ops::RangeInclusive;

use crate::expression::Fault;
use crate::rows::{BATCH, Rows};
use crate::state::{StatePart, StateResult};

/// What an engine must know about its inputs besides their rows. Checkpoints do not have it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SourceEvent {
    /// The hash keys of a shard, before its rows. Otherwise the shard counts as the only one of its stream.
    Shard { input: usize, name: String, keys: RangeInclusive<u128> },
    /// No further record will come, so watermarks can go on with the clock.
    End,
}

pub(crate) trait Operator: Send {
    /// Processes rows of an input.
    fn push(&mut self, input: usize, rows: Rows, out: &mut dyn Output) -> StateResult;

    /// Learns that no further row of an input is before `bound`. Returns the bound of the output.
    fn advance(&mut self, _input: usize, bound: i64, _out: &mut dyn Output) -> StateResult<i64> {
        Ok(bound)
    }

    /// After an advance to `bound`, the first one that can have results without further rows, or make the output's bound jump.
    fn due(&self, _bound: i64) -> Option<i64> {
        None
    }

    /// False if the bound of the output moves only with rows, and when the operator is [`due`](Self::due). Otherwise, it moves
    /// at most as fast as that of the input.
    fn follows_input(&self) -> bool {
        true
    }

    fn observe(&mut self, _event: &SourceEvent) {}

    /// All that the operator keeps for later results. Checkpoints have the parts in this order.
    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        Vec::new()
    }

    /// The event time before which no further row is expected, if the operator follows one.
    fn watermark(&self) -> Option<i64> {
        None
    }
}

/// Receives the results of an operator. A large result comes in many batches, so that it need not fit into memory.
pub(crate) trait Output {
    fn receive(&mut self, rows: Rows) -> StateResult;
    fn report(&mut self, fault: RowFault);

    /// Spills the operator's state, which must be given whole, if the application uses too much memory. The engine checks this
    /// after each call of an operator. An operator whose state can grow much during a call also checks it in between.
    fn limit_memory(&mut self, _state: &mut [&mut dyn StatePart]) -> StateResult {
        Ok(())
    }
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

/// Collects rows, and ignores faults.
impl Output for Vec<Rows> {
    fn receive(&mut self, rows: Rows) -> StateResult {
        self.push(rows);
        Ok(())
    }

    fn report(&mut self, _: RowFault) {}
}

impl dyn Output + '_ {
    pub(crate) fn push(&mut self, rows: Rows) -> StateResult {
        if rows.is_empty() { Ok(()) } else { self.receive(rows) }
    }

    pub(crate) fn fail(&mut self, time: i64, fault: Fault) {
        self.report(RowFault { time, message: fault.0, late: None });
    }
}

/// Divides a batch into the parts for which a calculation succeeds. It fails for a row with an error, and for several rows
/// whose results are too large together.
pub(crate) struct ValidParts(Vec<Rows>);

impl ValidParts {
    pub(crate) fn new(rows: Rows) -> ValidParts {
        ValidParts(vec![rows])
    }

    /// The next rows with the result of `evaluate`. Reports and leaves out the single rows for which it fails.
    pub(crate) fn next<T>(
        &mut self,
        out: &mut dyn Output,
        evaluate: impl Fn(&Rows) -> Result<T, Fault>,
    ) -> Option<(Rows, T)> {
        while let Some(rows) = self.0.pop() {
            match evaluate(&rows) {
                Ok(result) => return Some((rows, result)),
                // An expression without columns can fail even then.
                Err(_) if rows.is_empty() => {}
                Err(fault) if rows.len() == 1 => out.fail(rows.times.value(0), fault),
                Err(_) => {
                    let half = rows.len() / 2;
                    self.0.extend([rows.slice(half, rows.len() - half), rows.slice(0, half)]);
                }
            }
        }
        None
    }
}

/// Counts the bytes by which a state can have grown, so that an operator seldom has to measure it.
#[derive(Default)]
pub(crate) struct Growth(usize);

impl Growth {
    /// Calls [`Output::limit_memory`] after each batch of bytes.
    pub(crate) fn add<'a, S: AsMut<[&'a mut dyn StatePart]>>(
        &mut self,
        bytes: usize,
        state: impl FnOnce() -> S,
        out: &mut dyn Output,
    ) -> StateResult {
        self.0 += bytes;
        if self.0 < BATCH.bytes {
            return Ok(());
        }
        self.0 = 0;
        out.limit_memory(state().as_mut())
    }
}
