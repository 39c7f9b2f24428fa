//! Checks the servers of a delivery stream when it starts, so that a mistake is reported before the first record.
//! The delivery does not wait for the result.

use std::time::Duration;

use connectors::http::Connector;
use connectors::text::one_line;
use serde_json::{Value, json};
use tokio::sync::watch;

use super::objects::ObjectOutput;
use super::pipeline::{Output, Pipeline, ServerSettings};
use super::status::{CheckState, DeliveryFailure};
use super::stop::{Stop, stop_requested};

const CHECK_MAX: Duration = Duration::from_secs(20);
/// The pause after a failed check grows by a second each time, up to this length.
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// Repeats the checks until they pass, or the delivery stops.
pub(super) async fn run(pipeline: &Pipeline, mut stopped: watch::Receiver<Stop>) {
    let checks = async {
        let mut attempts = 0_u32;
        let delivered = &pipeline.metrics.delivery.records;
        let at_start = delivered.get();
        while let Err(message) = check_all(pipeline, at_start < delivered.get()).await {
            attempts += 1;
            if attempts.is_power_of_two() {
                tracing::warn!(delivery_stream = %pipeline.name, attempts, "{message}");
            }
            let failure = DeliveryFailure { at: pipeline.context.clock.now(), attempts, message };
            pipeline.status.set_check(CheckState::Failed(failure));
            tokio::time::sleep(Duration::from_secs(attempts.into()).min(PAUSE_MAX)).await;
        }
        tracing::info!(delivery_stream = %pipeline.name, "connection check passed");
        pipeline.status.set_check(CheckState::Passed);
    };
    tokio::select! {
        () = checks => {}
        () = stop_requested(&mut stopped) => {}
    }
}

async fn check_all(pipeline: &Pipeline, has_delivered: bool) -> Result<(), String> {
    let function = async {
        let Some(transformer) = &pipeline.transformer else { return Ok(()) };
        transformer.check().await.map_err(|error| one_line(&error))
    };
    let backup = match pipeline.copies.as_ref().map(|it| &it.output) {
        Some(Output::Copies(to)) => Some(to),
        _ => pipeline.errors.as_ref(),
    };
    let source = async {
        let Some(mirror) = &pipeline.mirror else { return Ok(()) };
        let request = json!({"StreamName": mirror.stream});
        let described = mirror.client.call::<Value>("DescribeStreamSummary", &request).await;
        described.map(drop).map_err(|error| one_line(&error))
    };
    let (source, destination, function, backup) = tokio::join!(
        in_time("the stream of the mirror", source),
        in_time("the destination", check_destination(pipeline)),
        in_time("the function", function),
        in_time("the backup", check_bucket(backup)),
    );
    // A delivered record is better evidence than a check.
    if has_delivered { backup } else { source.and(destination).and(function).and(backup) }
}

async fn in_time(
    part: &str,
    check: impl Future<Output = Result<(), String>>,
) -> Result<(), String> {
    let late = |_| Err(format!("no response within {} seconds", CHECK_MAX.as_secs()));
    let checked = tokio::time::timeout(CHECK_MAX, check).await.unwrap_or_else(late);
    checked.map_err(|why| format!("cannot reach {part}: {why}"))
}

async fn check_destination(pipeline: &Pipeline) -> Result<(), String> {
    if let Some(ServerSettings { url, tls, secrets }) = &pipeline.server {
        let connector =
            Connector::new(tls.clone(), pipeline.context.environment().secrets, CHECK_MAX);
        secrets
            .iter()
            .try_for_each(|of| connector.secret(of).map(drop))
            .map_err(|error| one_line(&error))?;
        if url.starts_with("http") {
            connector.check(url).await.map_err(|error| one_line(&error))?;
        }
    }
    match &pipeline.output {
        Output::Records(sink) => sink.check().await?,
        Output::Function(it) => it.function.check().await.map_err(|error| one_line(&error))?,
        Output::Tables(_, loader) => loader.check().await.map_err(|error| one_line(&*error))?,
        Output::Objects(_, Some(columns)) => {
            drop(columns.converter().await.map_err(|failure| failure.message)?)
        }
        Output::Objects(_, None) | Output::Copies(_) => {}
    }
    check_bucket(pipeline.output.objects()).await
}

async fn check_bucket(to: Option<&ObjectOutput>) -> Result<(), String> {
    let Some(to) = to else { return Ok(()) };
    to.store.check().await.map_err(|error| one_line(&error))
}
