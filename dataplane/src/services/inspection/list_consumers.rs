//! ListConsumers: the names of all KCL applications, or of all fan-out consumers.

use aws_protocol::ApiError;
use aws_service::{AdditionalPermission, Body, Permission, ResourceTarget, ResourceType};
use consumer_lag::{ConsumerType, KnownConsumer};
use serde::{Deserialize, Serialize};
use ts_rs::TS;

use super::{Call, InspectionService};

const NAMES_MAX: usize = 1_000;

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Request {
    r#type: ConsumerType,
    next_token: Option<String>,
}

#[derive(Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub(super) struct ConsumerList {
    names: Vec<String>,
    next_token: Option<String>,
}

pub(super) const PERMISSION: Permission = Permission::new("list");

pub(super) fn check(call: &Call<'_>) -> Result<(ResourceTarget<()>, Request), ApiError> {
    let request: Request = call.decode()?;
    let target = match request.r#type {
        ConsumerType::Kcl => table_api::TABLES.all(),
        ConsumerType::FanOut => ResourceType::STREAM.all().requiring([AdditionalPermission {
            action: "kinesis:ListStreamConsumers",
            permission: PERMISSION.on("consumers"),
            resource_type: ResourceType::STREAM,
            name: None,
        }]),
    };
    Ok((target, request))
}

pub(super) async fn run(
    service: &InspectionService,
    (): (),
    request: Request,
) -> Result<Body<ConsumerList>, ApiError> {
    let names = service.consumers.list(request.r#type).into_iter().map(|consumer| match consumer {
        KnownConsumer::Kcl(table) => table.name.to_string(),
        KnownConsumer::FanOut(stream, name) => format!("{}/{name}", stream.name),
    });
    let mut names = Vec::from_iter(names.filter(|name| request.next_token.as_ref() < Some(name)));
    names.sort();
    let next_token = (NAMES_MAX < names.len()).then(|| names[NAMES_MAX - 1].clone());
    names.truncate(NAMES_MAX);
    Ok(Body(ConsumerList { names, next_token }))
}
