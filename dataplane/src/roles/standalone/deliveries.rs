//! Reconciles the delivery streams of this process with the catalog: creates and removes the streams that store the
//! records of their producers, and starts and stops the deliveries.
//!
//! ```text
//!  delivery-streams/NAME.json    the delivery streams
//!  delivery-sources/NAME.json    for DirectPut, the stream that stores the records of producers. It is an
//!                                ordinary stream in a separate catalog, hidden from the Kinesis API
//! ```

use std::sync::Arc;
use std::time::Duration;

use catalog::{Catalog, ChangeError, Entries, LocalCatalog, Phase, Stream};
use delivery::{Context, Groups, RunResult, Sharing, Source, consumer_names};
use encryption::MasterKeys;
use resource_catalog::{DeliveryCatalog, DeliveryPhase, DeliveryStream};
use resource_rules::source_stream_spec;
use resources::{Encryption, StreamSpec};
use shard::Shards;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use super::hidden_streams::{self, HiddenStreamError};
use crate::services::intake::DeliveryErrors;

/// The interval between retries.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// The timeout for delivery streams to accept records at start.
const START_MAX: Duration = Duration::from_secs(30);

/// The options of [`Deliveries`].
pub(super) struct DeliveriesOptions {
    pub(super) catalog: Arc<DeliveryCatalog>,
    /// The streams that store the records of DirectPut producers.
    pub(super) sources: Arc<LocalCatalog>,
    /// Writes to `sources`.
    pub(super) source_writer: Arc<dyn connectors::Streams>,
    /// The streams of users.
    pub(super) streams: Arc<LocalCatalog>,
    pub(super) shards: Shards,
    pub(super) keys: Arc<MasterKeys>,
    pub(super) context: Arc<Context>,
    /// Receives the errors of invalid configurations, so that producers get them.
    pub(super) delivery_errors: DeliveryErrors,
}

impl DeliveriesOptions {
    fn source_of(&self, stream: &DeliveryStream, sharing: &Sharing) -> Source {
        let sharing = sharing.clone();
        let shards = self.shards.clone();
        match stream.source() {
            Some(name) => {
                let catalog = Arc::clone(&self.streams) as Arc<dyn Catalog>;
                let writer = Arc::clone(&self.context.streams);
                Source { catalog, stream: name, shards, writer, sharing }
            }
            None => {
                let catalog = Arc::clone(&self.sources) as Arc<dyn Catalog>;
                let writer = Arc::clone(&self.source_writer);
                Source { catalog, stream: stream.name.clone(), shards, writer, sharing }
            }
        }
    }
}

/// The background task of [`Deliveries`].
pub(super) struct RunningDeliveries {
    stop: oneshot::Sender<()>,
    running: JoinHandle<()>,
}

impl RunningDeliveries {
    /// Stops all deliveries. They have a limited time to deliver the records they have already read.
    pub(super) async fn stop(self) {
        // Both fail only if the task has already ended.
        let _ = self.stop.send(());
        let _ = self.running.await;
    }
}

/// Waits until all delivery streams accept records, and encrypt them if their specs demand it with a known key. Returns
/// false after [`START_MAX`].
pub(super) async fn wait_until_serving(
    catalog: &DeliveryCatalog,
    sources: &LocalCatalog,
    keys: &MasterKeys,
) -> bool {
    let is_serving = |stream: &Arc<DeliveryStream>| {
        let has_source = || {
            let source = sources.get(&stream.name).filter(|source| source.uid == stream.uid);
            let wanted = wanted_master_key(stream).filter(|key_id| keys.contains(key_id));
            source.is_some_and(|source| {
                matches!(source.phase, Phase::Active | Phase::Updating)
                    && (wanted.is_none() || source.master_key() == wanted)
            })
        };
        match stream.phase {
            DeliveryPhase::Creating => false,
            DeliveryPhase::Active => !stream.is_direct_put() || has_source(),
            DeliveryPhase::Deleting => true,
        }
    };
    let (mut changes, mut source_changes) = (catalog.changes(), sources.changes());
    let serving = async {
        while !catalog.list(None, usize::MAX).iter().all(is_serving) {
            let is_closed = tokio::select! {
                changed = changes.changed() => changed.is_err(),
                changed = source_changes.changed() => changed.is_err(),
            };
            if is_closed {
                return;
            }
        }
    };
    tokio::time::timeout(START_MAX, serving).await.is_ok()
}

/// The master key for the producers' records in the spec.
fn wanted_master_key(stream: &DeliveryStream) -> Option<&str> {
    stream.spec.encryption.as_ref().map(|encryption| encryption.key_id.as_str())
}

pub(super) struct Deliveries {
    options: DeliveriesOptions,
    groups: Groups,
    sharing: Sharing,
}

