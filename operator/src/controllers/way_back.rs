//! The steps of all controllers at the beginning and at the end of a resource, which give its deletion a way back.

use std::time::Duration;

use kube::runtime::controller::Action;
use operator_core::deleted::{has_data, needs_way_back};
use operator_core::is_orphaning;
use resource_rules::deletion::{erases, kept_until};
use serde_json::json;

use super::shared::{ControllerParts, Kind, Reconciled};
use crate::events::{self, Note};
use crate::execute::{ExecuteError, has_finalizer};
use crate::metrics::Outcome;
use crate::trash::take::Taken;

/// The pause before the next look, unless a watch reports a change before.
const WAIT_PAUSE: Duration = Duration::from_secs(3);

/// The end of a reconcile, or `None` if it goes on.
pub(super) type Step = Result<Option<(Action, Outcome)>, ExecuteError>;

impl ControllerParts {
    /// Gives a new resource the data of a deleted one, if somebody has asked for that.
    pub(super) async fn take_deleted<K: Kind>(&self, resource: &K) -> Step {
        let outcome = match self
            .trash
            .take(&json!(resource), &self.settings)
            .await
            .map_err(ExecuteError::Trash)?
        {
            Taken::Proceed => return Ok(None),
            Taken::Changed => Outcome::Changed,
            Taken::Wait(why) => {
                events::publish(&self.recorder, resource, vec![Note::warning("RestoreWaits", why)])
                    .await;
                Outcome::Unchanged
            }
        };
        Ok(Some((Action::requeue(WAIT_PAUSE), outcome)))
    }

    /// Stores a deleted resource. `note` is for the list of deleted resources.
    pub(super) async fn keep<K: Kind>(&self, resource: &K, note: Option<String>) -> Reconciled {
        let kept = self
            .trash
            .keep(&json!(resource), note, &self.settings)
            .await
            .map_err(ExecuteError::Trash)?;
        if let Some(kept) = kept.filter(|it| !it.is_hidden) {
            let (hours, own) =
                (self.settings.keep_deleted.as_secs() / 3600, &self.settings.namespace);
            let text = format!(
                "the data stays for {hours} hours: kubectl exec -n {own} deploy/leat-operator -- leat-operator deleted restore {} {}",
                kept.namespace,
                kept.id()
            );
            tracing::info!(
                kind = kept.kind,
                namespace = kept.namespace,
                name = kept.name,
                "a resource was deleted; {text}"
            );
            events::publish(&self.recorder, resource, vec![Note::kept(text)]).await;
        }
        self.count_write(K::LABEL);
        Ok((Action::requeue(WAIT_PAUSE), Outcome::Changed))
    }

    /// The steps of a deleted resource with the finalizer, before its own.
    pub(super) async fn begin_deletion<K: Kind>(&self, resource: &K, note: Option<String>) -> Step {
        let object = json!(resource);
        if is_orphaning(resource.meta()) {
            return self.set_finalizer(resource, false).await.map(Some);
        }
        if needs_way_back(&object, &self.settings) {
            return self.keep(resource, note).await.map(Some);
        }
        if erases(resource.meta()) {
            self.trash.pass_on_erasure(&object).await.map_err(ExecuteError::Trash)?;
        }
        Ok(None)
    }

    /// All steps for a resource whose deletion needs no work of its own controller. `has_objects` is true if a Job has to erase some.
    pub(super) async fn guard<K: Kind>(&self, resource: &K, has_objects: bool) -> Step {
        let metadata = resource.meta();
        if metadata.deletion_timestamp.is_none() {
            let is_kept = !erases(metadata) && !self.settings.keep_deleted.is_zero();
            return self.begin(resource, is_kept || has_objects).await;
        }
        if !has_finalizer(resource) {
            return Ok(Some((Action::await_change(), Outcome::Unchanged)));
        }
        if let Some(ended) = self.begin_deletion(resource, None).await? {
            return Ok(Some(ended));
        }
        if has_objects && kept_until(metadata).is_none() && has_data(&json!(resource)) {
            self.trash
                .erase_later(&json!(resource), &self.settings)
                .await
                .map_err(ExecuteError::Trash)?;
        }
        self.set_finalizer(resource, false).await.map(Some)
    }

    /// The steps of a resource that is not deleted, before its own.
    pub(super) async fn begin<K: Kind>(&self, resource: &K, needs_finalizer: bool) -> Step {
        match self.take_deleted(resource).await? {
            None if needs_finalizer && !has_finalizer(resource) => {
                self.set_finalizer(resource, true).await.map(Some)
            }
            step => Ok(step),
        }
    }
}
