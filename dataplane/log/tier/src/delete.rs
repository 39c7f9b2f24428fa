//! Deletes the objects of a shard. Objects that a pin covers stay, and so do keys that Leat has not written.

use model::{Offset, StreamUid, UnixMillis};

use crate::bucket::TierError;
use crate::folder::{Folder, KEYS_MAX};
use crate::object_ref::ObjectName;

impl Folder {
    /// Deletes the objects and pages that end at `end` or before. Returns false if a pin keeps some.
    ///
    /// # Errors
    /// The bucket has failed. The call can be repeated.
    pub async fn delete_up_to(&self, end: Offset, now: UnixMillis) -> Result<bool, TierError> {
        let pinned = self.pins().await?.end(now);
        let mut after = pinned.map(ObjectName::after).unwrap_or_default();
        let end_of = |name: &str| ObjectName::parse(name).map(|it| it.end);
        loop {
            let mut names =
                Vec::from_iter(self.list(&after, KEYS_MAX).await?.into_iter().map(|it| it.name));
            let next = names.get(KEYS_MAX - 1).filter(|last| end_of(last) <= Some(end)).cloned();
            names.retain(|name| end_of(name).is_some_and(|it| it <= end));
            self.delete(&names).await?;
            match next {
                Some(next) => after = next,
                None => return Ok(pinned.is_none()),
            }
        }
    }

    /// Deletes all that a shard has stored. Returns false if a pin keeps some objects, which its reader deletes later.
    ///
    /// # Errors
    /// The bucket has failed. The call can be repeated.
    pub async fn delete_shard(&self, now: UnixMillis) -> Result<bool, TierError> {
        self.delete_roots().await?;
        let is_complete = self.delete_up_to(Offset(u64::MAX), now).await?;
        let mut pins = self.pins().await?;
        pins.remove(|pin| pin.until < now).await?;
        pins.set_released(!is_complete).await?;
        Ok(is_complete)
    }

    /// Removes the pins of a reader. If the owner has deleted the shard, also deletes the objects that no other reader needs.
    ///
    /// # Errors
    /// The bucket has failed. The call can be repeated.
    pub async fn unpin(&self, reader: StreamUid, now: UnixMillis) -> Result<(), TierError> {
        let mut pins = self.pins().await?;
        pins.remove(|pin| pin.reader == reader).await?;
        if pins.is_released {
            self.delete_shard(now).await?;
        }
        Ok(())
    }
}
