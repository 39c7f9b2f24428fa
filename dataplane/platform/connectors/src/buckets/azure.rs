use std::sync::Arc;

use object_store::azure::{AzureConfigKey, MicrosoftAzureBuilder};
use object_store::{ObjectStore, RetryConfig};
use resource_rules::delivery::{AzureBlobContainer, AzureCredentials};

use super::{client_options, failed, line};
use crate::secrets::Secrets;
use crate::store::StoreError;

/// Reads the secrets and opens the container.
pub(super) fn open(
    azure: &AzureBlobContainer,
    secrets: &dyn Secrets,
    retry: RetryConfig,
) -> Result<Arc<dyn ObjectStore>, StoreError> {
    // `from_env` would prefer keys in the environment to the key in the Secret.
    let own = MicrosoftAzureBuilder::new;
    let mut builder = match &azure.credentials {
        Some(AzureCredentials::AccountKey(of)) => own().with_access_key(line(secrets, of)?),
        Some(AzureCredentials::SasToken(of)) => {
            own().with_config(AzureConfigKey::SasKey, line(secrets, of)?)
        }
        // The pod's own token gives access to all of its Azure resources, so no other server may receive it.
        None => MicrosoftAzureBuilder::from_env().with_skip_signature(azure.endpoint.is_some()),
    };
    if let Some(endpoint) = &azure.endpoint {
        builder = builder.with_endpoint(endpoint.trim_end_matches('/').to_owned());
    }
    let builder = builder
        .with_account(&azure.account)
        .with_container_name(&azure.name)
        .with_client_options(client_options(azure.endpoint.as_deref()))
        .with_retry(retry);
    let store = builder.build().map_err(|source| failed(&azure.name, source))?;
    Ok(Arc::new(store))
}
