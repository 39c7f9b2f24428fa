//! The pod that runs delivery streams. It stores no records.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::bail;
use catalog::Catalog;
use catalog_kube::{Cached, HiddenStreams};
use delivery::{Context, Groups, RunResult, Share, Sharing, Source};
use futures_util::future::join_all;
use model::{ShardState, StreamUid};
use resource_catalog::{DeliveryPhase, DeliveryStream};
use resource_rules::deletion::drains;
use resource_rules::{names, secret_entries, secret_names, validate_delivery_stream};
use resources::DeliveryStream as DeliveryStreamResource;
use resources::delivery_stream::DeliveryPod;
use serde_json::{Value, json};
use shard::Shards;
use tokio::sync::watch;

use super::{Pod, Worker, shortened};
use crate::args::DeliveryArgs;
use crate::cluster::secrets::NamespaceSecrets;

/// The time after a deletion in which a gateway whose catalog lags may still acknowledge records.
const LAST_PUTS: Duration = Duration::from_secs(3);
/// The time limit for counting the undelivered records.
const COUNT_MAX: Duration = Duration::from_secs(2);

/// Runs until the process receives a stop signal.
pub(crate) async fn run(args: DeliveryArgs) -> anyhow::Result<()> {
    let config = args.pod.read_config()?;
    let Some(ordinal) = names::ordinal(&config.stateful_set, &args.pod.pod) else {
        bail!("pod {} does not belong to StatefulSet {}", args.pod.pod, config.stateful_set);
    };
    let pod = Pod::start(args, config).await?;
    let deliveries = pod.watch().await?;
    let (share, shares) = watch::channel(Share { ordinal, of: 1 });
    let sources: Arc<dyn Catalog> =
        Arc::new(HiddenStreams::of_deliveries(&pod.streams, &deliveries, pod.namespace()));
    let worker = Deliveries {
        streams: Arc::clone(&pod.catalog),
        source_writer: pod.writer(&sources),
        sources,
        shards: pod.shared.shards.clone(),
        secrets: Arc::clone(&pod.secrets),
        context: Arc::clone(&pod.context),
        groups: Groups::default(),
        share,
        sharing: Sharing { holder: rand::random(), share: shares },
        errors: HashMap::new(),
        drains: HashMap::new(),
    };
    pod.run(&deliveries, worker).await
}

struct Deliveries {
    streams: Arc<dyn Catalog>,
    /// The streams with the records of producers.
    sources: Arc<dyn Catalog>,
    source_writer: Arc<dyn connectors::Streams>,
    shards: Shards,
    secrets: Arc<NamespaceSecrets>,
    context: Arc<Context>,
    groups: Groups,
    share: watch::Sender<Share>,
    sharing: Sharing,
    /// The configuration errors of delivery streams that cannot run.
    errors: HashMap<StreamUid, String>,
    drains: HashMap<StreamUid, Drain>,
}

/// A deleted delivery stream that delivers its last records.
struct Drain {
    began: Instant,
    undelivered: Option<u64>,
}

fn runs(assigned: &Cached<DeliveryStreamResource>) -> bool {
    assigned.value.phase == DeliveryPhase::Active || drains(&assigned.resource)
}

impl Worker for Deliveries {
    type Resource = DeliveryStreamResource;
    type Progress = DeliveryPod;
    const WORK: &str = "delivering";

    fn stateful_set(resource: &DeliveryStreamResource) -> Option<String> {
        Some(names::delivery_set(resource))
    }

    async fn reconcile(&mut self, assigned: &[Cached<DeliveryStreamResource>]) {
        let pods = assigned.iter().map(|it| it.value.spec.replicas.unwrap_or(1)).max().unwrap_or(1);
        self.share.send_if_modified(|share| std::mem::replace(&mut share.of, pods) != pods);
        let streams = Vec::from_iter(assigned.iter().filter(|it| runs(it)).map(|it| &it.value));
        for uid in self.groups.uids() {
            if !streams.iter().any(|stream| stream.uid == uid) {
                self.groups.remove(uid).await;
                self.errors.remove(&uid);
            }
        }
        streams.iter().for_each(|stream| self.start(stream));
        let deleted = assigned.iter().filter(|it| drains(&it.resource));
        let drains = join_all(deleted.map(|it| self.drain(&it.value))).await;
        self.drains = drains.into_iter().collect();
    }

