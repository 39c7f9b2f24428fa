//! The process's own identity: where it comes from, and which servers may learn of it.

use std::sync::Arc;
use std::time::Duration;

use object_store::RetryConfig;
use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey, AwsCredential, AwsCredentialProvider};
use reqwest::Url;
use tokio::sync::OnceCell;

use super::{ENDPOINT_VARIABLE, aws_endpoint, domain, environment, is_region, unknown};
use crate::egress;
use crate::http::TransferError;

const TIMEOUT: Duration = Duration::from_secs(30);
/// Few, so that a machine without a metadata service says so within seconds.
const RETRIES_MAX: usize = 2;
const STS_ENDPOINT_VARIABLE: &str = "AWS_ENDPOINT_URL_STS";
/// The services that Leat calls, as their hosts name them. The domains of AWS also have the servers of its customers, such as
/// those of API Gateway and of load balancers.
const SERVICES: [&str; 12] = [
    "aos",
    "aoss",
    "es",
    "glue",
    "kinesis",
    "lambda",
    "redshift-data",
    "rekognition",
    "s3",
    "s3-accelerate",
    "s3-accesspoint",
    "s3tables",
];
/// The domains of endpoints with IPv6.
const DUAL_STACK_DOMAINS: [&str; 2] = ["api.aws", "on.aws"];

/// The credentials from the sources that AWS defines. They are cached until shortly before they expire.
#[derive(Default)]
pub struct OwnIdentity {
    provider: OnceCell<AwsCredentialProvider>,
}

impl OwnIdentity {
    /// Returns the key for a server that the user of this process has chosen.
    ///
    /// # Errors
    /// The process has no credentials.
    pub async fn key(&self, region: &str) -> Result<Arc<AwsCredential>, TransferError> {
        let provider = self.provider(region).await?;
        let found = tokio::time::timeout(TIMEOUT, provider.get_credential()).await;
        let why = match found {
            Ok(Ok(key)) => return Ok(key),
            Ok(Err(error)) => error.to_string(),
            Err(_) => "no answer after 30 seconds".to_owned(),
        };
        Err(match egress::uses_metadata(&settings(region)) {
            true => unknown(&format!("none are set, and the metadata service has none: {why}")),
            false => unknown(&why),
        })
    }

    /// Returns the key to sign requests to a server that a resource or a request has named.
    ///
    /// A signature reveals no lasting key, such as one of MinIO. But a temporary key is the identity of a cloud, and each request
    /// has its token.
    ///
    /// # Errors
    /// The process has no credentials, or the server may not get them.
    pub async fn key_to_sign(
        &self,
        region: &str,
        address: &str,
    ) -> Result<Arc<AwsCredential>, TransferError> {
        let key = self.key(region).await?;
        if key.token.is_some() && !is_service(address, region) && !is_in_environment(address) {
            check_bound(address, "is no service of AWS, so it does not get Leat's own identity")?;
        }
        Ok(key)
    }

    /// Returns the key for a server that gets all of it. Whoever chooses the server can then act as this process.
    ///
    /// # Errors
    /// As for [`key_to_sign`](Self::key_to_sign).
    pub async fn key_to_hand_over(
        &self,
        region: &str,
        address: &str,
    ) -> Result<Arc<AwsCredential>, TransferError> {
        check_bound(address, "does not get Leat's own secret key")?;
        self.key(region).await
    }

    pub(crate) async fn provider(
        &self,
        region: &str,
    ) -> Result<&AwsCredentialProvider, TransferError> {
        // The region becomes part of the hosts that receive tokens.
        if !is_region(region) {
            return Err(unknown("the configured region is not a valid name"));
        }
        let find = async || {
            let builder = settings(region);
            egress::check_metadata(&builder).map_err(|why| unknown(&why))?;
            let retry = RetryConfig { max_retries: RETRIES_MAX, ..RetryConfig::default() };
            // The builder requires a bucket, but only its search for credentials is used.
            let store = builder.with_bucket_name("none").with_retry(retry).build();
            Ok(store.map_err(|error| unknown(&error))?.credentials().clone())
        };
        self.provider.get_or_try_init(find).await
    }
}

/// A builder with the settings in the environment.
pub(crate) fn settings(region: &str) -> AmazonS3Builder {
    // Unlike `AmazonS3Builder::from_env`, AWS's own programs ignore empty variables.
    let variables = variables("AWS_")
        .filter_map(|(name, value)| Some((name.to_ascii_lowercase().parse().ok()?, value)));
    let builder = AmazonS3Builder::new().with_client_options(egress::store_options());
    let builder = variables.fold(builder, |builder, (key, value)| builder.with_config(key, value));
    let builder = builder.with_region(region);
    if environment(STS_ENDPOINT_VARIABLE).is_some() {
        return builder;
    }
    builder.with_config(AmazonS3ConfigKey::StsEndpoint, aws_endpoint("sts", region))
}

