//! `ROW_NUMBER() OVER (PARTITION BY window_start, window_end ORDER BY …)` of Flink SQL: numbers the rows of each window.

use std::collections::BinaryHeap;
use std::sync::Arc;

use arrow_array::{Int64Array, UInt32Array};
use arrow_schema::SortOptions;
use hashbrown::HashMap;

use super::keys::{Keys, sort_rows};
use super::same_time::SameTimeFunction;
use super::{Output, ValidParts};
use crate::expression::Expression;
use crate::rows::Rows;
use crate::state::{RowQueue, StateResult, StateStorage};

/// Adds a column with the number of each row among those of the same time and the same keys.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Numbering {
    pub(crate) partition: Vec<Expression>,
    pub(crate) order: Vec<(Expression, SortOptions)>,
    /// Rows with larger numbers are left out.
    pub(crate) number_max: Option<usize>,
}

impl Numbering {
    /// The positions of the first `count` rows of each key. `None` if a row has an error.
    fn first_rows(&self, rows: &Rows, count: usize) -> Option<UInt32Array> {
        let keys = Keys::new(&self.partition).encode(rows).ok()?;
        let order = Keys::ordered(self.order.iter().cloned()).encode(rows).ok()?;
        let mut firsts: HashMap<_, BinaryHeap<_>, foldhash::fast::RandomState> = HashMap::default();
        for (row, position) in (0..rows.len()).zip(0_u32..) {
            let (heap, entry) =
                (firsts.entry(keys.key(row)).or_default(), (order.key(row), position));
            if heap.len() < count {
                heap.push(entry);
            } else if let Some(mut last) = heap.peek_mut().filter(|last| entry < **last) {
                *last = entry;
            }
        }
        let mut positions: Vec<u32> = firsts.into_values().flatten().map(|it| it.1).collect();
        // Equal rows are numbered in the order of their arrival.
        positions.sort_unstable();
        Some(positions.into())
    }
}

impl SameTimeFunction for Numbering {
    fn reduce(&self, rows: Rows) -> Rows {
        let count = self.number_max.filter(|count| (1..rows.len()).contains(count));
        match count.and_then(|count| self.first_rows(&rows, count)) {
            Some(positions) => rows.take(&positions),
            None => rows,
        }
    }

    fn emit(&self, rows: RowQueue, storage: &StateStorage, out: &mut dyn Output) -> StateResult {
        let partition = self.partition.iter().map(|key| (key.clone(), SortOptions::default()));
        let order: Vec<(Expression, SortOptions)> =
            partition.chain(self.order.iter().cloned()).collect();
        let (keys, mut last_key, mut number) = (Keys::new(&self.partition), Vec::new(), 0);
        sort_rows(rows, &order, storage, out)?.finish(|rows| {
            let mut parts = ValidParts::new(rows);
            while let Some((mut rows, keys)) = parts.next(out, |rows| keys.encode(rows)) {
                let numbers = (0..rows.len()).map(|row| {
                    if keys.key(row) != last_key {
                        keys.key(row).clone_into(&mut last_key);
                        number = 0;
                    }
                    number += 1;
                    number
                });
                let numbers = Int64Array::from_iter_values(numbers);
                // Which of the others have come this far depends on the batches.
                let is_kept =
                    |number: i64| self.number_max.is_none_or(|max| number as usize <= max);
                let kept = numbers.values().iter().zip(0_u32..).filter(|(it, _)| is_kept(**it));
                let kept = UInt32Array::from_iter_values(kept.map(|(_, position)| position));
                rows.columns.push(Arc::new(numbers));
                if !kept.is_empty() {
                    out.push(if kept.len() < rows.len() { rows.take(&kept) } else { rows })?;
                }
            }
            Ok(())
        })
    }
}
