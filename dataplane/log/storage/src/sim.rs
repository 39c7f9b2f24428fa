//! A simulated disk in memory, with the faults of real disks. A seed determines all faults.
//!
//! A file has durable bytes, and writes that no successful sync has covered yet. At a crash, each 512-byte
//! sector of these writes may reach the disk or be lost. The same applies to each change of names that no
//! directory sync has covered. The simulation uses no random numbers except those from the seed, and tokio's clock
//! only for latency.

use std::cell::{RefCell, RefMut};
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::Duration;

use tokio::time::Instant;

use crate::{AlignedBuffer, DiskSpace, Extents, FileEntry, LogFile, Storage, check_bounds};
pub use random::Random;

mod random;

/// The size that a disk writes atomically.
const SECTOR_BYTES: usize = 512;

/// The simulated disk. Clones refer to the same disk.
#[derive(Clone)]
pub struct Sim {
    disk: Rc<RefCell<Disk>>,
}

/// A handle to the disk for a log. After a crash, all operations of earlier handles fail.
#[derive(Clone)]
pub struct SimStorage {
    disk: Rc<RefCell<Disk>>,
    life: u64,
}

pub struct SimFile {
    disk: Rc<RefCell<Disk>>,
    life: u64,
    inode: usize,
    size_bytes: u64,
}

/// The faults while the disk is running. By default there are none.
#[derive(Clone, Copy, Debug, Default)]
pub struct Faults {
    /// The number of failing syncs per 1,000. The sectors that a failing sync should have made durable may be
    /// lost, and later syncs do not restore them.
    pub sync_errors_per_mille: u32,
    /// The number of failing reads per 1,000.
    pub read_errors_per_mille: u32,
    /// The number of writes per 1,000 that write only a part and return an error.
    pub write_errors_per_mille: u32,
    /// The number of renames and removals per 1,000 that fail without an effect.
    pub name_errors_per_mille: u32,
    /// Each write needs free space, also into an existing file, as on btrfs and ZFS. Without space, it writes only a
    /// part and returns `StorageFull`.
    pub writes_need_space: bool,
    /// Syncs succeed without an effect, as with a faulty disk or a program that does not sync. With this fault,
    /// tests must fail.
    pub syncs_do_nothing: bool,
    /// Each operation takes a random time up to `latency_max`, but at least `latency_min`.
    pub latency_min: Duration,
    pub latency_max: Duration,
}

#[derive(Clone)]
struct Disk {
    random: Random,
    faults: Faults,
    inodes: Vec<Inode>,
    directories: BTreeMap<PathBuf, Directory>,
    space_bytes: u64,
    operations: u64,
    crash_at: Option<u64>,
    stalled_until: Option<Instant>,
    life: u64,
}

#[derive(Clone, Default)]
struct Inode {
    durable: Vec<u8>,
    /// The durable bytes with all writes applied. Readers get these bytes.
    visible: Vec<u8>,
    /// The writes that no sync has covered, the oldest first.
    pending: Vec<(usize, Vec<u8>)>,
    names: u32,
}

#[derive(Clone, Default)]
struct Directory {
    durable: BTreeMap<String, usize>,
    visible: BTreeMap<String, usize>,
    /// The changes that no directory sync has covered, the oldest first.
    pending: Vec<NameChange>,
}

#[derive(Clone)]
enum NameChange {
    Set(String, usize),
    Remove(String),
    Rename(String, String, usize),
}

impl Sim {
    /// Creates an empty disk. `seed` determines its faults.
    #[must_use]
    pub fn new(seed: u64) -> Sim {
        let disk = Disk {
            random: Random::new(seed),
            faults: Faults::default(),
            inodes: Vec::new(),
            directories: BTreeMap::new(),
            space_bytes: u64::MAX,
            operations: 0,
            crash_at: None,
            stalled_until: None,
            life: 0,
        };
        Sim { disk: Rc::new(RefCell::new(disk)) }
    }

    /// Returns a handle that is valid until the next crash.
    #[must_use]
    pub fn storage(&self) -> SimStorage {
        SimStorage { disk: Rc::clone(&self.disk), life: self.disk.borrow().life }
    }

    /// Replaces the faults for later operations.
    pub fn set_faults(&self, faults: Faults) {
        self.disk.borrow_mut().faults = faults;
    }

