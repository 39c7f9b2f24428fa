//! Deletes the objects of a stream, a video stream or an SQL application that is gone, by a Job: only the data plane knows the layout of buckets and their protocols.

use std::collections::BTreeMap;

use k8s_openapi::ByteString;
use k8s_openapi::api::batch::v1::{Job, JobCondition};
use k8s_openapi::api::core::v1::{Secret, ServiceAccount};
use kube::api::{Api, DeleteParams, ObjectMeta};
use kube::{Resource, ResourceExt};
use node_config::{BOUND_SECRETS_FILE, ERASED_RESOURCE_FILE, OWN_SECRETS_FILE};
use operator_core::deleted::Deleted;
use operator_core::manifests::{erase_job, erase_job_account, secret_name};
use resource_rules::{BucketLocation, secret_entries};
use resources::tiered_storage::TieredStorage;
use serde::Deserialize;
use serde_json::{Value, json};

use super::shared::ControllerParts;
use super::volume_claim::is_ending;
use super::workload::bound_secrets;
use crate::execute::post_params;
use crate::trash::unless_it_exists;

/// Returns the reason to wait, or `None` when the Job has ended. With `is_last_step`, that Job is deleted.
pub(super) async fn run(
    parts: &ControllerParts,
    deleted: &Deleted,
    resource: &Value,
    is_last_step: bool,
) -> kube::Result<Option<String>> {
    let (client, settings, name) = (&parts.client, &parts.settings, job_name(deleted));
    let give_up = |why: String| {
        let Deleted { kind, namespace, name, .. } = deleted;
        tracing::error!(
            namespace,
            name,
            id = deleted.id(),
            "the objects of a deleted {kind} stay, so delete its folder: {why}"
        );
    };
    let jobs = |namespace: &str| Api::<Job>::namespaced(client.clone(), namespace);
    // The namespace may have come back since the Job was created.
    let is_in_own = jobs(&settings.namespace).get_metadata_opt(&name).await?.is_some()
        || is_ending(parts, &deleted.namespace).await?;
    let namespace = if is_in_own { &settings.namespace } else { &deleted.namespace };
    let job = jobs(namespace).get_opt(&name).await?;
    if let Some(end) = job.as_ref().and_then(end_of) {
        if is_last_step {
            if end.type_ == "Failed" {
                give_up(end.message.clone().unwrap_or_default());
            }
            jobs(namespace).delete(&name, &DeleteParams::background()).await?;
        }
        return Ok(None);
    }
    let waits = Ok(Some(format!("deleting the objects: kubectl logs -n {namespace} job/{name}")));
    let secrets: Api<Secret> = Api::namespaced(client.clone(), namespace);
    if job.is_some() && secrets.get_metadata_opt(&secret_name(&name)).await?.is_some() {
        return waits;
    }
    let own = match own_secrets(parts, &deleted.namespace, resource).await? {
        Ok(own) => own,
        Err(why) => {
            give_up(why);
            return Ok(None);
        }
    };
    let job = match job {
        Some(job) => job,
        None => {
            jobs(namespace)
                .create(&post_params(), &erase_job(resource, &name, namespace, settings))
                .await?
        }
    };
    let mut account = erase_job_account(resource, &name, namespace, settings);
    account.owner_references_mut().extend(job.owner_ref(&()));
    unless_it_exists(
        Api::<ServiceAccount>::namespaced(client.clone(), namespace)
            .create(&post_params(), &account)
            .await,
    )?;
    // The shards could be too large for a Secret.
    let mut resource = resource.clone();
    if let Value::Object(status) = &mut resource["status"] {
        status.retain(|field, _| {
            ["origins", "restoredUid", "observedGeneration"].contains(&&**field)
        });
    }
    let text = |json: Value| ByteString(json.to_string().into_bytes());
    let files = [
        (ERASED_RESOURCE_FILE, text(resource)),
        (OWN_SECRETS_FILE, text(own)),
        (BOUND_SECRETS_FILE, bound_secrets(parts, &deleted.namespace).await?),
    ];
    let secret = Secret {
        metadata: ObjectMeta {
            name: Some(secret_name(&name)),
            annotations: None,
            ..account.metadata
        },
        data: Some(files.map(|(name, content)| (name.to_owned(), content)).into()),
        ..Secret::default()
    };
    unless_it_exists(secrets.create(&post_params(), &secret).await)?;
    waits
}

/// Stops the Job, because a copy of the resource has appeared that needs the objects.
pub(super) async fn cancel(parts: &ControllerParts, deleted: &Deleted) -> kube::Result<()> {
    for namespace in [&deleted.namespace, &parts.settings.namespace] {
        let (jobs, name) =
            (Api::<Job>::namespaced(parts.client.clone(), namespace), job_name(deleted));
        if jobs.get_metadata_opt(&name).await?.is_some() {
            jobs.delete(&name, &DeleteParams::background()).await?;
        }
    }
    Ok(())
}

fn job_name(deleted: &Deleted) -> String {
    format!("erase-{}", deleted.id())
}

fn end_of(job: &Job) -> Option<&JobCondition> {
    let mut conditions = job.status.as_ref()?.conditions.iter().flatten();
    conditions.find(|it| it.status == "True" && matches!(&*it.type_, "Complete" | "Failed"))
}

/// The entries of the Secrets in the resource's namespace that its bucket needs, or the one that is missing.
async fn own_secrets(
    parts: &ControllerParts,
    namespace: &str,
    resource: &Value,
) -> kube::Result<Result<Value, String>> {
    // Both have the same fields for their bucket.
    let field = if resource["kind"] == "VideoStream" { "warmStorage" } else { "tieredStorage" };
    let (settings, own) =
        (&parts.settings, TieredStorage::deserialize(&resource["spec"][field]).ok());
    let mut tiers = own.iter().chain(&settings.tiered_storage);
    let tier = tiers.find(|it| BucketLocation::of(it.bucket_fields()).is_some());
    let secrets: Api<Secret> = Api::namespaced(parts.client.clone(), namespace);
    let mut all = BTreeMap::<String, BTreeMap<String, ByteString>>::new();
    for entry in secret_entries(&tier) {
        // The pods of the resource could not read these either.
        let is_reserved = |it: &Secret| {
            resource_rules::is_reserved_secret(it.labels())
                || namespace == settings.namespace && settings.bindings.uses_secret(&entry.name)
        };
        let secret = secrets.get_opt(&entry.name).await?.filter(|it| !is_reserved(it));
        let Some(value) = secret.and_then(|it| it.data?.remove(&entry.key)) else {
            return Ok(Err(format!("there is no entry {} in Secret {}", entry.key, entry.name)));
        };
        all.entry(entry.name).or_default().insert(entry.key, value);
    }
    Ok(Ok(json!(all)))
}
