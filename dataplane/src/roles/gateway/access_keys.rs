//! Static access keys: Secrets with the label `leat.dev/access-key=true`. Each belongs to a service account.

use std::collections::HashSet;
use std::sync::{Arc, PoisonError, RwLock};

use auth::{AccessKey, Authenticator, ClusterUser, CredentialStore};
use k8s_openapi::api::core::v1::Secret;
use kube::runtime::watcher::Config;
use kube::{Api, Client, ResourceExt};
use resource_rules::names::account_id;

use super::watch::follow;

const LABEL: &str = "leat.dev/access-key=true";
const SERVICE_ACCOUNT: &str = "leat.dev/service-account";

/// The keys that the gateway accepts. Cheap to clone.
#[derive(Clone)]
pub(super) struct ValidKeys(Arc<RwLock<Arc<Authenticator>>>);

impl ValidKeys {
    pub(super) async fn watch(client: Client) -> anyhow::Result<ValidKeys> {
        let none = Arc::new(Authenticator::Store(CredentialStore::default()));
        let valid = ValidKeys(Arc::new(RwLock::new(none)));
        let (secrets, updated) =
            ((Api::all(client), Config::default().labels(LABEL)), valid.clone());
        let publish = move |keys: Vec<&AccessKey>| {
            let keys = without_repeated_ids(keys);
            updated.change(|store| store.set_static_keys(keys));
        };
        follow("the Secrets with access keys", secrets, read, publish).await?;
        Ok(valid)
    }

    pub(super) fn authenticator(&self) -> Arc<Authenticator> {
        Arc::clone(&self.0.read().unwrap_or_else(PoisonError::into_inner))
    }

    pub(super) fn change(&self, change: impl FnOnce(&mut CredentialStore)) {
        let mut current = self.0.write().unwrap_or_else(PoisonError::into_inner);
        if let Authenticator::Store(store) = Arc::make_mut(&mut current) {
            change(store);
        }
    }
}

/// The older Secret wins. Otherwise a new Secret could take over the key id of another user, because key ids are not secret.
fn without_repeated_ids(oldest_first: Vec<&AccessKey>) -> Vec<AccessKey> {
    let mut ids = HashSet::new();
    let (valid, repeated): (Vec<_>, Vec<_>) =
        oldest_first.into_iter().partition(|key| ids.insert(key.id.as_str()));
    for key in repeated {
        let user = key.user.cluster_user.as_ref().map(|user| &user.name);
        tracing::warn!(
            access_key = key.id,
            user,
            "access key ignored: an older Secret has the same key id"
        );
    }
    valid.into_iter().cloned().collect()
}

fn read(secret: &Secret) -> Option<AccessKey> {
    let namespace = secret.namespace()?;
    let key = access_key(secret, &namespace).inspect_err(|what| {
        tracing::warn!(
            namespace,
            secret = secret.name_any(),
            what,
            "Secret with the label leat.dev/access-key ignored: it contains no valid access key"
        );
    });
    key.ok()
}

fn access_key(secret: &Secret, namespace: &str) -> Result<AccessKey, String> {
    let entry = |name: &str| {
        let bytes = secret.data.as_ref().and_then(|data| data.get(name));
        let text = bytes.map(|bytes| String::from_utf8(bytes.0.clone())).transpose();
        let text = text.map_err(|_| format!("{name} is not UTF-8"))?;
        Ok::<_, String>(text.map(|text| text.trim().to_owned()).filter(|text| !text.is_empty()))
    };
    let required = |name: &str| entry(name)?.ok_or_else(|| format!("{name} is missing"));
    let annotations = secret.metadata.annotations.as_ref();
    let account = annotations.and_then(|annotations| annotations.get(SERVICE_ACCOUNT));
    let account = account.ok_or_else(|| format!("annotation {SERVICE_ACCOUNT} is missing"))?;
    Ok(AccessKey {
        id: required("aws_access_key_id")?,
        secret: required("aws_secret_access_key")?,
        session_token: entry("aws_session_token")?,
        user: ClusterUser::of_service_account(namespace, account).in_account(account_id(namespace)),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_older_secret_wins_a_conflict() {
        let key = |(namespace, id): (&str, &str)| AccessKey {
            id: id.to_owned(),
            secret: "s".to_owned(),
            session_token: None,
            user: ClusterUser::of_service_account(namespace, "app")
                .in_account(account_id(namespace)),
        };
        let [shop, thief, other] =
            [("shop", "AKIDSHOP"), ("thief", "AKIDSHOP"), ("other", "AKIDOTHER")].map(key);
        assert_eq!(without_repeated_ids(vec![&shop, &thief, &other]), [shop, other]);
    }
}
