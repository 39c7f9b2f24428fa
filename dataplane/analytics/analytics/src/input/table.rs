//! Reads a reference table. A value that does not fit its column is NULL, as on AWS, and is reported.

use arrow_array::Int64Array;

use super::builder::ColumnBuilder;
use super::{InputColumn, InputSchema, Reading, SchemaError};
use crate::error::count;
use crate::rows::Rows;
use crate::types::Type;

/// The number of problems that are described. Further ones are counted.
const WARNINGS_MAX: usize = 10;

#[derive(Debug)]
pub struct ReferenceTable {
    pub rows: Rows,
    /// Messages about values that could not be read.
    pub warnings: Vec<String>,
}

impl InputSchema {
    /// Converts the object of a reference table to rows of [`table`](Self::table).
    ///
    /// # Errors
    /// The object is not in the format of the schema.
    pub fn read_table(&self, object: &[u8]) -> Result<ReferenceTable, SchemaError> {
        let mut builders: Vec<ColumnBuilder> =
            self.columns.iter().map(|it| ColumnBuilder::new(&it.kind, 0)).collect();
        let reading = Reading::of_table(self);
        let (mut rows, mut error, mut warnings, mut problems) = (0, None, Vec::new(), 0);
        self.read_rows(object, &reading, &mut |row| {
            rows += 1;
            for problem in reading.take_problems() {
                problems += 1;
                warnings
                    .extend((problems <= WARNINGS_MAX).then(|| format!("row {rows}, {problem}")));
            }
            match row {
                Ok(values) => builders.iter_mut().zip(values).for_each(|(to, it)| to.push(it)),
                Err(why) => drop(error.get_or_insert(format!("row {rows} of the table: {why}"))),
            }
        });
        if let Some(error) = error {
            return Err(SchemaError(error));
        }
        let further = problems.checked_sub(WARNINGS_MAX).filter(|further| 0 < *further);
        warnings
            .extend(further.map(|further| format!("and {}", count(further, "further problem"))));
        let columns = builders.into_iter().map(ColumnBuilder::finish).collect();
        Ok(ReferenceTable {
            rows: Rows { times: Int64Array::from(vec![0; rows]), columns },
            warnings,
        })
    }
}

/// What probably keeps a text from being a value of a column.
pub(super) fn cause_of_value(text: &str, column: &InputColumn) -> &'static str {
    let has_digits = text.contains(|it: char| it.is_ascii_digit());
    match &column.kind {
        _ if text.contains('\r') => CARRIAGE_RETURNS,
        _ if text.contains([';', '\t', '|']) => OTHER_DELIMITER,
        _ if text.trim().eq_ignore_ascii_case(&column.name) => {
            "The row seems to be a header: remove it"
        }
        Type::Date => "Write a date as 2026-03-01",
        Type::Time => "Write a time as 09:30:00",
        Type::Timestamp => "Write a time as 2026-03-01 09:30:00",
        kind if kind.is_number() && has_digits && text.trim().parse::<f64>().is_err() => {
            "Write a number as 1203.25, without a unit or a separator of thousands"
        }
        kind if kind.is_number() && has_digits => "The type has too few digits",
        _ => "Leave the field empty for NULL",
    }
}

const CARRIAGE_RETURNS: &str =
    "The lines seem to end with a carriage return: set recordRowDelimiter to \"\\r\"";
const OTHER_DELIMITER: &str =
    "The fields seem to have another delimiter: set recordColumnDelimiter";

/// Describes a row of CSV whose fields do not fit the columns. AWS allows further fields, so only hidden rows count.
pub(super) fn problem_of_fields(fields: &[String], columns: &[InputColumn]) -> Option<String> {
    let with = |wanted: &[char]| fields.iter().position(|field| field.contains(wanted));
    if let Some(at) = with(&['\r']).filter(|at| !fields[*at].contains('\n')) {
        return Some(format!(
            "column {}: the value has a line break. {CARRIAGE_RETURNS}",
            columns[at].name
        ));
    }
    let missing = &columns.get(fields.len())?.name;
    let cause =
        with(&[';', '\t', '|', ',']).map_or("Add the missing delimiters", |_| OTHER_DELIMITER);
    Some(format!(
        "column {missing}: the row has only {}, so the value is NULL. {cause}",
        count(fields.len(), "field")
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::{Format, Record};

    fn schema(kind: &str) -> InputSchema {
        let column = |name: &str, kind: &str| InputColumn {
            name: name.to_owned(),
            kind: kind.parse().unwrap(),
            path: None,
        };
        let format =
            Format::Csv { column_delimiter: ",".to_owned(), row_delimiter: "\n".to_owned() };
        InputSchema::new(format, vec![column("item", "VARCHAR(9)"), column("value", kind)]).unwrap()
    }

    #[test]
    fn a_value_that_cannot_be_read_is_reported_with_its_likely_cause() {
        let warnings = |kind, data: &str| {
            schema(kind).read_table(data.as_bytes()).unwrap().warnings.join("\n")
        };
        assert_eq!(warnings("DOUBLE", "a,1.5\r\nb,\r\n"), "");
        for (kind, data, place, cause) in [
            ("DOUBLE", "a,1\nb,\"1,203.25\"\n", "row 2, column value", "separator of thousands"),
            ("DATE", "a,01/03/2026\n", "row 1, column value", "Write a date as 2026-03-01"),
            ("INT", "a;1\n", "row 1, column value", "recordColumnDelimiter"),
            ("INT", "a,1\rb,2\r", "row 1, column value", "recordRowDelimiter"),
            ("INT", "item,value\na,1\n", "row 1, column value", "header"),
            ("INT", &"a,x\n".repeat(12), "row 1, column value", "and 2 further problems"),
        ] {
            let found = warnings(kind, data);
            assert!(found.starts_with(place) && found.contains(cause), "{data:?}: {found}");
        }
    }

    #[test]
    fn the_error_for_a_compressed_record_names_the_compression() {
        let (_, refused) =
            schema("INT").read(&[Record { data: b"\x1f\x8b\x08\x00\xff", ..Record::default() }]);
        assert!(format!("{refused:?}").contains("gzip"), "{refused:?}");
    }
}
