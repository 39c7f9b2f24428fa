//! Reports the progress of a shard to a caller that follows it.

use std::time::Duration;

use tokio::time::sleep;
use wire::{Progress, Refusal, Reply};

use super::Replies;
use crate::handle::ShardHandle;
use crate::peers::convert;

/// The minimum time between two reports. Subscribers do not notice such a short delay.
const REPORT_PAUSE: Duration = Duration::from_millis(1);
/// Without this pause after an unreported commit, each commit would wake the task. A writer learns of a change meanwhile
/// from the reply to its append, or from the new leader.
const COMMIT_PAUSE: Duration = Duration::from_millis(250);

pub(super) struct Reports {
    /// The id of the call.
    pub(super) id: u64,
    pub(super) includes_commits: bool,
    pub(super) replies: Replies,
}

impl Reports {
    /// Ends when the shard stops or the connection ends.
    pub(super) async fn send(self, shard: Option<ShardHandle>) {
        // The handle would keep a stopped shard from ending.
        if let Some(mut progress) = shard.map(|handle| handle.follow().clone()) {
            let mut sent = None;
            loop {
                let report = convert::progress_to_wire(&progress.borrow_and_update());
                match &sent {
                    Some(sent) if !is_news(&report, sent) => {}
                    Some(sent) if !self.includes_commits && is_commit(&report, sent) => {
                        sleep(COMMIT_PAUSE).await;
                    }
                    _ => {
                        if !self.replies.send(self.id, Reply::Progress(report.clone()), None).await
                        {
                            return;
                        }
                        sent = Some(report);
                        sleep(REPORT_PAUSE).await;
                    }
                }
                if progress.changed().await.is_err() {
                    break;
                }
            }
        }
        self.replies.send(self.id, Reply::Refused(Refusal::NotHere), None).await;
    }
}

/// A follower does not report commits, because its leader has already done so, nor that it has lost its leader.
fn is_news(report: &Progress, sent: &Progress) -> bool {
    let is_follower = |it: &Progress| it.unavailable == Some(Refusal::NotLeader);
    !(is_follower(report) && is_follower(sent))
        || report.closed_at != sent.closed_at
        || report.leader.is_some() && report.leader != sent.leader
}

/// True if new records are the only change.
fn is_commit(report: &Progress, before: &Progress) -> bool {
    let Progress { commit_end, tip_timestamp, .. } = *before;
    commit_end < report.commit_end
        && *before == Progress { commit_end, tip_timestamp, ..report.clone() }
}
