//! Opens files so that they bypass the page cache, if the file system supports it for transfers of
//! [`BLOCK_BYTES`].

use std::fs::File;
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use rustix::fs::{AtFlags, FallocateFlags, Mode, OFlags, Statx, StatxFlags};
use rustix::io::Errno;

use crate::{BLOCK_BYTES, Extents, FILL_BYTES};

/// rustix's own `DSYNC` has the value of O_SYNC, with which each write also waits for the file's modification time.
const O_DSYNC: OFlags = OFlags::from_bits_retain(libc::O_DSYNC.cast_unsigned());

pub(crate) struct Opened {
    /// Opened with O_DSYNC. A write returns when it is durable, and needs one operation instead of a write and
    /// an fdatasync.
    pub(crate) file: File,
    pub(crate) size_bytes: u64,
}

impl Opened {
    fn new(file: File) -> io::Result<Opened> {
        let size_bytes = file.metadata()?.len();
        Ok(Opened { file, size_bytes })
    }
}

/// Opens an existing file with O_DIRECT. If the file system does not support that, as on a disk with blocks above
/// [`BLOCK_BYTES`], uses the page cache and logs a warning once.
pub(crate) fn open(path: &Path) -> io::Result<Opened> {
    Opened::new(open_with(path, OFlags::RDWR | O_DSYNC)?)
}

pub(crate) fn open_for_reading(path: &Path) -> io::Result<Opened> {
    Opened::new(open_with(path, OFlags::RDONLY)?)
}

/// Opens a file again without O_DSYNC, for several writes that share one flush. Commits do not need that, so a log keeps
/// only one descriptor. After `None`, as at the limit of open files, the caller makes each write durable.
pub(crate) fn reopen_without_dsync(file: &impl AsRawFd) -> Option<File> {
    // The file's own name may have changed.
    let path = format!("/proc/self/fd/{}", file.as_raw_fd());
    open_with(Path::new(&path), OFlags::RDWR).ok()
}

/// Creates a file that reads as `size_bytes` of zeros, and syncs it. After an error no file is left.
pub(crate) fn create(path: &Path, size_bytes: u64, extents: Extents) -> io::Result<Opened> {
    let file = open_with(path, OFlags::RDWR | OFlags::CREATE | OFlags::EXCL)?;
    match allocate(&file, size_bytes, extents).and_then(|()| open(path)) {
        Ok(opened) => Ok(opened),
        Err(error) => {
            // Return the first error, which is more useful than an error of the clean-up.
            let _ = std::fs::remove_file(path);
            Err(error)
        }
    }
}

fn open_with(path: &Path, flags: OFlags) -> io::Result<File> {
    match open_as(path, flags | OFlags::DIRECT) {
        Ok(file) if accepts_blocks(&file) => Ok(File::from(file)),
        Ok(_) | Err(Errno::INVAL) => {
            warn_once(path);
            // The first call may have created the file.
            Ok(File::from(open_as(path, flags.difference(OFlags::EXCL))?))
        }
        Err(error) => Err(error.into()),
    }
}

fn open_as(path: &Path, flags: OFlags) -> rustix::io::Result<OwnedFd> {
    rustix::fs::open(path, flags | OFlags::CLOEXEC, Mode::RUSR | Mode::WUSR)
}

fn warn_once(path: &Path) {
    static WARNED: AtomicBool = AtomicBool::new(false);
    if !WARNED.swap(true, Ordering::Relaxed) {
        tracing::warn!(
            path = %path.display(),
            "the disk does not support O_DIRECT for blocks of 4 KiB, writing logs through the page cache: \
             durable but slower"
        );
    }
}

/// True if the disk accepts direct transfers of [`BLOCK_BYTES`], or if the kernel or the file system does not report
/// the alignment (before Linux 6.1).
fn accepts_blocks(file: &OwnedFd) -> bool {
    let status = rustix::fs::statx(file, "", AtFlags::EMPTY_PATH, StatxFlags::DIOALIGN);
    status.as_ref().ok().and_then(direct_alignment).is_none_or(is_met_by_blocks)
}

/// Returns the alignment that O_DIRECT requires, in bytes; 0 if the file does not support O_DIRECT.
fn direct_alignment(status: &Statx) -> Option<u32> {
    let is_reported = StatxFlags::from_bits_retain(status.stx_mask).contains(StatxFlags::DIOALIGN);
    is_reported.then(|| status.stx_dio_offset_align.max(status.stx_dio_mem_align))
}

fn is_met_by_blocks(alignment: u32) -> bool {
    // No number but 0 is a multiple of 0.
    BLOCK_BYTES.is_multiple_of(alignment as usize)
}

/// `FALLOC_FL_WRITE_ZEROES` of Linux 6.17: the disk itself writes the zeros, which costs no transfer.
const WRITE_ZEROES: FallocateFlags = FallocateFlags::from_bits_retain(0x80);

/// Allocates the blocks, and fills them with zeros where `extents` requires it or the disk can do it alone.
fn allocate(file: &File, size_bytes: u64, extents: Extents) -> io::Result<()> {
    if rustix::fs::fallocate(file, WRITE_ZEROES, 0, size_bytes).is_ok() {
        return file.sync_all();
    }
    match (rustix::fs::fallocate(file, FallocateFlags::empty(), 0, size_bytes), extents) {
        (Ok(()), Extents::Unwritten) => {}
        // Without fallocate, writing detects a full disk.
        (Ok(()) | Err(Errno::OPNOTSUPP | Errno::NOSYS), _) => fill(file, size_bytes)?,
        (Err(error), _) => return Err(error.into()),
    }
    file.sync_all()
}

fn fill(file: &File, size_bytes: u64) -> io::Result<()> {
    use std::os::unix::fs::FileExt;

    let zeros = crate::AlignedBuffer::zeroed(FILL_BYTES);
    let mut position = 0;
    while position < size_bytes {
        let length = (size_bytes - position).min(FILL_BYTES as u64);
        let length = usize::try_from(length).expect("at most one fill");
        file.write_all_at(&zeros[..length], position)?;
        position += length as u64;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::FileExt;

    use super::*;

    #[test]
    fn direct_writes_need_an_alignment_of_at_most_one_block() {
        for (alignment, want) in [(0, false), (512, true), (4_096, true), (16_384, false)] {
            assert_eq!(is_met_by_blocks(alignment), want, "{alignment}");
        }
    }

    #[test]
    fn files_bypass_the_page_cache_where_the_disk_accepts_blocks() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("file");
        let opened = create(&path, BLOCK_BYTES as u64, Extents::Written).unwrap();
        let block = crate::AlignedBuffer::zeroed(BLOCK_BYTES);
        let direct = open_as(&path, OFlags::RDWR | OFlags::DIRECT).map(File::from);
        let is_possible = direct.is_ok_and(|file| file.write_all_at(&block, 0).is_ok());
        let reopened = reopen_without_dsync(&opened.file).unwrap();
        for (file, sync) in [(&opened.file, O_DSYNC), (&reopened, OFlags::empty())] {
            let flags = rustix::fs::fcntl_getfl(file).unwrap();
            assert_eq!(flags & OFlags::SYNC, sync);
            assert_eq!(flags.contains(OFlags::DIRECT), is_possible);
            file.write_all_at(&block, 0).unwrap();
        }
    }
}