    /// Returns another disk with the same content, like a snapshot of a volume. Changes that are not durable are
    /// decided as after a power failure.
    #[must_use]
    pub fn snapshot(&self) -> Sim {
        let mut disk = self.disk.borrow().clone();
        disk.restart();
        Sim { disk: Rc::new(RefCell::new(disk)) }
    }

    /// Delays all operations that begin from now on, until `duration` has passed.
    pub fn stall(&self, duration: Duration) {
        self.disk.borrow_mut().stalled_until = Some(Instant::now() + duration);
    }

    /// The total size of all files.
    #[must_use]
    pub fn used_bytes(&self) -> u64 {
        self.disk.borrow().used_bytes()
    }

    /// Limits the total size of all files.
    pub fn set_space(&self, space_bytes: u64) {
        self.disk.borrow_mut().space_bytes = space_bytes;
    }

    /// The number of operations so far. Each one can be the point of a crash.
    #[must_use]
    pub fn operations(&self) -> u64 {
        self.disk.borrow().operations
    }

    /// Makes the power fail during operation number `operation`, counted from 0.
    pub fn crash_at(&self, operation: u64) {
        self.disk.borrow_mut().crash_at = Some(operation);
    }

    /// True when the power has failed since the last [`restart`](Self::restart).
    #[must_use]
    pub fn is_crashed(&self) -> bool {
        let disk = self.disk.borrow();
        disk.crash_at.is_some_and(|at| at < disk.operations)
    }

    /// Restores the power, after a power failure if there was none. The seed determines which changes that were
    /// not durable are lost. Earlier handles become invalid.
    pub fn restart(&self) {
        self.disk.borrow_mut().restart();
    }

    /// Damages one bit of a file, durably.
    ///
    /// # Panics
    /// The file has no such byte.
    pub fn flip_bit(&self, path: &Path, position: usize) {
        let mut disk = self.disk.borrow_mut();
        let inode = disk.find(path).expect("a test damages a file that is there");
        let inode = &mut disk.inodes[inode];
        inode.durable[position] ^= 1;
        inode.visible[position] ^= 1;
    }

    /// Returns the content of all files in a directory, as a backup would see it.
    #[must_use]
    pub fn files(&self, directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
        let disk = self.disk.borrow();
        let names = disk.directories.get(directory).into_iter().flat_map(|it| &it.visible);
        names.map(|(name, at)| (directory.join(name), disk.inodes[*at].visible.clone())).collect()
    }

    /// Puts a new file with this content at `path`, durably.
    ///
    /// # Panics
    /// The directory does not exist.
    pub fn replace(&self, path: &Path, content: &[u8]) {
        let mut disk = self.disk.borrow_mut();
        let inode = disk.add_inode(content.to_vec());
        let (directory, name) = disk.directory_of(path).expect("a test uses its own directory");
        directory.visible.insert(name.clone(), inode);
        directory.durable.insert(name, inode);
    }

    /// Removes a file, durably.
    pub fn lose(&self, path: &Path) {
        let mut disk = self.disk.borrow_mut();
        if let Ok((directory, name)) = disk.directory_of(path) {
            directory.visible.remove(&name);
            directory.durable.remove(&name);
        }
    }
}

impl Storage for SimStorage {
    type File = SimFile;

    async fn create_dir_all(&self, path: &Path) -> io::Result<()> {
        let mut disk = self.operation().await?;
        for ancestor in path.ancestors() {
            disk.directories.entry(ancestor.to_owned()).or_default();
        }
        Ok(())
    }

    async fn list(&self, path: &Path) -> io::Result<Vec<FileEntry>> {
        let disk = self.operation().await?;
        let directory = disk.directories.get(path).ok_or(io::ErrorKind::NotFound)?;
        let entry = |(name, inode): (&String, &usize)| FileEntry {
            name: name.clone(),
            size_bytes: disk.inodes[*inode].visible.len() as u64,
        };
        Ok(directory.visible.iter().map(entry).collect())
    }

    async fn open(&self, path: &Path) -> io::Result<SimFile> {
        let disk = self.operation().await?;
        let inode = disk.find(path).ok_or(io::ErrorKind::NotFound)?;
        Ok(self.file(&disk, inode))
    }

