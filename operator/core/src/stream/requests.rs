//! Requests to the pods of a shard: their calls in the protocol between pods, and the meaning of the answers.

use std::collections::BTreeMap;

use model::{Offset, ShardId, UnixMillis};
use resource_rules::identity::FormerStream;
use resources::StreamStatus;
use wire::{Call, LogInfo, Refusal, Reply, ShardRef};

pub(super) const UNEXPECTED: &str = "the pod sent an unexpected reply; it may have another version";

/// The reply of one pod to a call, or the reason why there is none.
pub type PodAnswer = Result<Reply, String>;

/// The log of a shard on each pod that has answered; `None` for a pod without one.
pub type PodLogs = BTreeMap<String, Option<LogInfo>>;

/// The former streams on each pod.
pub type FormerStreams = BTreeMap<String, Vec<FormerStream>>;

/// A request about a shard, which goes to all its pods at once. Requests are idempotent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardRequest {
    pub pods: Vec<String>,
    pub shard: ShardId,
    pub action: ShardAction,
}

/// The action that a pod performs on a shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShardAction {
    /// Create the log of the shard.
    Open,
    /// Report the id and the members of the log.
    Inspect,
    /// Both, for the first log of a replicated shard.
    OpenAndInspect,
    /// Close the shard permanently. Among replicas, only the leader does that.
    Close,
    /// Delete the log of the shard.
    Remove,
    /// Upload the last records of a deleted stream, and keep the log.
    Upload,
    /// Read the roots in the bucket, to find the shards that replace this pending one.
    PlanRestore,
    /// List the former streams on the volume. All pods have to answer.
    ListFormerStreams,
}

/// The result of a request.
#[derive(Clone, Debug, PartialEq)]
pub enum PodReply {
    /// The log of the shard exists and takes records.
    Opened,
    Logs(PodLogs),
    /// The shard is closed permanently.
    Closed {
        /// The offset after its last record.
        end: Offset,
        /// The time at which the shard was closed.
        at: UnixMillis,
    },
    /// All logs of the shard are deleted.
    Removed,
    /// The bucket has all records of the shard.
    Uploaded,
    /// The shards, origins and boundaries with which the stream is restored.
    RestorePlan(Box<StreamStatus>),
    FormerStreams(FormerStreams),
    /// The action failed, for this reason.
    Failed(String),
}

impl ShardRequest {
    /// The calls for each pod. A call follows only if the pod has answered the previous one with `Done`.
    #[must_use]
    pub fn calls(&self, stream: u64, now: UnixMillis) -> Vec<Call> {
        let shard = ShardRef { stream, shard: self.shard };
        match self.action {
            ShardAction::Open => vec![Call::Open(shard)],
            ShardAction::Inspect => vec![Call::GetLogInfo(shard)],
            ShardAction::OpenAndInspect => vec![Call::Open(shard), Call::GetLogInfo(shard)],
            ShardAction::Close => vec![Call::Close { shard, at: now }],
            ShardAction::PlanRestore => vec![Call::PlanRestore(shard)],
            ShardAction::ListFormerStreams => vec![Call::ListFormerStreams(shard)],
            ShardAction::Remove => vec![Call::Remove(shard)],
            ShardAction::Upload => vec![Call::Upload(shard)],
        }
    }

    /// Combines the last answer of each pod, in the order of the pods.
    #[must_use]
    pub fn reply(&self, answers: &[PodAnswer]) -> PodReply {
        let are_done = answers.iter().all(|answer| *answer == Ok(Reply::Done));
        let reply = match self.action {
            ShardAction::Open => are_done.then_some(PodReply::Opened),
            ShardAction::Remove => are_done.then_some(PodReply::Removed),
            ShardAction::Upload => are_done.then_some(PodReply::Uploaded),
            ShardAction::PlanRestore => answers.iter().find_map(|answer| match answer {
                Ok(Reply::RestorePlan(plan)) => {
                    serde_json::from_slice(plan).ok().map(PodReply::RestorePlan)
                }
                Ok(Reply::Refused(Refusal::Failed(why))) => Some(PodReply::Failed(why.clone())),
                _ => None,
            }),
            ShardAction::ListFormerStreams => {
                let list = |(pod, answer): (&String, &PodAnswer)| match answer {
                    Ok(Reply::FormerStreams(json)) => {
                        Ok((pod.clone(), serde_json::from_slice(json).or(Err(UNEXPECTED))?))
                    }
                    _ => Err(failure_reason(std::slice::from_ref(answer))),
                };
                let all: Result<_, String> = self.pods.iter().zip(answers).map(list).collect();
                Some(all.map_or_else(PodReply::Failed, PodReply::FormerStreams))
            }
            ShardAction::Close => answers.iter().find_map(|answer| match answer {
                Ok(Reply::Closed { end, at }) => Some(PodReply::Closed { end: *end, at: *at }),
                _ => None,
            }),
            ShardAction::Inspect | ShardAction::OpenAndInspect => {
                let log = |(pod, answer): (&String, &PodAnswer)| match answer {
                    Ok(Reply::Log(log)) => Some((pod.clone(), Some(log.clone()))),
                    Ok(Reply::Refused(Refusal::NotHere)) => Some((pod.clone(), None)),
                    _ => None,
                };
                let logs: PodLogs = self.pods.iter().zip(answers).filter_map(log).collect();
                (!logs.is_empty()).then_some(PodReply::Logs(logs))
            }
        };
        reply.unwrap_or_else(|| PodReply::Failed(failure_reason(answers)))
    }
}

/// The first failure among the answers. Followers always refuse, so their answers explain the least.
#[must_use]
pub fn failure_reason(answers: &[PodAnswer]) -> String {
    let failure = |answer: &PodAnswer| match answer {
        Ok(Reply::Done | Reply::Refused(Refusal::NotLeader)) => None,
        Ok(Reply::Refused(refusal)) => Some(format!("the pod refuses: {refusal:?}")),
        Ok(_) => Some(UNEXPECTED.to_owned()),
        Err(why) => Some(why.clone()),
    };
    answers.iter().find_map(failure).unwrap_or_else(|| "no replica leads the shard".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_leader_has_to_close_a_shard_but_all_pods_have_to_remove_it() {
        let reply = |action, answers: &[PodAnswer]| {
            let pods = (0..answers.len()).map(|ordinal| ordinal.to_string()).collect();
            ShardRequest { pods, shard: ShardId(0), action }.reply(answers)
        };
        let failed = |why: &str| PodReply::Failed(why.to_owned());
        let follower = || Ok(Reply::Refused(Refusal::NotLeader));
        let down = || Err("down".to_owned());
        let (end, at) = (Offset(7), UnixMillis(8));
        assert_eq!(
            reply(ShardAction::Close, &[follower(), down(), Ok(Reply::Closed { end, at })]),
            PodReply::Closed { end, at }
        );
        assert_eq!(reply(ShardAction::Close, &[follower(), down()]), failed("down"));
        assert_eq!(reply(ShardAction::Close, &[follower()]), failed("no replica leads the shard"));
        assert_eq!(reply(ShardAction::Remove, &[Ok(Reply::Done), down()]), failed("down"));
        assert_eq!(
            reply(ShardAction::Inspect, &[down(), Ok(Reply::Refused(Refusal::NotHere))]),
            PodReply::Logs([("1".to_owned(), None)].into())
        );
    }
}
