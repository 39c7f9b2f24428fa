//! The responses of operations.

use std::pin::Pin;

use aws_protocol::{Encoding, codec};
use bytes::Bytes;
use futures_util::Stream;
use serde::Serialize;

/// The response to a call.
pub enum Reply {
    /// A complete body.
    Body(Bytes),
    /// A stream of events.
    Events(EventStream),
    /// Media, such as video.
    Media(MediaReply),
}

/// A response that is sent piece by piece.
pub struct MediaReply {
    pub content_type: &'static str,
    /// The size of all pieces, if it is known.
    pub length: Option<u64>,
    pub pieces: Pin<Box<dyn Stream<Item = Bytes> + Send>>,
}

impl IntoReply for MediaReply {
    fn into_reply(self, _: Encoding) -> Reply {
        Reply::Media(self)
    }
}

/// A streaming response.
pub struct EventStream {
    /// The encoded events. A large one comes in pieces.
    pub events: Pin<Box<dyn Stream<Item = Bytes> + Send>>,
}

/// The output of an operation: `()`, a [`Body`], or a type that encodes itself.
pub trait IntoReply {
    /// Encodes the output.
    fn into_reply(self, encoding: Encoding) -> Reply;
}

/// An empty body.
impl IntoReply for () {
    fn into_reply(self, _: Encoding) -> Reply {
        Reply::Body(Bytes::new())
    }
}

/// The output shape of an operation.
pub struct Body<T>(pub T);

impl<T: Serialize> IntoReply for Body<T> {
    fn into_reply(self, encoding: Encoding) -> Reply {
        Reply::Body(codec::encode(encoding, &self.0))
    }
}
