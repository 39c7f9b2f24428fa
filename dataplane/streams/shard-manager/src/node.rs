//! The shards of a stream pod: it runs those that the catalog places on it, and creates logs when the operator asks.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use catalog::{Phase, Stream};
use futures_util::future::join_all;
use model::{Clock, Passed, Shard, ShardId, ShardLoad, ShardState, StreamUid};
use peer::Pending;
use resource_rules::{Topology, encode_boundaries};
use resources::StreamStatus;
use shard::peers::Host;
use shard::{Progress, ShardHandle, ShardKey, Unavailable};
use shard_log::{LogId, OpenMode};
use streams_api::LoadCounters;
use tokio::sync::{Mutex, watch};
use tokio::task::JoinHandle;
use tokio::time::Instant;
use wire::{Refusal, ShardRef};

use crate::manager::ShardManager;

/// The timeout for a new shard to appear in the catalog of this pod, which can lag behind the operator's.
const CATALOG_WAIT_MAX: Duration = Duration::from_secs(5);
/// The time for which a pod that starts waits for the leader of a shard. Other pods may keep its former address, or a failed
/// lookup of its name, for 30 s.
const LEADER_WAIT_MAX: Duration = Duration::from_secs(90);
/// The operator waits only 10 s for a reply, and the check of a large bucket takes longer.
const PLAN_WAIT_MAX: Duration = Duration::from_secs(4);
const CATCH_UP_PAUSE: Duration = Duration::from_millis(100);

/// A pod's view of the catalog.
pub trait Placements: Send + Sync {
    /// The streams that can have shards on this pod, and these shards.
    fn placed_here(&self) -> Vec<(Arc<Stream>, Vec<ShardId>)>;

    /// The name of the resource of a stream, which need not have shards yet.
    fn resource_name(&self, _: StreamUid) -> Option<String> {
        None
    }

    fn changes(&self) -> watch::Receiver<u64>;
}

pub struct NodeOptions {
    pub placements: Arc<dyn Placements>,
    pub manager: ShardManager,
    pub clock: Arc<dyn Clock>,
    /// Generates the ids of new logs.
    pub random: fn() -> u64,
    pub is_io_uring_refused: bool,
}

/// Clones refer to the same node.
#[derive(Clone)]
pub struct Node(Arc<NodeState>);

struct NodeState {
    options: NodeOptions,
    /// Held while shards are opened, so that none is opened twice.
    opening: Mutex<()>,
    /// The shards of each stream that can have a log here.
    known: Mutex<HashMap<StreamUid, BTreeSet<ShardId>>>,
    /// The deleted streams whose logs the operator has had removed. A catalog that lags must not bring their replicas back.
    removed: Mutex<HashSet<StreamUid>>,
    /// The load of the shards here, as reported by gateways.
    load_counters: LoadCounters,
    plans: Mutex<HashMap<StreamUid, Planning>>,
}

/// The planning of a restore, between two requests of the operator.
struct Planning {
    stream: Arc<Stream>,
    task: Option<JoinHandle<anyhow::Result<Vec<u8>>>>,
    /// The reason why there is no plan. An error stays until the next attempt has ended.
    why: String,
}

impl Node {
    #[must_use]
    pub fn new(options: NodeOptions) -> Node {
        Node(Arc::new(NodeState {
            options,
            opening: Mutex::default(),
            known: Mutex::default(),
            removed: Mutex::default(),
            plans: Mutex::default(),
            load_counters: LoadCounters::default(),
        }))
    }

    /// Opens the shards of this pod. Returns the task that follows the catalog from then on.
    pub async fn start(&self) -> impl Future<Output = ()> + use<> {
        let mut changes = self.0.options.placements.changes();
        changes.mark_unchanged();
        self.reconcile().await;
        let node = self.clone();
        async move {
            while changes.changed().await.is_ok() {
                node.reconcile().await;
            }
        }
    }

