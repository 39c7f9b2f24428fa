//! UpdateAccountSettings.

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::{Body, Permission, ResourceTarget, ResourceType};
use catalog::{Account, Commitment};
use serde::Deserialize;

use crate::account::{COMMITMENT_MIN, Output};
use crate::errors::STREAM;
use crate::service::StreamsService;
use crate::target::Call;

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    minimum_throughput_billing_commitment: Option<Input>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Input {
    status: Option<String>,
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(ResourceTarget<()>, bool), ApiError> {
    const PATH: &str = "minimumThroughputBillingCommitment";
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let mut is_enabled = None;
    let input = request.minimum_throughput_billing_commitment.as_ref();
    if let Some(input) = checks.required(PATH, input) {
        let path = format!("{PATH}.status");
        let status = checks.required(&path, input.status.as_deref());
        is_enabled = checks.one_of(&path, status, &[("ENABLED", true), ("DISABLED", false)]);
    }
    checks.finish()?;
    Ok((ResourceType::STREAM.all(), is_enabled.unwrap_or_default()))
}

pub(crate) async fn run(
    service: &StreamsService,
    _: (),
    is_enabled: bool,
) -> Result<Body<Output>, ApiError> {
    let now = service.now();
    let account = service.options.catalog.account();
    let commitment = match (account.commitment, is_enabled) {
        (Some(Commitment { started, ended }), true) if ended.is_none_or(|end| now < end) => {
            Some(Commitment { started, ended: None })
        }
        (_, true) => Some(Commitment { started: now, ended: None }),
        (Some(Commitment { started, ended: None }), false) => {
            let ended = now.max(started.saturating_add(COMMITMENT_MIN));
            Some(Commitment { started, ended: Some(ended) })
        }
        (unchanged, false) => unchanged,
    };
    let changed = service.options.catalog.replace_account(Account { commitment, ..account }).await;
    let changed = changed.map_err(|error| STREAM.not_changed(&error, service.identity()))?;
    Ok(Body(Output::of(&changed, now)))
}