/// Why reconciling a delivery stream failed. It is retried.
#[derive(Debug, thiserror::Error)]
enum DeliveryStepError {
    #[error(transparent)]
    Change(#[from] ChangeError),
    #[error("configure the storage of the producers' records")]
    Source(#[from] HiddenStreamError),
    #[error("remove the checkpoints of the delivery stream from a shard")]
    Forget(#[source] shard::AppendError),
}

impl Deliveries {
    pub(super) fn new(options: DeliveriesOptions) -> Deliveries {
        let sharing = Sharing::alone(rand::random());
        Deliveries { options, groups: Groups::default(), sharing }
    }

    /// Starts a background task that follows the catalog.
    pub(super) fn start(mut self) -> RunningDeliveries {
        let (stop, stopped) = oneshot::channel();
        let running = tokio::spawn(async move {
            tokio::select! {
                () = self.run() => {}
                _ = stopped => self.groups.stop().await,
            }
        });
        RunningDeliveries { stop, running }
    }

    async fn run(&mut self) {
        let mut changes = self.options.catalog.changes();
        let mut sources = self.options.sources.changes();
        loop {
            changes.mark_unchanged();
            sources.mark_unchanged();
            let failed = self.reconcile_all().await;
            let retry = tokio::time::sleep(RETRY_PAUSE);
            tokio::select! {
                changed = changes.changed() => if changed.is_err() { return },
                changed = sources.changed() => if changed.is_err() { return },
                () = retry, if failed => {}
            }
        }
    }

    async fn reconcile_all(&mut self) -> bool {
        let DeliveriesOptions { catalog, sources, .. } = &self.options;
        let is_owned = |source: &Stream| {
            catalog.get(&source.name).is_some_and(|owner| owner.uid == source.uid)
        };
        let mut failed = !hidden_streams::remove_orphans(sources, is_owned).await;
        for stream in self.options.catalog.list(None, usize::MAX) {
            match self.reconcile(&stream).await {
                Ok(is_done) => failed |= !is_done,
                // A concurrent change of the delivery stream also wakes this task.
                Err(
                    DeliveryStepError::Change(ChangeError::Conflict(_))
                    | DeliveryStepError::Source(HiddenStreamError::Change(ChangeError::Conflict(_))),
                ) => failed = true,
                Err(error) => {
                    failed = true;
                    let error = anyhow::Error::from(error);
                    tracing::warn!(delivery_stream = %stream.name, "reconciling a delivery stream failed, retrying: {error:#}");
                }
            }
        }
        failed
    }

    /// Makes one change. Returns false if the delivery stream needs a retry. Changes of a catalog wake the task, so
    /// they need none.
    async fn reconcile(&mut self, stream: &Arc<DeliveryStream>) -> Result<bool, DeliveryStepError> {
        if stream.phase == DeliveryPhase::Deleting {
            return self.delete(stream).await;
        }
        if let Some(spec) = source_stream_spec(&stream.spec)
            && !self.reconcile_source(stream, spec).await?
        {
            return Ok(true);
        }
        if stream.phase == DeliveryPhase::Creating {
            let active = DeliveryStream { phase: DeliveryPhase::Active, ..(**stream).clone() };
            self.options.catalog.replace(active).await?;
            return Ok(true);
        }
        Ok(self.start_delivery(stream))
    }

    /// Starts the delivery, or restarts it after a change. Returns false while the previous configuration is still
    /// being stopped.
    fn start_delivery(&mut self, stream: &Arc<DeliveryStream>) -> bool {
        let source = || self.options.source_of(stream, &self.sharing);
        let why = match self.groups.run(&self.options.context, stream, source) {
            RunResult::Unchanged => return true,
            RunResult::Stopping => return false,
            RunResult::Started => self.missing_key(stream).inspect(|why| {
                tracing::error!(delivery_stream = %stream.name, "refusing records, which would be stored in plain text: {why}");
            }),
            RunResult::Invalid(error) => {
                let why = format!("{:#}", anyhow::Error::from(error));
                tracing::warn!(delivery_stream = %stream.name, "invalid configuration, delivery stopped: {why}");
                Some(why)
            }
        };
        self.options.delivery_errors.set(stream.uid, why);
        true
    }

    /// Returns an error if the producers' records cannot be encrypted as the spec demands. They are refused then.
    fn missing_key(&self, stream: &DeliveryStream) -> Option<String> {
        let is_missing =
            |key_id: &&str| stream.is_direct_put() && !self.options.keys.contains(key_id);
        let key_id = wanted_master_key(stream).filter(is_missing)?;
        Some(format!("spec.encryption.keyId: the key file has no key {key_id}"))
    }

    /// Returns true once the source stream of a DirectPut delivery stream accepts records.
    async fn reconcile_source(
        &self,
        stream: &DeliveryStream,
        mut spec: StreamSpec,
    ) -> Result<bool, HiddenStreamError> {
        let DeliveriesOptions { sources, keys, delivery_errors, .. } = &self.options;
        // Producers get this error, and the stored records are still delivered.
        if let Some(why) = self.missing_key(stream) {
            let current = sources.get(&stream.name);
            spec.encryption = current
                .as_deref()
                .and_then(Stream::master_key)
                .map(|id| Encryption { key_id: id.to_owned() });
            delivery_errors.set(stream.uid, Some(why));
        }
        hidden_streams::reconcile(sources, keys, (stream.name.clone(), stream.uid), &spec, None)
            .await
    }

    async fn delete(&mut self, stream: &DeliveryStream) -> Result<bool, DeliveryStepError> {
        if !self.groups.remove(stream.uid).await {
            return Ok(false);
        }
        if stream.is_direct_put() {
            match self.options.sources.get(&stream.name) {
                Some(source) if source.uid == stream.uid => {
                    hidden_streams::remove(&self.options.sources, &source).await?;
                    return Ok(true);
                }
                _ => {}
            }
        } else {
            self.remove_checkpoints(stream).await?;
        }
        self.options.catalog.remove(stream.name.clone(), stream.version).await?;
        self.options.context.statuses.forget(&stream.name);
        self.options.delivery_errors.set(stream.uid, None);
        tracing::info!(delivery_stream = %stream.name, "delivery stream deleted");
        Ok(true)
    }

    async fn remove_checkpoints(&self, stream: &DeliveryStream) -> Result<(), DeliveryStepError> {
        let source = self.options.source_of(stream, &self.sharing);
        let Some(read) = source.catalog.get(&source.stream) else { return Ok(()) };
        let names = consumer_names(stream);
        for shard in read.shards.shards() {
            if let Some(handle) = source.shards.find(read.uid, shard.id) {
                names.forget(&handle).await.map_err(DeliveryStepError::Forget)?;
            }
        }
        Ok(())
    }
}
