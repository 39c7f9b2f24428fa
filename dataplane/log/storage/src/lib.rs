//! Access to the files of a log. There are three implementations: on io_uring ([`uring`]), on blocking calls in
//! threads ([`blocking`]), and a simulated disk in memory with faults ([`sim`]). All of them pass the same
//! conformance tests.
//!
//! An operation takes its buffer by value and returns it with the result, because the kernel may use the buffer
//! until the operation completes, even if the caller no longer waits. Writes never extend a file. Positions,
//! lengths and addresses are multiples of [`BLOCK_BYTES`], so that files can be opened with O_DIRECT.
//!
//! This crate contains all `unsafe` code of the project, and is the only one that uses tokio-uring. Small files
//! that are rarely written use [`crashsafe`] instead.

use std::fmt;
use std::io;
use std::path::Path;
use std::str::FromStr;

pub mod blocking;
mod buffer;
pub mod crashsafe;
mod direct;
pub mod priority;
pub mod sim;
pub mod uring;

pub use buffer::AlignedBuffer;

/// True if the process or the system has reached its limit of open files.
#[must_use]
pub fn lacks_open_files(error: &io::Error) -> bool {
    use rustix::io::Errno;
    matches!(Errno::from_io_error(error), Some(Errno::MFILE | Errno::NFILE))
}

/// Positions, lengths and addresses of all transfers are multiples of this. Disks with larger blocks are written
/// through the page cache.
pub const BLOCK_BYTES: usize = 4096;

/// The largest number of buffers in one write: `IOV_MAX` of Linux.
pub const BUFFERS_MAX: usize = 1_024;

/// The size of the writes that fill a new file with zeros.
const FILL_BYTES: usize = 1 << 20;

/// The implementation for real files. `Display` returns its name in flags and metrics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Backend {
    Uring,
    Blocking,
}

impl fmt::Display for Backend {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Backend::Uring => "uring",
            Backend::Blocking => "blocking",
        })
    }
}

#[derive(Debug, thiserror::Error)]
#[error("backend {0:?}, want \"uring\" or \"blocking\"")]
pub struct UnknownBackend(String);

impl FromStr for Backend {
    type Err = UnknownBackend;

    fn from_str(name: &str) -> Result<Backend, UnknownBackend> {
        match name {
            "uring" => Ok(Backend::Uring),
            "blocking" => Ok(Backend::Blocking),
            other => Err(UnknownBackend(other.to_owned())),
        }
    }
}

/// The extents of a new file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Extents {
    /// The file is filled with zeros. Later writes change no metadata, which is fastest for small ones, but the disk
    /// writes each byte twice.
    Written,
    /// The blocks are only allocated. The first durable write to a block also changes the metadata of the file system,
    /// which is a small part of the time for large writes.
    Unwritten,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct FileEntry {
    /// The name without the directory.
    pub name: String,
    pub size_bytes: u64,
}

/// The size of a file system, and the part that an unprivileged process can still use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DiskSpace {
    pub total_bytes: u64,
    pub free_bytes: u64,
}

