//! The state that the operator keeps for each stream between two reconciles. After a restart, it is
//! requested from the pods again.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use model::{Clock, JumpFilter, ShardId, ShardLoad, SystemClock};
use operator_core::PodReply;
use resources::Stream;

const BACKOFF_MIN: Duration = Duration::from_millis(200);
const BACKOFF_MAX: Duration = Duration::from_secs(60);

/// By the streams' uids.
#[derive(Debug, Default)]
pub(crate) struct ReconcileMemory {
    streams: Mutex<HashMap<String, Remembered>>,
    /// With the time of its first use.
    jump_filter: Mutex<Option<(JumpFilter, Instant)>>,
}

#[derive(Debug, Default)]
struct Remembered {
    /// The stream as the operator last wrote it. The copy from the watch is older for a moment.
    written: Option<Stream>,
    /// The pods' replies to the last requests.
    replies: BTreeMap<ShardId, PodReply>,
    is_requesting: bool,
    failures: u32,
    /// The revision of the pods for which `io_uring_refused` is known.
    checked_revision: Option<String>,
    io_uring_refused: Vec<String>,
    /// The loads of the shards, and the time of the last request for them.
    loads: BTreeMap<ShardId, ShardLoad>,
    loads_requested: Option<Instant>,
}

impl ReconcileMemory {
    fn lock(&self) -> MutexGuard<'_, HashMap<String, Remembered>> {
        self.streams.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn with<T>(&self, stream: &Stream, act: impl FnOnce(&mut Remembered) -> T) -> T {
        let uid = stream.metadata.uid.clone().unwrap_or_default();
        act(self.lock().entry(uid).or_default())
    }

    /// How far the clock has jumped ahead of the time by which closed shards expire.
    pub(crate) fn clock_jump(&self) -> Duration {
        let mut filter = self.jump_filter.lock().unwrap_or_else(PoisonError::into_inner);
        let wall = SystemClock.now();
        let (filter, started) = filter.get_or_insert((JumpFilter::new(wall), Instant::now()));
        wall.since(filter.filter(wall, started.elapsed()))
    }

    pub(crate) fn forget(&self, uid: &str) {
        self.lock().remove(uid);
    }

    /// Stores the stream that the API server returned for a write.
    pub(crate) fn written(&self, stream: Stream) {
        self.with(&stream.clone(), |remembered| remembered.written = Some(stream));
    }

    /// The newer one of the watch's copy and the stream that was last written.
    pub(crate) fn newest(&self, cached: &Stream) -> Stream {
        self.with(cached, |remembered| match &remembered.written {
            Some(written) if version(cached) < version(written) => written.clone(),
            _ => {
                remembered.written = None;
                cached.clone()
            }
        })
    }

    pub(crate) fn replies(&self, stream: &Stream) -> BTreeMap<ShardId, PodReply> {
        self.with(stream, |remembered| remembered.replies.clone())
    }

    pub(crate) fn clear_answers(&self, stream: &Stream) {
        self.with(stream, |remembered| remembered.replies.clear());
    }

    /// Marks the stream's pods as having requests in progress. Returns false when they are already.
    pub(crate) fn begin_requests(&self, stream: &Stream) -> bool {
        self.with(stream, |remembered| !std::mem::replace(&mut remembered.is_requesting, true))
    }

    pub(crate) fn end_requests(&self, stream: &Stream, replies: BTreeMap<ShardId, PodReply>) {
        self.with(stream, |remembered| {
            remembered.is_requesting = false;
            remembered.replies = replies;
        });
    }

    pub(crate) fn io_uring_refused(&self, stream: &Stream) -> Vec<String> {
        self.with(stream, |remembered| remembered.io_uring_refused.clone())
    }

    /// Marks pods of this revision as being checked for io_uring. Returns false when they have been
    /// already.
    pub(crate) fn begin_io_uring_check(&self, stream: &Stream, revision: &str) -> bool {
        self.with(stream, |remembered| {
            let is_new = remembered.checked_revision.as_deref() != Some(revision);
            remembered.checked_revision = Some(revision.to_owned());
            is_new
        })
    }

