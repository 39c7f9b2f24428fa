//! Lets the volumes of deleted resources outlive their claims, and gives them new claims in a restore.
//!
//! A kept volume has the reclaim policy `Retain`, and an annotation if its own policy is `Delete`.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolume, PersistentVolumeClaim};
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, Patch, Preconditions};
use operator_core::deleted::{Deleted, volume_of};
use serde_json::{Value, json};

use super::{Trash, set_of, unless_it_exists};
use crate::execute::{params, post_params};

const OWN_POLICY: &str = "leat.dev/reclaim-policy";

/// A volume of a deleted resource that still exists.
pub(crate) struct Kept {
    pub(crate) volume: PersistentVolume,
    wanted: PersistentVolumeClaim,
    /// The claim that has the wanted name now.
    live: Option<PersistentVolumeClaim>,
}

impl Kept {
    /// The claim that uses the volume.
    pub(crate) fn claim(&self) -> Option<&PersistentVolumeClaim> {
        self.live.as_ref().filter(|it| volume_of(it) == volume_of(&self.wanted))
    }

    /// True if another volume has its claim.
    pub(crate) fn is_replaced(&self) -> bool {
        self.live.is_some() && self.claim().is_none()
    }

    pub(crate) fn is_bound(&self) -> bool {
        self.claim().is_some_and(|it| it.uid() == claimed_by(&self.volume))
            && self.volume.status.as_ref().and_then(|it| it.phase.as_deref()) == Some("Bound")
    }
}

fn claimed_by(volume: &PersistentVolume) -> Option<String> {
    volume.spec.as_ref()?.claim_ref.as_ref()?.uid.clone()
}

/// Whether the volumes of a deleted resource can get their claims.
pub(crate) enum Claims {
    Free(Vec<Kept>),
    /// Claims have these names that no pod uses, and whose volumes are kept for other deleted resources.
    Unused(Vec<PersistentVolumeClaim>),
    /// A user has to act, for this reason.
    Taken(String),
    /// This claim is being deleted.
    Leaving(String),
}

impl Trash {
    fn volumes(&self) -> Api<PersistentVolume> {
        Api::all(self.client.clone())
    }

    fn claims_in(&self, claim: &PersistentVolumeClaim) -> Api<PersistentVolumeClaim> {
        Api::namespaced(self.client.clone(), &claim.namespace().unwrap_or_default())
    }

    /// Omits the volumes that are gone, or that somebody has given to another claim.
    pub(crate) async fn kept(&self, deleted: &Deleted) -> kube::Result<Vec<Kept>> {
        let mut all = Vec::new();
        for wanted in &deleted.claims {
            let is_ours = |it: &PersistentVolume| {
                let claim = it.spec.as_ref().and_then(|it| it.claim_ref.as_ref());
                it.metadata.deletion_timestamp.is_none()
                    && claim.is_some_and(|it| {
                        it.name == wanted.metadata.name && it.namespace == wanted.metadata.namespace
                    })
            };
            let volume = self.volumes().get_opt(volume_of(wanted).unwrap_or_default()).await?;
            if let Some(volume) = volume.filter(is_ours) {
                let live = self.claims_in(wanted).get_opt(&wanted.name_any()).await?;
                all.push(Kept { volume, wanted: wanted.clone(), live });
            }
        }
        Ok(all)
    }

    pub(crate) async fn stateful_set(
        &self,
        deleted: &Deleted,
    ) -> kube::Result<Option<StatefulSet>> {
        let Some(set) = set_of(deleted) else { return Ok(None) };
        Api::namespaced(self.client.clone(), &deleted.namespace).get_opt(set).await
    }

