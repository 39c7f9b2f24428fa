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

use auth::Caller;
use aws_protocol::{ApiError, Encoding};
use aws_service::Request;
use catalog::{Catalog, ChangeError, Entries, LocalCatalog, Phase, Settings, Stream};
use delivery::{Context, Groups, RunResult, Sharing, Source, consumer_names};
use encryption::{MasterKeys, UnwrapError};
use model::Boundaries;
use resource_catalog::{DeliveryCatalog, DeliveryPhase, DeliveryStream};
use resource_rules::delivery::SourceSettings;
use serde_json::json;
use shard::Shards;
use streams_api::StreamsService;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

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
    /// The service on `sources`.
    pub(super) source_streams: StreamsService,
    /// The streams of users.
    pub(super) streams: Arc<LocalCatalog>,
    pub(super) shards: Shards,
    pub(super) keys: Arc<MasterKeys>,
    pub(super) context: Arc<Context>,
    pub(super) caller: Caller,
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
                Source { catalog, stream: name, shards, sharing }
            }
            None => {
                let catalog = Arc::clone(&self.sources) as Arc<dyn Catalog>;
                Source { catalog, stream: stream.name.clone(), shards, sharing }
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
                    && (wanted.is_none() || master_key(&source) == wanted)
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

/// The master key for new records of a source stream.
pub(super) fn master_key(source: &Stream) -> Option<&str> {
    let number = source.settings.encryption?;
    let key = source.data_keys.iter().find(|key| key.number == number);
    key.map(|key| key.key_id.as_str())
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
    #[error("create a data key for the producers' records")]
    DataKey(#[from] UnwrapError),
    #[error("change the encryption of the producers' records")]
    Encryption(#[source] ApiError),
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
        let mut failed = false;
        self.remove_orphans().await;
        for stream in self.options.catalog.list(None, usize::MAX) {
            match self.reconcile(&stream).await {
                Ok(is_done) => failed |= !is_done,
                // A concurrent change of the delivery stream also wakes this task.
                Err(DeliveryStepError::Change(ChangeError::Conflict(_))) => failed = true,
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
        if let SourceSettings::DirectPut { shard_count, retention_hours } =
            SourceSettings::of(&stream.spec)
            && !self.reconcile_source(stream, shard_count, retention_hours).await?
        {
            return Ok(true);
        }
        if stream.phase == DeliveryPhase::Creating {
            let active = DeliveryStream { phase: DeliveryPhase::Active, ..(**stream).clone() };
            self.options.catalog.replace(active).await?;
            return Ok(true);
        }
        let is_started = self.start_delivery(stream);
        // A failed change of the encryption does not prevent the delivery.
        if stream.is_direct_put() {
            self.encrypt(stream).await?;
        }
        Ok(is_started)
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

    /// Removes the source streams of deleted delivery streams.
    async fn remove_orphans(&self) {
        for source in self.options.sources.list(None, usize::MAX) {
            let owner = self.options.catalog.get(&source.name);
            let is_owned = owner.is_some_and(|owner| owner.uid == source.uid);
            if !is_owned && source.phase != Phase::Deleting {
                let deleting = Stream { phase: Phase::Deleting, ..(*source).clone() };
                if let Err(error) = self.options.sources.replace(deleting).await {
                    tracing::warn!(delivery_stream = %source.name, "removing the records of a deleted delivery stream failed, retrying: {error}");
                }
            }
        }
    }

    /// Creates or updates the source stream of a DirectPut delivery stream. Returns true once it accepts records.
    async fn reconcile_source(
        &self,
        stream: &DeliveryStream,
        shard_count: u32,
        retention_hours: u32,
    ) -> Result<bool, DeliveryStepError> {
        let desired =
            Boundaries::uniform(shard_count).expect("the spec is valid: at least one shard");
        let Some(current) = self.options.sources.get(&stream.name) else {
            let settings = Settings { retention_hours, ..Settings::default() };
            let (name, now) = (stream.name.clone(), self.options.context.clock.now());
            let mut made = Stream::new(name, stream.uid, now, desired, settings);
            let why = self.missing_key(stream);
            if let Some(key_id) = wanted_master_key(stream).filter(|_| why.is_none()) {
                // Encrypts the first record, too: `encrypt` needs an active stream.
                streams_api::set_master_key(&mut made, &self.options.keys, key_id)?;
            }
            self.options.delivery_errors.set(stream.uid, why);
            self.options.sources.create(made).await?;
            return Ok(false);
        };
        if current.uid != stream.uid {
            // The source stream of a deleted delivery stream with this name is still being removed.
            return Ok(false);
        }
        if current.phase == Phase::Active {
            let mut changed = (*current).clone();
            changed.settings.retention_hours = retention_hours;
            if changed.desired != desired {
                (changed.desired, changed.phase) = (desired, Phase::Updating);
            }
            if changed != *current {
                self.options.sources.replace(changed).await?;
            }
        }
        Ok(matches!(current.phase, Phase::Active | Phase::Updating))
    }

    /// Starts or stops the encryption of the source stream.
    async fn encrypt(&self, stream: &DeliveryStream) -> Result<(), DeliveryStepError> {
        let Some(source) = self.options.sources.get(&stream.name) else { return Ok(()) };
        let (operation, key) = match (master_key(&source), wanted_master_key(stream)) {
            (Some(current), Some(wanted)) if current == wanted => return Ok(()),
            (None, None) => return Ok(()),
            (_, Some(wanted)) if !self.options.keys.contains(wanted) => return Ok(()),
            (_, Some(wanted)) => ("StartStreamEncryption", wanted),
            (Some(current), None) => ("StopStreamEncryption", current),
        };
        let body =
            json!({"StreamName": stream.name.as_str(), "EncryptionType": "KMS", "KeyId": key});
        let (body, caller) = (body.to_string(), &self.options.caller);
        let body = &body.into();
        let request = Request { operation, encoding: Encoding::Json, caller, body };
        let called = aws_service::call(&self.options.source_streams, request);
        called.await.map(drop).map_err(DeliveryStepError::Encryption)
    }

    async fn delete(&mut self, stream: &DeliveryStream) -> Result<bool, DeliveryStepError> {
        if !self.groups.remove(stream.uid).await {
            return Ok(false);
        }
        if stream.is_direct_put() {
            match self.options.sources.get(&stream.name) {
                Some(source) if source.uid == stream.uid => {
                    if source.phase != Phase::Deleting {
                        let deleting = Stream { phase: Phase::Deleting, ..(*source).clone() };
                        self.options.sources.replace(deleting).await?;
                    }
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
