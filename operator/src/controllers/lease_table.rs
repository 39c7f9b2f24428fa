//! The controller of LeaseTables.

use kube::core::DeserializeGuard;
use kube::runtime::controller::Action;
use kube::runtime::reflector::{ObjectRef, Store};
use kube::runtime::watcher;
use kube::{Api, ResourceExt};
use model::{Clock, SystemClock};
use operator_core::{WorkloadDecision, decide_lease_table};
use resource_rules::names;
use resources::{LeaseTable, Stream};
use serde_json::json;

use super::shared::{ControllerParts, Kind, Reconciled, Reconciler};
use crate::events;
use crate::metrics::{Outcome, ReconciledKind};

impl Kind for LeaseTable {
    const LABEL: ReconciledKind = ReconciledKind::LeaseTable;
}

struct LeaseTables(Store<DeserializeGuard<LeaseTable>>);

/// Reconciles until a watch ends.
pub(crate) async fn run(parts: ControllerParts) {
    let streams: Api<DeserializeGuard<Stream>> = Api::all(parts.client.clone());
    let controller = parts.controller().owns(streams, watcher::Config::default());
    let all = controller.store();
    parts.run(controller, LeaseTables(all)).await;
}

impl Reconciler for LeaseTables {
    type Resource = LeaseTable;

    async fn reconcile(&self, parts: &ControllerParts, table: &LeaseTable) -> Reconciled {
        if let Some(ended) = parts.guard(table, false).await? {
            return Ok(ended);
        }
        let identified = parts.identify(table).await?;
        let table = identified.as_ref().unwrap_or(table);
        let stream = ObjectRef::new(&names::table_stream(&table.name_any()))
            .within(&table.namespace().unwrap_or_default());
        let (stream, all, now) =
            (parts.caches.streams.get(&stream), self.0.state(), SystemClock.now());
        let stream = stream.as_ref().and_then(|guarded| guarded.0.as_ref().ok());
        let WorkloadDecision { mut changes, mut status, next, .. } = decide_lease_table(
            table,
            all.iter().flat_map(|guarded| &guarded.0),
            stream,
            parts.settings.tiered_storage.as_ref(),
            now,
        );

        let before = table.status.clone().unwrap_or_default();
        parts
            .apply(
                LeaseTable::LABEL,
                &mut changes,
                (&before.conditions, &mut status.conditions),
                now,
            )
            .await?;
        let metadata = json!({"resourceVersion": table.resource_version()});
        let patch = (status != before).then(|| json!({"metadata": metadata, "status": status}));
        parts.patch_status(table, patch.as_ref()).await?;
        let mut notes = Vec::from_iter(events::of_changes(&changes));
        notes.extend(events::of_conditions(&before.conditions, &status.conditions));
        events::publish(&parts.recorder, table, notes).await;
        let is_changed = patch.is_some() || !changes.is_empty();
        Ok((Action::requeue(next), if is_changed { Outcome::Changed } else { Outcome::Unchanged }))
    }
}
