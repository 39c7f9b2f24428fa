//! The AWS services of an account. The roles that serve the API or deliver records build them here.

use std::path::PathBuf;
use std::sync::Arc;

use aws_service::{Authorizer, Declaration, Identity, Service};
use catalog::Catalog;
use companion_api::{ClientMetrics, CloudWatchService, sts};
use consumer_lag::AccountConsumers;
use encryption::MasterKeys;
use firehose_api::{DeliveryError, FirehoseOptions, FirehoseService};
use model::Clock;
use prometheus_client::registry::Registry;
use rekognition_api::{PhotoQueue, RekognitionOptions, RekognitionService};
use resource_catalog::{Application, DeliveryStream, SessionKey, VideoStream};
use resource_rules::bindings::Bindings;
use resources::analytics_app::AppProgress;
use resources::delivery_stream::Refusals;
use resources::video_stream::VideoAnalysisProgress;
use shard::Shards;
use streams_api::{LoadCounters, Metrics, StreamsOptions, StreamsService, SubscriberPositions};
use table_api::{FindTableStream, TableOptions, TableRuntime, TableService};
use video_api::{SignalingOptions, VideoOptions, VideoService};

use crate::budgets::Budgets;
use crate::kinds::Catalogs;
use intake::{DeliveryErrors, SourceIntake};
use manifests::{ApplyFiles, ManifestService};
use own_streams::OwnStreams;

pub(crate) mod analytics;
mod inspection;
pub(crate) mod intake;
pub(crate) mod manifests;
pub(crate) mod own_streams;
mod search;
pub(crate) mod tables;
#[cfg(feature = "kubernetes")]
pub(crate) mod video;

type Build = fn(&Shared, &Account, &VideoService) -> Arc<dyn Service>;

/// The services of Leat. Add new services here.
const SERVICES: &[(&Declaration, Build)] = &[
    (&streams_api::DECLARATION, |_, account, _| Arc::new(account.streams.clone())),
    (&streams_api::INSPECTION, |_, account, _| {
        Arc::new(streams_api::InspectionService::new(account.streams.clone(), search::search))
    }),
    (&firehose_api::DECLARATION, |shared, account, _| {
        Arc::new(FirehoseService::new(firehose(shared, account)))
    }),
    (&lambda_api::DECLARATION, |shared, account, _| {
        Arc::new(lambda_api::LambdaService::new(
            firehose(shared, account),
            Arc::clone(account.streams.catalog()),
        ))
    }),
    (&video_api::DECLARATION, |_, _, video| Arc::new(video.clone())),
    (&rekognition_api::DECLARATION, |shared, account, video| {
        Arc::new(RekognitionService::new(RekognitionOptions {
            collections: Arc::clone(&account.catalogs.face_collections),
            keys: Arc::clone(&account.video.face_keys),
            photos: Arc::clone(&account.video.photos),
            write_limit: account.video.face_write_limit.clone(),
            video: video.clone(),
            progress: Arc::clone(&account.video.progress),
            clock: Arc::clone(&shared.clock),
            authorizer: account.streams.authorizer_with_policies(),
        }))
    }),
    (&analytics_api::DECLARATION, |shared, account, _| {
        Arc::new(account.applications.service(&analytics_api::DECLARATION, shared, account))
    }),
    (&analytics_api::DECLARATION_V1, |shared, account, _| {
        Arc::new(account.applications.service(&analytics_api::DECLARATION_V1, shared, account))
    }),
    (&table_api::DECLARATION, |shared, account, _| Arc::new(lease_tables(shared, account))),
    (&companion_api::CLOUDWATCH, |shared, account, _| {
        Arc::new(CloudWatchService {
            identity: shared.identity(&account.id),
            metrics: account.companions.client_metrics.clone(),
            authorizer: account.streams.authorizer_with_policies(),
        })
    }),
    (&inspection::DECLARATION, |shared, account, _| {
        Arc::new(inspection::InspectionService::new(shared, account))
    }),
    (&manifests::DECLARATION, |shared, account, _| {
        let (identity, apply) = (shared.identity(&account.id), account.apply_files.clone());
        Arc::new(ManifestService { identity, apply })
    }),
];

