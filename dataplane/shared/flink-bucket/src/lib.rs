//! The S3 client for the programs, checkpoints and savepoints of Apache Flink. The operator and the pods use it, so both
//! find the same bucket for the same settings.

use std::sync::Arc;

use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey, AwsCredential};
use object_store::{ClientConfigKey, StaticCredentialProvider};

const DEFAULT_REGION: &str = "us-east-1";

/// The S3 server of a bucket.
#[derive(Debug)]
pub struct Server<'a> {
    /// Without it, the server is AWS or the one that the environment names.
    pub endpoint: Option<&'a str>,
    pub region: Option<&'a str>,
    /// Without it, the client uses the credentials of the process.
    pub key: Option<AwsCredential>,
}

impl Server<'_> {
    #[must_use]
    pub fn client_for(self, bucket: &str) -> AmazonS3Builder {
        let mut builder = AmazonS3Builder::from_env()
            .with_bucket_name(bucket)
            .with_region(self.region.unwrap_or(DEFAULT_REGION))
            .with_allow_http(true);
        if http_client::prepare().has_no_authorities {
            builder = builder.with_config(
                AmazonS3ConfigKey::Client(ClientConfigKey::NoSystemCertificates),
                "true",
            );
        }
        if let Some(endpoint) = self.endpoint {
            builder = builder.with_endpoint(endpoint);
        }
        if let Some(key) = self.key {
            builder = builder.with_credentials(Arc::new(StaticCredentialProvider::new(key)));
        }
        builder
    }
}
