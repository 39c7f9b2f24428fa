//! Destinations that store records as objects in a bucket.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::pods::{AwsCredentials, ClientTls, SecretRef};

/// Objects in Amazon S3 or in another server with the S3 API.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct S3Destination {
    /// The bucket.
    #[schemars(length(min = 3, max = 63))]
    pub bucket: String,

    /// The region of the bucket. The one that S3 reports when not set; for other servers that of the
    /// environment variable AWS_REGION, or us-east-1.
    #[schemars(length(min = 1, max = 64))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,

    /// The URL of the server, for servers other than AWS, as in http://minio:9000. AWS's when not
    /// set.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,

    /// True to put the bucket name in the path of URLs instead of the host. true when endpoint is
    /// set, else false.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub force_path_style: Option<bool>,

    /// The access key for requests to the bucket. The pod's own identity when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials: Option<AwsCredentials>,

    /// The ARN of the KMS key with which the server encrypts objects. The bucket's default when not
    /// set.
    #[schemars(length(min = 1, max = 512))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kms_key_arn: Option<String>,

    /// How the server's certificate is verified.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls: Option<ClientTls>,

    /// The start of object keys. Can contain !{timestamp:...}, !{firehose:random-string} and
    /// partition keys. Without a timestamp expression, yyyy/MM/dd/HH/ follows, unless there are only
    /// partition keys. Empty when not set.
    #[schemars(length(max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prefix: Option<String>,

    /// The start of the keys of refused records. Can contain !{firehose:error-output-type}, and
    /// must contain it if there are other expressions. Required if prefix contains expressions.
    #[schemars(length(max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error_output_prefix: Option<String>,

    /// The time zone of timestamps in keys, as in Europe/Berlin. UTC when not set.
    #[schemars(length(min = 1, max = 50))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub custom_time_zone: Option<String>,

    /// The end of object keys, as in .json.gz. The extension of the compression or format when not
    /// set.
    #[schemars(length(max = 128), extend("pattern" = r"^\.[0-9a-z!\-_.*'()]+$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file_extension: Option<String>,

    /// The compression of objects. UNCOMPRESSED when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub compression: Option<ObjectCompression>,
}

/// Objects in Google Cloud Storage.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct GcsDestination {
    /// The bucket.
    #[schemars(length(min = 3, max = 222))]
    pub bucket: String,

    /// The URL of an emulator. Google's when not set.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,

    /// The Secret entry with the key file of a service account, JSON. The pod's own identity when
    /// not set; with endpoint, no authentication.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service_account_ref: Option<SecretRef>,

    /// The start of object keys. Can contain !{timestamp:...}, !{firehose:random-string} and
    /// partition keys. Without a timestamp expression, yyyy/MM/dd/HH/ follows, unless there are only
    /// partition keys. Empty when not set.
    #[schemars(length(max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prefix: Option<String>,

    /// The start of the keys of refused records. Can contain !{firehose:error-output-type}, and
    /// must contain it if there are other expressions. Required if prefix contains expressions.
    #[schemars(length(max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error_output_prefix: Option<String>,

    /// The time zone of timestamps in keys, as in Europe/Berlin. UTC when not set.
    #[schemars(length(min = 1, max = 50))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub custom_time_zone: Option<String>,

    /// The end of object keys, as in .json.gz. The extension of the compression or format when not
    /// set.
    #[schemars(length(max = 128), extend("pattern" = r"^\.[0-9a-z!\-_.*'()]+$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file_extension: Option<String>,

    /// The compression of objects. UNCOMPRESSED when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub compression: Option<ObjectCompression>,
}