/// The protocols of the services, and of STS, which belongs to no account.
pub(crate) fn declarations() -> Vec<&'static Declaration> {
    SERVICES.iter().map(|(declaration, _)| *declaration).chain([&sts::DECLARATION]).collect()
}

/// The services of one account. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Services {
    all: Arc<[Arc<dyn Service>]>,
    /// Has requests that are not operations.
    pub(crate) video: VideoService,
    pub(crate) consumers: Arc<AccountConsumers>,
}

impl Services {
    pub(crate) fn new(shared: &Shared, account: &Account) -> Services {
        let video = video(shared, account);
        Services {
            all: SERVICES.iter().map(|(_, build)| build(shared, account, &video)).collect(),
            video,
            consumers: consumers(shared, account),
        }
    }

    /// One of the [`SERVICES`].
    pub(crate) fn get(&self, declaration: &'static Declaration) -> &dyn Service {
        let mut services = self.all.iter();
        let found = services.find(|service| std::ptr::eq(service.declaration(), declaration));
        &**found.expect("an account has every service")
    }

    /// Ends streaming responses, such as those of SubscribeToShard.
    pub(crate) fn stop(&self) {
        self.all.iter().for_each(|service| service.stop());
    }
}

/// The parts that all accounts of a process share.
pub(crate) struct Shared {
    pub(crate) shards: Shards,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) region: String,
    /// See [`Identity::refuses_other_arns`].
    pub(crate) refuses_other_arns: bool,
    pub(crate) keys: Arc<MasterKeys>,
    pub(crate) metrics: Metrics,
    pub(crate) video_metrics: video_store::Metrics,
    /// The load of on-demand streams.
    pub(crate) load_counters: LoadCounters,
    pub(crate) subscribers: SubscriberPositions,
}

/// The parts of lease tables and of CloudWatch that all accounts of a server share.
#[derive(Clone)]
pub(crate) struct Companions {
    tables: TableRuntime,
    client_metrics: ClientMetrics,
}

impl Companions {
    pub(crate) fn new(shards: &Shards, budgets: Budgets, registry: &mut Registry) -> Companions {
        Companions {
            tables: TableRuntime::new(
                shards.clone(),
                budgets.lease_tables << 20,
                rand::random,
                registry,
            ),
            client_metrics: ClientMetrics::register(registry),
        }
    }
}

/// Finds the reported state of a resource: in its status on Kubernetes, and otherwise in this process.
pub(crate) type Lookup<Resource, State> = Arc<dyn Fn(&Resource) -> State + Send + Sync>;

/// Finds a resource as JSON, by its type (as in `streams`) and its name in the AWS API.
pub(crate) type FindManifest =
    Arc<dyn Fn(&str, &model::StreamName) -> Option<serde_json::Value> + Send + Sync>;

/// The parts of one account.
pub(crate) struct Account {
    /// Twelve digits.
    pub(crate) id: String,
    /// The streams of users.
    pub(crate) streams: StreamsService,
    /// The streams that store the records of Firehose producers.
    pub(crate) sources: StreamsService,
    pub(crate) catalogs: Catalogs,
    pub(crate) manifest: FindManifest,
    pub(crate) bindings: Arc<Bindings>,
    /// Delivery streams with errors, which accept no records.
    pub(crate) delivery_errors: DeliveryErrors,
    /// The current error of each delivery stream.
    pub(crate) delivery_error: DeliveryError,
    pub(crate) delivery_refusals: Lookup<DeliveryStream, Vec<Refusals>>,
    pub(crate) applications: AccountApplications,
    pub(crate) video: AccountVideo,
    pub(crate) companions: Companions,
    pub(crate) table_stream: FindTableStream,
    /// `None` on Kubernetes.
    pub(crate) apply_files: Option<ApplyFiles>,
}

impl Account {
    /// Reports a missing source, too.
    fn delivery_error_with_source(&self) -> DeliveryError {
        let (streams, error) = (self.streams.clone(), Arc::clone(&self.delivery_error));
        Arc::new(move |stream| {
            let missing = stream.source().filter(|source| streams.catalog().get(source).is_none());
            missing.map(|source| delivery::missing_source(&source)).or_else(|| error(stream))
        })
    }
}

