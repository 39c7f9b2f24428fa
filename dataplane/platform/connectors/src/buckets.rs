//! Buckets of S3, Google Cloud Storage and Azure Blob Storage, and directories.

mod azure;
mod directory;
mod gcs;
mod own_data;
mod s3;

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use object_store::{Attribute, ClientOptions, ObjectStore, ObjectStoreExt, RetryConfig};
use resource_rules::bindings::Bindings;
use resource_rules::delivery::{Bucket, S3Bucket};
use resources::pods::SecretRef;
use tokio::sync::{Mutex, OnceCell};

use self::s3::Acl;
use crate::secrets::Secrets;
use crate::store::{ObjectMetadata, Opening, Putting, Store, StoreError, path, put_options};
use crate::text::one_line;
use crate::{aws, egress};

const CONNECT_MAX: Duration = Duration::from_secs(10);
/// Long enough for the largest object, 128 MiB, at 1 MiB/s.
const PUT_MAX: Duration = Duration::from_secs(180);
/// An object that does not exist. The reply to a read of it shows whether the bucket and the credentials do.
const CHECKED_KEY: &str = "leat-connection-check";
/// The error codes of S3, Google Cloud Storage and Azure that an upload would get too.
const FATAL_CODES: [&str; 5] = [
    "NoSuchBucket",
    "InvalidAccessKeyId",
    "SignatureDoesNotMatch",
    "ContainerNotFound",
    "AuthenticationFailed",
];

/// Opens buckets.
pub trait Stores: Send + Sync {
    /// Opens a bucket. The first upload fails if the bucket does not exist.
    fn open(&self, bucket: &Bucket) -> Arc<dyn Store>;
}

/// Buckets that are accessed over the network, and directories.
#[derive(Clone)]
pub struct ObjectStores {
    secrets: Arc<dyn Secrets>,
    /// For buckets in S3 whose own region is unknown.
    region: String,
    files_dir: Option<PathBuf>,
    bindings: Arc<Bindings>,
}

impl ObjectStores {
    /// `secrets` contains the access keys. `region` is for buckets in S3 whose own region is unknown, unless the
    /// environment names another one.
    #[must_use]
    pub fn new(secrets: Arc<dyn Secrets>, region: &str) -> ObjectStores {
        let region = aws::environment_region().unwrap_or_else(|| region.to_owned());
        ObjectStores { secrets, region, files_dir: None, bindings: Arc::default() }
    }

    #[must_use]
    pub fn with_bindings(self, bindings: Arc<Bindings>) -> ObjectStores {
        ObjectStores { bindings, ..self }
    }

    /// Sets where the relative paths of directories begin. Without it, no directory can be opened.
    #[must_use]
    pub fn with_files_dir(self, files_dir: Option<PathBuf>) -> ObjectStores {
        ObjectStores { files_dir, ..self }
    }

    /// Opens a bucket for data that Leat reads again.
    #[must_use]
    pub fn open_for_own_data(&self, bucket: &Bucket) -> Box<dyn tier::Bucket> {
        Box::new(self.lazy(bucket))
    }

    fn lazy(&self, bucket: &Bucket) -> LazyBucket {
        let (found_region, has_uploaded, client) = Default::default();
        let (bucket, stores) = (bucket.clone(), self.clone());
        LazyBucket { bucket, stores, found_region, has_uploaded, client }
    }
}

impl Stores for ObjectStores {
    fn open(&self, bucket: &Bucket) -> Arc<dyn Store> {
        Arc::new(self.lazy(bucket))
    }
}

/// A bucket that the first upload opens.
struct LazyBucket {
    bucket: Bucket,
    stores: ObjectStores,
    /// The region that S3 reported.
    found_region: OnceCell<String>,
    has_uploaded: AtomicBool,
    /// The client, with the secrets that were current when it was created. `None` before the first request, and after
    /// a failed one.
    client: Mutex<Option<Client>>,
}

type Client = Arc<dyn ObjectStore>;

