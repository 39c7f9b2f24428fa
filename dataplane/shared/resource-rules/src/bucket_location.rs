//! The place in a bucket where Leat keeps its own data.

use resources::tiered_storage::BucketFields;

use crate::delivery::{AzureBlobContainer, AzureCredentials, Bucket, GcsBucket};

/// A bucket, and the start of keys in it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BucketLocation {
    pub bucket: Bucket,
    pub prefix: String,
}

impl BucketLocation {
    /// Returns `None` if no field is set.
    #[must_use]
    pub fn of(fields: BucketFields<'_>) -> Option<BucketLocation> {
        let gcs = fields.gcs.map(|it| {
            let (name, endpoint) = (it.bucket.clone(), it.endpoint.clone());
            let service_account = it.service_account_ref.clone();
            (Bucket::Gcs(GcsBucket { name, endpoint, service_account }), &it.prefix)
        });
        let azure = fields.azure_blob.map(|it| {
            let key = it.account_key_ref.clone().map(AzureCredentials::AccountKey);
            let container = AzureBlobContainer {
                account: it.account.clone(),
                name: it.container.clone(),
                endpoint: it.endpoint.clone(),
                credentials: key.or(it.sas_token_ref.clone().map(AzureCredentials::SasToken)),
            };
            (Bucket::AzureBlob(container), &it.prefix)
        });
        let others =
            gcs.or(azure).map(|(bucket, prefix)| (bucket, prefix.as_deref().unwrap_or_default()));
        let (bucket, prefix) = Bucket::of_location(fields.s3, fields.directory).or(others)?;
        Some(BucketLocation { bucket, prefix: prefix.to_owned() })
    }

    /// The folder of a resource, without a slash at its end. A later resource of the same name has another one.
    #[must_use]
    pub fn folder(&self, name: &str, uid: u64) -> String {
        format!("{}{name}-{uid:016x}", self.prefix)
    }

    /// True if both have the same objects, whatever their credentials and the address of their server.
    #[must_use]
    pub fn is_same_place(&self, other: &BucketLocation) -> bool {
        let place =
            |it: &Self| (it.bucket.type_name(), it.bucket.name().to_owned(), it.prefix.clone());
        place(self) == place(other)
    }
}
