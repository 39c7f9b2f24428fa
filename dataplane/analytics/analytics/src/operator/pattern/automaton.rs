//! Extends partial matches row by row.

use std::sync::Arc;

use arrow_array::{ArrayRef, BooleanArray, NullArray};
use serde::{Deserialize, Serialize};

use super::capture::{Capture, CaptureFunction, CaptureWriter, Captured};
use super::{RowPattern, Variable};
use crate::aggregate::Values;
use crate::expression::{Expression, Fault, Node};
use crate::rows::{Rows, Scalar, array};

/// Consecutive rows of a partition that fit the beginning of the pattern.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct PartialMatch {
    /// The number of the first row within the partition.
    pub(super) start: u64,
    pub(super) start_time: i64,
    /// The number of rows of each variable, up to the one that has the last row.
    pub(super) counts: Vec<u64>,
    captured: Vec<Captured>,
}

pub(super) struct Automaton {
    variables: Vec<Variable>,
    captures: Vec<Capture>,
    writers: Vec<CaptureWriter>,
    /// The conditions that depend only on the current row, in the columns of the rows.
    row_conditions: Vec<Option<Expression>>,
    /// The captures that the condition of each variable reads.
    needed: Vec<Vec<usize>>,
}

/// The values that are calculated once for a batch of rows.
pub(super) struct BatchValues {
    arguments: Vec<Result<Values, Fault>>,
    /// For each variable, the rows that fit it. `None` if that has to be found for each partial match.
    fits: Vec<Option<BooleanArray>>,
}

#[derive(Clone, Copy)]
pub(super) struct CurrentRow<'a> {
    pub(super) batch: &'a BatchValues,
    pub(super) index: usize,
    pub(super) time: i64,
}

impl Automaton {
    pub(super) fn new(pattern: &RowPattern) -> Automaton {
        let RowPattern { variables, captures, .. } = pattern.clone();
        let (mut row_conditions, mut needed) = (Vec::new(), Vec::new());
        for (variable, Variable { condition, .. }) in variables.iter().enumerate() {
            let (mut read, mut is_of_row) = (Vec::new(), true);
            let of_row = condition.as_ref().map(|condition| {
                condition.rewrite(&mut |part| {
                    let Node::Column(at) = part.node else { return None };
                    read.push(at);
                    match &captures[at].function {
                        CaptureFunction::Last(value, 0) if captures[at].includes(variable) => {
                            return Some(value.clone());
                        }
                        _ => is_of_row = false,
                    }
                    None
                })
            });
            row_conditions.push(of_row.filter(|_| is_of_row));
            needed.push(read);
        }
        let writers = captures.iter().map(CaptureWriter::new).collect();
        Automaton { variables, captures, writers, row_conditions, needed }
    }

    /// # Errors
    /// There are several rows, and one has no value for a capture. The caller then tries parts of the batch.
    pub(super) fn evaluate(&self, rows: &Rows) -> Result<BatchValues, Fault> {
        let arguments: Vec<_> = self.writers.iter().map(|writer| writer.arguments(rows)).collect();
        if 1 < rows.len()
            && let Some(Err(fault)) = arguments.iter().find(|values| values.is_err())
        {
            return Err(fault.clone());
        }
        let fits = self.row_conditions.iter().map(|condition| {
            Some(condition.as_ref()?.evaluate(rows).ok()?.into_choice(rows.len()))
        });
        Ok(BatchValues { arguments, fits: fits.collect() })
    }

    /// Appends each way in which the row continues `partial` to `found`.
    pub(super) fn extend(
        &self,
        partial: &PartialMatch,
        row: CurrentRow<'_>,
        found: &mut Vec<PartialMatch>,
    ) -> Result<(), Fault> {
        for variable in partial.counts.len().saturating_sub(1)..self.variables.len() {
            let quantifier = self.variables[variable].quantifier;
            let count = partial.counts.get(variable).copied().unwrap_or(0);
            // As in Flink, a greedy variable keeps a row from the next one even when it has no room for it.
            let has_room = count < quantifier.max;
            if (has_room || quantifier.is_greedy)
                && let Some(longer) = self.try_variable(partial, variable, row)?
            {
                found.extend(has_room.then_some(longer));
                if quantifier.is_greedy {
                    break;
                }
            }
            if count < quantifier.min {
                break;
            }
        }
        Ok(())
    }

    /// Adds the row to a variable, if it fits. The condition sees the match with that row.
    fn try_variable(
        &self,
        partial: &PartialMatch,
        variable: usize,
        row: CurrentRow<'_>,
    ) -> Result<Option<PartialMatch>, Fault> {
        let fits = row.batch.fits[variable].as_ref().map(|fits| fits.value(row.index));
        if fits == Some(false) {
            return Ok(None);
        }
        let mut longer = partial.clone();
        if longer.counts.is_empty() {
            longer.captured = self.writers.iter().map(CaptureWriter::empty).collect();
        }
        longer.counts.resize(variable + 1, 0);
        longer.counts[variable] += 1;
        for (at, captured) in longer.captured.iter_mut().enumerate() {
            if self.captures[at].includes(variable) {
                self.writers[at].add(captured, &row.batch.arguments[at], row.index);
            }
        }
        let (None, Some(condition)) = (fits, &self.variables[variable].condition) else {
            return Ok(Some(longer));
        };
        let unused: ArrayRef = Arc::new(NullArray::new(1));
        let mut columns = vec![unused; self.captures.len()];
        for &at in &self.needed[variable] {
            columns[at] =
                array(self.captures[at].kind(), [self.writers[at].result(&longer.captured[at])?]);
        }
        let fits = condition.evaluate(&Rows { times: vec![row.time].into(), columns })?;
        Ok(fits.into_choice(1).value(0).then_some(longer))
    }

    /// True if each variable has enough rows.
    pub(super) fn is_complete(&self, partial: &PartialMatch) -> bool {
        let counts = partial.counts.iter().chain(std::iter::repeat(&0));
        self.variables.iter().zip(counts).all(|(variable, count)| variable.quantifier.min <= *count)
    }

    /// The values of the first `count` captures.
    pub(super) fn results(
        &self,
        complete: &PartialMatch,
        count: usize,
    ) -> Result<Vec<Scalar>, Fault> {
        self.writers[..count]
            .iter()
            .zip(&complete.captured)
            .map(|(writer, it)| writer.result(it))
            .collect()
    }
}

impl PartialMatch {
    pub(super) fn empty(start: u64, start_time: i64) -> PartialMatch {
        PartialMatch { start, start_time, counts: Vec::new(), captured: Vec::new() }
    }

    /// The number of the row after those of the first `variables`.
    pub(super) fn end_of(&self, variables: usize) -> u64 {
        self.start + self.counts.iter().take(variables).sum::<u64>()
    }

    /// The approximate size in memory.
    pub(super) fn bytes(&self) -> usize {
        size_of::<PartialMatch>()
            + size_of_val(&*self.counts)
            + self.captured.iter().map(Captured::bytes).sum::<usize>()
    }
}
