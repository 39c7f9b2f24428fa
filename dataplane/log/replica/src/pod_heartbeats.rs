//! One heartbeat between two pods stands in for the heartbeats of all their sleeping groups.
//!
//! It has the *epoch* of its pod, which changes when the pod restarts, when one of its replicas stops, when its clock jumps,
//! and while a thread with replicas hangs. A replica sleeps only while the pods that it relies on keep sending the epochs
//! with which it fell asleep.
//!
//! A pod is *down* while it answers no pings. Leaders sleep although it has a member of their group, and wake when it answers.

use std::collections::{BTreeMap, BTreeSet};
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
const SILENCE: Duration = TICK.saturating_mul(SILENCE_TICKS);
/// Replicas compare their clocks only while they are awake.
const CLOCK_JUMP_MIN: Duration = Duration::from_secs(10);

pub struct PodHeartbeats {
    state: Mutex<HeartbeatState>,
    work_added: Notify,
    /// Each thread with replicas has a receiver.
    probes: watch::Sender<()>,
}

#[derive(Default)]
struct HeartbeatState {
    /// Never 0.
    epoch: u64,
    watched: BTreeMap<Arc<str>, WatchedPod>,
    pinged: BTreeMap<Arc<str>, PingedPod>,
    /// The pods that have pinged this pod since the last tick.
    ping_senders: BTreeSet<Arc<str>>,
    /// The threads that have not answered the last probe.
    unanswered: usize,
}

struct WatchedPod {
    epoch: u64,
    heard: Instant,
    /// Dropping it ends the watches.
    is_silent: watch::Sender<bool>,
}

struct PingedPod {
    silent_since: Instant,
    /// The last time at which a leader asked whether the pod is down.
    last_asked: Instant,
    /// Dropping it ends the watches.
    watches: watch::Sender<bool>,
}

impl PingedPod {
    fn new(silent_since: Instant) -> PingedPod {
        PingedPod { silent_since, last_asked: Instant::now(), watches: watch::Sender::new(false) }
    }
}

/// A pod sends heartbeats to the pods that it watches, and in reply to pings.
pub(crate) struct PodWatch(watch::Receiver<bool>);

impl PodWatch {
    /// Waits until the pod falls silent, and then returns true, or until its epoch or the own one changes. The watch on a pod
    /// that is down ends when the pod answers.
    pub(crate) async fn ended(&mut self) -> bool {
        self.0.wait_for(|is_silent| *is_silent).await.is_ok()
    }
}

impl PodHeartbeats {
    pub(crate) fn new(random: u64) -> PodHeartbeats {
        let state = HeartbeatState { epoch: random / 2 + 1, ..HeartbeatState::default() };
        PodHeartbeats {
            state: Mutex::new(state),
            work_added: Notify::new(),
            probes: watch::Sender::new(()),
        }
    }

    /// Sends the heartbeats, and wakes the replicas that rely on a silent pod. Never ends.
    pub async fn run(&self, clock: &dyn Clock, send: impl Fn(&str, Vec<Bytes>)) {
        let (mut time, mut instant) = (clock.now(), Instant::now());
        for tick in (0..SILENCE_TICKS).cycle() {
            while !self.state().has_work() {
                self.work_added.notified().await;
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
            state.expire();
            let encode = |msg_type| {
                let message = Message { msg_type, term: state.epoch, ..Message::default() };
                message::encode(&message, LogId(0), UnixMillis(0))
            };
            let (heartbeat, ping) = (encode(message::POD_HEARTBEAT), encode(message::POD_PING));
            let mut receivers = mem::take(&mut state.ping_senders);
            receivers.extend(state.watched.keys().cloned());
            receivers.iter().for_each(|pod| send(pod, heartbeat.clone()));
            state.pinged.keys().for_each(|pod| send(pod, ping.clone()));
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

    /// Returns false if the message belongs to a group.
    pub fn receive(&self, pod: &Arc<str>, message: &[u8]) -> bool {
        match MessageSummary::of(message) {
            Some(MessageSummary { kind: MessageKind::PodHeartbeat, term: epoch, .. }) => {
                self.state().hear(pod, epoch);
                true
            }
            Some(MessageSummary { kind: MessageKind::PodPing, .. }) => {
                self.state().ping_senders.insert(Arc::clone(pod));
                self.work_added.notify_one();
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
            self.work_added.notify_one();
            WatchedPod { epoch, heard: Instant::now(), is_silent: watch::Sender::new(false) }
        });
        PodWatch(watched.is_silent.subscribe())
    }

    /// Watches a pod if it is down. Otherwise the caller has to ask again with each tick, which keeps the pings going.
    pub(crate) fn watch_if_down(&self, pod: &Arc<str>) -> Option<PodWatch> {
        let mut state = self.state();
        if state.watched.contains_key(pod) {
            return None;
        }
        let pinged = state.pinged.entry(Arc::clone(pod)).or_insert_with(|| {
            self.work_added.notify_one();
            PingedPod::new(Instant::now())
        });
        pinged.last_asked = Instant::now();
        (SILENCE <= pinged.silent_since.elapsed()).then(|| PodWatch(pinged.watches.subscribe()))
    }

    fn state(&self) -> MutexGuard<'_, HeartbeatState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl HeartbeatState {
    fn has_work(&self) -> bool {
        !(self.watched.is_empty() && self.pinged.is_empty() && self.ping_senders.is_empty())
    }

    /// Ends the watches on pods that have fallen silent, and forgets the pods that no replica needs.
    fn expire(&mut self) {
        for (name, pod) in self.watched.extract_if(.., |_, pod| SILENCE <= pod.heard.elapsed()) {
            pod.is_silent.send_replace(true);
            self.pinged.insert(name, PingedPod::new(pod.heard));
        }
        self.watched.retain(|_, pod| !pod.is_silent.is_closed());
        self.pinged.retain(|_, pod| !pod.watches.is_closed() || pod.last_asked.elapsed() < SILENCE);
    }

    fn hear(&mut self, pod: &str, epoch: u64) {
        self.pinged.remove(pod);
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
