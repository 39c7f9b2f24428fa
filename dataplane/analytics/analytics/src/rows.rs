//! Batches of rows, and single values.

use std::ops::Range;
use std::sync::Arc;

use arrow_array::cast::AsArray;
use arrow_array::types::{Decimal128Type, Float64Type, Int64Type};
use arrow_array::{
    Array, ArrayRef, BooleanArray, Decimal128Array, Float64Array, Int64Array, LargeBinaryArray,
    LargeStringArray, StructArray, UInt32Array,
};
use arrow_schema::DataType;
use arrow_select::{concat, filter, take};
use serde::{Deserialize, Serialize};

use crate::types::Type;

/// Rows of a stream, column by column.
#[derive(Clone, Debug)]
pub struct Rows {
    /// The time of each row, in milliseconds since 1970. It never decreases.
    pub times: Int64Array,
    pub columns: Vec<ArrayRef>,
}

/// The largest size of a batch. A single row can have more bytes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BatchSize {
    pub(crate) rows: usize,
    pub(crate) bytes: usize,
}

/// The batches that operators receive. Their size limits the memory for columns that a query calculates.
pub(crate) const BATCH: BatchSize = BatchSize { rows: 8_192, bytes: 2 << 20 };

/// A single value.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Scalar {
    Null,
    Boolean(bool),
    /// An integer or a time.
    Long(i64),
    /// The digits of a decimal. Its type has the position of the point.
    Decimal(i128),
    Double(f64),
    Text(String),
    Bytes(Vec<u8>),
}

impl Scalar {
    /// The size of a text or a binary value.
    pub(crate) fn heap_bytes(&self) -> usize {
        match self {
            Scalar::Text(text) => text.len(),
            Scalar::Bytes(bytes) => bytes.len(),
            _ => 0,
        }
    }
}

impl Rows {
    #[must_use]
    pub fn len(&self) -> usize {
        self.times.len()
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.times.is_empty()
    }

    /// The size of the values.
    #[must_use]
    pub fn bytes(&self) -> usize {
        8 * self.len() + self.columns.iter().map(|column| array_bytes(column)).sum::<usize>()
    }

    /// The number of rows before a time.
    pub(crate) fn count_before(&self, limit: i64) -> usize {
        self.times.values().partition_point(|time| *time < limit)
    }

    /// The consecutive rows that have the same time.
    pub(crate) fn by_time(&self) -> impl Iterator<Item = Range<usize>> {
        let mut end = 0;
        self.times.values().chunk_by(|one, other| one == other).map(move |times| {
            end += times.len();
            end - times.len()..end
        })
    }

    /// Divides the rows into batches.
    pub(crate) fn chunks(&self, size: BatchSize) -> impl Iterator<Item = Rows> {
        let mut start = 0;
        std::iter::from_fn(move || {
            let mut count = size.rows.min(self.len() - start);
            let mut chunk = self.slice(start, count);
            while 1 < count && size.bytes < chunk.bytes() {
                count /= 2;
                chunk = self.slice(start, count);
            }
            start += count;
            (0 < count).then_some(chunk)
        })
    }

    #[must_use]
    pub fn slice(&self, start: usize, count: usize) -> Rows {
        Rows {
            times: self.times.slice(start, count),
            columns: self.columns.iter().map(|column| column.slice(start, count)).collect(),
        }
    }

    /// The rows for which `chosen` is true.
    pub(crate) fn filter(&self, chosen: &BooleanArray) -> Rows {
        if chosen.true_count() == self.len() {
            return self.clone();
        }
        self.each_column(|column| filter::filter(column, chosen))
    }

    pub(crate) fn take(&self, indices: &UInt32Array) -> Rows {
        self.each_column(|column| take::take(column, indices, None))
    }

    /// The rows in the order of their times. Those of the same time keep their order.
    pub(crate) fn sorted_by_time(&self) -> Rows {
        if self.times.values().is_sorted() {
            return self.clone();
        }
        let mut order: Vec<u32> = (0..).take(self.len()).collect();
        order.sort_by_key(|row| self.times.value(*row as usize));
        self.take(&UInt32Array::from(order))
    }

