//! Makes the bucket follow the files of a running application.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::fs::{File, Metadata};
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use encryption::MasterKeys;
use tier::RootWriter;
use tokio::sync::watch;
use tokio::task::{JoinHandle, block_in_place};
use tokio::time::{Instant, sleep, timeout};
use twox_hash::XxHash64;

use super::{BucketError, Chunk, FORMAT, Root, StateFolder, Uploaded};
use crate::checkpoint::StoredCheckpoint;
use crate::files::AppFiles;
use crate::progress::SavedProgress;
use crate::status::StatusReport;

/// The last chunk of a growing file is uploaded again with each checkpoint.
const CHUNK_BYTES: u64 = 4 << 20;
const NAME_BYTES: usize = 16;
/// The longest time until the bucket gets the progress, and loses a deleted snapshot.
const INTERVAL_MAX: Duration = Duration::from_secs(60);
/// The time without a new root after which another copy of the application counts as gone.
const OTHER_WRITER_MAX: Duration = Duration::from_secs(150);
const RETRY_PAUSE: Duration = Duration::from_secs(5);
/// The time for the last upload of a run.
const STOP_MAX: Duration = Duration::from_secs(10);
/// File systems round their times, so a younger file can change without getting a later time.
const FILE_AGE_MIN: Duration = Duration::from_secs(2);

/// The inode, the size and the time of the last change.
type FileVersion = (u64, u64, SystemTime);
/// The chunks of files, under each master key.
type KnownFiles = HashMap<(FileVersion, Option<String>), Vec<Chunk>>;

pub(crate) struct Uploader {
    folder: StateFolder,
    files: AppFiles,
    roots: RootWriter,
    /// The number of this run, once the earlier root has been read.
    run: Option<u64>,
    writes: u64,
    /// True once a later run has written a root.
    is_taken_over: bool,
    /// Another copy of the application has written the last root: since when, and whether it was seen to write.
    other_writer: Option<(Instant, bool)>,
    /// The last root that was read or written.
    root: Option<Root>,
    /// The names of the chunks in the bucket.
    stored: HashSet<String>,
    /// Saves reading the files that have not changed.
    known: KnownFiles,
}

/// The uploads in the background. Dropping this stops them.
pub(crate) struct Uploads {
    stop: watch::Sender<bool>,
    task: JoinHandle<()>,
    application: String,
}

impl Uploader {
    pub(crate) fn new(folder: StateFolder, files: AppFiles) -> Uploader {
        let (roots, stored, known) =
            (RootWriter::new(&folder.folder), HashSet::new(), HashMap::new());
        Uploader {
            folder,
            files,
            roots,
            run: None,
            writes: 0,
            is_taken_over: false,
            other_writer: None,
            root: None,
            stored,
            known,
        }
    }

    /// Uploads after each checkpoint. `key_id` is the master key of the state.
    pub(crate) fn start(
        mut self,
        application: &str,
        status: Arc<StatusReport>,
        key_id: Option<String>,
    ) -> Uploads {
        let ((stop, mut stopped), name) = (watch::channel(false), application.to_owned());
        let task = tokio::spawn(async move {
            loop {
                let is_last = *stopped.borrow_and_update();
                let error = self.upload(key_id.clone()).await.err();
                let error = error.map(|it| {
                    format!("the state is not in its bucket, because an upload failed: {it}")
                });
                error.iter().for_each(|error| tracing::error!(application = name, "{error}"));
                let pause = if error.is_some() { RETRY_PAUSE } else { INTERVAL_MAX };
                status.set_upload_error(error);
                if is_last {
                    return;
                }
                tokio::select! {
                    () = status.checkpoint_written.notified(), if pause == INTERVAL_MAX => {}
                    () = sleep(pause) => {}
                    _ = stopped.changed() => {}
                }
            }
        });
        Uploads { stop, task, application: application.to_owned() }
    }

    /// Uploads the missing chunks and then the root, and deletes the chunks that the root does not name.
    pub(super) async fn upload(&mut self, key_id: Option<String>) -> Result<(), BucketError> {
        if self.is_taken_over {
            return Err(BucketError::TakenOver(self.folder.folder.to_string()));
        }
        if self.run.is_none() {
            self.begin_run().await?;
        }
        let Some(run) = self.run else { return Ok(()) };
        let keys = self.folder.keys()?;
        // The state keeps values of an input that was deleted, or that is being restored.
        let earlier = self.root.iter().flat_map(Root::all).find_map(|it| it.key_id.clone());
        let (key_id, mut known) = (key_id.or(earlier), HashMap::new());
        let mut snapshots = Vec::new();
        for snapshot in block_in_place(|| self.files.snapshots.list())? {
            snapshots.extend(self.upload_checkpoint(snapshot, (&keys, &key_id), &mut known).await?);
        }
        let checkpoint = loop {
            let Some(newest) = block_in_place(|| self.files.checkpoints.list())?.pop() else {
                break None;
            };
            if let Some(uploaded) =
                self.upload_checkpoint(newest, (&keys, &key_id), &mut known).await?
            {
                break Some(uploaded);
            }
        };
        if !known.is_empty() {
            self.known = known;
        }
        // It is read last, because it must not be older than the checkpoint.
        let Some(progress) = block_in_place(|| SavedProgress::load(&self.files.progress))? else {
            return Ok(());
        };
        let root = Root {
            format: FORMAT,
            run,
            writer: Some(self.folder.writer),
            progress,
            checkpoint,
            snapshots,
        };
        self.writes += 1;
        let content = serde_json::to_vec(&root).map_err(std::io::Error::from)?;
        self.roots.write((run, self.writes), content.into()).await?;
        self.delete_unused(root).await
    }

