//! The state of tiered storage.

use std::iter::Sum;

/// The state of one shard, or of several.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TierStatus {
    /// The objects that have not expired.
    pub bucket_bytes: u64,
    /// Why uploads, reads or deletions fail or are late, for people.
    pub problem: Option<String>,
}

impl Sum for TierStatus {
    fn sum<I: Iterator<Item = TierStatus>>(all: I) -> TierStatus {
        all.fold(TierStatus::default(), |sum, next| TierStatus {
            bucket_bytes: sum.bucket_bytes.saturating_add(next.bucket_bytes),
            problem: sum.problem.or(next.problem),
        })
    }
}
