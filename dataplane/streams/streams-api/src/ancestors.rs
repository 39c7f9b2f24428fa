//! After a reshard, an earlier attempt of a request may be stored in an ancestor of the shard that now owns its records.
//! With automatic distribution it may be in any shard, because the turns have changed.

use std::collections::BTreeSet;
use std::time::Duration;

use catalog::{Distribution, Stream};
use futures_util::future::join_all;
use model::{
    Attempt, RECEIPT_WINDOW, Receipt, RequestPart, ShardId, ShardMap, ShardState, UnixMillis,
};
use planted::{Bug, is_planted};
use shard::ShardKey;

use crate::service::StreamsService;

/// The time of a close is taken before the call, which can last this long.
const CLOSE_DELAY_MAX: Duration = Duration::from_secs(10);
/// A retry waits for the election of an ancestor's leader.
const RETRY_WAIT_MAX: Duration = Duration::from_secs(3);
/// A first attempt is rarely a duplicate, and an ancestor that is down must not slow all writes down much.
const FIRST_WAIT_MAX: Duration = Duration::from_millis(200);

impl StreamsService {
    /// Returns the receipts that the recently closed ancestors of `shards` have for the records at `positions`. Without an
    /// ancestor's answer, the records count as new.
    pub(crate) async fn ask_ancestors(
        &self,
        stream: &Stream,
        shards: impl Iterator<Item = ShardId>,
        attempt: Attempt,
        positions: &[usize],
    ) -> Vec<(ShardId, Receipt)> {
        let horizon = self.now().saturating_sub(RECEIPT_WINDOW + CLOSE_DELAY_MAX);
        let mut ancestors = closed_since(&stream.shards, shards, horizon);
        if attempt.is_retry && stream.settings.distribution == Distribution::Auto {
            let owners = || stream.shards.owners().map(|shard| shard.id);
            ancestors = closed_since(&stream.shards, owners(), horizon);
            if !ancestors.is_empty() {
                ancestors.extend(owners());
            }
        }
        if ancestors.is_empty() || is_planted(Bug::SkipAncestors) {
            return Vec::new();
        }
        let part = RequestPart { key: attempt.key, positions: positions.iter().copied().collect() };
        let wait = if attempt.is_retry { RETRY_WAIT_MAX } else { FIRST_WAIT_MAX };
        let ask = async |shard: ShardId| {
            let handle = self.options.shards.get(ShardKey { stream: stream.uid, shard })?;
            let is_closed = stream.shards.get(shard)?.state != ShardState::Open;
            let receipts = tokio::time::timeout(wait, handle.receipts(part, is_closed)).await;
            Some(receipts.ok()?.ok()?.into_iter().map(move |receipt| (shard, receipt)))
        };
        let answers = join_all(ancestors.into_iter().map(ask)).await;
        if answers.iter().any(Option::is_none) {
            self.options.metrics.count_unchecked_write();
        }
        answers.into_iter().flatten().flatten().collect()
    }
}

/// The ancestors of `shards` that were closed at `horizon` or later.
pub(crate) fn closed_since(
    map: &ShardMap,
    shards: impl Iterator<Item = ShardId>,
    horizon: UnixMillis,
) -> BTreeSet<ShardId> {
    let (mut ancestors, mut children) = (BTreeSet::new(), Vec::from_iter(shards));
    while let Some(child) = children.pop() {
        let parents = map.get(child).into_iter().flat_map(|it| [it.parent, it.adjacent_parent]);
        for parent in parents.flatten().filter_map(|parent| map.get(parent)) {
            if matches!(parent.state, ShardState::Closed { at, .. } if horizon <= at)
                && ancestors.insert(parent.id)
            {
                children.push(parent.id);
            }
        }
    }
    ancestors
}
