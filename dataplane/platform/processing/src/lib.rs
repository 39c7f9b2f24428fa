//! Processing of records.
//!
//! ```text
//!            prepare                            in between                   finish
//!  source ─► KPL · decompression · log     ─► transform in place, or   ─► partition keys ·
//!  records   messages · de-aggregation        calls to a transformer      delimiter
//! ```
//!
//! Each step takes records, and returns the records that passed, and the failed records with their reasons.
//! [`Processor::new`] checks the configuration, so that later steps do not have to. [`lambda`] encodes and
//! decodes the messages of a transformer, but does not call it.
//!
//! The numbers [`Origin::sub`](model::Origin::sub) count the records that were made of one source record, from
//! 0. They depend only on the source record, so they are the same in each attempt. This requires that each step
//! gets the parts of a source record together and in order.

use std::num::NonZeroUsize;

use bytes::Bytes;
use model::DeliveryRecord;
use resource_rules::delivery::{ProcessingSettings, TransformSettings};

mod compression;
mod decode;
mod failure;
mod filter;
mod keys;
mod kpl;
pub mod lambda;
mod logs;
mod pieces;
mod routing;
mod run;

pub use decode::{decode, user_records, with_readable_letters};
pub use failure::{Failed, FailureCode, Failures};
pub use filter::RecordFilter;
pub use jq::{StartError, on_deep_stack};
pub use keys::PartitionKeys;
pub use kpl::{MAGIC as KPL_MAGIC, UserRecord, deaggregate};
pub use pieces::PIECES_MAX;
pub use routing::Router;

/// The maximum size of one source record after decompression. A step stores all of its results, so the caller
/// decompresses only a few records at a time.
pub const DECOMPRESSED_BYTES_MAX: usize = 16 << 20;
/// The maximum compression ratio of DEFLATE (RFC 1951: 258 bytes from two bits, and a margin).
const GZIP_RATIO_MAX: usize = 1_032;
/// The expected ratio of a program's output to its input. A program with more output, up to
/// [`TRANSFORMED_BYTES_MAX`], can exceed the memory share of its delivery stream.
const TRANSFORM_RATIO_EXPECTED: usize = 64;
/// The maximum number of records that a program may return for one record.
pub const TRANSFORMED_RECORDS_MAX: usize = 500;
/// The maximum number of bytes that a program may return for one record.
pub const TRANSFORMED_BYTES_MAX: usize = 16 << 20;
/// Gateways serve all accounts, so they run programs with limits that are this many times lower.
pub const GATEWAY_LIMITS_DIVISOR: NonZeroUsize = NonZeroUsize::new(16).expect("not zero");
const DELIMITER_CHARS_MAX: usize = 64;

/// An invalid configuration.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{field}: {what}")]
pub struct SetupError {
    /// The path of the field in the spec.
    pub field: &'static str,
    pub what: String,
}

/// A record between two steps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Item {
    pub record: DeliveryRecord,
    /// The metadata that a transformer returned.
    pub metadata: Option<Box<Metadata>>,
    /// The source record, if the current record differs from it.
    raw: Option<Bytes>,
    /// True if deaggregation has left the record whole, which is the likely cause of a later failure.
    has_too_many_parts: bool,
}

/// The metadata that a transformer returns for a record.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Metadata {
    /// The keys for `!{partitionKeyFromLambda:..}` in a prefix.
    pub partition_keys: PartitionKeys,
    /// The table of the record, for destinations with tables.
    pub table: Option<TableMetadata>,
}

/// The table of a record (`otfMetadata`). The destination handles missing members.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TableMetadata {
    pub database: Option<String>,
    pub table: Option<String>,
    pub operation: Option<TableOperation>,
}

/// The change that a record makes to a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum TableOperation {
    /// Adds a row.
    Insert,
    /// Replaces the row with the same unique keys.
    Update,
    /// Deletes the row with the same unique keys.
    Delete,
}

impl TableOperation {
    /// Parses the name that AWS uses, in any case.
    pub(crate) fn parse(text: &str) -> Option<TableOperation> {
        match text.to_ascii_lowercase().as_str() {
            "insert" => Some(TableOperation::Insert),
            "update" => Some(TableOperation::Update),
            "delete" => Some(TableOperation::Delete),
            _ => None,
        }
    }
}

/// The result of a step.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outcome {
    /// The records that passed the step, in order.
    pub passed: Vec<Item>,
    pub failed: Vec<Failed>,
    /// The number of control messages, and of records that a transform removed.
    pub dropped: usize,
}

/// The result of the last step.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Finished {
    /// The records in their order.
    pub records: Vec<KeyedItem>,
    pub failed: Vec<Failed>,
}

/// A processed record, with the partition keys from the query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyedItem {
    pub item: Item,
    /// The keys for `!{partitionKeyFromQuery:..}` in a prefix.
    pub query_keys: PartitionKeys,
}

/// The transformation between [`prepare`](Processor::prepare) and [`finish`](Processor::finish).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TransformKind {
    None,
    /// [`Processor::transform_in_place`] transforms the records.
    InPlace,
    /// A function or webhook transforms the records. Its messages are in [`lambda`].
    Call,
}

/// Processes the records of a delivery stream.
pub struct Processor {
    from_stream: bool,
    decompression: bool,
    log_messages: bool,
    splitter: Option<pieces::Splitter>,
    transform: Transform,
    query: Option<jq::Program>,
    key: Option<jq::Program>,
    delimiter: Bytes,
}

enum Transform {
    None,
    InPlace(jq::Program),
    Call,
}