/// The variables of the environment that have a value, and a name with this start.
fn variables(start: &str) -> impl Iterator<Item = (String, String)> {
    std::env::vars_os()
        .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)))
        .filter(move |(name, value)| name.starts_with(start) && !value.is_empty())
}

fn check_bound(address: &str, otherwise: &str) -> Result<(), TransferError> {
    if egress::identity_urls().iter().any(|bound| is_same_server(bound, address)) {
        return Ok(());
    }
    let server = server_of(address).unwrap_or_else(|| "the server".to_owned());
    Err(unknown(&format!(
        "{server} {otherwise}; give the resource credentials, or add the address to bindings[].identityUrls"
    )))
}

/// Whoever has started the process has chosen these endpoints.
fn is_in_environment(address: &str) -> bool {
    variables(ENDPOINT_VARIABLE).any(|(_, endpoint)| is_same_server(&endpoint, address))
}

fn is_same_server(one: &str, other: &str) -> bool {
    server_of(one).is_some_and(|server| Some(server) == server_of(other))
}

/// The scheme, the host and the port of a URL of HTTP or JDBC.
fn server_of(address: &str) -> Option<String> {
    let (jdbc, url) = address.split_at(if address.starts_with("jdbc:") { 5 } else { 0 });
    let url = Url::parse(url).ok()?;
    let port = url.port().map(|port| format!(":{port}")).unwrap_or_default();
    Some(format!("{jdbc}{}://{}{port}", url.scheme(), url.host_str()?))
}

/// True for the endpoints of [`SERVICES`] in the partition of this region.
fn is_service(address: &str, region: &str) -> bool {
    let Some(url) = Url::parse(address).ok().filter(|url| url.scheme() == "https") else {
        return false;
    };
    let host = url.host_str().unwrap_or_default();
    let mut domains = DUAL_STACK_DOMAINS.into_iter().chain([domain(region)]);
    let labels = domains.find_map(|domain| host.strip_suffix(domain)?.strip_suffix('.'));
    // As in BUCKET.s3.dualstack.REGION, vpce-ID.kinesis.REGION.vpce and search-NAME.REGION.es.
    let is_place =
        |label: &&str| matches!(*label, "vpce" | "dualstack") || looks_like_region(label);
    let service = labels.and_then(|labels| labels.rsplit('.').find(|label| !is_place(label)));
    service.is_some_and(|it| SERVICES.contains(&it.strip_suffix("-fips").unwrap_or(it)))
}

/// As in `us-gov-west-1`.
fn looks_like_region(label: &str) -> bool {
    label.rsplit_once('-').is_some_and(|(words, number)| {
        number.parse::<u8>().is_ok() && words.contains('-') && !words.contains(char::is_numeric)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::aws::DEFAULT_REGION;

    #[test]
    fn only_the_hosts_of_services_are_aws_itself() {
        let services = "lake.s3.amazonaws.com s3.dualstack.eu-west-1.amazonaws.com s3-fips.us-gov-west-1.amazonaws.com \
            vpce-1a2b.kinesis.us-east-1.vpce.amazonaws.com search-a-b.eu-west-1.es.amazonaws.com:443/logs \
            x1.eu-west-1.aoss.amazonaws.com search-a.aos.eu-west-1.on.aws lambda.eu-west-1.api.aws";
        for host in services.split(' ') {
            assert!(is_service(&format!("https://{host}"), DEFAULT_REGION), "{host}");
            assert!(!is_service(&format!("http://{host}"), DEFAULT_REGION), "{host}");
        }
        assert!(is_service("https://glue.cn-north-1.amazonaws.com.cn", "cn-north-1"));
        let others = "s3.execute-api.eu-west-1.amazonaws.com s3.eu-west-1.elb.amazonaws.com s3.compute-1.amazonaws.com \
            s3.lambda-url.eu-west-1.on.aws vpce-1.vpce-svc-12.us-east-1.vpce.amazonaws.com s3.notamazonaws.com \
            s3.amazonaws.com.example.com s3.amazonaws.com@example.com example.com/s3.amazonaws.com amazonaws.com";
        for host in others.split(' ') {
            assert!(!is_service(&format!("https://{host}"), DEFAULT_REGION), "{host}");
        }
    }

    #[test]
    fn a_server_is_its_scheme_host_and_port() {
        assert!(is_same_server("https://Minio:443/", "https://minio/lake?list-type=2"));
        assert!(is_same_server(
            "jdbc:redshift://db:5439/dev?ssl=true",
            "jdbc:redshift://db:5439/other"
        ));
        for other in [
            "http://minio",
            "https://minio:9000",
            "https://minio.example.com",
            "https://minio@x",
            "minio",
        ] {
            assert!(!is_same_server("https://minio", other), "{other}");
        }
    }
}
