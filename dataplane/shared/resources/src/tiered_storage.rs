//! The buckets that keep the older records of a stream, or the older fragments of a video stream.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::analytics_app::{DirectoryLocation, S3Location};
use crate::deletion_policy::DeletionPolicy;
use crate::pods::SecretRef;

/// Keeps records in a bucket for their whole retention period, and only the newest ones on disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = one_bucket()))]
pub struct TieredStorage {
    /// True to upload records. With false, new records stay on disk, and earlier objects are still
    /// read and deleted. true when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,

    /// A bucket in Amazon S3, or in another server with its API. Without any bucket, the stream uses
    /// the default of the installation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub s3: Option<S3Location>,

    /// A bucket in Google Cloud Storage.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gcs: Option<GcsLocation>,

    /// A container in Azure Blob Storage.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub azure_blob: Option<AzureBlobLocation>,

    /// A directory. Only for leat standalone.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub directory: Option<DirectoryLocation>,

    /// How long uploaded records also stay on disk, in hours. 6 when not set.
    #[schemars(range(max = 8760))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub local_hours: Option<u32>,

    /// While a shard is larger than this on disk, its oldest uploaded records leave the disk earlier.
    /// The size is that before packing. Unlimited when not set.
    #[schemars(range(min = 1048576))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub local_bytes_per_shard: Option<u64>,

    /// The longest time that a record waits for its upload, in seconds. 60 when not set.
    #[schemars(range(min = 5, max = 21600))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub upload_interval_seconds: Option<u32>,

    /// Whether the objects are deleted with the stream. As storage.deletionPolicy when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deletion_policy: Option<DeletionPolicy>,
}

/// A bucket in Google Cloud Storage, and the start of keys in it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct GcsLocation {
    /// The bucket.
    #[schemars(length(min = 3, max = 222))]
    pub bucket: String,

    /// The start of object keys. Empty when not set.
    #[schemars(length(max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prefix: Option<String>,

    /// The URL of an emulator. Google's when not set.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,

    /// The Secret entry with the key file of a service account, JSON. The pod's own identity when
    /// not set; with endpoint, no authentication.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service_account_ref: Option<SecretRef>,
}

/// A container in Azure Blob Storage, and the start of keys in it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!has(self.accountKeyRef) || !has(self.sasTokenRef)",
    "message": "set accountKeyRef or sasTokenRef, not both"
}]))]
pub struct AzureBlobLocation {
    /// The storage account.
    #[schemars(length(min = 3, max = 24), extend("pattern" = "^[a-z0-9]+$"))]
    pub account: String,

    /// The container.
    #[schemars(length(min = 3, max = 63))]
    pub container: String,

    /// The start of object keys. Empty when not set.
    #[schemars(length(max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prefix: Option<String>,

    /// The URL of an emulator, with the account if its paths contain it. Azure's when not set.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,

    /// The Secret entry with the account key. The pod's own identity when neither this nor
    /// sasTokenRef is set; with endpoint, no authentication.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub account_key_ref: Option<SecretRef>,

    /// The Secret entry with a shared access signature.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sas_token_ref: Option<SecretRef>,
}

/// The rule for the fields that can name a bucket.
pub(crate) fn one_bucket() -> serde_json::Value {
    serde_json::json!([{
        "rule": "[has(self.s3), has(self.gcs), has(self.azureBlob), has(self.directory)].filter(it, it).size() <= 1",
        "message": "set only one of s3, gcs and azureBlob"
    }])
}

/// The fields of a resource that can name its bucket.
#[derive(Clone, Copy, Debug)]
#[expect(missing_docs, reason = "the fields of resources are documented there")]
pub struct BucketFields<'a> {
    pub s3: Option<&'a S3Location>,
    pub gcs: Option<&'a GcsLocation>,
    pub azure_blob: Option<&'a AzureBlobLocation>,
    pub directory: Option<&'a DirectoryLocation>,
}

impl TieredStorage {
    /// The fields that can name the bucket.
    #[must_use]
    pub fn bucket_fields(&self) -> BucketFields<'_> {
        BucketFields {
            s3: self.s3.as_ref(),
            gcs: self.gcs.as_ref(),
            azure_blob: self.azure_blob.as_ref(),
            directory: self.directory.as_ref(),
        }
    }
}
