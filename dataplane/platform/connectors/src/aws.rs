//! Requests to AWS services, signed with an access key. Endpoints, regions and the process's own credentials are found as
//! AWS's own programs find them.

pub mod json;
pub(crate) mod own;

use std::sync::Arc;

use auth::{RequestParts, SignedRequest, Signer, body_sha256, timestamp};
use model::UnixMillis;
use object_store::aws::AwsCredential;
use reqwest::Url;
use reqwest::header::{HeaderMap, HeaderName, HeaderValue};
use resources::pods::AwsCredentials;

pub use own::OwnIdentity;

use crate::http::{Connector, TransferError, secret_header};

/// The environment variable with the endpoint for all services.
const ENDPOINT_VARIABLE: &str = "AWS_ENDPOINT_URL";
/// The region of requests when neither the configuration nor the environment names one.
pub const DEFAULT_REGION: &str = "us-east-1";
/// The domain of AWS's services in most regions.
pub const DOMAIN: &str = "amazonaws.com";

/// An AWS service in a region.
#[derive(Clone, Copy)]
pub struct Service<'a> {
    /// The service's name in signatures.
    pub name: &'a str,
    pub region: &'a str,
}

#[derive(Clone, Copy)]
pub struct UnsignedRequest<'a> {
    pub method: &'a str,
    pub url: &'a Url,
    /// Headers in addition to those that all signed requests have.
    pub headers: &'a [(&'static str, &'a str)],
    pub body: &'a [u8],
}

/// Signs requests with the access key in a Secret, or with the pod's own credentials.
pub struct Identity {
    of: Option<AwsCredentials>,
    own: OwnIdentity,
}

impl Identity {
    pub fn new(of: Option<AwsCredentials>) -> Identity {
        Identity { of, own: OwnIdentity::default() }
    }

    /// Returns the headers of a signed request. Secrets are read for each request.
    ///
    /// # Errors
    /// There are no credentials for this server, or a header cannot contain them.
    pub async fn sign(
        &self,
        connector: &Connector,
        service: &Service<'_>,
        request: UnsignedRequest<'_>,
        now: UnixMillis,
    ) -> Result<HeaderMap, TransferError> {
        let credential = self.key_to_sign(connector, service.region, request.url.as_str()).await?;
        sign(service, &credential, request, now)
    }

    /// Returns the access key for requests to this address. Secrets are read for each call.
    ///
    /// # Errors
    /// The Secret is missing. Or see [`OwnIdentity::key_to_sign`].
    pub async fn key_to_sign(
        &self,
        connector: &Connector,
        region: &str,
        address: &str,
    ) -> Result<Arc<AwsCredential>, TransferError> {
        match &self.of {
            Some(of) => secret(connector, of),
            None => self.own.key_to_sign(region, address).await,
        }
    }

    /// Like [`key_to_sign`](Self::key_to_sign), for a server that gets the secret key too.
    ///
    /// # Errors
    /// The Secret is missing. Or see [`OwnIdentity::key_to_hand_over`].
    pub async fn key_to_hand_over(
        &self,
        connector: &Connector,
        region: &str,
        address: &str,
    ) -> Result<Arc<AwsCredential>, TransferError> {
        match &self.of {
            Some(of) => secret(connector, of),
            None => self.own.key_to_hand_over(region, address).await,
        }
    }
}

fn secret(connector: &Connector, of: &AwsCredentials) -> Result<Arc<AwsCredential>, TransferError> {
    let text = |of| {
        let secret = String::from_utf8(connector.secret(of)?);
        secret.map_err(|_| unknown("the access key in the Secret is not text"))
    };
    Ok(Arc::new(AwsCredential {
        key_id: text(&of.access_key_id_ref)?,
        secret_key: text(&of.secret_access_key_ref)?,
        token: of.session_token_ref.as_ref().map(text).transpose()?,
    }))
}

/// Returns the endpoint of a service: the given one, one from the environment, or AWS's. `variable` is the environment
/// variable for this service.
pub fn endpoint(service: &str, variable: &str, given: Option<&str>, region: &str) -> String {
    custom_endpoint(variable, given).unwrap_or_else(|| aws_endpoint(service, region))
}

