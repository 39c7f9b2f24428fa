//! Whole rows as bytes, for keyed state.

use arrow_array::{ArrayRef, new_null_array};
use arrow_row::{RowConverter, Rows as EncodedRows, SortField};

use crate::expression::Fault;
use crate::state::{Key, StateResult};
use crate::types::Type;

pub(crate) struct RowCodec {
    converter: RowConverter,
    /// A row with NULL in each column.
    pub(crate) nulls: Key,
}

impl RowCodec {
    pub(crate) fn new(kinds: &[Type]) -> RowCodec {
        let fields = kinds.iter().map(|kind| SortField::new(kind.arrow())).collect();
        let converter = RowConverter::new(fields).expect("all types can be compared");
        let nulls: Vec<ArrayRef> = kinds.iter().map(|it| new_null_array(&it.arrow(), 1)).collect();
        let nulls = converter.convert_columns(&nulls).expect("the columns have the types");
        RowCodec { nulls: nulls.row(0).data().into(), converter }
    }

    pub(crate) fn encode(&self, columns: &[ArrayRef]) -> Result<EncodedRows, Fault> {
        Ok(self.converter.convert_columns(columns)?)
    }

    pub(crate) fn decode(&self, rows: &[Key]) -> StateResult<Vec<ArrayRef>> {
        let parser = self.converter.parser();
        Ok(self.converter.convert_rows(rows.iter().map(|row| parser.parse(row)))?)
    }
}