    fn each_column(
        &self,
        change: impl Fn(&dyn Array) -> Result<ArrayRef, arrow_schema::ArrowError>,
    ) -> Rows {
        let change = |column: &dyn Array| change(column).expect("the indices fit the rows");
        Rows {
            times: change(&self.times).as_primitive().clone(),
            columns: self.columns.iter().map(|column| change(column)).collect(),
        }
    }

    /// Joins batches that have the same columns. There must be at least one.
    pub(crate) fn concat(batches: &[Rows]) -> Rows {
        if let [only] = batches {
            return only.clone();
        }
        let join = |arrays: Vec<&dyn Array>| {
            concat::concat(&arrays).expect("the batches have the same columns")
        };
        let column = |at: usize| join(batches.iter().map(|rows| &*rows.columns[at]).collect());
        Rows {
            times: join(batches.iter().map(|rows| &rows.times as &dyn Array).collect())
                .as_primitive()
                .clone(),
            columns: (0..batches[0].columns.len()).map(column).collect(),
        }
    }
}

/// The size of the values of an array, which can be a slice of a larger one.
pub(crate) fn array_bytes(array: &dyn Array) -> usize {
    let variable = |offsets: &[i64]| (offsets[offsets.len() - 1] - offsets[0]) as usize;
    8 * array.len()
        + match array.data_type() {
            DataType::LargeUtf8 => variable(array.as_string::<i64>().offsets()),
            DataType::LargeBinary => variable(array.as_binary::<i64>().offsets()),
            DataType::Decimal128(..) => 8 * array.len(),
            DataType::Struct(_) => {
                array.as_struct().columns().iter().map(|it| array_bytes(it)).sum()
            }
            _ => 0,
        }
}

/// Creates an array of a type from single values.
///
/// # Panics
/// A value has another type.
pub(crate) fn array(kind: &Type, values: impl IntoIterator<Item = Scalar>) -> ArrayRef {
    macro_rules! collect {
        ($array:ty, $variant:ident) => {
            values
                .into_iter()
                .map(|value| match value {
                    Scalar::Null => None,
                    Scalar::$variant(value) => Some(value),
                    other => panic!("{other:?} is not of the type {kind}"),
                })
                .collect::<$array>()
        };
    }
    match kind.arrow() {
        DataType::Boolean => Arc::new(collect!(BooleanArray, Boolean)),
        DataType::Int64 => Arc::new(collect!(Int64Array, Long)),
        decimal @ DataType::Decimal128(..) => {
            Arc::new(collect!(Decimal128Array, Decimal).with_data_type(decimal))
        }
        DataType::Float64 => Arc::new(collect!(Float64Array, Double)),
        DataType::LargeBinary => Arc::new(collect!(LargeBinaryArray, Bytes)),
        // Records are only created by functions, so the only single value is NULL.
        DataType::Struct(fields) => {
            Arc::new(StructArray::new_null(fields, values.into_iter().count()))
        }
        _ => Arc::new(collect!(LargeStringArray, Text)),
    }
}

/// The value of a row.
pub(crate) fn scalar(array: &dyn Array, row: usize) -> Scalar {
    if array.is_null(row) {
        return Scalar::Null;
    }
    match array.data_type() {
        DataType::Boolean => Scalar::Boolean(array.as_boolean().value(row)),
        DataType::Int64 => Scalar::Long(array.as_primitive::<Int64Type>().value(row)),
        DataType::Decimal128(..) => {
            Scalar::Decimal(array.as_primitive::<Decimal128Type>().value(row))
        }
        DataType::Float64 => Scalar::Double(array.as_primitive::<Float64Type>().value(row)),
        DataType::LargeBinary => Scalar::Bytes(array.as_binary::<i64>().value(row).to_owned()),
        DataType::LargeUtf8 => Scalar::Text(array.as_string::<i64>().value(row).to_owned()),
        _ => Scalar::Null,
    }
}