    pub(crate) async fn claims(&self, deleted: &Deleted) -> kube::Result<Claims> {
        let (kept, set) = (self.kept(deleted).await?, set_of(deleted).map_or("", String::as_str));
        if let Some(leaving) =
            kept.iter().flat_map(|it| &it.live).find(|it| it.metadata.deletion_timestamp.is_some())
        {
            return Ok(Claims::Leaving(leaving.name_any()));
        }
        let others = Vec::from_iter(
            kept.iter().filter(|it| it.is_replaced()).filter_map(|it| it.live.clone()),
        );
        if others.is_empty() {
            return Ok(Claims::Free(kept));
        }
        if self.stateful_set(deleted).await?.is_some() {
            if kept.iter().any(Kept::is_bound) {
                // The set has replaced lost volumes, and other replicas have the records.
                return Ok(Claims::Free(kept.into_iter().filter(|it| !it.is_replaced()).collect()));
            }
            return Ok(Claims::Taken(format!(
                "the StatefulSet {set} runs on other volumes: delete the resources that use it, and restore them later"
            )));
        }
        let all = self.of_set(&deleted.namespace, set).await?;
        let is_kept = |claim: &&PersistentVolumeClaim| {
            volume_of(claim).is_none_or(|name| all.iter().any(|it| it.state.keeps(name)))
        };
        Ok(match others.iter().find(|it| !is_kept(it)) {
            Some(claim) => Claims::Taken(format!(
                "the claim {} has another volume: delete that claim",
                claim.name_any()
            )),
            None => Claims::Unused(others),
        })
    }

    /// Takes the next step to give the volumes their claims. Returns their number once all have one, or the reason to wait.
    pub(crate) async fn bind(&self, claims: Claims) -> kube::Result<Result<usize, String>> {
        let all = match claims {
            Claims::Free(all) => all,
            Claims::Taken(why) => return Ok(Err(why)),
            Claims::Leaving(claim) => {
                return Ok(Err(format!("waiting for the deletion of the claim {claim}")));
            }
            Claims::Unused(claims) => {
                for claim in &claims {
                    self.delete_claim(claim).await?;
                }
                return Ok(Err("waiting for the deletion of unused claims".to_owned()));
            }
        };
        for Kept { volume, wanted, live } in &all {
            if claimed_by(volume)
                .is_some_and(|uid| Some(uid) != live.as_ref().and_then(ResourceExt::uid))
            {
                // The volume stays reserved for this name.
                self.patch_volume(
                    volume,
                    json!({}),
                    json!({"claimRef": {"uid": null, "resourceVersion": null}}),
                )
                .await?;
            }
            if live.is_none() {
                unless_it_exists(self.claims_in(wanted).create(&post_params(), wanted).await)?;
            }
        }
        Ok(Ok(all.len()))
    }

    pub(crate) async fn delete_claim(&self, claim: &PersistentVolumeClaim) -> kube::Result<()> {
        let meant = Preconditions { uid: claim.uid(), resource_version: None };
        let params = DeleteParams { preconditions: Some(meant), ..DeleteParams::default() };
        self.claims_in(claim).delete(&claim.name_any(), &params).await.map(drop)
    }

    /// Lets a volume outlive its claim.
    pub(crate) async fn retain(&self, claim: &PersistentVolumeClaim) -> kube::Result<()> {
        let volume = volume_of(claim).unwrap_or_default();
        let is_deleted = |it: &PersistentVolume| {
            it.spec.as_ref().and_then(|it| it.persistent_volume_reclaim_policy.as_deref())
                == Some("Delete")
                // A claim can name the volume of somebody else.
                && claimed_by(it) == claim.uid()
        };
        match self.volumes().get_opt(volume).await?.filter(is_deleted) {
            Some(volume) => {
                self.patch_volume(
                    &volume,
                    json!({OWN_POLICY: "Delete"}),
                    json!({"persistentVolumeReclaimPolicy": "Retain"}),
                )
                .await
            }
            None => Ok(()),
        }
    }

    /// Gives a volume its own policy back, with which Kubernetes deletes it once it has no claim.
    pub(crate) async fn release(&self, volume: &PersistentVolume) -> kube::Result<()> {
        let Some(policy) = volume.annotations().get(OWN_POLICY) else { return Ok(()) };
        self.patch_volume(
            volume,
            json!({OWN_POLICY: null}),
            json!({"persistentVolumeReclaimPolicy": policy}),
        )
        .await
    }

    async fn patch_volume(
        &self,
        volume: &PersistentVolume,
        annotations: Value,
        spec: Value,
    ) -> kube::Result<()> {
        let patch = json!({"metadata": {"resourceVersion": volume.resource_version(), "annotations": annotations}, "spec": spec});
        self.volumes().patch(&volume.name_any(), &params(), &Patch::Merge(patch)).await.map(drop)
    }
}
