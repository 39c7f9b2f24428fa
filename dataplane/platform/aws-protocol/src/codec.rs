//! Decodes request bodies to shapes, and encodes shapes to response bodies.
//!
//! The server limits the size of a body. This module limits its depth and its number of values, and so the memory of
//! the decoded shape.
//!
//! A shape is a serde struct whose members are all optional. This module checks only their types; a wrong type causes
//! AWS's SerializationException. [`validate`](crate::validate) checks for missing members, lengths and ranges.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::error::{ApiError, ErrorCode};
use body_error::BodyError;
pub use json_tokens::JsonTokens;

mod body_error;
mod cbor;
mod json;
mod json_tokens;
mod json_writer;

/// The largest number of values in a body. The largest valid PutRecords has about 2,000. Without this limit, a body
/// with millions of empty records would need many times its size when decoded.
const VALUES_MAX: usize = 50_000;
const EMPTY_CBOR_MAP: &[u8] = &[0xa0];

const CONTENT_TYPES: [(&str, Encoding); 5] = [
    ("application/x-amz-json-1.1", Encoding::Json),
    ("application/x-amz-cbor-1.1", Encoding::Cbor),
    ("application/json", Encoding::Json),
    ("application/x-amz-json-1.0", Encoding::Json10),
    ("application/x-www-form-urlencoded", Encoding::Query),
];

/// The encoding of a body.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Encoding {
    /// `application/x-amz-json-1.1`
    Json,
    /// `application/x-amz-cbor-1.1`, the default of the AWS SDKs for Java.
    Cbor,
    /// `application/json` of REST-JSON services. The error code is only in a header, not in the body.
    RestJson,
    /// `application/x-amz-json-1.0`
    Json10,
    /// Smithy RPC v2 CBOR. Its times are seconds, so its shapes cannot use [`Timestamp`](crate::Timestamp).
    RpcCbor,
    /// A form in the request, and XML in the response.
    Query,
}

impl Encoding {
    /// Parses the content type of a request. Parameters after a `;` are ignored.
    #[must_use]
    pub fn parse(content_type: &str) -> Option<Encoding> {
        let essence = content_type.split(';').next().unwrap_or_default().trim();
        let known = CONTENT_TYPES.iter().find(|(known, _)| essence.eq_ignore_ascii_case(known));
        known.map(|(_, encoding)| *encoding)
    }

    /// The content type of a response.
    #[must_use]
    pub fn content_type(self) -> &'static str {
        match self {
            Encoding::Json => "application/x-amz-json-1.1",
            Encoding::Cbor => "application/x-amz-cbor-1.1",
            Encoding::RestJson => "application/json",
            Encoding::Json10 => "application/x-amz-json-1.0",
            Encoding::RpcCbor => "application/cbor",
            Encoding::Query => "text/xml",
        }
    }
}

/// Decodes the shape of a request. An empty body is an empty shape.
///
/// # Errors
/// `SerializationException`: the body does not have this encoding, a member has the wrong type, or there are too many
/// values.
pub fn decode<'de, T: Deserialize<'de>>(
    encoding: Encoding,
    body: &'de [u8],
) -> Result<T, ApiError> {
    match encoding {
        Encoding::Json | Encoding::Json10 | Encoding::RestJson => decode_json(body),
        // A third deserializer here would add to the code of every shape. See `query::decode`.
        Encoding::Query => {
            Err(serialization_error("The operation does not take a form".to_owned()))
        }
        Encoding::Cbor | Encoding::RpcCbor => {
            let body = if body.is_empty() { EMPTY_CBOR_MAP } else { body };
            cbor::from_slice(body, VALUES_MAX).map_err(|error| refusal(error, "CBOR"))
        }
    }
}

/// As [`decode`], without the code for CBOR.
///
/// # Errors
/// `SerializationException`.
pub fn decode_json<'de, T: Deserialize<'de>>(body: &'de [u8]) -> Result<T, ApiError> {
    let body = if body.is_empty() { b"{}" } else { body };
    json::from_slice(body, VALUES_MAX).map_err(|error| refusal(error, "JSON"))
}

fn refusal(error: BodyError, encoding: &str) -> ApiError {
    match error {
        BodyError::Malformed => {
            serialization_error(format!("Could not parse the request body as {encoding}"))
        }
        BodyError::TooManyValues => {
            serialization_error(format!("The request holds more than {VALUES_MAX} values"))
        }
        BodyError::Data(what) => wrong_member(&what),
    }
}

/// Encodes the shape of a response.
///
/// # Panics
/// If a shape cannot be encoded. All shapes of the services can.
pub fn encode(encoding: Encoding, shape: &impl Serialize) -> Bytes {
    encode_with_capacity(encoding, shape, 128)
}

/// As [`encode`], for a large body, which would be copied several times while it grows to `capacity` bytes.
///
/// # Panics
/// As [`encode`].
pub fn encode_with_capacity(encoding: Encoding, shape: &impl Serialize, capacity: usize) -> Bytes {
    let mut body = Vec::with_capacity(capacity);
    match encoding {
        Encoding::Json | Encoding::Json10 | Encoding::RestJson => {
            json_writer::append(shape, &mut body)
        }
        Encoding::Cbor | Encoding::RpcCbor => cbor::append(shape, &mut body),
        Encoding::Query => return crate::query::elements(&encode(Encoding::Json, shape)).into(),
    }
    body.into()
}

/// Converts an error of serde to AWS's text. Other errors keep serde's text. The names of Rust types would mean nothing
/// to clients.
fn wrong_member(what: &str) -> ApiError {
    let mismatch = what.strip_prefix("invalid type: ").or(what.strip_prefix("invalid value: "));
    serialization_error(match mismatch.and_then(|rest| rest.rsplit_once(", expected ")) {
        Some((found, wanted)) => wrong_type(found, wanted),
        None => what.to_owned(),
    })
}

fn serialization_error(message: String) -> ApiError {
    ApiError::new(ErrorCode::SerializationException, message)
}

/// AWS's text for a value of a wrong type. Both parameters are as serde words them.
fn wrong_type(found: &str, wanted: &str) -> String {
    let value = match found.split([' ', '`']).next().unwrap_or_default() {
        "sequence" => return "Start of list found where not expected".to_owned(),
        "map" => return "Start of structure or map found where not expected.".to_owned(),
        "string" => "STRING_VALUE",
        "integer" | "floating" => "NUMBER_VALUE",
        "boolean" if found.ends_with("`true`") => "TRUE_VALUE",
        "boolean" => "FALSE_VALUE",
        "byte" => "BINARY_VALUE",
        _ => "NULL_VALUE",
    };
    let shape = match wanted {
        "a string" | "a borrowed string" => "a String",
        "a boolean" => "a Boolean",
        "a blob" => "a Blob",
        "a timestamp" => "milliseconds since epoch",
        // The members of all services have at most 32 bits on AWS.
        "i64" | "u64" | "i32" | "u32" => "an Integer",
        "f64" => "a Double",
        "a sequence" => return "Expected list or null".to_owned(),
        "a map" => return "Expected map or null".to_owned(),
        // For structs, serde returns the name of the type.
        _ => return "Expected null".to_owned(),
    };
    format!("{value} can not be converted to {shape}")
}

#[cfg(test)]
mod tests;
