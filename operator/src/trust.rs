//! The Secrets with the certificate authority and the master keys, and those derived from them for pods and
//! gateways.
//!
//! ```text
//!  leat-ca ──────────────┬─► leat-gateway-tls          (namespace of the operator)
//!  leat-encryption-keys ─┴─► SET-node, one for each StatefulSet, in its namespace
//! ```
//!
//! The operator creates the two on the left when they are missing, and never changes them: they may be a
//! user's.

use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use encryption::MasterKeys;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use kube::api::{Api, ApiResource, DynamicObject, ListParams};
use kube::{Client, ResourceExt};
use model::{Clock, SystemClock, UnixMillis};
use operator_core::{
    ObjectChange, first_difference,
    labels::{self, PodRole},
    manifests::secret_name,
};
use resources::Stream;
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use serde_json::Value;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use crate::execute::post_params;
use crate::pki::{Authority, Issued, PkiError, Subject, new_authority};
use secrets::{
    KEYS, KEYS_ENTRY, TrustError, authority_secret, certificate, entries, issued_in,
    keep_certificate, own_secret, text,
};

pub(crate) mod endpoint;
mod secrets;

const AUTHORITY: &str = "leat-ca";
pub(crate) const GATEWAY: &str = "leat-gateway-tls";

/// The interval between two checks of the Secrets.
const LOOK_PAUSE: Duration = Duration::from_secs(60);
/// The validity of the operator's own certificate.
const OWN_LASTS: Duration = Duration::from_secs(24 * 60 * 60);

/// The contents of the two source Secrets.
pub(crate) struct Material {
    authority: Authority,
    encryption_keys: String,
    pub(crate) master_keys: MasterKeys,
    /// TLS with the operator's own certificate.
    tls: Arc<ClientConfig>,
    issued: UnixMillis,
}

pub(crate) struct Trust {
    client: Client,
    namespace: String,
    material: RwLock<Arc<Material>>,
}

impl Trust {
    /// Reads the source Secrets, or creates them.
    pub(crate) async fn start(client: Client, namespace: &str) -> Result<Trust, TrustError> {
        let material = refresh(&client, namespace, None).await?;
        let material = RwLock::new(Arc::new(material));
        Ok(Trust { client, namespace: namespace.to_owned(), material })
    }

    /// Follows changes and renews certificates. If new Secrets are invalid, the old contents stay in use.
    pub(crate) async fn keep(&self) {
        loop {
            tokio::time::sleep(LOOK_PAUSE).await;
            let before = self.material();
            match refresh(&self.client, &self.namespace, Some(&before)).await {
                Ok(material) => {
                    let mut newest = self.material.write().unwrap_or_else(PoisonError::into_inner);
                    *newest = Arc::new(material);
                }
                Err(error) => {
                    let error = anyhow::Error::from(error);
                    tracing::warn!(
                        "cannot refresh certificates and keys, keeping the current ones: {error:#}"
                    );
                }
            }
        }
    }

    pub(crate) fn material(&self) -> Arc<Material> {
        Arc::clone(&self.material.read().unwrap_or_else(PoisonError::into_inner))
    }
}

/// What the Secret of pods has beside their certificate.
#[derive(Default)]
pub(crate) struct NodeSecrets {
    pub(crate) key_file: Option<ByteString>,
    /// The credentials of the pods' bindings.
    pub(crate) bound: Option<ByteString>,
}

impl Material {
    pub(crate) fn tls(&self) -> Arc<ClientConfig> {
        Arc::clone(&self.tls)
    }

