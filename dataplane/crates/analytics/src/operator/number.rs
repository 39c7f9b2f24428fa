//! `ROW_NUMBER() OVER (PARTITION BY window_start, window_end ORDER BY …)` of Flink SQL: numbers the rows of each window.

use std::sync::Arc;

use arrow_array::Int64Array;
use arrow_schema::SortOptions;

use super::Output;
use super::keys::{Keys, sort_rows};
use super::same_time::SameTimeFunction;
use crate::expression::Expression;
use crate::state::{RowQueue, StateResult, StateStorage};

/// Adds a column with the number of each row among those of the same time and the same keys.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Numbering {
    pub(crate) partition: Vec<Expression>,
    pub(crate) order: Vec<(Expression, SortOptions)>,
}

impl SameTimeFunction for Numbering {
    fn emit(&self, rows: RowQueue, storage: &StateStorage, out: &mut dyn Output) -> StateResult {
        let partition = self.partition.iter().map(|key| (key.clone(), SortOptions::default()));
        let order: Vec<(Expression, SortOptions)> =
            partition.chain(self.order.iter().cloned()).collect();
        let (keys, mut last_key, mut number) = (Keys::new(&self.partition), Vec::new(), 0);
        sort_rows(rows, &order, storage, out)?.finish(|rows| {
            for (mut rows, keys) in out.valid_parts(rows, |rows| keys.encode(rows)) {
                let numbers = (0..rows.len()).map(|row| {
                    if keys.key(row) != last_key {
                        keys.key(row).clone_into(&mut last_key);
                        number = 0;
                    }
                    number += 1;
                    number
                });
                rows.columns.push(Arc::new(Int64Array::from_iter_values(numbers)));
                out.push(rows)?;
            }
            Ok(())
        })
    }
}
