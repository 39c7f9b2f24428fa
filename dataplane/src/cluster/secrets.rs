//! The Kubernetes Secrets that the resources of a namespace use. They are read again periodically.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::Path;
use std::sync::{Arc, PoisonError, RwLock, RwLockWriteGuard};
use std::time::{Duration, Instant};

use connectors::{MissingSecret, ObjectStores, Secrets};
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::{Api, Client, ResourceExt};
use resource_rules::bindings::Bindings;
use resource_rules::is_reserved_secret;
use resource_rules::warm_storage::gateway_secrets;
use resources::pods::SecretRef;
use tokio::sync::Mutex;
use video_store::OpenBucket;

/// The interval between two reads of a Secret, and so the longest delay until a change takes effect.
const REFRESH_INTERVAL: Duration = Duration::from_secs(10);
/// The timeout for reading a Secret.
const READ_MAX: Duration = Duration::from_secs(5);

type Entries = BTreeMap<String, ByteString>;

/// A cache of Secrets. While the API server is unavailable, it keeps the last known values.
pub(crate) struct NamespaceSecrets {
    api: Api<Secret>,
    /// The entries of each Secret, or the error of reading it.
    cache: RwLock<HashMap<String, Result<Entries, String>>>,
    /// The time of the last successful read of each Secret.
    read_at: Mutex<HashMap<String, Instant>>,
    /// The Secrets of the bindings, which the operator has copied from its own namespace.
    bound: RwLock<HashMap<String, Entries>>,
}

impl NamespaceSecrets {
    pub(crate) fn new(client: Client, namespace: &str) -> NamespaceSecrets {
        let api = Api::namespaced(client, namespace);
        NamespaceSecrets {
            api,
            cache: RwLock::default(),
            read_at: Mutex::default(),
            bound: RwLock::default(),
        }
    }

    async fn read(client: Client, namespace: &str, names: &BTreeSet<String>) -> NamespaceSecrets {
        let secrets = NamespaceSecrets::new(client, namespace);
        secrets.refresh(names).await;
        secrets
    }

    /// Reads Secrets of bindings in a gateway, which runs in their namespace.
    async fn read_bound(client: Client, names: &BTreeSet<String>) -> NamespaceSecrets {
        let secrets =
            NamespaceSecrets::read(client.clone(), client.default_namespace(), names).await;
        let bound = secrets
            .write()
            .drain()
            .filter_map(|(name, entries)| Some((name, entries.ok()?)))
            .collect();
        NamespaceSecrets { bound: RwLock::new(bound), ..secrets }
    }

    /// Reads these Secrets, if their refresh interval has passed, and drops all others.
    pub(crate) async fn refresh(&self, names: &BTreeSet<String>) {
        let mut read_at = self.read_at.lock().await;
        read_at.retain(|name, _| names.contains(name));
        self.write().retain(|name, _| names.contains(name));
        for name in names {
            if read_at.get(name).is_some_and(|at| at.elapsed() < REFRESH_INTERVAL) {
                continue;
            }
            let entries = match tokio::time::timeout(READ_MAX, self.api.get_opt(name)).await {
                Ok(Ok(Some(secret))) if is_reserved_secret(secret.labels()) => {
                    tracing::warn!(
                        secret = name,
                        "Secret ignored: destinations cannot use the Secrets of Leat itself"
                    );
                    Entries::new()
                }
                Ok(Ok(secret)) => secret.and_then(|secret| secret.data).unwrap_or_default(),
                Ok(Err(error)) => {
                    self.record_error(name.clone(), &error.to_string());
                    continue;
                }
                Err(_) => {
                    self.record_error(name.clone(), "the API server did not respond in time");
                    continue;
                }
            };
            read_at.insert(name.clone(), Instant::now());
            self.write().insert(name.clone(), Ok(entries));
        }
    }

    /// Reads the Secrets of the bindings. While the file is unreadable, the last known values stay in use.
    pub(crate) fn refresh_bound(&self, file: &Path) {
        if let Some(all) =
            std::fs::read(file).ok().and_then(|json| serde_json::from_slice(&json).ok())
        {
            *self.bound.write().unwrap_or_else(PoisonError::into_inner) = all;
        }
    }

    /// Logs a failed read. The cache keeps the last known entries of the Secret.
    fn record_error(&self, name: String, why: &str) {
        tracing::warn!(secret = name, "reading a Secret failed, retrying: {why}");
        let mut cache = self.write();
        if !matches!(cache.get(&name), Some(Ok(_))) {
            cache.insert(name, Err(why.to_owned()));
        }
    }

    /// Returns the error if one of these Secrets could not be read yet. A Secret that does not exist counts as read.
    pub(crate) fn read_error(&self, names: &BTreeSet<String>) -> Option<String> {
        let cache = self.cache.read().unwrap_or_else(PoisonError::into_inner);
        names.iter().find_map(|name| {
            let why = match cache.get(name) {
                Some(Ok(_)) => return None,
                Some(Err(why)) => why,
                None => "it has not been read yet",
            };
            Some(format!("cannot read Secret {name}: {why}"))
        })
    }

    /// Returns the error for the first of these entries that does not exist.
    pub(crate) fn missing(&self, entries: &[SecretRef]) -> Option<String> {
        entries.iter().find_map(|entry| Some(self.get(entry).err()?.to_string()))
    }

