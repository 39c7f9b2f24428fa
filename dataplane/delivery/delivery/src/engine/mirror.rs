//! Copies the records of `source.mirror` into the stream that also stores those of producers.
//!
//! The shard with the first hash key has the mirror's state, and the lease that lets one process at a time copy.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, anyhow, bail};
use connectors::{StreamError, StreamRecord, records_per_request};
use consumer::{HeldLease, LeaseState};
use kinesis_client::mirror::{self, Progress, State, Target};
use model::{HashKey, ShardId};
use shard::{Lease, SOURCE_LEASE, ShardHandle};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::pipeline::{Mirror, Pipeline};
use super::source::{Source, TAKE_OVER_AFTER};
use super::status::DeliveryFailure;
use super::stop::{Stop, stop_requested};

const LOOK_PAUSE: Duration = Duration::from_secs(1);
/// The pause after a failure grows by a second each time, up to this length.
const PAUSE_MAX: Duration = Duration::from_secs(30);
const PUT_PAUSE: Duration = Duration::from_millis(200);
/// The time for which records are put again without any success, before that counts as a failure.
const PUT_MAX: Duration = Duration::from_secs(30);

struct Copier<'a> {
    pipeline: &'a Pipeline,
    mirror: &'a Mirror,
    source: &'a Source,
    stopped: watch::Receiver<Stop>,
    progress: Progress,
}

/// Runs until the delivery stops.
pub(super) async fn run(pipeline: &Pipeline, source: &Source, mut stopped: watch::Receiver<Stop>) {
    let Some(mirror) = &pipeline.mirror else { return };
    let progress = Progress::default();
    let copier = Copier { pipeline, mirror, source, stopped: stopped.clone(), progress };
    tokio::select! {
        () = copier.repeat() => {}
        () = copier.report() => {}
        _ = stopped.wait_for(|stop| *stop == Stop::Now) => {}
    }
    mirror.metrics.lag_millis.set(0);
    pipeline.status.set_mirror_failure(None);
}

impl Copier<'_> {
    async fn repeat(&self) {
        let Pipeline { name, status, context, .. } = self.pipeline;
        while *self.stopped.borrow() == Stop::No {
            let mut pause = LOOK_PAUSE;
            if let Err(error) = Box::pin(self.copy()).await {
                let attempts = status.mirror_failure().map_or(0, |it| it.attempts) + 1;
                let message = format!("spec.source.mirror: {error:#}");
                if attempts.is_power_of_two() {
                    tracing::warn!(delivery_stream = %name, attempts, "{message}");
                }
                let at = context.clock.now();
                status.set_mirror_failure(Some(DeliveryFailure { at, attempts, message }));
                pause = Duration::from_secs(attempts.into()).min(PAUSE_MAX);
            }
            let _ = tokio::time::timeout(pause, stop_requested(&mut self.stopped.clone())).await;
        }
    }

    async fn report(&self) {
        let (metrics, progress) = (&self.mirror.metrics, &self.progress);
        let (mut records, mut gaps, mut until) = (0, 0, None);
        loop {
            sleep(LOOK_PAUSE).await;
            let now = (progress.records(), progress.gaps(), progress.copied_until());
            metrics.records.inc_by(now.0 - records);
            metrics.gaps.inc_by(now.1 - gaps);
            let lag = progress.lag().unwrap_or_default().as_millis();
            metrics.lag_millis.set(i64::try_from(lag).unwrap_or(i64::MAX));
            if until.is_some() && until < now.2 {
                self.pipeline.status.set_mirror_failure(None);
            }
            (records, gaps, until) = now;
        }
    }

    /// The shards that have or had the first hash key, the newest first.
    fn first_shards(&self) -> Vec<(ShardId, Option<ShardHandle>)> {
        let Source { catalog, stream, shards, .. } = self.source;
        let Some(stream) = catalog.get(stream) else { return Vec::new() };
        let first = stream.shards.shards().iter().filter(|it| it.range.starting() == HashKey::MIN);
        let mut all = Vec::from_iter(first.map(|it| (it.id, shards.find(stream.uid, it.id))));
        all.sort_by_key(|(id, _)| std::cmp::Reverse(*id));
        all
    }

    /// Copies while this process has the lease of the current first shard.
    async fn copy(&self) -> anyhow::Result<()> {
        let shards = self.first_shards();
        let Some((id, Some(handle))) = shards.first().cloned() else { return Ok(()) };
        let sharing = &self.source.sharing;
        let is_own = || sharing.share.borrow().has(id);
        let lease = Lease { consumer: SOURCE_LEASE.to_owned(), holder: sharing.holder };
        let vacant_for = if is_own() { Duration::ZERO } else { TAKE_OVER_AFTER };
        let claimed = HeldLease::claim(handle.clone(), lease, vacant_for).await;
        let Some(lease) = claimed.context("claim the position")? else {
            // The process that copies also reports.
            self.progress.forget_lag();
            self.pipeline.status.set_mirror_failure(None);
            return Ok(());
        };
        let mut target = Storage { source: self.source, handle };
        let state = read_state(&shards).await.context("read the position")?;
        if let Some(state) = &state {
            // It may come from a closed shard, which could expire while the source is unreachable.
            target.save(state).await?;
        }
        let memory = Arc::clone(&self.pipeline.context.memory);
        let _share = memory.hold();
        let options = mirror::Options {
            stream: &self.mirror.stream,
            start: self.mirror.start,
            state,
            id: self.mirror.id,
            memory_bytes: memory.allowance(),
            follows: true,
            retries_forever: false,
            progress: &self.progress,
        };
        let mut lease_state = lease.state();
        let must_stop = || {
            *self.stopped.borrow() != Stop::No
                || *lease.state().borrow() == LeaseState::Wanted && !is_own()
                || self.first_shards().first().is_none_or(|(first, _)| *first != id)
        };
        let stop = async {
            while !must_stop() {
                let mut stopped = self.stopped.clone();
                let _ = tokio::time::timeout(LOOK_PAUSE, stop_requested(&mut stopped)).await;
            }
        };
        tokio::select! {
            copied = mirror::run(&self.mirror.client, options, &mut target, stop) => copied,
            _ = lease_state.wait_for(|state| *state == LeaseState::Lost) => Ok(()),
        }
    }
}

