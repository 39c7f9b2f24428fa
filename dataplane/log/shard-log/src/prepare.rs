//! Creates the next segment before it is needed, so that changing to it does not change the directory, and on most file
//! systems needs no disk space.
//!
//! A prepared segment is a file with its final name and size. It has zeros or the old content of an earlier segment, and
//! its directory entry is durable. It becomes part of the log when its head is written. Until then recovery removes it.
//!
//! The *spare* is the former file of a packed segment. Using it again saves the disk from filling a new file with zeros, and
//! from discarding the old blocks. Both delay commits.

use std::cell::Cell;
use std::io;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use storage::{BLOCK_BYTES, Extents, LogFile, Storage};
use tokio::task::JoinHandle;

use crate::segment;

/// A new segment takes at most this part of the free space. Shards grow in step, and would otherwise allocate the rest of
/// the disk at once.
const FREE_SPACE_DIVISOR: u64 = 64;

/// The number of the oldest segment, after it was removed from the log and until its removal is durable.
pub(crate) type PendingRemoval = Rc<Cell<Option<u64>>>;

/// Recovery removes this file, because it can still be a second name of a segment.
pub(crate) const SPARE_FILE: &str = "spare";

/// The sizes of the files that wait to become segments, or 0 for none.
#[derive(Default)]
pub(crate) struct UnusedFiles {
    prepared_bytes: Cell<u64>,
    /// Set only when nothing needs the content of the spare any more.
    pub(crate) spare_bytes: Cell<u64>,
}

impl UnusedFiles {
    pub(crate) fn bytes(&self) -> u64 {
        self.prepared_bytes.get() + self.spare_bytes.get()
    }
}

/// A segment to create.
#[derive(Clone, Copy)]
pub(crate) struct NewSegment {
    pub(crate) number: u64,
    pub(crate) size_bytes: u64,
    /// The size on a disk that is nearly full.
    pub(crate) size_bytes_min: u64,
    pub(crate) extents: Extents,
}

pub(crate) struct Prepared<F> {
    pub(crate) file: F,
    pub(crate) number: u64,
    pub(crate) size_bytes: u64,
    pub(crate) extents: Extents,
}

pub(crate) struct Preparer<S: Storage> {
    storage: S,
    directory: PathBuf,
    job: Option<Job<S>>,
    pub(crate) unused: Rc<UnusedFiles>,
}

enum Job<S: Storage> {
    Running(JoinHandle<io::Result<Prepared<S::File>>>),
    Done(io::Result<Prepared<S::File>>),
}

impl<S: Storage> Preparer<S> {
    pub(crate) fn new(storage: S, directory: PathBuf) -> Preparer<S> {
        Preparer { storage, directory, job: None, unused: Rc::default() }
    }

    /// True when no segment is prepared or in preparation.
    pub(crate) fn is_idle(&self) -> bool {
        self.job.is_none()
    }

    /// Starts to create a new file in the background, unless a segment is prepared or in preparation.
    pub(crate) fn start(&mut self, new: NewSegment) {
        if self.is_idle() {
            self.spawn(self.create(new));
        }
    }

    /// Starts to turn the file of segment `expired`, which is no longer part of the log, into segment `number`.
    /// Clears `pending_removal` when the renaming is durable.
    pub(crate) fn recycle(&mut self, expired: u64, number: u64, pending_removal: &PendingRemoval) {
        let (storage, directory) = (self.storage.clone(), self.directory.clone());
        let pending_removal = Rc::clone(pending_removal);
        let work = async move {
            let path = segment::path(&directory, number);
            storage.rename(&segment::path(&directory, expired), &path).await?;
            storage.sync_dir(&directory).await?;
            pending_removal.set(None);
            open_recycled(&storage, &path, number).await
        };
        self.spawn(work);
    }

    fn spawn(&mut self, work: impl Future<Output = io::Result<Prepared<S::File>>> + 'static) {
        let unused = Rc::clone(&self.unused);
        let work = async move { work.await.inspect(|it| unused.prepared_bytes.set(it.size_bytes)) };
        self.job = Some(Job::Running(tokio::task::spawn_local(work)));
    }

