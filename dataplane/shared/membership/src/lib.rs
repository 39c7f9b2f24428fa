//! The wanted and the actual replicas of a shard, and the steps between them.
//!
//! ```text
//!  operator ── Placement, in the catalog ──► leader: Members::next_step ──► Members, in the log
//!      ▲                                                                        │
//!      └──────────────────────────── Members::confirm ◄─────────────────────────┘
//! ```
//!
//! The operator only names pods. The leader finds the replicas on these pods and changes the members by itself, so a lost
//! replica is replaced while the operator is down.

mod members;
mod placement;

pub use members::{Member, Members, Role};
pub use placement::Placement;

/// Identifies a replica within its group. It is random, not zero, and stored only in the replica's log, so a pod with an
/// empty volume cannot vote with what it has forgotten.
pub type MemberId = u64;
