//! Stops an upgrade that would cut off clients. `upgrade-check.yaml` in the chart has the same conditions.

use anyhow::{Context, bail};
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::rbac::v1::ClusterRole;
use kube::{Api, Client, ResourceExt};

use crate::args::UpgradeChecks;

/// # Errors
/// The installation needs a choice, or the API server failed.
pub(crate) async fn check(checks: UpgradeChecks) -> anyhow::Result<()> {
    let client = Client::try_default().await.context("find the cluster")?;
    let mut stops = Vec::new();
    if let Some(message) = checks.stop_if_plain_text {
        let api: Api<Deployment> = Api::default_namespaced(client.clone());
        let gateways = api.get_opt("leat-gateway").await.context("read the gateways")?;
        let text = gateways.map(|it| serde_json::json!(it.spec).to_string());
        let is_plain =
            |text: String| !text.contains("--tls-cert") || text.contains("--allow-plain-text");
        stops.extend(text.is_some_and(is_plain).then_some(message));
    }
    if let Some(message) = checks.stop_if_view_reads_data {
        let role =
            Api::<ClusterRole>::all(client).get_opt("leat-view").await.context("read leat-view")?;
        let label = "rbac.authorization.k8s.io/aggregate-to-view";
        stops.extend(role.is_some_and(|it| it.labels().contains_key(label)).then_some(message));
    }
    if !stops.is_empty() {
        bail!(
            "nothing was changed, because this upgrade could cut off clients.\n- {}",
            stops.join("\n- ")
        );
    }
    Ok(())
}
