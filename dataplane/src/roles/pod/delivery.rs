//! The pod that runs delivery streams. It stores no records.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use anyhow::bail;
use catalog::Catalog;
use catalog_kube::{Cached, HiddenStreams};
use delivery::{Context, Groups, RunResult, Share, Sharing, Source};
use model::StreamUid;
use resource_catalog::{DeliveryPhase, DeliveryStream};
use resource_rules::{names, secret_entries, secret_names, validate_delivery_stream};
use resources::DeliveryStream as DeliveryStreamResource;
use resources::delivery_stream::DeliveryPod;
use serde_json::{Value, json};
use shard::Shards;
use tokio::sync::watch;

use super::{Pod, Worker, entries, shortened};
use crate::args::DeliveryArgs;
use crate::cluster::secrets::NamespaceSecrets;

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
}

impl Worker for Deliveries {
    type Resource = DeliveryStreamResource;
    type Progress = DeliveryPod;
    const WORK: &str = "delivering";

    fn stateful_set(resource: &DeliveryStreamResource) -> Option<String> {
        Some(names::delivery_set(resource))
    }

    async fn reconcile(&mut self, assigned: &[Cached<DeliveryStreamResource>]) {
        let mut streams = entries(assigned);
        let pods =
            streams.iter().map(|stream| stream.spec.replicas.unwrap_or(1)).max().unwrap_or(1);
        self.share.send_if_modified(|share| std::mem::replace(&mut share.of, pods) != pods);
        streams.retain(|stream| stream.phase == DeliveryPhase::Active);
        for uid in self.groups.uids() {
            if !streams.iter().any(|stream| stream.uid == uid) {
                self.groups.remove(uid).await;
                self.errors.remove(&uid);
            }
        }
        streams.iter().for_each(|stream| self.start(stream));
    }

    fn progress(
        &self,
        pod: &str,
        assigned: &Cached<DeliveryStreamResource>,
    ) -> Option<DeliveryPod> {
        let stream = Some(&assigned.value).filter(|it| it.phase == DeliveryPhase::Active)?;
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
        if error.is_none() && (status.is_checking() || self.groups.is_stopping(stream.uid)) {
            return None;
        }
        Some(DeliveryPod {
            pod: pod.to_owned(),
            observed_generation: assigned.resource.metadata.generation,
            shards: u32::try_from(status.shards()).unwrap_or(u32::MAX),
            backlog: status.backlog(),
            freshness_seconds: status.oldest().map_or(0, |oldest| now.since(oldest).as_secs()),
            last_error: shortened(error),
            refusals: status.refusals(),
        })
    }

    fn state(it: &DeliveryPod) -> Value {
        let reasons: BTreeSet<&String> = it.refusals.iter().map(|it| &it.code).collect();
        json!([it.observed_generation, it.shards, it.last_error, reasons])
    }

    fn to_status(progress: &DeliveryPod) -> Value {
        json!({ "pods": [progress] })
    }

    async fn stop(&mut self) {
        self.groups.stop().await;
    }
}

impl Deliveries {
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
