//! The tables of a process: one task for each table that is in use.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use shard::{ShardHandle, ShardKey, Shards};
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;

use crate::error::TableError;
use crate::items::{StoredItems, TABLE_BYTES_MAX};
use crate::log::TableLog;
use crate::memory::TableBudget;
use crate::worker::{ItemEdit, PendingWrite, TableRequest, TableWorker};

/// The limit of the mailbox of a table, and of the requests that its worker has taken.
const REQUESTS_MAX: usize = 2_048;
const REQUEST_TIME_MAX: Duration = Duration::from_secs(10);
/// After this time without requests, a table gives up its copy.
const IDLE_MAX: Duration = Duration::from_secs(30);

type Mailboxes = HashMap<ShardKey, mpsc::Sender<TableRequest>>;
type ReplySender<T> = oneshot::Sender<Result<T, TableError>>;

/// Clones share the tables. The shard of a table must not expire records by their age.
#[derive(Clone)]
pub struct TableStore {
    shards: Shards,
    budget: Arc<TableBudget>,
    random: fn() -> u64,
    mailboxes: Arc<Mutex<Mailboxes>>,
}

impl TableStore {
    /// The memory is raised to what a full table needs.
    #[must_use]
    pub fn new(shards: Shards, memory_bytes: usize, random: fn() -> u64) -> TableStore {
        let budget = TableBudget::new(memory_bytes.max(2 * TABLE_BYTES_MAX));
        TableStore { shards, budget, random, mailboxes: Arc::default() }
    }

    /// Runs `read` on items that include all writes acknowledged before this call.
    ///
    /// # Errors
    /// See [`TableError`].
    pub async fn read<T: Send + 'static>(
        &self,
        table: ShardKey,
        read: impl FnOnce(&StoredItems) -> T + Send + 'static,
    ) -> Result<T, TableError> {
        let request = |reply: ReplySender<T>| {
            TableRequest::Read(Box::new(move |items| {
                if !reply.is_closed() {
                    let _ = reply.send(items.map(read));
                }
            }))
        };
        self.ask(table, request, TableError::Unavailable).await
    }

    /// Edits one item atomically and durably. `decide` gets the current value, and can run several times.
    ///
    /// # Errors
    /// See [`TableError`].
    ///
    /// # Cancel safety
    /// After dropping the future it is unknown whether the item is changed.
    pub async fn write<T: Send + Sync + 'static>(
        &self,
        table: ShardKey,
        key: Vec<u8>,
        decide: impl Fn(Option<&[u8]>) -> (ItemEdit, T) + Send + Sync + 'static,
    ) -> Result<T, TableError> {
        let request = |reply| {
            TableRequest::Write(Box::new(ClosureWrite { key, decide, result: None, reply }))
        };
        self.ask(table, request, TableError::Unknown).await
    }

    async fn ask<T>(
        &self,
        table: ShardKey,
        request: impl FnOnce(ReplySender<T>) -> TableRequest,
        no_answer: fn(String) -> TableError,
    ) -> Result<T, TableError> {
        let (reply, answer) = oneshot::channel();
        self.send(table, request(reply))?;
        let answer = timeout(REQUEST_TIME_MAX, answer).await.ok().and_then(Result::ok);
        answer.unwrap_or_else(|| {
            Err(no_answer("the storage of the table did not answer in time".to_owned()))
        })
    }

    fn send(&self, table: ShardKey, request: TableRequest) -> Result<(), TableError> {
        let mut mailboxes = self.mailboxes();
        if mailboxes.get(&table).is_none_or(mpsc::Sender::is_closed) {
            let (sender, receiver) = mpsc::channel(REQUESTS_MAX);
            tokio::spawn(self.clone().serve(table, receiver));
            mailboxes.insert(table, sender);
        }
        mailboxes[&table].try_send(request).map_err(|_| TableError::Busy)
    }

    async fn serve(self, table: ShardKey, mut mailbox: mpsc::Receiver<TableRequest>) {
        let mut worker = TableWorker::new(Arc::clone(&self.budget), self.random);
        loop {
            if worker.waiting() == 0 {
                match timeout(IDLE_MAX, mailbox.recv()).await {
                    Ok(Some(request)) => worker.add(request),
                    _ if self.remove_if_empty(table, &mailbox) => return,
                    _ => {}
                }
            }
            while worker.waiting() < REQUESTS_MAX
                && let Ok(request) = mailbox.try_recv()
            {
                worker.add(request);
            }
            let log = TableLog(self.shards.get(table).unwrap_or_else(ShardHandle::stopped));
            worker.round(&log).await;
        }
    }

    /// Senders hold the lock too, so no request arrives in between.
    fn remove_if_empty(&self, table: ShardKey, mailbox: &mpsc::Receiver<TableRequest>) -> bool {
        let mut mailboxes = self.mailboxes();
        mailbox.is_empty() && mailboxes.remove(&table).is_some()
    }

    fn mailboxes(&self) -> MutexGuard<'_, Mailboxes> {
        self.mailboxes.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

struct ClosureWrite<F, T> {
    key: Vec<u8>,
    decide: F,
    /// The result of the last decision.
    result: Option<T>,
    reply: ReplySender<T>,
}

impl<F: Fn(Option<&[u8]>) -> (ItemEdit, T) + Send + Sync, T: Send + Sync> PendingWrite
    for ClosureWrite<F, T>
{
    fn key(&self) -> &[u8] {
        &self.key
    }

    fn is_abandoned(&self) -> bool {
        self.reply.is_closed()
    }

    fn decide(&mut self, current: Option<&[u8]>) -> ItemEdit {
        let (edit, result) = (self.decide)(current);
        self.result = Some(result);
        edit
    }

    fn finish(self: Box<Self>, outcome: Result<(), TableError>) {
        let ClosureWrite { result, reply, .. } = *self;
        let _ = reply.send(outcome.map(|()| result.expect("only a decided write succeeds")));
    }
}
