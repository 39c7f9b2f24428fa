//! Keeps the read-ahead of a shard between two reads, within the memory budget for reads.
//!
//! A shard has one read-ahead. If several consumers read its old records in turns, none of them continues it, and the
//! disk reads only what they request.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use shard_log::{READ_AHEAD_BYTES_MAX, ReadAhead};
use storage::Storage;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::JoinHandle;

/// A consumer that catches up reads again within this time.
const KEEP_MAX: Duration = Duration::from_secs(2);
/// The part of the budget that must stay free, so that no read has to wait for a read-ahead to expire.
const FREE_BYTES_MIN: usize = 16 << 20;

pub(crate) struct ReadAheadSlot<S: Storage>(Rc<RefCell<Option<KeptReadAhead<S>>>>);

struct KeptReadAhead<S: Storage> {
    ahead: ReadAhead<S>,
    expiry: JoinHandle<()>,
    memory: OwnedSemaphorePermit,
}

impl<S: Storage> ReadAheadSlot<S> {
    pub(crate) fn new() -> Self {
        ReadAheadSlot(Rc::default())
    }

    /// Returns the read-ahead with its part of the budget.
    pub(crate) fn take(&self) -> Option<(ReadAhead<S>, OwnedSemaphorePermit)> {
        let kept = self.0.take()?;
        kept.expiry.abort();
        Some((kept.ahead, kept.memory))
    }

    /// Keeps `ahead` for a short time if the budget, whose permits are KiB, has room for it.
    pub(crate) fn keep(&self, ahead: ReadAhead<S>, memory: Arc<Semaphore>) {
        const KIB: u32 = (READ_AHEAD_BYTES_MAX / 1024) as u32;
        drop(self.take());
        if memory.available_permits() < KIB as usize + FREE_BYTES_MIN / 1024 {
            return;
        }
        let Ok(memory) = memory.try_acquire_many_owned(KIB) else { return };
        let slot = Rc::clone(&self.0);
        let expiry = tokio::task::spawn_local(async move {
            tokio::time::sleep(KEEP_MAX).await;
            slot.take();
        });
        self.0.replace(Some(KeptReadAhead { ahead, expiry, memory }));
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use model::{Offset, UnixMillis};
    use shard_log::{Entry, EntryKind, LogId, OpenMode, Options, ReadRequest, RecordBuffer};
    use storage::sim::{Sim, SimStorage};

    use super::*;

    async fn read_ahead() -> ReadAhead<SimStorage> {
        let options = Options {
            segment_bytes_min: 4 << 20,
            segment_bytes_max: 4 << 20,
            tail_bytes_max: 0,
            ..Options::standard()
        };
        let log = shard_log::open(
            Sim::new(1).storage(),
            Path::new("/log"),
            OpenMode::Create(LogId(1)),
            options,
        );
        let mut log = log.await.unwrap();
        let entries = (0..4).map(|_| {
            let mut records = RecordBuffer::default();
            records.push("", &vec![7; 600 << 10]);
            Entry {
                kind: EntryKind::Records(1),
                term: 1,
                timestamp: UnixMillis(1),
                payload: records.into(),
            }
        });
        log.writer.append_durable(entries, &mut Vec::new()).await.unwrap();
        let request =
            ReadRequest { from: Offset(0), end: Offset(4), bytes_max: usize::MAX, records_max: 2 };
        let mut ahead = None;
        log.reader.read_sequentially(&request, &mut ahead).await.unwrap();
        ahead.expect("the read was large")
    }

    #[tokio::test(start_paused = true)]
    async fn a_read_ahead_uses_only_spare_memory_and_expires() {
        let test = async {
            let kib = (FREE_BYTES_MIN + READ_AHEAD_BYTES_MAX) / 1024;
            let memory = Arc::new(Semaphore::new(kib));
            let (first, second) = (ReadAheadSlot::new(), ReadAheadSlot::new());
            first.keep(read_ahead().await, Arc::clone(&memory));
            second.keep(read_ahead().await, Arc::clone(&memory));
            assert_eq!(memory.available_permits(), FREE_BYTES_MIN / 1024);
            assert!(second.take().is_none());
            tokio::time::sleep(KEEP_MAX * 2).await;
            assert_eq!(memory.available_permits(), kib);
            assert!(first.take().is_none());
        };
        tokio::task::LocalSet::new().run_until(test).await;
    }
}