    /// Returns when each replica on this pod has caught up, so that another pod may stop. A shard without a leader does not
    /// count for long, because the pod may have other shards that work. A replica on a full disk cannot catch up.
    pub async fn until_caught_up(&self) {
        let is_behind = |(replica, leader_seen): &mut (ShardHandle, Instant)| {
            let Progress { has_caught_up, leader, unavailable, lacks_space, .. } =
                replica.progress();
            if leader.is_some() {
                *leader_seen = Instant::now();
            }
            let is_placed = unavailable != Some(Unavailable::Stopped);
            is_placed && !has_caught_up && !lacks_space && leader_seen.elapsed() < LEADER_WAIT_MAX
        };
        let mut replicas: Vec<_> =
            self.replicas().into_iter().map(|it| (it, Instant::now())).collect();
        loop {
            replicas.retain_mut(is_behind);
            if replicas.is_empty() {
                return;
            }
            tokio::time::sleep(CATCH_UP_PAUSE).await;
        }
    }

    /// The replicas on this pod, except those of new shards, which wait for the operator.
    #[must_use]
    pub fn replicas(&self) -> Vec<ShardHandle> {
        let mut replicas = Vec::new();
        for (stream, placed) in self.0.options.placements.placed_here() {
            let is_replicated = |shard: &&Shard| {
                shard.state != ShardState::Pending && stream.placements.contains_key(&shard.id)
            };
            let shards = placed.iter().filter_map(|id| stream.shards.get(*id));
            let keys = shards
                .filter(is_replicated)
                .map(|it| ShardKey { stream: stream.uid, shard: it.id });
            replicas.extend(keys.filter_map(|key| self.manager().get(key)));
        }
        replicas
    }

    fn manager(&self) -> &ShardManager {
        &self.0.options.manager
    }

    /// Opens and configures the shards that the catalog places on this pod, and removes expired ones.
    async fn reconcile(&self) {
        let manager = self.manager();
        let streams = self.0.options.placements.placed_here();
        let is_gone = |uid: &StreamUid| streams.iter().all(|(it, _)| it.uid != *uid);
        self.0.removed.lock().await.extract_if(is_gone).for_each(|uid| manager.forget(uid));
        for (stream, placed) in streams {
            let guard = self.0.opening.lock().await;
            let is_deleted = stream.phase == Phase::Deleting
                && !stream.placements.is_empty()
                && !manager.uploads_before_deletion(&stream);
            if is_deleted || self.0.removed.lock().await.contains(&stream.uid) {
                continue;
            }
            if let Err(error) = manager.take_over_logs(&stream).await {
                tracing::error!(stream = %stream.name, %error, "taking over the logs of a former stream failed");
                continue;
            }
            let missing = placed.iter().filter_map(|shard| stream.shards.get(*shard));
            let missing = missing.filter(|shard| {
                let key = ShardKey { stream: stream.uid, shard: shard.id };
                // The first log of a shard is created on request of the operator.
                let has_log = stream.placements.get(&shard.id).is_some_and(|it| it.log.is_some());
                (shard.state != ShardState::Pending || has_log) && manager.get(key).is_none()
            });
            let opened = missing.map(|shard| manager.open(&stream, shard, OpenMode::Existing));
            for (shard, handle) in join_all(opened).await {
                if let Some(why @ Unavailable::Failed(_)) = handle.progress().unavailable {
                    tracing::error!(stream = %stream.name, %shard, %why, "opening a shard failed, it refuses requests until a retry succeeds");
                }
            }
            drop(guard);
            manager.configure(&stream).await;
            self.remove_expired(&stream).await;
            self.remove_released(&stream, &placed).await;
            if stream.phase != Phase::Deleting {
                manager.delete_objects(&stream);
            }
            let has_newest =
                stream.shards.shards().last().is_some_and(|it| placed.contains(&it.id));
            if has_newest && matches!(stream.phase, Phase::Active | Phase::Updating) {
                manager.store_root(&stream);
            }
        }
        self.0.load_counters.retain(|key| manager.get(*key).is_some());
    }