    fn progress(
        &self,
        pod: &str,
        assigned: &Cached<DeliveryStreamResource>,
    ) -> Option<DeliveryPod> {
        let stream = runs(assigned).then_some(&assigned.value)?;
        let drain = self.drains.get(&stream.uid);
        let (status, now) = (self.context.statuses.of(&stream.name), self.context.clock.now());
        // Deliveries would find a deleted entry only with the next records.
        let own = secret_entries(&stream.spec)
            .into_iter()
            .filter(|it| !self.context.bindings.has_secret(it));
        let missing = || self.secrets.missing(&Vec::from_iter(own));
        let error = self
            .errors
            .get(&stream.uid)
            .cloned()
            .or_else(missing)
            .or_else(|| Some(status.failure()?.message));
        // A report without an error makes the resource ready.
        let is_unsure = status.is_checking() || self.groups.is_stopping(stream.uid);
        if error.is_none() && is_unsure && drain.is_none() {
            return None;
        }
        Some(DeliveryPod {
            pod: pod.to_owned(),
            observed_generation: assigned.resource.metadata.generation,
            shards: u32::try_from(status.shards()).unwrap_or(u32::MAX),
            backlog: status.backlog(),
            undelivered: drain.and_then(|it| it.undelivered),
            freshness_seconds: status.oldest().map_or(0, |oldest| now.since(oldest).as_secs()),
            last_error: shortened(error),
            refusals: status.refusals(),
        })
    }

    fn state(it: &DeliveryPod) -> Value {
        let reasons: BTreeSet<&String> = it.refusals.iter().map(|it| &it.code).collect();
        json!([it.observed_generation, it.shards, it.last_error, it.undelivered, reasons])
    }

    fn to_status(progress: &DeliveryPod) -> Value {
        json!({ "pods": [progress] })
    }

    async fn stop(&mut self) {
        self.groups.stop().await;
    }
}

impl Deliveries {
    async fn drain(&self, stream: &DeliveryStream) -> (StreamUid, Drain) {
        self.context.statuses.of(&stream.name).drain();
        let began = self.drains.get(&stream.uid).map_or_else(Instant::now, |it| it.began);
        let undelivered = match LAST_PUTS < began.elapsed() {
            true => tokio::time::timeout(COUNT_MAX, self.undelivered(stream)).await.ok().flatten(),
            false => None,
        };
        (stream.uid, Drain { began, undelivered })
    }

    /// Counts by the stored positions, so that the shards of other pods are included. `None` if a shard does not answer.
    async fn undelivered(&self, stream: &DeliveryStream) -> Option<u64> {
        let source = self.sources.get(&stream.name)?;
        let shards = source.shards.shards().iter().filter(|it| it.state != ShardState::Pending);
        let count = async |shard| {
            let backlog = delivery::backlog(stream, &self.shards.find(source.uid, shard)?).await;
            Some(backlog.ok()?.records)
        };
        join_all(shards.map(|it| count(it.id))).await.into_iter().sum()
    }

    fn start(&mut self, stream: &Arc<DeliveryStream>) {
        let resource = DeliveryStreamResource::new(stream.name.as_str(), stream.spec.clone());
        if let Err(errors) = validate_delivery_stream(&resource) {
            // The delivery continues with its previous configuration.
            let errors: Vec<String> = errors.iter().map(ToString::to_string).collect();
            self.errors.insert(stream.uid, errors.join("; "));
            return;
        }
        if let Some(why) = self.secrets.read_error(&secret_names(&stream.spec)) {
            // As above, it continues with its previous configuration.
            self.errors.insert(stream.uid, why);
            return;
        }
        let (catalog, writer, name) = match stream.source() {
            Some(name) => (Arc::clone(&self.streams), Arc::clone(&self.context.streams), name),
            None => {
                (Arc::clone(&self.sources), Arc::clone(&self.source_writer), stream.name.clone())
            }
        };
        let (shards, sharing) = (self.shards.clone(), self.sharing.clone());
        let source = Source { catalog, stream: name, shards, writer, sharing };
        match self.groups.run(&self.context, stream, || source) {
            RunResult::Stopping => {}
            RunResult::Unchanged if self.groups.is_invalid(stream.uid) => {}
            RunResult::Unchanged | RunResult::Started => drop(self.errors.remove(&stream.uid)),
            RunResult::Invalid(error) => {
                let why = format!("{:#}", anyhow::Error::from(error));
                tracing::warn!(delivery_stream = %stream.name, "invalid configuration, delivery stopped: {why}");
                self.errors.insert(stream.uid, why);
            }
        }
    }
}
