use std::sync::Arc;

use object_store::gcp::{GcpCredential, GoogleCloudStorageBuilder};
use object_store::{ObjectStore, RetryConfig, StaticCredentialProvider};
use resource_rules::delivery::GcsBucket;

use super::{client_options, failed, text};
use crate::secrets::Secrets;
use crate::store::StoreError;

/// Reads the secrets and opens the bucket.
pub(super) fn open(
    gcs: &GcsBucket,
    secrets: &dyn Secrets,
    retry: RetryConfig,
) -> Result<Arc<dyn ObjectStore>, StoreError> {
    // `from_env` rejects a key in the environment if there is also a key in a Secret.
    let mut builder = match &gcs.service_account {
        Some(of) => GoogleCloudStorageBuilder::new().with_service_account_key(text(secrets, of)?),
        None => GoogleCloudStorageBuilder::from_env(),
    };
    if let Some(endpoint) = &gcs.endpoint {
        builder = builder.with_base_url(endpoint.trim_end_matches('/'));
        if gcs.service_account.is_none() {
            // The pod's own token gives access to all of its Google resources, so no other server may receive
            // it. With an empty token, requests have no Authorization header.
            let no_token = GcpCredential { bearer: String::new() };
            builder = builder.with_credentials(Arc::new(StaticCredentialProvider::new(no_token)));
        }
    }
    let builder = builder
        .with_bucket_name(&gcs.name)
        .with_client_options(client_options(gcs.endpoint.as_deref()))
        .with_retry(retry);
    let store = builder.build().map_err(|source| failed(&gcs.name, source))?;
    Ok(Arc::new(store))
}
