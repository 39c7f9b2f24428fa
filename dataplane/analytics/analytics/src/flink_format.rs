//! The options of Flink's formats `json`, `csv`, `raw` and `avro`, for reading and for writing.

use crate::avro::AvroType;
use crate::csv::CsvSyntax;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FormatOptions {
    /// A record is the value of the only column, which is a text or binary.
    pub(crate) is_raw: bool,
    /// The schema, if the format is `avro`.
    pub(crate) avro: Option<AvroType>,
    /// A value that cannot be read is NULL, and a record that cannot be read is skipped.
    pub(crate) ignores_errors: bool,
    /// A JSON object without one of the columns is an error.
    pub(crate) needs_all_members: bool,
    /// Times in JSON have a `T` before the hour. Both forms are read.
    pub(crate) has_iso_times: bool,
    pub(crate) omits_nulls: bool,
    /// A decimal such as 100 is written as `1E+2`. By default that holds for JSON only.
    pub(crate) has_exponents: Option<bool>,
    pub(crate) csv: CsvSyntax,
    pub(crate) null_literal: Option<String>,
    /// Stands between the members of a `ROW` in a field of CSV.
    pub(crate) member_delimiter: String,
}

impl Default for FormatOptions {
    fn default() -> FormatOptions {
        FormatOptions {
            is_raw: false,
            avro: None,
            ignores_errors: false,
            needs_all_members: false,
            has_iso_times: false,
            omits_nulls: false,
            has_exponents: None,
            csv: CsvSyntax { is_strict: true, ..CsvSyntax::new(",", "\n") },
            null_literal: None,
            member_delimiter: ";".to_owned(),
        }
    }
}
