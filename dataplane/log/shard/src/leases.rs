//! Leases ensure that only one process at a time reads a shard for a consumer.
//!
//! A lease expires unless it is renewed. With one replica, leases exist only in memory, and end with the shard's
//! process. A replicated shard commits each change of the holder, so that a new leader knows it. Only
//! the holder of the lease can store the consumer's checkpoints. The holder's id is a fencing token, like the
//! sequencers of Chubby: a process whose lease has expired cannot overwrite the checkpoints of its successor.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::time::Instant;
use wire::LEASE;

use crate::machine::{CONSUMERS_MAX, belongs_to};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lease {
    /// The lease covers the checkpoints `CONSUMER` and `CONSUMER/...`.
    pub consumer: String,
    /// The id of the process that claims the lease. It is unique among all processes.
    pub holder: u64,
}

impl Lease {
    pub(crate) fn covers(&self, name: &str) -> bool {
        belongs_to(name, &self.consumer)
    }
}

/// The result of claiming a lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Claim {
    /// The caller holds the lease for the next [`LEASE`].
    Granted {
        /// True when another process has tried to claim the lease since it was last renewed.
        is_wanted: bool,
    },
    /// Another process holds the lease, or the lease has not been vacant for long enough.
    Held,
}

pub(crate) struct Leases {
    /// The time at which the shard's process started, or the leader was elected.
    since: Instant,
    taken: BTreeMap<String, Taken>,
}

struct Taken {
    /// The last holder. The lease may have expired.
    holder: u64,
    until: Instant,
    is_wanted: bool,
}

impl Leases {
    pub(crate) fn new(now: Instant) -> Leases {
        Leases { since: now, taken: BTreeMap::new() }
    }

    /// Claims or renews a lease. The lease of another process is granted only after it has been vacant for
    /// `vacant_for`.
    pub(crate) fn claim(&mut self, lease: &Lease, vacant_for: Duration, now: Instant) -> Claim {
        if self.request(lease, vacant_for, now) { self.grant(lease, now) } else { Claim::Held }
    }

    /// Returns true if the lease can be granted. Otherwise its holder learns of the request.
    pub(crate) fn request(&mut self, lease: &Lease, vacant_for: Duration, now: Instant) -> bool {
        if CONSUMERS_MAX <= self.taken.len() {
            self.taken.retain(|_, taken| now < taken.until);
        }
        let Some(taken) = self.taken.get_mut(&lease.consumer) else {
            return self.since + vacant_for <= now && self.taken.len() < CONSUMERS_MAX;
        };
        let is_held = taken.holder != lease.holder && now < taken.until + vacant_for;
        // A claim that accepts a waiting time does not request the lease from its holder.
        taken.is_wanted |= is_held && vacant_for.is_zero();
        !is_held
    }

    pub(crate) fn grant(&mut self, lease: &Lease, now: Instant) -> Claim {
        let taken = Taken { holder: lease.holder, until: now + LEASE, is_wanted: false };
        let before = self.taken.insert(lease.consumer.clone(), taken);
        let is_wanted = before.is_some_and(|it| it.holder == lease.holder && it.is_wanted);
        Claim::Granted { is_wanted }
    }

    /// The leases that have not expired.
    pub(crate) fn held(&self, now: Instant) -> impl Iterator<Item = Lease> {
        let held = self.taken.iter().filter(move |(_, taken)| now < taken.until);
        held.map(|(consumer, taken)| Lease { consumer: consumer.clone(), holder: taken.holder })
    }

    /// Returns a consumer whose lease has expired.
    pub(crate) fn expired(&self, now: Instant) -> Option<&String> {
        self.taken.iter().find(|(_, taken)| taken.until <= now).map(|(consumer, _)| consumer)
    }

    pub(crate) fn forget(&mut self, consumer: &str) {
        self.taken.remove(consumer);
    }

    /// Releases a lease if the caller holds it.
    pub(crate) fn release(&mut self, lease: &Lease, now: Instant) {
        let taken = self.taken.get_mut(&lease.consumer);
        if let Some(taken) = taken.filter(|taken| taken.holder == lease.holder) {
            taken.until = taken.until.min(now);
        }
    }

