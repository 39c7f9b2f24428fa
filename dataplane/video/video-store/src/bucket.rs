//! The copies of a video stream's fragments in the bucket of its warm storage.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use resource_catalog::VideoStream;
use resources::analytics_app::S3Location;

use crate::entry::FragmentEntry;
use crate::fragment_number::FragmentNumber;

const EXTENSION: &str = ".mkv";

/// Reads objects in the buckets of an account.
pub trait Buckets: Send + Sync {
    /// Reads the first bytes of an object. Returns `None` if it does not exist. The error is a message for people.
    fn read<'a>(
        &'a self,
        bucket: &'a S3Location,
        key: &'a str,
        length: u64,
    ) -> BoxFuture<'a, Result<Option<Bytes>, String>>;
}

/// The keys of a video stream's objects, which are in the order of the fragment numbers.
#[derive(Clone, Debug)]
pub struct ObjectKeys {
    /// The start of all keys, with a slash at its end.
    pub prefix: String,
}

impl ObjectKeys {
    /// A later video stream of the same name has other keys.
    #[must_use]
    pub fn new(bucket: &S3Location, stream: &VideoStream) -> ObjectKeys {
        let prefix = bucket.prefix.as_deref().unwrap_or_default();
        ObjectKeys { prefix: format!("{prefix}{}-{:016x}/", stream.name, stream.uid.0) }
    }

    #[must_use]
    pub fn of_fragment(&self, number: impl std::fmt::Display) -> String {
        format!("{}{number}{EXTENSION}", self.prefix)
    }

    /// The time at which the fragment in an object began to arrive. `None` if the object is no fragment.
    #[must_use]
    pub fn arrival_ms(file_name: &str) -> Option<u64> {
        let number = file_name.strip_suffix(EXTENSION)?.parse::<FragmentNumber>().ok()?;
        Some(number.millis)
    }
}

#[derive(Clone)]
pub(crate) struct WarmBucket {
    buckets: Arc<dyn Buckets>,
    location: S3Location,
    keys: ObjectKeys,
}

impl std::fmt::Debug for WarmBucket {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "s3://{}/{}", self.location.bucket, self.keys.prefix)
    }
}

impl WarmBucket {
    /// `None` if the video stream has no warm storage.
    pub(crate) fn of(stream: &VideoStream, buckets: &Arc<dyn Buckets>) -> Option<WarmBucket> {
        let location = stream.spec.warm_storage.as_ref()?.s3.clone();
        let keys = ObjectKeys::new(&location, stream);
        Some(WarmBucket { buckets: Arc::clone(buckets), location, keys })
    }

    /// Reads the first bytes of a fragment. A whole fragment is compared with its checksum.
    pub(crate) async fn read(
        &self,
        entry: &FragmentEntry,
        length: u64,
    ) -> Result<Option<Bytes>, String> {
        let Some(checksum) = entry.warm_checksum else { return Ok(None) };
        let key = self.keys.of_fragment(entry.number);
        match self.buckets.read(&self.location, &key, length).await? {
            Some(media)
                if length == entry.bytes && crc_fast::crc32_iso_hdlc(&media) != checksum =>
            {
                Err(format!("the object {key} is damaged"))
            }
            None => {
                tracing::error!(key, "a fragment is missing in warm storage, and is skipped");
                Ok(None)
            }
            media => Ok(media),
        }
    }
}
