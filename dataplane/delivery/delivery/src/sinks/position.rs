//! The position of a record among all records of its shard. It also differs from positions in earlier shards
//! with the same number.

use std::fmt;
use std::str::FromStr;

use model::{Origin, SequenceNumber};

/// Destinations store the text form, as in `49670424472731169861.0`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RecordPosition {
    sequence_number: SequenceNumber,
    /// The number of the record within an aggregated record.
    sub: u32,
}

#[derive(Debug, thiserror::Error)]
#[error("invalid record position")]
pub(super) struct InvalidPosition;

impl From<&Origin> for RecordPosition {
    fn from(origin: &Origin) -> RecordPosition {
        RecordPosition { sequence_number: origin.sequence_number, sub: origin.sub }
    }
}

impl fmt::Display for RecordPosition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.sequence_number, self.sub)
    }
}

impl FromStr for RecordPosition {
    type Err = InvalidPosition;

    fn from_str(text: &str) -> Result<RecordPosition, InvalidPosition> {
        let (sequence_number, sub) = text.split_once('.').ok_or(InvalidPosition)?;
        let sequence_number = sequence_number.parse().map_err(|_| InvalidPosition)?;
        Ok(RecordPosition { sequence_number, sub: sub.parse().map_err(|_| InvalidPosition)? })
    }
}
