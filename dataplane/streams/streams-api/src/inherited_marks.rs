//! A shard inherits the high-water marks of its ancestors, each for that ancestor's hash keys. These marks are final, so a
//! gateway asks for them once.

use std::collections::BTreeSet;
use std::time::Duration;

use catalog::Stream;
use futures_util::future::join_all;
use model::{PRODUCERS_MAX, ProducerId, RecordNumber, ShardId, UnixMillis};
use shard::ShardKey;

use crate::ancestors::closed_since;
use crate::mark_cache::InheritedMark;
use crate::service::StreamsService;

/// The time for an ancestor to start, or to elect a leader. Without its answer, records count as new.
const WAIT_MAX: Duration = Duration::from_secs(10);
const ASK_PAUSE: Duration = Duration::from_millis(100);

impl StreamsService {
    /// Returns the marks that `shard` inherits for these producers.
    pub(crate) async fn inherited_marks(
        &self,
        stream: &Stream,
        shard: ShardId,
        producers: BTreeSet<ProducerId>,
    ) -> Vec<InheritedMark> {
        let (mut marks, mut unknown) = (Vec::new(), Vec::new());
        for producer in producers.into_iter().take(PRODUCERS_MAX) {
            match self.marks.get((stream.uid, shard, producer)) {
                Some(known) => marks.extend(known),
                None => unknown.push(producer),
            }
        }
        if unknown.is_empty() {
            return marks;
        }
        let ancestors = closed_since(&stream.shards, [shard].into_iter(), UnixMillis(0));
        let ancestors = ancestors.into_iter().filter_map(|id| stream.shards.get(id));
        let answers = ancestors.map(async |ancestor| {
            let key = ShardKey { stream: stream.uid, shard: ancestor.id };
            let marks = tokio::time::timeout(WAIT_MAX, self.final_marks(key, &unknown)).await;
            let marks = marks.inspect_err(|_| self.options.metrics.count_unchecked_write());
            Vec::from_iter(marks.into_iter().flatten().map(|mark| (ancestor.range, mark)))
        });
        let found = join_all(answers).await.concat();
        for producer in unknown {
            let own = found.iter().filter(|(_, mark)| mark.producer == producer);
            self.marks.insert((stream.uid, shard, producer), own.copied().collect());
        }
        [marks, found].concat()
    }

    async fn final_marks(&self, shard: ShardKey, producers: &[ProducerId]) -> Vec<RecordNumber> {
        loop {
            let handle = self.options.shards.get(shard);
            if let Some(handle) = handle {
                match handle.final_marks(producers).await {
                    Ok(marks) => return marks,
                    // Its pod runs an earlier version.
                    Err(shard::AppendError::ReceiptsForgotten(_)) => return Vec::new(),
                    Err(_) => {}
                }
            }
            tokio::time::sleep(ASK_PAUSE).await;
        }
    }
}
