//! Connects the service itself to a channel, whose room can be in another process.

use aws_protocol::ApiError;
use futures_util::future::BoxFuture;
use futures_util::stream::BoxStream;

use super::permit::ChannelAccess;
use super::room::SignalingRooms;

/// The texts that a client receives. It is connected until this is dropped.
pub type ReceivedTexts = BoxStream<'static, String>;

pub trait ChannelConnector: Send + Sync {
    /// The rooms in this process.
    fn rooms(&self) -> &SignalingRooms;

    /// Connects as a client, and sends one text.
    fn send(
        &self,
        access: ChannelAccess,
        text: String,
    ) -> BoxFuture<'_, Result<ReceivedTexts, ApiError>>;
}
