//! Decides when segments are packed. Each open log has a task, and the tasks of a process take turns.

use std::rc::Rc;
use std::sync::{Arc, mpsc};
use std::time::Duration;
use std::{io, thread};

use prometheus_client::metrics::gauge::Gauge;
use shard_log::bundle::{BundleEntries, EncodedBundle};
use shard_log::{PackCandidate, Packer};
use storage::Storage;
use tokio::sync::{Mutex, oneshot};
use tokio::time::sleep;

use crate::error::chain;
use crate::reads::SharedShard;

/// A segment that expires sooner is not worth packing.
const LIFETIME_MIN: Duration = Duration::from_secs(10 * 60);
const RETRY_PAUSE: Duration = Duration::from_secs(60);
/// The niceness of the thread that compresses. Requests get the processors first.
const NICENESS: i32 = 19;

type CompressionJob = (BundleEntries, oneshot::Sender<Option<EncodedBundle>>);

/// What the logs of a process share for packing.
pub struct Packing {
    /// The age of a segment's last record at which it is packed.
    delay: Duration,
    /// One pack is built at a time, which limits memory and the load on the disk.
    turn: Mutex<()>,
    /// Without a thread, the log's thread compresses.
    compressor: Option<mpsc::SyncSender<CompressionJob>>,
}

impl Packing {
    /// Starts the thread that compresses.
    ///
    /// # Errors
    /// The operating system cannot start a thread.
    pub fn start(delay: Duration) -> io::Result<Arc<Packing>> {
        let (sender, jobs) = mpsc::sync_channel::<CompressionJob>(1);
        thread::Builder::new().name("pack".to_owned()).spawn(move || {
            // On Linux, a priority belongs to a thread.
            let _ = rustix::process::setpriority_process(None, NICENESS);
            for (entries, reply) in jobs {
                let _ = reply.send(entries.encode());
            }
        })?;
        Ok(Arc::new(Packing { delay, turn: Mutex::default(), compressor: Some(sender) }))
    }

    /// Packs without another thread, as a simulation needs it.
    #[must_use]
    pub fn on_log_thread(delay: Duration) -> Arc<Packing> {
        Arc::new(Packing { delay, turn: Mutex::default(), compressor: None })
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
                let _waiting = WaitingGuard::new(&shard.metrics.packs.waiting);
                self.turn.lock().await
            };
            let turn = tokio::select! {
                turn = turn => turn,
                () = packer.closed() => return,
            };
            // The first candidate may have been trimmed meanwhile.
            let Some((candidate, Duration::ZERO)) = self.candidate(&packer, &shard) else {
                continue;
            };
            let outcome = Box::pin(packer.pack(candidate, async |it| self.encode(it).await)).await;
            drop(turn);
            match outcome {
                Ok(outcome) => shard.metrics.packs.count(candidate, outcome),
                Err(error) => {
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
                Some((_, left)) => sleep(left).await,
                None => packer.next_change().await,
            }
        }
    }

    /// Returns the next segment to pack, and the time until it is old enough.
    fn candidate<S: Storage>(
        &self,
        packer: &Packer<S>,
        shard: &SharedShard<S>,
    ) -> Option<(PackCandidate, Duration)> {
        let candidate = packer.candidate(shard.horizon().saturating_add(LIFETIME_MIN))?;
        let now = shard.clock.now();
        // The age of a timestamp in the future is unknown.
        let is_ahead = now.saturating_add(self.delay) < candidate.last_timestamp;
        let left = self.delay.saturating_sub(now.since(candidate.last_timestamp));
        Some((candidate, if is_ahead { Duration::ZERO } else { left }))
    }

    async fn encode(&self, entries: BundleEntries) -> Option<EncodedBundle> {
        let Some(compressor) = &self.compressor else { return entries.encode() };
        let (reply, encoded) = oneshot::channel();
        // This never blocks, because only the holder of the turn sends.
        compressor.send((entries, reply)).ok()?;
        encoded.await.ok()?
    }
}

/// Counts a shard as waiting until it is dropped.
struct WaitingGuard<'a>(&'a Gauge);

impl WaitingGuard<'_> {
    fn new(gauge: &Gauge) -> WaitingGuard<'_> {
        gauge.inc();
        WaitingGuard(gauge)
    }
}

impl Drop for WaitingGuard<'_> {
    fn drop(&mut self) {
        self.0.dec();
    }
}
