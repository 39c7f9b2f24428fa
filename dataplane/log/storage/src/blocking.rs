//! Storage on ordinary blocking calls, which run in the runtime's thread pool. Used with kernels and seccomp
//! profiles that do not allow io_uring.

use std::cell::OnceCell;
use std::fs::File;
use std::io::{self, IoSlice};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::Arc;

use crate::{
    AlignedBuffer, DiskSpace, Extents, FileEntry, LogFile, Storage, check_bounds, direct,
    total_bytes,
};

/// The largest number of concurrent calls of one log thread. Further calls wait.
const THREADS_MAX: usize = 32;

/// Runs `program` to completion on the calling thread, in a runtime for this backend.
///
/// # Panics
/// The operating system has no resources for a runtime.
pub fn start<F: Future>(program: impl FnOnce(BlockingStorage) -> F) -> F::Output {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .max_blocking_threads(THREADS_MAX)
        .build()
        .expect("the system has resources for a runtime");
    let local = tokio::task::LocalSet::new();
    runtime.block_on(local.run_until(program(BlockingStorage)))
}

#[derive(Clone, Copy, Debug)]
pub struct BlockingStorage;

#[derive(Debug)]
pub struct BlockingFile {
    file: Arc<File>,
    without_dsync: OnceCell<Option<Arc<File>>>,
    size_bytes: u64,
}

impl Storage for BlockingStorage {
    type File = BlockingFile;

    async fn create_dir_all(&self, path: &Path) -> io::Result<()> {
        let path = path.to_owned();
        unblock(move || crate::crashsafe::create_dir_all(&path)).await
    }

    async fn list(&self, path: &Path) -> io::Result<Vec<FileEntry>> {
        let path = path.to_owned();
        unblock(move || list(&path)).await
    }

    async fn open(&self, path: &Path) -> io::Result<BlockingFile> {
        let path = path.to_owned();
        unblock(move || direct::open(&path).map(BlockingFile::new)).await
    }

    async fn open_for_reading(&self, path: &Path) -> io::Result<BlockingFile> {
        let path = path.to_owned();
        unblock(move || direct::open_for_reading(&path).map(BlockingFile::new)).await
    }

    async fn create(
        &self,
        path: &Path,
        size_bytes: u64,
        extents: Extents,
    ) -> io::Result<BlockingFile> {
        let path = path.to_owned();
        unblock(move || direct::create(&path, size_bytes, extents).map(BlockingFile::new)).await
    }

    async fn rename(&self, source: &Path, target: &Path) -> io::Result<()> {
        let (source, target) = (source.to_owned(), target.to_owned());
        unblock(move || std::fs::rename(source, target)).await
    }

    async fn link(&self, source: &Path, target: &Path) -> io::Result<()> {
        let (source, target) = (source.to_owned(), target.to_owned());
        unblock(move || std::fs::hard_link(source, target)).await
    }

    async fn shorten(&self, path: &Path, size_bytes: u64) -> io::Result<()> {
        let path = path.to_owned();
        unblock(move || {
            let file = File::options().write(true).open(path)?;
            file.set_len(size_bytes.min(file.metadata()?.len()))
        })
        .await
    }

    async fn remove(&self, path: &Path) -> io::Result<()> {
        let path = path.to_owned();
        unblock(move || std::fs::remove_file(path)).await
    }

    async fn remove_dir(&self, path: &Path) -> io::Result<()> {
        let path = path.to_owned();
        unblock(move || std::fs::remove_dir(path)).await
    }

    async fn sync_dir(&self, path: &Path) -> io::Result<()> {
        let path = path.to_owned();
        unblock(move || crate::crashsafe::sync_dir(&path)).await
    }

    async fn space(&self, path: &Path) -> Option<DiskSpace> {
        let path = path.to_owned();
        let status = unblock(move || rustix::fs::statvfs(path)).await.ok()?;
        let [total_bytes, free_bytes] =
            [status.f_blocks, status.f_bavail].map(|blocks| blocks.saturating_mul(status.f_frsize));
        (total_bytes != 0).then_some(DiskSpace { total_bytes, free_bytes })
    }
}

