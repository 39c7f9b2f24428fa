//! Builds statements and their rows.

use std::collections::BTreeMap;

use resource_rules::delivery::{SnowflakeRow, SnowflakeSettings};
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::destination::Failure;
use crate::sinks::snowflake::error::TemporaryError;
use crate::sinks::snowflake::row::Members;

/// A column, as Snowflake describes it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub(super) struct Column {
    pub(super) name: String,
    #[serde(rename = "type")]
    pub(super) kind: String,
    pub(super) precision: Option<u32>,
    pub(super) scale: Option<u32>,
}

pub(super) struct Table {
    insert: String,
    columns: Vec<String>,
    /// Indexes in `columns`, by the names in upper case.
    by_upper: BTreeMap<String, usize>,
}

impl Table {
    /// Selects the columns that rows can have.
    ///
    /// # Errors
    /// A configured column does not exist. The records are not the cause.
    pub(super) fn new(
        settings: &SnowflakeSettings,
        mut all: Vec<Column>,
    ) -> Result<Table, TemporaryError> {
        let columns = match &settings.row {
            SnowflakeRow::Members => all,
            SnowflakeRow::Content { column } => vec![take(&mut all, column)?],
            SnowflakeRow::ContentAndMetadata { column, metadata_column } => {
                vec![take(&mut all, column)?, take(&mut all, metadata_column)?]
            }
        };
        let names: Vec<String> = columns.iter().map(|column| quoted(&column.name)).collect();
        let values: Vec<String> = columns.iter().map(value).collect();
        let insert = format!(
            "INSERT INTO {} ({}) SELECT {} FROM TABLE(FLATTEN(INPUT => PARSE_JSON(?)))",
            table_name(settings),
            names.join(", "),
            values.join(", ")
        );
        let columns: Vec<String> = columns.into_iter().map(|column| column.name).collect();
        let by_upper = columns.iter().enumerate().map(|(at, name)| (name.to_uppercase(), at));
        Ok(Table { insert, by_upper: by_upper.collect(), columns })
    }

    /// The statement that inserts the rows of a JSON array.
    pub(super) fn insert(&self) -> &str {
        &self.insert
    }

    /// Returns a row as a JSON object whose members have the names of columns.
    pub(super) fn row(&self, members: Members<'_>) -> Result<Vec<u8>, Failure> {
        let mut row: BTreeMap<&str, &RawValue> = BTreeMap::new();
        for (name, value) in members {
            let exact = self.columns.iter().find(|column| **column == name);
            let folded = || self.by_upper.get(&name.to_uppercase()).map(|at| &self.columns[*at]);
            let column = exact.or_else(folded).ok_or_else(|| no_column(&name))?;
            if row.insert(column, value).is_some() {
                return Err(twice(column));
            }
        }
        Ok(serde_json::to_vec(&row).expect("members are JSON"))
    }
}

fn take(columns: &mut Vec<Column>, name: &str) -> Result<Column, TemporaryError> {
    let exact = columns.iter().position(|column| column.name == name);
    let folded = || columns.iter().position(|column| column.name.eq_ignore_ascii_case(name));
    let at = exact.or_else(folded).ok_or_else(|| {
        TemporaryError::new("Snowflake.NotFound", &format!("The table has no column {name}."))
    })?;
    Ok(columns.swap_remove(at))
}

fn no_column(name: &str) -> Failure {
    Failure::new("Snowflake.ExtraColumns", &format!("The table has no column {name}."))
}

fn twice(column: &str) -> Failure {
    let message = format!("The record has two members for the column {column}.");
    Failure::new("Snowflake.InvalidInput", &message)
}

/// The SQL expression that reads a column's value from a row named `value`.
fn value(column: &Column) -> String {
    let member = format!("value:{}", quoted(&column.name));
    let scale = column.scale.unwrap_or(0);
    match column.kind.to_ascii_lowercase().as_str() {
        "fixed" => format!("{member}::NUMBER({}, {scale})", column.precision.unwrap_or(38)),
        "real" => format!("{member}::FLOAT"),
        "text" => format!("{member}::VARCHAR"),
        "binary" => format!("TO_BINARY({member}::VARCHAR)"),
        "geography" => format!("TO_GEOGRAPHY({member})"),
        "geometry" => format!("TO_GEOMETRY({member})"),
        kind @ ("boolean" | "date" | "time" | "timestamp_ntz" | "timestamp_ltz"
        | "timestamp_tz" | "object" | "array") => {
            format!("{member}::{}", kind.to_ascii_uppercase())
        }
        _ => member,
    }
}

/// A query that is only described, to get all columns.
pub(super) fn select_all(settings: &SnowflakeSettings) -> String {
    format!("SELECT * FROM {}", table_name(settings))
}

fn table_name(settings: &SnowflakeSettings) -> String {
    [&settings.database, &settings.schema, &settings.table].map(|name| identifier(name)).join(".")
}

/// Quotes a name. A name that is valid without quotes is converted to upper case, as Snowflake does.
fn identifier(name: &str) -> String {
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_$".contains(&byte))
        && !name.starts_with(|first: char| first.is_ascii_digit() || first == '$');
    quoted(&if is_plain { name.to_uppercase() } else { name.to_owned() })
}

fn quoted(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

/// Joins rows to a JSON array.
pub(super) fn array<'a>(rows: impl Iterator<Item = &'a [u8]>) -> String {
    let mut array = vec![b'['];
    for row in rows {
        if 1 < array.len() {
            array.push(b',');
        }
        array.extend_from_slice(row);
    }
    array.push(b']');
    String::from_utf8(array).expect("JSON of texts is a text")
}

#[cfg(test)]
mod tests;