    fn write(&self) -> RwLockWriteGuard<'_, HashMap<String, Result<Entries, String>>> {
        self.cache.write().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Opens the buckets of a namespace in a process that serves all namespaces. It keeps no Secrets, only clients.
pub(crate) fn open_bucket(
    client: Client,
    namespace: &str,
    region: &str,
    bindings: Arc<Bindings>,
) -> OpenBucket {
    let (namespace, region) = (namespace.to_owned(), region.to_owned());
    Box::new(move |bucket| {
        let (client, namespace, region) = (client.clone(), namespace.clone(), region.clone());
        let bindings = Arc::clone(&bindings);
        Box::pin(async move {
            let entries = gateway_secrets(&bucket, &bindings).map_err(|error| error.to_string())?;
            let entries = entries.ok_or("the bucket has no credentials")?;
            let names = entries.iter().map(|entry| entry.name.clone()).collect();
            let secrets = match entries.first().is_some_and(|credentials| credentials.is_bound) {
                true => NamespaceSecrets::read_bound(client, &names).await,
                false => NamespaceSecrets::read(client, &namespace, &names).await,
            };
            let stores = ObjectStores::new(Arc::new(secrets), &region).with_bindings(bindings);
            Ok(stores.open_for_own_data(&bucket))
        })
    })
}

impl Secrets for NamespaceSecrets {
    fn get(&self, of: &SecretRef) -> Result<Vec<u8>, MissingSecret> {
        let cache = self.cache.read().unwrap_or_else(PoisonError::into_inner);
        let bound = self.bound.read().unwrap_or_else(PoisonError::into_inner);
        let entries = match of.is_bound {
            true => bound.get(&of.name),
            false => cache.get(&of.name).and_then(|entries| entries.as_ref().ok()),
        };
        let entry = entries.and_then(|entries| entries.get(&of.key));
        let missing = || MissingSecret::Entry(of.clone());
        entry.map(|bytes| bytes.0.clone()).ok_or_else(missing)
    }
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::net::TcpListener;

    use connectors::testing::{Server, reply};
    use resource_rules::bindings::parse_json;
    use resource_rules::delivery::Bucket;
    use serde_json::json;

    use super::*;

    /// An API server with the Secret `there`. It denies access to `shut` and has no other Secret.
    fn api_server() -> Client {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let uri = format!("http://{}", listener.local_addr().unwrap()).parse().unwrap();
        std::thread::spawn(move || {
            for socket in listener.incoming() {
                let mut socket = socket.unwrap();
                let mut request = [0; 4096];
                let length = socket.read(&mut request).unwrap();
                let request = String::from_utf8_lossy(&request[..length]);
                let path = request.split(' ').nth(1).unwrap_or_default();
                let refusal = |code, reason| {
                    let text = format!(
                        r#"{{"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": {code},
                            "reason": "{reason}", "message": "{reason}, it says"}}"#
                    );
                    (code, text)
                };
                let (code, body) = match path.rsplit('/').next().unwrap_or_default() {
                    "there" => (
                        200,
                        r#"{"kind": "Secret", "apiVersion": "v1", "metadata": {"name": "there"},
                            "data": {"key": "b3Blbg=="}}"#
                            .to_owned(),
                    ),
                    "shut" => refusal(403, "Forbidden"),
                    _ => refusal(404, "NotFound"),
                };
                let length = body.len();
                let head = format!("HTTP/1.1 {code} Any\r\ncontent-length: {length}");
                let answer = format!("{head}\r\nconnection: close\r\n\r\n{body}");
                socket.write_all(answer.as_bytes()).unwrap();
            }
        });
        Client::try_from(kube::Config::new(uri)).unwrap()
    }

    /// Checks the error of reading a Secret, and its entry `key`.
    async fn check(name: &str, read_error: Option<&str>, key: Result<&[u8], &str>) {
        let secrets = NamespaceSecrets::new(api_server(), "web");
        let names = BTreeSet::from([name.to_owned()]);
        secrets.refresh(&names).await;
        let why = secrets.read_error(&names);
        assert_eq!(why.is_some(), read_error.is_some(), "{why:?}");
        assert!(why.unwrap_or_default().contains(read_error.unwrap_or_default()));
        let got = secrets.get(&SecretRef::new(name, "key"));
        let got = got.map_err(|missing| missing.to_string());
        assert_eq!(got.as_deref().map_err(String::as_str), key);
    }

    #[tokio::test]
    async fn a_gateway_reads_a_bucket_with_the_key_of_its_binding_and_never_with_its_own() {
        let headers = [
            "ETag: \"1\"",
            "Content-Range: bytes 0-1/2",
            "Last-Modified: Fri, 27 Nov 2026 12:00:00 GMT",
        ];
        let s3 = Server::scripted(vec![reply(206, &headers, "ok")]).await;
        let key = SecretRef::new("there", "key");
        let bound = json!([{"buckets": [
            {"names": ["warm"], "endpoint": s3.url, "credentials": {"accessKeyIdRef": key, "secretAccessKeyRef": key}},
            {"endpoint": s3.url},
        ]}]);
        let open = open_bucket(
            api_server(),
            "web",
            "us-east-1",
            Arc::new(parse_json(&bound.to_string()).unwrap()),
        );
        let read = async |name: &str| {
            let location: resources::analytics_app::S3Location =
                serde_json::from_value(json!({"bucket": name})).unwrap();
            open(Bucket::S3((&location).into())).await?.get("a", 0..2).await
        };
        assert_eq!(read("warm").await, Ok(Some("ok".into())));
        assert!(s3.received()[0].header("authorization").unwrap().contains("Credential=open/"));
        assert_eq!(read("other").await, Err("the bucket has no credentials".into()));
    }

    #[tokio::test]
    async fn an_unreadable_secret_differs_from_a_missing_one() {
        check("there", None, Ok(b"open")).await;
        check("gone", None, Err("there is no entry key in Secret gone: create it")).await;
        let forbidden = "cannot read Secret shut: ApiError: Forbidden";
        let missing = Err("there is no entry key in Secret shut: create it");
        check("shut", Some(forbidden), missing).await;
    }
}
