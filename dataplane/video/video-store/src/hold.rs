//! Keeps what warm storage still needs in the shards of a video stream, although they are above their size.

use std::ops::ControlFlow;
use std::time::Duration;

use consumer::{ConsumerNames, ReaderError, ReaderOptions, ShardReader, Start};
use model::Offset;
use shard::{AppendError, RETENTION_HOLD, ShardHandle};

use crate::store::FragmentStore;

/// Entries that several connections complete at the same moment can be in another order than their media.
const OVERLAPPING_MAX: usize = 32;

/// Holds the whole index, and the media of the entries from an offset on.
#[derive(Debug)]
pub(crate) struct Hold {
    /// Its position is the hold.
    media: ShardReader,
}

impl Hold {
    pub(crate) async fn open(store: &FragmentStore, holder: u64) -> Result<Hold, ReaderError> {
        open_hold(&store.index, holder).await?;
        Ok(Hold { media: open_hold(&store.media, holder).await? })
    }

    /// Releases the media of the entries before this one.
    pub(crate) async fn advance(
        &mut self,
        store: &FragmentStore,
        entry: Offset,
    ) -> Result<(), ReaderError> {
        let mut firsts = Vec::new();
        let scanned = store.scan(entry, |indexed, _| {
            firsts.extend(indexed.entry.offsets().next());
            if firsts.len() < OVERLAPPING_MAX {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        });
        scanned.await?;
        match firsts.into_iter().min() {
            Some(first) => self.media.finish_window(first).await,
            None => Ok(()),
        }
    }
}

/// A new hold begins at the oldest record.
async fn open_hold(shard: &ShardHandle, holder: u64) -> Result<ShardReader, ReaderError> {
    let names = ConsumerNames::of(RETENTION_HOLD);
    let options = ReaderOptions { names, holder, start: Start::Oldest, version: 0 };
    let mut reader = ShardReader::open(shard.clone(), options, Duration::ZERO).await?;
    reader.finish_window(reader.cursor.next()).await.map(|()| reader)
}

/// Creates missing holds, because the process that copies fragments can start much later than their producer.
pub(crate) async fn create_holds(store: &FragmentStore, holder: u64) -> Result<(), ReaderError> {
    for shard in [&store.media, &store.index] {
        if shard.checkpoint(RETENTION_HOLD).await?.is_none() {
            match open_hold(shard, holder).await {
                // That process has the lease, and sets the hold itself.
                Ok(_) | Err(ReaderError::Held) => {}
                Err(error) => return Err(error),
            }
        }
    }
    Ok(())
}

pub(crate) async fn release_holds(store: &FragmentStore) -> Result<(), AppendError> {
    for shard in [&store.media, &store.index] {
        if shard.checkpoint(RETENTION_HOLD).await?.is_some() {
            shard.forget_consumer(RETENTION_HOLD).await?;
        }
    }
    Ok(())
}
