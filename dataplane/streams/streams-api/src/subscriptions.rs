//! Ensures that a consumer has at most one subscription to a shard.
//!
//! A new subscription replaces an existing one, but only if that is at least five seconds old. Otherwise two clients of
//! the same consumer could replace each other's subscriptions endlessly.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use model::limits::SUBSCRIPTION_EXCLUSIVE;
use model::{ConsumerName, ShardId, StreamUid};
use tokio::sync::{oneshot, watch};
use tokio::time::Instant;

/// The consumer and the shard of a subscription.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct SubscriptionKey {
    pub(crate) stream: StreamUid,
    pub(crate) consumer: ConsumerName,
    pub(crate) shard: ShardId,
}

/// The active subscriptions. Clones share them.
#[derive(Clone)]
pub(crate) struct Subscriptions {
    slots: Arc<Mutex<Slots>>,
    stopping: watch::Sender<bool>,
}

#[derive(Default)]
struct Slots {
    by_key: HashMap<SubscriptionKey, Slot>,
    next_id: u64,
}

struct Slot {
    id: u64,
    started: Instant,
    /// Dropped to end the subscription.
    _hold: oneshot::Sender<()>,
}

/// The registration of an active subscription, until it is dropped or replaced.
pub(crate) struct Registration {
    key: SubscriptionKey,
    id: u64,
    slots: Arc<Mutex<Slots>>,
    replaced: oneshot::Receiver<()>,
    stopping: watch::Receiver<bool>,
}

/// Why a subscription must end early.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EndReason {
    Replaced,
    Stopping,
}

/// The consumer has another subscription to the shard that is less than five seconds old.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct InUse;

impl Subscriptions {
    pub(crate) fn new() -> Subscriptions {
        Subscriptions { slots: Arc::default(), stopping: watch::Sender::new(false) }
    }

    /// Starts a subscription, and ends an existing one with the same key.
    pub(crate) fn start(&self, key: SubscriptionKey) -> Result<Registration, InUse> {
        let now = Instant::now();
        let mut slots = lock(&self.slots);
        let earlier = slots.by_key.get(&key);
        if earlier.is_some_and(|earlier| now < earlier.started + SUBSCRIPTION_EXCLUSIVE) {
            return Err(InUse);
        }
        let id = slots.next_id;
        slots.next_id += 1;
        let (hold, replaced) = oneshot::channel();
        slots.by_key.insert(key.clone(), Slot { id, started: now, _hold: hold });
        let stopping = self.stopping.subscribe();
        Ok(Registration { key, id, slots: Arc::clone(&self.slots), replaced, stopping })
    }

    /// Ends all current and future subscriptions. Clients subscribe again, to another gateway or after the restart.
    pub(crate) fn stop(&self) {
        self.stopping.send_replace(true);
    }
}

impl Registration {
    /// Waits until the subscription must end.
    ///
    /// # Cancel safety
    /// Can be called again until it has returned.
    pub(crate) async fn end_reason(&mut self) -> EndReason {
        tokio::select! {
            _ = &mut self.replaced => EndReason::Replaced,
            _ = self.stopping.wait_for(|stopping| *stopping) => EndReason::Stopping,
        }
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        let mut slots = lock(&self.slots);
        if slots.by_key.get(&self.key).is_some_and(|slot| slot.id == self.id) {
            slots.by_key.remove(&self.key);
        }
    }
}

fn lock(slots: &Mutex<Slots>) -> MutexGuard<'_, Slots> {
    slots.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn key(shard: u32) -> SubscriptionKey {
        let consumer = "fraud".parse().unwrap();
        SubscriptionKey { stream: StreamUid(1), consumer, shard: ShardId(shard) }
    }

    #[tokio::test(start_paused = true)]
    async fn a_subscription_can_be_replaced_after_five_seconds() {
        let subscriptions = Subscriptions::new();
        let mut first = subscriptions.start(key(0)).unwrap();
        assert!(subscriptions.start(key(1)).is_ok());
        tokio::time::advance(Duration::from_millis(4_999)).await;
        assert_eq!(subscriptions.start(key(0)).err(), Some(InUse));
        tokio::time::advance(Duration::from_millis(1)).await;
        let second = subscriptions.start(key(0)).unwrap();
        assert_eq!(first.end_reason().await, EndReason::Replaced);
        // Dropping the first registration does not end the second one.
        drop(first);
        assert!(subscriptions.start(key(0)).is_err());
        drop(second);
        assert!(subscriptions.start(key(0)).is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn stopping_ends_current_and_future_subscriptions() {
        let subscriptions = Subscriptions::new();
        let mut before = subscriptions.start(key(0)).unwrap();
        subscriptions.stop();
        assert_eq!(before.end_reason().await, EndReason::Stopping);
        let mut after = subscriptions.start(key(1)).unwrap();
        assert_eq!(after.end_reason().await, EndReason::Stopping);
    }
}
