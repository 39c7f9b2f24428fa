//! Ends an HTTP/1 connection in order when a request is refused before its body is read.
//!
//! hyper would close such a connection at once, without telling the client. A client that still sends would see a reset
//! instead of the error, and another would send its next request into the closed connection.

use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use http::header::{self, HeaderValue};
use http::{HeaderMap, Request, Version};
use http_body_util::BodyExt;
use hyper::body::{Body, Frame, Incoming, SizeHint};
use tokio::sync::oneshot;
use tokio::time::timeout;

/// The time limit for discarding the rest of a body, and the longest pause within it.
const DISCARD_MAX: Duration = Duration::from_secs(30);
const DISCARD_PAUSE_MAX: Duration = Duration::from_secs(1);

/// The body of a request. When it is dropped before its end, the rest goes to [`UnreadBody`].
pub(super) struct IncomingBody {
    /// `None` after the end.
    rest: Option<Incoming>,
    unread: Option<oneshot::Sender<Incoming>>,
}

/// The part of a body that the handler of the request has left.
pub(super) struct UnreadBody(Option<oneshot::Receiver<Incoming>>);

pub(super) fn track(request: Request<Incoming>) -> (Request<IncomingBody>, UnreadBody) {
    // HTTP/2 ends only the stream of the request.
    let (unread, receiver) = (request.version() < Version::HTTP_2).then(oneshot::channel).unzip();
    (request.map(|body| IncomingBody { rest: Some(body), unread }), UnreadBody(receiver))
}

impl UnreadBody {
    /// If there is such a part, announces the end of the connection in the response, and delays the end until the client
    /// has sent everything (RFC 9112, section 9.6).
    pub(super) fn discard(self, response: &mut HeaderMap) {
        let Some(mut rest) = self.0.and_then(|mut receiver| receiver.try_recv().ok()) else {
            return;
        };
        response.insert(header::CONNECTION, HeaderValue::from_static("close"));
        tokio::spawn(timeout(DISCARD_MAX, async move {
            while let Ok(Some(Ok(_))) = timeout(DISCARD_PAUSE_MAX, rest.frame()).await {}
        }));
    }
}

impl Body for IncomingBody {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, hyper::Error>>> {
        let Some(rest) = &mut self.rest else { return Poll::Ready(None) };
        let frame = ready!(Pin::new(rest).poll_frame(context));
        if frame.is_none() {
            self.rest = None;
        }
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.rest.as_ref().is_none_or(Body::is_end_stream)
    }

    fn size_hint(&self) -> SizeHint {
        self.rest.as_ref().map_or_else(|| SizeHint::with_exact(0), Body::size_hint)
    }
}

impl Drop for IncomingBody {
    fn drop(&mut self) {
        let rest = self.rest.take().filter(|rest| !rest.is_end_stream());
        if let Some((rest, unread)) = rest.zip(self.unread.take()) {
            // Nobody receives it if the response has begun, as for PutMedia.
            let _ = unread.send(rest);
        }
    }
}
