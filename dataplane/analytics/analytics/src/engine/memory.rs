//! Keeps the state of all operators within its memory.

use crate::operator::Operator;
use crate::state::{StateError, StatePart, StateResult, StateStorage};

/// An operator, and the size of its state in memory after it last ran.
pub(super) struct MeasuredOperator {
    pub(super) operator: Box<dyn Operator>,
    pub(super) bytes: usize,
    /// The last bound of any of its inputs.
    pub(super) bound: i64,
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
        MeasuredOperator { operator, bytes: 0, bound: i64::MIN }
    }

    /// How far its input must advance until the operator is due.
    pub(super) fn quiet_millis(&self) -> i64 {
        self.operator.due(self.bound).map_or(i64::MAX, |due| due.saturating_sub(self.bound))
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

    /// Updates `bytes`, the size of an operator's state.
    fn measure(&mut self, state: &mut [&mut dyn StatePart], bytes: &mut usize) {
        self.bytes -= *bytes;
        *bytes = state.iter_mut().map(|part| part.memory_bytes()).sum();
        self.bytes += *bytes;
    }

    fn spill(&mut self, state: &mut [&mut dyn StatePart], bytes: &mut usize) -> StateResult {
        state.iter_mut().try_for_each(|part| part.spill())?;
        self.measure(state, bytes);
        Ok(())
    }

    /// Measures the state of the operator that runs or has just run, whose last size is `bytes`. If the budget is exceeded,
    /// spills it, unless it is small and the excess is too. Other operators cannot be spilled now, because they may be waiting
    /// for this one.
    pub(super) fn spill_if_exceeded(
        &mut self,
        state: &mut [&mut dyn StatePart],
        bytes: &mut usize,
    ) -> StateResult {
        self.measure(state, bytes);
        let is_urgent = self.bytes_max / 4 * 3 < self.bytes;
        if is_urgent || self.spill_bytes < self.bytes && self.spill_bytes / 8 < *bytes {
            self.has_spilled = true;
            self.spill(state, bytes)?;
            self.check_remaining(*bytes)?;
        }
        Ok(())
    }

    /// Spills all operators if the budget was exceeded during a step, so that idle ones leave their memory to busy ones.
    pub(super) fn finish_step(&mut self, operators: Vec<&mut MeasuredOperator>) -> StateResult {
        if std::mem::take(&mut self.has_spilled) || self.spill_bytes < self.bytes {
            let mut large = operators.into_iter().filter(|measured| 0 < measured.bytes);
            large.try_for_each(|it| self.spill(&mut it.operator.state(), &mut it.bytes))?;
            self.check_remaining(self.bytes)?;
        }
        Ok(())
    }

    /// Fails if too much stays in memory after a spill.
    fn check_remaining(&self, bytes: usize) -> StateResult {
        match bytes <= self.bytes_max / 2 {
            true => Ok(()),
            false => Err(StateError::TooLarge("the index of the spilled state")),
        }
    }
}
