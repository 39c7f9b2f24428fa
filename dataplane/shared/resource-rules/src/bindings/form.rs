//! Bindings as administrators write them. A binding without `names` is for all names.

use std::collections::BTreeMap;

use resources::delivery_stream::{RestCatalog, SearchCredentials};
use resources::pods::{AwsCredentials, ClientTls, SecretRef};
use serde::{Deserialize, Serialize};

use crate::references::secret_entries;

/// The entries that AWS defines for the secrets of destinations.
pub(super) const SECRET_KEYS: [&str; 7] =
    ["api_key", "hec_token", "username", "password", "user", "private_key", "key_passphrase"];

/// The place of a function's name in its URL.
pub(super) const NAME: &str = "{name}";

/// One item of the administrator's list, or all items for one namespace together. While the list of a kind is `None`,
/// the names of this kind mean AWS itself.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct Bindings {
    pub(super) namespaces: Vec<String>,
    pub(super) buckets: Option<Vec<BucketBinding>>,
    pub(super) functions: Option<Vec<FunctionBinding>>,
    pub(super) catalogs: Option<Vec<CatalogBinding>>,
    pub(super) domains: Vec<DomainBinding>,
    pub(super) secrets: Vec<SecretBinding>,
    /// Further servers that may get the identity of the process.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) identity_urls: Vec<String>,
    /// These two give pods the identity of a cloud.
    pub service_account_annotations: BTreeMap<String, String>,
    pub pod_labels: BTreeMap<String, String>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct BucketBinding {
    pub(super) names: Option<Vec<String>>,
    pub(super) endpoint: Option<String>,
    pub(super) region: Option<String>,
    pub(super) force_path_style: Option<bool>,
    pub(super) credentials: Option<AwsCredentials>,
    pub(super) tls: Option<ClientTls>,
}

/// A server that receives the function's events at `url`, or else the Lambda API.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct FunctionBinding {
    pub(super) names: Option<Vec<String>>,
    pub(super) url: Option<String>,
    pub(super) token_ref: Option<SecretRef>,
    pub(super) tls: Option<ClientTls>,
    pub(super) endpoint: Option<String>,
    pub(super) credentials: Option<AwsCredentials>,
}

/// An Iceberg REST catalog, or else the Glue API.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct CatalogBinding {
    pub(super) names: Option<Vec<String>>,
    pub(super) rest: Option<RestCatalog>,
    pub(super) endpoint: Option<String>,
    pub(super) credentials: Option<AwsCredentials>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct DomainBinding {
    pub(super) names: Option<Vec<String>>,
    pub(super) endpoint: String,
    pub(super) credentials: Option<SearchCredentials>,
    pub(super) tls: Option<ClientTls>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct SecretBinding {
    pub(super) names: Vec<String>,
    pub(super) secret_name: String,
    /// The destinations that may receive the secret.
    pub(super) urls: Vec<String>,
}

impl Bindings {
    /// The entries of the administrator's Secrets that these bindings can use.
    #[must_use]
    pub fn secret_entries(&self) -> Vec<SecretRef> {
        let of_secrets = self
            .secrets
            .iter()
            .flat_map(|it| SECRET_KEYS.map(|key| SecretRef::new(&it.secret_name, key)));
        secret_entries(self).into_iter().chain(of_secrets).collect()
    }

    /// The servers that may get the identity of the process, beside those of AWS.
    #[must_use]
    pub fn identity_urls(&self) -> Vec<String> {
        let buckets = self.buckets.iter().flatten().flat_map(|it| &it.endpoint);
        let functions = self.functions.iter().flatten().flat_map(|it| &it.endpoint);
        let catalogs = self.catalogs.iter().flatten();
        let catalogs =
            catalogs.flat_map(|it| it.rest.iter().map(|rest| &rest.uri).chain(&it.endpoint));
        let domains = self.domains.iter().map(|it| &it.endpoint);
        let all = self.identity_urls.iter().chain(buckets).chain(functions).chain(catalogs);
        all.chain(domains).cloned().collect()
    }

    /// Adds bindings with less priority.
    pub(super) fn with(mut self, later: Bindings) -> Bindings {
        fn joined<T>(first: Option<Vec<T>>, later: Option<Vec<T>>) -> Option<Vec<T>> {
            first
                .into_iter()
                .chain(later)
                .reduce(|first, later| first.into_iter().chain(later).collect())
        }
        self.domains.extend(later.domains);
        self.secrets.extend(later.secrets);
        self.identity_urls.extend(later.identity_urls);
        Bindings {
            buckets: joined(self.buckets, later.buckets),
            functions: joined(self.functions, later.functions),
            catalogs: joined(self.catalogs, later.catalogs),
            service_account_annotations: later
                .service_account_annotations
                .into_iter()
                .chain(self.service_account_annotations)
                .collect(),
            pod_labels: later.pod_labels.into_iter().chain(self.pod_labels).collect(),
            ..self
        }
    }

    /// The effect on other namespaces: they get nothing, and their names of these kinds no longer mean AWS.
    pub(super) fn for_others(&self) -> Bindings {
        Bindings {
            buckets: self.buckets.as_ref().map(|_| Vec::new()),
            functions: self.functions.as_ref().map(|_| Vec::new()),
            catalogs: self.catalogs.as_ref().map(|_| Vec::new()),
            ..Bindings::default()
        }
    }

    /// All references to Secrets.
    pub(super) fn references(&mut self) -> Vec<&mut SecretRef> {
        let (mut all, mut keys, mut tls) = (Vec::new(), Vec::new(), Vec::new());
        for it in self.buckets.iter_mut().flatten() {
            keys.push(&mut it.credentials);
            tls.push(&mut it.tls);
        }
        for it in self.functions.iter_mut().flatten() {
            all.extend(&mut it.token_ref);
            keys.push(&mut it.credentials);
            tls.push(&mut it.tls);
        }
        for it in self.catalogs.iter_mut().flatten() {
            keys.push(&mut it.credentials);
            let Some(rest) = &mut it.rest else { continue };
            all.extend(&mut rest.credential_ref);
            keys.extend(rest.signing.as_mut().map(|signing| &mut signing.credentials));
            tls.push(&mut rest.tls);
        }
        for it in &mut self.domains {
            tls.push(&mut it.tls);
            let Some(SearchCredentials { basic, api_key_ref, aws }) = &mut it.credentials else {
                continue;
            };
            all.extend(
                basic.iter_mut().flat_map(|it| [&mut it.username_ref, &mut it.password_ref]),
            );
            all.extend(api_key_ref);
            keys.extend(aws.as_mut().map(|signing| &mut signing.credentials));
        }
        for key in keys.into_iter().flatten() {
            all.extend([&mut key.access_key_id_ref, &mut key.secret_access_key_ref]);
            all.extend(&mut key.session_token_ref);
        }
        all.extend(tls.into_iter().flatten().flat_map(|tls| &mut tls.ca_ref));
        all
    }
}
