//! The controller of FaceCollections. It only gives their deletion a way back.

use kube::runtime::controller::Action;
use resources::FaceCollection;

use super::shared::{ControllerParts, Kind, Reconciled, Reconciler};
use crate::metrics::{Outcome, ReconciledKind};

impl Kind for FaceCollection {
    const LABEL: ReconciledKind = ReconciledKind::FaceCollection;
}

struct FaceCollections;

/// Reconciles until a watch ends.
pub(crate) async fn run(parts: ControllerParts) {
    let controller = parts.controller();
    parts.run(controller, FaceCollections).await;
}

impl Reconciler for FaceCollections {
    type Resource = FaceCollection;

    async fn reconcile(&self, parts: &ControllerParts, collection: &FaceCollection) -> Reconciled {
        Ok(parts
            .guard(collection, false)
            .await?
            .unwrap_or((Action::await_change(), Outcome::Unchanged)))
    }
}
