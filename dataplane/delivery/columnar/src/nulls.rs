//! The rows of a column that are null.

use arrow_buffer::{BooleanBufferBuilder, NullBuffer};

/// Unlike with Arrow's builder, a row with a value costs one addition.
#[derive(Default)]
pub(crate) struct Nulls {
    rows: usize,
    /// In ascending order.
    null_rows: Vec<u32>,
}

impl Nulls {
    /// The number of rows, with or without a value.
    pub(crate) fn len(&self) -> usize {
        self.rows
    }

    pub(crate) fn append_non_null(&mut self) {
        self.rows += 1;
    }

    pub(crate) fn append_null(&mut self) {
        self.null_rows.push(u32::try_from(self.rows).expect("a batch has far fewer rows"));
        self.rows += 1;
    }

    pub(crate) fn is_valid(&self, row: usize) -> bool {
        self.null_rows.binary_search_by_key(&row, |null| *null as usize).is_err()
    }

    pub(crate) fn truncate(&mut self, rows: usize) {
        self.rows = self.rows.min(rows);
        self.null_rows.truncate(self.null_rows.partition_point(|null| (*null as usize) < rows));
    }

    /// Removes all rows, and returns their validity. `None` if all have a value.
    pub(crate) fn finish(&mut self) -> Option<NullBuffer> {
        let rows = std::mem::take(&mut self.rows);
        if self.null_rows.is_empty() {
            return None;
        }
        let mut validity = BooleanBufferBuilder::new(rows);
        validity.append_n(rows, true);
        self.null_rows.drain(..).for_each(|row| validity.set_bit(row as usize, false));
        Some(NullBuffer::new(validity.finish()))
    }
}