impl Processor {
    /// `from_stream` is false for records that producers write directly to the delivery stream.
    ///
    /// # Errors
    /// The first invalid field.
    pub fn new(settings: &ProcessingSettings, from_stream: bool) -> Result<Self, SetupError> {
        let ProcessingSettings {
            decompression,
            cloud_watch_log_extraction,
            deaggregation,
            transform,
            partition_keys_query,
            delimiter,
        } = settings;
        if DELIMITER_CHARS_MAX < delimiter.chars().count() {
            return Err(refuse("processing.appendDelimiter", "can have at most 64 characters"));
        }
        Ok(Processor {
            from_stream,
            decompression: *decompression,
            log_messages: *cloud_watch_log_extraction,
            splitter: deaggregation.as_ref().map(pieces::Splitter::new).transpose()?,
            transform: match transform {
                None => Transform::None,
                Some(TransformSettings::Calls(_)) => Transform::Call,
                Some(TransformSettings::Jq(text)) => {
                    Transform::InPlace(program("processing.transform.jq.program", text)?)
                }
                Some(TransformSettings::Vrl) => {
                    return Err(refuse("processing.transform.vrl", "is not supported: use jq"));
                }
            },
            query: match partition_keys_query {
                Some(text) => Some(program("processing.metadataExtraction.query", text)?),
                None => None,
            },
            key: None,
            delimiter: Bytes::copy_from_slice(delimiter.as_bytes()),
        })
    }

    /// Adds a program that replaces the partition key of each record. `field` is the path of the program in the
    /// spec.
    ///
    /// # Errors
    /// The program is invalid.
    pub fn with_key(self, field: &'static str, text: &str) -> Result<Self, SetupError> {
        Ok(Processor { key: Some(program(field, text)?), ..self })
    }

    /// Lowers the limits of all programs.
    pub fn divide_limits(&mut self, divisor: NonZeroUsize) {
        let transform = match &mut self.transform {
            Transform::InPlace(program) => Some(program),
            Transform::None | Transform::Call => None,
        };
        let programs = [transform, self.query.as_mut(), self.key.as_mut()];
        programs.into_iter().flatten().for_each(|program| program.divide_limits(divisor));
    }

    #[must_use]
    pub fn transform(&self) -> TransformKind {
        match self.transform {
            Transform::None => TransformKind::None,
            Transform::InPlace(_) => TransformKind::InPlace,
            Transform::Call => TransformKind::Call,
        }
    }

    /// True when there are no programs and no decompression, so that processing needs no separate thread.
    #[must_use]
    pub fn is_quick(&self) -> bool {
        !self.expands() && self.query.is_none() && self.key.is_none()
    }

    /// True when processing would return this record as it is, without partition keys.
    #[must_use]
    #[inline]
    pub fn leaves_unchanged(&self, data: &[u8]) -> bool {
        let is_split = self.splitter.is_some() || self.from_stream && data.starts_with(&KPL_MAGIC);
        self.is_quick()
            && !is_split
            && !self.log_messages
            && matches!(self.transform, Transform::None)
            && self.delimiter.is_empty()
    }

    /// Returns the maximum size of the records that are made of one source record.
    #[must_use]
    pub fn bytes_max(&self, data: &[u8]) -> usize {
        let mut bytes = data.len();
        if self.decompression {
            bytes = bytes.saturating_mul(GZIP_RATIO_MAX).min(DECOMPRESSED_BYTES_MAX);
        }
        if let Transform::InPlace(_) = self.transform {
            bytes = bytes.saturating_mul(TRANSFORM_RATIO_EXPECTED).min(TRANSFORMED_BYTES_MAX);
        }
        let parts = match (self.from_stream, &self.splitter) {
            (false, None) => 1,
            (false, Some(_)) => data.len().clamp(1, pieces::PIECES_MAX),
            (true, None) => 1 + data.len() / kpl::USER_RECORD_BYTES_MIN,
            // Each user record may be split.
            (true, Some(_)) => 1 + data.len(),
        };
        bytes.saturating_add(parts * self.delimiter.len())
    }

    /// True when records may become much larger.
    #[must_use]
    pub fn expands(&self) -> bool {
        self.decompression || matches!(self.transform, Transform::InPlace(_))
    }
}

impl Item {
    /// Returns the source record, which is the `rawData` of an error document.
    #[must_use]
    pub fn raw(&self) -> &Bytes {
        self.raw.as_ref().unwrap_or(&self.record.data)
    }

    #[must_use]
    pub fn fail(self, code: FailureCode, message: impl Into<String>) -> Failed {
        let mut message = message.into();
        if self.has_too_many_parts {
            message += &format!(
                "; deaggregation did not split the record, because it has more than {PIECES_MAX} parts"
            );
        }
        Failed {
            origin: self.record.origin,
            raw: self.raw.unwrap_or(self.record.data),
            code,
            message,
            records: 1,
            attempts: 1,
        }
    }

    fn replace_data(&mut self, data: Bytes) {
        let before = std::mem::replace(&mut self.record.data, data);
        self.raw.get_or_insert(before);
    }
}

impl From<DeliveryRecord> for Item {
    fn from(record: DeliveryRecord) -> Item {
        Item { record, metadata: None, raw: None, has_too_many_parts: false }
    }
}

fn program(field: &'static str, text: &str) -> Result<jq::Program, SetupError> {
    jq::Program::new(text).map_err(|what| SetupError { field, what })
}

fn refuse(field: &'static str, what: &str) -> SetupError {
    SetupError { field, what: what.to_owned() }
}

#[cfg(test)]
mod tests;