    async fn create(&self, path: &Path, size_bytes: u64, _: Extents) -> io::Result<SimFile> {
        let mut disk = self.operation().await?;
        if disk.find(path).is_some() {
            return Err(io::ErrorKind::AlreadyExists.into());
        }
        if !disk.has_space(size_bytes) {
            return Err(io::ErrorKind::StorageFull.into());
        }
        let length = usize::try_from(size_bytes).expect("a test's file fits memory");
        let inode = disk.add_inode(vec![0; length]);
        let (directory, name) = disk.directory_of(path)?;
        directory.change(NameChange::Set(name, inode));
        Ok(self.file(&disk, inode))
    }

    async fn rename(&self, source: &Path, target: &Path) -> io::Result<()> {
        let mut disk = self.operation().await?;
        disk.fail_name_change()?;
        let inode = disk.find(source).ok_or(io::ErrorKind::NotFound)?;
        let replaced = disk.find(target);
        let (directory, target_name) = disk.directory_of(target)?;
        let is_moved = source.parent() != target.parent();
        if is_moved {
            directory.change(NameChange::Set(target_name.clone(), inode));
        }
        let (directory, source_name) = disk.directory_of(source)?;
        directory.change(match is_moved {
            true => NameChange::Remove(source_name),
            false => NameChange::Rename(source_name, target_name, inode),
        });
        if let Some(replaced) = replaced {
            disk.inodes[replaced].names -= 1;
        }
        Ok(())
    }

    async fn link(&self, source: &Path, target: &Path) -> io::Result<()> {
        let mut disk = self.operation().await?;
        disk.fail_name_change()?;
        let inode = disk.find(source).ok_or(io::ErrorKind::NotFound)?;
        if disk.find(target).is_some() {
            return Err(io::ErrorKind::AlreadyExists.into());
        }
        let (directory, name) = disk.directory_of(target)?;
        directory.change(NameChange::Set(name, inode));
        disk.inodes[inode].names += 1;
        Ok(())
    }

    async fn shorten(&self, path: &Path, size_bytes: u64) -> io::Result<()> {
        let mut disk = self.operation().await?;
        let inode = disk.find(path).ok_or(io::ErrorKind::NotFound)?;
        let Inode { durable, visible, pending, .. } = &mut disk.inodes[inode];
        let length = usize::try_from(size_bytes).expect("a test's file fits memory");
        durable.truncate(length);
        visible.truncate(length);
        pending.retain(|(position, bytes)| position + bytes.len() <= length);
        Ok(())
    }

    async fn remove(&self, path: &Path) -> io::Result<()> {
        let mut disk = self.operation().await?;
        disk.fail_name_change()?;
        let inode = disk.find(path).ok_or(io::ErrorKind::NotFound)?;
        let (directory, name) = disk.directory_of(path)?;
        directory.change(NameChange::Remove(name));
        disk.inodes[inode].names -= 1;
        Ok(())
    }

    async fn remove_dir(&self, path: &Path) -> io::Result<()> {
        let mut disk = self.operation().await?;
        let directory = disk.directories.get(path).ok_or(io::ErrorKind::NotFound)?;
        if !directory.visible.is_empty() {
            return Err(io::ErrorKind::DirectoryNotEmpty.into());
        }
        disk.directories.remove(path);
        Ok(())
    }

    async fn sync_dir(&self, path: &Path) -> io::Result<()> {
        let mut disk = self.operation().await?;
        if disk.faults.syncs_do_nothing {
            return Ok(());
        }
        let directory = disk.directories.get_mut(path).ok_or(io::ErrorKind::NotFound)?;
        directory.durable = directory.visible.clone();
        directory.pending.clear();
        Ok(())
    }

    async fn space(&self, _: &Path) -> Option<DiskSpace> {
        let disk = self.disk.borrow();
        let total_bytes = Some(disk.space_bytes).filter(|bytes| *bytes != u64::MAX)?;
        Some(DiskSpace { total_bytes, free_bytes: total_bytes.saturating_sub(disk.used_bytes()) })
    }
}

impl LogFile for SimFile {
    fn size_bytes(&self) -> u64 {
        self.size_bytes
    }

