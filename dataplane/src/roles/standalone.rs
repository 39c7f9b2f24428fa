//! All of Leat in one process on a local directory.
//!
//! ```text
//!  data-dir/lock                            one process at a time, and the format level
//!  data-dir/clock.json                      the time by which records expire
//!  data-dir/identity                        reveals that the directory is a copy
//!  data-dir/bucket-options.json             the options with which `leat repair` finds the buckets
//!  data-dir/inventory.json                  after a clean stop: the files that the next start expects
//!  data-dir/encryption.keys                 master keys, without --encryption-key-file
//!  data-dir/journal/                        the last small commits of all shards
//!  data-dir/catalog/NAME.json               the streams
//!  data-dir/delivery-streams/NAME.json      the delivery streams
//!  data-dir/delivery-sources/NAME.json      the streams that store the records of DirectPut producers
//!  data-dir/applications/NAME.json          the analytics applications
//!  data-dir/analytics/UID.json              the progress of each application
//!  data-dir/application-progress.json       a summary of it, which reveals the loss of these files
//!  data-dir/video-streams/NAME.json         the video streams
//!  data-dir/video-media/UID.json            the streams that store their fragments
//!  data-dir/signaling-channels/NAME.json    the signaling channels
//!  data-dir/face-collections/NAME.json      the face collections, with their encrypted faces
//!  data-dir/lease-tables/NAME.json          the lease tables
//!  data-dir/table-streams/UID.json          the streams that store their items
//!  data-dir/config-objects/objects.json     the Secrets and ConfigMaps of `leat apply`
//!  data-dir/files/                          the directories that resources name, without --files-dir
//!  data-dir/damaged/                        the logs that `leat repair` has replaced
//!  data-dir/shards/UID/SHARD/*.segment      the records of all these streams
//! ```

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use analytics_runner::{Applications, RunningApplications};
use anyhow::{Context, bail};
use auth::{Authenticator, CredentialsFile};
use catalog::{Catalog, Entries, LocalCatalog};
use model::{Clock, FormatLevel};
use prometheus_client::registry::Registry;
use shard::Shards;
use shard_manager::{
    EngineSettings, Reconciler, RetentionClock, ScalingIntervals, ShardManager, start_engine,
    start_scaling,
};
use streams_api::LoadCounters;
use telemetry::Readiness;

use crate::accounts::OneAccount;
use crate::args::StandaloneArgs;
use crate::budgets::Budgets;
use crate::data_dir::{self, DataDirLock};
use crate::kinds::Catalogs;
use crate::server::{
    CONSOLE_PATH, Channels, Console, LocalClients, PlainText, RequestMemory, Server, ServerOptions,
    host_name,
};
use crate::services::analytics::SampleReader;
use crate::services::intake::DeliveryErrors;
use crate::services::manifests::ManifestFile;
use crate::services::own_streams::OwnStreams;
use crate::services::{
    Account, AccountApplications, AccountVideo, Companions, DeliveryParts, Services, Shared,
};
use crate::snapshot_socket;
use crate::stored_catalogs::{DELIVERY_SOURCES, STREAMS, TABLE_STREAMS, VIDEO_MEDIA};
use crate::tls::EndpointTls;
use crate::{host, key_file};
use applier::Applier;
use config_objects::{ConfigObjects, ConfigStore};
use deliveries::Deliveries;
use videos::{DataEndpoint, Videos};

mod applications;
mod applier;
pub(crate) mod bucket_options;
mod config_objects;
mod deliveries;
mod hidden_streams;
pub(crate) mod identity;
pub(crate) mod inventory;
mod manifests;
pub(crate) mod orphans;
mod video_tasks;
mod videos;
mod warm_erasures;

/// The time for requests in progress to finish after a stop signal.
const DRAIN_MAX: Duration = Duration::from_secs(10);

/// The data directory of a server that has stopped. It is still locked.
pub(crate) struct StoppedServer {
    data_dir: PathBuf,
    _lock: DataDirLock,
}

