//! Connects clients to their channels: in this process, or in the gateway that has the channel.

#[cfg(feature = "kubernetes")]
use std::sync::Arc;

use aws_protocol::{ApiError, ErrorCode};
use futures_util::future::BoxFuture;
use futures_util::{StreamExt, stream};
use model::{Clock, SystemClock};
use video_api::{ChannelAccess, ChannelConnector, ReceivedTexts, SignalingClient, SignalingRooms};

#[cfg(feature = "kubernetes")]
use super::gateways::Gateways;

/// The signaling channels of all accounts. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Channels {
    pub(crate) rooms: SignalingRooms,
    /// The gateways that share the channels. `None` for a single process.
    #[cfg(feature = "kubernetes")]
    pub(crate) gateways: Option<Arc<Gateways>>,
}

/// A client, and where its channel is.
pub(super) enum Connected {
    Here(SignalingClient),
    /// The bytes of its WebSocket connection go there.
    #[cfg(feature = "kubernetes")]
    Elsewhere(Box<dyn peer::Connection>),
}

impl Channels {
    pub(crate) fn alone(memory: admission::Budget) -> Channels {
        Channels {
            rooms: SignalingRooms::new(memory),
            #[cfg(feature = "kubernetes")]
            gateways: None,
        }
    }

    pub(super) async fn connect(&self, access: ChannelAccess) -> Result<Connected, ApiError> {
        #[cfg(feature = "kubernetes")]
        if let Some(gateways) = &self.gateways
            && let Some(connection) = gateways.connect(&access).await?
        {
            return Ok(Connected::Elsewhere(connection));
        }
        let client = self.rooms.connect(access, SystemClock.now());
        client.map(Connected::Here).map_err(|error| {
            ApiError::new(ErrorCode::ClientLimitExceededException, error.to_string())
        })
    }
}

impl ChannelConnector for Channels {
    fn rooms(&self) -> &SignalingRooms {
        &self.rooms
    }

    fn send(
        &self,
        access: ChannelAccess,
        text: String,
    ) -> BoxFuture<'_, Result<ReceivedTexts, ApiError>> {
        Box::pin(async move {
            match self.connect(access).await? {
                Connected::Here(client) => {
                    let refusal = client.receive(&text, SystemClock.now());
                    let next = |mut client: SignalingClient| async {
                        Some((client.next().await.ok()?, client))
                    };
                    Ok(stream::iter(refusal).chain(stream::unfold(client, next)).boxed())
                }
                #[cfg(feature = "kubernetes")]
                Connected::Elsewhere(connection) => super::gateways::send(connection, text).await,
            }
        })
    }
}