    /// Removes shards that are no longer in the catalog, because all their records have expired.
    async fn remove_expired(&self, stream: &Stream) {
        let remove = async {
            let before = self.0.known.lock().await.remove(&stream.uid);
            let mut known = match before {
                Some(known) => known,
                None => BTreeSet::from_iter(self.manager().stored_shards(stream.uid).await?),
            };
            // A catalog that lags does not know later shards.
            let is_gone =
                |id: &ShardId| id.0 < stream.shards.next_id() && stream.shards.get(*id).is_none();
            let gone = Vec::from_iter(known.extract_if(.., is_gone));
            self.manager().remove(stream.uid, &gone).await?;
            known.extend(stream.shards.shards().iter().map(|shard| shard.id));
            self.0.known.lock().await.insert(stream.uid, known);
            std::io::Result::Ok(())
        };
        if let Err(error) = remove.await {
            tracing::warn!(stream = %stream.name, %error, "removing expired shards from disk failed, retrying");
        }
    }

    /// Stops the shards that are no longer placed here, once they have deleted their replicas.
    async fn remove_released(&self, stream: &Stream, placed: &[ShardId]) {
        let has_no_log = |shard: &ShardId| {
            let handle = self.manager().get(ShardKey { stream: stream.uid, shard: *shard });
            handle.is_some_and(|it| it.progress().unavailable == Some(Unavailable::Stopped))
        };
        let released = stream.placements.keys().copied().filter(has_no_log);
        let released: Vec<_> = released.filter(|shard| !placed.contains(shard)).collect();
        // They have no files that could be left.
        let _ = self.manager().remove(stream.uid, &released).await;
    }

    /// Fails while a deleted stream has objects in its bucket. The operator repeats its request.
    async fn delete_objects(&self, shard: ShardRef) -> Result<(), Refusal> {
        let stream = self.stream_of(shard).filter(|stream| self.manager().has_bucket(stream));
        // With `Retain`, the other shards may still be uploading.
        let Some(stream) = stream.filter(|it| !self.manager().uploads_before_deletion(it)) else {
            return Ok(());
        };
        // No shard of this pod may upload any more.
        let shards: Vec<_> = stream.shards.shards().iter().map(|it| it.id).collect();
        let running = shards
            .into_iter()
            .filter(|it| self.running(ShardRef { shard: *it, ..shard }).is_some());
        let removed = self.manager().remove(stream.uid, &running.collect::<Vec<_>>()).await;
        removed.map_err(|error| Refusal::Failed(error.to_string()))?;
        let is_done = stream.phase == Phase::Deleting && self.manager().delete_objects(&stream);
        is_done.then_some(()).ok_or_else(|| Refusal::Failed("the bucket still has objects".into()))
    }

    /// The stream of a shard, if the catalog places the shard on this pod.
    fn stream_of(&self, shard: ShardRef) -> Option<Arc<Stream>> {
        let mut streams = self.0.options.placements.placed_here().into_iter();
        let found = streams
            .find(|(stream, placed)| stream.uid.0 == shard.stream && placed.contains(&shard.shard));
        found.map(|(stream, _)| stream)
    }

    /// Returns the handle of a shard that the catalog places here, and opens it if it does not run.
    async fn open_placed(&self, shard: ShardRef) -> Result<ShardHandle, Refusal> {
        let mut changes = self.0.options.placements.changes();
        let stream = wait_for(&mut changes, || self.stream_of(shard)).await?;
        if let Some(handle) = self.manager().get(key_of(shard)) {
            return self.rebuild_if_abandoned(&stream, shard, handle).await;
        }
        // Only the first log of a shard is empty.
        if stream.shards.get(shard.shard).is_some_and(|it| it.state != ShardState::Pending)
            && !stream.placements.contains_key(&shard.shard)
        {
            return Err(Refusal::NotHere);
        }
        // A slow bucket must not hold up the shards of other streams.
        let first_head = self.manager().first_head(&stream, shard.shard).await.map_err(failed)?;
        let _guard = self.0.opening.lock().await;
        // The shard would keep outdated settings: `reconcile` sends each change only once, to the shards that run.
        let stream = match changes.has_changed() {
            Ok(true) => self.stream_of(shard).ok_or(Refusal::NotHere)?,
            _ => stream,
        };
        let known = stream.shards.get(shard.shard).ok_or(Refusal::NotHere)?;
        if let Some(handle) = self.manager().get(key_of(shard)) {
            return Ok(handle);
        }
        self.manager().take_over_logs(&stream).await.map_err(|error| failed(error.into()))?;
        let mode = OpenMode::Create(LogId((self.0.options.random)()));
        Ok(self.manager().open_with(&stream, known, mode, first_head).await.1)
    }

