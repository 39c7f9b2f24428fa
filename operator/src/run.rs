//! `leat-operator run`: serves health, waits for the Lease, and reconciles until that is lost.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, bail};
use kube::Client;
use kube::runtime::events::{Recorder, Reporter};
use model::UnixMillis;
use prometheus_client::registry::Registry;
use resource_rules::names::FIELD_MANAGER;
use telemetry::Readiness;
use tokio::signal::unix::{SignalKind, signal};

use crate::args::RunArgs;
use crate::controllers::shared::ControllerParts;
use crate::controllers::{
    analytics_app, analytics_snapshot, deleted, delivery_stream, face_collection, lease_table,
    stream, video_stream, volume_claim,
};
use crate::lease::Lease;
use crate::metrics::Metrics;
use crate::server::{Served, serve};
use crate::trash::Trash;
use crate::trust::Trust;
use crate::trust::endpoint::EndpointTrust;
use crate::{format_level, observe};

const CONNECT_MAX: Duration = Duration::from_secs(10);
const RETRY_PAUSE: Duration = Duration::from_secs(2);

/// Runs until SIGTERM or SIGINT.
///
/// # Errors
/// The operator cannot start, or it has lost the Lease. Kubernetes then restarts it.
pub(crate) async fn run(args: RunArgs) -> anyhow::Result<()> {
    telemetry::start_logging(args.log_format);
    http_client::egress::configure()?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut registry = Registry::default();
    let metrics = Metrics::register(&mut registry);
    let readiness = Readiness::default();
    let listener = peer::listen(args.listen)?;
    let mut config = kube::Config::infer().await.context("find the cluster")?;
    config.connect_timeout = Some(CONNECT_MAX);
    let client = Client::try_from(config).context("find the cluster")?;
    let (name, identity) = (&args.lease_name, &args.identity);
    let mut lease = Lease::new(client.clone(), &args.namespace, name, identity, metrics.clone());
    let ended = tokio::select! {
        error = serve(listener, Served { registry, readiness: readiness.clone() }) => {
            Err(error).context("serve health")
        }
        ended = lead(client, &args, &mut lease, metrics, &readiness) => ended,
        _ = terminate.recv() => Ok(()),
        _ = interrupt.recv() => Ok(()),
    };
    lease.release().await;
    ended
}

async fn lead(
    client: Client,
    args: &RunArgs,
    lease: &mut Lease,
    metrics: Metrics,
    readiness: &Readiness,
) -> anyhow::Result<()> {
    while let Err(error) = client.apiserver_version().await {
        tracing::warn!(%error, "the API server cannot be reached, will retry");
        tokio::time::sleep(RETRY_PAUSE).await;
    }
    // An operator that waits for the Lease is ready as well.
    readiness.set(true);
    lease.acquire().await;
    let server_time = lease.server_time.map(|(time, at)| (time, at.into()));
    tokio::select! {
        () = lease.keep() => bail!("the Lease {} was lost", args.lease_name),
        () = reconcile(client, args, metrics, server_time) => bail!("a watch ended"),
    }
}

async fn reconcile(
    client: Client,
    args: &RunArgs,
    metrics: Metrics,
    server_time: Option<(UnixMillis, Instant)>,
) {
    let prepare = async || {
        let level = format_level::resolve(&client, &args.namespace, args.format_level).await;
        let level = level.context("cannot determine the format level")?;
        let trust = Trust::start(client.clone(), &args.namespace).await;
        let trust = trust.context("cannot create certificates and keys")?;
        let endpoint =
            EndpointTrust::start(client.clone(), &args.namespace, args.endpoint_certificate());
        let endpoint = endpoint.await.context("cannot create the certificate of the endpoint")?;
        anyhow::Ok((level, Arc::new(trust), Arc::new(endpoint)))
    };
    let (level, trust, endpoint) = loop {
        match prepare().await {
            Ok(prepared) => break prepared,
            Err(error) => tracing::warn!("the operator cannot start, will retry: {error:#}"),
        }
        tokio::time::sleep(RETRY_PAUSE).await;
    };
    let reporter =
        Reporter { controller: FIELD_MANAGER.to_owned(), instance: Some(args.identity.clone()) };
    let recorder = Recorder::new(client.clone(), reporter);
    let (caches, watches) = observe::start(&client, &args.namespace);
    if let Some((time, at)) = server_time {
        watches.memory.trust_time(time, at);
    }
    metrics.replicas.follow(&caches.streams);
    let parts = ControllerParts {
        trash: Trash::new(client.clone(), &args.namespace),
        client,
        caches,
        settings: args.settings(level),
        trust,
        endpoint,
        metrics,
        recorder,
    };
    tokio::select! {
        () = parts.trust.keep() => {}
        () = parts.endpoint.keep() => {}
        () = stream::run(parts.clone(), watches, args.pace()) => {}
        () = delivery_stream::run(parts.clone()) => {}
        () = analytics_app::run(parts.clone()) => {}
        () = analytics_snapshot::run(parts.clone()) => {}
        () = video_stream::run(parts.clone()) => {}
        () = lease_table::run(parts.clone()) => {}
        () = face_collection::run(parts.clone()) => {}
        () = volume_claim::run(parts.clone()) => {}
        () = deleted::run(parts.clone()) => {}
    }
}
