//! The state that the connections to a video stream share in this process.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use model::{StreamUid, UnixMillis};
use shard::{AppendError, ReadError};

use crate::entry::FragmentEntry;
use crate::fragment_number::FragmentNumber;
use crate::store::{FragmentStore, Indexed};
use crate::time_blocks::TimeBlocks;

/// Producers connect again at once when their connection is closed. After a failure, they have to wait this long.
const FAILURE_PAUSE: Duration = Duration::from_secs(1);

/// The states of the video streams that were used since the start of the process.
#[derive(Debug, Default)]
pub(crate) struct StreamStates {
    states: Mutex<HashMap<StreamUid, Arc<StreamState>>>,
}

impl StreamStates {
    pub(crate) fn get(&self, stream: StreamUid) -> Arc<StreamState> {
        let mut states = self.states.lock().unwrap_or_else(PoisonError::into_inner);
        let new = || StreamState {
            time_blocks: Arc::default(),
            last_millis: Mutex::default(),
            last: tokio::sync::Mutex::default(),
            failed_ms: AtomicU64::default(),
        };
        Arc::clone(states.entry(stream).or_insert_with(|| Arc::new(new())))
    }

    /// Removes the state of a deleted stream.
    pub(crate) fn remove(&self, stream: StreamUid) {
        self.states.lock().unwrap_or_else(PoisonError::into_inner).remove(&stream);
    }
}

#[derive(Debug)]
pub(crate) struct StreamState {
    pub(crate) time_blocks: Arc<Mutex<TimeBlocks>>,
    /// The time in the latest fragment number.
    last_millis: Mutex<u64>,
    /// The last entry, once it was read. The lock makes sure that entries are in the order of their `breaks`.
    last: tokio::sync::Mutex<Option<Option<Indexed>>>,
    /// When storing a fragment failed, in milliseconds since 1970.
    failed_ms: AtomicU64,
}

/// Why a fragment was not stored.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CompleteError {
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error(transparent)]
    Append(#[from] AppendError),
}

impl StreamState {
    /// A number for a fragment that begins now. It is larger than all earlier ones.
    pub(crate) fn next_number(
        &self,
        now: UnixMillis,
        random: u64,
        stream: StreamUid,
    ) -> FragmentNumber {
        let mut last = self.last_millis.lock().unwrap_or_else(PoisonError::into_inner);
        *last = now.0.max(*last + 1);
        FragmentNumber::new(*last, random, stream)
    }

    /// Records that a fragment could not be stored.
    pub(crate) fn record_failure(&self, now: UnixMillis) {
        self.failed_ms.store(now.0, Ordering::Relaxed);
    }

    /// The time that a new connection must wait.
    pub(crate) fn pause(&self, now: UnixMillis) -> Duration {
        let failed = UnixMillis(self.failed_ms.load(Ordering::Relaxed));
        FAILURE_PAUSE.saturating_sub(now.since(failed))
    }

    /// Stores the entry of a complete fragment.
    pub(crate) async fn complete(
        &self,
        store: &FragmentStore,
        mut entry: FragmentEntry,
    ) -> Result<(), CompleteError> {
        let mut last = self.last.lock().await;
        let before = match last.take() {
            Some(before) => before,
            None => store.newest().await?,
        };
        let offset = match &before {
            Some(before) => before.offset.advance(1),
            None => store.index.end_offset().await?,
        };
        if !before.is_some_and(|before| entry.follow(&before.entry)) {
            entry.initialization = offset.0;
        }
        // After a failure, the last entry is read again: it is unknown whether this one was stored.
        let offset = store.append_entry(&entry).await?;
        *last = Some(Some(Indexed { offset, entry }));
        Ok(())
    }
}