    /// Begins no run while the folder may belong to another copy, such as the original of a restore that is only a rehearsal.
    async fn begin_run(&mut self) -> Result<(), BucketError> {
        let root = self.folder.read_root().await?;
        let is_new = std::mem::replace(&mut self.root, root) != self.root;
        if self.root.as_ref().is_some_and(|it| it.is_of_other_than(self.folder.writer)) {
            let (since, is_active) = match self.other_writer {
                Some(known) if !is_new => known,
                known => *self.other_writer.insert((Instant::now(), known.is_some())),
            };
            if since.elapsed() < OTHER_WRITER_MAX {
                return if is_active {
                    Err(BucketError::InUse(self.folder.folder.to_string()))
                } else {
                    Ok(())
                };
            }
        }
        self.stored = self.folder.chunks().names().await?.into_iter().collect();
        self.run = Some(self.root.as_ref().map_or(1, |root| root.run + 1));
        Ok(())
    }

    /// The listing also reveals lost chunks, which the next upload replaces.
    async fn delete_unused(&mut self, root: Root) -> Result<(), BucketError> {
        let chunks = self.folder.chunks();
        let listed = chunks.names().await?;
        if self.folder.read_root().await?.is_some_and(|newest| newest != root) {
            self.is_taken_over = true;
            return Err(BucketError::TakenOver(self.folder.folder.to_string()));
        }
        let used: HashSet<&String> =
            root.all().flat_map(Uploaded::chunks).map(|it| &it.name).collect();
        let (kept, unused): (Vec<_>, Vec<_>) =
            listed.into_iter().partition(|name| used.contains(name));
        (self.stored, self.root) = (kept.into_iter().collect(), Some(root));
        Ok(chunks.delete(&unused).await?)
    }

    fn has_all<'a>(&self, mut chunks: impl Iterator<Item = &'a Chunk>) -> bool {
        chunks.all(|chunk| self.stored.contains(&chunk.name))
    }

    /// Returns `None` if the checkpoint has been deleted meanwhile. Adds its files to `known`.
    async fn upload_checkpoint(
        &mut self,
        stored: StoredCheckpoint,
        (keys, key_id): (&MasterKeys, &Option<String>),
        known: &mut KnownFiles,
    ) -> Result<Option<Uploaded>, BucketError> {
        let is_same = |it: &&Uploaded| {
            it.manifest == stored.manifest && it.key_id == *key_id && self.has_all(it.chunks())
        };
        if let Some(uploaded) = self.root.iter().flat_map(Root::all).find(is_same) {
            return Ok(Some(uploaded.clone()));
        }
        let Some(opened) = block_in_place(|| stored.open_files())? else { return Ok(None) };
        let mut files = BTreeMap::new();
        for (name, file) in opened {
            let version = settled_version(&file.metadata()?).map(|it| (it, key_id.clone()));
            let same = version.as_ref().and_then(|it| known.get(it).or(self.known.get(it)));
            let chunks = match same.filter(|it| self.has_all(it.iter())).cloned() {
                Some(chunks) => chunks,
                None => self.upload_file(&file, keys, key_id.as_deref()).await?,
            };
            known.extend(version.map(|it| (it, chunks.clone())));
            files.insert(name, chunks);
        }
        Ok(Some(Uploaded { manifest: stored.manifest, key_id: key_id.clone(), files }))
    }

    async fn upload_file(
        &mut self,
        file: &File,
        keys: &MasterKeys,
        key_id: Option<&str>,
    ) -> Result<Vec<Chunk>, BucketError> {
        let (mut rest, mut chunks) = (file.take(file.metadata()?.len()), Vec::new());
        while let Some((chunk, content)) = block_in_place(|| read_chunk(&mut rest, keys, key_id))? {
            if !self.stored.contains(&chunk.name) {
                self.folder.chunks().put(&chunk.name, content.into()).await?;
                self.stored.insert(chunk.name.clone());
            }
            chunks.push(chunk);
        }
        Ok(chunks)
    }
}

fn settled_version(file: &Metadata) -> Option<FileVersion> {
    let changed = file.modified().ok()?;
    (FILE_AGE_MIN < changed.elapsed().ok()?).then_some((file.ino(), file.len(), changed))
}

/// Returns the next chunk with its content in the bucket.
fn read_chunk(
    file: &mut impl Read,
    keys: &MasterKeys,
    key_id: Option<&str>,
) -> Result<Option<(Chunk, Vec<u8>)>, BucketError> {
    let mut content = Vec::new();
    if file.take(CHUNK_BYTES).read_to_end(&mut content)? == 0 {
        return Ok(None);
    }
    // A hash with a secret reveals nothing about encrypted content.
    let hash =
        keys.derive(&[&keys.derive(&content), key_id.unwrap_or_default().as_bytes()].concat());
    let name: String = hash[..NAME_BYTES].iter().map(|byte| format!("{byte:02x}")).collect();
    let (checksum, content) = match key_id {
        Some(id) => (None, keys.seal(id, name.as_bytes(), content)?),
        None => (Some(XxHash64::oneshot(0, &content)), content),
    };
    Ok(Some((Chunk { name, bytes: content.len() as u32, checksum }, content)))
}

impl Uploads {
    /// Uploads once more, within a limited time.
    pub(crate) async fn finish(mut self) {
        self.stop.send_replace(true);
        if timeout(STOP_MAX, &mut self.task).await.is_err() {
            tracing::warn!(
                application = self.application,
                "the last checkpoint of an SQL application has not reached its bucket"
            );
        }
    }
}

impl Drop for Uploads {
    fn drop(&mut self) {
        self.task.abort();
    }
}
