//! The first step of a new resource: it takes the data of a deleted one, if somebody has asked for that.

use kube::api::{Patch, PatchParams};
use operator_core::deleted::{Request, choose, has_data, metadata_of};
use resource_rules::identity::annotation;
use resource_rules::names;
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
    pub(crate) async fn take(&self, new: &Value) -> kube::Result<Taken> {
        let (metadata, kind) = (metadata_of(new), new["kind"].as_str().unwrap_or_default());
        if has_data(new) || metadata.deletion_timestamp.is_some() {
            return Ok(Taken::Proceed);
        }
        let [namespace, name] =
            [&metadata.namespace, &metadata.name].map(|it| it.as_deref().unwrap_or_default());
        let all = self.named(namespace, kind, name).await?;
        let Some(mut entry) = choose(&all, new).cloned() else { return Ok(Taken::Proceed) };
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
        } else if matches!(kind, "FaceCollection" | "AnalyticsSnapshot") {
            // Their status is their data, or says where it is.
            let patch =
                json!({"metadata": {"resourceVersion": version}, "status": stored["status"]});
            api.patch_status(name, &params, &Patch::Merge(patch)).await?;
        } else {
            return Ok(Taken::Proceed);
        }
        Ok(Taken::Changed)
    }
}
