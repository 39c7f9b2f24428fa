//! A stream of a running application. It merges and checks the results of its pumps.

use arrow_array::{Array, BooleanArray};

use super::memory::{MeasuredOperator, MemoryBudget};
use super::pump::PumpOutput;
use crate::expression::Fault;
use crate::operator::merge::Merge;
use crate::operator::{Output, RowFault};
use crate::relation::Relation;
use crate::rows::Rows;
use crate::state::{RowQueue, StateResult, StateStorage};

/// The limit for a pump in one step. A join can have an error for each pair of rows.
const FAULTS_MAX: usize = 500_000;

pub(super) struct Stream {
    pub(super) relation: Relation,
    /// Merges the rows of the pumps that write to the stream. `None` for an input.
    pub(super) writers: Option<MeasuredOperator>,
    /// The time of the last row.
    pub(super) last: i64,
    /// The rows of the current step.
    pub(super) rows: RowQueue,
    pub(super) bound: i64,
}

impl Stream {
    pub(super) fn new(relation: &Relation, writers: usize, storage: &StateStorage) -> Stream {
        Stream {
            relation: relation.clone(),
            writers: (0 < writers)
                .then(|| MeasuredOperator::new(Box::new(Merge::new(writers, storage)))),
            last: i64::MIN,
            rows: RowQueue::new(storage.appender()),
            bound: i64::MIN,
        }
    }
}

/// Writes the results of one pump to a stream.
pub(super) struct PumpResults<'a> {
    pub(super) stream: &'a mut Stream,
    /// The position of the pump among those that write to the stream.
    pub(super) writer: usize,
    pub(super) faults: Vec<RowFault>,
}

/// Receives the merged rows.
struct MergedRows<'a> {
    last: &'a mut i64,
    rows: &'a mut RowQueue,
    faults: &'a mut Vec<RowFault>,
}

impl PumpResults<'_> {
    fn merge(&mut self) -> (&mut MeasuredOperator, MergedRows<'_>) {
        let Stream { writers, last, rows, .. } = self.stream;
        (
            writers.as_mut().expect("a pump writes to it"),
            MergedRows { last, rows, faults: &mut self.faults },
        )
    }

    /// Learns the bound of the pump.
    pub(super) fn advance(&mut self, bound: i64, memory: &mut MemoryBudget) -> StateResult {
        let writer = self.writer;
        let (merge, mut out) = self.merge();
        merge.bound = bound;
        let bound = merge.operator.advance(writer, bound, &mut out)?;
        memory.spill_if_exceeded(&mut merge.operator.state(), &mut merge.bytes)?;
        self.stream.bound = bound;
        Ok(())
    }
}

impl PumpOutput for PumpResults<'_> {
    fn write(&mut self, mut rows: Rows, memory: &mut MemoryBudget) -> StateResult {
        for (at, column) in self.stream.relation.columns.iter().enumerate() {
            let values = rows.columns[at].clone();
            if column.is_required && 0 < values.null_count() {
                let fault =
                    || Fault::new(format!("{} is NULL, and must have a value", column.name));
                rows =
                    without_faults(&rows, |row| values.is_null(row).then(fault), &mut self.faults);
            }
        }
        let writer = self.writer;
        let (merge, mut out) = self.merge();
        merge.operator.push(writer, rows, &mut out)?;
        memory.spill_if_exceeded(&mut merge.operator.state(), &mut merge.bytes)
    }

    fn report(&mut self, mut fault: RowFault) {
        if self.faults.len() == FAULTS_MAX {
            fault.message =
                format!("further errors of this moment are not reported: {}", fault.message);
        }
        if self.faults.len() <= FAULTS_MAX {
            self.faults.push(fault);
        }
    }
}

impl Output for MergedRows<'_> {
    fn receive(&mut self, rows: Rows) -> StateResult {
        let late = |row| {
            let time = rows.times.value(row);
            let is_late = time < *self.last;
            *self.last = time.max(*self.last);
            is_late.then(|| Fault::new("ROWTIME is earlier than in the previous row"))
        };
        let rows = without_faults(&rows, late, self.faults);
        self.rows.push_temporary(rows)
    }

    fn report(&mut self, fault: RowFault) {
        self.faults.push(fault);
    }
}

/// Returns the rows without a fault, and adds the others to `faults`.
fn without_faults(
    rows: &Rows,
    mut fault: impl FnMut(usize) -> Option<Fault>,
    faults: &mut Vec<RowFault>,
) -> Rows {
    let is_valid = |row| match fault(row) {
        None => true,
        Some(Fault(message)) => {
            faults.push(RowFault { time: rows.times.value(row), message, late: None });
            false
        }
    };
    rows.filter(&BooleanArray::from((0..rows.len()).map(is_valid).collect::<Vec<bool>>()))
}
