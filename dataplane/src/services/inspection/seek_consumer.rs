//! SeekConsumer: moves a stopped KCL application to a time.

use std::sync::Arc;

use aws_protocol::{ApiError, Timestamp};
use aws_service::{
    AdditionalPermission, Body, Permission, ResourceTarget, ResourceType, invalid_argument,
};
use consumer_lag::{ConsumerLag, SeekPlan};
use model::StreamName;
use resource_catalog::LeaseTable;
use serde::{Deserialize, Serialize};
use table_api::TABLES;

use super::queue::WorkQueue;
use super::{Call, InspectionService, name_of, named};

static SEEKS: WorkQueue = WorkQueue::new(8, 0);

/// A misspelt member must not move an application to the default time.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase", deny_unknown_fields)]
pub(super) struct Request {
    #[serde(rename = "Name")]
    _name: Option<String>,
    timestamp: Option<Timestamp>,
    stream_name: Option<StreamName>,
    #[serde(default)]
    dry_run: bool,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct SeekOutput {
    timestamp: Timestamp,
    before: ConsumerLag,
    after: ConsumerLag,
}

pub(super) const PERMISSION: Permission = Permission::new("update").on("items");

pub(super) fn check(
    call: &Call<'_>,
) -> Result<(ResourceTarget<Arc<LeaseTable>>, Request), ApiError> {
    let delete = AdditionalPermission {
        action: "dynamodb:DeleteItem",
        permission: Permission::new("delete").on("items"),
        resource_type: TABLES,
        name: Some(name_of(call)?),
    };
    Ok((
        named(call, TABLES, &*call.service.catalogs.lease_tables)?.requiring([delete]),
        call.decode()?,
    ))
}

pub(super) async fn run(
    service: &InspectionService,
    table: Arc<LeaseTable>,
    request: Request,
) -> Result<Body<SeekOutput>, ApiError> {
    let _admitted = SEEKS.admit()?;
    let now = Timestamp(service.clock.now());
    let timestamp = request.timestamp.unwrap_or(now);
    if now < timestamp {
        return Err(invalid_argument("the time is in the future"));
    }
    let find = |name| {
        service
            .streams
            .get(&name)
            .ok_or_else(|| ResourceType::STREAM.kind.not_found(&name, &service.identity))
    };
    let stream = request.stream_name.map(find).transpose()?;
    let plan = SeekPlan::new(Arc::clone(&service.consumers), table, stream, timestamp.0).await?;
    let [before, after] = [&plan.before, &plan.after].map(|lag| lag.clone().with_shards_max(0));
    if !request.dry_run {
        plan.apply().await?;
    }
    Ok(Body(SeekOutput { timestamp, before, after }))
}
