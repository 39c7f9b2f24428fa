//! PutMetricData. The timestamps of data are ignored, because Prometheus takes the time of its scrape.

use std::time::Instant;

use aws_protocol::shapes::{Anything, Checks, Counted, Nested, Shape, TextRule, shapes};
use aws_protocol::{ApiError, Encoding, ErrorCode, query};
use aws_service::{Body, Call, Permission, ResourceTarget, ResourceType};
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use serde_json::Map;

use super::CloudWatchService;
use crate::client_metrics::{ClientDatum, MetricStatistics};

const BODY_BYTES_MAX: usize = 1 << 20;
const METRICS: ResourceType = ResourceType::new("Metric", "metrics", "cloudwatch", "metric");

pub(super) const PERMISSION: Permission = Permission::new("create");

type NamespaceData = (String, Vec<ClientDatum>);

shapes! {
    PutMetricDataInput {
        Namespace: String, Always, TextRule::any(1, 255);
        MetricData: Vec<MetricDatum>, Always, Counted(1..=1_000, Nested);
        #[serde(skip_serializing)]
        EntityMetricData: IgnoredAny, Never, Anything;
    }
    MetricDatum {
        MetricName: String, Always, TextRule::any(1, 255);
        Dimensions: Vec<Dimension>, Never, Counted(0..=30, Nested);
        Unit: String, Never, TextRule::any(1, 32);
        Value: Double, Never, Anything;
        Values: Vec<Double>, Never, Counted(0..=150, Anything);
        Counts: Vec<Double>, Never, Anything;
        StatisticValues: StatisticSet, Never, Nested;
    }
    Dimension {
        Name: String, Always, TextRule::any(1, 255);
        Value: String, Always, TextRule::any(1, 1_024);
    }
    StatisticSet {
        SampleCount: Double, Always, Anything;
        Sum: Double, Always, Anything;
        Minimum: Double, Always, Anything;
        Maximum: Double, Always, Anything;
    }
}

/// A form has its numbers as texts.
#[derive(Clone, Serialize, Deserialize)]
#[serde(untagged, expecting = "expected a number")]
pub(crate) enum Double {
    Number(f64),
    Text(String),
}

impl Double {
    fn value(&self) -> f64 {
        match self {
            Double::Number(number) => *number,
            Double::Text(text) => text.parse().unwrap_or(f64::NAN),
        }
    }
}

pub(super) fn check(
    call: &Call<'_, CloudWatchService, true>,
) -> Result<(ResourceTarget<()>, NamespaceData), ApiError> {
    let invalid = |message: &str| ApiError::new(ErrorCode::InvalidParameterValue, message);
    let input: PutMetricDataInput = match (call.encoding(), call.body().bytes()) {
        (_, body) if BODY_BYTES_MAX < body.len() => {
            return Err(invalid("The request is larger than 1 MiB."));
        }
        (Encoding::Query, body) => query::decode(body)?,
        _ => call.decode()?,
    };
    if input.EntityMetricData.is_some() {
        return Err(invalid("EntityMetricData is not supported; use MetricData."));
    }
    let mut checks = Checks::default();
    input.check(&mut checks, "");
    checks.finish().map_err(|error| invalid(&error.message))?;
    let data = input.MetricData.into_iter().flatten().zip(1..);
    let data = data.map(|(datum, number)| {
        parse(datum).map_err(|what| invalid(&format!("MetricData.member.{number} {what}.")))
    });
    Ok((METRICS.all(), (input.Namespace.unwrap_or_default(), data.collect::<Result<_, _>>()?)))
}

pub(super) async fn run(
    service: &CloudWatchService,
    (): (),
    (namespace, data): NamespaceData,
) -> Result<Body<Map<String, serde_json::Value>>, ApiError> {
    service.metrics.add(&service.identity.account, &namespace, data, Instant::now());
    Ok(Body(Map::new()))
}

fn parse(datum: MetricDatum) -> Result<ClientDatum, &'static str> {
    let (values, counts) = (datum.Values.unwrap_or_default(), datum.Counts.unwrap_or_default());
    if !counts.is_empty() && counts.len() != values.len() {
        return Err("must have as many Counts as Values");
    }
    let counts = counts.iter().map(Double::value).chain(std::iter::repeat(1.0));
    let listed =
        values.iter().zip(counts).map(|(value, count)| MetricStatistics::of(value.value(), count));
    let statistics =
        match (datum.Value, listed.reduce(MetricStatistics::merge), datum.StatisticValues) {
            (Some(value), None, None) => MetricStatistics::of(value.value(), 1.0),
            (None, Some(listed), None) => listed,
            (None, None, Some(set)) => {
                let [count, sum, minimum, maximum] =
                    [set.SampleCount, set.Sum, set.Minimum, set.Maximum]
                        .map(|it| it.map_or(f64::NAN, |it| it.value()));
                MetricStatistics { count, sum, minimum, maximum }
            }
            _ => return Err("must have exactly one of Value, Values and StatisticValues"),
        };
    let MetricStatistics { count, sum, minimum, maximum } = statistics;
    if count < 0.0 || ![count, sum, minimum, maximum].into_iter().all(f64::is_finite) {
        return Err("must have finite numbers, and no negative count");
    }
    let mut dimensions: Vec<_> =
        datum.Dimensions.into_iter().flatten().filter_map(|it| it.Name.zip(it.Value)).collect();
    dimensions.sort();
    if dimensions.windows(2).any(|pair| pair[0].0 == pair[1].0) {
        return Err("has two dimensions with the same name");
    }
    let (name, unit) =
        (datum.MetricName.unwrap_or_default(), datum.Unit.unwrap_or_else(|| "None".to_owned()));
    Ok(ClientDatum { name, unit, dimensions, statistics })
}