    /// Returns the next segment with space for at least `bytes_min`. If it was not prepared in advance, it is created
    /// now.
    ///
    /// After an error no file is left, and the call can be repeated.
    pub(crate) async fn take(
        &mut self,
        new: NewSegment,
        bytes_min: u64,
    ) -> io::Result<Prepared<S::File>> {
        match self.take_prepared().await {
            Some(it) if it.number == new.number && bytes_min <= it.size_bytes => return Ok(it),
            Some(unsuitable) => self.remove(unsuitable).await?,
            None => {}
        }
        let size_bytes_min = new.size_bytes_min.max(bytes_min);
        self.create(NewSegment { size_bytes_min, ..new }).await
    }

    fn create(
        &self,
        new: NewSegment,
    ) -> impl Future<Output = io::Result<Prepared<S::File>>> + use<S> {
        create(self.storage.clone(), self.directory.clone(), new, self.unused.spare_bytes.take())
    }

    /// Removes the prepared segment, if there is one.
    pub(crate) async fn discard(&mut self) -> io::Result<()> {
        match self.take_prepared().await {
            Some(prepared) => self.remove(prepared).await,
            None => Ok(()),
        }
    }

    async fn take_prepared(&mut self) -> Option<Prepared<S::File>> {
        self.wait_until_idle().await;
        self.unused.prepared_bytes.set(0);
        match self.job.take()? {
            Job::Done(prepared) => prepared.ok(),
            Job::Running(_) => unreachable!("the job has ended"),
        }
    }

    async fn remove(&self, prepared: Prepared<S::File>) -> io::Result<()> {
        drop(prepared.file);
        self.storage.remove(&segment::path(&self.directory, prepared.number)).await
    }

    /// Waits until no task changes the directory.
    pub(crate) async fn wait_until_idle(&mut self) {
        if let Some(Job::Running(running)) = &mut self.job {
            let result = running.await.unwrap_or_else(|failure| Err(io::Error::other(failure)));
            self.job = Some(Job::Done(result));
        }
    }
}

/// True for batches that are faster in extents that are already written. For larger ones, filling the segment with zeros
/// costs more than it saves, because the disk writes each byte twice.
pub(crate) fn is_small(batch_bytes: u64) -> bool {
    batch_bytes < 32 << 10
}

/// Uses the spare if it has about the wanted size, and otherwise removes it.
async fn create<S: Storage>(
    storage: S,
    directory: PathBuf,
    new: NewSegment,
    spare_bytes: u64,
) -> io::Result<Prepared<S::File>> {
    let NewSegment { number, size_bytes, size_bytes_min, extents } = new;
    let free_bytes = storage.space(&directory).await.map_or(u64::MAX, |space| space.free_bytes);
    let share_bytes = (free_bytes / FREE_SPACE_DIVISOR).next_multiple_of(BLOCK_BYTES as u64);
    let size_bytes = size_bytes.min(share_bytes).max(size_bytes_min);
    let path = segment::path(&directory, number);
    let spare = directory.join(SPARE_FILE);
    let is_suitable =
        (size_bytes_min.max(size_bytes / 4 * 3)..=new.size_bytes).contains(&spare_bytes);
    if is_suitable && storage.rename(&spare, &path).await.is_ok() {
        storage.sync_dir(&directory).await?;
        return open_recycled(&storage, &path, number).await;
    }
    if 0 < spare_bytes {
        // After a failure, recovery removes the file.
        let _ = storage.remove(&spare).await;
    }
    let file = segment::create(&storage, &path, size_bytes, extents).await?;
    storage.sync_dir(&directory).await?;
    Ok(Prepared { file, number, size_bytes, extents })
}

async fn open_recycled<S: Storage>(
    storage: &S,
    path: &Path,
    number: u64,
) -> io::Result<Prepared<S::File>> {
    let file = storage.open(path).await?;
    let size_bytes = file.size_bytes();
    Ok(Prepared { file, number, size_bytes, extents: Extents::Written })
}
