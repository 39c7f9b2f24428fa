//! The end of each scenario: without faults, the cluster must recover, and have exactly the records of the history.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;
use model::{Offset, Shard, ShardId, ShardState, UnixMillis};
use shard_log::{Journal, OpenMode};
use storage::sim::Faults;
use tokio::task::spawn_local;
use tokio::time::sleep;

use crate::cluster::{Cluster, RECOVERY_MAX};
use crate::pod::{Pod, journal_options, log_directory, log_options};
use crate::run::{ensure, millis, trace, until, within};

impl Cluster {
    pub(crate) async fn verify(&self) {
        trace("verify");
        self.heal();
        self.clients.stop();
        within(RECOVERY_MAX, "the clients' last answers", join_all(self.client_tasks.take())).await;
        self.until_settled().await;
        self.expect_writes(RECOVERY_MAX).await;
        let stream = self.api_server.latest().stream.clone();
        let shards = stream.shards.shards();
        within(RECOVERY_MAX, "all records", join_all(shards.iter().map(|it| self.read_all(it))))
            .await;
        self.clients.history().check_skipped();
        let end = |shard: &Shard| self.clients.history().known_end(shard.id);
        let is_subscribed = || shards.iter().all(|it| end(it) <= self.clients.subscribed(it.id));
        until(RECOVERY_MAX, "the subscribers", is_subscribed).await;
        if self.setup.has_consumers {
            let is_delivered = || shards.iter().all(|it| end(it) <= self.clients.delivered(it.id));
            until(RECOVERY_MAX * 2, "the consumer", is_delivered).await;
        }
        if !self.api_server.wanted.borrow().is_empty() {
            self.until_placed().await;
            self.compare_replicas(shards).await;
        }
    }

    /// Reads the records of a shard up to its end. The history reports those that differ or are missing.
    pub(crate) async fn read_from_start(&self, shard: ShardId) -> Offset {
        let (handle, mut from) = (self.gateways[1].handle(shard), Offset(0));
        loop {
            match self.clients.read(shard, &handle, from, Duration::ZERO).await {
                Ok(next) if next == from => return from,
                Ok(next) => from = next,
                Err(_) => sleep(millis(100)).await,
            }
        }
    }

    /// Reads the records and checkpoints of a shard.
    async fn read_all(&self, shard: &Shard) {
        let (clients, handle) = (&self.clients, self.gateways[1].handle(shard.id));
        let from = self.read_from_start(shard.id).await;
        match shard.state {
            ShardState::Closed { end, .. } => {
                clients.history().close(shard.id, end);
                ensure!(from == end, "{} is closed at {end}, but ends at {from}", shard.id);
            }
            _ => ensure!(handle.progress().machine.closed_at().is_none(), "{} is closed", shard.id),
        }
        let checkpoints = clients.history().checkpoints(shard.id);
        let probes = checkpoints.iter().map(async |(name, known)| {
            while !clients.probe_checkpoint(&handle, name, *known).await {
                sleep(millis(100)).await;
            }
        });
        join_all(probes).await;
    }

    /// All wanted replicas must reach the same state, and have the same entries.
    async fn compare_replicas(&self, shards: &[Shard]) {
        let pods: Vec<&Pod> =
            self.api_server.wanted.borrow().iter().map(|it| &self.pods[*it]).collect();
        let mut ends = BTreeMap::new();
        for shard in shards {
            let state = |pod: &&Pod| {
                let progress = pod.progress(shard.id).filter(|it| it.leader.is_some())?;
                Some((progress.commit_end, progress.tip_timestamp, progress.machine))
            };
            let agree = || {
                state(&pods[0])
                    .is_some_and(|first| pods.iter().all(|pod| state(pod).as_ref() == Some(&first)))
            };
            until(RECOVERY_MAX, &format!("the replicas of {} to agree", shard.id), agree).await;
            ends.insert(shard.id, state(&pods[0]).expect("they agree").0);
        }
        self.pods.iter().for_each(Pod::cut_power);
        for (shard, end) in ends {
            let mut entries = BTreeMap::new();
            for pod in pods.iter().filter(|pod| !pod.is_damaged.get()) {
                for (offset, entry) in record_entries(pod, shard, end).await {
                    let first = entries.entry(offset).or_insert_with(|| entry.clone());
                    ensure!(*first == entry, "the replicas of {shard} differ at offset {offset}");
                }
            }
        }
    }
}

/// The index, the term, the time and the payload.
type EntryContent = (u64, u64, UnixMillis, bytes::Bytes);

/// Reads the entries with the records before `end` from a pod's disk.
async fn record_entries(pod: &Pod, shard: ShardId, end: Offset) -> Vec<(Offset, EntryContent)> {
    pod.disk().set_faults(Faults::default());
    let (storage, directory) = (pod.disk().storage(), log_directory(shard));
    let (journal, task) = journal_options(pod.setup).map(Journal::new).unzip();
    task.map(|task| spawn_local(task.run(storage.clone())));
    let options = shard_log::Options { journal: journal.clone(), ..log_options(pod.setup) };
    let log = shard_log::open(storage, &directory, OpenMode::Existing, options).await;
    if let Some(journal) = journal {
        journal.close().await;
    }
    let reader = log.expect("the log of a replica opens after a power cut").reader;
    ensure!(
        end <= reader.durable_end(),
        "pod {} has committed more of {shard} than it has",
        pod.host
    );
    let (from, bytes_max, records_max) = (reader.start_offset(), 1 << 30, usize::MAX);
    let batches = reader.read(&shard_log::ReadRequest { from, end, bytes_max, records_max }).await;
    let content = |batch: &shard_log::Batch| {
        let header = batch.header();
        (header.base_offset, (header.index, header.term, header.timestamp, batch.payload().clone()))
    };
    batches.expect("the disk has no faults").iter().map(content).collect()
}
