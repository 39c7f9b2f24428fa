//! `GROUP_RANK`: ranks the rows of the same time.

use std::sync::Arc;

use arrow_array::Int64Array;
use arrow_schema::SortOptions;

use super::keys::sort_rows;
use super::same_time::SameTimeFunction;
use super::{Output, ValidParts};
use crate::expression::Expression;
use crate::rows::{Rows, scalar};
use crate::state::{RowQueue, Sorter, StateResult, StateStorage};

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Ranking {
    pub(crate) value: Expression,
    /// True if the largest value has the rank 1.
    pub(crate) is_descending: bool,
    /// True if the row with the highest rank comes first.
    pub(crate) output_descending: bool,
    /// The number of rows that are returned; `None` for all.
    pub(crate) rows_max: Option<usize>,
}

impl SameTimeFunction for Ranking {
    fn emit(&self, rows: RowQueue, storage: &StateStorage, out: &mut dyn Output) -> StateResult {
        let order = [(
            self.value.clone(),
            SortOptions { descending: self.is_descending, nulls_first: false },
        )];
        let output_order = SortOptions { descending: self.output_descending, nulls_first: false };
        let (mut ranked, mut last, mut count, mut rank) = (Sorter::new(storage), None, 0, 0);
        sort_rows(rows, &order, storage, out)?.finish(|rows| {
            let mut parts = ValidParts::new(rows);
            while let Some((mut rows, values)) = parts.next(out, |rows| self.value.array(rows)) {
                let numbers = Int64Array::from_iter_values((count..).take(rows.len()));
                let ranks = (0..rows.len()).map(|row| {
                    count += 1;
                    // Equal values have the same rank, and the next one counts all of them.
                    let value = Some(scalar(&values, row));
                    if last != value {
                        (last, rank) = (value, count);
                    }
                    rank
                });
                rows.columns.push(Arc::new(Int64Array::from_iter_values(ranks)));
                ranked.add(&rows, vec![(Arc::new(numbers), output_order)])?;
            }
            Ok(())
        })?;
        let mut left = self.rows_max.unwrap_or(usize::MAX);
        ranked.finish(|rows: Rows| {
            let count = left.min(rows.len());
            left -= count;
            out.push(rows.slice(0, count))
        })
    }
}
