//! The certificate of the AWS endpoint, and the copies of its authority that clients mount.
//!
//! ```text
//!  leat-endpoint-ca ──► leat-endpoint-tls ──► ConfigMap leat-root-ca.crt in each namespace
//! ```
//!
//! This is not the authority of Leat's own pods, whose keys the users of a namespace can read. All namespaces get a copy,
//! because a program can create its first resource through the endpoint.

use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use anyhow::Context;
use futures_util::StreamExt;
use k8s_openapi::api::core::v1::{ConfigMap, Namespace, Secret};
use kube::api::{Api, ListParams, Patch, PatchParams};
use kube::runtime::{WatchStreamExt, watcher};
use kube::{Client, Resource, ResourceExt};
use model::{Clock, SystemClock, UnixMillis};
use resource_rules::names;

use super::secrets::{
    AUTHORITY_ENTRY, authority_secret, issued_in, keep_certificate, own_metadata, text,
};
use crate::execute::post_params;
use crate::pki::{Authority, Issued, PkiError, Subject, sign_authority, time_left};

const AUTHORITY: &str = "leat-endpoint-ca";
const CERTIFICATE: &str = "leat-endpoint-tls";
const COPY: &str = "leat-root-ca.crt";
/// The interval between two checks, unless a namespace is created before.
const LOOK_PAUSE: Duration = Duration::from_secs(60);
const RETRY_PAUSE: Duration = Duration::from_secs(5);
/// Namespaces that are created within this time cause one check.
const DEBOUNCE: Duration = Duration::from_millis(200);

/// Where the certificate comes from.
#[derive(Clone, Debug)]
pub(crate) enum Source {
    /// The endpoint has no TLS.
    None,
    /// The operator issues it for these host names and addresses.
    Own { names: Vec<String>, authority_lasts: Duration },
    /// The Secret of a user or of cert-manager.
    Secret(String),
}

pub(crate) struct EndpointTrust {
    client: Client,
    namespace: String,
    source: Source,
    authority: Mutex<Option<String>>,
}

impl EndpointTrust {
    /// Creates the certificate, for which the gateways wait.
    pub(crate) async fn start(
        client: Client,
        namespace: &str,
        source: Source,
    ) -> anyhow::Result<EndpointTrust> {
        let namespace = namespace.to_owned();
        let trust = EndpointTrust { client, namespace, source, authority: Mutex::default() };
        trust.refresh().await?;
        Ok(trust)
    }

