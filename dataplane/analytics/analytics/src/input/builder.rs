//! Collects the values of a column.

use std::sync::Arc;

use arrow_array::{
    ArrayRef, BooleanArray, Decimal128Array, Float64Array, Int64Array, LargeBinaryArray,
    LargeStringArray,
};
use arrow_buffer::{NullBuffer, OffsetBuffer};
use arrow_schema::DataType;

use crate::rows::{BATCH, Scalar};
use crate::types::Type;

pub(super) struct ColumnBuilder {
    kind: DataType,
    pub(super) values: BuiltValues,
    /// The rows that are NULL, in their order.
    nulls: Vec<usize>,
}

pub(super) enum BuiltValues {
    Booleans(Vec<bool>),
    Longs(Vec<i64>),
    Decimals(Vec<i128>),
    Doubles(Vec<f64>),
    /// Texts or binary values, and the start of each one and of the next one.
    Bytes(Vec<u8>, Vec<i64>),
}

impl ColumnBuilder {
    pub(super) fn new(kind: &Type, rows: usize) -> ColumnBuilder {
        let kind = kind.arrow();
        let values = match kind {
            DataType::Boolean => BuiltValues::Booleans(Vec::with_capacity(rows)),
            DataType::Int64 => BuiltValues::Longs(Vec::with_capacity(rows)),
            DataType::Decimal128(..) => BuiltValues::Decimals(Vec::with_capacity(rows)),
            DataType::Float64 => BuiltValues::Doubles(Vec::with_capacity(rows)),
            _ => {
                let mut offsets = Vec::with_capacity(rows + 1);
                offsets.push(0);
                BuiltValues::Bytes(Vec::new(), offsets)
            }
        };
        ColumnBuilder { kind, values, nulls: Vec::new() }
    }

    pub(super) fn len(&self) -> usize {
        match &self.values {
            BuiltValues::Booleans(values) => values.len(),
            BuiltValues::Longs(values) => values.len(),
            BuiltValues::Decimals(values) => values.len(),
            BuiltValues::Doubles(values) => values.len(),
            BuiltValues::Bytes(_, offsets) => offsets.len() - 1,
        }
    }

    /// # Panics
    /// The value has another type.
    pub(super) fn push(&mut self, value: Scalar) {
        match (&mut self.values, value) {
            (_, Scalar::Null) => {
                self.nulls.push(self.len());
                self.resize(self.len() + 1);
            }
            (BuiltValues::Booleans(values), Scalar::Boolean(value)) => values.push(value),
            (BuiltValues::Longs(values), Scalar::Long(value)) => values.push(value),
            (BuiltValues::Decimals(values), Scalar::Decimal(value)) => values.push(value),
            (BuiltValues::Doubles(values), Scalar::Double(value)) => values.push(value),
            (_, Scalar::Text(text)) => self.push_bytes(text.as_bytes()),
            (_, Scalar::Bytes(bytes)) => self.push_bytes(&bytes),
            (_, other) => panic!("{other:?} is not of the type {}", self.kind),
        }
    }

    pub(super) fn push_bytes(&mut self, value: &[u8]) {
        let BuiltValues::Bytes(bytes, offsets) = &mut self.values else {
            panic!("bytes are not of the type {}", self.kind)
        };
        bytes.extend_from_slice(value);
        offsets.push(bytes.len() as i64);
    }

    /// Reserves memory for `factor` times the texts so far, and a little more.
    pub(super) fn reserve_by_factor(&mut self, factor: usize) {
        if let BuiltValues::Bytes(bytes, _) = &mut self.values {
            // Conversions can pad texts, so the size of records is no limit.
            bytes.reserve_exact((bytes.len() * (factor + 1) * 9 / 8).min(BATCH.bytes));
        }
    }

    /// Removes the values from this row on.
    pub(super) fn truncate(&mut self, rows: usize) {
        while self.nulls.pop_if(|row| rows <= *row).is_some() {}
        self.resize(rows);
    }

    fn resize(&mut self, rows: usize) {
        match &mut self.values {
            BuiltValues::Booleans(values) => values.resize(rows, false),
            BuiltValues::Longs(values) => values.resize(rows, 0),
            BuiltValues::Decimals(values) => values.resize(rows, 0),
            BuiltValues::Doubles(values) => values.resize(rows, 0.0),
            BuiltValues::Bytes(bytes, offsets) => {
                offsets.resize(rows + 1, bytes.len() as i64);
                bytes.truncate(offsets[rows] as usize);
            }
        }
    }

    pub(super) fn finish(self) -> ArrayRef {
        let nulls = (!self.nulls.is_empty()).then(|| {
            let mut are_valid = vec![true; self.len()];
            self.nulls.iter().for_each(|row| are_valid[*row] = false);
            NullBuffer::from(are_valid)
        });
        match self.values {
            BuiltValues::Booleans(values) => Arc::new(BooleanArray::new(values.into(), nulls)),
            BuiltValues::Longs(values) => Arc::new(Int64Array::new(values.into(), nulls)),
            BuiltValues::Decimals(values) => {
                Arc::new(Decimal128Array::new(values.into(), nulls).with_data_type(self.kind))
            }
            BuiltValues::Doubles(values) => Arc::new(Float64Array::new(values.into(), nulls)),
            BuiltValues::Bytes(mut bytes, offsets) => {
                // Operators can keep the array for long, and count only its values.
                bytes.shrink_to_fit();
                let offsets = OffsetBuffer::new(offsets.into());
                match self.kind {
                    DataType::LargeBinary => {
                        Arc::new(LargeBinaryArray::new(offsets, bytes.into(), nulls))
                    }
                    _ => Arc::new(LargeStringArray::new(offsets, bytes.into(), nulls)),
                }
            }
        }
    }
}