/// Objects in Azure Blob Storage.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct AzureBlobDestination {
    /// The storage account.
    #[schemars(length(min = 3, max = 24), extend("pattern" = "^[a-z0-9]+$"))]
    pub account: String,

    /// The container.
    #[schemars(length(min = 3, max = 63))]
    pub container: String,

    /// The URL of an emulator. If its paths contain the account, the URL contains it too, as in
    /// http://127.0.0.1:10000/devstoreaccount1. Azure's when not set.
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

    /// The start of object keys. Can contain !{timestamp:...}, !{firehose:random-string} and
    /// partition keys. Without a timestamp expression, yyyy/MM/dd/HH/ follows, unless there are only
    /// partition keys. Empty when not set.
    #[schemars(length(max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prefix: Option<String>,

    /// The start of the keys of refused records. Can contain !{firehose:error-output-type}, and
    /// must contain it if there are other expressions. Required if prefix contains expressions.
    #[schemars(length(max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error_output_prefix: Option<String>,

    /// The time zone of timestamps in keys, as in Europe/Berlin. UTC when not set.
    #[schemars(length(min = 1, max = 50))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub custom_time_zone: Option<String>,

    /// The end of object keys, as in .json.gz. The extension of the compression or format when not
    /// set.
    #[schemars(length(max = 128), extend("pattern" = r"^\.[0-9a-z!\-_.*'()]+$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file_extension: Option<String>,

    /// The compression of objects. UNCOMPRESSED when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub compression: Option<ObjectCompression>,
}

/// Files in a directory. Only for leat standalone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!has(self.path)",
    "message": "directory is for leat standalone: on Kubernetes, use a bucket"
}]))]
pub struct DirectoryDestination {
    /// The directory. A relative path begins at --files-dir.
    #[schemars(length(min = 1, max = 1024))]
    pub path: String,

    /// The start of object keys. Can contain !{timestamp:...}, !{firehose:random-string} and
    /// partition keys. Without a timestamp expression, yyyy/MM/dd/HH/ follows, unless there are only
    /// partition keys. Empty when not set.
    #[schemars(length(max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prefix: Option<String>,

    /// The start of the keys of refused records. Can contain !{firehose:error-output-type}, and
    /// must contain it if there are other expressions. Required if prefix contains expressions.
    #[schemars(length(max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error_output_prefix: Option<String>,

    /// The time zone of timestamps in keys, as in Europe/Berlin. UTC when not set.
    #[schemars(length(min = 1, max = 50))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub custom_time_zone: Option<String>,

    /// The end of object keys, as in .json.gz. The extension of the compression or format when not
    /// set.
    #[schemars(length(max = 128), extend("pattern" = r"^\.[0-9a-z!\-_.*'()]+$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file_extension: Option<String>,

    /// The compression of objects. UNCOMPRESSED when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub compression: Option<ObjectCompression>,
}

/// The compression of objects. UNCOMPRESSED when not set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ObjectCompression {
    /// No compression.
    #[serde(rename = "UNCOMPRESSED")]
    #[default]
    Uncompressed,
    /// RFC 1952.
    #[serde(rename = "GZIP")]
    Gzip,
    /// A ZIP archive with one file.
    #[serde(rename = "ZIP")]
    Zip,
    /// The format of the Java library snappy-java.
    Snappy,
    /// Snappy in the block format of Hadoop.
    #[serde(rename = "HADOOP_SNAPPY")]
    HadoopSnappy,
    /// RFC 8878. AWS does not offer this compression.
    #[serde(rename = "ZSTD")]
    Zstd,
}

/// The settings for object names and compression that all object stores have.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Objects<'a> {
    /// The start of object keys.
    pub prefix: Option<&'a str>,
    /// The start of the keys of refused records.
    pub error_output_prefix: Option<&'a str>,
    /// The time zone of timestamps in keys.
    pub custom_time_zone: Option<&'a str>,
    /// The end of object keys.
    pub file_extension: Option<&'a str>,
    /// The compression of objects.
    pub compression: Option<ObjectCompression>,
}

macro_rules! has_objects {
    ($($destination:ident),*) => {$(
        impl $destination {
            /// The settings for object names and compression.
            #[must_use]
            pub fn objects(&self) -> Objects<'_> {
                Objects {
                    prefix: self.prefix.as_deref(),
                    error_output_prefix: self.error_output_prefix.as_deref(),
                    custom_time_zone: self.custom_time_zone.as_deref(),
                    file_extension: self.file_extension.as_deref(),
                    compression: self.compression,
                }
            }
        }
    )*};
}

has_objects!(S3Destination, GcsDestination, AzureBlobDestination, DirectoryDestination);
