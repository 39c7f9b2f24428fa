//! Values in a local directory: one file for each, which only this user can read. All are in memory.

use std::collections::BTreeMap;
use std::io;
use std::ops::Bound;
use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError, RwLock};

use model::StreamName;
use storage::crashsafe;
use tokio::sync::{Mutex, MutexGuard, watch};

use super::OpenError;
use crate::{Change, ChangeError, Entries};

pub trait Stored: Sized + Send + Sync + 'static {
    /// The file is `NAME.json`.
    fn name(&self) -> &StreamName;
    fn version(&self) -> u64;

    fn set_version(&mut self, version: u64);

    fn encode(&self) -> Vec<u8>;

    /// # Errors
    /// The reason why the file is invalid.
    fn decode(bytes: &[u8]) -> Result<Self, String>;
}

pub struct Store<T> {
    directory: PathBuf,
    values: RwLock<BTreeMap<StreamName, Arc<T>>>,
    /// Locked while a change is being stored, so that changes are stored in order.
    storing: Mutex<()>,
    changes: watch::Sender<u64>,
}

impl<T: Stored> Store<T> {
    /// Opens the store in `directory`, or creates it, and reads all files.
    ///
    /// # Errors
    /// See [`OpenError`].
    pub fn open(directory: &Path) -> Result<Store<T>, OpenError> {
        Store::open_with(directory, |_, _| Ok(false))
    }

    /// Like [`Store::open`]. `read_other` gets each file first, and returns true if the file is not a value.
    pub(super) fn open_with(
        directory: &Path,
        mut read_other: impl FnMut(&Path, &[u8]) -> Result<bool, String>,
    ) -> Result<Store<T>, OpenError> {
        let io = |source| OpenError::Io { directory: directory.to_owned(), source };
        crashsafe::create_dir_all(directory).map_err(io)?;
        let mut values = BTreeMap::new();
        for file in crashsafe::read_dir_clean(directory).map_err(io)? {
            let bytes = std::fs::read(&file).map_err(io)?;
            let damaged = |what| OpenError::Damaged { file: file.clone(), what };
            if read_other(&file, &bytes).map_err(damaged)? {
                continue;
            }
            let value = T::decode(&bytes).map_err(damaged)?;
            values.insert(value.name().clone(), Arc::new(value));
        }
        Ok(Store {
            directory: directory.to_owned(),
            values: RwLock::new(values),
            storing: Mutex::new(()),
            changes: watch::Sender::new(0),
        })
    }

    pub(super) fn changed(&self) {
        self.changes.send_modify(|number| *number += 1);
    }

    /// Blocks other writes until the guard is dropped.
    pub(super) async fn storing(&self) -> MutexGuard<'_, ()> {
        self.storing.lock().await
    }

    /// Writes a file that is not a value.
    pub(super) async fn write(&self, name: &str, bytes: Vec<u8>) -> Result<(), ChangeError> {
        let path = self.directory.join(name);
        unblock(move || crashsafe::write_file(&path, &bytes)).await
    }

    /// Writes a value's file and then publishes the value to readers.
    async fn store(&self, mut value: T) -> Result<Arc<T>, ChangeError> {
        value.set_version(value.version() + 1);
        let path = self.path(value.name());
        let bytes = value.encode();
        unblock(move || crashsafe::write_secret_file(&path, &bytes)).await?;
        let value = Arc::new(value);
        let mut values = self.values.write().unwrap_or_else(PoisonError::into_inner);
        values.insert(value.name().clone(), Arc::clone(&value));
        drop(values);
        self.changed();
        Ok(value)
    }

    fn path(&self, name: &StreamName) -> PathBuf {
        self.directory.join(format!("{name}.json"))
    }

    fn check_version(&self, name: &StreamName, version: u64) -> Result<(), ChangeError> {
        match self.get(name) {
            None => Err(ChangeError::Missing(name.clone())),
            Some(current) if current.version() == version => Ok(()),
            Some(_) => Err(ChangeError::Conflict(name.clone())),
        }
    }
}

impl<T: Stored> Entries<T> for Store<T> {
    fn get(&self, name: &StreamName) -> Option<Arc<T>> {
        self.values.read().unwrap_or_else(PoisonError::into_inner).get(name).cloned()
    }

    fn list(&self, after: Option<&str>, limit: usize) -> Vec<Arc<T>> {
        let values = self.values.read().unwrap_or_else(PoisonError::into_inner);
        // `after` may be the name of a missing stream, or an invalid name.
        let start = match after.map(str::parse::<StreamName>) {
            None => Bound::Unbounded,
            Some(Ok(name)) => Bound::Excluded(name),
            Some(Err(_)) => {
                let behind = |value: &&Arc<T>| after < Some(value.name().as_str());
                return values.values().filter(behind).take(limit).cloned().collect();
            }
        };
        values.range((start, Bound::Unbounded)).take(limit).map(|(_, v)| Arc::clone(v)).collect()
    }

    fn changes(&self) -> watch::Receiver<u64> {
        self.changes.subscribe()
    }

    fn create(&self, value: T) -> Change<'_, Arc<T>> {
        Box::pin(async move {
            let _storing = self.storing().await;
            if self.get(value.name()).is_some() {
                return Err(ChangeError::Exists(value.name().clone()));
            }
            self.store(value).await
        })
    }

    fn replace(&self, value: T) -> Change<'_, Arc<T>> {
        Box::pin(async move {
            let _storing = self.storing().await;
            self.check_version(value.name(), value.version())?;
            self.store(value).await
        })
    }

    fn remove(&self, name: StreamName, version: u64) -> Change<'_, ()> {
        Box::pin(async move {
            let _storing = self.storing().await;
            self.check_version(&name, version)?;
            let path = self.path(&name);
            unblock(move || crashsafe::remove_file(&path)).await?;
            let mut values = self.values.write().unwrap_or_else(PoisonError::into_inner);
            values.remove(&name);
            drop(values);
            self.changed();
            Ok(())
        })
    }
}

async fn unblock(
    call: impl FnOnce() -> io::Result<()> + Send + 'static,
) -> Result<(), ChangeError> {
    let done = tokio::task::spawn_blocking(call).await;
    done.unwrap_or_else(|failure| Err(io::Error::other(failure))).map_err(ChangeError::Io)
}
