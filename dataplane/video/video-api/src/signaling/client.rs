//! A connected client of a signaling channel.

use std::time::Duration;

use aws_protocol::{ApiError, ErrorCode};
use aws_service::invalid_argument;
use model::UnixMillis;

use super::message::{ClientMessage, failure, go_away};
use super::permit::ChannelAccess;
use super::room::{Dismissal, Member, RoomError, Seat, SignalingRooms};

/// The connection of a client. Dropping it removes the client from the channel.
pub struct SignalingClient {
    access: ChannelAccess,
    seat: Seat,
}

impl SignalingRooms {
    /// Connects a client. It replaces the one that is connected as the same member.
    ///
    /// # Errors
    /// The channel, or this process, has too many clients.
    pub fn connect(
        &self,
        access: ChannelAccess,
        now: UnixMillis,
    ) -> Result<SignalingClient, RoomError> {
        let seat = self.enter(&access.channel, &access.member, now)?;
        Ok(SignalingClient { access, seat })
    }
}

impl SignalingClient {
    /// Waits for the next text for the client.
    ///
    /// # Errors
    /// The client must be disconnected.
    ///
    /// # Cancel safety
    /// Dropping the future loses no text.
    pub async fn next(&mut self) -> Result<String, Dismissal> {
        self.seat.next().await
    }

    /// Delivers a message of the client. Returns the text that tells the client about an error, if it wants to know.
    #[must_use]
    pub fn receive(&self, text: &str, now: UnixMillis) -> Option<String> {
        let message = match serde_json::from_str::<ClientMessage>(text) {
            Ok(message) => message,
            Err(error) => {
                tracing::debug!(channel = %self.access.channel, %error, "ignoring an invalid message of a signaling client");
                return None;
            }
        };
        let delivered = message.check().and_then(|()| self.deliver(&message, now));
        let error = delivered.err()?;
        tracing::debug!(channel = %self.access.channel, error = %error.message, "a signaling message was not delivered");
        message.correlation_id().map(|id| failure(id, &error))
    }

    /// Asks the client to connect again, because the server will end the connection.
    #[must_use]
    pub fn go_away() -> String {
        go_away()
    }

    fn deliver(&self, message: &ClientMessage, now: UnixMillis) -> Result<(), ApiError> {
        let (to, sender) = match &self.access.member {
            Member::Viewer(id) => (Member::Master, Some(id.as_str())),
            Member::Master => {
                let to = message.recipient_client_id.clone().filter(|id| !id.is_empty());
                let to = to.ok_or_else(|| {
                    invalid_argument("recipientClientId is required in messages of the master.")
                })?;
                (Member::Viewer(to), None)
            }
        };
        let message_ttl = Duration::from_secs(self.access.message_ttl_seconds);
        let keep_until = now.saturating_add(message_ttl);
        let text = message.forwarded(sender);
        let sent = self.seat.send(&to, text, now, keep_until);
        sent.map_err(|error| {
            let code = match error {
                RoomError::NotConnected => ErrorCode::ResourceNotFoundException,
                RoomError::TooManyClients | RoomError::TooManyViewers | RoomError::QueueFull => {
                    ErrorCode::ClientLimitExceededException
                }
            };
            ApiError::new(code, error.to_string())
        })
    }
}
