//! The copy of an application's files in a bucket.
//!
//! ```text
//!  PREFIXNAME-ID/root/      the progress, and the manifests of the checkpoint and the snapshots with their chunks
//!  PREFIXNAME-ID/chunks/    the parts of files, named by a hash of their content
//! ```
//!
//! Files grow, checkpoints share them, and later runs use their numbers again. With a hash as its name, each chunk is
//! uploaded once, and never changes.

pub(crate) mod download;
pub(crate) mod upload;

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use connectors::ObjectStores;
use encryption::{MasterKeys, UnwrapError};
use resource_catalog::Application;
use resource_rules::BucketLocation;
use resource_rules::delivery::Bucket;
use serde::{Deserialize, Serialize};
use tier::{Folder, SharedBucket, TierError, Tiering};

use crate::checkpoint::Manifest;
use crate::progress::SavedProgress;

const FORMAT: u32 = 1;
const CHUNKS: &str = "chunks";

/// Reads the current keys for state. The error is a message for people.
pub type ReadKeys = Arc<dyn Fn() -> Result<Arc<MasterKeys>, String> + Send + Sync>;

/// What applications need to copy their state to a bucket.
pub struct StateBuckets {
    pub stores: ObjectStores,
    pub tiering: Arc<Tiering>,
    /// For the applications without `spec.checkpointing.s3`.
    pub default: Option<BucketLocation>,
    /// True for an application from a backup, which can have state although it has reported no progress.
    pub is_restored: Box<dyn Fn(&Application) -> bool + Send + Sync>,
}

/// The folder of one application.
#[derive(Clone)]
pub(crate) struct StateFolder {
    folder: Folder,
    keys: ReadKeys,
    /// A new application does not wait for its bucket.
    has_run: bool,
    /// The creation time of the resource, in which an application differs from its copies.
    writer: u64,
    is_default: bool,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum BucketError {
    #[error(transparent)]
    Bucket(#[from] TierError),
    #[error(transparent)]
    File(#[from] io::Error),
    #[error("{0}")]
    Keys(String),
    #[error("the root in {0} was written by a later version of Leat")]
    Format(String),
    #[error(
        "another process has taken over {0}; stop one of the applications, and restart the other"
    )]
    TakenOver(String),
    #[error(
        "another copy of the application writes to {0}; stop that one, or give this one its own spec.checkpointing.s3"
    )]
    InUse(String),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Root {
    format: u32,
    /// Increases with each run of the application, so that a pod on a lost node cannot replace a newer root.
    run: u64,
    /// See [`StateFolder::writer`].
    #[serde(default)]
    writer: Option<u64>,
    progress: SavedProgress,
    checkpoint: Option<Uploaded>,
    snapshots: Vec<Uploaded>,
}

/// A checkpoint or a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Uploaded {
    manifest: Manifest,
    /// The master key of all chunks, if they are encrypted.
    key_id: Option<String>,
    /// By the names of the files.
    files: BTreeMap<String, Vec<Chunk>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Chunk {
    name: String,
    /// The size in the bucket.
    bytes: u32,
    /// Only for a chunk that is not encrypted.
    checksum: Option<u64>,
}

impl StateBuckets {
    /// `None` if the application has no bucket.
    pub(crate) fn folder(
        &self,
        application: &Application,
        keys: &ReadKeys,
        has_reported: bool,
    ) -> Option<StateFolder> {
        let s3 = application.spec.checkpointing.as_ref().and_then(|it| it.s3.as_ref());
        let own = Bucket::of_location(s3, None)
            .map(|(bucket, prefix)| BucketLocation { bucket, prefix: prefix.to_owned() });
        let is_default = own.is_none();
        let location = own.or_else(|| self.default.clone())?;
        let shared = SharedBucket::new(
            self.stores.open_for_own_data(&location.bucket),
            Arc::clone(&self.tiering),
        );
        Some(StateFolder {
            folder: Folder::new(
                shared,
                &location.folder(application.name.as_str(), application.uid.0),
            ),
            keys: Arc::clone(keys),
            has_run: has_reported || (self.is_restored)(application),
            writer: application.created.0,
            is_default,
        })
    }
}

/// Deletes the copy of a deleted application, unless the application goes on in another cluster.
///
/// # Errors
/// The bucket has failed. The call can be repeated.
pub async fn erase_state(folder: &Folder, application: &Application) -> Result<(), TierError> {
    // Unlike a listing of objects, this one is empty for a bucket that does not exist.
    if folder.subfolders().await?.is_empty() {
        return Ok(());
    }
    let root = folder.read_root().await?.and_then(|it| serde_json::from_slice::<Root>(&it).ok());
    if root.is_some_and(|it| it.is_of_other_than(application.created.0)) {
        return Ok(());
    }
    folder.delete_roots().await?;
    let chunks = folder.subfolder(CHUNKS);
    chunks.delete(&chunks.names().await?).await
}

impl StateFolder {
    fn chunks(&self) -> Folder {
        self.folder.subfolder(CHUNKS)
    }

    fn keys(&self) -> Result<Arc<MasterKeys>, BucketError> {
        (self.keys)().map_err(BucketError::Keys)
    }

    async fn read_root(&self) -> Result<Option<Root>, BucketError> {
        let Some(bytes) = self.folder.read_root().await? else { return Ok(None) };
        let root = serde_json::from_slice(&bytes).ok().filter(|root: &Root| root.format == FORMAT);
        root.map(Some).ok_or_else(|| BucketError::Format(self.folder.to_string()))
    }
}

impl Root {
    fn is_of_other_than(&self, writer: u64) -> bool {
        self.writer.is_some_and(|it| it != writer)
    }

    fn all(&self) -> impl Iterator<Item = &Uploaded> {
        self.snapshots.iter().chain(&self.checkpoint)
    }
}

impl Uploaded {
    fn chunks(&self) -> impl Iterator<Item = &Chunk> {
        self.files.values().flatten()
    }
}

impl From<UnwrapError> for BucketError {
    fn from(error: UnwrapError) -> BucketError {
        BucketError::Keys(match error {
            UnwrapError::NoSuchKey(_) => error.to_string(),
            UnwrapError::Refused(id) => {
                format!(
                    "key {id} does not decrypt the state; install the earlier key file, and use the earlier namespace"
                )
            }
        })
    }
}

#[cfg(test)]
mod tests;
