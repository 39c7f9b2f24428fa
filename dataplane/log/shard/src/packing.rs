//! Decides when segments are packed, and how fast. Each open log has a task, and the tasks of a process take turns.

use std::rc::Rc;
use std::sync::{Arc, mpsc};
use std::time::Duration;
use std::{io, thread};

use shard_log::bundle::{BundleEntries, EncodedBundle};
use shard_log::{PackCandidate, PackMode, Packer};
use storage::Storage;
use tokio::sync::{Mutex, oneshot};
use tokio::time::{Instant, sleep, timeout};

use crate::error::chain;
use crate::metrics::CountedShard;
use crate::shared::SharedShard;
use pauses::Pauses;

mod pauses;

/// A segment that expires sooner is not worth packing.
const LIFETIME_MIN: Duration = Duration::from_secs(10 * 60);
const RETRY_PAUSE: Duration = Duration::from_secs(60);
/// Packing has fallen behind the writes if this number of sealed segments follow the one to pack.
const BEHIND_SEGMENTS_MIN: usize = 3;

/// What the logs of a process share for packing.
pub struct Packing {
    pub(crate) mode: PackMode,
    /// The age of a segment's last record at which it is packed, in a log with a size limit or a bucket. Others have no delay.
    delay: Duration,
    /// One pack is built at a time, which limits memory and the load on the disk.
    turn: Mutex<()>,
    compression: Compression,
    pauses: Pauses,
}

enum Compression {
    /// Two threads, because a thread cannot raise its priority again.
    Threads {
        background: Compressor,
        urgent: Compressor,
    },
    Simulated {
        bundle_time: Duration,
    },
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Pace {
    WithPauses,
    /// Uses all the time that the processors are idle.
    Continuous,
    /// Competes with requests for the processors.
    Urgent,
}

impl Packing {
    /// Starts the threads that compress.
    ///
    /// # Errors
    /// The operating system cannot start a thread.
    pub fn start(mode: PackMode, delay: Duration) -> io::Result<Arc<Packing>> {
        let background = Compressor::start(|| {
            if let Err(error) = storage::priority::run_when_idle() {
                tracing::warn!(%error, "cannot lower the priority of packing; it may delay requests");
            }
        })?;
        let urgent = Compressor::start(|| ())?;
        let compression = Compression::Threads { background, urgent };
        Ok(Arc::new(Packing {
            mode,
            delay,
            turn: Mutex::default(),
            compression,
            pauses: Pauses::default(),
        }))
    }

    /// Packs without another thread, as a simulation needs it. Each bundle takes `bundle_time`.
    #[must_use]
    pub fn on_log_thread(delay: Duration, bundle_time: Duration) -> Arc<Packing> {
        let compression = Compression::Simulated { bundle_time };
        let mode = PackMode::Write { bytes_max: u64::MAX };
        Arc::new(Packing {
            mode,
            delay,
            turn: Mutex::default(),
            compression,
            pauses: Pauses::default(),
        })
    }

    /// Tells the rate of writes, with which packing has to keep up.
    pub(crate) fn count_written(&self, bytes: usize) {
        if self.mode != PackMode::Estimate {
            self.pauses.count_written(bytes);
        }
    }