    /// Stores the result of the check. `None` repeats it.
    pub(crate) fn end_io_uring_check(&self, stream: &Stream, refused: Option<Vec<String>>) {
        self.with(stream, |remembered| match refused {
            Some(refused) => remembered.io_uring_refused = refused,
            None => remembered.checked_revision = None,
        });
    }

    pub(crate) fn loads(&self, stream: &Stream) -> BTreeMap<ShardId, ShardLoad> {
        self.with(stream, |remembered| remembered.loads.clone())
    }

    /// Marks the load as being requested. Returns false when the last request was less than `every` ago.
    pub(crate) fn begin_load_request(
        &self,
        stream: &Stream,
        every: Duration,
        now: Instant,
    ) -> bool {
        self.with(stream, |remembered| {
            let is_due =
                remembered.loads_requested.is_none_or(|at| every <= now.duration_since(at));
            if is_due {
                remembered.loads_requested = Some(now);
            }
            is_due
        })
    }

    pub(crate) fn end_load_request(&self, stream: &Stream, loads: BTreeMap<ShardId, ShardLoad>) {
        self.with(stream, |remembered| remembered.loads = loads);
    }

    pub(crate) fn succeeded(&self, stream: &Stream) {
        self.with(stream, |remembered| remembered.failures = 0);
    }

    /// Counts a failure and returns the pause before the next attempt.
    pub(crate) fn failed(&self, stream: &Stream) -> Duration {
        self.with(stream, |remembered| {
            let pause = backoff(remembered.failures);
            remembered.failures = remembered.failures.saturating_add(1);
            pause
        })
    }
}

/// Resource versions increase. `None`, the lowest, when it is not a number.
fn version(stream: &Stream) -> Option<u64> {
    stream.metadata.resource_version.as_deref()?.parse().ok()
}

fn backoff(failures: u32) -> Duration {
    BACKOFF_MIN.saturating_mul(1 << failures.min(16)).min(BACKOFF_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newer_of_cached_and_written_stream_is_returned() {
        let stream = |version: &str| {
            let mut stream = Stream::new("clicks", resources::StreamSpec::default());
            stream.metadata.uid = Some("uid-1".into());
            stream.metadata.resource_version = Some(version.into());
            stream
        };
        let memory = ReconcileMemory::default();
        let check = |cached: &str, want: &str| {
            let newest = memory.newest(&stream(cached)).metadata.resource_version;
            assert_eq!(newest.as_deref(), Some(want), "{cached}");
        };
        check("7", "7");
        memory.written(stream("10"));
        check("9", "10");
        check("11", "11");
        // The written stream was dropped when the cached one was newer.
        check("9", "9");
    }

    #[test]
    fn the_load_is_requested_once_in_each_interval() {
        let memory = ReconcileMemory::default();
        let stream = Stream::new("clicks", resources::StreamSpec::default());
        let (every, start) = (Duration::from_secs(15), Instant::now());
        let begins = [0, 14, 15, 29, 30];
        let begins = begins
            .map(|at| memory.begin_load_request(&stream, every, start + Duration::from_secs(at)));
        assert_eq!(begins, [true, false, true, false, true]);
    }

    #[test]
    fn requests_do_not_overlap_and_the_pause_after_failures_grows() {
        let memory = ReconcileMemory::default();
        let stream = Stream::new("clicks", resources::StreamSpec::default());
        assert!(memory.begin_requests(&stream));
        assert!(!memory.begin_requests(&stream));
        memory.end_requests(&stream, [(ShardId(0), PodReply::Opened)].into());
        assert_eq!(memory.replies(&stream).len(), 1);
        assert!(memory.begin_requests(&stream));
        assert_eq!(memory.failed(&stream), Duration::from_millis(200));
        assert_eq!(memory.failed(&stream), Duration::from_millis(400));
        memory.succeeded(&stream);
        assert_eq!(memory.failed(&stream), Duration::from_millis(200));
        assert_eq!(backoff(u32::MAX), BACKOFF_MAX);
    }
}
