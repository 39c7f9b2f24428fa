//! GetStreamColumns: the columns that a query finds in the newest records of a stream.

use std::time::Duration;

use analytics_api::SampleSource;
use analytics_runner::query::SampledStream;
use analytics_runner::query::reply::QueryInput;
use analytics_runner::sql_process;
use aws_protocol::ApiError;
use aws_service::{
    AdditionalPermission, Body, Permission, ResourceTarget, ResourceType, invalid_argument,
};
use model::StreamName;
use serde::Deserialize;

use super::queue::WorkQueue;
use super::{Call, InspectionService, name_of};

static DISCOVERIES: WorkQueue = WorkQueue::new(8, 1);
const WAIT_MAX: Duration = Duration::from_secs(15);

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Request {
    delimiter: Option<char>,
}

pub(super) const PERMISSION: Permission = Permission::new("get").on("records");

pub(super) fn check(
    call: &Call<'_>,
) -> Result<(ResourceTarget<StreamName>, Option<char>), ApiError> {
    let name = name_of(call)?;
    let found = call.service.streams.get(&name).map(|_| name.clone());
    // The policy of the stream can deny it.
    let read = AdditionalPermission::read_stream(Some(name.clone()));
    Ok((
        ResourceType::STREAM.existing(name, found).requiring([read]),
        call.decode::<Request>()?.delimiter,
    ))
}

pub(super) async fn run(
    service: &InspectionService,
    name: StreamName,
    delimiter: Option<char>,
) -> Result<Body<QueryInput>, ApiError> {
    let admitted = DISCOVERIES.admit()?;
    let sampled = sample(service, name, delimiter).await?;
    let found = admitted.run(move || sql_process::discover(sampled)).await?;
    found.map(Body).map_err(invalid_argument)
}

pub(super) async fn sample(
    service: &InspectionService,
    name: StreamName,
    delimiter: Option<char>,
) -> Result<SampledStream, ApiError> {
    let source = SampleSource::Stream { name: name.clone(), from_oldest: false };
    let samples = tokio::time::timeout(WAIT_MAX, service.samples.read(source)).await;
    let samples = samples.unwrap_or_else(|_| Err(format!("Stream {name} does not respond.")));
    let samples = samples.map_err(invalid_argument)?;
    if samples.is_empty() {
        return Err(invalid_argument(format!("{name} has no records, so its columns are unknown")));
    }
    Ok(SampledStream { name: name.to_string(), samples, delimiter })
}
