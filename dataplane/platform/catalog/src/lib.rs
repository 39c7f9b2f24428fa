//! The catalog: the streams, their settings, and their shards.
//!
//! Every process that serves streams has a copy in memory. Changes are written to the store by
//! compare-and-swap on a version, and the store sends them to all readers. The catalog does not know how
//! shards store records, nor who carries out a change.

mod local;
mod stream;

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;

use model::StreamName;
use tokio::sync::watch;

pub use local::{LocalCatalog, OpenError, ShardLimit, Store, Stored};
pub use stream::{
    Account, Commitment, Consumer, DataKey, Distribution, Mode, Phase, RecordLimits, Settings,
    ShardMetric, Stream,
};

/// The future of a write to the catalog.
pub type Change<'a, T> = Pin<Box<dyn Future<Output = Result<T, ChangeError>> + Send + 'a>>;

/// The entries of one kind, by name. Reads are from memory and never block.
pub trait Entries<T>: Send + Sync {
    fn get(&self, name: &StreamName) -> Option<Arc<T>>;

    /// Up to `limit` entries in the order of their names, after the name `after`.
    fn list(&self, after: Option<&str>, limit: usize) -> Vec<Arc<T>>;

    /// Notifies of every change.
    fn changes(&self) -> watch::Receiver<u64>;

    /// Reads entries that other processes have just created or changed. Returns true if there were any. Call this before
    /// telling a client that something does not exist: clients take that as final.
    fn refresh(&self) -> Change<'_, bool> {
        Box::pin(std::future::ready(Ok(false)))
    }

    /// Adds an entry. The store sets its version.
    fn create(&self, entry: T) -> Change<'_, Arc<T>>;

    /// Replaces an entry if its stored version is that of `entry`.
    fn replace(&self, entry: T) -> Change<'_, Arc<T>>;

    /// Removes an entry if its stored version is `version`.
    fn remove(&self, name: StreamName, version: u64) -> Change<'_, ()>;
}

/// The streams and the settings of the account.
pub trait Catalog: Entries<Stream> {
    /// The Kubernetes namespace in which changes of streams are stored.
    fn namespace(&self) -> Option<&str> {
        None
    }

    fn account(&self) -> Account;

    /// Replaces the account's settings if their stored version is that of `account`.
    fn replace_account(&self, account: Account) -> Change<'_, Account>;
}

#[derive(Debug, thiserror::Error)]
pub enum ChangeError {
    #[error("stream {0} exists")]
    Exists(StreamName),
    #[error("stream {0} does not exist")]
    Missing(StreamName),
    /// The stream was changed since it was read: read it again and repeat the change.
    #[error("stream {0} was changed by another request")]
    Conflict(StreamName),
    #[error("the account was changed by another request")]
    AccountConflict,
    /// The store refuses the change, for the reason in the text.
    #[error("{0}")]
    Refused(String),
    /// The process could not open the new shards. The text has the limit.
    #[error("{0}")]
    TooManyShards(String),
    /// A write to disk failed. It is unknown whether the change exists after a restart.
    #[error("store the catalog")]
    Io(#[source] std::io::Error),
}
