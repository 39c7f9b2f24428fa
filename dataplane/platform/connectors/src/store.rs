//! Buckets that accept objects.

use std::pin::Pin;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use object_store::path::Path;
use object_store::{Attribute, Attributes, ObjectStore, PutOptions};

use crate::http::TransferError;
use crate::secrets::MissingSecret;

/// Why an object could not be put into a bucket.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The bucket's configuration refers to a Secret that does not exist.
    #[error(transparent)]
    Secret(#[from] MissingSecret),
    #[error(transparent)]
    Binding(#[from] resource_rules::bindings::BindingError),
    /// A Secret has the wrong content.
    #[error("entry {key} in Secret {name} is invalid, expected {what}")]
    Malformed {
        name: String,
        key: String,
        /// The expected content.
        what: &'static str,
    },
    /// The process has no credentials of its own that this server may get.
    #[error("bucket {bucket}")]
    Credentials { bucket: String, source: TransferError },
    #[error("directory is for leat standalone; on Kubernetes, use a bucket")]
    NoDirectories,
    #[error("bucket {bucket}: the server answered {code}")]
    Refused { bucket: String, code: &'static str },
    /// The store cannot be reached, or refuses.
    #[error("bucket {bucket}")]
    Store {
        bucket: String,
        /// The client's error.
        #[source]
        source: object_store::Error,
    },
}

impl StoreError {
    /// True when the same call may succeed if it is repeated soon.
    pub fn may_pass(&self) -> bool {
        matches!(self, StoreError::Store { source: object_store::Error::Generic { .. }, .. })
    }
}

/// The name of the metadata entry that holds an object's mark.
pub const MARK: &str = "leat";

/// What a store keeps about an object in addition to its bytes.
#[derive(Clone, Copy, Debug, Default)]
pub struct ObjectMetadata<'a> {
    /// Identifies the writer.
    pub mark: Option<&'a str>,
    /// The Content-Encoding. Stores that would decompress the bytes for readers do not get it.
    pub encoding: Option<&'static str>,
}

/// The future of an upload.
pub type Putting<'a> = Pin<Box<dyn Future<Output = Result<(), StoreError>> + Send + 'a>>;

/// The future of a client for a bucket.
pub type Opening<'a> =
    Pin<Box<dyn Future<Output = Result<Arc<dyn ObjectStore>, StoreError>> + Send + 'a>>;

/// A bucket.
pub trait Store: Send + Sync {
    /// Tries once to put an object, whole or not at all. It replaces an object of the same key.
    ///
    /// # Errors
    /// See [`StoreError`]. The object may exist nevertheless: put it again.
    ///
    /// # Cancel safety
    /// After the future is dropped, the object may exist.
    fn put<'a>(&'a self, key: &'a str, bytes: Bytes, metadata: ObjectMetadata<'a>) -> Putting<'a>;

    /// A client for all other operations. It retries failed calls a few times.
    ///
    /// # Errors
    /// See [`StoreError`].
    fn objects(&self) -> Opening<'_>;

    /// Checks the bucket without writing to it.
    ///
    /// # Errors
    /// The server is unreachable, or does not know the bucket or the credentials.
    fn check(&self) -> BoxFuture<'_, Result<(), StoreError>> {
        Box::pin(async { Ok(()) })
    }
}

/// The Content-Type of all objects, as in AWS.
const CONTENT_TYPE: &str = "application/octet-stream";

/// Options that store a mark in an object's metadata.
pub fn put_options(mark: Option<&str>) -> PutOptions {
    let mark = mark.map(|mark| (Attribute::Metadata(MARK.into()), mark.to_owned()));
    let mut attributes = Attributes::from_iter(mark);
    attributes.insert(Attribute::ContentType, CONTENT_TYPE.into());
    PutOptions { attributes, ..PutOptions::default() }
}

/// The path of an object. S3 allows `//` and a leading `/` in keys, but paths do not, so empty parts are
/// removed.
#[must_use]
pub fn path(key: &str) -> Path {
    let parts: Vec<&str> = key.split('/').filter(|part| !part.is_empty()).collect();
    let key = parts.join("/");
    Path::parse(&key).unwrap_or_else(|_| Path::from(key))
}
