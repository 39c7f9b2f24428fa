//! Splits records that contain several records: JSON objects without separators, or data with a delimiter.

use std::ops::Range;

use jq::BYTE_ORDER_MARK;
use memchr::memmem::Finder;
use resource_rules::delivery::Deaggregator;
use serde::de::IgnoredAny;

use super::SetupError;

/// The maximum number of parts. A record with more parts is not split, as in AWS.
pub const PIECES_MAX: usize = 500;

const DELIMITER_BYTES_MAX: usize = 64;

/// Splits records into JSON objects, or at a delimiter.
pub(super) enum Splitter {
    Json,
    Delimited(Box<Finder<'static>>),
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Split {
    /// The record is not split, because it has no parts.
    Empty,
    /// The record is not split, because it has more than [`PIECES_MAX`] parts.
    TooMany,
    At(Vec<Range<usize>>),
}

impl Splitter {
    pub(super) fn new(deaggregator: &Deaggregator) -> Result<Splitter, SetupError> {
        match deaggregator {
            Deaggregator::Json => Ok(Splitter::Json),
            Deaggregator::Delimiter(bytes)
                if bytes.is_empty() || DELIMITER_BYTES_MAX < bytes.len() =>
            {
                let field = "processing.deaggregation.delimiter";
                Err(SetupError { field, what: "must have 1 to 64 bytes".to_owned() })
            }
            Deaggregator::Delimiter(bytes) => {
                Ok(Splitter::Delimited(Box::new(Finder::new(bytes).into_owned())))
            }
        }
    }

    /// # Errors
    /// Returns a sentence if `data` does not consist of JSON objects.
    pub(super) fn split(&self, data: &[u8]) -> Result<Split, String> {
        match self {
            Splitter::Json => split_json(data),
            Splitter::Delimited(delimiter) => Ok(split_delimited(data, delimiter)),
        }
    }
}

fn split_json(data: &[u8]) -> Result<Split, String> {
    let mut pieces = Vec::new();
    let mut at = if data.starts_with(BYTE_ORDER_MARK) { BYTE_ORDER_MARK.len() } else { 0 };
    loop {
        at += data[at..].iter().take_while(|byte| is_json_space(**byte)).count();
        match data.get(at) {
            None if pieces.is_empty() => return Err("The record contains no JSON object".into()),
            None => return Ok(Split::At(pieces)),
            Some(b'{') if pieces.len() == PIECES_MAX => return Ok(Split::TooMany),
            Some(b'{') => {}
            Some(b'[') => return Err(format!("A JSON array at byte {at}, not a JSON object")),
            Some(_) => return Err(format!("No JSON object at byte {at}")),
        }
        // Skips a value without recursion. Each level of nesting needs one bit.
        let mut values =
            serde_json::Deserializer::from_slice(&data[at..]).into_iter::<IgnoredAny>();
        if let Some(Err(error)) = values.next() {
            return Err(format!("Invalid JSON in the object at byte {at}: {error}"));
        }
        let end = at + values.byte_offset();
        pieces.push(at..end);
        at = end;
    }
}

fn is_json_space(byte: u8) -> bool {
    matches!(byte, b' ' | b'\t' | b'\n' | b'\r')
}

/// Splits data at a delimiter. Empty parts, as between two delimiters or after the last one, are not records.
fn split_delimited(data: &[u8], delimiter: &Finder<'_>) -> Split {
    let mut pieces = Vec::new();
    let mut at = 0;
    let ends = delimiter.find_iter(data).chain([data.len()]);
    for end in ends {
        if at < end {
            if pieces.len() == PIECES_MAX {
                return Split::TooMany;
            }
            pieces.push(at..end);
        }
        at = end + delimiter.needle().len();
    }
    // A record that is empty or has only delimiters is not split, so that it is not lost.
    if pieces.is_empty() { Split::Empty } else { Split::At(pieces) }
}
