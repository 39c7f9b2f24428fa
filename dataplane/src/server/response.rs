//! Responses and their bodies.

use std::pin::Pin;
use std::task::{Context, Poll};

use aws_protocol::dispatch::PREFLIGHT_MAX_AGE_SECONDS;
use aws_protocol::{ApiError, Encoding};
use aws_service::{MediaReply, Pieces};
use bytes::Bytes;
use futures_util::stream::BoxStream;
use futures_util::{Stream, StreamExt};
use http::header::{self, HeaderValue};
use http::{HeaderMap, Response, StatusCode};
use hyper::body::{Body, Frame, SizeHint};

use super::revocation::Revoked;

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
        (Encoding::Json10, ReplyBody::Whole(pieces)) => {
            Some(("x-amz-crc32", crc_fast::crc32_iso_hdlc(pieces.rest()).into()))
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

pub(super) fn media(
    MediaReply { content_type, length, pieces }: MediaReply,
    body: impl FnOnce(BoxStream<'static, Bytes>) -> ReplyBody,
) -> Response<ReplyBody> {
    let mut response = typed(content_type, body(pieces));
    if let Some(length) = length {
        response.headers_mut().insert(header::CONTENT_LENGTH, length.into());
    }
    response
}

/// The body of a response.
pub(super) enum ReplyBody {
    Whole(Pieces),
    /// Each item is a piece of events or of media.
    Events(Pin<Box<dyn Stream<Item = Bytes> + Send>>),
    /// Like `Events`, but it fails when its caller loses access. So the client cannot take it for complete.
    Revocable(Pin<Box<dyn Stream<Item = Bytes> + Send>>, Revoked),
}

#[derive(Debug, thiserror::Error)]
#[error("the caller has lost access")]
pub(super) struct RevokedError;

impl<T: Into<Bytes>> From<T> for ReplyBody {
    fn from(bytes: T) -> ReplyBody {
        ReplyBody::Whole(bytes.into().into())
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
            ReplyBody::Whole(pieces) => return Poll::Ready(pieces.next().map(Frame::data).map(Ok)),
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
            ReplyBody::Whole(pieces) => pieces.rest().is_empty(),
            ReplyBody::Events(_) | ReplyBody::Revocable(..) => false,
        }
    }

    fn size_hint(&self) -> SizeHint {
        match self {
            ReplyBody::Whole(pieces) => SizeHint::with_exact(pieces.rest().len() as u64),
            ReplyBody::Events(_) | ReplyBody::Revocable(..) => SizeHint::default(),
        }
    }
}
