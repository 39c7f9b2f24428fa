//! `leat-operator detach`: prepares the resources that stay when Leat is uninstalled.
//!
//! Without an operator, its finalizer would block the deletion of a resource and of its namespace, and Ready would stay True.

use std::io::Write;

use anyhow::Context;
use futures_util::{StreamExt, TryStreamExt, stream};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::api::{Api, ApiResource, DynamicObject, ListParams, Patch};
use kube::{Client, ResourceExt};
use model::{Clock, SystemClock};
use operator_core::uninstalled;
use resource_rules::names::FINALIZER;
use resources::{
    AnalyticsApp, AnalyticsSnapshot, DeliveryStream, FaceCollection, LeaseTable, Stream,
    VideoStream,
};
use serde_json::json;

use crate::execute::params;
use crate::observe::OURS;

const CONCURRENCY: usize = 16;
/// Pods still write to the status of their resources.
const ATTEMPTS_MAX: usize = 10;
/// The most resources that are listed by name.
const LISTED_MAX: usize = 20;
const ADVICE: &str = "Their pods keep running and their records stay, but clients have no endpoint.
  To go on with all records: install Leat again in the same namespace. Keep that namespace until then: its Secret
    leat-encryption-keys has the master keys.
  To remove them: kubectl delete leat --all --all-namespaces. Their volumes stay until you delete them:
    kubectl delete pvc --all-namespaces -l app.kubernetes.io/name=leat";

/// Detaches all resources, and tells the user about them.
///
/// # Errors
/// The API server failed or refused a request.
pub(crate) async fn detach(out: &mut impl Write) -> anyhow::Result<()> {
    let client = Client::try_default().await.context("find the cluster")?;
    let mut names = Vec::new();
    for kind in [
        ApiResource::erase::<Stream>(&()),
        ApiResource::erase::<DeliveryStream>(&()),
        ApiResource::erase::<AnalyticsApp>(&()),
        ApiResource::erase::<AnalyticsSnapshot>(&()),
        ApiResource::erase::<VideoStream>(&()),
        ApiResource::erase::<LeaseTable>(&()),
        ApiResource::erase::<FaceCollection>(&()),
        ApiResource::erase::<PersistentVolumeClaim>(&()),
    ] {
        let (is_claim, mut selection) = (kind.group.is_empty(), ListParams::default());
        selection.label_selector = is_claim.then(|| OURS.to_owned());
        let has_conditions = !is_claim && kind.kind != "FaceCollection";
        let api: Api<DynamicObject> = Api::all_with(client.clone(), &kind);
        let all = match api.list_metadata(&selection).await {
            // The definition was deleted first.
            Err(kube::Error::Api(status)) if status.is_not_found() => continue,
            all => all.with_context(|| format!("list {}", kind.plural))?,
        };
        let detached = stream::iter(all).map(async |resource| {
            let (namespace, name) = (resource.namespace().unwrap_or_default(), resource.name_any());
            let described = format!("{} {namespace}/{name}", kind.kind);
            let api = Api::namespaced_with(client.clone(), &namespace, &kind);
            let mut detached = detach_one(&api, &name, has_conditions).await;
            for _ in 1..ATTEMPTS_MAX {
                if matches!(&detached, Err(kube::Error::Api(it)) if it.is_conflict() || it.is_not_found()) {
                    detached = detach_one(&api, &name, has_conditions).await;
                }
            }
            detached.with_context(|| format!("change {described}")).map(|()| described)
        });
        let detached: Vec<_> = detached.buffered(CONCURRENCY).try_collect().await?;
        names.extend(detached.into_iter().filter(|_| !is_claim));
    }
    if !names.is_empty() {
        writeln!(out, "Leat is uninstalled, but {} of its resources still exist:", names.len())?;
        names.iter().take(LISTED_MAX).try_for_each(|name| writeln!(out, "  {name}"))?;
        writeln!(out, "{ADVICE}")?;
    }
    Ok(())
}

async fn detach_one(
    api: &Api<DynamicObject>,
    name: &str,
    has_conditions: bool,
) -> kube::Result<()> {
    let Some(mut resource) = api.get_opt(name).await? else { return Ok(()) };
    if let Some(patch) = uninstalled(&json!(resource), SystemClock.now()).filter(|_| has_conditions)
    {
        resource = api.patch_status(name, &params(), &Patch::Merge(patch)).await?;
    }
    let others: Vec<&String> = resource.finalizers().iter().filter(|it| *it != FINALIZER).collect();
    if others.len() < resource.finalizers().len() {
        let metadata =
            json!({"resourceVersion": resource.resource_version(), "finalizers": others});
        api.patch(name, &params(), &Patch::Merge(json!({"metadata": metadata}))).await?;
    }
    Ok(())
}