    /// The Secret of a StatefulSet's pods, if it has to be written. Stream pods get a server certificate, and the others
    /// a client certificate. Video pods also get the keys of faces.
    pub(crate) fn node_secret(
        &self,
        (role, secrets): (PodRole, NodeSecrets),
        stateful_set: &str,
        namespace: &str,
        owners: Vec<OwnerReference>,
        live: Option<&Value>,
        now: UnixMillis,
    ) -> Result<Option<ObjectChange>, PkiError> {
        let subject = match role {
            PodRole::Stream => Subject::Pods { stateful_set, namespace },
            PodRole::Delivery | PodRole::Analytics | PodRole::Video => {
                Subject::Delivery { stateful_set, namespace }
            }
        };
        let mut data = certificate(&self.authority, subject, live, now)?;
        data.extend(secrets.key_file.map(|it| (KEYS_ENTRY.to_owned(), it)));
        data.extend(secrets.bound.map(|it| (node_config::BOUND_SECRETS_FILE.to_owned(), it)));
        let keys = self.master_keys.of_namespace(namespace);
        let key_file = match role {
            PodRole::Video => Some((node_config::FACE_KEYS_FILE, keys.of_faces())),
            PodRole::Analytics => Some((node_config::STATE_KEYS_FILE, keys.of_sql_state())),
            PodRole::Stream | PodRole::Delivery => None,
        };
        data.extend(
            key_file.map(|(name, keys)| (name.to_owned(), ByteString(keys.to_file().into()))),
        );
        let name = secret_name(stateful_set);
        let secret = Secret {
            metadata: ObjectMeta {
                name: Some(name.clone()),
                namespace: Some(namespace.to_owned()),
                labels: Some(labels::labels(role, stateful_set)),
                owner_references: Some(owners),
                ..ObjectMeta::default()
            },
            data: Some(data),
            ..Secret::default()
        };
        let object = serde_json::to_value(secret).unwrap_or_default();
        let reason = match live {
            None => format!("Secret {name} is created"),
            Some(live) => match first_difference(&object, live) {
                None => return Ok(None),
                Some(path) => format!("Secret {name} differs at {path}"),
            },
        };
        Ok(Some(ObjectChange { kind: "Secret", object, reason }))
    }
}

/// The key file in the Secret of a StatefulSet.
pub(crate) fn key_file_in(secret: &Value) -> Option<String> {
    text(&serde_json::from_value(secret.clone()).ok()?, KEYS_ENTRY).map(str::to_owned)
}

async fn refresh(
    client: &Client,
    namespace: &str,
    before: Option<&Material>,
) -> Result<Material, TrustError> {
    let now = SystemClock.now();
    let api: Api<Secret> = Api::namespaced(client.clone(), namespace);
    let authority = authority(&api, now).await?;
    let encryption_keys = encryption_keys(client, &api, before).await?;
    let own = before.filter(|before| {
        before.authority.certificate == authority.certificate
            && now.since(before.issued) < OWN_LASTS
    });
    let (tls, issued) = match own {
        Some(before) => (before.tls(), before.issued),
        None => (Arc::new(client_tls(&authority, now)?), now),
    };
    let master_keys = MasterKeys::parse(&encryption_keys)?;
    let material = Material { authority, encryption_keys, master_keys, tls, issued };
    let gateway = Subject::Control("leat-gateway");
    keep_certificate(&api, GATEWAY, &material.authority, gateway, now).await?;
    Ok(material)
}

async fn authority(api: &Api<Secret>, now: UnixMillis) -> Result<Authority, TrustError> {
    let failed = |error| TrustError::Api(AUTHORITY, error);
    let secret = match api.get_opt(AUTHORITY).await.map_err(failed)? {
        Some(secret) => secret,
        None => {
            let secret = authority_secret(AUTHORITY, &new_authority(now)?);
            tracing::info!(secret = AUTHORITY, "creating a certificate authority");
            api.create(&post_params(), &secret).await.map_err(failed)?
        }
    };
    let Issued { certificate, key } = issued_in(&secret, AUTHORITY)?;
    Ok(Authority::load(certificate, &key)?)
}

