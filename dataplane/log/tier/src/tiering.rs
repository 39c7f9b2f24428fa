//! What the shards of a process share for tiered storage.

use std::panic::resume_unwind;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use tokio::runtime::Handle;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::JoinHandle;

use crate::cache::Cache;
use crate::metrics::Metrics;

#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// The size of a shard's new records that starts an upload, before compression.
    pub backlog_bytes: u64,
    /// The size at which an object is full.
    pub object_bytes: usize,
    /// The memory for all objects that are being built or sent.
    pub upload_bytes: usize,
    /// The memory for downloaded pages, indexes and bundles.
    pub cache_bytes: u64,
    /// A request reads the bundles that begin within one range of this size.
    pub chunk_bytes: u64,
    /// The objects of a new page.
    pub page_objects_min: usize,
    /// This number of equal pages is merged, up to `page_objects_max`.
    pub merged_pages: usize,
    pub page_objects_max: u32,
}

impl Limits {
    pub const STANDARD: Limits = Limits {
        backlog_bytes: 64 << 20,
        object_bytes: 16 << 20,
        upload_bytes: 64 << 20,
        cache_bytes: 32 << 20,
        chunk_bytes: 1 << 20,
        page_objects_min: 16,
        merged_pages: 8,
        page_objects_max: 65_536,
    };

    /// The standard limits, scaled to a memory budget.
    #[must_use]
    pub fn within(memory_bytes: usize) -> Limits {
        let upload_bytes = memory_bytes / 3 * 2;
        Limits {
            object_bytes: Limits::STANDARD.object_bytes.min(upload_bytes / 2),
            upload_bytes,
            cache_bytes: (memory_bytes - upload_bytes) as u64,
            ..Limits::STANDARD
        }
    }
}

pub struct Tiering {
    pub limits: Limits,
    pub metrics: Metrics,
    runtime: Handle,
    pub(crate) cache: Cache,
    /// One permit for each KiB.
    upload_memory: Arc<Semaphore>,
}

impl Tiering {
    /// Requests and compression run on the current runtime, so that they delay no commit on a log thread.
    ///
    /// # Panics
    /// When called outside of a tokio runtime.
    #[must_use]
    pub fn new(limits: Limits, metrics: Metrics) -> Arc<Tiering> {
        Arc::new(Tiering {
            limits,
            metrics,
            runtime: Handle::current(),
            cache: Cache::new(limits.cache_bytes),
            upload_memory: Arc::new(Semaphore::new(limits.upload_bytes / 1024)),
        })
    }

    /// Starts work on the runtime. Dropping the result cancels the work.
    pub fn spawn<T: Send + 'static>(
        &self,
        work: impl Future<Output = T> + Send + 'static,
    ) -> impl Future<Output = T> + Send + Unpin + 'static {
        Task(self.runtime.spawn(work))
    }

    pub(crate) async fn reserve_upload_memory(&self, bytes: usize) -> OwnedSemaphorePermit {
        let kib = u32::try_from(bytes.min(self.limits.upload_bytes) / 1024).unwrap_or(u32::MAX);
        let memory = Arc::clone(&self.upload_memory).acquire_many_owned(kib.max(1));
        memory.await.expect("the budget is never closed")
    }
}

struct Task<T>(JoinHandle<T>);

impl<T> Future for Task<T> {
    type Output = T;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<T> {
        match ready!(Pin::new(&mut self.0).poll(context)).map_err(|it| it.try_into_panic()) {
            Ok(output) => Poll::Ready(output),
            Err(Ok(panic)) => resume_unwind(panic),
            // The runtime has stopped, so the process is ending.
            Err(Err(_)) => Poll::Pending,
        }
    }
}

impl<T> Drop for Task<T> {
    fn drop(&mut self) {
        self.0.abort();
    }
}