    /// The certificate of the authority in PEM, unless systems know it.
    pub(crate) fn authority(&self) -> Option<String> {
        self.authority.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Renews the certificates, and keeps the copies current.
    pub(crate) async fn keep(&self) {
        if matches!(self.source, Source::None) {
            return std::future::pending().await;
        }
        let all = watcher(Api::<Namespace>::all(self.client.clone()), watcher::Config::default());
        let mut changes =
            pin!(all.default_backoff().applied_objects().ready_chunks(usize::from(u16::MAX)));
        loop {
            let pause = match self.refresh().await.and(self.publish().await) {
                Ok(()) => LOOK_PAUSE,
                Err(error) => {
                    tracing::warn!(
                        "cannot update the endpoint's certificates, will retry: {error:#}"
                    );
                    RETRY_PAUSE
                }
            };
            tokio::time::sleep(DEBOUNCE).await;
            let _ = tokio::time::timeout(pause, changes.next()).await;
        }
    }

    async fn refresh(&self) -> anyhow::Result<()> {
        let api: Api<Secret> = Api::namespaced(self.client.clone(), &self.namespace);
        let authority = match &self.source {
            Source::None => None,
            Source::Secret(name) => {
                let secret =
                    api.get_opt(name).await.with_context(|| format!("read Secret {name}"))?;
                secret.and_then(|it| Some(text(&it, AUTHORITY_ENTRY)?.to_owned()))
            }
            Source::Own { names, authority_lasts } => {
                let now = SystemClock.now();
                let authority = keep_authority(&api, *authority_lasts, now).await;
                let authority = authority.with_context(|| format!("Secret {AUTHORITY}"))?;
                keep_certificate(&api, CERTIFICATE, &authority, Subject::Endpoint(names), now)
                    .await?;
                Some(authority.certificate)
            }
        };
        *self.authority.lock().unwrap_or_else(PoisonError::into_inner) = authority;
        Ok(())
    }

    /// Writes the copies that are missing or outdated.
    async fn publish(&self) -> anyhow::Result<()> {
        let Some(authority) = self.authority() else { return Ok(()) };
        let namespaces = Api::<Namespace>::all(self.client.clone());
        let namespaces = namespaces.list_metadata(&ListParams::default()).await?.items;
        let mut copy = ConfigMap {
            metadata: own_metadata(COPY),
            data: Some([(AUTHORITY_ENTRY.to_owned(), authority)].into()),
            ..ConfigMap::default()
        };
        // The copies outlive an uninstallation, as the authority does, and are deleted with its namespace.
        let home = namespaces.iter().find(|it| it.name_any() == self.namespace);
        copy.metadata.owner_references = home.and_then(|it| it.owner_ref(&())).map(|it| vec![it]);
        let named = ListParams::default().fields(&format!("metadata.name={COPY}"));
        let copies = Api::<ConfigMap>::all(self.client.clone()).list(&named).await?.items;
        let is_ours = |it: &ConfigMap| {
            copy.labels().iter().all(|(name, text)| it.labels().get(name) == Some(text))
        };
        let kept = copies.iter().filter(|it| it.data == copy.data || !is_ours(it));
        let kept = BTreeSet::from_iter(kept.filter_map(ResourceExt::namespace));
        let active = namespaces.iter().filter(|it| it.metadata.deletion_timestamp.is_none());
        for namespace in active.map(ResourceExt::name_any).filter(|name| !kept.contains(name)) {
            let api: Api<ConfigMap> = Api::namespaced(self.client.clone(), &namespace);
            let params = PatchParams::apply(names::FIELD_MANAGER).force();
            // A quota or a policy of one namespace must not hold up the others.
            if let Err(error) = api.patch(COPY, &params, &Patch::Apply(&copy)).await {
                tracing::warn!(namespace, %error, "cannot write the ConfigMap {COPY}, will retry");
            }
        }
        Ok(())
    }
}

async fn keep_authority(
    api: &Api<Secret>,
    lasts: Duration,
    now: UnixMillis,
) -> anyhow::Result<Authority> {
    let live = api.get_opt(AUTHORITY).await?;
    let live = live.map(|secret| issued_in(&secret, AUTHORITY)).transpose()?;
    let issued = renewed(live.as_ref(), lasts, now)?;
    match (&live, &issued) {
        (_, None) => {}
        (None, Some(new)) => {
            tracing::info!(secret = AUTHORITY, "creating a certificate authority");
            api.create(&post_params(), &authority_secret(AUTHORITY, new)).await?;
        }
        (Some(_), Some(new)) => {
            tracing::info!(secret = AUTHORITY, "renewing a certificate authority");
            let patch = Patch::Merge(authority_secret(AUTHORITY, new));
            api.patch(AUTHORITY, &crate::execute::params(), &patch).await?;
        }
    }
    let Issued { certificate, key } = issued.or(live).expect("a missing authority is issued");
    Ok(Authority::load(certificate, &key)?)
}

/// A new certificate of the authority, if one is due. It keeps the key, so clients with the earlier certificate have half of
/// its validity to load the new one.
fn renewed(
    live: Option<&Issued>,
    lasts: Duration,
    now: UnixMillis,
) -> Result<Option<Issued>, PkiError> {
    // A clock that is behind by less than an hour does not count as a shorter setting.
    let valid = lasts / 2..=lasts + Duration::from_hours(1);
    if live.is_some_and(|it| valid.contains(&time_left(&it.certificate, now))) {
        return Ok(None);
    }
    sign_authority("leat endpoint", live.map(|it| &*it.key), lasts, now).map(Some)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use rustls_pki_types::pem::PemObject;
    use rustls_pki_types::{CertificateDer, ServerName, UnixTime};
    use tokio_rustls::rustls::RootCertStore;
    use tokio_rustls::rustls::client::WebPkiServerVerifier;
    use tokio_rustls::rustls::client::danger::ServerCertVerifier;

    use super::*;
    use crate::pki::is_current;

    const LASTS: Duration = Duration::from_hours(100 * 24);

    fn day(number: u64) -> UnixMillis {
        UnixMillis(1_700_000_000_000).saturating_add(Duration::from_hours(24 * number))
    }

    fn is_trusted(authority: &str, certificate: &str, name: &str, now: UnixMillis) -> bool {
        let der = |pem: &str| CertificateDer::from_pem_slice(pem.as_bytes()).unwrap();
        let mut roots = RootCertStore::empty();
        roots.add(der(authority)).unwrap();
        let verifier =
            WebPkiServerVerifier::builder_with_provider(Arc::new(roots), tls_provider::get());
        let (name, now) = (ServerName::try_from(name).unwrap(), Duration::from_millis(now.0));
        let now = UnixTime::since_unix_epoch(now);
        verifier
            .build()
            .unwrap()
            .verify_server_cert(&der(certificate), &[], &name, &[], now)
            .is_ok()
    }

    #[test]
    fn clients_with_the_earlier_authority_trust_the_renewed_one() {
        let first = renewed(None, LASTS, day(0)).unwrap().unwrap();
        let is_due = |lasts, now| renewed(Some(&first), lasts, now).unwrap().is_some();
        assert!(!is_due(LASTS, day(0)) && !is_due(LASTS, day(49)) && is_due(LASTS / 2, day(0)));
        let second = renewed(Some(&first), LASTS, day(51)).unwrap().unwrap();
        assert_eq!(time_left(&second.certificate, day(51)), LASTS);

        let names = ["leat.leat-system", "127.0.0.1", "::1"].map(String::from);
        let authority = Authority::load(second.certificate, &second.key).unwrap();
        let Issued { certificate, key } =
            authority.issue(Subject::Endpoint(&names), day(51)).unwrap();
        for trusted in [&first.certificate, &authority.certificate] {
            assert!(names.iter().all(|name| is_trusted(trusted, &certificate, name, day(52))));
            assert!(!is_trusted(trusted, &certificate, "example.org", day(52)));
        }
        assert!(is_current(&certificate, &key, Subject::Endpoint(&names), day(52)));
        assert!(!is_current(&certificate, &key, Subject::Endpoint(&names[..2]), day(52)));
    }
}