    /// Packs the segments of a log until the log is closed.
    pub(crate) async fn run<S: Storage>(
        self: Arc<Self>,
        packer: Packer<S>,
        shard: Rc<SharedShard<S>>,
    ) {
        loop {
            let turn = async {
                self.wait_for_candidate(&packer, &shard).await;
                let _waiting = CountedShard::new(&shard.metrics.packs.waiting);
                shard.is_pack_due.set(self.mode != PackMode::Estimate);
                (self.turn.lock().await, shard.snapshots.permit_packing().await)
            };
            shard.is_pack_due.set(false);
            let turn = tokio::select! {
                turn = turn => turn,
                () = packer.closed() => return,
            };
            // The first candidate may have been trimmed meanwhile.
            let Some((candidate, Duration::ZERO)) = self.candidate(&packer, &shard) else {
                continue;
            };
            let mut work_start = Instant::now();
            let encode = async |entries: BundleEntries| {
                // The log goes on sealing segments meanwhile.
                let current = packer.candidate(candidate.last_timestamp).unwrap_or(candidate);
                let (pace, bytes) = (self.pace(current, &shard), entries.payload_bytes());
                let bundle = self.encode(entries, pace).await;
                if pace == Pace::WithPauses {
                    self.pauses.pause(bytes, work_start).await;
                }
                work_start = Instant::now();
                bundle
            };
            let outcome = Box::pin(packer.pack(candidate, encode)).await;
            drop(turn);
            shard.disk_reserve.report_write();
            match outcome {
                Ok(outcome) => shard.metrics.packs.count(candidate, outcome),
                Err(error) => {
                    shard.is_pack_due.set(false);
                    shard.metrics.packs.errors.inc();
                    tracing::warn!(
                        directory = %packer.directory().display(),
                        segment = candidate.segment,
                        error = chain(&error),
                        "packing a segment failed, its records are unchanged; packing continues in a minute"
                    );
                    tokio::select! {
                        () = sleep(RETRY_PAUSE) => {}
                        () = packer.closed() => return,
                    }
                }
            }
        }
    }

    async fn wait_for_candidate<S: Storage>(&self, packer: &Packer<S>, shard: &SharedShard<S>) {
        loop {
            match self.candidate(packer, shard) {
                Some((_, Duration::ZERO)) => return,
                Some((_, left)) => drop(timeout(left, packer.next_change()).await),
                None => packer.next_change().await,
            }
        }
    }

    /// Returns the next segment to pack, and the time until it is due.
    fn candidate<S: Storage>(
        &self,
        packer: &Packer<S>,
        shard: &SharedShard<S>,
    ) -> Option<(PackCandidate, Duration)> {
        let candidate = packer.candidate(shard.horizon().saturating_add(LIFETIME_MIN))?;
        let now = shard.clock.now();
        // The age of a timestamp in the future is unknown.
        let is_ahead = now.saturating_add(self.delay) < candidate.last_timestamp;
        let options = shard.options.borrow();
        let may_go_soon = options.retention.bytes_max.is_some() || options.tier.is_some();
        let is_due = !may_go_soon || is_ahead || shard.disk_reserve.is_space_low();
        let left = self.delay.saturating_sub(now.since(candidate.last_timestamp));
        Some((candidate, if is_due { Duration::ZERO } else { left }))
    }

    fn pace<S: Storage>(&self, candidate: PackCandidate, shard: &SharedShard<S>) -> Pace {
        match self.mode {
            PackMode::Estimate => Pace::WithPauses,
            _ if shard.disk_reserve.is_space_low() => Pace::Urgent,
            // After the level was raised, there can be terabytes of earlier segments.
            _ if candidate.is_preexisting || candidate.later_segments == 0 => Pace::WithPauses,
            _ if BEHIND_SEGMENTS_MIN <= candidate.later_segments => Pace::Urgent,
            _ => Pace::Continuous,
        }
    }

    async fn encode(&self, entries: BundleEntries, pace: Pace) -> Option<EncodedBundle> {
        match &self.compression {
            Compression::Simulated { bundle_time } => {
                sleep(*bundle_time).await;
                entries.encode()
            }
            Compression::Threads { urgent, .. } if pace == Pace::Urgent => {
                urgent.encode(entries).await
            }
            Compression::Threads { background, .. } => background.encode(entries).await,
        }
    }
}

/// A thread that encodes bundles.
struct Compressor(mpsc::SyncSender<(BundleEntries, oneshot::Sender<Option<EncodedBundle>>)>);

impl Compressor {
    fn start(set_priority: fn()) -> io::Result<Compressor> {
        let (sender, jobs) = mpsc::sync_channel(1);
        let compressor = Compressor(sender);
        thread::Builder::new().name("pack".to_owned()).spawn(move || {
            set_priority();
            for (entries, reply) in jobs {
                let _ = reply.send(entries.encode());
            }
        })?;
        Ok(compressor)
    }

    async fn encode(&self, entries: BundleEntries) -> Option<EncodedBundle> {
        let (reply, encoded) = oneshot::channel();
        // This never blocks, because only the holder of the turn sends.
        self.0.send((entries, reply)).ok()?;
        encoded.await.ok()?
    }
}
