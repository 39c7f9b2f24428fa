//! Sorts any number of rows. Rows with equal keys keep their order.

use std::sync::Arc;

use arrow_array::cast::AsArray;
use arrow_array::{ArrayRef, UInt64Array};
use arrow_row::{RowConverter, SortField};
use arrow_schema::SortOptions;

use super::checkpoint::StatePart;
use super::key::Key;
use super::keyed::KeyedState;
use super::storage::{StateResult, StateStorage};
use crate::rows::{BATCH, Rows};

pub(crate) struct Sorter {
    /// For keys and for rows. They are created for the first batch.
    converters: Option<[RowConverter; 2]>,
    /// The encoded rows, by their keys and their numbers.
    rows: KeyedState<Key>,
    count: u64,
    memory_bytes_max: usize,
}

impl Sorter {
    pub(crate) fn new(storage: &StateStorage) -> Sorter {
        let (rows, memory_bytes_max) =
            (KeyedState::new(storage.appender()), storage.temporary_bytes_max());
        Sorter { converters: None, rows, count: 0, memory_bytes_max }
    }

    pub(crate) fn add(
        &mut self,
        rows: &Rows,
        mut keys: Vec<(ArrayRef, SortOptions)>,
    ) -> StateResult {
        let numbers = UInt64Array::from_iter_values(self.count..self.count + rows.len() as u64);
        self.count += rows.len() as u64;
        keys.push((Arc::new(numbers), SortOptions::default()));
        let columns: Vec<ArrayRef> =
            rows.columns.iter().cloned().chain([Arc::new(rows.times.clone()) as _]).collect();
        let converters = match &mut self.converters {
            Some(converters) => converters,
            none => {
                let of_keys = keys.iter().map(|(key, options)| {
                    SortField::new_with_options(key.data_type().clone(), *options)
                });
                let of_rows =
                    columns.iter().map(|column| SortField::new(column.data_type().clone()));
                none.insert([
                    RowConverter::new(of_keys.collect())?,
                    RowConverter::new(of_rows.collect())?,
                ])
            }
        };
        let keys = converters[0]
            .convert_columns(&keys.into_iter().map(|(key, _)| key).collect::<Vec<_>>())?;
        let values = converters[1].convert_columns(&columns)?;
        let insert = |row, value: &mut Option<Key>| *value = Some(values.row(row).data().into());
        self.rows.update_all(0..rows.len(), |row| keys.row(row).data(), insert)?;
        if self.memory_bytes_max < self.rows.memory_bytes() { self.rows.spill() } else { Ok(()) }
    }

    /// Calls `each` for batches of the sorted rows.
    pub(crate) fn finish(self, mut each: impl FnMut(Rows) -> StateResult) -> StateResult {
        let Some([_, converter]) = &self.converters else { return Ok(()) };
        let (parser, mut batch, mut bytes) = (converter.parser(), converter.empty_rows(0, 0), 0);
        let mut left = self.count;
        self.rows.for_each(|_, row| {
            batch.push(parser.parse(row));
            (bytes, left) = (bytes + row.len(), left - 1);
            if 0 < left && batch.num_rows() < BATCH.rows && bytes < BATCH.bytes {
                return Ok(());
            }
            let mut columns = converter.convert_rows(&batch)?;
            batch.clear();
            bytes = 0;
            let times =
                columns.pop().expect("the times are the last column").as_primitive().clone();
            each(Rows { times, columns })
        })
    }
}