impl BlockingFile {
    fn new(opened: direct::Opened) -> BlockingFile {
        let direct::Opened { file, size_bytes } = opened;
        BlockingFile { file: Arc::new(file), without_dsync: OnceCell::new(), size_bytes }
    }
}

/// Writes all `buffers` on a thread of the pool.
pub(crate) async fn write_all(
    file: Arc<File>,
    buffers: Vec<AlignedBuffer>,
    position: u64,
) -> (io::Result<()>, Vec<AlignedBuffer>) {
    unblock(move || (write_vectored(&file, &buffers, position), buffers)).await
}

fn write_vectored(file: &File, buffers: &[AlignedBuffer], mut position: u64) -> io::Result<()> {
    let mut slices: Vec<IoSlice<'_>> = buffers.iter().map(|buffer| IoSlice::new(buffer)).collect();
    let mut rest = &mut slices[..];
    while !rest.is_empty() {
        let count = rustix::io::retry_on_intr(|| rustix::io::pwritev(file, rest, position))?;
        if count == 0 {
            return Err(io::ErrorKind::WriteZero.into());
        }
        IoSlice::advance_slices(&mut rest, count);
        position += count as u64;
    }
    Ok(())
}

impl LogFile for BlockingFile {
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
        let reopen = || direct::reopen_without_dsync(&*self.file).map(Arc::new);
        let file = self.without_dsync.get_or_init(reopen).as_ref().unwrap_or(&self.file);
        let file = Arc::clone(file);
        unblock(move || (file.write_all_at(&buffer, position), buffer)).await
    }

    async fn write_durable_at(
        &self,
        buffers: Vec<AlignedBuffer>,
        position: u64,
    ) -> (io::Result<()>, Vec<AlignedBuffer>) {
        if let Err(error) = check_bounds(self.size_bytes, position, total_bytes(&buffers)) {
            return (Err(error), buffers);
        }
        write_all(Arc::clone(&self.file), buffers, position).await
    }

    async fn read_at(
        &self,
        mut buffer: AlignedBuffer,
        position: u64,
    ) -> (io::Result<usize>, AlignedBuffer) {
        let file = Arc::clone(&self.file);
        unblock(move || (read_full(&file, &mut buffer, position), buffer)).await
    }

    async fn sync(&self) -> io::Result<()> {
        let file = Arc::clone(&self.file);
        unblock(move || file.sync_data()).await
    }
}

fn read_full(file: &File, buffer: &mut [u8], position: u64) -> io::Result<usize> {
    let mut filled = 0;
    while filled < buffer.len() {
        match file.read_at(&mut buffer[filled..], position + filled as u64) {
            Ok(0) => break,
            Ok(count) => filled += count,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(filled)
}

pub(crate) fn list(path: &Path) -> io::Result<Vec<FileEntry>> {
    let mut entries = Vec::new();
    for entry in std::fs::read_dir(path)? {
        let entry = entry?;
        let metadata = entry.metadata()?;
        // Names that are not UTF-8 do not belong to Leat.
        if let (true, Ok(name)) = (metadata.is_file(), entry.file_name().into_string()) {
            entries.push(FileEntry { name, size_bytes: metadata.len() });
        }
    }
    entries.sort_unstable();
    Ok(entries)
}

/// Runs a blocking call in the runtime's thread pool.
pub(crate) async fn unblock<T: Send + 'static>(call: impl FnOnce() -> T + Send + 'static) -> T {
    match tokio::task::spawn_blocking(call).await {
        Ok(value) => value,
        Err(failure) => match failure.try_into_panic() {
            Ok(panic) => std::panic::resume_unwind(panic),
            // The runtime is shutting down, and is about to drop this task.
            Err(_) => std::future::pending().await,
        },
    }
}
