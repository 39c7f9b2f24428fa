//! CheckManifest: the errors of a manifest that show without the existing resources. It changes nothing.

use std::sync::Arc;

use analytics_runner::sql_process;
use aws_protocol::ApiError;
use aws_service::{Body, Permission, ResourceTarget, invalid_argument};
use model::UnixMillis;
use resource_rules::bindings::Bindings;
use resource_rules::{Manifest, ManifestError, parse_manifests};
use resources::analytics_app::Runtime;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use ts_rs::TS;

use super::queue::WorkQueue;
use super::{Call, InspectionService, kind_of};
use crate::kinds::new_entry;
use crate::services::intake::check_deliverable;

static CHECKS: WorkQueue = WorkQueue::new(8, 1);
const BYTES_MAX: usize = 256 << 10;
const ERRORS_MAX: usize = 20;

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Request {
    /// Not YAML, whose aliases can make gigabytes of a small text.
    #[serde(default)]
    manifest: Value,
}

#[derive(Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Checked {
    errors: Vec<String>,
    /// False on Kubernetes, where the API server applies manifests.
    can_apply: bool,
}

pub(super) const PERMISSION: Permission = Permission::new("list");

pub(super) fn check(call: &Call<'_>) -> Result<(ResourceTarget<()>, Value), ApiError> {
    if BYTES_MAX < call.body().bytes().len() {
        return Err(invalid_argument(format!("A request has at most {BYTES_MAX} bytes.")));
    }
    let Request { manifest } = call.decode()?;
    Ok((kind_of(manifest["kind"].as_str())?.all(), manifest))
}

pub(super) async fn run(
    service: &InspectionService,
    (): (),
    manifest: Value,
) -> Result<Body<Checked>, ApiError> {
    let (now, bindings) = (service.clock.now(), Arc::clone(&service.bindings));
    // The request has no lines.
    let without_line = |error| match error {
        ManifestError::Malformed { what, .. } => what,
        other => ManifestError::to_string(&other),
    };
    let check = move || match parse_manifests(&manifest.to_string()) {
        Ok(parsed) => Vec::from_iter(parsed.iter().flat_map(|it| errors_of(it, &bindings, now))),
        Err(errors) => errors.into_iter().map(without_line).collect(),
    };
    let mut errors = CHECKS.admit()?.run(check).await?;
    errors.truncate(ERRORS_MAX);
    Ok(Body(Checked { errors, can_apply: service.can_apply }))
}

fn errors_of(manifest: &Manifest, bindings: &Arc<Bindings>, now: UnixMillis) -> Vec<String> {
    if let Err(errors) = manifest.validate() {
        return errors.iter().map(ToString::to_string).collect();
    }
    match manifest {
        Manifest::AnalyticsApp(app) if app.spec.runtime == Runtime::Sql => {
            sql_process::check(&app.spec, now)
                .unwrap_or_else(|why| vec![format!("spec.sql: {why}")])
        }
        Manifest::DeliveryStream(resource) => {
            let entry = new_entry(&**resource).map_err(|error| error.to_string());
            Vec::from_iter(entry.and_then(|entry| check_deliverable(&entry, bindings)).err())
        }
        _ => Vec::new(),
    }
}
