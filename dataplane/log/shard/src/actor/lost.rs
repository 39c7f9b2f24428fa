//! A replica that is damaged or outdated. It may have the last copy of records, so its files stay until the group is seen to
//! work without it.
//!
//! A lost replica answers no messages, and a leader steps down within 1.4 s if no majority answers. So a leader that keeps
//! sending for longer has a majority of other replicas, and they have all committed records.

use std::future::pending;
use std::time::Duration;

use planted::{Bug, is_planted};
use tokio::time::Instant;

use super::group::leader_term;
use crate::replication::Inbox;

const LEADERSHIP_MIN: Duration = Duration::from_secs(3);
/// After a longer silence, the leader may have been frozen, and not have checked its majority.
const SILENCE_MAX: Duration = Duration::from_millis(500);

pub(super) struct LostReplica {
    inbox: Inbox,
    leadership: Option<Leadership>,
}

/// The messages of one term, without a long silence between them.
struct Leadership {
    term: u64,
    first: Instant,
    last: Instant,
}

impl LostReplica {
    pub(super) fn new(inbox: Inbox) -> LostReplica {
        LostReplica { inbox, leadership: None }
    }

    /// Returns true once the leader of this term has been heard for long enough.
    fn hear(&mut self, term: u64) -> bool {
        let now = Instant::now();
        let continued =
            self.leadership.take().filter(|it| it.term == term && now - it.last <= SILENCE_MAX);
        let first = continued.map_or(now, |leadership| leadership.first);
        self.leadership = Some(Leadership { term, first, last: now });
        LEADERSHIP_MIN <= now - first || is_planted(Bug::TrustAnyLeader)
    }
}

/// Waits until there is a lost replica that can be deleted.
///
/// # Cancel safety
/// Nothing is lost.
pub(super) async fn until_replaceable(lost: &mut Option<LostReplica>) {
    if let Some(lost) = lost {
        while let Some((_, message)) = lost.inbox.recv().await {
            if leader_term(&message).is_some_and(|term| lost.hear(term)) {
                return;
            }
        }
    }
    pending().await
}
