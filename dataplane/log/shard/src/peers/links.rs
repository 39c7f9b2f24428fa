//! Carries the messages of replicas between pods. All groups share two connections from each pod to each other pod, so that
//! votes and heartbeats never wait behind records.
//!
//! Both ends have a memory budget. A receiver whose disk is behind stops reading. The sender's queue then fills, and drops
//! further messages. Leaders read the dropped entries from their logs later.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use peer::{Connect, Connection, Link, LinkBudget, OpenConnection, invalid_data, next_frame};
use planted::{Bug, is_planted};
use replica::{MessageKind, MessageSummary};
use shard_log::LogId;
use tokio::runtime::Handle;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use wire::Call;

use crate::replication::{Replication, Transport};

/// A message that has waited this long for memory is dropped, so that the connection notices its end while a disk hangs.
const MEMORY_WAIT_MAX: Duration = Duration::from_secs(1);
/// Heartbeats and votes wait this long to share a packet. A packet for each would take most of the time of many groups.
const LINGER: Duration = Duration::from_millis(5);

pub struct Links<F> {
    /// The name of this pod.
    from: String,
    connect: F,
    runtime: Handle,
    control_budget: Arc<LinkBudget>,
    entries_budget: Arc<LinkBudget>,
    /// Ordered, so that the links end in the same order in each simulation.
    pods: Mutex<BTreeMap<String, PodLinks>>,
}

struct PodLinks {
    control: Link,
    entries: Link,
}

impl<C: Connect, F: Fn(&str) -> C> Links<F> {
    /// The connections run on the current runtime, not on the threads of the logs. All their queues share `bytes_max`.
    ///
    /// # Panics
    /// Outside of a tokio runtime.
    pub fn new(from: String, bytes_max: usize, connect: F) -> Links<F> {
        let bytes_max = unless_planted(bytes_max);
        Links {
            from,
            connect,
            runtime: Handle::current(),
            control_budget: LinkBudget::new(bytes_max / 8),
            entries_budget: LinkBudget::new(bytes_max - bytes_max / 8),
            pods: Mutex::default(),
        }
    }

    fn pods(&self) -> MutexGuard<'_, BTreeMap<String, PodLinks>> {
        self.pods.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<C: Connect, F: Fn(&str) -> C + Send + Sync + 'static> Transport for Links<F> {
    fn send(&self, pod: &str, log: LogId, message: Vec<Bytes>) {
        let mut pods = self.pods();
        if !pods.contains_key(pod) {
            let link = |budget| Link::new((self.connect)(pod), Arc::clone(budget), &self.runtime);
            let links = PodLinks {
                control: link(&self.control_budget),
                entries: link(&self.entries_budget),
            };
            pods.insert(pod.to_owned(), links);
        }
        let summary = MessageSummary::of(&message[0]);
        let link = match summary.map(|summary| summary.kind) {
            Some(MessageKind::Append | MessageKind::Reset) => &pods[pod].entries,
            _ => &pods[pod].control,
        };
        let bytes = self.from.len() + message.iter().map(Bytes::len).sum::<usize>();
        let linger = if summary.is_some_and(|it| it.can_wait) { LINGER } else { Duration::ZERO };
        link.send(Call::Deliver { from: self.from.clone(), log: log.0, message }, bytes, linger);
    }

    fn is_congested(&self, pod: &str) -> bool {
        self.pods().get(pod).is_some_and(|links| links.entries.is_congested())
    }

    fn version(&self, pod: &str) -> Option<u16> {
        self.pods().get(pod)?.control.version()
    }
}

/// The receiving end of the links of all other pods. Clones share the memory budget.
#[derive(Clone)]
pub struct LinkServer {
    replication: Arc<Replication>,
    /// One permit for each byte of entries that are not on disk yet.
    memory: Arc<Semaphore>,
    bytes_max: usize,
}

/// A message that returns its memory to the budget when the last of its entries is dropped.
struct BudgetedMessage {
    bytes: Bytes,
    _memory: OwnedSemaphorePermit,
}

impl AsRef<[u8]> for BudgetedMessage {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl LinkServer {
    /// A message with more than `bytes_max` is handled alone.
    #[must_use]
    pub fn new(replication: Arc<Replication>, bytes_max: usize) -> LinkServer {
        let bytes_max = unless_planted(bytes_max);
        LinkServer { replication, memory: Arc::new(Semaphore::new(bytes_max)), bytes_max }
    }

    /// Serves one connection from [`Links`] until the other pod closes it. Only pods of the same set may get here: a message
    /// can replace a replica's records.
    ///
    /// # Errors
    /// The connection failed, or had another call.
    pub async fn serve(self, connection: Box<dyn Connection>) -> io::Result<()> {
        let OpenConnection { mut connection, mut buffer, .. } =
            OpenConnection::accept(connection).await?;
        while let Some(frame) = next_frame(&mut connection, &mut buffer).await? {
            let Call::Deliver { from, log, message } = frame.call().map_err(invalid_data)? else {
                return Err(invalid_data("a pod may only send the messages of its replicas"));
            };
            let [message] = message.try_into().expect("a message arrives in one part");
            if let Some(message) = self.reserve(message).await {
                self.replication.deliver(from.into(), LogId(log), message);
            }
        }
        Ok(())
    }

    async fn reserve(&self, bytes: Bytes) -> Option<Bytes> {
        if MessageSummary::of(&bytes).is_none_or(|summary| summary.kind != MessageKind::Append) {
            return Some(bytes);
        }
        let permits = u32::try_from(bytes.len().min(self.bytes_max)).expect("frames are bounded");
        let memory = Arc::clone(&self.memory).acquire_many_owned(permits);
        let memory = tokio::time::timeout(MEMORY_WAIT_MAX, memory).await.ok()?.ok()?;
        Some(Bytes::from_owner(BudgetedMessage { bytes, _memory: memory }))
    }
}

fn unless_planted(bytes_max: usize) -> usize {
    if is_planted(Bug::UnlimitedQueues) { 1 << 30 } else { bytes_max }
}
