//! The first step of a new resource: it takes the data of a deleted one, if somebody has asked for that.

use k8s_openapi::api::core::v1::Namespace;
use kube::api::{Api, Patch, PatchParams};
use model::{Clock, SystemClock};
use operator_core::deleted::{Deleted, Request, choose, has_data, metadata_of};
use operator_core::flink_status_after_deletion;
use operator_core::manifests::Settings;
use resource_rules::identity::annotation;
use resource_rules::names;
use resources::{AnalyticsApp, Stream};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::Trash;
use super::volumes::Claims;
use crate::execute::params;

pub(crate) enum Taken {
    /// The resource can go on as it is.
    Proceed,
    /// The resource was changed.
    Changed,
    Wait(String),
}

impl Trash {
    pub(crate) async fn take(&self, new: &Value, settings: &Settings) -> kube::Result<Taken> {
        let (metadata, kind) = (metadata_of(new), new["kind"].as_str().unwrap_or_default());
        if has_data(new) || metadata.deletion_timestamp.is_some() {
            return Ok(Taken::Proceed);
        }
        let [namespace, name] =
            [&metadata.namespace, &metadata.name].map(|it| it.as_deref().unwrap_or_default());
        let all = self.named(namespace, kind, name).await?;
        let Some(mut entry) = choose(&all, new).cloned() else { return Ok(Taken::Proceed) };
        // Anybody can guess this value, and the name of the namespace may have a new owner.
        let is_guess = entry.state.request.is_none()
            && annotation(&metadata, names::RESTORE_VOLUMES) == Some("true");
        if is_guess && self.is_of_earlier_namespace(&entry.state).await? {
            return Ok(Taken::Proceed);
        }
        let claims = self.claims(&entry.state).await?;
        match &claims {
            // A backup has brought its own volumes.
            Claims::Taken(_) | Claims::Unused(_)
                if entry.state.request.is_none() && entry.state.restored_as.is_none() =>
            {
                return Ok(Taken::Proceed);
            }
            _ => {}
        }
        self.update(&mut entry, |it| {
            it.restored_as.clone_from(&metadata.uid);
            it.request = Some(Request::Restore);
        })
        .await?;
        let has_volumes = match self.bind(claims).await? {
            Ok(count) => 0 < count,
            Err(why) => return Ok(Taken::Wait(why)),
        };

        let (api, stored) = (self.resources(kind, namespace), entry.resource()?);
        if !has_volumes
            && !entry.state.is_hidden
            && new["spec"]["restoreFrom"].is_null()
            && let Some(folder) = folder_in_bucket(&entry.state, &stored, settings)
        {
            return Ok(Taken::Wait(format!(
                "the volumes are gone: delete the new stream, and create it with spec.restoreFrom: {folder}"
            )));
        }
        let mut annotations = Map::new();
        if annotation(&metadata, names::IDENTITY) != Some(&entry.state.identity()) {
            annotations.insert(names::IDENTITY.to_owned(), entry.state.identity().into());
        }
        let had_logs = kind == "Stream" && has_volumes && stored["status"]["phase"] != "CREATING";
        if had_logs && annotation(&metadata, names::RESTORE_VOLUMES).is_none() {
            annotations.insert(names::RESTORE_VOLUMES.to_owned(), entry.state.id().into());
        }
        let (version, params): (_, PatchParams) = (&metadata.resource_version, params());
        if !annotations.is_empty() {
            let patch =
                json!({"metadata": {"resourceVersion": version, "annotations": annotations}});
            api.patch(name, &params, &Patch::Merge(patch)).await?;
        } else if let Some(status) = status_with_data(&stored, new) {
            let patch = json!({"metadata": {"resourceVersion": version}, "status": status});
            api.patch_status(name, &params, &Patch::Merge(patch)).await?;
        } else {
            return Ok(Taken::Proceed);
        }
        Ok(Taken::Changed)
    }

    async fn is_of_earlier_namespace(&self, deleted: &Deleted) -> kube::Result<bool> {
        let namespace =
            Api::<Namespace>::all(self.client.clone()).get_metadata(&deleted.namespace).await?;
        let created = namespace.metadata.creation_timestamp.map_or(0, |it| it.0.as_millisecond());
        Ok(deleted.deleted_ms < created.unsigned_abs())
    }
}

/// The part of a deleted resource's status that is its data, or says where that is, if the new resource lacks it.
fn status_with_data(stored: &Value, new: &Value) -> Option<Value> {
    match stored["kind"].as_str()? {
        "FaceCollection" | "AnalyticsSnapshot" => Some(stored["status"].clone()),
        "AnalyticsApp" if new["status"]["flink"].is_null() => {
            let app = AnalyticsApp::deserialize(stored).ok()?;
            Some(json!({"flink": flink_status_after_deletion(&app, SystemClock.now())?}))
        }
        _ => None,
    }
}

/// The folder with the records of a deleted Stream, if it has a bucket.
pub(crate) fn folder_in_bucket(
    deleted: &Deleted,
    stored: &Value,
    settings: &Settings,
) -> Option<String> {
    let has_records = deleted.kind == "Stream" && stored["status"]["phase"] != "CREATING";
    let stream = Stream::deserialize(stored)
        .ok()
        .filter(|it| has_records && settings.has_bucket([it].into_iter()))?;
    Some(format!("{}-{}", stream.stream_name(), deleted.id()))
}
