//! A *pin* tells the owner of a shard's folder that a restored stream reads its objects.
//!
//! ```text
//!  FOLDER/pins/READER-END-UNTIL.pin    the objects up to the offset END stay until the time UNTIL
//!  FOLDER/pins/released                the owner has deleted the shard, so the last reader deletes the objects
//! ```
//!
//! A pin ends when the reader's records have expired, so a stream that is lost holds no objects for ever.

use bytes::Bytes;
use model::{Offset, StreamUid, UnixMillis};

use crate::bucket::TierError;
use crate::folder::Folder;

const SUBFOLDER: &str = "pins";
const RELEASED: &str = "released";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pin {
    pub reader: StreamUid,
    /// The offset after the reader's last record.
    pub end: Offset,
    pub until: UnixMillis,
}

impl Pin {
    fn parse(name: &str) -> Option<Pin> {
        let mut parts = name.strip_suffix(".pin")?.split('-');
        let reader = StreamUid(u64::from_str_radix(parts.next()?, 16).ok()?);
        let mut number = || parts.next()?.parse().ok();
        let pin = Pin { reader, end: Offset(number()?), until: UnixMillis(number()?) };
        (pin.name() == name).then_some(pin)
    }

    fn name(&self) -> String {
        format!("{:016x}-{}-{}.pin", self.reader.0, self.end.0, self.until.0)
    }
}

/// The pins of a folder.
pub(crate) struct Pins {
    folder: Folder,
    all: Vec<Pin>,
    pub(crate) is_released: bool,
}

impl Pins {
    /// The objects that end here or before must stay.
    pub(crate) fn end(&self, now: UnixMillis) -> Option<Offset> {
        self.all.iter().filter(|pin| now <= pin.until).map(|pin| pin.end).max()
    }

    pub(crate) async fn remove(
        &mut self,
        is_removed: impl Fn(&Pin) -> bool,
    ) -> Result<(), TierError> {
        let names =
            Vec::from_iter(self.all.extract_if(.., |pin| is_removed(pin)).map(|pin| pin.name()));
        self.folder.delete(&names).await
    }

    pub(crate) async fn set_released(&self, is_released: bool) -> Result<(), TierError> {
        match (self.is_released, is_released) {
            (false, true) => self.folder.put(RELEASED, Bytes::new()).await,
            (true, false) => self.folder.delete(&[RELEASED.to_owned()]).await,
            _ => Ok(()),
        }
    }
}

impl Folder {
    /// Stores a pin, and removes the earlier ones of its reader.
    ///
    /// # Errors
    /// The bucket has failed. The call can be repeated.
    pub async fn pin(&self, pin: Pin) -> Result<(), TierError> {
        self.subfolder(SUBFOLDER).put(&pin.name(), Bytes::new()).await?;
        self.pins().await?.remove(|it| it.reader == pin.reader && *it != pin).await
    }

    pub(crate) async fn pins(&self) -> Result<Pins, TierError> {
        let folder = self.subfolder(SUBFOLDER);
        let names = folder.names().await?;
        let all = names.iter().filter_map(|name| Pin::parse(name)).collect();
        Ok(Pins { folder, all, is_released: names.iter().any(|name| name == RELEASED) })
    }
}
