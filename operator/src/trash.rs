//! Stores the [deleted resources](operator_core::deleted) whose data is kept. Each is a Secret in the operator's namespace, because it
//! must outlive its own namespace and all resource definitions.

pub(crate) mod keep;
pub(crate) mod take;
pub(crate) mod volumes;

use std::io;

use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{
    Api, ApiResource, DeleteParams, DynamicObject, GroupVersionKind, ListParams, ObjectMeta,
    Preconditions,
};
use kube::{Client, ResourceExt};
use operator_core::deleted::Deleted;
use resource_rules::names;
use serde_json::{Value, json};

use crate::execute::post_params;
use crate::observe::{DELETED_IN, DELETED_SET, INSTANCE};

const STATE: &str = "state.json";
/// A resource can be larger than a Secret.
const RESOURCE: &str = "resource.json.zst";
/// The label with a hash of the kind and the name, which can be too long for a label.
const NAME_HASH: &str = "leat.dev/name-hash";

#[derive(Clone)]
pub(crate) struct Trash {
    pub(crate) client: Client,
    pub(crate) secrets: Api<Secret>,
}

/// A deleted resource with the Secret that stores it.
#[derive(Clone)]
pub(crate) struct Entry {
    pub(crate) state: Deleted,
    secret: Secret,
}

impl AsRef<Deleted> for Entry {
    fn as_ref(&self) -> &Deleted {
        &self.state
    }
}

impl Entry {
    /// `None` for a Secret that this version cannot read. Its data stays.
    pub(crate) fn of(secret: Secret) -> Option<Entry> {
        let state = serde_json::from_slice(&secret.data.as_ref()?.get(STATE)?.0).ok()?;
        Some(Entry { state, secret })
    }

    /// The resource at the time of its deletion.
    pub(crate) fn resource(&self) -> kube::Result<Value> {
        let packed =
            self.secret.data.as_ref().and_then(|it| it.get(RESOURCE)).map_or(&[][..], |it| &it.0);
        serde_json::from_slice(&zstd::decode_all(packed).map_err(damaged)?)
            .map_err(kube::Error::SerdeError)
    }
}

fn damaged(error: io::Error) -> kube::Error {
    kube::Error::SerdeError(serde_json::Error::io(error))
}

fn name_hash(kind: &str, name: &str) -> String {
    names::hash(&format!("{kind}/{name}"))
}

impl Trash {
    pub(crate) fn new(client: Client, namespace: &str) -> Trash {
        Trash { secrets: Api::namespaced(client.clone(), namespace), client }
    }

    /// The resources of one of Leat's kinds.
    pub(crate) fn resources(&self, kind: &str, namespace: &str) -> Api<DynamicObject> {
        let (group, version) = resources::API_VERSION.split_once('/').unwrap_or_default();
        let kind = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
        Api::namespaced_with(self.client.clone(), namespace, &kind)
    }

    /// The resource that has the name of a deleted one. Without its definition, there is none.
    pub(crate) async fn namesake(&self, deleted: &Deleted) -> kube::Result<Option<DynamicObject>> {
        match self.resources(&deleted.kind, &deleted.namespace).get(&deleted.name).await {
            Err(kube::Error::Api(status)) if status.code == 404 => Ok(None),
            found => found.map(Some),
        }
    }

    /// The deleted resources of a namespace, or of all.
    pub(crate) async fn list(&self, namespace: Option<&str>) -> kube::Result<Vec<Entry>> {
        self.select(&namespace.map_or(DELETED_IN.to_owned(), |it| format!("{DELETED_IN}={it}")))
            .await
    }

    /// Those with volumes of this StatefulSet.
    pub(crate) async fn of_set(&self, namespace: &str, set: &str) -> kube::Result<Vec<Entry>> {
        self.select(&format!("{DELETED_IN}={namespace},{DELETED_SET}={set}")).await
    }

    pub(crate) async fn named(
        &self,
        namespace: &str,
        kind: &str,
        name: &str,
    ) -> kube::Result<Vec<Entry>> {
        let mut all = self
            .select(&format!("{DELETED_IN}={namespace},{NAME_HASH}={}", name_hash(kind, name)))
            .await?;
        all.retain(|it| it.state.kind == kind && it.state.name == name);
        Ok(all)
    }

    async fn select(&self, labels: &str) -> kube::Result<Vec<Entry>> {
        let secrets = self.secrets.list(&ListParams::default().labels(labels)).await?;
        Ok(secrets.into_iter().filter_map(Entry::of).collect())
    }

    /// Does nothing if the resource is stored already.
    async fn insert(&self, state: &Deleted, resource: &Value) -> kube::Result<()> {
        let mut labels = std::collections::BTreeMap::from([
            ("app.kubernetes.io/managed-by".to_owned(), names::FIELD_MANAGER.to_owned()),
            (DELETED_IN.to_owned(), state.namespace.clone()),
            (NAME_HASH.to_owned(), name_hash(&state.kind, &state.name)),
        ]);
        labels.extend(set_of(state).map(|set| (DELETED_SET.to_owned(), set.clone())));
        let packed = zstd::encode_all(resource.to_string().as_bytes(), 0).map_err(damaged)?;
        let secret = Secret {
            metadata: ObjectMeta {
                name: Some(format!("deleted-{}", state.uid)),
                labels: Some(labels),
                ..ObjectMeta::default()
            },
            data: Some(
                [(STATE.to_owned(), encode(state)), (RESOURCE.to_owned(), ByteString(packed))]
                    .into(),
            ),
            ..Secret::default()
        };
        unless_it_exists(self.secrets.create(&post_params(), &secret).await)
    }

    /// Changes the state of an entry, unless that was changed since it was read.
    pub(crate) async fn update(
        &self,
        entry: &mut Entry,
        change: impl FnOnce(&mut Deleted),
    ) -> kube::Result<()> {
        let mut state = entry.state.clone();
        change(&mut state);
        if state != entry.state {
            let mut secret = entry.secret.clone();
            secret.labels_mut().retain(|name, _| name != DELETED_SET || !state.claims.is_empty());
            secret.data.get_or_insert_default().insert(STATE.to_owned(), encode(&state));
            *entry = Entry {
                state,
                secret: self.secrets.replace(&secret.name_any(), &post_params(), &secret).await?,
            };
        }
        Ok(())
    }

    pub(crate) async fn forget(&self, entry: &Entry) -> kube::Result<()> {
        let meant = Preconditions { uid: None, resource_version: entry.secret.resource_version() };
        let params = DeleteParams { preconditions: Some(meant), ..DeleteParams::default() };
        self.secrets.delete(&entry.secret.name_any(), &params).await.map(drop)
    }
}

fn encode(state: &Deleted) -> ByteString {
    ByteString(json!(state).to_string().into_bytes())
}

/// The StatefulSet of the volumes of a deleted resource.
pub(crate) fn set_of(deleted: &Deleted) -> Option<&String> {
    deleted.claims.first()?.labels().get(INSTANCE)
}

pub(crate) fn unless_it_exists<T>(created: kube::Result<T>) -> kube::Result<()> {
    match created {
        Err(kube::Error::Api(status)) if status.is_already_exists() => Ok(()),
        created => created.map(drop),
    }
}