/// Returns the given endpoint, or one from the environment. `None` if requests go to AWS.
pub fn custom_endpoint(variable: &str, given: Option<&str>) -> Option<String> {
    let given = given.map(str::to_owned);
    given.or_else(|| environment(variable)).or_else(|| environment(ENDPOINT_VARIABLE))
}

pub fn aws_endpoint(service: &str, region: &str) -> String {
    format!("https://{service}.{region}.{}", domain(region))
}

/// Returns the domain of AWS's services. Each of AWS's partitions has its own.
pub fn domain(region: &str) -> &'static str {
    let domains = [
        ("cn-", "amazonaws.com.cn"),
        ("eusc-", "amazonaws.eu"),
        ("us-iso-", "c2s.ic.gov"),
        ("us-isob-", "sc2s.sgov.gov"),
        ("eu-isoe-", "cloud.adc-e.uk"),
        ("us-isof-", "csp.hci.ic.gov"),
    ];
    let found = domains.into_iter().find(|(start, _)| region.starts_with(start));
    found.map_or(DOMAIN, |(_, domain)| domain)
}

/// True for the regions of AWS's largest partition. The others, such as China's, have buckets of their own.
pub fn is_main_partition(region: &str) -> bool {
    domain(region) == DOMAIN && !region.starts_with("us-gov-")
}

/// Returns the region that the environment names for all requests.
pub fn environment_region() -> Option<String> {
    environment("AWS_REGION").or_else(|| environment("AWS_DEFAULT_REGION"))
}

pub fn environment(variable: &str) -> Option<String> {
    std::env::var(variable).ok().filter(|text| !text.is_empty())
}

/// True if the text can be a region's name and cannot change the host of a URL.
pub fn is_region(text: &str) -> bool {
    let is_part = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    (1..=64).contains(&text.len()) && text.bytes().all(is_part)
}

fn unknown(error: &(impl ToString + ?Sized)) -> TransferError {
    TransferError::Credentials(error.to_string())
}

/// Returns the headers of a signed request. They include the hash of the body, because some services require it.
fn sign(
    service: &Service<'_>,
    credential: &AwsCredential,
    UnsignedRequest { method, url, headers: own, body }: UnsignedRequest<'_>,
    now: UnixMillis,
) -> Result<HeaderMap, TransferError> {
    let host = url.host_str().unwrap_or_default();
    let host = match url.port() {
        Some(port) => format!("{host}:{port}"),
        None => host.to_owned(),
    };
    let hash = body_sha256(body);
    let at = timestamp(now);
    let hash_hex: String = hash.iter().map(|byte| format!("{byte:02x}")).collect();
    let mut headers = vec![
        ("host", host.as_str()),
        ("x-amz-content-sha256", hash_hex.as_str()),
        ("x-amz-date", at.as_str()),
    ];
    if let Some(token) = &credential.token {
        headers.push(("x-amz-security-token", token));
    }
    headers.extend(own);
    let query = url.query().unwrap_or_default();
    let parts = RequestParts { method, path: url.path(), query, headers: &headers };
    let signer = Signer {
        access_key: &credential.key_id,
        secret_key: &credential.secret_key,
        region: service.region,
        service: service.name,
    };
    let authorization = SignedRequest::sign(parts, &signer, hash, now);
    headers.push(("authorization", &authorization));
    let pair = |(name, value): (&'static str, &str)| {
        Ok((HeaderName::from_static(name), secret_header(value.as_bytes())?))
    };
    headers.into_iter().map(pair).collect::<Result<HeaderMap<HeaderValue>, _>>()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_partition_has_its_domain() {
        let check = |region, want| assert_eq!(aws_endpoint("glue", region), want);
        check("eu-west-1", "https://glue.eu-west-1.amazonaws.com");
        check("us-gov-west-1", "https://glue.us-gov-west-1.amazonaws.com");
        check("cn-north-1", "https://glue.cn-north-1.amazonaws.com.cn");
        check("eusc-de-east-1", "https://glue.eusc-de-east-1.amazonaws.eu");
    }

    #[test]
    fn a_region_cannot_change_the_host() {
        for text in ["us-east-1", "eu-central-2", "local"] {
            assert!(is_region(text), "{text}");
        }
        for text in ["", "evil.example/#", "x@10.0.0.1/#", "us-east-1.evil.example", "a?b", "A"] {
            assert!(!is_region(text), "{text}");
        }
        assert!(!is_region(&"a".repeat(65)));
    }
}
