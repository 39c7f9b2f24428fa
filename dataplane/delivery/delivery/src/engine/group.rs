//! A running delivery stream: one worker for each shard of its source that can be read.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use catalog::Stream;
use consumer::{
    HeldLease, LeaseState, ReaderError, ReaderOptions, ShardReader, Share, Start, readable,
};
use futures_util::FutureExt;
use futures_util::future::join_all;
use model::{Shard, ShardId, ShardState, StreamUid};
use shard::{LEASE, Lease, REBUILT_AT, ShardHandle};
use tokio::sync::watch;
use tokio::task::{AbortHandle, Id, JoinError, JoinSet};
use tokio::time::Instant;

use super::compaction::{ClaimLease, Compactor, IsDoneFuture};
use super::pipeline::{COPIES, Output, Pipeline};
use super::source::{Source, TAKE_OVER_AFTER, missing_source};
use super::status::CheckState;
use super::stop::Stop;
use super::trigger_worker;
use super::worker::{self, WorkerEnd};
use super::{checks, mirror};

/// The pause before a failed shard is read again.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// The pause before a shard of this process's share is tried again while another process still reads it.
const HELD_PAUSE: Duration = Duration::from_secs(2);
/// The pause before a shard of another process's share is tried again.
const OTHERS_PAUSE: Duration = Duration::from_secs(10);
/// The time limit for reading the checkpoint of a shard.
const CHECKPOINT_TIMEOUT: Duration = Duration::from_secs(5);
/// The interval for updating the age of undelivered records, and for looking at shards without a worker. The catalog does not
/// report when a closed shard is completely delivered.
const LOOK_PAUSE: Duration = Duration::from_secs(1);

/// A running delivery stream. Dropping it stops it at once.
pub struct Group {
    stop: watch::Sender<Stop>,
    running: tokio::task::JoinHandle<()>,
}

impl Group {
    pub(crate) fn start(
        pipeline: Arc<Pipeline>,
        options: ReaderOptions,
        source: Source,
        is_direct_put: bool,
    ) -> Group {
        let (stop, stopped) = watch::channel(Stop::No);
        if matches!(&pipeline.output, Output::Function(it) if !it.settings.is_enabled) {
            pipeline.update_freshness();
            pipeline.status.set_check(CheckState::Passed);
            return Group { stop, running: tokio::spawn(async {}) };
        }
        let workers = |pipeline: &Arc<Pipeline>, names, reports_missing_source| Workers {
            options: ReaderOptions { names, ..options.clone() },
            start: None,
            pipeline: Arc::clone(pipeline),
            source: source.clone(),
            reports_missing_source,
            stopped: stopped.clone(),
            tasks: JoinSet::new(),
            compacting: JoinSet::new(),
            running: HashMap::new(),
            paused: HashMap::new(),
            finished: HashSet::new(),
            stream: None,
        };
        // Leat itself creates the source of a DirectPut delivery stream.
        let delivering = workers(&pipeline, options.names.clone(), !is_direct_put);
        let copying =
            pipeline.copies.as_ref().map(|it| workers(it, options.names.fork(COPIES), false));
        let all = join_all([delivering].into_iter().chain(copying).map(Workers::run));
        pipeline.status.set_check(CheckState::Pending);
        let running = tokio::spawn(async move {
            tokio::join!(
                all,
                checks::run(&pipeline, stopped.clone()),
                mirror::run(&pipeline, &source, stopped)
            );
        });
        Group { stop, running }
    }

    /// Delivers the records that were read, for at most `within`, and stops. No worker runs after this returns.
    pub async fn stop(mut self, within: Duration) {
        self.stop.send_replace(Stop::Soon);
        if tokio::time::timeout(within, &mut self.running).await.is_err() {
            self.stop.send_replace(Stop::Now);
            // The workers abort now.
            let _ = (&mut self.running).await;
        }
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        self.running.abort();
    }
}

