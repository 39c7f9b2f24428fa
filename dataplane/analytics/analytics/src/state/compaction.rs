//! Size-tiered compaction: chooses the runs that are merged with a new table.

/// The number of runs of similar size that become one, if changes look their keys up in all runs.
pub(super) const FAN_IN_WITH_LOOKUPS: usize = 16;
/// The same number for state with a merge operator. Only merges read its runs, and they need a block of each in memory.
pub(super) const FAN_IN_WITHOUT_LOOKUPS: usize = 128;
/// Smaller runs are merged early, because that costs less than keeping many of them.
const SMALL_RUN_ENTRIES: usize = 4_096;

/// The number of runs that stay as they are. `sizes` has their entries, oldest first, and `entries` those of the table.
/// `obsolete` is the number of all entries that a merge would drop.
pub(super) fn kept_runs(
    sizes: &[usize],
    mut entries: usize,
    obsolete: usize,
    fan_in: usize,
) -> usize {
    if sizes.iter().sum::<usize>() + entries <= 2 * obsolete {
        return 0;
    }
    let mut kept = sizes;
    while let [older @ .., last] = kept
        && *last <= SMALL_RUN_ENTRIES.min(2 * entries)
    {
        (kept, entries) = (older, entries + last);
    }
    let tier = |entries: usize| entries.max(1).ilog(fan_in);
    loop {
        let similar = kept.iter().rev().take_while(|size| tier(**size) <= tier(entries)).count();
        if similar + 1 < fan_in {
            return kept.len();
        }
        let merged;
        (kept, merged) = kept.split_at(kept.len() - similar);
        entries += merged.iter().sum::<usize>();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The largest number of runs, and the mean number of writes of an entry, for tables of the same size with new keys.
    fn costs(tables: usize, entries: usize, fan_in: usize) -> (usize, usize) {
        let (mut sizes, mut written, mut runs_max) = (Vec::new(), 0, 0);
        for _ in 0..tables {
            let merged: usize = sizes.drain(kept_runs(&sizes, entries, 0, fan_in)..).sum();
            sizes.push(merged + entries);
            (written, runs_max) = (written + merged + entries, runs_max.max(sizes.len()));
        }
        (runs_max, written.div_ceil(tables * entries))
    }

    #[test]
    fn runs_are_few_and_entries_are_written_few_times() {
        assert_eq!(costs(4_095, 5_000, FAN_IN_WITH_LOOKUPS), (45, 3));
        assert_eq!(costs(127, 200_000, FAN_IN_WITHOUT_LOOKUPS), (127, 1));
        let (runs, writes) = costs(1_000, 3, FAN_IN_WITHOUT_LOOKUPS);
        assert!(runs < 10 && writes < 10, "{runs} {writes}");
    }
}
