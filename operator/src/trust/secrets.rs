//! Reads and writes the operator's Secrets.

use std::collections::BTreeMap;

use encryption::KeyFileError;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::api::{Api, Patch, PatchParams};
use model::UnixMillis;
use operator_core::first_difference;
use resource_rules::names;
use serde_json::Value;
use tokio_rustls::rustls;

use crate::pki::{Authority, Issued, PkiError, Subject, is_current};

pub(super) const CERTIFICATE_ENTRY: &str = "tls.crt";
pub(super) const KEY_ENTRY: &str = "tls.key";
pub(super) const AUTHORITY_ENTRY: &str = "ca.crt";
pub(super) const KEYS: &str = "leat-encryption-keys";
pub(super) const KEYS_ENTRY: &str = "encryption.keys";

#[derive(Debug, thiserror::Error)]
pub(crate) enum TrustError {
    #[error("read or write Secret {0}")]
    Api(&'static str, #[source] kube::Error),
    #[error("Secret {secret} has no entry {entry}, or it is not text")]
    NoEntry { secret: &'static str, entry: &'static str },
    #[error("certificates")]
    Pki(#[from] PkiError),
    #[error("Secret {KEYS}, entry {KEYS_ENTRY}")]
    Keys(#[from] KeyFileError),
    #[error(
        "Secret {KEYS} is missing, but Stream {0} has encrypted records: restore the Secret from your backup, \
         also before a rollback. To give up all encrypted records, create it with a new key in the entry {KEYS_ENTRY}"
    )]
    KeysLost(String),
    /// The TLS library refuses the authority's or the operator's certificate.
    #[error("set up TLS")]
    Tls(#[source] rustls::Error),
    #[error("set up TLS")]
    Pem(#[source] rustls_pki_types::pem::Error),
}

/// The current certificate, or a new one when it has to be renewed.
pub(super) fn certificate(
    authority: &Authority,
    subject: Subject<'_>,
    live: Option<&Value>,
    now: UnixMillis,
) -> Result<BTreeMap<String, ByteString>, PkiError> {
    let live = live.and_then(|live| serde_json::from_value::<Secret>(live.clone()).ok());
    let live = live.unwrap_or_default();
    let existing = text(&live, CERTIFICATE_ENTRY).zip(text(&live, KEY_ENTRY));
    let is_ours = text(&live, AUTHORITY_ENTRY) == Some(&authority.certificate);
    let (certificate, key) = match existing {
        Some((certificate, key)) if is_ours && is_current(certificate, key, subject, now) => {
            (certificate.to_owned(), key.to_owned())
        }
        _ => {
            let issued = authority.issue(subject, now)?;
            (issued.certificate, issued.key)
        }
    };
    Ok(entries(&[
        (CERTIFICATE_ENTRY, &certificate),
        (KEY_ENTRY, &key),
        (AUTHORITY_ENTRY, &authority.certificate),
    ]))
}

/// Creates or renews the certificate in the Secret with this name.
pub(super) async fn keep_certificate(
    api: &Api<Secret>,
    name: &'static str,
    authority: &Authority,
    subject: Subject<'_>,
    now: UnixMillis,
) -> Result<(), TrustError> {
    let failed = |error| TrustError::Api(name, error);
    let live = api.get_opt(name).await.map_err(failed)?;
    let live = live.and_then(|live| serde_json::to_value(live).ok());
    let wanted = own_secret(name, certificate(authority, subject, live.as_ref(), now)?);
    let value = serde_json::to_value(&wanted).unwrap_or_default();
    if live.is_some_and(|live| first_difference(&value, &live).is_none()) {
        return Ok(());
    }
    let params = PatchParams::apply(names::FIELD_MANAGER).force();
    api.patch(name, &params, &Patch::Apply(&wanted)).await.map_err(failed)?;
    Ok(())
}

pub(super) fn authority_secret(name: &str, issued: &Issued) -> Secret {
    let data = entries(&[(CERTIFICATE_ENTRY, &issued.certificate), (KEY_ENTRY, &issued.key)]);
    Secret { type_: Some("kubernetes.io/tls".to_owned()), ..own_secret(name, data) }
}

pub(super) fn issued_in(secret: &Secret, name: &'static str) -> Result<Issued, TrustError> {
    let entry = |entry| {
        text(secret, entry).map(str::to_owned).ok_or(TrustError::NoEntry { secret: name, entry })
    };
    Ok(Issued { certificate: entry(CERTIFICATE_ENTRY)?, key: entry(KEY_ENTRY)? })
}

pub(super) fn own_metadata(name: &str) -> ObjectMeta {
    let label = |name: &str, value: &str| (format!("app.kubernetes.io/{name}"), value.to_owned());
    let labels = Some([label("name", "leat"), label("component", "operator")].into());
    ObjectMeta { name: Some(name.to_owned()), labels, ..ObjectMeta::default() }
}

pub(super) fn own_secret(name: &str, data: BTreeMap<String, ByteString>) -> Secret {
    Secret { metadata: own_metadata(name), data: Some(data), ..Secret::default() }
}

pub(super) fn entries(texts: &[(&str, &str)]) -> BTreeMap<String, ByteString> {
    let entry =
        |(name, text): &(&str, &str)| ((*name).to_owned(), ByteString((*text).as_bytes().to_vec()));
    texts.iter().map(entry).collect()
}

pub(super) fn text<'a>(secret: &'a Secret, entry: &str) -> Option<&'a str> {
    std::str::from_utf8(&secret.data.as_ref()?.get(entry)?.0).ok()
}