struct Workers {
    options: ReaderOptions,
    /// Replaces the start in `options`, once it is known whether the delivery stream had a predecessor in a restored stream.
    start: Option<Start>,
    pipeline: Arc<Pipeline>,
    source: Source,
    reports_missing_source: bool,
    stopped: watch::Receiver<Stop>,
    tasks: JoinSet<(ShardId, WorkerEnd)>,
    compacting: JoinSet<()>,
    running: HashMap<ShardId, AbortHandle>,
    /// Shards that are not read before the given times.
    paused: HashMap<ShardId, Instant>,
    /// Closed shards that are completely delivered.
    finished: HashSet<ShardId>,
    /// The stream that the shards belong to. A stream can be deleted and created again under the same name.
    stream: Option<StreamUid>,
}

impl Workers {
    async fn run(mut self) {
        let mut changes = self.source.catalog.changes();
        let mut stopped = self.stopped.clone();
        self.start_compaction();
        let mut had_source = true;
        while *stopped.borrow_and_update() == Stop::No {
            changes.mark_unchanged();
            self.pipeline.update_freshness();
            let stream = self.source.catalog.get(&self.source.stream);
            if had_source && stream.is_none() && self.reports_missing_source {
                tracing::warn!(delivery_stream = %self.pipeline.name, "{}", missing_source(&self.source.stream));
            }
            had_source = stream.is_some();
            let mut is_idle = self.pipeline.status.oldest().is_none();
            if let Some(stream) = stream {
                self.switch_to(stream.uid);
                if self.start.is_none() {
                    self.start = self.find_start(&stream).await;
                }
                self.find_finished(&stream).await;
                self.start(&stream);
                is_idle &= self.start.is_some()
                    && stream.shards.shards().iter().all(|it| {
                        self.running.contains_key(&it.id) || self.finished.contains(&it.id)
                    });
            }
            tokio::select! {
                changed = changes.changed() => if changed.is_err() { return },
                _ = stopped.changed() => {}
                Some(ended) = self.tasks.join_next_with_id() => self.handle_end(ended),
                Some(Err(error)) = self.compacting.join_next() => {
                    let stream = &self.pipeline.name;
                    tracing::error!(delivery_stream = %stream, "compaction crashed and stops until the delivery stream restarts: {error}");
                }
                () = tokio::time::sleep(LOOK_PAUSE), if !is_idle => {}
                () = self.pipeline.status.records_held.notified(), if is_idle => {}
            }
        }
        let now = stopped.wait_for(|stop| *stop == Stop::Now);
        let all = async {
            while self.tasks.join_next().await.is_some() {}
            while self.compacting.join_next().await.is_some() {}
        };
        tokio::select! {
            () = all => return,
            _ = now => {}
        }
        self.tasks.shutdown().await;
        self.compacting.shutdown().await;
    }

    fn start_compaction(&mut self) {
        let Some(compaction) = self.pipeline.compaction.clone() else { return };
        let (source, names) = (self.source.clone(), self.options.names.clone());
        let is_done = move |shard, start| {
            let (source, names) = (source.clone(), names.clone());
            let checks = async move {
                let Some(stream) = source.catalog.get(&source.stream) else { return false };
                match source.shards.find(stream.uid, shard) {
                    // If the shard does not respond, the object waits for the next round.
                    Some(handle) => names.has_passed(&handle, start).await.unwrap_or(false),
                    // The shard has expired, so its records will not be read again.
                    None => stream.shards.get(shard).is_none(),
                }
            };
            Box::pin(checks) as IsDoneFuture
        };
        let compactor = Compactor {
            compaction,
            clock: Arc::clone(&self.pipeline.context.clock),
            memory: Arc::clone(&self.pipeline.context.memory),
            is_done: Arc::new(is_done),
            share: self.source.sharing.share.clone(),
            compacted: self.pipeline.metrics.compacted.clone(),
        };
        let claim = claim_to_compact(self.source.clone(), &self.options);
        self.compacting.spawn(compactor.run(claim, self.stopped.clone()));
    }

