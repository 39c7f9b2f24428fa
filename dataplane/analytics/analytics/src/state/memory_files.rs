//! Files in memory, for engines without a disk.

use std::io;
use std::sync::{Arc, Mutex, PoisonError};

use super::storage::{StateFile, StateFiles, StateStorage};

impl StateStorage {
    /// All state stays in memory, without a limit.
    #[must_use]
    pub fn in_memory() -> StateStorage {
        StateStorage::new(Arc::new(MemoryFiles::default()), usize::MAX)
    }

    /// Spills all state at each opportunity.
    #[cfg(test)]
    pub(crate) fn always_spilling() -> StateStorage {
        StateStorage { spill_bytes: 0, ..StateStorage::in_memory() }
    }
}

/// The number of a file is its position.
#[derive(Default)]
struct MemoryFiles(Mutex<Vec<Arc<dyn StateFile>>>);

struct MemoryFile {
    number: u64,
    bytes: Mutex<Vec<u8>>,
}

impl StateFiles for MemoryFiles {
    fn create(&self) -> io::Result<Arc<dyn StateFile>> {
        let mut files = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let file = Arc::new(MemoryFile { number: files.len() as u64, bytes: Mutex::default() });
        files.push(file.clone());
        Ok(file)
    }

    fn open(&self, number: u64) -> io::Result<Arc<dyn StateFile>> {
        let files = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        files.get(number as usize).cloned().ok_or_else(|| io::ErrorKind::NotFound.into())
    }
}

impl StateFile for MemoryFile {
    fn number(&self) -> u64 {
        self.number
    }

    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let mut all = self.bytes.lock().unwrap_or_else(PoisonError::into_inner);
        let range = offset as usize..offset as usize + bytes.len();
        let length = all.len().max(range.end);
        all.resize(length, 0);
        all[range].copy_from_slice(bytes);
        Ok(())
    }

    fn read_at(&self, offset: u64, bytes: &mut [u8]) -> io::Result<()> {
        let all = self.bytes.lock().unwrap_or_else(PoisonError::into_inner);
        let found = all.get(offset as usize..offset as usize + bytes.len());
        bytes.copy_from_slice(found.ok_or(io::ErrorKind::UnexpectedEof)?);
        Ok(())
    }
}
