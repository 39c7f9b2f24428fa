//! One heartbeat between two pods stands in for the heartbeats of all their sleeping groups.
//!
//! It has the *epoch* of its pod, which changes when the pod restarts, when one of its replicas stops, when its clock jumps,
//! and while a thread with replicas hangs. A replica sleeps only while the pods that it relies on keep sending the epochs
//! with which it fell asleep.

use std::collections::BTreeMap;
use std::mem;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use model::{Clock, UnixMillis};
use planted::{Bug, is_planted};
use raft::eraftpb::Message;
use shard_log::LogId;
use tokio::sync::{Notify, watch};
use tokio::time::Instant;

use crate::message::{self, MessageKind, MessageSummary};

/// The interval of heartbeats, between pods and in groups.
pub(crate) const TICK: Duration = Duration::from_millis(100);
/// A pod is silent after this number of ticks without its heartbeat. That is less than the time until an election.
pub(crate) const SILENCE_TICKS: u32 = 5;
/// Replicas compare their clocks only while they are awake.
const CLOCK_JUMP_MIN: Duration = Duration::from_secs(10);

pub struct PodHeartbeats {
    state: Mutex<HeartbeatState>,
    first_watched: Notify,
    /// Each thread with replicas has a receiver.
    probes: watch::Sender<()>,
}

struct HeartbeatState {
    /// Never 0.
    epoch: u64,
    watched: BTreeMap<Arc<str>, WatchedPod>,
    /// The threads that have not answered the last probe.
    unanswered: usize,
}

struct WatchedPod {
    epoch: u64,
    heard: Instant,
    /// Dropping it ends the watches.
    is_silent: watch::Sender<bool>,
}

/// Two pods exchange heartbeats while each has a watch on the other.
pub(crate) struct PodWatch(watch::Receiver<bool>);

impl PodWatch {
    /// Waits until the pod is silent, and then returns true, or until its epoch or the own one changes.
    pub(crate) async fn ended(&mut self) -> bool {
        self.0.wait_for(|is_silent| *is_silent).await.is_ok()
    }
}

impl PodHeartbeats {
    pub(crate) fn new(random: u64) -> PodHeartbeats {
        let state =
            HeartbeatState { epoch: random / 2 + 1, watched: BTreeMap::new(), unanswered: 0 };
        PodHeartbeats {
            state: Mutex::new(state),
            first_watched: Notify::new(),
            probes: watch::Sender::new(()),
        }
    }

    /// Sends the heartbeats, and wakes the replicas that rely on a silent pod. Never ends.
    pub async fn run(&self, clock: &dyn Clock, send: impl Fn(&str, Bytes)) {
        let (mut time, mut instant) = (clock.now(), Instant::now());
        for tick in (0..SILENCE_TICKS).cycle() {
            while self.state().watched.is_empty() {
                self.first_watched.notified().await;
            }
            tokio::time::sleep(TICK).await;
            let jump = clock.now().0.abs_diff(time.saturating_add(instant.elapsed()).0);
            if CLOCK_JUMP_MIN < Duration::from_millis(jump) {
                (time, instant) = (clock.now(), Instant::now());
                self.change_epoch();
            }
            if tick == 0 {
                self.probe_threads();
            }
            let mut state = self.state();
            state.watched.retain(|_, pod| {
                let is_silent = TICK * SILENCE_TICKS <= pod.heard.elapsed();
                if is_silent {
                    pod.is_silent.send_replace(true);
                }
                !is_silent && !pod.is_silent.is_closed()
            });
            let heartbeat = Message {
                msg_type: message::POD_HEARTBEAT,
                term: state.epoch,
                ..Message::default()
            };
            let heartbeat = message::encode(&heartbeat, LogId(0), UnixMillis(0));
            state.watched.keys().for_each(|pod| send(pod, heartbeat.clone()));
        }
    }

    /// Has to run on each thread with replicas. Never ends.
    pub async fn answer_probes(&self) {
        let mut probes = self.probes.subscribe();
        while probes.changed().await.is_ok() {
            let mut state = self.state();
            state.unanswered = state.unanswered.saturating_sub(1);
        }
    }

    fn probe_threads(&self) {
        let unanswered = mem::replace(&mut self.state().unanswered, self.probes.receiver_count());
        if unanswered != 0 {
            self.change_epoch();
        }
        self.probes.send_replace(());
    }

    /// Returns false if the message is not the heartbeat of a pod.
    pub fn receive(&self, pod: &str, message: &[u8]) -> bool {
        match MessageSummary::of(message) {
            Some(MessageSummary { kind: MessageKind::PodHeartbeat, term: epoch }) => {
                self.state().hear(pod, epoch);
                true
            }
            _ => false,
        }
    }

    pub(crate) fn epoch(&self) -> u64 {
        self.state().epoch
    }

    /// Wakes the replicas of this pod, and all that rely on it.
    pub(crate) fn change_epoch(&self) {
        let mut state = self.state();
        state.epoch += 1;
        state.watched.clear();
    }

    /// Watches a pod that has just sent a message with this epoch.
    pub(crate) fn watch(&self, pod: &Arc<str>, epoch: u64) -> PodWatch {
        let mut state = self.state();
        state.hear(pod, epoch);
        let watched = state.watched.entry(Arc::clone(pod)).or_insert_with(|| {
            self.first_watched.notify_one();
            WatchedPod { epoch, heard: Instant::now(), is_silent: watch::Sender::new(false) }
        });
        PodWatch(watched.is_silent.subscribe())
    }

    fn state(&self) -> MutexGuard<'_, HeartbeatState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl HeartbeatState {
    fn hear(&mut self, pod: &str, epoch: u64) {
        match self.watched.get_mut(pod) {
            Some(watched) if watched.epoch == epoch || is_planted(Bug::IgnoreEpochs) => {
                watched.heard = Instant::now();
            }
            _ => drop(self.watched.remove(pod)),
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;
    use model::SystemClock;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_epoch_changes_while_a_thread_hangs() {
        let heartbeats = PodHeartbeats::new(0);
        let mut run = Box::pin(heartbeats.run(&SystemClock, |_, _| {}));
        let mut thread = Box::pin(heartbeats.answer_probes());
        for hangs in [false, true] {
            for _ in 0..3 * SILENCE_TICKS {
                let _watch = heartbeats.watch(&"other".into(), 7);
                let _ = tokio::time::timeout(TICK, &mut run).await;
                if !hangs {
                    thread.as_mut().now_or_never();
                }
            }
            assert_eq!(heartbeats.epoch() != 1, hangs);
        }
    }
}
