//! The settings for all connections to destinations: the proxy, the additional certificate authorities, and whether
//! the metadata service of an instance may be asked.
//!
//! The variables are Leat's own, because many machines have an `HTTPS_PROXY` that was never meant for records.

use std::sync::OnceLock;

use object_store::ClientOptions;
use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey};
use reqwest::{ClientBuilder, NoProxy, Proxy};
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
pub fn configure() -> Result<(), EgressError> {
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
pub fn authorities() -> &'static [CertificateDer<'static>] {
    EGRESS.get().map_or(&[], |it| &it.authorities)
}

pub fn with_proxy(builder: ClientBuilder) -> ClientBuilder {
    match EGRESS.get().and_then(|it| it.proxy.clone()) {
        Some((_, proxy)) => builder.proxy(proxy),
        None => builder.no_proxy(),
    }
}

/// A builder with the proxy and the authorities, for downloads. Its clients follow redirects.
pub fn client_builder() -> ClientBuilder {
    let certificates = authorities().iter().flat_map(|it| reqwest::Certificate::from_der(it));
    certificates.fold(with_proxy(crate::builder()), ClientBuilder::add_root_certificate)
}

/// The options for clients of buckets, with the proxy and the authorities.
pub fn store_options() -> ClientOptions {
    let certificates = authorities().iter().flat_map(|it| object_store::Certificate::from_der(it));
    let options =
        ClientOptions::new().with_no_system_certificates(crate::prepare().has_no_authorities);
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

/// True if the builder has no other source of credentials than the metadata service of an instance.
pub fn uses_metadata(builder: &AmazonS3Builder) -> bool {
    use AmazonS3ConfigKey as Key;
    let sources: [&[Key]; 5] = [
        &[Key::AccessKeyId],
        &[Key::SecretAccessKey],
        &[Key::WebIdentityTokenFile, Key::RoleArn],
        &[Key::ContainerCredentialsRelativeUri],
        &[Key::ContainerCredentialsFullUri, Key::ContainerAuthorizationTokenFile],
    ];
    !sources.iter().any(|keys| keys.iter().all(|key| builder.get_config_value(key).is_some()))
}

/// Obeys a variable of AWS's SDKs that object_store ignores.
///
/// # Errors
/// The builder would ask the metadata service, and the environment forbids that.
pub fn check_metadata(builder: &AmazonS3Builder) -> Result<(), &'static str> {
    let is_disabled = std::env::var("AWS_EC2_METADATA_DISABLED");
    match uses_metadata(builder) && is_disabled.is_ok_and(|it| it.eq_ignore_ascii_case("true")) {
        true => Err("none are set, and AWS_EC2_METADATA_DISABLED is true"),
        false => Ok(()),
    }
}
