//! Storage on io_uring. Reads, writes and syncs are submitted to the ring of the log's thread.
//!
//! This is the only file that uses tokio-uring. Operations on names (opening, creating, listing, renaming) are
//! rare and use the runtime's thread pool, as in [`blocking`](crate::blocking).

use std::cell::{Cell, OnceCell};
use std::fs::File;
use std::io;
use std::os::fd::{AsRawFd, BorrowedFd};
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;

use tokio_uring::buf::BoundedBuf;

use crate::blocking::{self, unblock};
use crate::{
    AlignedBuffer, DiskSpace, Extents, FileEntry, LogFile, Storage, check_bounds, direct,
    total_bytes,
};

/// The number of submission queue entries of each log thread's ring.
const RING_ENTRIES: u32 = 1_024;
/// From this size on, a write takes so long that a blocking call would not shorten it noticeably.
const LARGE_WRITE_BYTES: usize = 64 << 10;

/// Why io_uring is not available.
#[derive(Debug, thiserror::Error)]
#[error(
    "io_uring is refused ({0}): a seccomp profile may deny it (the default of Docker and of containerd \
     since 1.7 does; use a profile that allows io_uring_setup, io_uring_enter and io_uring_register), \
     or the sysctl kernel.io_uring_disabled is not 0, or, before Linux 5.12, the limit of locked memory \
     is too low (ulimit -l)"
)]
pub struct Refused(#[from] io::Error);

/// Checks whether this process may use io_uring: creates a ring like that of a log thread, because before Linux 5.12
/// the memory of a ring counts against RLIMIT_MEMLOCK, and executes an operation.
///
/// # Errors
/// Returns [`Refused`], which describes how to allow io_uring.
pub fn probe() -> Result<(), Refused> {
    let mut ring = ring_builder().build(RING_ENTRIES)?;
    let operation = io_uring::opcode::Nop::new().build();
    push(&mut ring, &operation)?;
    ring.submit_and_wait(1)?;
    Ok(())
}

#[expect(unsafe_code, reason = "the ring's own interface")]
fn push(
    ring: &mut io_uring::IoUring,
    operation: &io_uring::squeue::Entry,
) -> Result<(), io::Error> {
    // SAFETY: the operation refers to no memory.
    unsafe { ring.submission().push(operation) }.map_err(io::Error::other)
}

/// The options of all rings.
fn ring_builder() -> io_uring::Builder {
    let mut ring = tokio_uring::uring_builder();
    if supports_cooperative_completions() {
        ring.setup_coop_taskrun();
    }
    ring
}

/// True when the kernel supports cooperative task running (Linux 5.19): a thread collects completions when it
/// next enters the kernel, and is not interrupted for each one.
fn supports_cooperative_completions() -> bool {
    tokio_uring::uring_builder().setup_coop_taskrun().build(1).is_ok()
}

/// The runtime of one thread for this backend, with its ring.
pub struct Runtime(tokio_uring::Runtime);

impl Runtime {
    /// Creates a runtime for the calling thread.
    ///
    /// # Errors
    /// The kernel refuses the ring. This is possible after a successful [`probe`], because a limit can allow some
    /// rings and not all.
    pub fn new() -> Result<Runtime, Refused> {
        let mut builder = tokio_uring::builder();
        builder.entries(RING_ENTRIES).uring_builder(&ring_builder());
        Ok(Runtime(tokio_uring::Runtime::new(&builder)?))
    }

    /// Runs `program` to completion on the calling thread.
    pub fn run<F: Future>(self, program: impl FnOnce(UringStorage) -> F) -> F::Output {
        self.0.block_on(program(UringStorage::default()))
    }
}

#[derive(Clone, Debug, Default)]
pub struct UringStorage {
    /// The number of durable writes in progress on this ring.
    durable_writes: Rc<Cell<usize>>,
}

pub struct UringFile {
    file: tokio_uring::fs::File,
    without_dsync: OnceCell<Option<tokio_uring::fs::File>>,
    size_bytes: u64,
    durable_writes: Rc<Cell<usize>>,
}

/// Counts a durable write until it is dropped.
struct DurableWriteGuard(Rc<Cell<usize>>);

impl DurableWriteGuard {
    fn start(count: &Rc<Cell<usize>>) -> DurableWriteGuard {
        count.set(count.get() + 1);
        DurableWriteGuard(Rc::clone(count))
    }
}

impl Drop for DurableWriteGuard {
    fn drop(&mut self) {
        self.0.set(self.0.get() - 1);
    }
}

impl Storage for UringStorage {
    type File = UringFile;

    async fn create_dir_all(&self, path: &Path) -> io::Result<()> {
        blocking::BlockingStorage.create_dir_all(path).await
    }

    async fn list(&self, path: &Path) -> io::Result<Vec<FileEntry>> {
        blocking::BlockingStorage.list(path).await
    }

    async fn open(&self, path: &Path) -> io::Result<UringFile> {
        let path = path.to_owned();
        unblock(move || direct::open(&path)).await.map(|opened| self.file(opened))
    }

    async fn create(
        &self,
        path: &Path,
        size_bytes: u64,
        extents: Extents,
    ) -> io::Result<UringFile> {
        let path = path.to_owned();
        unblock(move || direct::create(&path, size_bytes, extents))
            .await
            .map(|opened| self.file(opened))
    }

    async fn rename(&self, source: &Path, target: &Path) -> io::Result<()> {
        blocking::BlockingStorage.rename(source, target).await
    }

    async fn link(&self, source: &Path, target: &Path) -> io::Result<()> {
        blocking::BlockingStorage.link(source, target).await
    }

    async fn shorten(&self, path: &Path, size_bytes: u64) -> io::Result<()> {
        blocking::BlockingStorage.shorten(path, size_bytes).await
    }

    async fn remove(&self, path: &Path) -> io::Result<()> {
        blocking::BlockingStorage.remove(path).await
    }

    async fn remove_dir(&self, path: &Path) -> io::Result<()> {
        blocking::BlockingStorage.remove_dir(path).await
    }

    async fn sync_dir(&self, path: &Path) -> io::Result<()> {
        blocking::BlockingStorage.sync_dir(path).await
    }

    async fn space(&self, path: &Path) -> Option<DiskSpace> {
        blocking::BlockingStorage.space(path).await
    }
}

impl UringStorage {
    fn file(&self, opened: direct::Opened) -> UringFile {
        UringFile {
            file: tokio_uring::fs::File::from_std(opened.file),
            without_dsync: OnceCell::new(),
            size_bytes: opened.size_bytes,
            durable_writes: Rc::clone(&self.durable_writes),
        }
    }
}

impl UringFile {
    /// Returns a descriptor for a blocking call, which can outlive this file.
    #[expect(unsafe_code, reason = "tokio-uring only offers the raw descriptor")]
    fn duplicate(&self) -> io::Result<File> {
        // SAFETY: `self.file` keeps the descriptor open until this function returns.
        let descriptor = unsafe { BorrowedFd::borrow_raw(self.file.as_raw_fd()) };
        descriptor.try_clone_to_owned().map(File::from)
    }
}

impl LogFile for UringFile {
    fn size_bytes(&self) -> u64 {
        self.size_bytes
    }

    async fn write_at(
        &self,
        buffer: AlignedBuffer,
        position: u64,
    ) -> (io::Result<()>, AlignedBuffer) {
        if let Err(error) = check_bounds(self.size_bytes, position, buffer.len()) {
            return (Err(error), buffer);
        }
        let reopen =
            || direct::reopen_without_dsync(&self.file).map(tokio_uring::fs::File::from_std);
        let file = self.without_dsync.get_or_init(reopen).as_ref().unwrap_or(&self.file);
        // This function also completes short and interrupted writes.
        file.write_all_at(buffer, position).await
    }

    async fn write_durable_at(
        &self,
        buffers: Vec<AlignedBuffer>,
        position: u64,
    ) -> (io::Result<()>, Vec<AlignedBuffer>) {
        let bytes = total_bytes(&buffers);
        if let Err(error) = check_bounds(self.size_bytes, position, bytes) {
            return (Err(error), buffers);
        }
        let is_alone = self.durable_writes.get() == 0;
        let _durable_writes = DurableWriteGuard::start(&self.durable_writes);
        if is_alone
            && bytes < LARGE_WRITE_BYTES
            && let Ok(file) = self.duplicate()
        {
            // The kernel completes an O_DSYNC write of the ring in a work queue, which is sometimes late on an
            // idle machine. A thread that waits in a blocking call is not.
            return blocking::write_all(Arc::new(file), buffers, position).await;
        }
        let (written, buffers) = self.file.writev_at(buffers, position).await;
        match written {
            Ok(count) if count == bytes => (Ok(()), buffers),
            Err(error) if error.kind() != io::ErrorKind::Interrupted => (Err(error), buffers),
            // The write was short or interrupted. `writev_at_all` of tokio-uring 0.5 would panic.
            Ok(_) | Err(_) => match self.duplicate() {
                Ok(file) => blocking::write_all(Arc::new(file), buffers, position).await,
                Err(error) => (Err(error), buffers),
            },
        }
    }

    async fn read_at(
        &self,
        mut buffer: AlignedBuffer,
        position: u64,
    ) -> (io::Result<usize>, AlignedBuffer) {
        let mut filled = 0;
        while filled < buffer.len() {
            let rest = buffer.slice(filled..);
            let (result, rest) = self.file.read_at(rest, position + filled as u64).await;
            buffer = rest.into_inner();
            match result {
                Ok(0) => break,
                Ok(count) => filled += count,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return (Err(error), buffer),
            }
        }
        (Ok(filled), buffer)
    }

    async fn sync(&self) -> io::Result<()> {
        self.file.sync_data().await
    }
}