/// The parts of an account's [`VideoOptions`], [`SignalingOptions`] and [`RekognitionOptions`] that differ between roles.
pub(crate) struct AccountVideo {
    pub(crate) store: video_store::VideoStore,
    pub(crate) endpoint: Arc<dyn Fn() -> String + Send + Sync>,
    pub(crate) session_key: Arc<dyn Fn(&VideoStream) -> SessionKey + Send + Sync>,
    pub(crate) connector: Arc<dyn video_api::ChannelConnector>,
    pub(crate) turn: Option<Arc<video_api::TurnServer>>,
    pub(crate) progress: Lookup<VideoStream, Option<VideoAnalysisProgress>>,
    pub(crate) face_keys: Arc<MasterKeys>,
    pub(crate) photos: Arc<PhotoQueue>,
    pub(crate) face_write_limit: Option<Arc<rekognition_api::WriteLimit>>,
}

/// The analytics applications of an account.
pub(crate) struct AccountApplications {
    pub(crate) status: analytics_api::FindStatus,
    pub(crate) progress: Lookup<Application, Option<AppProgress>>,
    pub(crate) snapshots: analytics_api::SqlSnapshots,
    /// `None` where Leat does not start Apache Flink.
    pub(crate) flink: Option<analytics_api::FlinkState>,
    pub(crate) enhanced_snapshots: Option<Arc<resource_catalog::SnapshotCatalog>>,
    pub(crate) dashboard: Option<analytics_api::DashboardLink>,
    pub(crate) samples: Arc<dyn analytics_api::Samples>,
}

impl AccountApplications {
    fn service(
        &self,
        declaration: &'static Declaration,
        shared: &Shared,
        account: &Account,
    ) -> analytics_api::AnalyticsService {
        let progress = Arc::clone(&self.progress);
        analytics_api::AnalyticsService::new(analytics_api::AnalyticsOptions {
            declaration,
            catalog: Arc::clone(&account.catalogs.applications),
            clock: Arc::clone(&shared.clock),
            identity: shared.identity(&account.id),
            random: rand::random,
            check: analytics_runner::check_spec,
            status: Arc::clone(&self.status),
            error: Arc::new(move |application| progress(application)?.last_error),
            snapshots: Arc::clone(&self.snapshots),
            flink: self.flink.clone(),
            enhanced_snapshots: self.enhanced_snapshots.clone(),
            dashboard: self.dashboard.clone(),
            samples: Arc::clone(&self.samples),
            authorizer: Some(account.streams.authorizer_with_policies()),
        })
    }
}

/// The parts of deliveries that differ between roles.
pub(crate) struct DeliveryParts {
    pub(crate) secrets: Arc<dyn connectors::Secrets>,
    pub(crate) bindings: Arc<Bindings>,
    /// Where the relative paths of directories begin. `None` in pods, which have no such directories.
    pub(crate) files_dir: Option<PathBuf>,
    pub(crate) memory_mib: usize,
    pub(crate) metrics: delivery::Metrics,
}

impl Shared {
    /// For pods that read and write records, but serve no API: they have no subscriptions, and need no master keys.
    #[cfg(feature = "kubernetes")]
    pub(crate) fn for_clients_of_streams(
        shards: Shards,
        region: String,
        registry: &mut Registry,
    ) -> Shared {
        Shared {
            shards,
            clock: Arc::new(model::SystemClock),
            region,
            refuses_other_arns: false,
            keys: Arc::default(),
            metrics: Metrics::register(registry),
            video_metrics: video_store::Metrics::register(registry),
            load_counters: LoadCounters::default(),
            subscribers: SubscriberPositions::default(),
        }
    }

    pub(crate) fn identity(&self, account: &str) -> Identity {
        Identity {
            refuses_other_arns: self.refuses_other_arns,
            ..Identity::new(&self.region, account)
        }
    }

