//! A *root* is the small object from which a restore finds all others of a stream or a shard.
//!
//! ```text
//!  FOLDER/root/VERSION-SUBVERSION-BYTES-CHECKSUM.root
//! ```
//!
//! The root with the highest version counts. So a former leader that still writes cannot replace a newer one.

use bytes::Bytes;

use crate::bucket::TierError;
use crate::folder::Folder;
use crate::table::checksum;

const SUBFOLDER: &str = "root";
/// Above the description of a stream with the most shards.
const BYTES_MAX: u64 = 64 << 20;

pub type RootVersion = (u64, u64);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct RootName {
    version: RootVersion,
    bytes: u64,
    checksum: u32,
}

impl RootName {
    fn parse(name: &str) -> Option<RootName> {
        let mut parts = name.strip_suffix(".root")?.split('-');
        let mut number = || parts.next()?.parse().ok();
        let (version, bytes) = ((number()?, number()?), number()?);
        let root =
            RootName { version, bytes, checksum: u32::from_str_radix(parts.next()?, 16).ok()? };
        (root.text() == name).then_some(root)
    }

    fn text(&self) -> String {
        let RootName { version: (first, second), bytes, checksum } = self;
        format!("{first:020}-{second:020}-{bytes}-{checksum:08x}.root")
    }
}

/// Stores the roots of a folder, and deletes the earlier ones.
pub struct RootWriter {
    folder: Folder,
    /// The last root that was written, unless a newer one exists. It saves a listing.
    stored: Option<RootName>,
    /// True if earlier roots have stayed, because the bucket has refused their deletion.
    has_leftovers: bool,
}

impl RootWriter {
    #[must_use]
    pub fn new(folder: &Folder) -> RootWriter {
        RootWriter { folder: folder.subfolder(SUBFOLDER), stored: None, has_leftovers: false }
    }

    /// Succeeds once the root is stored. Earlier roots that cannot be deleted do no harm.
    ///
    /// # Errors
    /// The bucket has failed. The call can be repeated.
    pub async fn write(&mut self, version: RootVersion, content: Bytes) -> Result<(), TierError> {
        let name = RootName { version, bytes: content.len() as u64, checksum: checksum(&content) };
        let previous = self.stored.take();
        self.folder.put(&name.text(), content).await?;
        self.stored = Some(name);
        let deleted = self.delete_earlier(name, previous).await;
        if let (Err(error), false) = (&deleted, self.has_leftovers) {
            tracing::warn!(
                "earlier roots stay in the bucket until it allows their deletion: {error}"
            );
        }
        self.has_leftovers = deleted.is_err();
        Ok(())
    }

    /// A bucket that refuses deletions gets one attempt for each root, and no listing, which would grow without end.
    async fn delete_earlier(
        &mut self,
        name: RootName,
        previous: Option<RootName>,
    ) -> Result<(), TierError> {
        if let Some(previous) = previous.filter(|it| *it < name) {
            self.folder.delete(&[previous.text()]).await?;
            if !self.has_leftovers {
                return Ok(());
            }
        }
        let all = names(&self.folder).await?;
        self.stored.take_if(|name| all.iter().any(|it| *name < *it));
        let earlier = all.iter().filter(|it| **it < name).map(RootName::text);
        self.folder.delete(&Vec::from_iter(earlier)).await
    }
}

impl Folder {
    /// Returns the version of the newest root, if there is one.
    ///
    /// # Errors
    /// The bucket has failed.
    pub async fn root_version(&self) -> Result<Option<RootVersion>, TierError> {
        Ok(names(&self.subfolder(SUBFOLDER)).await?.iter().map(|it| it.version).max())
    }

    /// Returns the newest root, if there is one.
    ///
    /// # Errors
    /// See [`TierError`]. A root is missing if it was just replaced.
    pub async fn read_root(&self) -> Result<Option<Bytes>, TierError> {
        let folder = self.subfolder(SUBFOLDER);
        let Some(newest) = names(&folder).await?.into_iter().max() else { return Ok(None) };
        let name = newest.text();
        if BYTES_MAX < newest.bytes {
            return Err(folder.damaged(&name));
        }
        let content = folder.get(&name, 0..newest.bytes).await?;
        match checksum(&content) == newest.checksum {
            true => Ok(Some(content)),
            false => Err(folder.damaged(&name)),
        }
    }

    /// # Errors
    /// The bucket has failed. The call can be repeated.
    pub async fn delete_roots(&self) -> Result<(), TierError> {
        let folder = self.subfolder(SUBFOLDER);
        folder.delete(&Vec::from_iter(names(&folder).await?.iter().map(RootName::text))).await
    }
}

async fn names(roots: &Folder) -> Result<Vec<RootName>, TierError> {
    Ok(roots.names().await?.iter().filter_map(|name| RootName::parse(name)).collect())
}
