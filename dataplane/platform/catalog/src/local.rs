//! A catalog in a local directory: a JSON file for each stream, all of them in memory.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError, RwLock};

use model::StreamName;
use tokio::sync::watch;

use crate::stream::{Account, Stream};
use crate::{Catalog, Change, ChangeError, Entries};

pub use shard_limit::ShardLimit;
pub use store::{Store, Stored};

mod file;
mod shard_limit;
mod store;

/// The file of the account's settings. Streams are in `NAME.json`, so no stream has this file name.
const ACCOUNT_FILE: &str = "account";

pub struct LocalCatalog {
    streams: Arc<Store<Stream>>,
    limit: Option<Arc<ShardLimit>>,
    account: RwLock<Account>,
}

/// Why a catalog cannot be opened. No file was changed.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    #[error("read the catalog in {}", directory.display())]
    Io { directory: PathBuf, source: io::Error },
    /// A file that this program did not write, or that was damaged.
    #[error("{}: {what}; restore the file, or delete it to lose the stream", file.display())]
    Damaged { file: PathBuf, what: String },
}

impl LocalCatalog {
    /// Opens the catalog in `directory`, or creates it, and reads all files.
    ///
    /// # Errors
    /// See [`OpenError`].
    pub fn open(directory: &Path) -> Result<LocalCatalog, OpenError> {
        let mut account = Account::default();
        let streams = Store::open_with(directory, |file, bytes| {
            let is_account = file.file_name() == Some(ACCOUNT_FILE.as_ref());
            if is_account {
                account = file::decode_account(bytes)?;
            }
            Ok(is_account)
        })?;
        Ok(LocalCatalog { streams: Arc::new(streams), limit: None, account: RwLock::new(account) })
    }

    /// From now on, the shards of this catalog count against the limit, and new ones must fit into it.
    pub async fn within(mut self, limit: &Arc<ShardLimit>) -> LocalCatalog {
        limit.include(&self.streams).await;
        self.limit = Some(Arc::clone(limit));
        self
    }

    async fn admit(&self, stream: &Stream) -> Result<impl Send + use<'_>, ChangeError> {
        let Some(limit) = &self.limit else { return Ok(None) };
        limit.admit(self.get(&stream.name).as_deref(), stream).await
    }
}

impl Entries<Stream> for LocalCatalog {
    fn get(&self, name: &StreamName) -> Option<Arc<Stream>> {
        self.streams.get(name)
    }

    fn list(&self, after: Option<&str>, limit: usize) -> Vec<Arc<Stream>> {
        self.streams.list(after, limit)
    }

    fn changes(&self) -> watch::Receiver<u64> {
        self.streams.changes()
    }

    fn create(&self, stream: Stream) -> Change<'_, Arc<Stream>> {
        Box::pin(async move {
            // A client that asks for an existing stream must learn that it exists.
            let is_new = self.get(&stream.name).is_none();
            let _admitted = if is_new { Some(self.admit(&stream).await?) } else { None };
            self.streams.create(stream).await
        })
    }

    fn replace(&self, stream: Stream) -> Change<'_, Arc<Stream>> {
        Box::pin(async move {
            let _admitted = self.admit(&stream).await?;
            self.streams.replace(stream).await
        })
    }

    fn remove(&self, name: StreamName, version: u64) -> Change<'_, ()> {
        self.streams.remove(name, version)
    }
}

impl Catalog for LocalCatalog {
    fn account(&self) -> Account {
        self.account.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn replace_account(&self, mut account: Account) -> Change<'_, Account> {
        Box::pin(async move {
            let _storing = self.streams.storing().await;
            if self.account().version != account.version {
                return Err(ChangeError::AccountConflict);
            }
            account.version += 1;
            self.streams.write(ACCOUNT_FILE, file::encode_account(&account)).await?;
            *self.account.write().unwrap_or_else(PoisonError::into_inner) = account.clone();
            self.streams.changed();
            Ok(account)
        })
    }
}

#[cfg(test)]
mod tests;