    /// Aborts the workers and clears the state of an earlier stream of the same name.
    fn switch_to(&mut self, stream: StreamUid) {
        if self.stream.replace(stream).is_some_and(|before| before != stream) {
            self.running.values().for_each(AbortHandle::abort);
            self.paused.clear();
            self.finished.clear();
            self.start = None;
        }
    }

    /// After a restore, `LATEST` would skip the shards that the earlier delivery stream had not reached.
    async fn find_start(&self, stream: &Stream) -> Option<Start> {
        // A stream whose shards are pending may still get restored ones.
        stream.shards.boundaries()?;
        let restored = stream.shards.shards().iter().filter(|it| stream.origin_of(it.id).is_some());
        let ask = async |shard: &Shard| {
            let handle = self.source.shards.find(stream.uid, shard.id)?;
            let start = self.options.names.restored_start(&handle);
            tokio::time::timeout(CHECKPOINT_TIMEOUT, start).await.ok()?.ok()
        };
        // All shards have the same start, so a damaged one matters only if no other has any.
        let answers = join_all(restored.rev().map(ask)).await;
        let found = answers.iter().find_map(|answer| (*answer)?);
        found.or(answers.iter().all(Option::is_some).then_some(self.options.start))
    }

    /// Checks which closed shards without a worker are completely delivered.
    async fn find_finished(&mut self, stream: &Stream) {
        self.finished.retain(|shard| stream.shards.get(*shard).is_some());
        let shards = stream.shards.shards().iter();
        let unknown = shards.filter(|shard| {
            !self.finished.contains(&shard.id) && !self.running.contains_key(&shard.id)
        });
        let checks = unknown.filter_map(|shard| {
            let ShardState::Closed { end, .. } = shard.state else { return None };
            let handle = self.source.shards.find(stream.uid, shard.id)?;
            let names = &self.options.names;
            Some(async move {
                let checks =
                    tokio::time::timeout(CHECKPOINT_TIMEOUT, names.has_finished(&handle, end));
                matches!(checks.await, Ok(Ok(true))).then_some(shard.id)
            })
        });
        let finished = join_all(checks).await;
        self.finished.extend(finished.into_iter().flatten());
    }

    fn start(&mut self, stream: &Stream) {
        let Some(start) = self.start else { return };
        let now = Instant::now();
        self.paused.retain(|_, until| now < *until);
        let idle = readable(&stream.shards, |shard| self.finished.contains(&shard))
            .filter(|shard| !self.running.contains_key(&shard.id))
            .filter(|shard| !self.paused.contains_key(&shard.id))
            .filter_map(|shard| {
                Some((shard.clone(), self.source.shards.find(stream.uid, shard.id)?))
            })
            .collect::<Vec<_>>();
        for (shard, handle) in idle {
            let id = shard.id;
            let fork = stream.origin_of(id).and(stream.first_own_shard()).map_or(0, |it| it.id.0);
            let work = work(
                Arc::clone(&self.pipeline),
                (shard, handle, fork),
                ReaderOptions { start, ..self.options.clone() },
                self.source.sharing.share.clone(),
                self.stopped.clone(),
            );
            let worker = self.tasks.spawn(async move { (id, work.await) });
            self.running.insert(id, worker);
        }
    }