    async fn write_at(
        &self,
        buffer: AlignedBuffer,
        position: u64,
    ) -> (io::Result<()>, AlignedBuffer) {
        (self.write(&buffer, position).await, buffer)
    }

    async fn write_durable_at(
        &self,
        buffers: Vec<AlignedBuffer>,
        position: u64,
    ) -> (io::Result<()>, Vec<AlignedBuffer>) {
        let parts: Vec<&[u8]> = buffers.iter().map(AsRef::as_ref).collect();
        match self.write(&parts.concat(), position).await {
            Ok(()) => (self.sync().await, buffers),
            failed => (failed, buffers),
        }
    }

    async fn read_at(
        &self,
        mut buffer: AlignedBuffer,
        position: u64,
    ) -> (io::Result<usize>, AlignedBuffer) {
        (self.read(&mut buffer, position).await, buffer)
    }

    async fn sync(&self) -> io::Result<()> {
        let mut disk = operation(&self.disk, self.life).await?;
        if disk.faults.syncs_do_nothing {
            return Ok(());
        }
        let per_mille = disk.faults.sync_errors_per_mille;
        let fails = disk.random.per_mille(per_mille);
        let Disk { random, inodes, .. } = &mut *disk;
        let inode = &mut inodes[self.inode];
        if fails {
            inode.apply_pending(random);
            return Err(io::Error::other("simulated: sync failed"));
        }
        inode.durable.copy_from_slice(&inode.visible);
        inode.pending.clear();
        Ok(())
    }
}

impl SimFile {
    async fn write(&self, bytes: &[u8], position: u64) -> io::Result<()> {
        let mut disk = operation(&self.disk, self.life).await.inspect_err(|_| {
            // The power failed during this write, so a part of it may have reached the disk.
            let mut disk = self.disk.borrow_mut();
            if disk.life == self.life
                && check_bounds(self.size_bytes, position, bytes.len()).is_ok()
            {
                disk.inodes[self.inode].write(bytes, position);
            }
        })?;
        check_bounds(self.size_bytes, position, bytes.len())?;
        let is_full = disk.faults.writes_need_space && !disk.has_space(bytes.len() as u64);
        let per_mille = disk.faults.write_errors_per_mille;
        if disk.random.per_mille(per_mille) || is_full {
            let sectors = bytes.len() / SECTOR_BYTES;
            let written = disk.random.below(sectors as u64 + 1);
            let written = usize::try_from(written).expect("below a usize") * SECTOR_BYTES;
            disk.inodes[self.inode].write(&bytes[..written], position);
            return Err(match is_full {
                true => io::ErrorKind::StorageFull.into(),
                false => io::Error::other("simulated: write failed"),
            });
        }
        disk.inodes[self.inode].write(bytes, position);
        Ok(())
    }

    async fn read(&self, buffer: &mut [u8], position: u64) -> io::Result<usize> {
        let mut disk = operation(&self.disk, self.life).await?;
        let per_mille = disk.faults.read_errors_per_mille;
        if disk.random.per_mille(per_mille) {
            return Err(io::Error::other("simulated: read failed"));
        }
        let content = &disk.inodes[self.inode].visible;
        let position = usize::try_from(position).expect("a test's file fits memory");
        let content = content.get(position..).unwrap_or_default();
        let count = content.len().min(buffer.len());
        buffer[..count].copy_from_slice(&content[..count]);
        Ok(count)
    }
}

impl SimStorage {
    async fn operation(&self) -> io::Result<RefMut<'_, Disk>> {
        operation(&self.disk, self.life).await
    }

    fn file(&self, disk: &Disk, inode: usize) -> SimFile {
        SimFile {
            disk: Rc::clone(&self.disk),
            life: self.life,
            inode,
            size_bytes: disk.inodes[inode].visible.len() as u64,
        }
    }
}

/// Starts an operation: lets other tasks run, counts the operation, and fails if the power has failed.
async fn operation(disk: &Rc<RefCell<Disk>>, life: u64) -> io::Result<RefMut<'_, Disk>> {
    let delay = disk.borrow_mut().delay();
    match delay.is_zero() {
        true => tokio::task::yield_now().await,
        false => tokio::time::sleep(delay).await,
    }
    let mut disk = disk.borrow_mut();
    if disk.life != life {
        return Err(io::Error::other("simulated: handle from before the crash"));
    }
    disk.operations += 1;
    if disk.crash_at.is_some_and(|at| at < disk.operations) {
        return Err(io::Error::other("simulated: power failure"));
    }
    Ok(disk)
}

