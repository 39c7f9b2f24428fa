//! Keeps what warm storage still needs in the shards of a video stream, although they are above their size.

use std::ops::ControlFlow;
use std::time::Duration;

use consumer::{ConsumerNames, ReaderError, ReaderOptions, ShardReader, Start};
use model::Offset;
use shard::{AppendError, RETENTION_HOLD, ShardHandle};

use crate::store::FragmentStore;

/// Among this many entries is the one whose media begins first, although several connections can store at a time.
const OVERLAPPING_MAX: usize = 32;

/// Holds the whole index, and the media of the entries from an offset on.
#[derive(Debug)]
pub(crate) struct Hold {
    /// Its position is the hold.
    media: ShardReader,
}

impl Hold {
    pub(crate) async fn open(store: &FragmentStore, holder: u64) -> Result<Hold, ReaderError> {
        let open = async |shard: &ShardHandle| {
            let names = ConsumerNames::of(RETENTION_HOLD);
            let options = ReaderOptions { names, holder, start: Start::Oldest, version: 0 };
            let mut reader = ShardReader::open(shard.clone(), options, Duration::ZERO).await?;
            reader.finish_window(reader.next()).await.map(|()| reader)
        };
        open(&store.index).await?;
        Ok(Hold { media: open(&store.media).await? })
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

pub(crate) async fn release_holds(store: &FragmentStore) -> Result<(), AppendError> {
    for shard in [&store.media, &store.index] {
        if shard.checkpoint(RETENTION_HOLD).await?.is_some() {
            shard.forget_consumer(RETENTION_HOLD).await?;
        }
    }
    Ok(())
}