    /// Replaces a failed log by a closed one with the uploaded records, once a user has given it up and it has children.
    async fn rebuild_if_abandoned(
        &self,
        stream: &Stream,
        shard: ShardRef,
        handle: ShardHandle,
    ) -> Result<ShardHandle, Refusal> {
        let has_failed =
            |it: &ShardHandle| matches!(it.progress().unavailable, Some(Unavailable::Failed(_)));
        let is_abandoned = |it: &&Shard| {
            matches!(it.state, ShardState::Closing | ShardState::Closed { .. })
                && stream.settings.abandoned_shards.contains(&it.id)
                && !stream.placements.contains_key(&it.id)
        };
        let Some(known) =
            stream.shards.get(shard.shard).filter(is_abandoned).filter(|_| has_failed(&handle))
        else {
            return Ok(handle);
        };
        let head = self.manager().head_from_bucket(stream, known).await.map_err(failed)?;
        let _guard = self.0.opening.lock().await;
        if let Some(working) = self.manager().get(key_of(shard)).filter(|it| !has_failed(it)) {
            return Ok(working);
        }
        self.manager()
            .remove(stream.uid, &[known.id])
            .await
            .map_err(|error| failed(error.into()))?;
        let mode = OpenMode::Create(LogId((self.0.options.random)()));
        Ok(self.manager().open_with(stream, known, mode, head).await.1)
    }

    /// The status with which a restored stream begins, as JSON.
    async fn restored_status(self, stream: Arc<Stream>) -> anyhow::Result<Vec<u8>> {
        let plan = self.manager().plan_restore(&stream, self.0.options.clock.now()).await?;
        // Only a user can change the spec.
        if let Some(key_id) = plan.inherited_key(&stream) {
            anyhow::bail!(
                "spec.restoreFrom: the earlier stream is encrypted; set spec.encryption.keyId to {key_id}"
            );
        }
        let desired_boundaries = encode_boundaries(&plan.boundaries);
        let consumers = plan.earlier.iter().flat_map(|it| &it.consumers);
        let mut status = StreamStatus {
            consumers: consumers.map(|(name, consumer)| consumer.to_resource(name)).collect(),
            origins: plan.origins,
            desired_boundaries,
            ..StreamStatus::default()
        };
        Topology::new(plan.shards).write_to(&mut status);
        Ok(serde_json::to_vec(&status)?)
    }

    /// The key of a shard, if it runs on this pod.
    fn running(&self, shard: ShardRef) -> Option<ShardKey> {
        Some(key_of(shard)).filter(|key| self.manager().get(*key).is_some())
    }
}

/// Waits until the catalog has something new that the operator asks about.
async fn wait_for<T>(
    changes: &mut watch::Receiver<u64>,
    find: impl Fn() -> Option<T>,
) -> Result<T, Refusal> {
    let known = async {
        loop {
            changes.mark_unchanged();
            if let Some(found) = find() {
                return Some(found);
            }
            changes.changed().await.ok()?;
        }
    };
    let known = tokio::time::timeout(CATALOG_WAIT_MAX, known).await;
    known.ok().flatten().ok_or(Refusal::NotHere)
}

fn failed(error: anyhow::Error) -> Refusal {
    Refusal::Failed(format!("{error:#}"))
}

fn key_of(shard: ShardRef) -> ShardKey {
    ShardKey { stream: StreamUid(shard.stream), shard: shard.shard }
}

/// Runs a task to its end even if the caller disconnects. Otherwise a partly opened log would have no owner.
fn run_to_completion(
    work: impl Future<Output = Result<(), Refusal>> + Send + 'static,
) -> Pending<'static, Result<(), Refusal>> {
    let working = tokio::spawn(work);
    Box::pin(async move {
        let failed = |error: tokio::task::JoinError| Err(Refusal::Failed(error.to_string()));
        working.await.unwrap_or_else(failed)
    })
}

