//! Date patterns such as `yyyy-MM-dd'T'HH`. Three libraries for Java have them, with the same syntax but different rules:
//!
//! | type | who uses it |
//! |---|---|
//! | [`DateTimeFormatter`] | the prefixes of delivery streams, and most functions of Flink SQL |
//! | [`SimpleDateFormat`] | the Kinesis dialect of SQL, and the older functions of Flink SQL |
//! | [`JodaPattern`] | Hive's JSON deserializer |
//!
//! Words are in English, and weeks are counted as in the United States: this is Java's locale en_US.

mod check;
mod formatter;
mod joda;
mod part;
mod simple_date_format;
mod take;
mod token;
mod week;
mod words;
mod write;

pub use check::{PatternError, PatternProblem};
pub use formatter::{DateTimeFormatter, smart_millis};
pub use joda::JodaPattern;
pub use simple_date_format::SimpleDateFormat;
pub use week::Week;
pub use write::Moment;
