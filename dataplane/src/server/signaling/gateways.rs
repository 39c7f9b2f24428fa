//! Several gateways: all clients of a channel must be connected to the same one, because its memory has the channel's room.
//!
//! ```text
//!  client ─► any gateway: checks the signature and the permission
//!                 │ TLS: the ChannelAccess, then the bytes of the WebSocket connection
//!                 ▼
//!            the gateway of the channel ─► SignalingRooms
//! ```
//!
//! The ready gateways share the channels by rendezvous hashing. When one comes or goes, the clients of the channels that move are
//! disconnected. They connect again, which all clients do after a lost connection.

use std::collections::BTreeMap;
use std::future::ready;
use std::net::IpAddr;
use std::sync::Arc;

use anyhow::Context;
use aws_protocol::{ApiError, ErrorCode};
use futures_util::{SinkExt, StreamExt};
use model::{Clock, SystemClock};
use peer::Connection;
use resource_rules::names;
use tokio::time::timeout;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::protocol::Role;
use video_api::{ChannelAccess, ReceivedTexts, SignalingRooms};

use super::socket::serve;
use crate::cluster::gateway_peers::{
    CONNECT_MAX, GatewayConnection, GatewayPeers, read_line, write_line,
};

const UNREACHABLE: &str = "The channel cannot be reached at the moment; try again.";

/// The gateway pods that share the channels.
pub(crate) struct Gateways {
    peers: Arc<GatewayPeers>,
    rooms: SignalingRooms,
}

impl Gateways {
    /// Starts to disconnect the clients of channels that move to another gateway.
    pub(crate) fn start(peers: Arc<GatewayPeers>, rooms: SignalingRooms) -> Arc<Gateways> {
        let mut changes = peers.ready.subscribe();
        let gateways = Arc::new(Gateways { peers, rooms });
        let own = Arc::clone(&gateways);
        tokio::spawn(async move {
            while changes.changed().await.is_ok() {
                own.rooms.retain(|channel| own.other_host(channel).is_none());
            }
        });
        gateways
    }

    /// The gateway of a channel, unless it is this one.
    fn other_host(&self, channel: &str) -> Option<IpAddr> {
        let ready = self.peers.ready.borrow();
        let host = host(&ready, channel)?;
        (*host.0 != self.peers.own_pod).then_some(*host.1)
    }

    /// Connects a client to the gateway of its channel. `None` means that it is this one.
    pub(super) async fn connect(
        &self,
        access: &ChannelAccess,
    ) -> Result<Option<Box<dyn Connection>>, ApiError> {
        let Some(address) = self.other_host(access.channel()) else { return Ok(None) };
        let connected = timeout(CONNECT_MAX, self.connect_to(address, access)).await;
        match connected.map_err(anyhow::Error::from).flatten() {
            Ok((connection, refusal)) if refusal.is_empty() => Ok(Some(connection)),
            Ok((_, refusal)) => {
                Err(ApiError::new(ErrorCode::ClientLimitExceededException, refusal))
            }
            Err(error) => {
                tracing::warn!(%address, "connecting a signaling client to the gateway of its channel failed: {error:#}");
                Err(ApiError::new(ErrorCode::ServiceUnavailable, UNREACHABLE))
            }
        }
    }

    /// Returns the connection, and why the other gateway refuses the client.
    async fn connect_to(
        &self,
        address: IpAddr,
        access: &ChannelAccess,
    ) -> anyhow::Result<(Box<dyn Connection>, String)> {
        let mut connection = self.peers.connect(address, &serde_json::to_string(access)?).await?;
        let refusal = read_line(&mut connection).await?;
        Ok((Box::new(connection), refusal))
    }

    /// Serves a client of another gateway, which has checked its permission.
    pub(crate) async fn serve(
        &self,
        access: &str,
        mut connection: GatewayConnection,
    ) -> anyhow::Result<()> {
        let access = serde_json::from_str(access).context("read the permission")?;
        let client = self.rooms.connect(access, SystemClock.now());
        let refusal = client.as_ref().err().map(ToString::to_string).unwrap_or_default();
        timeout(CONNECT_MAX, write_line(&mut connection, &refusal)).await??;
        // When this gateway stops, the other one closes the connection of the client.
        Ok(serve(connection, client?, std::future::pending()).await?)
    }
}

/// Sends a text as a WebSocket client of another gateway.
pub(super) async fn send(
    connection: Box<dyn Connection>,
    text: String,
) -> Result<ReceivedTexts, ApiError> {
    let mut socket = WebSocketStream::from_raw_socket(connection, Role::Client, None).await;
    let sent = socket.send(Message::text(text)).await;
    sent.map_err(|_| ApiError::new(ErrorCode::ServiceUnavailable, UNREACHABLE))?;
    let messages = socket.take_while(|message| ready(message.is_ok()));
    let texts = messages.filter_map(|message| match message {
        Ok(Message::Text(text)) => ready(Some(text.to_string())),
        _ => ready(None),
    });
    Ok(texts.boxed())
}

/// The pod of a channel. Another set of pods changes it only for the channels of pods that came or went.
fn host<'a>(pods: &'a BTreeMap<String, IpAddr>, channel: &str) -> Option<(&'a String, &'a IpAddr)> {
    pods.iter().max_by_key(|(pod, _)| names::hash(&format!("{pod} {channel}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gateways_share_the_channels_and_keep_most_when_one_leaves() {
        let pod = |at: u8| (format!("leat-gateway-7d9f-{at}"), IpAddr::from([10, 0, 0, at]));
        let pods: BTreeMap<String, IpAddr> = (0..4).map(pod).collect();
        let fewer: BTreeMap<String, IpAddr> = (0..3).map(pod).collect();
        let channels: Vec<String> = (0..1000).map(|at| format!("channel/door-{at}/1")).collect();
        for pod in pods.keys() {
            let own = channels.iter().filter(|channel| host(&pods, channel).unwrap().0 == pod);
            let own = own.count();
            assert!((150..350).contains(&own), "{pod} has {own}");
        }
        for channel in &channels {
            let (before, after) = (host(&pods, channel).unwrap(), host(&fewer, channel).unwrap());
            assert!(before == after || !fewer.contains_key(before.0), "{channel}");
        }
        assert_eq!(host(&BTreeMap::new(), "door"), None);
    }
}