    /// True when a lease that has not expired covers this checkpoint.
    pub(crate) fn is_taken(&self, name: &str, now: Instant) -> bool {
        self.taken.iter().any(|(consumer, taken)| {
            now < taken.until && Lease { consumer: consumer.clone(), holder: 0 }.covers(name)
        })
    }

    /// True when this process was the last holder of the lease, even if the lease has expired.
    pub(crate) fn is_last_holder(&self, lease: &Lease) -> bool {
        self.taken.get(&lease.consumer).is_some_and(|taken| taken.holder == lease.holder)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GRANTED: Claim = Claim::Granted { is_wanted: false };

    fn of(holder: u64) -> Lease {
        Lease { consumer: "delivery".to_owned(), holder }
    }

    #[test]
    fn a_lease_has_one_holder_until_it_expires_or_is_released() {
        let start = Instant::now();
        let mut leases = Leases::new(start);
        let at = |seconds: u64| start + Duration::from_secs(seconds);
        let now = Duration::ZERO;
        assert!(!leases.is_last_holder(&of(1)));
        assert_eq!(leases.claim(&of(1), now, at(0)), GRANTED);
        assert_eq!(leases.claim(&of(2), now, at(9)), Claim::Held);
        assert_eq!(leases.claim(&of(1), now, at(9)), Claim::Granted { is_wanted: true });
        assert_eq!(leases.claim(&of(1), now, at(9)), GRANTED);
        assert_eq!(leases.claim(&of(2), now, at(18)), Claim::Held);
        assert!(leases.is_last_holder(&of(1)), "it may be renewed late");
        assert_eq!(leases.claim(&of(2), now, at(19)), GRANTED);
        assert!(leases.is_last_holder(&of(2)) && !leases.is_last_holder(&of(1)));
        leases.release(&of(1), at(20));
        assert_eq!(leases.claim(&of(1), now, at(20)), Claim::Held);
        assert!(leases.is_taken("delivery/intent", at(20)) && !leases.is_taken("other", at(20)));
        leases.release(&of(2), at(20));
        assert!(!leases.is_taken("delivery/intent", at(20)));
        assert_eq!(leases.claim(&of(1), now, at(20)), GRANTED);
    }

    #[test]
    fn a_claim_can_require_that_the_lease_was_vacant_for_a_time() {
        let start = Instant::now();
        let mut leases = Leases::new(start);
        let at = |seconds: u64| start + Duration::from_secs(seconds);
        let long = Duration::from_secs(30);
        assert_eq!(leases.claim(&of(2), long, at(29)), Claim::Held);
        assert_eq!(leases.claim(&of(1), Duration::ZERO, at(29)), GRANTED);
        assert_eq!(leases.claim(&of(2), long, at(68)), Claim::Held);
        assert_eq!(
            leases.claim(&of(1), Duration::ZERO, at(38)),
            GRANTED,
            "and no other process wants it"
        );
        assert_eq!(leases.claim(&of(2), long, at(78)), GRANTED);
        assert_eq!(leases.claim(&of(2), long, at(79)), GRANTED, "it is renewed at once");
    }

    #[test]
    fn a_lease_covers_the_checkpoints_of_its_consumer() {
        let names = ["delivery", "delivery/intent", "delivery2", "deliver", ""];
        let covered: Vec<_> = names.iter().filter(|name| of(1).covers(name)).collect();
        assert_eq!(covered, [&"delivery", &"delivery/intent"]);
    }

    #[test]
    fn expired_leases_do_not_count_towards_the_limit() {
        let start = Instant::now();
        let mut leases = Leases::new(start);
        let of = |number: usize| Lease { consumer: number.to_string(), holder: 1 };
        for number in 0..CONSUMERS_MAX {
            assert_eq!(leases.claim(&of(number), Duration::ZERO, start), GRANTED);
        }
        assert_eq!(leases.claim(&of(CONSUMERS_MAX), Duration::ZERO, start), Claim::Held);
        assert_eq!(leases.claim(&of(CONSUMERS_MAX), Duration::ZERO, start + LEASE), GRANTED);
    }
}