impl Host for Node {
    fn shard(&self, shard: ShardRef) -> Option<ShardHandle> {
        self.manager().get(key_of(shard))
    }

    fn is_io_uring_refused(&self) -> bool {
        self.0.options.is_io_uring_refused
    }

    fn passed(&self, shard: ShardRef, passed: Passed) {
        if let Some(key) = self.running(shard) {
            self.0.load_counters.merge(key, passed);
        }
    }

    fn load(&self, shard: ShardRef, quiet_for: Duration) -> Option<ShardLoad> {
        self.0.load_counters.take(self.running(shard)?, self.0.options.clock.now(), quiet_for)
    }

    fn open(&self, shard: ShardRef) -> Pending<'_, Result<(), Refusal>> {
        let node = self.clone();
        run_to_completion(async move {
            match node.open_placed(shard).await?.progress().unavailable {
                None | Some(Unavailable::NotLeader) => Ok(()),
                Some(why) => Err(Refusal::Failed(why.to_string())),
            }
        })
    }

    fn plan_restore(&self, shard: ShardRef) -> Pending<'_, Result<Vec<u8>, Refusal>> {
        Box::pin(async move {
            let mut changes = self.0.options.placements.changes();
            let stream = wait_for(&mut changes, || self.stream_of(shard)).await?;
            let earlier = self.0.plans.lock().await.remove(&stream.uid);
            let earlier = earlier.filter(|it| it.stream.settings == stream.settings);
            let why =
                "spec.restoreFrom: the objects in the bucket are still being checked".to_owned();
            let mut planning =
                earlier.unwrap_or(Planning { stream: Arc::clone(&stream), task: None, why });
            let spawn = || tokio::spawn(self.clone().restored_status(Arc::clone(&stream)));
            let mut task = planning.task.take().unwrap_or_else(spawn);
            match tokio::time::timeout(PLAN_WAIT_MAX, &mut task).await {
                Ok(Ok(Ok(status))) => return Ok(status),
                Ok(Ok(Err(error))) => planning.why = format!("{error:#}"),
                Ok(Err(panic)) => planning.why = panic.to_string(),
                Err(_) => planning.task = Some(task),
            }
            let refusal = Refusal::Failed(planning.why.clone());
            self.0.plans.lock().await.insert(stream.uid, planning);
            Err(refusal)
        })
    }

    fn former_streams(&self, shard: ShardRef) -> Pending<'_, Result<Vec<u8>, Refusal>> {
        Box::pin(async move {
            let placements = &self.0.options.placements;
            // A catalog that has the new stream has also seen the end of the former one.
            let name = || placements.resource_name(StreamUid(shard.stream));
            let name = wait_for(&mut placements.changes(), name).await?;
            let streams = self.manager().former_streams(&name).map_err(failed)?;
            serde_json::to_vec(&streams).map_err(|error| failed(error.into()))
        })
    }

    fn upload(&self, shard: ShardRef) -> Pending<'_, Result<(), Refusal>> {
        let node = self.clone();
        run_to_completion(async move {
            let Some(deleted) = node.stream_of(shard) else { return Ok(()) };
            let uploaded = node.manager().upload_before_deletion(&deleted, &[shard.shard]).await;
            uploaded
                .inspect_err(|error| tracing::warn!(stream = %deleted.name, "{error:#}"))
                .map_err(failed)
        })
    }

    fn remove(&self, shard: ShardRef) -> Pending<'_, Result<(), Refusal>> {
        let node = self.clone();
        run_to_completion(async move {
            let (stream, shards) = (StreamUid(shard.stream), [shard.shard]);
            node.upload(shard).await?;
            let guard = node.0.opening.lock().await;
            node.0.removed.lock().await.insert(stream);
            drop(guard);
            let removed = node.manager().remove(stream, &shards).await;
            removed
                .and_then(|()| node.manager().forget_former_stream(stream))
                .map_err(|error| Refusal::Failed(error.to_string()))?;
            node.delete_objects(shard).await
        })
    }
}
