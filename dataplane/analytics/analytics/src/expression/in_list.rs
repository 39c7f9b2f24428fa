//! `IN` with a long list of constants, which is looked up instead of compared one by one.

use std::collections::HashSet;

use arrow_array::{Array, ArrayRef, BooleanArray};
use arrow_row::{RowConverter, SortField};

use super::Fault;
use super::compare::without_negative_zero;

#[derive(Debug)]
pub(crate) struct ValueSet {
    converter: RowConverter,
    values: HashSet<Box<[u8]>, foldhash::fast::RandomState>,
    has_null: bool,
}

impl PartialEq for ValueSet {
    fn eq(&self, other: &ValueSet) -> bool {
        (&self.values, self.has_null) == (&other.values, other.has_null)
    }
}

impl ValueSet {
    pub(crate) fn new(values: &ArrayRef) -> Result<ValueSet, Fault> {
        let converter = RowConverter::new(vec![SortField::new(values.data_type().clone())])?;
        let encoded = converter.convert_columns(&[without_negative_zero(values)])?;
        let has_null = 0 < values.null_count();
        Ok(ValueSet {
            converter,
            values: encoded.iter().map(|it| it.data().into()).collect(),
            has_null,
        })
    }

    /// A value that is not found could be equal to a NULL in the list, so the result is unknown then.
    pub(super) fn contains(&self, values: &ArrayRef) -> Result<BooleanArray, Fault> {
        let encoded = self.converter.convert_columns(&[without_negative_zero(values)])?;
        let contains = |row| {
            let is_found = self.values.contains(encoded.row(row).data());
            (values.is_valid(row) && (is_found || !self.has_null)).then_some(is_found)
        };
        Ok((0..values.len()).map(contains).collect())
    }
}

#[cfg(test)]
mod tests {
    use crate::cases::{Case, Outcome};

    #[test]
    fn a_list_has_ten_thousand_items() {
        let items = (0..10_000).map(|it| (it * 3).to_string()).collect::<Vec<String>>().join(",");
        let records = ["29997", "29998", "null"]
            .map(|n| format!(r#"{{at: '2026-03-01 09:00:00.000', data: '{{"n": {n}}}'}}"#));
        let yaml = format!(
            "id: long-list
title: A long list
input: {{name_prefix: S, format: JSON, columns: [{{name: N, type: BIGINT, path: $.n}}], records: [{}], clock: '2026-03-01 10:00:00.000'}}
sql: CREATE STREAM A (B BOOLEAN); CREATE PUMP P AS INSERT INTO A SELECT STREAM N IN ({items}) FROM S_001;
expected: {{streams: {{A: {{order: exact, rows: [{{B: true}}, {{B: false}}, {{B: null}}]}}}}}}",
            records.join(", ")
        );
        assert_eq!(Case::parse(&yaml).unwrap().run().unwrap(), Outcome::Passed);
    }
}
