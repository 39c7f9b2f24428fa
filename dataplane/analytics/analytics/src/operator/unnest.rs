//! `UNNEST`: a row for each element of an array, or for each entry of a map.

use arrow_array::UInt32Array;

use super::{Operator, Output, ValidParts};
use crate::expression::Expression;
use crate::nested;
use crate::rows::{BATCH, Rows, Scalar, array, scalar};
use crate::state::StateResult;
use crate::types::Type;

/// Adds a column with an element, or two with a key and a value.
#[derive(Clone, Debug)]
pub(crate) struct Unnest {
    pub(crate) value: Expression,
    /// A row without elements stays, with NULL in the new columns.
    pub(crate) is_outer: bool,
}

impl Operator for Unnest {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let kinds: Vec<&Type> = self.value.kind.parts().expect("the planner checks the type");
        let mut parts = ValidParts::new(rows);
        while let Some((rows, values)) = parts.next(out, |rows| self.value.array(rows)) {
            let (mut positions, mut elements, mut bytes) = (Vec::new(), Vec::new(), 0);
            let take = |positions: Vec<u32>, elements: Vec<Scalar>| {
                let mut results = rows.take(&UInt32Array::from(positions));
                let column = |(at, kind): (usize, &&Type)| {
                    array(kind, elements.iter().skip(at).step_by(kinds.len()).cloned())
                };
                results.columns.extend(kinds.iter().enumerate().map(column));
                results
            };
            for (row, position) in (0..rows.len()).zip(0_u32..) {
                let mut own = nested::parts(&scalar(&values, row)).unwrap_or_default();
                if own.is_empty() && self.is_outer {
                    own.resize(kinds.len(), Scalar::Null);
                }
                // Each result repeats the whole row, and so often the array.
                let row_bytes = rows.slice(row, 1).bytes();
                for element in own.chunks(kinds.len()) {
                    positions.push(position);
                    elements.extend_from_slice(element);
                    bytes += row_bytes;
                    if BATCH.rows <= positions.len() || BATCH.bytes <= bytes {
                        out.push(take(
                            std::mem::take(&mut positions),
                            std::mem::take(&mut elements),
                        ))?;
                        bytes = 0;
                    }
                }
            }
            out.push(take(positions, elements))?;
        }
        Ok(())
    }
}