impl Store for LazyBucket {
    fn put<'a>(&'a self, key: &'a str, bytes: Bytes, metadata: ObjectMetadata<'a>) -> Putting<'a> {
        Box::pin(async move {
            let mut options = put_options(metadata.mark);
            // Google Cloud Storage would decompress the objects for readers.
            if let (Bucket::S3(_), Some(encoding)) = (&self.bucket, metadata.encoding) {
                options.attributes.insert(Attribute::ContentEncoding, encoding.into());
            }
            let upload = async |client: &Client| {
                client.put_opts(&path(key), bytes.clone().into(), options.clone()).await.map(drop)
            };
            let client = self.client().await?;
            let mut put = upload(&client).await;
            if let (Bucket::S3(_), Err(object_store::Error::PermissionDenied { .. })) =
                (&self.bucket, &put)
            {
                let with_acl = self.open(one_attempt(), Acl::BucketOwner).await?;
                if upload(&with_acl).await.is_ok() {
                    (*self.client.lock().await, put) = (Some(with_acl), Ok(()));
                }
            }
            self.has_uploaded.fetch_or(put.is_ok(), Ordering::Relaxed);
            if put.is_err() {
                // The Secrets may have been replaced, or the region was a guess. The status does not tell: S3 answers an
                // expired token with 400.
                *self.client.lock().await = None;
            }
            put.map_err(|source| failed(self.bucket.name(), source))
        })
    }

    fn objects(&self) -> Opening<'_> {
        Box::pin(async move { self.open(RetryConfig::default(), Acl::None).await })
    }

    fn check(&self) -> BoxFuture<'_, Result<(), StoreError>> {
        use object_store::Error::{NotFound, PermissionDenied};
        Box::pin(async move {
            if self.has_uploaded.load(Ordering::Relaxed) {
                return Ok(());
            }
            let store = self.open(one_attempt(), Acl::None).await?;
            let Err(error) = store.get(&path(CHECKED_KEY)).await else { return Ok(()) };
            let (bucket, text) = (self.bucket.name(), error.to_string());
            match (FATAL_CODES.into_iter().find(|code| text.contains(code)), error) {
                (Some(code), _) => Err(StoreError::Refused { bucket: bucket.to_owned(), code }),
                // Many keys may only write, so a refusal alone proves nothing.
                (None, NotFound { .. } | PermissionDenied { .. }) => Ok(()),
                (None, error) => Err(failed(bucket, error)),
            }
        })
    }
}

impl LazyBucket {
    async fn client(&self) -> Result<Client, StoreError> {
        let mut client = self.client.lock().await;
        if let Some(client) = &*client {
            return Ok(client.clone());
        }
        Ok(client.insert(self.open(one_attempt(), Acl::None).await?).clone())
    }

    async fn open(&self, retry: RetryConfig, acl: Acl) -> Result<Client, StoreError> {
        let secrets = &*self.stores.secrets;
        Ok(match &self.bucket {
            Bucket::S3(s3) => {
                let s3 = &self.stores.bindings.bucket(s3)?;
                let region = match s3::region(s3, &self.stores.region) {
                    Some(region) => region,
                    None => {
                        self.find_region(s3).await.unwrap_or_else(|| self.stores.region.clone())
                    }
                };
                s3::open(s3, &region, secrets, retry, acl).await?
            }
            Bucket::Gcs(gcs) => gcs::open(gcs, secrets, retry)?,
            Bucket::AzureBlob(azure) => azure::open(azure, secrets, retry)?,
            Bucket::Directory(path) => {
                let files_dir = self.stores.files_dir.as_ref().ok_or(StoreError::NoDirectories)?;
                Arc::new(directory::Directory::new(files_dir.join(path)))
            }
        })
    }

    async fn find_region(&self, s3: &S3Bucket) -> Option<String> {
        let find = || s3::find_region(s3, &*self.stores.secrets);
        match self.found_region.get_or_try_init(find).await {
            Ok(region) => Some(region.clone()),
            Err(error) => {
                let (bucket, region, error) = (&s3.name, &self.stores.region, one_line(&error));
                tracing::debug!(%bucket, "bucket region unknown, trying {region}: {error}");
                None
            }
        }
    }
}

/// For calls that the caller repeats.
fn one_attempt() -> RetryConfig {
    RetryConfig { max_retries: 0, ..RetryConfig::default() }
}

fn failed(bucket: &str, source: object_store::Error) -> StoreError {
    StoreError::Store { bucket: bucket.to_owned(), source }
}

/// Allows unencrypted connections only if the endpoint begins with `http://`.
fn client_options(endpoint: Option<&str>) -> ClientOptions {
    let is_plain = endpoint.is_some_and(|endpoint| endpoint.starts_with("http://"));
    egress::store_options()
        .with_allow_http(is_plain)
        .with_connect_timeout(CONNECT_MAX)
        .with_timeout(PUT_MAX)
}

/// Reads one line of text from a Secret.
fn line(secrets: &dyn Secrets, of: &SecretRef) -> Result<String, StoreError> {
    let text = text(secrets, of)?;
    Ok(text.trim_end_matches(['\r', '\n']).to_owned())
}

fn text(secrets: &dyn Secrets, of: &SecretRef) -> Result<String, StoreError> {
    String::from_utf8(secrets.get(of)?).map_err(|_| malformed(of, "text"))
}

fn malformed(of: &SecretRef, what: &'static str) -> StoreError {
    StoreError::Malformed { name: of.name.clone(), key: of.key.clone(), what }
}

#[cfg(test)]
mod tests;
