//! What tiered storage needs from an object store.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::BoxFuture;

/// The error is a message for people.
pub type BucketRequest<'a, T> = BoxFuture<'a, Result<T, String>>;

/// An object in the listing of a folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedObject {
    /// The key without the folder.
    pub name: String,
    pub bytes: u64,
}

/// A folder is the start of keys, with a slash at its end. The caller limits the time of all requests.
pub trait Bucket: Send + Sync {
    /// Names a key for people, as in `s3://bucket/key`.
    fn url(&self, key: &str) -> String;

    /// Stores an object durably, whole or not at all. After an error, the object may exist or appear later.
    fn put<'a>(&'a self, key: &'a str, bytes: Bytes) -> BucketRequest<'a, ()>;

    /// Returns `None` if the object does not exist.
    fn get<'a>(&'a self, key: &'a str, range: Range<u64>) -> BucketRequest<'a, Option<Bytes>>;

    /// Returns the first objects at any depth of a folder whose names come after `after`, in ascending order.
    fn list<'a>(
        &'a self,
        folder: &'a str,
        after: &'a str,
        count_max: usize,
    ) -> BucketRequest<'a, Vec<ListedObject>>;

    /// Returns the names of the folders directly in a folder, without slashes.
    fn folders<'a>(&'a self, folder: &'a str) -> BucketRequest<'a, Vec<String>>;

    /// A missing object is no error.
    fn delete<'a>(&'a self, keys: &'a [String]) -> BucketRequest<'a, ()>;
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TierError {
    #[error("the object {0} is missing; restore it")]
    Missing(Arc<str>),
    #[error("the object {0} is damaged; restore it")]
    Damaged(Arc<str>),
    #[error("cannot {action} {url}: {why}")]
    Request { action: &'static str, url: Arc<str>, why: Arc<str> },
    #[error("the shard has too many objects; split the shard, or shorten its retention")]
    TooManyObjects,
}