impl StoppedServer {
    /// Writes the inventory, unless a thread of the runtime can still change a catalog.
    pub(crate) fn close(self, has_runtime_ended: bool) {
        let written = match has_runtime_ended {
            true => inventory::write(&self.data_dir),
            false => Err(io::Error::other("background work has not ended")),
        };
        if let Err(error) = written {
            tracing::warn!(%error, "writing the inventory failed, the next start cannot detect missing files");
        }
    }
}

/// Serves until the process receives a stop signal.
pub(crate) async fn run(args: StandaloneArgs) -> anyhow::Result<StoppedServer> {
    telemetry::start_logging(args.log_format);
    let files = ManifestFile::read_all(&args.manifests)?;
    serve(args, &files, async |_| std::future::pending().await).await
}

/// Applies the files, and serves until the process receives a stop signal or `work` completes. `work` gets the address
/// of the server.
pub(crate) async fn serve(
    args: StandaloneArgs,
    files: &[ManifestFile],
    work: impl AsyncFnOnce(SocketAddr),
) -> anyhow::Result<StoppedServer> {
    let started = Instant::now();
    let authenticator = Arc::new(authenticator(&args)?);
    let tls = EndpointTls::open(args.tls_cert.clone(), args.tls_key.clone())?;
    let metrics_listener = args.metrics_listen.map(peer::listen).transpose();
    let metrics_listener = metrics_listener.context("--metrics-listen")?;
    let bucket_options = args.bucket_options()?;
    let bindings = Arc::new(bucket_options.read_bindings()?);
    connectors::egress::configure(&bindings)?;
    let mut wanted = manifests::parse(files, &ConfigObjects::load(&args.data_dir)?)?;
    let default_tier = bucket_options.read_default_tier()?;
    wanted.check_buckets(default_tier.as_ref())?;
    wanted.warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
    host::raise_open_files_limit();
    let mut lock = DataDirLock::acquire(&args.data_dir)?;
    let files_dir = applier::files_dir(&args)?;
    let is_complete = inventory::check(&args.data_dir)?;
    match args.format_level.or(data_dir::is_new(&args.data_dir).then_some(FormatLevel::NEWEST)) {
        Some(level) => lock.raise(&args.data_dir, level)?,
        None if lock.level < FormatLevel::Packs => tracing::info!(
            "records are not compressed at format level 1; `leat get streams` shows what --format-level 2 would save"
        ),
        None => {}
    }

    bucket_options.save(&args.data_dir);

    let mut registry = Registry::default();
    let clock: Arc<dyn Clock> = RetentionClock::start(Some(&args.data_dir), &mut registry);
    let catalogs = Catalogs::open(&args.data_dir)?;
    orphans::keep(&args.data_dir, &catalogs, is_complete).with_context(|| {
        format!("look for records without a stream in {}", args.data_dir.display())
    })?;
    let shard_limit = catalog::ShardLimit::new(host::open_files_max());
    let open_streams = async |directory| {
        let catalog = LocalCatalog::open(&args.data_dir.join(directory))?;
        anyhow::Ok(Arc::new(catalog.within(&shard_limit).await))
    };
    let (catalog, sources) = (open_streams(STREAMS).await?, open_streams(DELIVERY_SOURCES).await?);
    let deliveries = Arc::clone(&catalogs.delivery_streams);
    let (engine, _) = start_engine(
        &EngineSettings {
            data_dir: args.data_dir.clone(),
            backend: args.backend,
            log_threads: args.log_threads,
            tail_mib: args.memory_tail.unwrap_or(Budgets::of_standalone().tail),
            reads_mib: args.memory_reads.unwrap_or(Budgets::of_standalone().reads),
            replication: None,
            pack_mib: Budgets::of_standalone().pack,
            receipts_mib: Budgets::of_standalone().receipts,
            format_level: lock.level,
        },
        &clock,
        &mut registry,
    )?;
    let shards = Shards::default();
    let (video_media, table_streams) =
        (open_streams(VIDEO_MEDIA).await?, open_streams(TABLE_STREAMS).await?);
    let all_streams = [&*catalog, &sources, &video_media, &table_streams];
    let keys = Arc::new(key_file::load(
        args.encryption_key_file.as_deref(),
        &args.data_dir,
        &all_streams,
    )?);
    let forked = [&*catalog, &sources, &table_streams];
    identity::fork_if_copied(&args.data_dir, forked, &*catalogs.video_streams, &keys, clock.now())
        .await?;
    let videos =
        Videos { catalog: Arc::clone(&catalogs.video_streams), media: Arc::clone(&video_media) };
    let load_counters = LoadCounters::default();
    let shared = Shared {
        shards: shards.clone(),
        clock: Arc::clone(&clock),
        region: args.region.clone(),
        refuses_other_arns: args.account_id.is_some(),
        keys: Arc::clone(&keys),
        metrics: streams_api::Metrics::register(&mut registry),
        video_metrics: video_store::Metrics::register(&mut registry),
        load_counters: load_counters.clone(),
        subscribers: Default::default(),
    };
    let account = &args.account();
    let streams = shared.streams(account, Arc::clone(&catalog) as Arc<dyn Catalog>, None);
    let source_streams = shared.streams(account, Arc::clone(&sources) as Arc<dyn Catalog>, None);
    let config = Arc::new(ConfigStore::open(
        &args.data_dir,
        &wanted.config,
        Arc::clone(&deliveries),
        &bindings,
    )?);
    let stores = connectors::ObjectStores::new(Arc::clone(&config) as _, &args.region)
        .with_bindings(Arc::clone(&bindings))
        .with_files_dir(Some(files_dir.clone()));
    let warm_buckets = crate::tiers::warm_buckets(stores.clone(), default_tier.clone());
    let tiers = Arc::new(crate::tiers::start(
        stores,
        default_tier.clone(),
        Budgets::of_standalone(),
        Arc::clone(&clock),
        &mut registry,
    ));
    let parts = DeliveryParts {
        secrets: Arc::clone(&config) as Arc<dyn connectors::Secrets>,
        bindings: Arc::clone(&bindings),
        files_dir: Some(files_dir.clone()),
        memory_mib: args.memory_delivery.unwrap_or(Budgets::of_standalone().delivery),
        metrics: delivery::Metrics::register(&mut registry),
    };
    let context =
        shared.delivery(account, streams.clone(), Arc::clone(&catalog) as Arc<dyn Catalog>, parts);
    let video_environment = context.environment();
    let source_writer: Arc<dyn connectors::Streams> = Arc::new(OwnStreams {
        streams: source_streams.clone(),
        catalog: Arc::clone(&sources) as Arc<dyn Catalog>,
    });
    let analytics_context = analytics_runner::Context {
        catalog: Arc::clone(&catalog) as Arc<dyn Catalog>,
        sources: Arc::clone(&sources) as Arc<dyn Catalog>,
        shards: shards.clone(),
        environment: context.environment(),
        delivery_streams: Arc::clone(&source_writer),
        tables: Arc::new(applications::LocalTables {
            config: Arc::clone(&config),
            stores: Arc::clone(&context.stores),
        }),
        keys: {
            let keys = Arc::new(keys.of_sql_state());
            Arc::new(move || Ok(Arc::clone(&keys)))
        },
        buckets: None,
        metrics: analytics_runner::Metrics::register(&mut registry),
        region: args.region.clone(),
        account: args.account(),
    };
    let running_applications = RunningApplications::default();
    let delivery_errors = DeliveryErrors::default();
    let (invalid, statuses) = (delivery_errors.clone(), context.statuses.clone());
    let video_endpoint = DataEndpoint::default();
    let (deleted, erasures) = warm_erasures::WarmErasures::start(
        &args.data_dir,
        Arc::clone(&warm_buckets),
        &*videos.catalog,
    );
    let video_store = videos.store(&shared, warm_buckets).with_erasures(deleted);
    let video_reports = video_tasks::Reports::default();
    let budgets = Budgets::of_standalone().with_flags(args.memory_requests, args.memory_events);
    let memory = RequestMemory::new(budgets, &mut registry);
    let connector = Channels::alone(memory.signaling.clone());
    let available_bytes = crate::budgets::available_bytes() as u64;
    let models = Arc::new(model_pool::Models::new(&args.data_dir, &files_dir, available_bytes));
    let restore_errors = shard_manager::RestoreErrors::default();
    let applier = Applier {
        restore_errors: restore_errors.clone(),
        streams: Arc::clone(&catalog),
        sources: Arc::clone(&sources),
        table_streams: Arc::clone(&table_streams),
        catalogs: catalogs.clone(),
        config,
        keys: Arc::clone(&keys),
        applications: running_applications.clone(),
        videos: video_store.clone(),
        bindings: Arc::clone(&bindings),
        files_dir: files_dir.clone(),
        default_tier: default_tier.clone(),
    };
    let account = Account {
        apply_files: Some(applier.into_function()),
        id: account.clone(),
        bindings,
        streams,
        sources: source_streams,
        manifest: {
            let (streams, others) = (Arc::clone(&catalog), catalogs.clone());
            Arc::new(move |plural, name| match plural {
                "streams" => Some(serde_json::json!(resource_catalog::resource_of_stream(
                    &*streams.get(name)?
                ))),
                _ => others.manifest(plural, name),
            })
        },
        catalogs,
        delivery_errors: delivery_errors.clone(),
        delivery_error: Arc::new(move |stream| {
            let failure = || Some(statuses.of(&stream.name).failure()?.message);
            invalid.get(stream.uid).or_else(failure)
        }),
        delivery_refusals: {
            let statuses = context.statuses.clone();
            Arc::new(move |stream| statuses.of(&stream.name).refusals())
        },
        applications: AccountApplications {
            status: {
                let running = running_applications.clone();
                Arc::new(move |application| running.status(application))
            },
            progress: {
                let running = running_applications.clone();
                Arc::new(move |application| running.progress(application))
            },
            snapshots: {
                let directory = args.data_dir.join("analytics");
                Arc::new(move |application| {
                    analytics_runner::list_snapshots(&directory, application)
                })
            },
            flink: None,
            enhanced_snapshots: None,
            dashboard: None,
            samples: Arc::new(SampleReader {
                streams: Arc::clone(&catalog) as Arc<dyn Catalog>,
                sources: Arc::clone(&sources) as Arc<dyn Catalog>,
                shards: shards.clone(),
                environment: Some(context.environment()),
                identity: shared.identity(account),
            }),
        },
        companions: Companions::new(&shards, Budgets::of_standalone(), &mut registry),
        table_stream: {
            let streams = Arc::clone(&table_streams);
            Arc::new(move |table| streams.get(&table.uid.hidden_name()))
        },
        video: AccountVideo {
            store: video_store.clone(),
            endpoint: {
                let endpoint = video_endpoint.clone();
                Arc::new(move || endpoint.get())
            },
            session_key: Arc::new(|stream| stream.session_key),
            connector: Arc::new(connector.clone()),
            turn: args.turn.open()?,
            face_keys: Arc::new(keys.of_faces()),
            photos: Arc::new(rekognition_api::PhotoQueue::new(Arc::clone(&models))),
            face_write_limit: None,
            progress: {
                let reports = video_reports.clone();
                Arc::new(move |stream| reports.borrow().get(&stream.uid).cloned())
            },
        },
    };
    let services = Services::new(&shared, &account);
    manifests::check_master_keys(&wanted.streams, &keys)?;
    manifests::check_deliveries(&wanted.others.delivery_streams, &account.bindings)?;
    // Clients that connect before the server is ready wait in the backlog of the socket.
    let listener = peer::listen(args.listen)?;
    let address = listener.local_addr()?;
    video_endpoint.set(&args, address);

    let intervals = ScalingIntervals {
        check: Duration::from_secs(args.on_demand_interval),
        quiet_for: Duration::from_secs(args.on_demand_quiet),
    };
    let scaling = start_scaling(Arc::clone(&catalog), load_counters, intervals);
    let manager = || {
        let directory = args.data_dir.join("shards");
        ShardManager::new(engine.clone(), shards.clone(), directory, Arc::clone(&keys))
    };
    let reconcile = |catalog: &Arc<LocalCatalog>, manager| {
        Reconciler::new(Arc::clone(catalog), manager, Arc::clone(&clock), restore_errors.clone())
            .start()
    };
    let reconciling = [
        reconcile(&catalog, manager().with_tiers(Arc::clone(&tiers))).await,
        reconcile(&sources, manager()).await,
        reconcile(&video_media, manager()).await,
        reconcile(&table_streams, manager().with_tiers(Arc::clone(&tiers))).await,
        hidden_streams::start(Arc::clone(&videos.catalog), video_media, Arc::clone(&keys), false),
        hidden_streams::start(
            Arc::clone(&account.catalogs.lease_tables),
            table_streams,
            Arc::clone(&keys),
            default_tier.is_some(),
        ),
    ];
    let delivering = Deliveries::new(deliveries::DeliveriesOptions {
        catalog: Arc::clone(&deliveries),
        sources: Arc::clone(&sources),
        source_writer,
        streams: Arc::clone(&catalog),
        shards: shards.clone(),
        keys: Arc::clone(&keys),
        context,
        delivery_errors,
    });
    let (mut applied, mut warnings) = (Vec::new(), Vec::new());
    let refused = manifests::apply(
        &*catalog,
        &wanted.streams,
        &keys,
        &restore_errors,
        &mut applied,
        &mut warnings,
    )
    .await?;
    warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
    refused.iter().for_each(|why| tracing::error!("{why}"));
    // Deliveries can write to the streams, which now have the encryption of the manifests.
    let delivering = delivering.start();
    account.catalogs.apply(&wanted.others, &mut applied).await?;
    if !deliveries::wait_until_serving(&*deliveries, &sources, &keys).await {
        tracing::warn!("some delivery streams do not accept records yet");
    }
    let applications = {
        let (catalog, directory) =
            (&account.catalogs.applications, args.data_dir.join("analytics"));
        applications::rename_earlier_progress(&**catalog, &wanted.others.applications, &directory)?;
        let bytes =
            args.memory_analytics.map_or(crate::budgets::available_bytes() / 4, |mib| mib << 20);
        let memory = analytics_runner::StateMemory::ForEach(bytes);
        let running =
            Applications::new(analytics_context, memory, &directory, running_applications);
        applications::start(Arc::clone(catalog), running, &args.data_dir).await
    };
    let video_tasks = video_tasks::start(
        Arc::clone(&videos.catalog),
        video_analysis::Context {
            video: video_store,
            region: args.region.clone(),
            account: args.account(),
            environment: video_environment,
            holder: rand::random(),
            announce: Arc::new(|stream, alert, message| {
                tracing::warn!(video_stream = %stream.name, alert, "alert: {message}");
            }),
            models,
            collections: Arc::clone(&account.catalogs.face_collections),
            face_keys: Box::new(move || Ok(keys.of_faces())),
            console_url: (!args.no_console).then(|| format!("{}/console/", video_endpoint.get())),
        },
        video_reports,
        erasures,
    );
    for line in applied.iter().chain(&wanted.notes).chain(&wanted.directory_notes(&files_dir)) {
        tracing::info!("{line}");
    }

    let consumers = Arc::clone(&services.consumers);
    consumer_lag::start_monitor(&mut registry, shared.subscribers.clone(), move || {
        vec![Arc::clone(&consumers)]
    });
    let (readiness, registry) = (Readiness::default(), Arc::new(registry));
    if let Some(listener) = metrics_listener {
        tokio::spawn(crate::admin::serve(listener, Arc::clone(&registry), readiness.clone()));
    }
    let server = Server::new(ServerOptions {
        accounts: Arc::new(OneAccount { services, authenticator, id: args.account() }),
        local_clients: local_clients(&args),
        tls,
        plain_text: if args.allow_plain_text { PlainText::Allowed } else { PlainText::Refused },
        memory,
        readiness: readiness.clone(),
        local_metrics: Some(registry),
        channels: connector,
        console: Console {
            is_enabled: !args.no_console,
            is_standalone: true,
            needs_key: args.credentials_file.is_some(),
            accepts_tokens: false,
            region: args.region.clone(),
        },
        #[cfg(feature = "kubernetes")]
        dashboards: None,
    });
    // From here on, a stop signal causes an orderly shutdown. Before, it ends the process at once.
    let signal = host::stop_signal()?;
    let stopped = async {
        tokio::select! {
            () = signal => {}
            () = work(address) => {}
        }
    };
    let backups = snapshot_socket::start(args.data_dir.clone(), engine.clone());
    readiness.set(true);
    announce(&args, address, started.elapsed());
    server.serve(listener, stopped, Duration::ZERO, DRAIN_MAX).await;

    tracing::info!("stopping");
    backups.abort();
    scaling.abort();
    video_tasks.stop().await;
    applications.stop().await;
    delivering.stop().await;
    reconciling.iter().for_each(tokio::task::JoinHandle::abort);
    let streams = catalog.list(None, usize::MAX);
    tokio::join!(engine.flush(), tiers.flush_roots(&streams));
    engine.shutdown().await;
    tracing::info!("stopped");
    Ok(StoppedServer { data_dir: args.data_dir, _lock: lock })
}

