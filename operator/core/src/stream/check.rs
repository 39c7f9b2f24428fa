//! What the pods of a stream report about its shards when the operator asks them.

use std::collections::{BTreeMap, BTreeSet};

use model::{LogSizes, ShardId};
use wire::{FOLLOWER_BEHIND, FOLLOWER_DAMAGED, Refusal, Reply};

use super::requests::{PodAnswer, UNEXPECTED};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PodCheck {
    /// The pods that cannot use io_uring.
    pub io_uring_refused: Vec<String>,
    /// The sum for one replica of each shard. The pods are asked only below the newest format level.
    pub sizes: LogSizes,
    /// Why the tiered storage of a shard fails or is late.
    pub bucket_problem: Option<String>,
    /// The shards that would take records. A shard can be neither here nor in `failures`, if its replicas name a leader
    /// on a pod that is not ready.
    pub working: BTreeSet<ShardId>,
    /// The shards that would refuse records.
    pub failures: BTreeMap<ShardId, ShardFailure>,
    /// The pods that neither lead a shard nor keep up with its leader, while another pod leads it. Each has a reason.
    pub failed_replicas: BTreeMap<ShardId, BTreeMap<String, String>>,
}

/// Why a shard would refuse records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ShardFailure {
    /// Its log is missing or damaged, or its replicas cannot elect a leader.
    Log(String),
    /// Its records are not at fault, as with a full disk or a pod that does not answer.
    Other(String),
}

impl ShardFailure {
    pub(super) fn why(&self) -> &String {
        let (ShardFailure::Log(why) | ShardFailure::Other(why)) = self;
        why
    }
}

const NO_LEADER: &str = "the replicas have no leader. Check that these pods can reach each other. If they can, most replicas are lost";
const NOT_OPENED: &str = "the pod has not opened the shard";
const NOT_FOLLOWING: &str = "the replica has no contact with the leader";

/// True for the failures that each new replica has until it has caught up.
pub(super) fn is_normal_while_joining(why: &str) -> bool {
    [NOT_OPENED, NOT_FOLLOWING, FOLLOWER_BEHIND].contains(&why)
}

impl PodCheck {
    /// Adds the first progress that each of a shard's pods has sent.
    pub fn add(&mut self, shard: ShardId, answers: &[(String, PodAnswer)]) {
        let failed = answers.iter().filter_map(|(pod, answer)| Some((pod, failure(answer)?)));
        let mut failed: Vec<_> = failed.collect();
        if !answers.iter().any(|(_, answer)| leads(answer)) {
            // If all follow, their leader is on a pod that is not ready.
            failed.retain(|(_, it)| {
                ![FOLLOWER_BEHIND, FOLLOWER_DAMAGED].contains(&it.why().as_str())
            });
            self.failures.extend(cause(failed).map(|cause| (shard, cause)));
            return;
        }
        self.working.insert(shard);
        if !failed.is_empty() {
            let why = |(pod, failure): (&String, ShardFailure)| match failure.why().as_str() {
                NO_LEADER => (pod.clone(), NOT_FOLLOWING.to_owned()),
                why => (pod.clone(), why.to_owned()),
            };
            self.failed_replicas.insert(shard, failed.into_iter().map(why).collect());
        }
    }

    #[must_use]
    pub fn has_failures(&self) -> bool {
        !self.failures.is_empty() || !self.failed_replicas.is_empty()
    }
}

fn leads(answer: &PodAnswer) -> bool {
    matches!(answer, Ok(Reply::Progress(progress)) if progress.unavailable.is_none())
}

/// The failure that explains why a shard has no leader. The log is at fault only if nothing else is.
fn cause(failed: Vec<(&String, ShardFailure)>) -> Option<ShardFailure> {
    let is_replicated = 1 < failed.len();
    let failures = failed.into_iter().map(|(_, failure)| match failure.why() == NOT_OPENED {
        // A pod that joins or leaves a group has no log, which cannot be the case for all of them.
        true if is_replicated => ShardFailure::Log("no log found".to_owned()),
        _ => failure,
    });
    failures
        .min_by_key(|failure| (matches!(failure, ShardFailure::Log(_)), failure.why() != NO_LEADER))
}

fn failure(answer: &PodAnswer) -> Option<ShardFailure> {
    let (refusal, has_leader) = match answer {
        Ok(Reply::Progress(progress)) => {
            (progress.unavailable.as_ref()?, progress.leader.is_some())
        }
        Ok(Reply::Refused(refusal)) => (refusal, false),
        Ok(_) => return Some(ShardFailure::Other(UNEXPECTED.to_owned())),
        Err(why) => return Some(ShardFailure::Other(why.clone())),
    };
    Some(ShardFailure::Other(match refusal {
        Refusal::NotLeader if has_leader => return None,
        Refusal::NotLeader => return Some(ShardFailure::Log(NO_LEADER.to_owned())),
        Refusal::Failed(why) => return Some(ShardFailure::Log(why.clone())),
        Refusal::DiskFull => "the disk is full".to_owned(),
        Refusal::NotHere => NOT_OPENED.to_owned(),
        Refusal::NoKey(number) => format!("data key {number} of the stream is not available"),
        other => format!("the pod refuses: {other:?}"),
    }))
}

#[cfg(test)]
mod tests {
    use model::{Offset, UnixMillis};
    use wire::{Leader, Progress};

    use super::*;

    fn progress(unavailable: Option<Refusal>, has_leader: bool) -> PodAnswer {
        Ok(Reply::Progress(Progress {
            commit_end: Offset(0),
            tip_timestamp: UnixMillis(0),
            closed_at: None,
            unavailable,
            leader: has_leader.then(|| Leader { term: 2, pod: "0".to_owned() }),
            uploaded_end: Offset(0),
        }))
    }

    fn check<const N: usize>(answers: [PodAnswer; N]) -> PodCheck {
        let answers: Vec<_> = (0..N).map(|ordinal| ordinal.to_string()).zip(answers).collect();
        let mut check = PodCheck::default();
        check.add(ShardId(0), &answers);
        check
    }

    #[test]
    fn a_shard_fails_only_without_a_leader() {
        let (leader, follower) =
            (|| progress(None, true), || progress(Some(Refusal::NotLeader), true));
        let (alone, full) = (
            || progress(Some(Refusal::NotLeader), false),
            || progress(Some(Refusal::DiskFull), true),
        );
        assert!(!check([leader(), follower(), follower()]).has_failures());

        let degraded = check([leader(), follower(), full()]);
        assert!(degraded.failures.is_empty());
        assert_eq!(degraded.failed_replicas[&ShardId(0)]["2"], "the disk is full");

        let behind = || progress(Some(Refusal::Failed(FOLLOWER_BEHIND.into())), true);
        let degraded = check([leader(), behind(), follower()]);
        assert_eq!(degraded.failed_replicas[&ShardId(0)]["1"], FOLLOWER_BEHIND);
        assert!(!check([behind(), follower()]).has_failures());

        let cause = |check: PodCheck| check.failures[&ShardId(0)].clone();
        assert_eq!(cause(check([alone(), alone(), alone()])), ShardFailure::Log(NO_LEADER.into()));
        let not_here = || Ok(Reply::Refused(Refusal::NotHere));
        assert_eq!(cause(check([not_here(), alone()])), ShardFailure::Log(NO_LEADER.into()));
        assert_eq!(cause(check([not_here()])), ShardFailure::Other(NOT_OPENED.into()));
        let not_lost = ShardFailure::Other("the disk is full".into());
        assert_eq!(cause(check([alone(), full(), full()])), not_lost);
    }
}
