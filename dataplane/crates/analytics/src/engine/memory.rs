//! Keeps the state of all operators within its memory.

use crate::operator::Operator;
use crate::state::{StateError, StatePart, StateResult, StateStorage};

/// An operator, and the size of its state in memory after it last ran.
pub(super) struct MeasuredOperator {
    pub(super) operator: Box<dyn Operator>,
    bytes: usize,
}

pub(super) struct MemoryBudget {
    pub(super) bytes: usize,
    spill_bytes: usize,
    bytes_max: usize,
}

impl MeasuredOperator {
    pub(super) fn new(operator: Box<dyn Operator>) -> MeasuredOperator {
        MeasuredOperator { operator, bytes: 0 }
    }
}

impl MemoryBudget {
    pub(super) fn new(storage: &StateStorage) -> MemoryBudget {
        MemoryBudget {
            bytes: 0,
            spill_bytes: storage.spill_bytes,
            bytes_max: storage.memory_bytes_max,
        }
    }

    fn measure(&mut self, measured: &mut MeasuredOperator) {
        self.bytes -= measured.bytes;
        measured.bytes = measured.operator.state().into_iter().map(StatePart::memory_bytes).sum();
        self.bytes += measured.bytes;
    }

    fn spill(&mut self, measured: &mut MeasuredOperator) -> StateResult {
        measured.operator.state().into_iter().try_for_each(StatePart::spill)?;
        self.measure(measured);
        Ok(())
    }

    /// Measures an operator that has just run, and spills it if that makes a difference. The others may be running.
    pub(super) fn check(&mut self, measured: &mut MeasuredOperator) -> StateResult {
        self.measure(measured);
        let is_large = self.spill_bytes / 8 < measured.bytes;
        if self.spill_bytes < self.bytes && is_large { self.spill(measured) } else { Ok(()) }
    }

    /// Spills the largest operators as far as necessary. None of them may be running.
    pub(super) fn check_all(&mut self, mut operators: Vec<&mut MeasuredOperator>) -> StateResult {
        operators.sort_unstable_by_key(|measured| measured.bytes);
        while self.spill_bytes < self.bytes {
            match operators.pop() {
                Some(largest) => self.spill(largest)?,
                None if self.bytes_max / 2 < self.bytes => {
                    return Err(StateError::TooLarge("the index of the spilled state"));
                }
                None => break,
            }
        }
        Ok(())
    }
}
