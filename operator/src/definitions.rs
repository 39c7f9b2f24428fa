//! `leat-operator apply-crds`: creates or upgrades the custom resource definitions.

use std::io::Write;
use std::time::Duration;

use anyhow::{Context, bail};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::api::{Api, Patch, PatchParams};
use kube::runtime::wait::{Condition, conditions};
use kube::{Client, ResourceExt};

const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The version of Leat that applied a definition.
const VERSION_ANNOTATION: &str = "leat.dev/version";
/// `helm install` of Helm 4 applies the definitions too, and would fail with a conflict if they had another manager.
const FIELD_MANAGER: &str = "helm";
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const POLLS_MAX: usize = 600;

/// Applies the definitions, and waits until the API server serves their kinds.
///
/// # Errors
/// The API server failed or refused a request.
pub(crate) async fn apply(out: &mut impl Write) -> anyhow::Result<()> {
    let client = Client::try_default().await.context("find the cluster")?;
    let api: Api<CustomResourceDefinition> = Api::all(client);
    for mut definition in resources::definitions() {
        let name = definition.name_any();
        let current = api.get_opt(&name).await.with_context(|| format!("read {name}"))?;
        let version = current.as_ref().and_then(|it| it.annotations().get(VERSION_ANNOTATION));
        // With an older definition, the API server would drop the newer fields of all resources.
        if let Some(later) = version.filter(|version| numbers(VERSION) < numbers(version)) {
            writeln!(out, "{name} stays at version {later}, which is later than {VERSION}")?;
            continue;
        }
        definition.annotations_mut().insert(VERSION_ANNOTATION.to_owned(), VERSION.to_owned());
        let params = PatchParams::apply(FIELD_MANAGER).force();
        let applied = api.patch(&name, &params, &Patch::Apply(definition)).await;
        wait_until_established(&api, applied.with_context(|| format!("apply {name}"))?).await?;
    }
    Ok(())
}

async fn wait_until_established(
    api: &Api<CustomResourceDefinition>,
    mut definition: CustomResourceDefinition,
) -> anyhow::Result<()> {
    let name = definition.name_any();
    for _ in 0..POLLS_MAX {
        if conditions::is_crd_established().matches_object(Some(&definition)) {
            return Ok(());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        definition = api.get(&name).await.with_context(|| format!("read {name}"))?;
    }
    bail!("{name} is not established: `kubectl describe crd {name}` has the reason")
}

fn numbers(version: &str) -> Vec<u64> {
    version.split(['.', '-']).map_while(|number| number.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::numbers;

    #[test]
    fn versions_compare_by_their_numbers() {
        let versions = ["unknown", "0.2.0", "0.2.1-rc.1", "0.10.0", "1.0.0"];
        assert!(versions.map(numbers).is_sorted_by(|earlier, later| earlier < later));
    }
}