/// The master keys. If their Secret was deleted, it is restored from memory, because encrypted
/// records are lost without the keys.
async fn encryption_keys(
    client: &Client,
    api: &Api<Secret>,
    before: Option<&Material>,
) -> Result<String, TrustError> {
    let failed = |error| TrustError::Api(KEYS, error);
    let secret = match api.get_opt(KEYS).await.map_err(failed)? {
        Some(secret) => secret,
        None => {
            let keys = match before {
                Some(before) => before.encryption_keys.clone(),
                None => first_keys(client).await?,
            };
            let secret = own_secret(KEYS, entries(&[(KEYS_ENTRY, &keys)]));
            api.create(&post_params(), &secret).await.map_err(failed)?
        }
    };
    let missing = TrustError::NoEntry { secret: KEYS, entry: KEYS_ENTRY };
    text(&secret, KEYS_ENTRY).map(str::to_owned).ok_or(missing)
}

/// A new key file, unless streams depend on an earlier one. Their pods can still decrypt their records, and would lose
/// their keys.
async fn first_keys(client: &Client) -> Result<String, TrustError> {
    let streams: Api<DynamicObject> =
        Api::all_with(client.clone(), &ApiResource::erase::<Stream>(&()));
    let streams = match streams.list(&ListParams::default()).await {
        Ok(streams) => streams.items,
        // The resource is not defined yet.
        Err(kube::Error::Api(status)) if status.code == 404 => Vec::new(),
        Err(error) => return Err(TrustError::Api(KEYS, error)),
    };
    if let Some(stream) = streams.iter().find(|it| it.data.pointer("/status/dataKeys/0").is_some())
    {
        let namespace = stream.namespace().unwrap_or_default();
        return Err(TrustError::KeysLost(format!("{namespace}/{}", stream.name_any())));
    }
    tracing::info!(secret = KEYS, "creating a master key for encryption at rest");
    Ok(MasterKeys::new_file())
}

