//! The Secret with which all gateways sign temporary keys. The key is not derived from the master keys, because earlier
//! versions gave those to every namespace.

use std::time::Duration;

use anyhow::Context;
use auth::SigningKey;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{ObjectMeta, PostParams};
use kube::{Api, Client};
use resource_rules::names::FIELD_MANAGER;

use super::access_keys::ValidKeys;

const SECRET: &str = "leat-signing-key";
const ENTRY: &str = "key";
const KEY_BYTES: usize = 32;
/// The time between two reads, and the timeout of each.
const READ_INTERVAL: Duration = Duration::from_secs(10);

/// Reads the key, and starts a background task that follows it. Static keys work without it, so errors are only logged.
pub(super) async fn start(client: Client, namespace: Option<&str>, valid_keys: ValidKeys) {
    let api = Api::namespaced(client.clone(), namespace.unwrap_or(client.default_namespace()));
    refresh(&api, &valid_keys).await;
    tokio::spawn(async move {
        loop {
            tokio::time::sleep(READ_INTERVAL).await;
            refresh(&api, &valid_keys).await;
        }
    });
}

async fn refresh(api: &Api<Secret>, valid_keys: &ValidKeys) {
    let read = tokio::time::timeout(READ_INTERVAL, read_or_create(api)).await;
    match read.unwrap_or_else(|elapsed| Err(elapsed.into())) {
        Ok(key) => valid_keys.change(|store| store.set_signing_key(key)),
        Err(error) => {
            tracing::warn!(secret = SECRET, "reading the signing key failed, retrying: {error:#}")
        }
    }
}

async fn read_or_create(api: &Api<Secret>) -> anyhow::Result<SigningKey> {
    let secret = match api.get_opt(SECRET).await? {
        Some(secret) => secret,
        None => match api.create(&PostParams::default(), &new_secret()).await {
            // Another gateway was faster.
            Err(kube::Error::Api(status)) if status.code == 409 => api.get(SECRET).await?,
            created => {
                created.inspect(|_| tracing::info!(secret = SECRET, "created a signing key"))?
            }
        },
    };
    let key = secret.data.unwrap_or_default().remove(ENTRY).filter(|key| KEY_BYTES <= key.0.len());
    let key = key.with_context(|| {
        format!("entry {ENTRY} needs {KEY_BYTES} bytes; delete the Secret to get a new key")
    })?;
    Ok(SigningKey(key.0))
}

fn new_secret() -> Secret {
    // With this label, resources cannot refer to the Secret.
    let labels = [("app.kubernetes.io/managed-by".to_owned(), FIELD_MANAGER.to_owned())];
    let key = ByteString(rand::random::<[u8; KEY_BYTES]>().into());
    Secret {
        metadata: ObjectMeta {
            name: Some(SECRET.to_owned()),
            labels: Some(labels.into()),
            ..ObjectMeta::default()
        },
        data: Some([(ENTRY.to_owned(), key)].into()),
        ..Secret::default()
    }
}
