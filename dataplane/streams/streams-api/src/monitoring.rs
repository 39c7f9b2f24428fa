//! The request and response of EnableEnhancedMonitoring and DisableEnhancedMonitoring.

use std::collections::BTreeSet;

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::Body;
use catalog::{ShardMetric, Stream};
use serde::{Deserialize, Serialize};

use crate::service::StreamsService;
use crate::stream_ref::StreamRef;
use crate::target::{Call, StreamTarget};

const ALL: &str = "ALL";

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Request {
    stream_name: Option<String>,
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    shard_level_metrics: Option<Vec<String>>,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    stream_name: String,
    #[serde(rename = "StreamARN")]
    stream_arn: String,
    current_shard_level_metrics: Vec<&'static str>,
    desired_shard_level_metrics: Vec<&'static str>,
}

/// The metrics of a request or of a stream's settings.
pub(crate) type ShardMetrics = BTreeSet<ShardMetric>;

/// Checks the request of both operations. Returns the stream and the requested metrics.
pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, ShardMetrics), ApiError> {
    let mut checks = Violations::new();
    let Request { stream_name, stream_arn, shard_level_metrics } = call.decode()?;
    let named = StreamRef::check(&mut checks, stream_name.as_deref(), stream_arn.as_deref());
    let requested = check_metrics(&mut checks, shard_level_metrics.as_deref());
    checks.finish()?;
    Ok((StreamTarget::new(call, named.resolve()?), requested))
}

/// Sets the stream's metrics to `combine(current, requested)`.
pub(crate) async fn change(
    service: &StreamsService,
    stream: &Stream,
    requested: &ShardMetrics,
    combine: impl Fn(&ShardMetrics, &ShardMetrics) -> ShardMetrics,
) -> Result<Body<Output>, ApiError> {
    let (name, before) = (&stream.name, &stream.settings.shard_metrics);
    let stored = service.change_active(name, |stream| {
        let wanted = combine(&stream.settings.shard_metrics, requested);
        let is_new = wanted != stream.settings.shard_metrics;
        stream.settings.shard_metrics = wanted;
        Ok(is_new)
    });
    let after = &stored.await?.settings.shard_metrics;
    for metric in before.difference(after) {
        service.options.metrics.remove_shard_metric(name, *metric);
    }
    Ok(Body(Output {
        stream_arn: service.arn(name),
        stream_name: name.to_string(),
        current_shard_level_metrics: names(before),
        desired_shard_level_metrics: names(after),
    }))
}

pub(crate) fn names(metrics: &ShardMetrics) -> Vec<&'static str> {
    metrics.iter().map(|metric| metric.name()).collect()
}

fn check_metrics(checks: &mut Violations, texts: Option<&[String]>) -> ShardMetrics {
    let mut metrics = ShardMetrics::new();
    let Some(texts) = checks.required("shardLevelMetrics", texts) else {
        return metrics;
    };
    checks.list_length("shardLevelMetrics", texts.len(), 1..=ShardMetric::NAMES.len());
    let each = ShardMetric::NAMES.map(|(name, metric)| (name, Some(metric)));
    let set: Vec<(&str, Option<ShardMetric>)> = each.into_iter().chain([(ALL, None)]).collect();
    for text in texts.iter().take(set.len()) {
        match checks.one_of("shardLevelMetrics", Some(text), &set) {
            Some(Some(metric)) => drop(metrics.insert(metric)),
            Some(None) => metrics.extend(ShardMetric::NAMES.map(|(_, metric)| metric)),
            None => {}
        }
    }
    metrics
}
