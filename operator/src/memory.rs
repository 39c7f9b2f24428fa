//! The state that the operator keeps for each stream between two reconciles. After a restart, it is
//! requested from the pods again.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use model::{Clock, JumpFilter, ShardId, ShardLoad, SystemClock, UnixMillis};
use operator_core::{PodCheck, PodReply};
use resources::Stream;

const BACKOFF_MIN: Duration = Duration::from_millis(200);
const BACKOFF_MAX: Duration = Duration::from_secs(60);
/// The pause between two checks of a stream's pods, and the one after a check that found a failure.
const CHECK_PAUSE: Duration = Duration::from_secs(20);
const RECHECK_PAUSE: Duration = Duration::from_secs(2);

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
    /// The incarnation of the pods that were checked last, and the result once there is one.
    checked: String,
    check: Option<PodCheck>,
    /// `None` while a check is in progress.
    next_check: Option<Instant>,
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

    /// Takes this time for right, so that a wrong clock at the start counts as a jump.
    pub(crate) fn trust_time(&self, time: UnixMillis, at: Instant) {
        *self.jump_filter.lock().unwrap_or_else(PoisonError::into_inner) =
            Some((JumpFilter::new(time), at));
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

    /// The result of the last check, if it was of this incarnation of the pods.
    pub(crate) fn check(&self, stream: &Stream, incarnation: &str) -> Option<PodCheck> {
        self.with(stream, |it| it.check.clone().filter(|_| it.checked == incarnation))
    }

    /// Marks the pods as being checked, or returns the time until that is due.
    pub(crate) fn begin_check(
        &self,
        stream: &Stream,
        incarnation: &str,
        now: Instant,
    ) -> Result<(), Duration> {
        self.with(stream, |remembered| {
            if remembered.checked != incarnation {
                (remembered.checked, remembered.check) = (incarnation.to_owned(), None);
            } else if remembered.next_check.is_none_or(|at| now < at) {
                return Err(remembered.next_check.map_or(CHECK_PAUSE, |at| at - now));
            }
            remembered.next_check = None;
            Ok(())
        })
    }

    pub(crate) fn end_check(
        &self,
        stream: &Stream,
        incarnation: &str,
        check: PodCheck,
        now: Instant,
    ) {
        self.with(stream, |remembered| {
            if remembered.checked == incarnation {
                let pause = if check.has_failures() { RECHECK_PAUSE } else { CHECK_PAUSE };
                (remembered.check, remembered.next_check) = (Some(check), Some(now + pause));
            }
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
    fn a_clock_that_is_ahead_of_the_api_server_has_jumped() {
        for (hours, jumped) in [(0, 0), (1000, 1000)] {
            let (memory, ahead) =
                (ReconcileMemory::default(), Duration::from_secs(hours * 3600 + 30));
            memory.trust_time(SystemClock.now().saturating_sub(ahead), Instant::now());
            assert_eq!(memory.clock_jump().as_secs() / 3600, jumped);
        }
    }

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
    fn a_check_counts_only_for_the_pods_that_it_has_asked() {
        let (memory, now) = (ReconcileMemory::default(), Instant::now());
        let stream = Stream::new("clicks", resources::StreamSpec::default());
        assert_eq!(memory.begin_check(&stream, "old", now), Ok(()));
        assert!(memory.begin_check(&stream, "old", now + CHECK_PAUSE).is_err());
        assert_eq!(memory.begin_check(&stream, "new", now), Ok(()));
        memory.end_check(&stream, "old", PodCheck::default(), now);
        assert_eq!((memory.check(&stream, "old"), memory.check(&stream, "new")), (None, None));
        memory.end_check(&stream, "new", PodCheck::default(), now);
        assert_eq!(memory.begin_check(&stream, "new", now), Err(CHECK_PAUSE));
        assert_eq!(memory.begin_check(&stream, "new", now + CHECK_PAUSE), Ok(()));
        assert_eq!(memory.check(&stream, "new"), Some(PodCheck::default()));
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
