//! The settings for all connections to destinations: the proxy, the additional certificate authorities, and the servers that
//! may get the identity of the process.
//!
//! The variables are Leat's own, because many machines have an `HTTPS_PROXY` that was never meant for records.

use std::sync::OnceLock;

use object_store::ClientOptions;
use reqwest::{ClientBuilder, NoProxy, Proxy};
use resource_rules::bindings::Bindings;
use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;

/// The addresses at which clouds hand out credentials. A proxy would read them, or get its own.
const METADATA_SERVICES: &str = "169.254.0.0/16,fd00:ec2::/32,metadata.google.internal";

static EGRESS: OnceLock<Egress> = OnceLock::new();

struct Egress {
    proxy: Option<(String, Proxy)>,
    /// The hosts and networks that are reached without the proxy, separated by commas.
    no_proxy: String,
    authorities: Vec<CertificateDer<'static>>,
    identity_urls: Vec<String>,
}

/// The values are not quoted, because the URL can contain a password.
#[derive(Debug, thiserror::Error)]
pub enum EgressError {
    #[error("LEAT_PROXY is no URL: write it as http://HOST:PORT")]
    Proxy,
    #[error("LEAT_CA_CERTIFICATES is invalid: set it to the text of certificates in PEM")]
    Authorities,
}

/// Reads the settings from the environment, at the start of a server.
///
/// # Errors
/// A variable is invalid.
pub fn configure(bindings: &Bindings) -> Result<(), EgressError> {
    let variable = |name| std::env::var(name).ok().filter(|text| !text.is_empty());
    let no_proxy = variable("LEAT_NO_PROXY").unwrap_or_default();
    let proxy = variable("LEAT_PROXY").map(|url| {
        let is_http = url.starts_with("http://") || url.starts_with("https://");
        let proxy = Proxy::all(&url).ok().filter(|_| is_http).ok_or(EgressError::Proxy)?;
        Ok((url, proxy.no_proxy(NoProxy::from_string(&no_proxy))))
    });
    let authorities = variable("LEAT_CA_CERTIFICATES")
        .map(|pem| parse_authorities(&pem).ok_or(EgressError::Authorities));
    let egress = Egress {
        proxy: proxy.transpose()?,
        no_proxy,
        authorities: authorities.transpose()?.unwrap_or_default(),
        identity_urls: bindings.identity_urls(),
    };
    EGRESS.get_or_init(|| egress);
    Ok(())
}

fn parse_authorities(pem: &str) -> Option<Vec<CertificateDer<'static>>> {
    let all: Vec<_> =
        CertificateDer::pem_slice_iter(pem.as_bytes()).collect::<Result<_, _>>().ok()?;
    let (valid, invalid) = RootCertStore::empty().add_parsable_certificates(all.iter().cloned());
    (0 < valid && invalid == 0).then_some(all)
}

/// The authorities to trust beside those of the system.
pub(crate) fn authorities() -> &'static [CertificateDer<'static>] {
    EGRESS.get().map_or(&[], |it| &it.authorities)
}

/// The servers outside AWS that may get the identity of the process.
pub(crate) fn identity_urls() -> &'static [String] {
    EGRESS.get().map_or(&[], |it| &it.identity_urls)
}

pub(crate) fn with_proxy(builder: ClientBuilder) -> ClientBuilder {
    match EGRESS.get().and_then(|it| it.proxy.clone()) {
        Some((_, proxy)) => builder.proxy(proxy),
        None => builder.no_proxy(),
    }
}

/// A builder with the proxy and the authorities, for downloads. Its clients follow redirects.
pub fn client_builder() -> ClientBuilder {
    let certificates = authorities().iter().flat_map(|it| reqwest::Certificate::from_der(it));
    certificates.fold(with_proxy(http_client::builder()), ClientBuilder::add_root_certificate)
}

/// The options for clients of buckets, with the proxy and the authorities.
pub(crate) fn store_options() -> ClientOptions {
    let certificates = authorities().iter().flat_map(|it| object_store::Certificate::from_der(it));
    let options =
        ClientOptions::new().with_no_system_certificates(http_client::prepare().has_no_authorities);
    let options = certificates.fold(options, ClientOptions::with_root_certificate);
    match EGRESS.get() {
        Some(Egress { proxy: Some((url, _)), no_proxy, .. }) => {
            let direct = format!("{no_proxy},{METADATA_SERVICES}");
            options.with_proxy_url(url).with_proxy_excludes(direct)
        }
        // object_store takes the proxy of the system unless it has one. So it gets one that it uses for no host.
        _ => options.with_proxy_url("http://unused.invalid").with_proxy_excludes("*"),
    }
}
