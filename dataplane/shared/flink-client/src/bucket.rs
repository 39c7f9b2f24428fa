//! The S3 client for the programs, checkpoints and savepoints of Apache Flink. The operator and the pods use it, so both
//! find the same bucket for the same settings.

use std::sync::Arc;

use http_client::egress;
use object_store::StaticCredentialProvider;
use object_store::aws::{AmazonS3Builder, AwsCredential};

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
    /// # Errors
    /// There are no credentials.
    pub fn client_for(self, bucket: &str) -> anyhow::Result<AmazonS3Builder> {
        let mut builder = AmazonS3Builder::from_env()
            .with_client_options(egress::store_options().with_allow_http(true))
            .with_bucket_name(bucket)
            .with_region(self.region.unwrap_or(DEFAULT_REGION));
        if let Some(endpoint) = self.endpoint {
            builder = builder.with_endpoint(endpoint);
        }
        let Some(key) = self.key else {
            let checked = egress::check_metadata(&builder);
            checked
                .map_err(|why| anyhow::anyhow!("there are no credentials for {bucket}: {why}"))?;
            return Ok(builder);
        };
        Ok(builder.with_credentials(Arc::new(StaticCredentialProvider::new(key))))
    }
}
