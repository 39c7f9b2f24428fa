//! Serves the appends of a connection. A request can have one for each of 500 shards, so they share the connection's task.

use std::sync::Arc;

use futures_util::{StreamExt, stream};
use shard_log::RecordBuffer;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::task::unconstrained;
use wire::{Deduplication, Refusal, Reply};

use super::Replies;
use crate::handle::{Appended, PendingAppend, ShardHandle};
use crate::peers::convert;

/// The maximum number of appends of one connection whose reply is not queued yet.
const APPENDS_MAX: usize = 8_192;

pub(super) struct Appends {
    slots: Arc<Semaphore>,
    unanswered: mpsc::Sender<Unanswered>,
}

struct Unanswered {
    id: u64,
    append: Result<PendingAppend, Refusal>,
    memory: OwnedSemaphorePermit,
    _slot: OwnedSemaphorePermit,
}

impl Appends {
    /// Also returns the future that replies to them.
    pub(super) fn new(replies: Replies) -> (Appends, impl Future<Output = ()>) {
        let (unanswered, mut received) = mpsc::channel::<Unanswered>(APPENDS_MAX);
        let answer_all = async move {
            let all = stream::poll_fn(|context| received.poll_recv(context));
            all.for_each_concurrent(None, |it| it.answer(&replies)).await;
        };
        // Once the task's budget is used up, each further append would be polled in vain. The slots bound this work.
        (
            Appends { slots: Arc::new(Semaphore::new(APPENDS_MAX)), unanswered },
            unconstrained(answer_all),
        )
    }

    /// Waits for a slot, and begins the append.
    pub(super) async fn add(
        &self,
        id: u64,
        memory: OwnedSemaphorePermit,
        begin: impl FnOnce() -> Result<PendingAppend, Refusal>,
    ) {
        let slot = Arc::clone(&self.slots).acquire_owned().await.expect("never closed");
        // There is room for each slot.
        let _ = self.unanswered.try_send(Unanswered { id, append: begin(), memory, _slot: slot });
    }
}

impl Unanswered {
    async fn answer(self, replies: &Replies) {
        let Unanswered { id, append, memory, _slot } = self;
        let result = match append {
            Ok(append) => append.result().await.map_err(convert::refusal_of_append),
            Err(refusal) => Err(refusal),
        };
        // A caller that reads no replies must not hold the memory of all connections.
        drop(memory);
        let appended = |Appended { first, timestamp }| Reply::Appended { first, timestamp };
        replies.send(id, result.map_or_else(Reply::Refused, appended), None).await;
    }
}

pub(super) fn begin(
    shard: Option<ShardHandle>,
    record_count: u32,
    encoded: &[u8],
    deduplication: Option<Deduplication>,
) -> Result<PendingAppend, Refusal> {
    let shard = shard.ok_or(Refusal::NotHere)?;
    let records = match (record_count, &deduplication) {
        (0, Some(_)) => Some(RecordBuffer::default()),
        _ => RecordBuffer::from_encoded(encoded, record_count),
    };
    let records = records.ok_or_else(|| Refusal::Failed("the records do not parse".into()))?;
    Ok(shard.send_append(records, deduplication))
}
