//! Offset tokens. They contain the ranges of a shard's records that are committed in a channel.

use std::fmt;
use std::str::FromStr;

use crate::sinks::position::RecordPosition;

/// The largest number of ranges in a token. A token with four ranges has 500 characters. More ranges are rare:
/// they need batches that alternately fail and succeed.
const RANGES_MAX: usize = 4;

/// The positions from `first` to `last`, both inclusive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct PositionRange {
    pub(super) first: RecordPosition,
    pub(super) last: RecordPosition,
}

impl PositionRange {
    fn covers(self, position: RecordPosition) -> bool {
        self.first <= position && position <= self.last
    }
}

/// The committed records among those that may be read again. This is the offset token of the last request.
///
/// All records within the ranges are committed. Records between two ranges failed, and may not be in the backup
/// yet. After a crash only these records are sent again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Progress {
    /// Ranges in the order of the records. There is at least one.
    ranges: Vec<PositionRange>,
    /// A number that makes the tokens of two requests with the same records different.
    attempt: u64,
}

impl Progress {
    /// Returns the state after `range` is committed in addition to `before`.
    pub(super) fn with(before: Option<&Progress>, range: PositionRange, attempt: u64) -> Progress {
        let is_part = |other: &PositionRange| range.covers(other.first) && range.covers(other.last);
        let before = before.map_or(&[][..], |before| &before.ranges);
        let mut ranges: Vec<PositionRange> =
            before.iter().copied().filter(|other| !is_part(other)).collect();
        ranges.push(range);
        ranges.sort_by_key(|range| (range.first, range.last));
        // Remove the oldest ranges, because they are the least likely to be read again.
        ranges.drain(..ranges.len().saturating_sub(RANGES_MAX));
        Progress { ranges, attempt }
    }

    pub(super) fn covers(&self, position: RecordPosition) -> bool {
        self.ranges.iter().any(|range| range.covers(position))
    }

    pub(super) fn newest(&self) -> PositionRange {
        *self.ranges.last().expect("there is a range")
    }
}

impl fmt::Display for Progress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for PositionRange { first, last } in &self.ranges {
            write!(f, "{first}-{last}-")?;
        }
        write!(f, "{}", self.attempt)
    }
}

/// The token was written by another program.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct InvalidToken;

impl FromStr for Progress {
    type Err = InvalidToken;

    fn from_str(text: &str) -> Result<Progress, InvalidToken> {
        let (positions, attempt) = text.rsplit_once('-').ok_or(InvalidToken)?;
        let attempt = attempt.parse().map_err(|_| InvalidToken)?;
        let positions = positions.splitn(2 * RANGES_MAX + 1, '-').map(str::parse);
        let positions: Vec<RecordPosition> =
            positions.collect::<Result<_, _>>().map_err(|_| InvalidToken)?;
        let (pairs, []) = positions.as_chunks() else { return Err(InvalidToken) };
        let range =
            |[first, last]: &[RecordPosition; 2]| PositionRange { first: *first, last: *last };
        let ranges: Vec<PositionRange> = pairs.iter().map(range).collect();
        if ranges.is_empty() || RANGES_MAX < ranges.len() {
            return Err(InvalidToken);
        }
        Ok(Progress { ranges, attempt })
    }
}

#[cfg(test)]
mod tests {
    use connectors::testing::record;
    use expect_test::expect;
    use model::{DeliveryRecord, Origin};

    use super::*;

    fn position(offset: u64, sub: u32) -> RecordPosition {
        let DeliveryRecord { origin, .. } = record(offset, "");
        RecordPosition::from(&Origin { sub, ..origin })
    }

    fn range(first: (u64, u32), last: (u64, u32)) -> PositionRange {
        PositionRange { first: position(first.0, first.1), last: position(last.0, last.1) }
    }

    #[test]
    fn a_token_contains_the_committed_range() {
        let progress = Progress::with(None, range((3, 1), (40, 0)), 7);
        let text = progress.to_string();
        expect!["49670424472731169861061894383147721128543699241099329538.1-49670424472731169861061894383192451383869440520563458050.0-7"].assert_eq(&text);
        assert_eq!(text.parse().as_ref(), Ok(&progress));
        for (at, want) in [
            (position(3, 0), false),
            (position(3, 1), true),
            (position(3, 2), true),
            (position(40, 0), true),
            (position(40, 1), false),
        ] {
            assert_eq!(progress.covers(at), want, "{at}");
        }
    }

    #[test]
    fn a_token_contains_the_newest_ranges() {
        let mut progress = Progress::with(None, range((10, 0), (19, 0)), 7);
        let mut check = |first, last, want: &[u64]| {
            progress = Progress::with(Some(&progress), range((first, 0), (last, 0)), 7);
            assert_eq!(progress.to_string().parse().as_ref(), Ok(&progress));
            let tens = (0..8).filter(|ten| progress.covers(position(10 * ten + 5, 0)));
            assert_eq!(tens.collect::<Vec<_>>(), want);
        };
        check(0, 9, &[0, 1]);
        // The new range covers the existing ones and extends beyond them.
        check(0, 29, &[0, 1, 2]);
        check(40, 49, &[0, 1, 2, 4]);
        check(60, 69, &[0, 1, 2, 4, 6]);
        check(50, 59, &[0, 1, 2, 4, 5, 6]);
        check(70, 79, &[4, 5, 6, 7]);
    }

    #[test]
    fn tokens_of_other_programs_are_invalid() {
        let position = position(3, 1);
        for text in [
            "",
            "0",
            "12",
            "-",
            "--",
            "1.0-2.0-3",
            &format!("{position}-{position}"),
            &format!("{position}-1"),
            "a.0-b.0-1",
        ] {
            assert_eq!(text.parse::<Progress>(), Err(InvalidToken), "{text}");
        }
    }
}
