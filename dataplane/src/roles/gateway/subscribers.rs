//! Copies the positions of fan-out consumers between gateways, because a consumer can subscribe at any of them.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use catalog_kube::ResourceCache;
use futures_util::{StreamExt, stream};
use streams_api::{SubscriberKey, SubscriberPosition, SubscriberPositions};
use tokio::io::{AsyncWriteExt, BufWriter};
use tokio::time::timeout;

use crate::cluster::gateway_peers::{GatewayConnection, GatewayPeers, read_line, write_line};

/// The response has a line of JSON for each position, and ends with an empty line.
pub(super) const REQUEST: &str = "subscriber positions";
const COPY_PAUSE: Duration = Duration::from_secs(5);
const COPY_TIME_MAX: Duration = Duration::from_secs(5);
const COPIES_IN_FLIGHT_MAX: usize = 2;

pub(super) fn start_copying(
    peers: Arc<GatewayPeers>,
    positions: SubscriberPositions,
    streams: Arc<ResourceCache<resources::Stream>>,
) {
    tokio::spawn(async move {
        let mut changes = peers.ready.subscribe();
        loop {
            let mut copies = stream::iter(peers.others())
                .map(|address| timeout(COPY_TIME_MAX, receive(&peers, address)))
                .buffer_unordered(COPIES_IN_FLIGHT_MAX);
            while let Some(copy) = copies.next().await {
                match copy.map_err(anyhow::Error::from).flatten() {
                    Ok(copy) if copy.is_empty() => {}
                    Ok(copy) => {
                        copy.into_iter().for_each(|(key, position)| positions.merge(key, position));
                        // Otherwise gateways would keep passing the positions of deleted consumers to each other.
                        positions.retain(streams.all().into_iter().map(|(_, stream)| stream));
                    }
                    Err(error) => tracing::debug!(
                        "copying the positions of subscribers from another gateway failed: {error:#}"
                    ),
                }
            }
            // A new gateway must not wait, because the ones that it replaces end soon.
            let _ = timeout(COPY_PAUSE, changes.changed()).await;
        }
    });
}

async fn receive(
    peers: &GatewayPeers,
    address: IpAddr,
) -> anyhow::Result<Vec<(SubscriberKey, SubscriberPosition)>> {
    let (mut connection, mut positions) = (peers.connect(address, REQUEST).await?, Vec::new());
    loop {
        match &*read_line(&mut connection).await? {
            "" => return Ok(positions),
            line => positions.push(serde_json::from_str(line)?),
        }
    }
}

pub(super) async fn send(
    positions: &SubscriberPositions,
    connection: GatewayConnection,
) -> anyhow::Result<()> {
    let mut connection = BufWriter::new(connection);
    let sending = async {
        for position in positions.all() {
            connection.write_all((serde_json::to_string(&position)? + "\n").as_bytes()).await?;
        }
        write_line(&mut connection, "").await
    };
    Ok(timeout(COPY_TIME_MAX, sending).await??)
}