fn client_tls(authority: &Authority, now: UnixMillis) -> Result<ClientConfig, TrustError> {
    let issued = authority.issue(Subject::Control("leat-operator"), now)?;
    let mut roots = RootCertStore::empty();
    for certificate in CertificateDer::pem_slice_iter(authority.certificate.as_bytes()) {
        roots.add(certificate.map_err(TrustError::Pem)?).map_err(TrustError::Tls)?;
    }
    let certificate = CertificateDer::from_pem_slice(issued.certificate.as_bytes());
    let key = PrivateKeyDer::from_pem_slice(issued.key.as_bytes()).map_err(TrustError::Pem)?;
    ClientConfig::builder_with_provider(tls_provider::get())
        .with_safe_default_protocol_versions()
        .map_err(TrustError::Tls)?
        .with_root_certificates(roots)
        .with_client_auth_cert(vec![certificate.map_err(TrustError::Pem)?], key)
        .map_err(TrustError::Tls)
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio_rustls::rustls;

    use super::secrets::{AUTHORITY_ENTRY, CERTIFICATE_ENTRY, KEY_ENTRY};
    use super::*;

    fn material(now: UnixMillis) -> Material {
        let issued = new_authority(now).unwrap();
        let authority = Authority::load(issued.certificate, &issued.key).unwrap();
        let tls = Arc::new(client_tls(&authority, now).unwrap());
        let (encryption_keys, master_keys) = Default::default();
        Material { authority, encryption_keys, master_keys, tls, issued: now }
    }

    #[test]
    fn a_pods_secret_is_kept_until_its_renewal() {
        let now = UnixMillis(1_700_000_000_000);
        let material = material(now);
        let change = |keys: &str, live: Option<&Value>, now| {
            material
                .node_secret(
                    (
                        PodRole::Stream,
                        NodeSecrets { key_file: Some(ByteString(keys.into())), bound: None },
                    ),
                    "clicks-stream",
                    "shop",
                    Vec::new(),
                    live,
                    now,
                )
                .unwrap()
        };
        let made = change("keys", None, now).unwrap();
        assert_eq!(made.reason, "Secret clicks-stream-node is created");
        let live = made.object;
        assert_eq!(change("keys", Some(&live), now), None);

        let later = now.saturating_add(Duration::from_secs(61 * 24 * 60 * 60));
        let renewed = change("keys", Some(&live), later).unwrap();
        assert_eq!(renewed.reason, "Secret clicks-stream-node differs at .data.tls.crt");
        assert_eq!(renewed.object["data"]["encryption.keys"], live["data"]["encryption.keys"]);

        let changed = change("other keys", Some(&live), now).unwrap();
        assert_eq!(changed.reason, "Secret clicks-stream-node differs at .data.encryption.keys");
        assert_eq!(changed.object["data"]["tls.key"], live["data"]["tls.key"]);
    }

    /// The TLS settings of a pod of `stateful_set`, which requires client certificates.
    fn server_tls(material: &Material, stateful_set: &str) -> rustls::ServerConfig {
        let now = SystemClock.now();
        let change = material.node_secret(
            (PodRole::Stream, NodeSecrets::default()),
            stateful_set,
            "shop",
            Vec::new(),
            None,
            now,
        );
        let secret: Secret = serde_json::from_value(change.unwrap().unwrap().object).unwrap();
        let certificate = text(&secret, CERTIFICATE_ENTRY).unwrap();
        let certificate = CertificateDer::from_pem_slice(certificate.as_bytes()).unwrap();
        let key = text(&secret, KEY_ENTRY).unwrap();
        let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).unwrap();
        let authority = text(&secret, AUTHORITY_ENTRY).unwrap();
        let mut roots = RootCertStore::empty();
        roots.add(CertificateDer::from_pem_slice(authority.as_bytes()).unwrap()).unwrap();
        let provider = tls_provider::get();
        let clients = rustls::server::WebPkiClientVerifier::builder_with_provider(
            Arc::new(roots),
            Arc::clone(&provider),
        );
        rustls::ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_client_cert_verifier(clients.build().unwrap())
            .with_single_cert(vec![certificate], key)
            .unwrap()
    }

    /// Connects the operator to a pod with this host name. Returns true when both accept each
    /// other's certificate.
    async fn check_handshake(client: &Material, server: &Material, host: &'static str) -> bool {
        let (near, far) = tokio::io::duplex(1 << 16);
        let acceptor = tokio_rustls::TlsAcceptor::from(Arc::new(server_tls(server, "a-stream")));
        let connector = tokio_rustls::TlsConnector::from(client.tls());
        let name = rustls_pki_types::ServerName::try_from(host).unwrap();
        let accept = async {
            let mut socket = acceptor.accept(far).await?;
            socket.write_all(b"!").await?;
            socket.shutdown().await
        };
        let connect = async {
            let mut socket = connector.connect(name, near).await?;
            // With TLS 1.3, the server can refuse the client's certificate after the handshake.
            socket.read_u8().await
        };
        let (accepted, connected) = tokio::join!(accept, connect);
        accepted.is_ok() && connected.is_ok()
    }

    #[tokio::test]
    async fn operator_and_pods_accept_only_certificates_of_their_authority_and_name() {
        let (one, other) = (material(SystemClock.now()), material(SystemClock.now()));
        assert!(check_handshake(&one, &one, "a-stream-0.a-stream.shop.svc").await);
        assert!(check_handshake(&one, &one, "a-stream-7.a-stream.shop.svc.cluster.local").await);
        assert!(!check_handshake(&one, &one, "b-stream-0.b-stream.shop.svc").await);
        assert!(!check_handshake(&one, &one, "a-stream-0.a-stream.other.svc").await);
        assert!(!check_handshake(&one, &other, "a-stream-0.a-stream.shop.svc").await);
    }

    #[test]
    fn certificates_of_another_authority_are_replaced() {
        let now = UnixMillis(1_700_000_000_000);
        let (one, other) = (material(now), material(now));
        let made = one
            .node_secret((PodRole::Stream, NodeSecrets::default()), "a", "b", Vec::new(), None, now)
            .unwrap()
            .unwrap();
        let replaced = other.node_secret(
            (PodRole::Stream, NodeSecrets::default()),
            "a",
            "b",
            Vec::new(),
            Some(&made.object),
            now,
        );
        let replaced = replaced.unwrap().unwrap().object;
        assert_ne!(replaced["data"]["tls.crt"], made.object["data"]["tls.crt"]);
    }
}
