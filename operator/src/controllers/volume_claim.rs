//! The controller of the volume claims of Leat's pods. A namespace deletes claims and resources at the same time, so a finalizer
//! holds each claim until it is known whether its volume has to stay.

use std::time::Duration;

use k8s_openapi::api::core::v1::{Namespace, PersistentVolumeClaim};
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use kube::runtime::controller::{Action, Controller};
use kube::runtime::watcher;
use operator_core::deleted::{needs_way_back, volume_of};
use serde_json::json;

use super::shared::{ControllerParts, Kind, Reconciled, Reconciler};
use crate::execute::{ExecuteError, has_finalizer};
use crate::metrics::{Outcome, ReconciledKind};
use crate::observe::{INSTANCE, OURS};
use crate::trash::keep::set_with_volumes;

const WAIT_PAUSE: Duration = Duration::from_secs(1);

impl Kind for PersistentVolumeClaim {
    const LABEL: ReconciledKind = ReconciledKind::PersistentVolumeClaim;
}

struct Claims;

/// Reconciles until a watch ends.
pub(crate) async fn run(parts: ControllerParts) {
    let controller =
        Controller::new(Api::all(parts.client.clone()), watcher::Config::default().labels(OURS));
    parts.run(controller, Claims).await;
}

impl Reconciler for Claims {
    type Resource = PersistentVolumeClaim;
    const USES_CACHES: bool = false;

    async fn reconcile(
        &self,
        parts: &ControllerParts,
        claim: &PersistentVolumeClaim,
    ) -> Reconciled {
        let is_deleted = claim.metadata.deletion_timestamp.is_some();
        // An earlier write would conflict with those of the scheduler.
        let is_bound = claim.status.as_ref().and_then(|it| it.phase.as_deref()) == Some("Bound");
        match (is_deleted, has_finalizer(claim)) {
            (false, false) if is_bound && !parts.settings.keep_deleted.is_zero() => {
                parts.set_finalizer(claim, true).await
            }
            (true, true) => {
                match prepare_deletion(parts, claim).await.map_err(ExecuteError::Trash)? {
                    true => parts.set_finalizer(claim, false).await,
                    false => Ok((Action::requeue(WAIT_PAUSE), Outcome::Unchanged)),
                }
            }
            _ => Ok((Action::await_change(), Outcome::Unchanged)),
        }
    }
}

/// Retains the volume if a deleted resource needs it. Returns false while a resource has yet to be stored.
async fn prepare_deletion(
    parts: &ControllerParts,
    claim: &PersistentVolumeClaim,
) -> kube::Result<bool> {
    let namespace = claim.namespace().unwrap_or_default();
    let Some((set, volume)) = claim.labels().get(INSTANCE).zip(volume_of(claim)) else {
        return Ok(true);
    };
    let is_ending = is_ending(parts, &namespace).await?;
    for kind in ["Stream", "AnalyticsApp"] {
        let all = match parts.trash.resources(kind, &namespace).list(&ListParams::default()).await {
            // The definition is deleted.
            Err(kube::Error::Api(status)) if status.code == 404 => continue,
            all => all?,
        };
        for resource in
            all.iter().filter(|it| is_ending || it.metadata.deletion_timestamp.is_some())
        {
            let mut resource = json!(resource);
            resource["kind"] = kind.into();
            if needs_way_back(&resource, &parts.settings)
                && set_with_volumes(&resource).as_ref() == Some(set)
            {
                return Ok(false);
            }
        }
    }
    if parts.trash.of_set(&namespace, set).await?.iter().any(|it| it.state.keeps(volume)) {
        parts.trash.retain(claim).await?;
    }
    Ok(true)
}

/// True if a namespace is being deleted, or is gone.
pub(super) async fn is_ending(parts: &ControllerParts, namespace: &str) -> kube::Result<bool> {
    let found = Api::<Namespace>::all(parts.client.clone()).get_metadata_opt(namespace).await?;
    Ok(found.is_none_or(|it| it.metadata.deletion_timestamp.is_some()))
}