    /// Creates the Kinesis Data Streams service for the streams of a catalog.
    pub(crate) fn streams(
        &self,
        account: &str,
        catalog: Arc<dyn Catalog>,
        authorizer: Option<Arc<dyn Authorizer>>,
    ) -> StreamsService {
        StreamsService::new(StreamsOptions {
            catalog,
            shards: self.shards.clone(),
            clock: Arc::clone(&self.clock),
            identity: self.identity(account),
            random: rand::random,
            keys: Arc::clone(&self.keys),
            metrics: self.metrics.clone(),
            authorizer,
            load_counters: self.load_counters.clone(),
            subscribers: self.subscribers.clone(),
        })
    }

    /// Creates the context for the deliveries of an account. `streams` and `catalog` are for the users' streams, which
    /// can be destinations.
    pub(crate) fn delivery(
        &self,
        account: &str,
        streams: StreamsService,
        catalog: Arc<dyn Catalog>,
        parts: DeliveryParts,
    ) -> Arc<delivery::Context> {
        let DeliveryParts { secrets, bindings, files_dir, memory_mib, metrics } = parts;
        let stores = connectors::ObjectStores::new(Arc::clone(&secrets), &self.region);
        Arc::new(delivery::Context {
            clock: Arc::clone(&self.clock),
            stores: Arc::new(stores.with_files_dir(files_dir).with_bindings(Arc::clone(&bindings))),
            bindings,
            secrets,
            streams: Arc::new(OwnStreams { streams, catalog }),
            random: rand::random,
            memory: delivery::Memory::new(memory_mib << 20),
            metrics,
            statuses: delivery::Statuses::default(),
            region: self.region.clone(),
            account: account.to_owned(),
        })
    }
}

fn firehose(shared: &Shared, account: &Account) -> FirehoseOptions {
    let (keys, bindings) = (Arc::clone(&shared.keys), Arc::clone(&account.bindings));
    let (streams, delivery_errors) = (account.sources.clone(), account.delivery_errors.clone());
    FirehoseOptions {
        catalog: Arc::clone(&account.catalogs.delivery_streams),
        intake: Arc::new(SourceIntake { streams, delivery_errors }),
        clock: Arc::clone(&shared.clock),
        identity: shared.identity(&account.id),
        random: rand::random,
        bindings: Arc::clone(&bindings),
        check: Arc::new(move |stream| intake::check_deliverable(stream, &bindings)),
        delivery_error: account.delivery_error_with_source(),
        has_key: Arc::new(move |id: &str| keys.contains(id)),
        authorizer: Some(account.streams.authorizer_with_policies()),
    }
}

fn lease_tables(shared: &Shared, account: &Account) -> TableService {
    let keys = Arc::clone(&shared.keys);
    TableService::new(TableOptions {
        catalog: Arc::clone(&account.catalogs.lease_tables),
        stream: Arc::clone(&account.table_stream),
        runtime: account.companions.tables.clone(),
        clock: Arc::clone(&shared.clock),
        identity: shared.identity(&account.id),
        has_key: Arc::new(move |id: &str| keys.contains(id)),
        authorizer: account.streams.authorizer_with_policies(),
    })
}

fn consumers(shared: &Shared, account: &Account) -> Arc<AccountConsumers> {
    Arc::new(AccountConsumers {
        account: account.id.clone(),
        streams: Arc::clone(account.streams.catalog()),
        tables: lease_tables(shared, account),
        subscribers: shared.subscribers.clone(),
        shards: shared.shards.clone(),
        clock: Arc::clone(&shared.clock),
    })
}

fn video(shared: &Shared, account: &Account) -> VideoService {
    let (keys, parts) = (Arc::clone(&shared.keys), &account.video);
    let video = VideoService::new(VideoOptions {
        store: parts.store.clone(),
        identity: shared.identity(&account.id),
        endpoint: Arc::clone(&parts.endpoint),
        session_key: Arc::clone(&parts.session_key),
        has_key: Arc::new(move |id: &str| keys.contains(id)),
        authorizer: Some(account.streams.authorizer_with_policies()),
    });
    video.with_signaling(SignalingOptions {
        channels: Arc::clone(&account.catalogs.channels),
        connector: Arc::clone(&parts.connector),
        turn: parts.turn.clone(),
    })
}