impl Disk {
    fn add_inode(&mut self, content: Vec<u8>) -> usize {
        let durable = content.clone();
        self.inodes.push(Inode { durable, visible: content, pending: vec![], names: 1 });
        self.inodes.len() - 1
    }

    fn used_bytes(&self) -> u64 {
        self.inodes.iter().filter(|inode| 0 < inode.names).map(Inode::bytes).sum()
    }

    fn has_space(&self, bytes: u64) -> bool {
        self.space_bytes == u64::MAX || self.used_bytes().saturating_add(bytes) <= self.space_bytes
    }

    /// The time that an operation takes if it begins now.
    fn delay(&mut self) -> Duration {
        let stall = self.stalled_until.map(|until| until.saturating_duration_since(Instant::now()));
        let latency = self.random.duration(self.faults.latency_max).max(self.faults.latency_min);
        stall.unwrap_or_default() + latency
    }

    fn fail_name_change(&mut self) -> io::Result<()> {
        let per_mille = self.faults.name_errors_per_mille;
        match self.random.per_mille(per_mille) {
            true => Err(io::Error::other("simulated: rename or removal failed")),
            false => Ok(()),
        }
    }

    fn directory_of(&mut self, path: &Path) -> io::Result<(&mut Directory, String)> {
        let parent = path.parent().ok_or(io::ErrorKind::NotFound)?;
        let name =
            path.file_name().and_then(|name| name.to_str()).ok_or(io::ErrorKind::NotFound)?;
        let directory = self.directories.get_mut(parent).ok_or(io::ErrorKind::NotFound)?;
        Ok((directory, name.to_owned()))
    }

    fn find(&self, path: &Path) -> Option<usize> {
        let directory = self.directories.get(path.parent()?)?;
        directory.visible.get(path.file_name()?.to_str()?).copied()
    }

    fn restart(&mut self) {
        let Disk { random, inodes, directories, .. } = self;
        for inode in &mut *inodes {
            inode.apply_pending(random);
            inode.visible.copy_from_slice(&inode.durable);
            inode.names = 0;
        }
        for directory in directories.values_mut() {
            directory.apply_pending(random);
            for inode in directory.durable.values() {
                inodes[*inode].names += 1;
            }
        }
        self.life += 1;
        self.crash_at = None;
    }
}

impl Inode {
    fn bytes(&self) -> u64 {
        self.visible.len() as u64
    }

    fn write(&mut self, bytes: &[u8], position: u64) {
        let position = usize::try_from(position).expect("a test's file fits memory");
        self.visible[position..position + bytes.len()].copy_from_slice(bytes);
        self.pending.push((position, bytes.to_vec()));
    }

    /// Decides which sectors of the pending writes reach the disk.
    fn apply_pending(&mut self, random: &mut Random) {
        for (position, bytes) in self.pending.drain(..) {
            for (at, sector) in bytes.chunks(SECTOR_BYTES).enumerate() {
                if random.below(2) == 0 {
                    let start = position + at * SECTOR_BYTES;
                    self.durable[start..start + sector.len()].copy_from_slice(sector);
                }
            }
        }
    }
}

impl Directory {
    fn change(&mut self, change: NameChange) {
        change.clone().apply(&mut self.visible);
        self.pending.push(change);
    }

    /// Decides which pending changes of names reach the disk. Each change is atomic.
    fn apply_pending(&mut self, random: &mut Random) {
        for change in self.pending.drain(..) {
            if random.below(2) == 0 {
                change.apply(&mut self.durable);
            }
        }
        self.visible = self.durable.clone();
    }
}

impl NameChange {
    fn apply(self, names: &mut BTreeMap<String, usize>) {
        match self {
            NameChange::Set(name, inode) => {
                names.insert(name, inode);
            }
            NameChange::Remove(name) => {
                names.remove(&name);
            }
            NameChange::Rename(source, target, inode) => {
                names.remove(&source);
                names.insert(target, inode);
            }
        }
    }
}
