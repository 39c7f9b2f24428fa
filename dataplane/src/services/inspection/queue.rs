//! Limits the calls of an operation that takes much memory or time, over all accounts of a process.

use std::time::Duration;

use aws_protocol::{ApiError, ErrorCode};
use aws_service::internal;
use tokio::sync::{Semaphore, SemaphorePermit};

const WAIT_MAX: Duration = Duration::from_secs(10);

/// Few calls may wait, because each holds memory for its response, which the reads of consumers need too.
pub(super) struct WorkQueue {
    places: Semaphore,
    threads: Semaphore,
}

/// The place of a call in a queue.
pub(super) struct Admitted {
    queue: &'static WorkQueue,
    _place: SemaphorePermit<'static>,
}

impl WorkQueue {
    pub(super) const fn new(places: usize, threads: usize) -> WorkQueue {
        WorkQueue { places: Semaphore::const_new(places), threads: Semaphore::const_new(threads) }
    }

    pub(super) fn admit(&'static self) -> Result<Admitted, ApiError> {
        Ok(Admitted { queue: self, _place: self.places.try_acquire().map_err(|_| busy())? })
    }
}

impl Admitted {
    /// Runs blocking work. The work keeps its thread from others until it ends, also if the client has left.
    pub(super) async fn run<T: Send + 'static>(
        self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, ApiError> {
        let thread = tokio::time::timeout(WAIT_MAX, self.queue.threads.acquire()).await;
        let thread = thread.map_err(|_| busy())?;
        let running = tokio::task::spawn_blocking(move || {
            let _thread = thread;
            work()
        });
        running.await.map_err(|error| internal(&error))
    }
}

fn busy() -> ApiError {
    let what = "The server has too many calls of this operation; try again.";
    ApiError::new(ErrorCode::LimitExceededException, what)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_full_queue_refuses_calls_until_one_has_ended() {
        static QUEUE: WorkQueue = WorkQueue::new(2, 1);
        let (first, _second) = (QUEUE.admit().unwrap(), QUEUE.admit().unwrap());
        assert!(QUEUE.admit().is_err());
        assert_eq!(first.run(|| 7).await.unwrap(), 7);
        assert!(QUEUE.admit().is_ok());
    }
}
