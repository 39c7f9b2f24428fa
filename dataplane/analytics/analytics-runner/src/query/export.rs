//! Writes the rows of a query for a file.

use analytics::{Column, OutputFormat, Relation, Rows};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum ExportFormat {
    /// An object in each line.
    Json,
    /// RFC 4180 with a header, for spreadsheets.
    Csv,
}

impl ExportFormat {
    #[must_use]
    pub fn header(self, result: &Relation) -> Option<String> {
        let names = result.columns.iter().map(|column| text_cell(&column.name));
        (self == ExportFormat::Csv).then(|| Vec::from_iter(names).join(","))
    }

    /// The text of a row, without a line break after it.
    #[must_use]
    pub fn line(self, result: &Relation, rows: &Rows, row: usize) -> String {
        if self == ExportFormat::Json {
            return String::from_utf8_lossy(&result.record(rows, row, OutputFormat::Json))
                .into_owned();
        }
        let cell = |(text, column): (Option<String>, &Column)| match text {
            Some(text) if column.kind.is_text() => text_cell(&text),
            text => text.unwrap_or_default(),
        };
        Vec::from_iter(rows.texts(result, row).into_iter().zip(&result.columns).map(cell)).join(",")
    }
}

/// True if a spreadsheet could run the text of a cell.
#[must_use]
pub fn is_formula(text: &str) -> bool {
    let start = text.trim_start_matches(|it: char| it.is_whitespace() || it == '\u{feff}');
    text.starts_with(['\t', '\r', '\n'])
        || start.starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠'])
}

fn text_cell(text: &str) -> String {
    let apostrophe = if is_formula(text) { "'" } else { "" };
    // Some spreadsheets also split at semicolons and tabs.
    match text.is_empty() || text.contains([',', ';', '\t', '"', '\r', '\n']) {
        true => format!("\"{apostrophe}{}\"", text.replace('"', "\"\"")),
        false => format!("{apostrophe}{text}"),
    }
}