/// Access to directories and their files. Clones are cheap, and the futures are not `Send`.
#[expect(async_fn_in_trait, reason = "the futures stay on the log's thread")]
pub trait Storage: Clone + 'static {
    type File: LogFile;

    /// Creates the directory and its missing parents, durably. Succeeds when the directory exists.
    ///
    /// # Errors
    /// As the operating system's.
    async fn create_dir_all(&self, path: &Path) -> io::Result<()>;

    /// Returns the regular files in `path`, sorted by name.
    ///
    /// # Errors
    /// `NotFound` when the directory does not exist.
    async fn list(&self, path: &Path) -> io::Result<Vec<FileEntry>>;

    /// Opens an existing file for reading and writing.
    ///
    /// # Errors
    /// As the operating system's.
    async fn open(&self, path: &Path) -> io::Result<Self::File>;

    /// Like [`open`](Self::open), for a caller that never writes. With blocking calls, the file may be read-only.
    ///
    /// # Errors
    /// As the operating system's.
    async fn open_for_reading(&self, path: &Path) -> io::Result<Self::File> {
        self.open(path).await
    }

    /// Creates a file of `size_bytes`, which is a multiple of [`BLOCK_BYTES`]. It reads as zeros, and its blocks are
    /// allocated, so that most file systems can write them without further space. The file's name is durable only
    /// after [`sync_dir`](Self::sync_dir).
    ///
    /// # Errors
    /// `AlreadyExists` and `StorageFull`, among others. No file is left.
    async fn create(
        &self,
        path: &Path,
        size_bytes: u64,
        extents: Extents,
    ) -> io::Result<Self::File>;

    /// Renames a file, atomically if it stays in its directory. An existing file with the new name is replaced.
    ///
    /// # Errors
    /// As the operating system's.
    async fn rename(&self, source: &Path, target: &Path) -> io::Result<()>;

    /// Gives a file a second name in its directory.
    ///
    /// # Errors
    /// `AlreadyExists`, among others. Some file systems have no hard links.
    async fn link(&self, source: &Path, target: &Path) -> io::Result<()>;

    /// Frees the blocks of a file from `size_bytes` on. Open handles keep their size, and must not write there.
    ///
    /// # Errors
    /// As the operating system's.
    async fn shorten(&self, path: &Path, size_bytes: u64) -> io::Result<()>;

    /// Removes a file's name. Open handles can still access the file.
    ///
    /// # Errors
    /// As the operating system's.
    async fn remove(&self, path: &Path) -> io::Result<()>;

    /// Removes an empty directory.
    ///
    /// # Errors
    /// As the operating system's.
    async fn remove_dir(&self, path: &Path) -> io::Result<()>;

    /// Makes all changes of names in the directory durable.
    ///
    /// # Errors
    /// As the operating system's. It is unknown which changes are durable.
    async fn sync_dir(&self, path: &Path) -> io::Result<()>;

    /// Returns the space of the file system with `path`, or `None` if the file system does not report it.
    async fn space(&self, path: &Path) -> Option<DiskSpace>;
}

/// An open file. Dropping it closes it.
#[expect(async_fn_in_trait, reason = "the futures stay on the log's thread")]
pub trait LogFile: 'static {
    fn size_bytes(&self) -> u64;

    /// Writes all of `buffer` at `position`. After an error, an unknown part of it may be written.
    ///
    /// # Errors
    /// `InvalidInput` if the write would extend the file; then no bytes were written. All others are the
    /// operating system's. File systems that never overwrite blocks in place (btrfs, ZFS) can return `StorageFull`.
    async fn write_at(
        &self,
        buffer: AlignedBuffer,
        position: u64,
    ) -> (io::Result<()>, AlignedBuffer);

    /// Writes up to [`BUFFERS_MAX`] buffers one after the other from `position` on, and returns when these bytes are
    /// durable. This is one operation instead of [`write_at`](Self::write_at) for each and [`sync`](Self::sync). The
    /// guarantee covers at least this write, as POSIX defines it for O_DSYNC.
    ///
    /// # Errors
    /// As for these two functions. The caller must not retry, because an unknown part is written and may not be
    /// durable.
    async fn write_durable_at(
        &self,
        buffers: Vec<AlignedBuffer>,
        position: u64,
    ) -> (io::Result<()>, Vec<AlignedBuffer>);

    /// Fills `buffer` from `position`. Returns the number of bytes that were read, which is smaller only at the
    /// end of the file.
    ///
    /// # Errors
    /// As the operating system's.
    async fn read_at(
        &self,
        buffer: AlignedBuffer,
        position: u64,
    ) -> (io::Result<usize>, AlignedBuffer);

    /// Makes all writes durable that were completed before the call.
    ///
    /// # Errors
    /// As the operating system's. The caller must not retry, because earlier writes may be lost although a later
    /// sync succeeds.
    async fn sync(&self) -> io::Result<()>;
}

fn total_bytes(buffers: &[AlignedBuffer]) -> usize {
    buffers.iter().map(|buffer| buffer.len()).sum()
}

/// Returns an error for a write that would extend the file.
fn check_bounds(size_bytes: u64, position: u64, length: usize) -> io::Result<()> {
    let fits = position.checked_add(length as u64).is_some_and(|end| end <= size_bytes);
    if fits {
        return Ok(());
    }
    let message = format!("write of {length} bytes at {position} in a file of {size_bytes}");
    Err(io::Error::new(io::ErrorKind::InvalidInput, message))
}
