//! Converts JSON records to Parquet and ORC files, as the format conversion of Amazon Data Firehose does.
//!
//! ```text
//!  Column ─► HiveType ─► the columns of a file
//!  record ─► Scanner ─► Fields, Column ─► batches of rows ─► Parquet, ORC
//!                           ▲ truncated if the record does not fit
//! ```
//!
//! A record is read once, from front to back, and its values are written directly into columns. A record that
//! cannot be parsed or does not fit is [`Refused`] and leaves no values behind. There is no I/O, no clock and no
//! randomness: the same records result in the same bytes.

mod column;
mod convert;
mod dialect;
mod error;
mod hive_type;
mod nulls;
mod number;
mod orc_file;
mod parquet_file;
mod parquet_int96;
mod parquet_merge;
mod parquet_order;
mod schema;
mod table_values;
#[cfg(test)]
mod testing;
mod text;
mod timestamp;

pub use convert::{Converter, File, Probe, RECORD_BYTES_MAX};
pub use error::{ConversionError, FileError, Refused, RefusedCode};
pub use parquet_merge::{
    MergeError, PARQUET_HEAD, PARQUET_TAIL_BYTES, ParquetMerge, parquet_columns, parquet_footer,
};

/// The program that wrote a file, in the format in which readers look up writers with known faults.
const CREATED_BY: &str = concat!("leat version ", env!("CARGO_PKG_VERSION"));

fn check_range(field: &str, value: u32, min: u32, max: u32) -> Result<(), ConversionError> {
    if (min..=max).contains(&value) {
        return Ok(());
    }
    Err(ConversionError::new(field, format!("{value} is not within {min} to {max}")))
}
