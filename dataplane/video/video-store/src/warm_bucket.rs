//! The copies of a video stream's fragments in the bucket of its warm storage.
//!
//! ```text
//!  PREFIXNAME-UID/NUMBER.mkv         a fragment as its producer sent it
//!  PREFIXNAME-UID/NUMBER.encrypted   the header and the rest of a fragment, sealed with the key in its entry
//!  PREFIXNAME-UID/shared/copy-ID     a copy of the video stream, as from a backup, reads these fragments too
//!  PREFIXNAME-UID/shared/no-original the original is deleted, so the last copy erases the folder
//! ```
//!
//! Keys are in the order of the fragment numbers, and so of their times.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use encryption::FileKey;
use model::{StreamName, StreamUid, UnixMillis};
use resource_catalog::VideoStream;
use resource_rules::delivery::Bucket;
use resource_rules::warm_storage;
use resources::video_stream::WarmStorage;
use serde::{Deserialize, Serialize};

use crate::buckets::Buckets;
use crate::entry::{FragmentEntry, StoredFragment};
use crate::fragment_number::FragmentNumber;

const PLAIN: &str = "mkv";
const ENCRYPTED: &str = "encrypted";
const SHARED: &str = "shared/";
const NO_ORIGINAL: &str = "no-original";
/// The time for a read with its retries. Players do not wait for longer.
const READ_MAX: Duration = Duration::from_secs(20);
const REQUEST_MAX: Duration = Duration::from_secs(300);
/// S3 lists and deletes at most this number of keys in one request.
const KEYS_MAX: usize = 1_000;

/// What leads to the folder of a video stream, also when that is deleted.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct WarmFolder {
    pub name: StreamName,
    pub uid: StreamUid,
    copy_id: Option<u64>,
    storage: WarmStorage,
}

impl WarmFolder {
    /// `None` if the video stream has no warm storage.
    #[must_use]
    pub fn of(stream: &VideoStream) -> Option<WarmFolder> {
        let (name, storage) = (stream.name.clone(), stream.spec.warm_storage.clone()?);
        Some(WarmFolder { name, uid: stream.uid, copy_id: stream.copy_id, storage })
    }

    /// Deletes the fragments of a deleted video stream, unless they are to stay or another one needs them.
    ///
    /// # Errors
    /// A message for people. The call can be repeated.
    pub async fn erase(&self, buckets: &Arc<Buckets>) -> Result<(), String> {
        match warm_storage::erases_objects(&self.storage, buckets.default.as_ref()) {
            true => self.open(buckets).erase().await,
            false => Ok(()),
        }
    }

    fn open(&self, buckets: &Arc<Buckets>) -> WarmBucket {
        let location = warm_storage::location(&self.storage, buckets.default.as_ref());
        let folder = location.as_ref().map(|it| it.folder(self.name.as_str(), self.uid.0) + "/");
        WarmBucket {
            buckets: Arc::clone(buckets),
            folder: folder.unwrap_or_default(),
            bucket: location.map(|it| Arc::new(it.bucket)).map_err(|error| error.to_string()),
            mark: self.copy_id.map(|id| format!("copy-{id:016x}")),
        }
    }
}

/// Errors are messages for people.
#[derive(Clone)]
pub struct WarmBucket {
    buckets: Arc<Buckets>,
    /// An error if the video stream relies on a default bucket that has been removed.
    bucket: Result<Arc<Bucket>, String>,
    /// The start of all keys, with a slash at its end.
    folder: String,
    /// The name of the object with which a copy of a video stream keeps the folder.
    mark: Option<String>,
}

/// How much of a fragment is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Extent {
    Header,
    Whole,
}

impl std::fmt::Debug for WarmBucket {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("WarmBucket").field(&self.folder).finish()
    }
}

#[expect(clippy::missing_errors_doc, reason = "the type describes them")]
impl WarmBucket {
    /// `None` if the video stream has no warm storage.
    #[must_use]
    pub fn of(stream: &VideoStream, buckets: &Arc<Buckets>) -> Option<WarmBucket> {
        Some(WarmFolder::of(stream)?.open(buckets))
    }

    /// Keeps the original from erasing the folder, if the video stream is a copy.
    pub async fn mark_as_shared(&self) -> Result<(), String> {
        match &self.mark {
            Some(mark) => self.put_mark(mark).await,
            None => Ok(()),
        }
    }

    async fn put_mark(&self, mark: &str) -> Result<(), String> {
        let (client, key) = (self.client().await?, format!("{}{SHARED}{mark}", self.folder));
        within(REQUEST_MAX, client.url(&key), client.put(&key, Bytes::new())).await
    }

