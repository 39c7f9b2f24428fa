//! What a bucket has of a shard. Restores, repairs and lost volumes all continue from this state.

use std::ops::Range;

use anyhow::Context;
use model::{Offset, UnixMillis};
use shard::StateMachine;
use tier::{Folder, TierError};

pub struct UploadedShard {
    /// The newest root, with the objects that came after it.
    pub machine: StateMachine,
    /// False if the root is missing or damaged. The objects are then known from the listing, and there are no checkpoints.
    pub has_root: bool,
    /// The records that came after the root, and are known to lack an intact object.
    pub missing: Vec<Range<Offset>>,
}

impl UploadedShard {
    /// `folders` are those of the shard in each stream that has run it, the newest first. Records from before `horizon` have
    /// expired. `closed_end` is the end of a closed shard, if the caller knows it.
    pub(crate) async fn read(
        folders: &[Folder],
        closed_end: Option<Offset>,
        horizon: UnixMillis,
    ) -> anyhow::Result<UploadedShard> {
        let mut root = None;
        for folder in folders {
            match folder.read_root().await {
                Ok(None) | Err(TierError::Damaged(_)) => {}
                Ok(Some(bytes)) => {
                    root = Some(
                        StateMachine::from_root(&bytes)
                            .with_context(|| format!("the root of {folder}"))?,
                    );
                    break;
                }
                Err(error) => return Err(error.into()),
            }
        }
        let (has_root, mut machine, mut missing) =
            (root.is_some(), root.unwrap_or_default(), Vec::new());
        // The objects after the end of a restored shard are those of the history that the restore has left.
        let end_max = if folders.len() == 1 { Some(Offset(u64::MAX)) } else { closed_end };
        if let Some((folder, end_max)) = folders.last().zip(end_max) {
            let mut manifest = machine.manifest().map(|it| (**it).clone()).unwrap_or_default();
            missing = folder.add_later_objects(&mut manifest, end_max, horizon).await?;
            machine.set_manifest(manifest);
        }
        Ok(UploadedShard { machine, has_root, missing })
    }
}
