//! Finds the columns of CSV with one delimiter.

use std::collections::BTreeMap;

use super::member::Member;
use super::values::SeenValues;
use crate::csv::CsvSyntax;
use crate::input::Format;

const COLUMNS_MAX: usize = 1_000;

pub(super) struct CsvColumns {
    syntax: CsvSyntax,
    columns: Vec<SeenValues>,
    /// The number of rows with each number of fields.
    widths: BTreeMap<usize, u64>,
    spaces: u64,
}

impl CsvColumns {
    pub(super) fn new(delimiter: &str) -> CsvColumns {
        let syntax = CsvSyntax::new(delimiter, "\n").for_query();
        CsvColumns { syntax, columns: Vec::new(), widths: BTreeMap::new(), spaces: 0 }
    }

    pub(super) fn add(&mut self, record: &str) {
        self.spaces += record.matches(' ').count() as u64;
        for fields in self.syntax.rows(record, COLUMNS_MAX + 1).flatten() {
            *self.widths.entry(fields.len()).or_default() += 1;
            let width = fields.len().clamp(self.columns.len(), COLUMNS_MAX);
            self.columns.resize_with(width, SeenValues::default);
            self.columns.iter_mut().zip(&fields).for_each(|(seen, field)| seen.add_csv(field));
        }
    }

    /// The number of rows with the most frequent number of fields, and that number of fields.
    pub(super) fn usual_width(&self) -> (u64, usize) {
        self.widths.iter().map(|(width, rows)| (*rows, *width)).max().unwrap_or_default()
    }

    pub(super) fn has_delimiter(&self) -> bool {
        1 < self.usual_width().1
    }

    /// True if the records can be sentences, such as log lines, that have the delimiter by chance.
    pub(super) fn has_many_spaces(&self) -> bool {
        let delimiters: u64 =
            self.widths.iter().map(|(width, rows)| (*width as u64 - 1) * rows).sum();
        3 * delimiters <= self.spaces
    }

    pub(super) fn delimiter(&self) -> &str {
        &self.syntax.column_delimiter
    }

    pub(super) fn format(&self) -> Format {
        let CsvSyntax { column_delimiter, row_delimiter, .. } = self.syntax.clone();
        Format::Csv { column_delimiter, row_delimiter }
    }

    pub(super) fn members(&self) -> Vec<Member> {
        let columns = self.columns.iter().enumerate();
        columns.map(|(at, seen)| seen.to_member(format!("COL_{at}"), at.to_string())).collect()
    }

    pub(super) fn warning(&self, stream: &str) -> Option<String> {
        let (least, most) = (*self.widths.keys().next()?, *self.widths.keys().next_back()?);
        if COLUMNS_MAX < most {
            return Some(format!("Only the first {COLUMNS_MAX} columns of {stream} are read."));
        }
        (least < most).then(|| {
            format!("The rows of {stream} have {least} to {most} values. Missing values are NULL.")
        })
    }
}
