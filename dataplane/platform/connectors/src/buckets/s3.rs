//! Amazon S3 and compatible stores.

use std::sync::Arc;

use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey, Checksum, resolve_bucket_region};
use object_store::{Certificate, ClientOptions, ObjectStore, RetryConfig};
use reqwest::Url;
use reqwest::header::{HeaderMap, HeaderName, HeaderValue};
use resource_rules::delivery::{S3Bucket, TlsSettings};

use super::{client_options, failed, line, malformed};
use crate::aws::{self, OwnIdentity};
use crate::secrets::Secrets;
use crate::store::StoreError;

/// The environment variable with which AWS's own programs override the endpoint of S3.
const ENDPOINT_VARIABLE: &str = "AWS_ENDPOINT_URL_S3";
/// The environment variable with which AWS's own programs omit optional checksums, for stores that refuse them.
const CHECKSUM_VARIABLE: &str = "AWS_REQUEST_CHECKSUM_CALCULATION";

/// The access control list of new objects.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Acl {
    None,
    /// Buckets of other accounts can demand this list. It needs a further permission, so it is not the first choice.
    BucketOwner,
}

/// Returns the region for requests; `None` if S3 has to be asked for it.
pub(super) fn region(s3: &S3Bucket, own: &str) -> Option<String> {
    if s3.region.is_some() {
        return s3.region.clone();
    }
    match aws::custom_endpoint(ENDPOINT_VARIABLE, s3.endpoint.as_deref()) {
        Some(_) => {
            Some(aws::environment_region().unwrap_or_else(|| aws::DEFAULT_REGION.to_owned()))
        }
        None => (!aws::is_main_partition(own)).then(|| own.to_owned()),
    }
}

/// Asks S3 for the region of a bucket.
pub(super) async fn find_region(
    s3: &S3Bucket,
    secrets: &dyn Secrets,
) -> Result<String, StoreError> {
    let options = with_tls(client_options(None), &s3.tls, secrets)?;
    resolve_bucket_region(&s3.name, &options).await.map_err(|source| failed(&s3.name, source))
}

/// Reads the secrets and opens the bucket.
pub(super) async fn open(
    s3: &S3Bucket,
    region: &str,
    secrets: &dyn Secrets,
    retry: RetryConfig,
    acl: Acl,
) -> Result<Arc<dyn ObjectStore>, StoreError> {
    let endpoint = aws::custom_endpoint(ENDPOINT_VARIABLE, s3.endpoint.as_deref());
    let mut options = with_tls(client_options(endpoint.as_deref()), &s3.tls, secrets)?;
    if acl == Acl::BucketOwner {
        let header = (
            HeaderName::from_static("x-amz-acl"),
            HeaderValue::from_static("bucket-owner-full-control"),
        );
        options = options.with_default_headers(HeaderMap::from_iter([header]));
    }
    let mut builder = builder(s3, endpoint.clone(), region, secrets)?;
    if s3.credentials.is_none() {
        // Without an endpoint, the name can become a part of the host.
        let of_aws = || aws::aws_endpoint(&format!("{}.s3", s3.name), region);
        let (identity, address) = (OwnIdentity::default(), endpoint.unwrap_or_else(of_aws));
        let no_key = |source| StoreError::Credentials { bucket: s3.name.clone(), source };
        identity.key_to_sign(region, &address).await.map_err(no_key)?;
        builder =
            builder.with_credentials(identity.provider(region).await.map_err(no_key)?.clone());
    }
    let store = builder.with_client_options(options).with_retry(retry).build();
    Ok(Arc::new(store.map_err(|source| failed(&s3.name, source))?))
}

fn builder(
    s3: &S3Bucket,
    endpoint: Option<String>,
    region: &str,
    secrets: &dyn Secrets,
) -> Result<AmazonS3Builder, StoreError> {
    let builder = match &s3.credentials {
        // A key from a Secret is not combined with a session token from the environment.
        Some(credentials) => {
            let builder = AmazonS3Builder::new()
                .with_access_key_id(line(secrets, &credentials.access_key_id_ref)?)
                .with_secret_access_key(line(secrets, &credentials.secret_access_key_ref)?);
            match &credentials.session_token_ref {
                Some(token) => builder.with_token(line(secrets, token)?),
                None => builder,
            }
        }
        None => aws::own::settings(region),
    };
    // The certificate of S3 covers no bucket names with dots.
    let is_path_style = s3.force_path_style.unwrap_or(endpoint.is_some() || s3.name.contains('.'));
    let is_default_domain = aws::domain(region) == aws::DOMAIN;
    let endpoint =
        endpoint.or_else(|| (!is_default_domain).then(|| aws::aws_endpoint("s3", region)));
    let virtual_host = endpoint.as_ref().filter(|_| !is_path_style);
    let virtual_host = virtual_host.and_then(|endpoint| with_bucket(endpoint, &s3.name));
    let is_path_style = is_path_style || (endpoint.is_some() && virtual_host.is_none());
    let mut builder = builder
        .with_bucket_name(&s3.name)
        .with_region(region)
        .with_virtual_hosted_style_request(!is_path_style)
        // Some servers lack DeleteObjects.
        .with_disable_bulk_delete(true);
    if let Some(endpoint) = virtual_host.or(endpoint) {
        // Other settings for the endpoint would have less priority than the environment.
        builder = builder.with_config(AmazonS3ConfigKey::S3Endpoint, endpoint);
    }
    if let Some(key) = &s3.kms_key_arn {
        builder = builder.with_sse_kms_encryption(key);
    }
    let setting = aws::environment(CHECKSUM_VARIABLE);
    if !setting.is_some_and(|setting| setting.eq_ignore_ascii_case("when_required")) {
        // Buckets with Object Lock refuse uploads without a checksum.
        builder = builder.with_checksum_algorithm(Checksum::SHA256);
    }
    Ok(builder)
}

/// Returns an endpoint with the bucket in its host; `None` if the host is an IP address.
fn with_bucket(endpoint: &str, bucket: &str) -> Option<String> {
    let mut url = Url::parse(endpoint).ok()?;
    let domain = url.domain()?;
    // The first version required the bucket in the endpoint.
    let has_bucket = domain.strip_prefix(bucket).is_some_and(|rest| rest.starts_with('.'));
    if !has_bucket {
        let host = format!("{bucket}.{domain}");
        url.set_host(Some(&host)).ok()?;
    }
    Some(url.as_str().trim_end_matches('/').to_owned())
}

fn with_tls(
    mut options: ClientOptions,
    tls: &TlsSettings,
    secrets: &dyn Secrets,
) -> Result<ClientOptions, StoreError> {
    if let Some(of) = &tls.authorities {
        let certificates = Certificate::from_pem_bundle(&secrets.get(of)?);
        for certificate in certificates.map_err(|_| malformed(of, "PEM certificate"))? {
            options = options.with_root_certificate(certificate);
        }
    }
    Ok(options.with_allow_invalid_certificates(tls.insecure_skip_verify))
}

#[cfg(test)]
mod tests;
