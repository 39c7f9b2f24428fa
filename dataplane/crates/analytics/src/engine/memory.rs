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
    /// True if an operator was spilled during this step.
    has_spilled: bool,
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
            has_spilled: false,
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

    /// Measures an operator that has just run. If the budget is exceeded, spills it unless it has less than an eighth of that.
    /// Other operators cannot be spilled now, because they may be waiting for this one.
    pub(super) fn spill_if_exceeded(&mut self, measured: &mut MeasuredOperator) -> StateResult {
        self.measure(measured);
        if self.spill_bytes < self.bytes && self.spill_bytes / 8 < measured.bytes {
            self.has_spilled = true;
            self.spill(measured)?;
        }
        Ok(())
    }

    /// Spills all operators if the budget was exceeded during a step, so that idle ones leave their memory to busy ones.
    pub(super) fn finish_step(&mut self, operators: Vec<&mut MeasuredOperator>) -> StateResult {
        if std::mem::take(&mut self.has_spilled) || self.spill_bytes < self.bytes {
            let mut large = operators.into_iter().filter(|measured| 0 < measured.bytes);
            large.try_for_each(|measured| self.spill(measured))?;
            if self.bytes_max / 2 < self.bytes {
                return Err(StateError::TooLarge("the index of the spilled state"));
            }
        }
        Ok(())
    }
}
