//! Paces the writes of collections, and merges the changes that wait.
//!
//! Each write stores a whole collection, and etcd keeps all revisions for five to ten minutes. When they fill its quota, which is
//! 2 GiB by default, it refuses writes for the whole cluster.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use aws_protocol::{ApiError, ErrorCode};
use model::quota::TokenBucket;
use model::{StreamName, UnixMillis};
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout};

const BYTES_PER_SECOND: u64 = 256 << 10;
const BURST_BYTES: u64 = 16 << 20;
/// The SDKs wait longer than this for a response.
const WAIT_MAX: Duration = Duration::from_secs(20);

/// The limit for the writes of all accounts of a gateway. They take turns.
pub struct WriteLimit {
    bucket: tokio::sync::Mutex<TokenBucket>,
    start: Instant,
}

impl Default for WriteLimit {
    fn default() -> WriteLimit {
        let bucket = TokenBucket::new(BYTES_PER_SECOND, BURST_BYTES, UnixMillis(0));
        WriteLimit { bucket: bucket.into(), start: Instant::now() }
    }
}

impl WriteLimit {
    async fn take(&self, bytes: usize) {
        let mut bucket = self.bucket.lock().await;
        let now = || UnixMillis(0).saturating_add(self.start.elapsed());
        while let Err(pause) = bucket.try_take(bytes as u64, now()) {
            sleep(pause).await;
        }
    }
}

/// Changes a value, or fails and leaves it as it was. It may be repeated with a newer version.
pub(crate) type Edit<T> = Box<dyn Fn(&mut T) -> Result<(), ApiError> + Send + Sync>;

/// The writes of one account, one at a time.
pub(crate) struct Writes<T> {
    limit: Option<Arc<WriteLimit>>,
    turn: tokio::sync::Mutex<()>,
    waiting: Mutex<Vec<WaitingEdit<T>>>,
}

struct WaitingEdit<T> {
    name: StreamName,
    edit: Edit<T>,
    done: oneshot::Sender<Result<(), ApiError>>,
}

impl<T: 'static> Writes<T> {
    pub(crate) fn new(limit: Option<Arc<WriteLimit>>) -> Writes<T> {
        Writes { limit, turn: tokio::sync::Mutex::default(), waiting: Mutex::default() }
    }

    /// Waits until a value of this size may be written. No other write of the account begins while the guard exists.
    pub(crate) async fn turn(
        &self,
        bytes: usize,
    ) -> Result<tokio::sync::MutexGuard<'_, ()>, ApiError> {
        let wait = async {
            let turn = self.turn.lock().await;
            if let Some(limit) = &self.limit {
                limit.take(bytes).await;
            }
            turn
        };
        timeout(WAIT_MAX, wait).await.map_err(|_| throttled())
    }

    /// Stores an edit together with the others that wait for the same value. `write` applies an edit, and stores the result.
    pub(crate) async fn merge<F: Future<Output = Result<(), ApiError>>>(
        &self,
        (name, bytes): (&StreamName, usize),
        edit: Edit<T>,
        write: impl FnOnce(Edit<T>) -> F,
    ) -> Result<(), ApiError> {
        let (done, mut result) = oneshot::channel();
        self.waiting().push(WaitingEdit { name: name.clone(), edit, done });
        let _turn = tokio::select! {
            biased;
            result = &mut result => return result.unwrap_or_else(|_| Err(throttled())),
            turn = self.turn(bytes) => turn?,
        };
        let merged = self.waiting().extract_if(.., |it| it.name == *name).collect::<Vec<_>>();
        let (edits, senders): (Vec<_>, Vec<_>) =
            merged.into_iter().map(|it| (it.edit, it.done)).unzip();
        let (outcomes, seen) = tokio::sync::watch::channel(Vec::new());
        let written = write(Box::new(move |value| {
            outcomes.send_replace(Vec::from_iter(edits.iter().map(|edit| edit(value))));
            outcomes.borrow().iter().cloned().reduce(Result::or).unwrap_or(Ok(()))
        }))
        .await;
        for (at, done) in senders.into_iter().enumerate() {
            let own = seen.borrow().get(at).cloned().unwrap_or(Ok(()));
            // Its caller may have gone.
            let _ = done.send(own.and(written.clone()));
        }
        result.await.unwrap_or_else(|_| Err(throttled()))
    }

    /// Without the edits whose callers have gone.
    fn waiting(&self) -> MutexGuard<'_, Vec<WaitingEdit<T>>> {
        let mut waiting = self.waiting.lock().unwrap_or_else(PoisonError::into_inner);
        waiting.retain(|it| !it.done.is_closed());
        waiting
    }
}

fn throttled() -> ApiError {
    let message =
        "Collections are being changed too often. Try again, and delete many faces in one call.";
    ApiError::new(ErrorCode::ProvisionedThroughputExceededException, message)
}

#[cfg(test)]
mod tests {
    use futures_util::future::join_all;

    use super::*;

    const FULL_BYTES: usize = 1 << 20;

    /// A value, and the number of its writes.
    #[derive(Default)]
    struct Store(Mutex<(Vec<u32>, u64)>);

    impl Store {
        /// Adds a number. 13 is refused.
        async fn add(&self, writes: &Writes<Vec<u32>>, number: u32) -> Result<(), ApiError> {
            let edit = move |all: &mut Vec<u32>| {
                (number != 13).then(|| all.push(number)).ok_or(crate::errors::invalid("13"))
            };
            let write = async |edit: Edit<Vec<u32>>| {
                sleep(Duration::from_millis(10)).await;
                let (value, count) = &mut *self.0.lock().unwrap();
                edit(value).map(|()| *count += 1)
            };
            writes.merge((&"staff".parse().unwrap(), FULL_BYTES), Box::new(edit), write).await
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_accounts_of_a_gateway_share_a_rate_of_writes() {
        let (limit, start) = (Arc::new(WriteLimit::default()), Instant::now());
        let enrol = async |_| {
            let (writes, store) = (Writes::new(Some(Arc::clone(&limit))), Store::default());
            while start.elapsed() < Duration::from_mins(10) {
                store.add(&writes, 1).await.unwrap();
            }
            store.0.into_inner().unwrap().1
        };
        assert_eq!(join_all((0..3).map(enrol)).await, [56, 56, 56]);
    }

    #[tokio::test(start_paused = true)]
    async fn waiting_changes_are_written_together_and_fail_alone() {
        let (writes, store) = (Writes::new(Some(Arc::default())), Store::default());
        let results = join_all((0..25).map(|number| store.add(&writes, number))).await;
        assert_eq!(Vec::from_iter((0..25).filter(|at| results[*at].is_err())), [13]);
        assert_eq!(*store.0.lock().unwrap(), ((0..25).filter(|it| *it != 13).collect(), 2));
    }

    #[tokio::test(start_paused = true)]
    async fn a_change_without_a_turn_is_refused_and_never_written() {
        let (writes, store) = (Writes::new(None), Store::default());
        let turn = writes.turn(0).await.unwrap();
        assert_eq!(store.add(&writes, 1).await, Err(throttled()));
        drop(turn);
        store.add(&writes, 2).await.unwrap();
        assert_eq!(*store.0.lock().unwrap(), (vec![2], 1));
    }
}
