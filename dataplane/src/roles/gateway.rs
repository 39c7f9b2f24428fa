//! The gateway: the AWS API of a Kubernetes cluster. It stores no records.
//!
//! ```text
//!  access key     ──► Secret ──► service account (the user) and its namespace (the account)
//!  token          ──► TokenReview ──► temporary key, which carries its user
//!  permissions    ──► SubjectAccessReview on streams, streams/records, ...
//!  signaling      ──► one gateway for each channel, to which the others pass its clients
//!  subscribers    ──► their positions, of which each gateway has a copy
//!  load of shards ──► the pods that store them, for the operator's resharding of on-demand streams
//!  shard          ──► status.shards of its stream ──► pod ──► one connection for all shards of the pod
//! ```

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context;
use prometheus_client::registry::Registry;
use rekognition_api::PhotoQueue;
use shard_manager::RetentionClock;
use streams_api::{LoadCounters, SubscriberPositions};
use telemetry::Readiness;
use video_api::SignalingRooms;

use crate::args::GatewayArgs;
use crate::budgets::Budgets;
use crate::cluster::gateway_peers::GatewayPeers;
use crate::cluster::route;
use crate::kinds::Caches;
use crate::roles::stream::read_keys;
use crate::server::{
    Channels, Console, Dashboards, Gateways, PlainText, RequestMemory, Server, ServerOptions,
};
use crate::services::{Companions, Shared, video};
use crate::tls::{EndpointTls, NodeTls};
use crate::{admin, host};
use accounts::{AccountsOptions, Namespaces};

mod access_keys;
mod access_reviews;
mod account_ids;
mod accounts;
mod data_keys;
mod decisions;
mod flink_certificates;
mod load_report;
mod signaling;
mod signing_key;
mod subscribers;
mod tokens;
mod watch;

/// The time between a stop signal and the end of the listener. Kubernetes stops routing clients here within it.
const LINGER: Duration = Duration::from_secs(5);
/// The time for requests in progress to finish after a stop signal.
const DRAIN_MAX: Duration = Duration::from_secs(20);

/// Serves until the process receives a stop signal.
pub(crate) async fn run(args: GatewayArgs) -> anyhow::Result<()> {
    let started = Instant::now();
    telemetry::start_logging(args.log_format);
    host::raise_open_files_limit();
    // Gateways use their own identity for no namespace.
    connectors::egress::configure(&Default::default())?;
    let tls = EndpointTls::open(args.tls_cert.clone(), args.tls_key.clone())?;
    let node_tls = Arc::new(NodeTls::open(&args.node_tls_dir)?);
    let keys = read_keys(&args.encryption_key_file)?;
    let client = kube::Client::try_default().await.context("find the API server")?;
    let caches = Arc::new(Caches::watch(&client, args.catalog_copy.as_deref()).await?);
    let (streams, channels) = (Arc::clone(&caches.streams), Arc::clone(&caches.channels));

    let mut registry = Registry::default();
    let load_counters = LoadCounters::default();
    let (shards, routes) = route::start(Arc::clone(&streams), Arc::clone(&node_tls));
    load_report::start(load_counters.clone(), routes);
    let dashboards = Dashboards::new(Arc::clone(&keys), &args.video_endpoint);
    flink_certificates::watch(client.clone(), dashboards.clone()).await?;
    let budgets = Budgets::of_pod().with_flags(args.memory_requests, args.memory_events);
    let memory = RequestMemory::new(budgets, &mut registry);
    let rooms = SignalingRooms::new(memory.signaling.clone());
    let positions = SubscriberPositions::default();
    let gateways = match args.namespace.as_deref().zip(args.pod.as_deref()) {
        Some(own) => {
            let peers = GatewayPeers::start(client.clone(), own, node_tls);
            subscribers::start_copying(Arc::clone(&peers), positions.clone(), Arc::clone(&streams));
            let gateways = Gateways::start(Arc::clone(&peers), rooms.clone());
            let (signaling, positions) = (Arc::clone(&gateways), positions.clone());
            peers.listen(args.listen.ip(), move |request, connection| async move {
                match &*request {
                    subscribers::REQUEST => subscribers::send(&positions, connection).await,
                    access => signaling.serve(access, connection).await,
                }
            })?;
            Some(gateways)
        }
        None => None,
    };
    let connector = Channels { rooms: rooms.clone(), gateways };
    let models = video::models(&args.catalog_copy.clone().unwrap_or_else(std::env::temp_dir));
    let valid_keys = access_keys::ValidKeys::watch(client.clone()).await?;
    signing_key::start(client.clone(), args.namespace.as_deref(), valid_keys.clone()).await;
    let accounts = Arc::new(Namespaces::new(AccountsOptions {
        caches,
        valid_keys,
        account_ids: account_ids::AccountIds::watch(client.clone()).await?,
        tokens: tokens::Tokens::new(client.clone(), !args.no_token_sign_in),
        lacks_flink_bucket: args.no_flink_bucket,
        bindings: args.bindings,
        tiered_storage: args.tiered_storage,
        connector: Arc::new(connector.clone()),
        turn: args.turn.open()?,
        video_endpoint: args.video_endpoint.trim_end_matches('/').to_owned(),
        dashboards: dashboards.clone(),
        photos: Arc::new(PhotoQueue::new(Arc::new(models.shared()))),
        face_write_limit: Arc::default(),
        companions: Companions::new(&shards, Budgets::of_pod(), &mut registry),
        shared: Shared {
            refuses_other_arns: false,
            shards,
            clock: RetentionClock::start(None, &mut registry),
            region: args.region.clone(),
            keys: Arc::clone(&keys),
            metrics: streams_api::Metrics::register(&mut registry),
            video_metrics: video_store::Metrics::register(&mut registry),
            load_counters,
            subscribers: positions.clone(),
        },
        client,
    }));
    let monitored = Arc::clone(&accounts);
    consumer_lag::start_monitor(&mut registry, positions, move || monitored.consumers());
    signaling::disconnect_deleted(channels, rooms, args.region.clone());
    data_keys::start(streams, keys);
    let listener = peer::listen(args.listen)?;
    let address = listener.local_addr()?;
    let readiness = Readiness::default();
    let admin = peer::listen((args.listen.ip(), node_config::ADMIN_PORT))?;
    tokio::spawn(admin::serve(admin, Arc::new(registry), readiness.clone()));
    let server = Server::new(ServerOptions {
        accounts,
        local_clients: None,
        tls,
        plain_text: if args.allow_plain_text || args.tls_cert.is_none() {
            PlainText::Allowed
        } else {
            PlainText::Forwarded
        },
        memory,
        readiness: readiness.clone(),
        local_metrics: None,
        channels: connector,
        console: Console {
            is_enabled: !args.no_console,
            is_standalone: false,
            needs_key: true,
            accepts_tokens: !args.no_token_sign_in,
            region: args.region,
        },
        dashboards: Some(dashboards),
    });
    let stopped = host::stop_signal()?;
    readiness.set(true);
    tracing::info!("serving the cluster's streams on {address} after {:?}", started.elapsed());
    server.serve(listener, stopped, LINGER, DRAIN_MAX).await;
    tracing::info!("stopped");
    Ok(())
}
