//! Connects the replicas in this process with those in other pods.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use membership::MemberId;
use planted::{Bug, is_planted};
use shard_log::LogId;
use tokio::sync::mpsc;

/// The maximum number of messages that wait for one replica. Further messages are dropped.
pub(crate) const INBOX_MESSAGES_MAX: usize = 256;

/// The messages for one replica, each with the pod of its sender.
pub(crate) type Inbox = mpsc::Receiver<Incoming>;
type Incoming = (Arc<str>, Bytes);

/// Carries messages to [`Replication::deliver`] of other pods. It may lose, repeat and reorder them.
pub trait Transport: Send + Sync + 'static {
    /// Never waits. The first part of a message has all that precedes its entries.
    fn send(&self, pod: &str, log: LogId, message: Vec<Bytes>);

    /// True while so many entries wait for a pod that further ones may soon be dropped.
    fn is_congested(&self, pod: &str) -> bool;

    /// The version of the protocol on the last connection to a pod, if there has been one.
    fn version(&self, _pod: &str) -> Option<u16> {
        None
    }
}

pub struct Replication {
    /// The name of this pod.
    pub(crate) pod: String,
    pub(crate) transport: Box<dyn Transport>,
    random: fn() -> u64,
    #[cfg(feature = "replication")]
    pub(crate) shared: Arc<replica::Pod>,
    inboxes: Mutex<HashMap<LogId, mpsc::Sender<Incoming>>>,
}

impl Replication {
    #[cfg(feature = "replication")]
    pub fn new(
        pod: String,
        transport: impl Transport,
        pacing: replica::Pacing,
        random: fn() -> u64,
    ) -> Replication {
        let (transport, shared) =
            (Box::new(transport), Arc::new(replica::Pod::new(pacing, random)));
        Replication { pod, transport, random, shared, inboxes: Mutex::default() }
    }

    /// Sends this pod's heartbeats, on which sleeping groups rely. Never ends.
    #[cfg(feature = "replication")]
    pub async fn send_heartbeats(self: Arc<Self>, clock: Arc<dyn model::Clock>) {
        let send = |pod: &str, heartbeat| self.transport.send(pod, LogId(0), heartbeat);
        self.shared.heartbeats.run(&*clock, send).await;
    }

    /// Stops the heartbeats from vouching for the calling thread while it hangs. Never ends.
    #[cfg(feature = "replication")]
    pub(crate) async fn answer_probes(self: Arc<Self>) {
        self.shared.heartbeats.answer_probes().await;
    }

    /// Passes a message from a pod to the replica of a log, if it runs and is not far behind with its messages.
    pub fn deliver(&self, from: Arc<str>, log: LogId, message: Bytes) {
        #[cfg(feature = "replication")]
        if self.shared.heartbeats.receive(&from, &message) {
            return;
        }
        if let Some(inbox) = self.inboxes().get(&log) {
            let _ = inbox.try_send((from, message));
        }
    }

    pub(crate) fn new_member(&self) -> MemberId {
        match is_planted(Bug::ReuseMemberId) {
            true => self.pod.bytes().map(u64::from).sum(),
            false => (self.random)().max(1),
        }
    }

    pub(crate) fn open_inbox(&self, log: LogId) -> Inbox {
        let (sender, inbox) = mpsc::channel(INBOX_MESSAGES_MAX);
        self.inboxes().insert(log, sender);
        inbox
    }

    pub(crate) fn close_inbox(&self, log: LogId) {
        self.inboxes().remove(&log);
    }

    fn inboxes(&self) -> MutexGuard<'_, HashMap<LogId, mpsc::Sender<Incoming>>> {
        self.inboxes.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