/// Addresses other than loopback require a credentials file.
fn authenticator(args: &StandaloneArgs) -> anyhow::Result<Authenticator> {
    let Some(file) = &args.credentials_file else {
        if args.listen.ip().is_loopback() {
            return Ok(Authenticator::AnyCredentials);
        }
        bail!(
            "--listen {} is reachable from other machines, which could read and write without \
             authentication: set --credentials-file, or listen on 127.0.0.1",
            args.listen
        );
    };
    let text = std::fs::read_to_string(file).with_context(|| format!("read {}", file.display()))?;
    let CredentialsFile { store, warnings } =
        CredentialsFile::parse(&text).with_context(|| format!("read {}", file.display()))?;
    for warning in warnings {
        tracing::warn!("{}: {warning}", file.display());
    }
    Ok(Authenticator::Store(store))
}

fn local_clients(args: &StandaloneArgs) -> Option<LocalClients> {
    let video_host = args.video_endpoint.as_deref().and_then(host_name);
    let allowed = args.allowed_hosts.iter().cloned().chain(video_host).collect();
    args.credentials_file.is_none().then_some(LocalClients { allowed })
}

fn announce(args: &StandaloneArgs, address: SocketAddr, started: Duration) {
    let scheme = if args.tls_cert.is_some() { "https" } else { "http" };
    tracing::info!(
        data_dir = %args.data_dir.display(),
        "serving Kinesis Data Streams, Data Firehose, Data Analytics and Video Streams on {scheme}://{address} after {} ms",
        started.as_millis()
    );
    let credentials = match &args.credentials_file {
        Some(file) => format!("AWS_SHARED_CREDENTIALS_FILE={}", file.display()),
        None => "AWS_ACCESS_KEY_ID=any AWS_SECRET_ACCESS_KEY=any".to_owned(),
    };
    tracing::info!(
        "to connect AWS clients: export AWS_ENDPOINT_URL_KINESIS={scheme}://{address} AWS_REGION={} {credentials}",
        args.region
    );
    tracing::info!(
        "for the KCL, which also calls DynamoDB and CloudWatch: export AWS_ENDPOINT_URL={scheme}://{address}"
    );
    if !args.no_console {
        tracing::info!("the console is at {scheme}://{address}{CONSOLE_PATH}");
    }
}