    fn handle_end(&mut self, ended: Result<(Id, (ShardId, WorkerEnd)), JoinError>) {
        let id = match &ended {
            Ok((id, _)) => *id,
            Err(error) => error.id(),
        };
        let shard = self.running.iter().find(|(_, worker)| worker.id() == id);
        let Some(shard) = shard.map(|(shard, _)| *shard) else { return };
        self.running.remove(&shard);
        let Pipeline { name: stream, status, context, .. } = &*self.pipeline;
        if let Ok((_, (_, WorkerEnd::FailedWindow(error)))) = &ended {
            status.record_failed_window(shard, context.clock.now(), error);
        }
        let pause = match ended {
            Ok((_, (_, WorkerEnd::Finished))) => {
                self.finished.insert(shard);
                return;
            }
            Ok((_, (_, WorkerEnd::Stopped))) => Duration::ZERO,
            Ok((_, (_, WorkerEnd::Held))) if self.source.sharing.share.borrow().has(shard) => {
                HELD_PAUSE
            }
            Ok((_, (_, WorkerEnd::Held))) => OTHERS_PAUSE,
            Ok((_, (_, WorkerEnd::Failed(error) | WorkerEnd::FailedWindow(error)))) => {
                tracing::warn!(delivery_stream = %stream, %shard, "delivery interrupted, restarting in 1s: {error}");
                RETRY_PAUSE
            }
            Err(error) if error.is_cancelled() => Duration::ZERO,
            Err(error) => {
                tracing::error!(delivery_stream = %stream, %shard, "delivery crashed, restarting in 1s: {error}");
                RETRY_PAUSE
            }
        };
        self.paused.insert(shard, Instant::now() + pause);
    }
}

/// Returns a function that claims the lease for compaction. The stream's first shard stores this lease.
fn claim_to_compact(source: Source, options: &ReaderOptions) -> ClaimLease {
    let consumer = format!("{}/compaction", options.names.consumer());
    let lease = Lease { consumer, holder: options.holder };
    Box::new(move || {
        let (source, lease) = (source.clone(), lease.clone());
        Box::pin(async move {
            let stream = source.catalog.get(&source.stream).ok_or("the Stream does not exist")?;
            let first = stream.shards.shards().iter().map(|shard| shard.id).min();
            let handle = first.and_then(|shard| source.shards.find(stream.uid, shard));
            let handle = handle.ok_or("the first shard is unavailable")?;
            // A restarted shard does not remember the holder of the lease, so the claim waits for the time of a
            // lease.
            let claimed = HeldLease::claim(handle, lease, LEASE).await;
            claimed.map_err(|_| "the first shard does not respond")
        })
    })
}

/// Delivers a shard until the delivery stops, or another process claims the shard. `fork` identifies the restore that has
/// brought the shard back, or is 0.
async fn work(
    pipeline: Arc<Pipeline>,
    (shard, handle, fork): (Shard, ShardHandle, u32),
    options: ReaderOptions,
    share: watch::Receiver<Share>,
    mut stopped: watch::Receiver<Stop>,
) -> WorkerEnd {
    let id = shard.id;
    let vacant_for = if share.borrow().has(id) { Duration::ZERO } else { TAKE_OVER_AFTER };
    let copies = options.names.fork(COPIES);
    let reader = match ShardReader::open(handle, options, vacant_for).await {
        Ok(reader) => reader,
        Err(error) => return error.into(),
    };
    let history = match reader.shard().checkpoint(REBUILT_AT).await {
        Ok(rebuilt) => u128::from(fork) << 64 | u128::from(rebuilt.unwrap_or_default().0),
        Err(error) => return ReaderError::from(error).into(),
    };
    if !matches!(pipeline.output, Output::Copies(_))
        && let Err(error) = reader.set_fork(&copies, pipeline.copies.is_some()).await
    {
        return error.into();
    }
    let mut lease = reader.lease_state();
    let (stop, worker_stop) = watch::channel(Stop::No);
    let mut worker = match &pipeline.output {
        Output::Function(trigger) => {
            trigger_worker::run(&pipeline, trigger, shard, reader, worker_stop).boxed()
        }
        _ => worker::run(Arc::clone(&pipeline), shard, history, reader, worker_stop).boxed(),
    };
    loop {
        tokio::select! {
            ended = &mut worker => return ended,
            Ok(()) = lease.changed() => match *lease.borrow_and_update() {
                LeaseState::Held => {}
                LeaseState::Wanted if share.borrow().has(id) => {}
                LeaseState::Wanted => { stop.send_replace(Stop::Soon); }
                LeaseState::Lost => return WorkerEnd::Held,
            },
            Ok(()) = stopped.changed() => { stop.send_replace(*stopped.borrow_and_update()); }
        }
    }
}
