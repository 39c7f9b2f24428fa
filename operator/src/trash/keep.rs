//! The first step of a deletion: the resource is stored, or passes on that its deletion is deliberate.

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use model::{Clock, SystemClock, UnixMillis};
use operator_core::deleted::{Deleted, metadata_of, needs_way_back};
use operator_core::is_owned_by;
use operator_core::manifests::Settings;
use resource_rules::deletion::{hidden_stream, kept_annotation};
use resource_rules::names;
use resource_rules::tiered_storage::TierSettings;
use resources::analytics_app::Runtime;
use resources::{AnalyticsApp, Stream};
use serde::Deserialize;
use serde_json::{Value, json};

use super::Trash;
use crate::execute::annotate;
use crate::observe::{INSTANCE, OURS};

/// The StatefulSet whose volumes have the data of a resource.
pub(crate) fn set_with_volumes(resource: &Value) -> Option<String> {
    match resource["kind"].as_str()? {
        "Stream" => Some(names::stateful_set(&Stream::deserialize(resource).ok()?)),
        "AnalyticsApp" => {
            let app = AnalyticsApp::deserialize(resource).ok()?;
            (app.spec.runtime == Runtime::Sql).then(|| names::analytics_set(&app))
        }
        _ => None,
    }
}

impl Trash {
    /// Stores a deleted resource, and annotates it with that fact. Returns `None` if it has changed, and needs no way back now.
    pub(crate) async fn keep(
        &self,
        cached: &Value,
        note: Option<String>,
        settings: &Settings,
    ) -> kube::Result<Option<Deleted>> {
        let metadata = metadata_of(cached);
        let namespace = metadata.namespace.as_deref().unwrap_or_default();
        let api = self.resources(cached["kind"].as_str().unwrap_or_default(), namespace);
        // The local copies lack the managers of fields.
        let object = api.get(metadata.name.as_deref().unwrap_or_default()).await?;
        let resource = json!(object);
        if object.uid() != metadata.uid || !needs_way_back(&resource, settings) {
            return Ok(None);
        }
        let mut claims = Vec::new();
        if let Some(set) = set_with_volumes(&resource) {
            let all: Api<PersistentVolumeClaim> = Api::namespaced(self.client.clone(), namespace);
            claims = all
                .list(&ListParams::default().labels(&format!("{OURS},{INSTANCE}={set}")))
                .await?
                .items;
        }
        let deleted =
            Deleted { note, ..Deleted::new(&resource, claims, settings, SystemClock.now()) };
        self.insert(&deleted, &resource).await?;
        let until = kept_annotation(&metadata, UnixMillis(deleted.expires_ms));
        annotate(&api, &object, json!({names::KEPT: until})).await?;
        Ok(Some(deleted))
    }

    /// Stores a resource that has no way back, only to erase its objects when it is gone.
    pub(crate) async fn erase_later(
        &self,
        resource: &Value,
        settings: &Settings,
    ) -> kube::Result<()> {
        let now = SystemClock.now();
        let mut deleted = Deleted::new(resource, Vec::new(), settings, now);
        deleted.erase(now);
        self.insert(&deleted, resource).await
    }

    /// Lets the objects go that an erased stream has read in the folders of the deleted streams from which it was restored.
    pub(crate) async fn erase_origins(
        &self,
        stream: &Stream,
        settings: &Settings,
    ) -> kube::Result<()> {
        if stream.status.as_ref().is_none_or(|it| it.origins.is_empty()) {
            return Ok(());
        }
        let retains = TierSettings::of(stream, settings.tiered_storage.as_ref())
            .is_some_and(|it| it.retains_objects);
        let mut all = self
            .named(&stream.namespace().unwrap_or_default(), "Stream", &stream.name_any())
            .await?;
        all.retain(|it| it.state.is_restored && it.state.origin_in(stream).is_some());
        for mut entry in all {
            match retains {
                true => self.forget(&entry).await?,
                false => self.update(&mut entry, |it| it.erase(SystemClock.now())).await?,
            }
        }
        Ok(())
    }

    /// Lets all data of a deliberately deleted resource go: its hidden stream, and what was kept before a user decided so.
    pub(crate) async fn pass_on_erasure(&self, resource: &Value) -> kube::Result<()> {
        let (metadata, kind) =
            (metadata_of(resource), resource["kind"].as_str().unwrap_or_default());
        let [namespace, name] =
            [&metadata.namespace, &metadata.name].map(|it| it.as_deref().unwrap_or_default());
        if metadata.annotations.as_ref().is_some_and(|it| it.contains_key(names::KEPT)) {
            for mut entry in self.named(namespace, kind, name).await? {
                if Some(&entry.state.uid) == metadata.uid.as_ref() {
                    self.update(&mut entry, |it| it.erase(SystemClock.now())).await?;
                }
            }
        }
        let Some(name) = hidden_stream(kind, &metadata) else { return Ok(()) };
        let streams = self.resources("Stream", namespace);
        match streams.get(&name).await {
            Ok(stream) if is_owned_by(&json!(stream), &metadata) => {
                annotate(&streams, &stream, json!({names::ERASE: "true"})).await.map(drop)
            }
            Err(error) if !matches!(&error, kube::Error::Api(it) if it.code == 404) => Err(error),
            _ => Ok(()),
        }
    }
}
