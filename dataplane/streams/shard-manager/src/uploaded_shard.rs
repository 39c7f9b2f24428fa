//! What a bucket has of a shard. Restores, repairs and lost volumes all continue from this state.

use std::ops::Range;

use anyhow::Context;
use model::{Offset, Shard, ShardState, UnixMillis};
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
    /// expired. `shard` is the entry in the newest of these streams, if the caller knows it.
    pub(crate) async fn read(
        folders: &[Folder],
        shard: Option<&Shard>,
        horizon: UnixMillis,
    ) -> anyhow::Result<UploadedShard> {
        let closed_end = shard.and_then(|it| match it.state {
            ShardState::Closed { end, .. } => Some(end),
            _ => None,
        });
        let mut root = None;
        for (age, folder) in folders.iter().enumerate() {
            match folder.read_root().await {
                Ok(None) | Err(TierError::Damaged(_)) => {}
                Ok(Some(bytes)) => {
                    let found = StateMachine::from_root(&bytes)
                        .with_context(|| format!("the root of {folder}"))?;
                    // An earlier stream may have continued the shard after a later one had closed it.
                    if age == 0 || closed_end.is_none_or(|end| found.uploaded_end() <= end) {
                        root = Some(found);
                        break;
                    }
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
