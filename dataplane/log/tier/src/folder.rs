//! The requests for the objects of one stream or shard, with their time limits and metrics.

use std::fmt;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use tokio::time::timeout;

use crate::bucket::{Bucket, BucketRequest, ListedObject, TierError};
use crate::metrics::{Operation, RequestLabels};
use crate::tiering::Tiering;

const REQUEST_MAX: Duration = Duration::from_secs(30);
/// An upload gets one more second for each part of this size.
const PUT_BYTES_PER_SECOND_MIN: usize = 256 << 10;
/// S3 lists at most this number of keys in one request.
pub(crate) const KEYS_MAX: usize = 1_000;

/// A bucket, as all shards of a process share it.
pub struct SharedBucket {
    bucket: Box<dyn Bucket>,
    tiering: Arc<Tiering>,
    /// True if the last request has failed.
    is_failing: AtomicBool,
}

impl SharedBucket {
    #[must_use]
    pub fn new(bucket: Box<dyn Bucket>, tiering: Arc<Tiering>) -> Arc<SharedBucket> {
        let is_failing = AtomicBool::new(false);
        Arc::new(SharedBucket { bucket, tiering, is_failing })
    }
}

/// A folder in a bucket. Clones are cheap.
#[derive(Clone)]
pub struct Folder {
    shared: Arc<SharedBucket>,
    /// The start of all keys, with a slash at its end.
    path: Arc<str>,
}

impl Folder {
    /// `path` has no slash at its end. It is empty for the whole bucket.
    #[must_use]
    pub fn new(shared: Arc<SharedBucket>, path: &str) -> Folder {
        Folder { shared, path: if path.is_empty() { "".into() } else { format!("{path}/").into() } }
    }

    #[must_use]
    pub fn subfolder(&self, name: &str) -> Folder {
        Folder::new(Arc::clone(&self.shared), &self.key(name))
    }

    #[must_use]
    pub fn tiering(&self) -> &Tiering {
        &self.shared.tiering
    }

    /// Returns the names of the folders in this one.
    ///
    /// # Errors
    /// The bucket has failed.
    pub async fn subfolders(&self) -> Result<Vec<String>, TierError> {
        self.request(Operation::List, "", REQUEST_MAX, self.shared.bucket.folders(&self.path)).await
    }

    /// # Errors
    /// The bucket has failed. The call can be repeated.
    pub async fn delete(&self, names: &[String]) -> Result<(), TierError> {
        for names in names.chunks(KEYS_MAX) {
            let keys: Vec<_> = names.iter().map(|name| self.key(name)).collect();
            // Each key takes a request.
            let delete = self.shared.bucket.delete(&keys);
            self.request(Operation::Delete, &names[0], REQUEST_MAX * 4, delete).await?;
        }
        Ok(())
    }

    pub(crate) fn is_failing(&self) -> bool {
        self.shared.is_failing.load(Ordering::Relaxed)
    }

    pub(crate) fn key(&self, name: &str) -> String {
        format!("{}{name}", self.path)
    }

    pub(crate) fn url(&self, name: &str) -> Arc<str> {
        self.shared.bucket.url(&self.key(name)).into()
    }

    /// Returns the names of all objects at any depth of this folder.
    ///
    /// # Errors
    /// The bucket has failed.
    pub async fn names(&self) -> Result<Vec<String>, TierError> {
        Ok(self.list_until("", |_| false).await?.into_iter().map(|it| it.name).collect())
    }

    pub(crate) async fn list(
        &self,
        after: &str,
        count_max: usize,
    ) -> Result<Vec<ListedObject>, TierError> {
        let list = self.shared.bucket.list(&self.path, after, count_max);
        self.request(Operation::List, "", REQUEST_MAX, list).await
    }

    /// Lists the names after `after`, in as many requests as it takes to reach the end, or a name that `is_enough`.
    pub(crate) async fn list_until(
        &self,
        after: &str,
        is_enough: impl Fn(&str) -> bool,
    ) -> Result<Vec<ListedObject>, TierError> {
        let mut all: Vec<ListedObject> = Vec::new();
        loop {
            let part = self.list(all.last().map_or(after, |it| &it.name), KEYS_MAX).await?;
            let is_last = part.get(KEYS_MAX - 1).is_none_or(|last| is_enough(&last.name));
            all.extend(part);
            if is_last {
                return Ok(all);
            }
        }
    }

    /// # Errors
    /// The bucket has failed. The object may exist nevertheless.
    pub async fn put(&self, name: &str, bytes: Bytes) -> Result<(), TierError> {
        let (key, length) = (self.key(name), bytes.len());
        let time_max =
            REQUEST_MAX + Duration::from_secs((length / PUT_BYTES_PER_SECOND_MIN) as u64);
        self.request(Operation::Put, name, time_max, self.shared.bucket.put(&key, bytes)).await?;
        self.tiering().metrics.uploaded_bytes.inc_by(length as u64);
        Ok(())
    }

    /// # Errors
    /// See [`TierError`].
    pub async fn get(&self, name: &str, range: Range<u64>) -> Result<Bytes, TierError> {
        let (key, length) = (self.key(name), range.end - range.start);
        let get = self.shared.bucket.get(&key, range);
        let bytes = self.request(Operation::Get, name, REQUEST_MAX, get).await?;
        let bytes = bytes.ok_or_else(|| TierError::Missing(self.url(name)))?;
        self.tiering().metrics.downloaded_bytes.inc_by(bytes.len() as u64);
        (bytes.len() as u64 == length).then_some(bytes).ok_or_else(|| self.damaged(name))
    }

    #[must_use]
    pub fn damaged(&self, name: &str) -> TierError {
        TierError::Damaged(self.url(name))
    }

    pub(crate) fn failed(&self, operation: Operation, name: &str, why: &str) -> TierError {
        let action = match operation {
            Operation::Put => "write",
            Operation::Get => "read",
            Operation::List => "list",
            Operation::Delete => "delete",
        };
        TierError::Request { action, url: self.url(name), why: why.into() }
    }

    async fn request<T>(
        &self,
        operation: Operation,
        name: &str,
        time_max: Duration,
        request: BucketRequest<'_, T>,
    ) -> Result<T, TierError> {
        let (metrics, labels) = (&self.tiering().metrics, RequestLabels { operation });
        metrics.requests.get_or_create(&labels).inc();
        let late = |_| Err(format!("no response within {} s", time_max.as_secs()));
        let result = timeout(time_max, request).await.unwrap_or_else(late);
        self.shared.is_failing.store(result.is_err(), Ordering::Relaxed);
        result.map_err(|why| {
            metrics.request_errors.get_or_create(&labels).inc();
            self.failed(operation, name, &why)
        })
    }
}

impl PartialEq for Folder {
    fn eq(&self, other: &Folder) -> bool {
        Arc::ptr_eq(&self.shared, &other.shared) && self.path == other.path
    }
}

impl Eq for Folder {}

impl fmt::Display for Folder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.url(""))
    }
}

impl fmt::Debug for Folder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
