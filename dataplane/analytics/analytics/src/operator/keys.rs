//! Keys of one or more columns, encoded so that they can be compared and decoded.

use arrow_array::{Array, ArrayRef};
use arrow_row::{RowConverter, Rows as EncodedRows, SortField};
use arrow_schema::SortOptions;

use super::{Output, ValidParts};
use crate::expression::compare::without_negative_zero;
use crate::expression::{Expression, Fault};
use crate::rows::Rows;
use crate::state::{RowQueue, Sorter, StateResult, StateStorage};

pub(crate) struct Keys {
    expressions: Vec<Expression>,
    converter: RowConverter,
}

/// The keys of a batch of rows.
pub(crate) struct EncodedKeys {
    /// `None` if there are no columns, so that all keys are equal.
    encoded: Option<EncodedRows>,
    pub(crate) columns: Vec<ArrayRef>,
    has_nulls: bool,
}

impl Keys {
    pub(crate) fn new(expressions: &[Expression]) -> Keys {
        Keys::ordered(expressions.iter().map(|key| (key.clone(), SortOptions::default())))
    }

    /// Keys whose bytes are in this order.
    pub(crate) fn ordered(order: impl Iterator<Item = (Expression, SortOptions)>) -> Keys {
        let field = |(key, options): (Expression, _)| {
            (SortField::new_with_options(key.kind.arrow(), options), key)
        };
        let (fields, expressions) = order.map(field).unzip();
        let converter = RowConverter::new(fields).expect("all types can be compared");
        Keys { expressions, converter }
    }

    pub(crate) fn encode(&self, rows: &Rows) -> Result<EncodedKeys, Fault> {
        let columns =
            self.expressions.iter().map(|key| Ok(without_negative_zero(&key.array(rows)?)));
        let columns = columns.collect::<Result<Vec<ArrayRef>, Fault>>()?;
        let encoded = match columns.is_empty() {
            true => None,
            false => Some(self.converter.convert_columns(&columns)?),
        };
        let has_nulls = columns.iter().any(|column| 0 < column.null_count());
        Ok(EncodedKeys { encoded, columns, has_nulls })
    }

    /// The columns of keys.
    pub(crate) fn decode<'a>(&self, keys: impl IntoIterator<Item = &'a [u8]>) -> Vec<ArrayRef> {
        if self.expressions.is_empty() {
            return Vec::new();
        }
        let parser = self.converter.parser();
        let keys = keys.into_iter().map(|key| parser.parse(key));
        self.converter.convert_rows(keys).expect("the keys were encoded by this converter")
    }
}

impl EncodedKeys {
    pub(crate) fn key(&self, row: usize) -> &[u8] {
        self.encoded.as_ref().map_or(&[], |encoded| encoded.row(row).data())
    }

    /// True if a column of the key is NULL, which is not equal to anything.
    pub(crate) fn has_null(&self, row: usize) -> bool {
        self.has_nulls && self.columns.iter().any(|column| column.is_null(row))
    }
}

/// Sorts rows. Those without a key are reported and left out.
pub(super) fn sort_rows(
    mut rows: RowQueue,
    order: &[(Expression, SortOptions)],
    storage: &StateStorage,
    out: &mut dyn Output,
) -> StateResult<Sorter> {
    let keys = |rows: &Rows| {
        order
            .iter()
            .map(|(key, options)| Ok((without_negative_zero(&key.array(rows)?), *options)))
            .collect()
    };
    let mut sorter = Sorter::new(storage);
    rows.for_each(|rows| {
        let mut parts = ValidParts::new(rows);
        while let Some((rows, keys)) = parts.next(out, keys) {
            sorter.add(&rows, keys)?;
        }
        Ok(())
    })?;
    Ok(sorter)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use arrow_array::{
        BooleanArray, Decimal128Array, Float64Array, Int64Array, LargeBinaryArray,
        LargeStringArray, StructArray,
    };
    use arrow_schema::{DataType, Field};

    use super::*;

    /// Checkpoints contain encoded keys, but a new version of Arrow may change the encoding. That would need a migration.
    #[test]
    fn keys_have_the_encoding_of_released_checkpoints() {
        let texts: ArrayRef =
            Arc::new(LargeStringArray::from(vec![Some("nine byte"), Some(""), None]));
        let field = Arc::new(Field::new("a", DataType::LargeUtf8, true));
        let nulls = Some(vec![false, true, true].into());
        let columns: [ArrayRef; _] = [
            Arc::new(BooleanArray::from(vec![Some(true), None])),
            Arc::new(Int64Array::from(vec![Some(-2), None])),
            Arc::new(Decimal128Array::from(vec![258])),
            Arc::new(Float64Array::from(vec![-1.5, f64::NAN])),
            Arc::new(LargeBinaryArray::from_vec(vec![&[7; 33]])),
            Arc::clone(&texts),
            Arc::new(StructArray::new([field].into(), vec![texts], nulls)),
        ];
        let mut lines = Vec::new();
        for options in [SortOptions::default(), !SortOptions::default()] {
            for column in &columns {
                let field = SortField::new_with_options(column.data_type().clone(), options);
                let converter = RowConverter::new(vec![field]).unwrap();
                let keys = converter.convert_columns(std::slice::from_ref(column)).unwrap();
                let hex = |key: &[u8]| key.iter().map(|byte| format!("{byte:02x}")).collect();
                lines.push(
                    keys.iter().map(|key| hex(key.data())).collect::<Vec<String>>().join(" "),
                );
            }
        }
        let released = [
            "0101 0000",
            "017ffffffffffffffe 000000000000000000",
            "0180000000000000000000000000000102",
            "014007ffffffffffff 01fff8000000000000",
            "020707070707070707ff0707070707070707ff0707070707070707ff0707070707070707ff070000000000000000000000000000000000000000000000000000000000000001",
            "026e696e6520627974ff650000000000000001 01 00",
            "0000 0101 0100",
            "01fe ff00",
            "018000000000000001 ff0000000000000000",
            "017ffffffffffffffffffffffffffffefd",
            "01bff8000000000000 010007ffffffffffff",
            "fdf8f8f8f8f8f8f8f800f8f8f8f8f8f8f8f800f8f8f8f8f8f8f8f800f8f8f8f8f8f8f8f800f8fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffe",
            "fd9196919adf9d868b009afffffffffffffffe fe ff",
            "ffff 01fe 01ff",
        ];
        assert_eq!(lines, released);
    }
}
