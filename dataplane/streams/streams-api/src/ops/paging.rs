//! Shared by the operations that return pages: tokens that expire, and the StreamCreationTimestamp, which distinguishes
//! a stream from a later one with the same name.

use aws_protocol::{ApiError, ErrorCode, Timestamp};
use aws_service::invalid_argument;
use catalog::Stream;
use model::limits::NEXT_TOKEN_LIFETIME;

use crate::errors::STREAM;
use crate::service::StreamsService;
use crate::token;

/// Decodes a NextToken. Fails if it has expired.
pub(super) fn decode_token<const N: usize>(
    service: &StreamsService,
    text: &str,
) -> Result<[String; N], ApiError> {
    let (parts, issued) = token::decode_page(text).map_err(|_| invalid_token())?;
    if issued.saturating_add(NEXT_TOKEN_LIFETIME) < service.now() {
        return Err(ApiError::new(
            ErrorCode::ExpiredNextTokenException,
            "The NextToken is older than 300 seconds. Start the listing again.",
        ));
    }
    Ok(parts)
}

pub(super) fn invalid_token() -> ApiError {
    invalid_argument("Invalid NextToken.")
}

/// Fails if the request has a StreamCreationTimestamp that is not the one of the stream.
pub(super) fn check_created(
    service: &StreamsService,
    stream: &Stream,
    timestamp: Option<Timestamp>,
) -> Result<(), ApiError> {
    match timestamp {
        Some(at) if !is_created(stream, at) => {
            Err(STREAM.not_found(&stream.name, service.identity()))
        }
        _ => Ok(()),
    }
}

/// Compares whole seconds, because clients often show no more.
fn is_created(stream: &Stream, at: Timestamp) -> bool {
    stream.created.as_seconds() == at.0.as_seconds()
}
