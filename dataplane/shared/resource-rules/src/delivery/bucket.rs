//! Buckets, and the names and compression of the objects in them.

use resources::analytics_app::{DirectoryLocation, S3Location};
use resources::delivery_stream::{
    AzureBlobDestination, GcsDestination, ObjectCompression, Objects, S3Destination,
};
use resources::pods::{AwsCredentials, ClientTls, SecretRef};

/// The bucket for objects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Bucket {
    S3(S3Bucket),
    Gcs(GcsBucket),
    AzureBlob(AzureBlobContainer),
    /// The path as the resource has it.
    Directory(String),
}

/// A bucket in Amazon S3 or in another server with the S3 API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct S3Bucket {
    pub name: String,
    /// If `None`: the region that S3 reports for the bucket; for other servers the one in `AWS_REGION`, or us-east-1.
    pub region: Option<String>,
    /// If `None`: the endpoint in `AWS_ENDPOINT_URL_S3` or `AWS_ENDPOINT_URL`, or AWS's.
    pub endpoint: Option<String>,
    /// If `None`: the bucket's name is in the path of URLs if an endpoint is set, and in their host otherwise.
    pub force_path_style: Option<bool>,
    /// If `None`: the pod's own identity.
    pub credentials: Option<AwsCredentials>,
    /// If `None`: the bucket's default key.
    pub kms_key_arn: Option<String>,
    pub tls: TlsSettings,
}

/// A bucket in Google Cloud Storage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GcsBucket {
    pub name: String,
    /// If `None`: Google's.
    pub endpoint: Option<String>,
    /// If `None`: the pod's own identity, or no authentication if an endpoint is set.
    pub service_account: Option<SecretRef>,
}

/// A container in Azure Blob Storage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AzureBlobContainer {
    pub account: String,
    pub name: String,
    /// If `None`: Azure's.
    pub endpoint: Option<String>,
    /// If `None`: the pod's own identity, or no authentication if an endpoint is set.
    pub credentials: Option<AzureCredentials>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AzureCredentials {
    AccountKey(SecretRef),
    SasToken(SecretRef),
}

/// The names and the compression of objects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObjectLayout {
    pub prefix: String,
    /// If `None`: the prefix of refused records is derived from `prefix`.
    pub error_output_prefix: Option<String>,
    /// The IANA name of the time zone for timestamps in keys.
    pub time_zone: String,
    /// If `None`: the extension of the compression or the file format.
    pub file_extension: Option<String>,
    pub compression: ObjectCompression,
}

/// How a server's certificate is verified.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TlsSettings {
    /// The CA certificates to trust, in PEM. If `None`: those of the system.
    pub authorities: Option<SecretRef>,
    /// Accepts any certificate, for tests only.
    pub insecure_skip_verify: bool,
}

impl Bucket {
    /// The name of its field in a resource.
    #[must_use]
    pub fn type_name(&self) -> &'static str {
        match self {
            Bucket::S3(_) => "s3",
            Bucket::Gcs(_) => "gcs",
            Bucket::AzureBlob(_) => "azureBlob",
            Bucket::Directory(_) => "directory",
        }
    }

    /// The name of the bucket or container.
    #[must_use]
    pub fn name(&self) -> &str {
        match self {
            Bucket::S3(bucket) => &bucket.name,
            Bucket::Gcs(bucket) => &bucket.name,
            Bucket::AzureBlob(container) => &container.name,
            Bucket::Directory(path) => path,
        }
    }

    /// The bucket and the key prefix of a resource that has the choice between the two locations.
    #[must_use]
    pub fn of_location<'a>(
        s3: Option<&'a S3Location>,
        directory: Option<&'a DirectoryLocation>,
    ) -> Option<(Bucket, &'a str)> {
        let s3 = s3.map(|it| (Bucket::S3(it.into()), &it.prefix));
        let directory = directory.map(|it| (Bucket::Directory(it.path.clone()), &it.prefix));
        s3.or(directory).map(|(bucket, prefix)| (bucket, prefix.as_deref().unwrap_or_default()))
    }
}

impl S3Bucket {
    /// A bucket in AWS, accessed with the pod's own identity.
    #[must_use]
    pub fn new(name: impl Into<String>) -> S3Bucket {
        S3Bucket::from(&S3Destination { bucket: name.into(), ..S3Destination::default() })
    }
}

impl From<&S3Destination> for S3Bucket {
    fn from(s3: &S3Destination) -> S3Bucket {
        S3Bucket {
            name: s3.bucket.clone(),
            region: s3.region.clone(),
            endpoint: s3.endpoint.clone(),
            force_path_style: s3.force_path_style,
            credentials: s3.credentials.clone(),
            kms_key_arn: s3.kms_key_arn.clone(),
            tls: s3.tls.as_ref().into(),
        }
    }
}

impl From<&S3Location> for S3Bucket {
    fn from(location: &S3Location) -> S3Bucket {
        S3Bucket {
            region: location.region.clone(),
            endpoint: location.endpoint.clone(),
            credentials: location.credentials.clone(),
            ..S3Bucket::new(location.bucket.clone())
        }
    }
}

impl From<&GcsDestination> for GcsBucket {
    fn from(gcs: &GcsDestination) -> GcsBucket {
        GcsBucket {
            name: gcs.bucket.clone(),
            endpoint: gcs.endpoint.clone(),
            service_account: gcs.service_account_ref.clone(),
        }
    }
}

impl From<&AzureBlobDestination> for AzureBlobContainer {
    fn from(azure: &AzureBlobDestination) -> AzureBlobContainer {
        let key = azure.account_key_ref.clone().map(AzureCredentials::AccountKey);
        let token = azure.sas_token_ref.clone().map(AzureCredentials::SasToken);
        AzureBlobContainer {
            account: azure.account.clone(),
            name: azure.container.clone(),
            endpoint: azure.endpoint.clone(),
            credentials: key.or(token),
        }
    }
}

impl From<Objects<'_>> for ObjectLayout {
    fn from(objects: Objects<'_>) -> ObjectLayout {
        ObjectLayout {
            prefix: objects.prefix.unwrap_or_default().to_owned(),
            error_output_prefix: objects.error_output_prefix.map(str::to_owned),
            time_zone: objects.custom_time_zone.unwrap_or("UTC").to_owned(),
            file_extension: objects.file_extension.map(str::to_owned),
            compression: objects.compression.unwrap_or_default(),
        }
    }
}

impl From<Option<&ClientTls>> for TlsSettings {
    fn from(tls: Option<&ClientTls>) -> TlsSettings {
        let Some(ClientTls { ca_ref, insecure_skip_verify }) = tls else {
            return TlsSettings::default();
        };
        TlsSettings {
            authorities: ca_ref.clone(),
            insecure_skip_verify: insecure_skip_verify.unwrap_or(false),
        }
    }
}
