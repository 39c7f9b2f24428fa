//! Errors in a conversion's settings, in a record and in a file.

use thiserror::Error;

/// A conversion that is not possible, whatever the records contain.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("{field}: {what}")]
pub struct ConversionError {
    /// The invalid field of the resource, or a column by its name, as in `column price`.
    pub field: String,
    pub what: String,
}

impl ConversionError {
    pub(crate) fn new(field: impl Into<String>, what: impl Into<String>) -> ConversionError {
        ConversionError { field: field.into(), what: what.into() }
    }

    pub(crate) fn column(name: &str, what: impl Into<String>) -> ConversionError {
        ConversionError::new(format!("column {name}"), what)
    }
}

/// A record that was not converted to rows. The file is unchanged.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("record {index}: {}: {message}", code.as_str())]
pub struct Refused {
    /// The number of records that were pushed into the file before.
    pub index: u64,
    pub code: RefusedCode,
    /// The problem and its position.
    pub message: String,
}

/// Why a record did not become rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum RefusedCode {
    /// The record does not consist of JSON objects.
    ParseError,
    /// The record consists of JSON objects, but a value does not fit its column, or there are too many values.
    MalformedData,
    /// No member of the record is a column of its table.
    NoColumn,
}

impl RefusedCode {
    /// AWS's error code for a record that was not converted.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            RefusedCode::ParseError => "DataFormatConversion.ParseError",
            RefusedCode::MalformedData | RefusedCode::NoColumn => {
                "DataFormatConversion.MalformedData"
            }
        }
    }
}

/// A file that could not be written. No file contains its rows, so the records have to be converted again.
#[derive(Debug, Error)]
pub enum FileError {
    /// The Parquet writer failed.
    #[error("writing a Parquet file failed")]
    Parquet(#[from] parquet::errors::ParquetError),
    /// The columns are inconsistent.
    #[error("building columns failed")]
    Columns(#[from] arrow_schema::ArrowError),
    /// The compressor failed.
    #[error("compressing a stream failed")]
    Compress(#[from] std::io::Error),
}
