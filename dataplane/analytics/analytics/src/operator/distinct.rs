//! `SELECT DISTINCT`: removes rows that are equal to an earlier one in the same window of time.

use arrow_array::BooleanArray;

use super::keys::Keys;
use super::{Operator, Output, ValidParts};
use crate::expression::Expression;
use crate::rows::{Rows, Scalar, scalar};
use crate::state::{KeyedState, StatePart, StateResult, StateStorage};

pub(crate) struct Distinct {
    keys: Keys,
    /// Begins a new window when it changes.
    time: Expression,
    window: Option<Scalar>,
    seen: KeyedState<()>,
}

impl Distinct {
    pub(crate) fn new(
        columns: &[Expression],
        time: &Expression,
        storage: &StateStorage,
    ) -> Distinct {
        Distinct {
            keys: Keys::new(columns),
            time: time.clone(),
            window: None,
            seen: KeyedState::new(storage.appender()),
        }
    }
}

impl Operator for Distinct {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let mut parts = ValidParts::new(rows);
        while let Some((rows, (keys, times))) =
            parts.next(out, |rows| Ok((self.keys.encode(rows)?, self.time.array(rows)?)))
        {
            let mut are_new = Vec::with_capacity(rows.len());
            for row in 0..rows.len() {
                let value = Some(scalar(&times, row));
                if self.window != value {
                    self.window = value;
                    self.seen.take();
                }
                are_new.push(self.seen.update(keys.key(row), |seen| seen.replace(()).is_none())?);
            }
            out.push(rows.filter(&BooleanArray::from(are_new)))?;
        }
        Ok(())
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.window, &mut self.seen]
    }
}