async fn read_state(shards: &[(ShardId, Option<ShardHandle>)]) -> anyhow::Result<Option<State>> {
    for (id, handle) in shards {
        let handle = handle.as_ref().with_context(|| format!("{id} is unavailable"))?;
        let position = handle.source_position().await?;
        if !position.is_empty() {
            return Ok(Some(serde_json::from_str(&position)?));
        }
    }
    Ok(None)
}

struct Storage<'a> {
    source: &'a Source,
    /// The shard with the state.
    handle: ShardHandle,
}

impl Storage<'_> {
    /// A shard that refuses a record also refuses its later ones, so the order of each key stays.
    async fn put_part(&self, mut left: Vec<StreamRecord>) -> anyhow::Result<()> {
        let mut deadline = Instant::now() + PUT_MAX;
        loop {
            let results = self.source.writer.put(self.source.stream.as_str(), &left).await;
            let why = match results.iter().find_map(|result| result.as_ref().err()) {
                None => return Ok(()),
                Some(StreamError::TooLarge(why)) => bail!("{why}"),
                Some(StreamError::Busy(why) | StreamError::Unavailable(why)) => why,
            };
            if results.iter().any(Result::is_ok) {
                deadline = Instant::now() + PUT_MAX;
            } else if deadline < Instant::now() {
                return Err(anyhow!("{why}"));
            }
            let mut results = results.iter();
            left.retain(|_| results.next().is_none_or(Result::is_err));
            sleep(PUT_PAUSE).await;
        }
    }
}

impl Target for Storage<'_> {
    async fn put(&mut self, mut records: &[StreamRecord]) -> anyhow::Result<()> {
        while !records.is_empty() {
            let sizes = records.iter().map(|it| it.partition_key.len() + it.data.len());
            let (part, rest) = records.split_at(records_per_request(sizes));
            self.put_part(part.to_vec()).await.context("store the records")?;
            records = rest;
        }
        Ok(())
    }

    async fn save(&mut self, state: &State) -> anyhow::Result<()> {
        let (holder, position) = (self.source.sharing.holder, serde_json::to_string(state)?);
        self.handle.set_source_position(holder, position).await.context("store the position")
    }
}
