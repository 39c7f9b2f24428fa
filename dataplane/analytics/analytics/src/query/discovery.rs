//! Finds the format and the members of a stream's records.

use super::csv_columns::CsvColumns;
use super::json_members::JsonMembers;
use super::stream::QueryStream;
use crate::input::{Format, with_quoted_nan};

/// The line break makes each line a single column.
const DELIMITERS: [&str; 5] = [",", "\t", ";", "|", "\n"];
/// The delimiter is chosen after this number of records.
const DELIMITER_RECORDS: u64 = 1_000;

/// Takes any number of records within a limited amount of memory.
pub struct Discovery {
    json: JsonMembers,
    json_records: u64,
    /// The columns for each delimiter that is still possible.
    csv: Vec<CsvColumns>,
    csv_records: u64,
    /// True if the user has chosen the delimiter.
    is_csv: bool,
    /// True if the chosen delimiter can be wrong.
    is_doubtful: bool,
}

impl Discovery {
    /// Members whose names occur in `query` are found also in records with too many members.
    #[must_use]
    pub fn new(query: &str, delimiter: Option<&str>) -> Discovery {
        let delimiters = if delimiter.is_some() { delimiter.as_slice() } else { &DELIMITERS };
        Discovery {
            json: JsonMembers::new(query),
            json_records: 0,
            csv: delimiters.iter().map(|delimiter| CsvColumns::new(delimiter)).collect(),
            csv_records: 0,
            is_csv: delimiter.is_some(),
            is_doubtful: false,
        }
    }

    pub fn add(&mut self, record: &str) {
        let text = record.trim_start_matches('\u{feff}');
        if !self.is_csv
            && (self.json.add(&with_quoted_nan(text)) || text.trim_start().starts_with("{\""))
        {
            self.json_records += 1;
        } else if !text.trim().is_empty() {
            self.csv.iter_mut().for_each(|columns| columns.add(text));
            self.csv_records += 1;
            if self.csv_records == DELIMITER_RECORDS {
                self.csv = Vec::from_iter(self.take_best_csv());
            }
        }
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.json_records + self.csv_records == 0
    }

    /// `is_complete` is true if the query will read no other records.
    #[must_use]
    pub fn finish(mut self, name: &str, is_complete: bool) -> QueryStream {
        let csv = self.take_best_csv().filter(|csv| {
            self.json_records < self.csv_records && (self.json_records == 0 || csv.has_delimiter())
        });
        let doubt = csv.as_ref().filter(|_| self.is_doubtful).map(|csv| {
            format!(
                "The records of {name} are split at {:?}. You can set another delimiter, or none.",
                csv.delimiter()
            )
        });
        let (format, members, warning) = match csv {
            Some(csv) => (csv.format(), csv.members(), csv.warning(name)),
            None => (Format::Json, self.json.members(), self.json.warning(name)),
        };
        let warnings = doubt.into_iter().chain(warning).collect();
        QueryStream { name: name.to_owned(), alias: None, format, members, is_complete, warnings }
    }

    fn take_best_csv(&mut self) -> Option<CsvColumns> {
        let lines = self.csv.pop();
        self.csv.retain(CsvColumns::has_delimiter);
        // Among equals, the comma loses, because values contain commas most often.
        self.csv.sort_by_key(CsvColumns::usual_width);
        let Some(best) = self.csv.pop() else { return lines };
        let has_rival =
            self.csv.last().is_some_and(|it| it.usual_width().0 == best.usual_width().0);
        self.is_doubtful = has_rival || best.has_many_spaces();
        Some(best)
    }
}
