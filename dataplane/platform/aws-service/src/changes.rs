//! Changes resources in a catalog with optimistic concurrency control.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::time::Duration;

use aws_protocol::ApiError;
use catalog::{ChangeError, Entries};
use model::StreamName;
use tokio::sync::Mutex;

use crate::errors::ResourceKind;
use crate::identity::Identity;

/// The number of locks, and so of resources that can be changed concurrently.
const LOCKS: usize = 32;
/// The longest time that a change waits for the lock of its resource.
const LOCK_WAIT_MAX: Duration = Duration::from_secs(10);
/// The number of attempts when other processes change the same resource concurrently.
const ATTEMPTS_MAX: usize = 16;

/// Changes the resources of one catalog.
pub struct Changes {
    kind: ResourceKind,
    /// Within this process, changes of one resource wait for each other instead of conflicting. The name of a resource
    /// determines its lock.
    locks: [Mutex<()>; LOCKS],
}

impl Changes {
    /// Creates the locks for resources of this kind.
    #[must_use]
    pub fn new(kind: ResourceKind) -> Changes {
        Changes { kind, locks: Default::default() }
    }

    /// Reads a resource, lets `decide` change it, and stores it. After a concurrent change by another process, it
    /// starts again. When `decide` returns `Ok(false)`, nothing is stored.
    ///
    /// # Errors
    /// The errors of `decide`, a missing resource, or too many concurrent changes.
    pub async fn change<T: Clone>(
        &self,
        catalog: &dyn Entries<T>,
        identity: &Identity,
        name: &StreamName,
        decide: impl Fn(&mut T) -> Result<bool, ApiError>,
    ) -> Result<Arc<T>, ApiError> {
        let conflict = || self.kind.not_changed(&ChangeError::Conflict(name.clone()), identity);
        let lock = tokio::time::timeout(LOCK_WAIT_MAX, self.lock_of(name).lock());
        let _lock = lock.await.map_err(|_| conflict())?;
        for _ in 0..ATTEMPTS_MAX {
            let current = catalog.get(name);
            let current = current.ok_or_else(|| self.kind.not_found(name, identity))?;
            let mut changed = (*current).clone();
            if !decide(&mut changed)? {
                return Ok(current);
            }
            match catalog.replace(changed).await {
                Ok(stored) => return Ok(stored),
                Err(ChangeError::Conflict(_)) => {}
                Err(error) => return Err(self.kind.not_changed(&error, identity)),
            }
        }
        Err(conflict())
    }

    fn lock_of(&self, name: &StreamName) -> &Mutex<()> {
        let mut hasher = DefaultHasher::new();
        name.hash(&mut hasher);
        let at = hasher.finish() % LOCKS as u64;
        &self.locks[usize::try_from(at).unwrap_or_default()]
    }
}
