//! The distribution of shards over the processes that share a stream.

use model::ShardId;

/// The part of a stream's shards that one process should read. While the processes assume different numbers of
/// processes, the leases of the shards prevent two of them from reading the same shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Share {
    /// The number of this process, from 0.
    pub ordinal: u32,
    /// The number of processes.
    pub of: u32,
}

impl Share {
    /// The share of a process that runs alone.
    pub const ALL: Share = Share { ordinal: 0, of: 1 };

    /// True when this process should read the shard. If it does not, another process takes over. Shards that
    /// were created together have consecutive ids, so all processes get about the same number of them.
    #[must_use]
    pub fn has(self, shard: ShardId) -> bool {
        shard.0 % self.of.max(1) == self.ordinal
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_shard_is_in_one_share() {
        for of in 1..5 {
            for shard in 0..20 {
                let shares =
                    (0..of).filter(|ordinal| Share { ordinal: *ordinal, of }.has(ShardId(shard)));
                assert_eq!(shares.count(), 1, "shard {shard} of {of}");
            }
        }
        assert!(Share { ordinal: 0, of: 0 }.has(ShardId(3)));
        assert!(!Share { ordinal: 3, of: 2 }.has(ShardId(3)), "a process above the current number");
    }
}
