//! Responses and their bodies.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use admission::Claim;
use aws_protocol::dispatch::PREFLIGHT_MAX_AGE_SECONDS;
use aws_protocol::{ApiError, Encoding};
use bytes::Bytes;
use futures_util::{Stream, StreamExt};
use http::header::{self, HeaderValue};
use http::{HeaderMap, Response, StatusCode};
use hyper::body::{Body, Frame, SizeHint};

use super::revocation::Revoked;

/// A response is sent in pieces of this size, which show whether its client reads.
const PIECE_BYTES: usize = 64 << 10;

pub(super) fn error(
    error: &ApiError,
    status: StatusCode,
    encoding: Encoding,
) -> Response<ReplyBody> {
    as_error(encoded(encoding, error.body(encoding).into()), error, status, encoding)
}

/// Adds the status and the headers of an error to a response with its body.
pub(super) fn as_error(
    mut response: Response<ReplyBody>,
    error: &ApiError,
    status: StatusCode,
    encoding: Encoding,
) -> Response<ReplyBody> {
    *response.status_mut() = status;
    let headers = response.headers_mut();
    let name = HeaderValue::from_static(error.code.name());
    if encoding == Encoding::RestJson {
        // The documentation of REST services has this spelling, and some clients read it.
        headers.insert("x-amz-errortype", name.clone());
    }
    headers.insert("x-amzn-errortype", name);
    response
}

/// A complete body, with the headers that the clients of its protocol check.
pub(super) fn encoded(encoding: Encoding, body: ReplyBody) -> Response<ReplyBody> {
    let header = match (encoding, &body) {
        (Encoding::Json10, ReplyBody::Whole(bytes, _)) => {
            Some(("x-amz-crc32", crc_fast::crc32_iso_hdlc(bytes).into()))
        }
        (Encoding::RpcCbor, _) => {
            Some(("smithy-protocol", HeaderValue::from_static("rpc-v2-cbor")))
        }
        _ => None,
    };
    let mut response = typed(encoding.content_type(), body);
    if let Some((name, value)) = header {
        response.headers_mut().insert(name, value);
    }
    response
}

pub(super) fn plain(status: StatusCode, text: impl Into<Bytes>) -> Response<ReplyBody> {
    let mut response = Response::new(ReplyBody::from(text.into()));
    *response.status_mut() = status;
    response
}

/// The response to a CORS preflight request. It allows all requested headers and methods.
pub(super) fn preflight(headers: &HeaderMap) -> Response<ReplyBody> {
    let mut response = plain(StatusCode::OK, "");
    let allowed = [
        ("access-control-request-headers", "access-control-allow-headers"),
        ("access-control-request-method", "access-control-allow-methods"),
    ];
    for (asked, granted) in allowed {
        if let Some(value) = headers.get(asked) {
            response.headers_mut().insert(granted, value.clone());
        }
    }
    let max_age = HeaderValue::from_static(PREFLIGHT_MAX_AGE_SECONDS);
    response.headers_mut().insert("access-control-max-age", max_age);
    response
}

pub(super) fn typed(content_type: &'static str, body: ReplyBody) -> Response<ReplyBody> {
    let mut response = Response::new(body);
    let content_type = HeaderValue::from_static(content_type);
    response.headers_mut().insert(header::CONTENT_TYPE, content_type);
    response
}

/// The body of a response.
pub(super) enum ReplyBody {
    /// The bytes that are left to send, and the claim that counts them.
    Whole(Bytes, Option<Arc<Claim>>),
    /// Each item is one event, or a piece of media.
    Events(Pin<Box<dyn Stream<Item = Bytes> + Send>>),
    /// Like `Events`, but it fails when its caller loses access. So the client cannot take it for complete.
    Revocable(Pin<Box<dyn Stream<Item = Bytes> + Send>>, Revoked),
}

#[derive(Debug, thiserror::Error)]
#[error("the caller has lost access")]
pub(super) struct RevokedError;

/// A piece of a response. hyper drops it when it has written it, which can be long after it has dropped the body.
struct Piece {
    bytes: Bytes,
    claim: Arc<Claim>,
}

impl AsRef<[u8]> for Piece {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Drop for Piece {
    fn drop(&mut self) {
        self.claim.moved(self.bytes.len());
    }
}

impl<T: Into<Bytes>> From<T> for ReplyBody {
    fn from(bytes: T) -> ReplyBody {
        ReplyBody::Whole(bytes.into(), None)
    }
}

impl Body for ReplyBody {
    type Data = Bytes;
    type Error = RevokedError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Self::Error>>> {
        let events = match &mut *self {
            ReplyBody::Whole(bytes, _) if bytes.is_empty() => return Poll::Ready(None),
            ReplyBody::Whole(bytes, claim) => {
                let piece = bytes.split_to(bytes.len().min(PIECE_BYTES));
                let piece = match claim.clone() {
                    Some(claim) => Bytes::from_owner(Piece { bytes: piece, claim }),
                    None => piece,
                };
                return Poll::Ready(Some(Ok(Frame::data(piece))));
            }
            ReplyBody::Events(events) => events,
            ReplyBody::Revocable(events, revoked) => {
                if revoked.as_mut().poll(context).is_ready() {
                    *self = ReplyBody::from("");
                    return Poll::Ready(Some(Err(RevokedError)));
                }
                events
            }
        };
        events.poll_next_unpin(context).map(|event| Some(Ok(Frame::data(event?))))
    }

    fn is_end_stream(&self) -> bool {
        match self {
            ReplyBody::Whole(bytes, _) => bytes.is_empty(),
            ReplyBody::Events(_) | ReplyBody::Revocable(..) => false,
        }
    }

    fn size_hint(&self) -> SizeHint {
        match self {
            ReplyBody::Whole(bytes, _) => SizeHint::with_exact(bytes.len() as u64),
            ReplyBody::Events(_) | ReplyBody::Revocable(..) => SizeHint::default(),
        }
    }
}
