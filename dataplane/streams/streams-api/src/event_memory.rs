//! Limits the memory of unsent events of all subscriptions.
//!
//! A client that does not read its socket occupies the memory of its current event. This is harmless while memory is
//! free, because a consumer can need minutes to process a batch. When no memory is left, the server disconnects the
//! client that has read nothing for the longest time. That client can subscribe again.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};
use tokio::time::Instant;

/// The time that a subscription waits for memory before the server disconnects another client.
const WAIT_MAX: Duration = Duration::from_secs(2);
/// Clients that have read within this time are not disconnected.
const UNREAD_MIN: Duration = Duration::from_secs(10);

/// The memory for events. Clones share it.
#[derive(Clone)]
pub(crate) struct EventMemory {
    /// Each permit is one KiB.
    permits: Arc<Semaphore>,
    clients: Arc<Mutex<Clients>>,
}

#[derive(Default)]
struct Clients {
    by_id: HashMap<u64, Client>,
    next_id: u64,
}

struct Client {
    /// The time since which the client has an unread event.
    unread_since: Option<Instant>,
    disconnect: Option<oneshot::Sender<()>>,
}

/// A subscribed client. Dropping it removes the client.
pub(crate) struct SubscribedClient {
    id: u64,
    memory: EventMemory,
}

impl EventMemory {
    pub(crate) fn new(kib: usize) -> EventMemory {
        EventMemory { permits: Arc::new(Semaphore::new(kib)), clients: Arc::default() }
    }

    fn clients(&self) -> MutexGuard<'_, Clients> {
        self.clients.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds a client. The receiver completes when the client must be disconnected.
    pub(crate) fn add_client(&self) -> (SubscribedClient, oneshot::Receiver<()>) {
        let (disconnect, disconnected) = oneshot::channel();
        let mut clients = self.clients();
        let id = clients.next_id;
        clients.next_id += 1;
        clients.by_id.insert(id, Client { unread_since: None, disconnect: Some(disconnect) });
        (SubscribedClient { id, memory: self.clone() }, disconnected)
    }

    /// Waits for memory. Whenever that takes too long, it disconnects a client to free some.
    pub(crate) async fn acquire(&self, kib: u32) -> OwnedSemaphorePermit {
        let mut acquired = std::pin::pin!(Arc::clone(&self.permits).acquire_many_owned(kib));
        loop {
            match tokio::time::timeout(WAIT_MAX, &mut acquired).await {
                Ok(permit) => return permit.expect("the budget is never closed"),
                Err(_) => self.disconnect_idle(),
            }
        }
    }

    fn disconnect_idle(&self) {
        let now = Instant::now();
        let mut clients = self.clients();
        let waits_for_long = |client: &&mut Client| {
            let is_idle = client.unread_since.is_some_and(|since| UNREAD_MIN <= now - since);
            is_idle && client.disconnect.is_some()
        };
        let idle = clients.by_id.values_mut().filter(waits_for_long);
        let longest = idle.min_by_key(|client| client.unread_since);
        if let Some(disconnect) = longest.and_then(|client| client.disconnect.take()) {
            tracing::warn!(
                "subscriber disconnected: it does not read its events, and other subscribers need the memory"
            );
            let _ = disconnect.send(());
        }
    }
}

impl SubscribedClient {
    /// Records that the client has an unread event.
    pub(crate) fn sent(&self) {
        self.set(Some(Instant::now()));
    }

    /// Records that the client, or its socket, has read the last event. The server requests the next event only then.
    pub(crate) fn read(&self) {
        self.set(None);
    }

    fn set(&self, unread_since: Option<Instant>) {
        if let Some(client) = self.memory.clients().by_id.get_mut(&self.id) {
            client.unread_since = unread_since;
        }
    }
}

impl Drop for SubscribedClient {
    fn drop(&mut self) {
        self.memory.clients().by_id.remove(&self.id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn clients_that_do_not_read_are_disconnected_for_others() {
        let memory = EventMemory::new(2);
        let (reader, mut reader_disconnected) = memory.add_client();
        let (idle, idle_disconnected) = memory.add_client();
        let reader_memory = memory.acquire(1).await;
        let idle_memory = memory.acquire(1).await;
        idle.sent();
        let started = Instant::now();
        let disconnect = tokio::spawn(async move {
            idle_disconnected.await.unwrap();
            drop(idle_memory);
        });
        reader.read();
        let third = memory.acquire(1).await;
        assert!(UNREAD_MIN <= started.elapsed());
        disconnect.await.unwrap();
        // All remaining clients read their events, so the next request for memory waits.
        let waiting = tokio::time::timeout(Duration::from_secs(60), memory.acquire(2));
        assert!(waiting.await.is_err());
        assert!(reader_disconnected.try_recv().is_err());
        drop((reader_memory, third, idle));
    }
}