    async fn erase(&self) -> Result<(), String> {
        let (client, shared) = (self.client().await?, format!("{}{SHARED}", self.folder));
        let url = client.url(&self.folder);
        // Of two that are deleted at the same time, at least one then sees that the other is gone.
        match &self.mark {
            Some(mark) => {
                within(REQUEST_MAX, url.clone(), client.delete(&[format!("{shared}{mark}")]))
                    .await?
            }
            None => self.put_mark(NO_ORIGINAL).await?,
        }
        let marks = within(REQUEST_MAX, url.clone(), client.list(&shared, "", 2)).await?;
        if !matches!(&marks[..], [only] if only.name == NO_ORIGINAL) {
            tracing::warn!(
                "{url} stays, because another copy of the deleted video stream may need it"
            );
            return Ok(());
        }
        self.delete_before(UnixMillis(u64::MAX)).await?;
        within(REQUEST_MAX, url, client.delete(&[format!("{shared}{NO_ORIGINAL}")])).await
    }

    /// Stores the copy of a fragment.
    pub async fn write(&self, fragment: &StoredFragment) -> Result<(), String> {
        let StoredFragment { number, bytes: media, header_bytes, warm_key, .. } = fragment;
        let bytes = match warm_key {
            Some(key) => {
                let (header, rest) = media.split_at(media.len().min(*header_bytes));
                Bytes::from(key.seal(&[header, rest]))
            }
            None => Bytes::copy_from_slice(media),
        };
        let (client, key) = (self.client().await?, self.key(number, warm_key.is_some()));
        within(REQUEST_MAX, client.url(&key), client.put(&key, bytes)).await
    }

    /// Deletes the copies of the fragments that began to arrive before a time. Other objects stay.
    pub async fn delete_before(&self, time: UnixMillis) -> Result<(), String> {
        let client = self.client().await?;
        let url = || client.url(&self.folder);
        loop {
            let names = within(REQUEST_MAX, url(), client.list(&self.folder, "", KEYS_MAX)).await?;
            let names = Vec::from_iter(names.into_iter().map(|it| it.name));
            let expired = names.iter().filter(|name| arrival(name).is_some_and(|it| it < time));
            let keys = Vec::from_iter(expired.map(|name| format!("{}{name}", self.folder)));
            if keys.is_empty() {
                return Ok(());
            }
            within(REQUEST_MAX, url(), client.delete(&keys)).await?;
            if names.len() < KEYS_MAX {
                return Ok(());
            }
        }
    }

    /// Returns `None` if the fragment has no copy.
    pub(crate) async fn read(
        &self,
        entry: &FragmentEntry,
        extent: Extent,
    ) -> Result<Option<Bytes>, String> {
        let Some(checksum) = entry.warm_checksum else { return Ok(None) };
        let bytes = usize::try_from(entry.bytes).unwrap_or(0);
        let header = entry.header_bytes.min(bytes);
        let parts = match extent {
            Extent::Header => vec![header],
            Extent::Whole => vec![header, bytes - header],
        };
        let length = match entry.warm_key {
            Some(_) => FileKey::sealed_bytes(&parts),
            None => parts.iter().sum(),
        };
        let (client, key) =
            (self.client().await?, self.key(entry.number, entry.warm_key.is_some()));
        let get = client.get(&key, 0..length as u64);
        let Some(stored) = within(READ_MAX, client.url(&key), get).await? else {
            tracing::error!(key, "a fragment is missing in warm storage, and is skipped");
            return Ok(None);
        };
        let media = match &entry.warm_key {
            Some(key) => key.open(stored.into(), &parts).map(Bytes::from),
            None => Some(stored)
                .filter(|it| extent == Extent::Header || crc_fast::crc32_iso_hdlc(it) == checksum),
        };
        media.map(Some).ok_or_else(|| format!("the object {key} is damaged"))
    }

    async fn client(&self) -> Result<Arc<dyn tier::Bucket>, String> {
        self.buckets.client(self.bucket.as_ref()?).await
    }

    fn key(&self, number: impl std::fmt::Display, is_encrypted: bool) -> String {
        let extension = if is_encrypted { ENCRYPTED } else { PLAIN };
        format!("{}{number}.{extension}", self.folder)
    }
}

/// The time at which the fragment in an object began to arrive. `None` if the object is no fragment.
fn arrival(name: &str) -> Option<UnixMillis> {
    let (number, _) = name.split_once('.').filter(|(_, it)| [PLAIN, ENCRYPTED].contains(it))?;
    Some(UnixMillis(number.parse::<FragmentNumber>().ok()?.millis))
}

async fn within<T>(
    time_max: Duration,
    url: String,
    request: tier::BucketRequest<'_, T>,
) -> Result<T, String> {
    let late = |_| Err(format!("no response within {} s", time_max.as_secs()));
    let result = tokio::time::timeout(time_max, request).await.unwrap_or_else(late);
    result.map_err(|why| format!("{url}: {why}"))
}
