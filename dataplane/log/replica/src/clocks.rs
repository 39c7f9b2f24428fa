//! Compares this pod's wall clock with those of the other members.
//!
//! A clock that is far ahead would make all records expire, and its timestamps would stay in the log. So a replica leads
//! and deletes by age only while a majority has about the same time.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use membership::{MemberId, Members};
use model::{Clock, UnixMillis};
use planted::{Bug, is_planted};
use tokio::time::Instant;

const DIFFERENCE_MAX: Duration = Duration::from_secs(60);

pub(crate) struct Clocks {
    own: Arc<dyn Clock>,
    others: BTreeMap<MemberId, Sample>,
    /// The last time of a leader, which a majority has agreed with. Followers hear only from the leader.
    leader: Option<Sample>,
}

/// The time of another member. It is advanced by the monotonic clock, so a jump of the own clock shows at once.
#[derive(Clone, Copy)]
struct Sample {
    time: UnixMillis,
    received: Instant,
}

impl Clocks {
    pub(crate) fn new(own: Arc<dyn Clock>) -> Clocks {
        Clocks { own, others: BTreeMap::new(), leader: None }
    }

    pub(crate) fn now(&self) -> UnixMillis {
        self.own.now()
    }

    pub(crate) fn record(&mut self, member: MemberId, time: UnixMillis, is_leader: bool) {
        let sample = Sample { time, received: Instant::now() };
        self.others.insert(member, sample);
        if is_leader {
            self.leader = Some(sample);
        }
    }

    pub(crate) fn agrees_with(&self, time: UnixMillis) -> bool {
        is_close(self.now(), time)
    }

    pub(crate) fn forget(&mut self, member: MemberId) {
        self.others.remove(&member);
    }

    /// True when a member has recently sent about the same time.
    pub(crate) fn has_agreed_within(&self, member: MemberId, within: Duration) -> bool {
        let sample = self.others.get(&member).filter(|it| it.received.elapsed() < within);
        sample.is_some_and(|sample| self.agrees_with(sample.at(Instant::now())))
    }

    pub(crate) fn agrees_with_majority(&self, members: &Members, own: MemberId) -> bool {
        let (time, now) = (self.now(), Instant::now());
        let agrees = |id| self.others.get(&id).is_some_and(|sample| is_close(time, sample.at(now)));
        members.is_quorum(|id| id == own || agrees(id))
    }

    pub(crate) fn is_trusted(&self, members: &Members, own: MemberId) -> bool {
        self.leader.is_some_and(|leader| self.agrees_with(leader.at(Instant::now())))
            || self.agrees_with_majority(members, own)
    }
}

impl Sample {
    fn at(&self, now: Instant) -> UnixMillis {
        self.time.saturating_add(now - self.received)
    }
}

fn is_close(left: UnixMillis, right: UnixMillis) -> bool {
    Duration::from_millis(left.0.abs_diff(right.0)) <= DIFFERENCE_MAX
        || is_planted(Bug::TrustOwnClock)
}
