//! Carries the messages of replicas between pods. All groups share two connections from each pod to each other pod, so that
//! votes and heartbeats never wait behind records.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use peer::{Connect, Connection, Link, OpenConnection, invalid_data, next_frame};
use replica::{MessageKind, MessageSummary};
use shard_log::LogId;
use tokio::runtime::Handle;
use wire::Call;

use crate::replication::{Replication, Transport};

/// The heartbeats of 10,000 groups for several ticks.
const CONTROL_BYTES_MAX: usize = 8 << 20;
/// Several of the largest entries.
const ENTRIES_BYTES_MAX: usize = 64 << 20;
/// Heartbeats and votes wait this long to share a packet. A packet for each would take most of the time of many groups.
const LINGER: Duration = Duration::from_millis(5);

pub struct Links<F> {
    /// The name of this pod.
    from: String,
    connect: F,
    runtime: Handle,
    /// Ordered, so that the links end in the same order in each simulation.
    pods: Mutex<BTreeMap<String, PodLinks>>,
}

struct PodLinks {
    control: Link,
    entries: Link,
}

impl<C: Connect, F: Fn(&str) -> C> Links<F> {
    /// The connections run on the current runtime, not on the threads of the logs.
    ///
    /// # Panics
    /// Outside of a tokio runtime.
    pub fn new(from: String, connect: F) -> Links<F> {
        Links { from, connect, runtime: Handle::current(), pods: Mutex::default() }
    }
}

impl<C: Connect, F: Fn(&str) -> C + Send + Sync + 'static> Transport for Links<F> {
    fn send(&self, pod: &str, log: LogId, message: Vec<Bytes>) {
        let mut pods = self.pods.lock().unwrap_or_else(PoisonError::into_inner);
        if !pods.contains_key(pod) {
            let link = |bytes_max| Link::new((self.connect)(pod), bytes_max, &self.runtime);
            let links =
                PodLinks { control: link(CONTROL_BYTES_MAX), entries: link(ENTRIES_BYTES_MAX) };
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
}

/// Serves one connection from [`Links`] until the other pod closes it. Only pods of the same set may get here: a message
/// can replace a replica's records.
///
/// # Errors
/// The connection failed, or had another call.
pub async fn serve_replicas(
    replication: Arc<Replication>,
    connection: Box<dyn Connection>,
) -> io::Result<()> {
    let OpenConnection { mut connection, mut buffer, .. } =
        OpenConnection::accept(connection).await?;
    while let Some(frame) = next_frame(&mut connection, &mut buffer).await? {
        let Call::Deliver { from, log, message } = frame.call().map_err(invalid_data)? else {
            return Err(invalid_data("a pod may only send the messages of its replicas"));
        };
        let [message] = message.try_into().expect("a message arrives in one part");
        replication.deliver(from.into(), LogId(log), message);
    }
    Ok(())
}
