//! Deleted signaling channels: kubectl or another gateway can delete them.

use std::collections::HashSet;
use std::sync::Arc;

use aws_service::Identity;
use catalog_kube::ResourceCache;
use resource_rules::names::account_id;
use resources::SignalingChannel;
use video_api::{SignalingRooms, channel_arn};

/// Starts a background task that disconnects the clients of deleted channels.
pub(super) fn disconnect_deleted(
    channels: Arc<ResourceCache<SignalingChannel>>,
    rooms: SignalingRooms,
    region: String,
) {
    let list = move |channels: &ResourceCache<SignalingChannel>| -> HashSet<String> {
        let arn = |(namespace, channel): (String, Arc<_>)| {
            let identity = Identity::new(&region, &account_id(&namespace));
            channel_arn(&identity, &channel)
        };
        channels.all().into_iter().map(arn).collect()
    };
    let mut changes = channels.changes();
    tokio::spawn(async move {
        let mut known = list(&channels);
        while changes.changed().await.is_ok() {
            let current = list(&channels);
            // A client can connect to a new channel that this process does not know yet.
            rooms.retain(|channel| current.contains(channel) || !known.contains(channel));
            known = current;
        }
    });
}
