//! The format level of the installation, which all stream pods get. A ConfigMap stores it, because the chart cannot tell a
//! new installation from an upgrade under `helm template` and Argo CD.

use anyhow::Context;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube::Client;
use kube::api::{Api, ListParams, Patch, PatchParams};
use model::FormatLevel;
use resource_rules::names::FIELD_MANAGER;
use serde_json::json;

use crate::trust;

const CONFIG_MAP: &str = "leat-format";
const ENTRY: &str = "level";

/// Returns the level, after raising it to the `wanted` one. Call this before the operator creates its Secrets.
pub(crate) async fn resolve(
    client: &Client,
    namespace: &str,
    wanted: Option<FormatLevel>,
) -> anyhow::Result<FormatLevel> {
    let api: Api<ConfigMap> = Api::namespaced(client.clone(), namespace);
    let stored = api.get_opt(CONFIG_MAP).await?.and_then(|it| it.data?.remove(ENTRY));
    let stored = stored.map(|text| text.trim().parse().map(FormatLevel::at_most)).transpose();
    let stored = stored.with_context(|| format!("ConfigMap {CONFIG_MAP}, entry {ENTRY}"))?;
    let level = match stored.max(wanted) {
        Some(level) => level,
        None if is_new(client, namespace).await? => FormatLevel::NEWEST,
        None => FormatLevel::First,
    };
    // After a rollback of the values, the operator must still start.
    if let Some(wanted) = wanted.filter(|wanted| *wanted < level) {
        tracing::warn!(
            "formatLevel {wanted} has no effect: the installation has level {level}, which cannot be lowered"
        );
    }
    if stored != Some(level) {
        let object = json!({
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": CONFIG_MAP},
            "data": {ENTRY: level.to_string()},
        });
        api.patch(CONFIG_MAP, &PatchParams::apply(FIELD_MANAGER).force(), &Patch::Apply(object))
            .await?;
    }
    Ok(level)
}

/// True if no operator has run in this namespace, and no other one has left pods behind.
async fn is_new(client: &Client, namespace: &str) -> kube::Result<bool> {
    let secrets: Api<Secret> = Api::namespaced(client.clone(), namespace);
    let own = ListParams::default().labels("app.kubernetes.io/name=leat");
    Ok(secrets.get_opt(trust::GATEWAY).await?.is_none()
        && Api::<StatefulSet>::all(client.clone()).list(&own).await?.items.is_empty())
}
