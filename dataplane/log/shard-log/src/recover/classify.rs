//! Decides which of the found segment files belong to the log. The decision depends only on the arguments, and
//! performs no I/O.
//!
//! Exactly one row of this table applies to each file. The *chain* consists of the last segment with a valid
//! head, the previous segment that this head refers to, the one before that, and so on.
//!
//! ```text
//!      head    a later    in the   holds      a chain member
//!      valid   head is    chain    batches    before it is
//!              valid                          missing           result
//!  @A  yes     no         -        -          -                 active
//!  @B  yes     yes        yes      -          -                 sealed
//!  @C  -       yes        no       -          no                truncated: removed
//!  @D  no      yes        yes      -          -                 damaged: refused
//!  @E  no      no         -        yes        -                 damaged: refused
//!  @F  no      no         -        no         -                 prepared, never used: removed
//!  @G  -       yes        no       -          yes               a segment is missing: refused
//! ```

use std::collections::VecDeque;
use std::path::Path;

use crate::error::{Corruption, OpenError};
use crate::format::{BatchHeader, PackLayout, SegmentHead};
use crate::segment;

/// The file of a segment, and its head if that is valid.
pub(super) struct FoundSegment<F> {
    pub(super) number: u64,
    pub(super) file: F,
    pub(super) head: Option<Head>,
    /// True when the file contains batches of this segment. Determined only if there is no valid head.
    pub(super) holds_batches: bool,
}

pub(crate) struct Head {
    pub(super) header: BatchHeader,
    pub(crate) payload: SegmentHead,
    pub(crate) pack: Option<PackLayout>,
}

/// The numbers of the segments that belong to the log, the oldest first, and of the files to be removed.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Classification {
    pub(super) chain: Vec<u64>,
    pub(super) removed: Vec<u64>,
}

/// Why the files are not a valid log.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Damage {
    Head { segment: u64 },
    Missing { segment: u64 },
}

impl Damage {
    pub(super) fn at(self, directory: &Path) -> OpenError {
        let (number, what) = match self {
            Damage::Head { segment } => (segment, "the segment's head is damaged"),
            Damage::Missing { segment } => (segment, "the segment is missing"),
        };
        let path = segment::path(directory, number);
        OpenError::Corrupt(Corruption { path, position: 0, what: what.to_owned() })
    }
}

/// The columns of the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Facts {
    head_valid: bool,
    later_head_valid: bool,
    in_chain: bool,
    holds_batches: bool,
    /// True when a segment of the chain is missing, and this file is older.
    behind_gap: bool,
}

/// The results in the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Case {
    /// The segment belongs to the chain: @A and @B.
    Chain,
    /// The file is left over: @C and @F.
    Leftover,
    /// The head is damaged: @D and @E.
    DamagedHead,
    /// A segment is missing: @G.
    Gap,
}

fn case(facts: Facts) -> Case {
    let Facts { head_valid, later_head_valid, in_chain, holds_batches, behind_gap } = facts;
    match (head_valid, later_head_valid, in_chain) {
        (true, false, _) => Case::Chain,                         // @A
        (true, true, true) => Case::Chain,                       // @B
        (false, true, true) => Case::DamagedHead,                // @D
        (_, true, false) if behind_gap => Case::Gap,             // @G
        (_, true, false) => Case::Leftover,                      // @C
        (false, false, _) if holds_batches => Case::DamagedHead, // @E
        (false, false, _) => Case::Leftover,                     // @F
    }
}

/// Applies the table to all files.
pub(super) fn classify<F>(found: &[FoundSegment<F>]) -> Result<Classification, Damage> {
    let last_valid = found.iter().rfind(|segment| segment.head.is_some()).map(|s| s.number);
    let (chain, missing) = chain(found, last_valid);
    let mut removed = Vec::new();
    for segment in found {
        let facts = Facts {
            head_valid: segment.head.is_some(),
            later_head_valid: last_valid.is_some_and(|last| segment.number < last),
            in_chain: chain.contains(&segment.number),
            holds_batches: segment.holds_batches,
            behind_gap: missing.is_some_and(|missing| segment.number < missing),
        };
        match case(facts) {
            Case::Chain => {}
            Case::Leftover => removed.push(segment.number),
            Case::DamagedHead => {
                return Err(Damage::Head { segment: segment.number });
            }
            Case::Gap => {
                let missing = missing.expect("a file is behind a gap only when there is one");
                return Err(Damage::Missing { segment: missing });
            }
        }
    }
    Ok(Classification { chain, removed })
}

/// Returns the chain, the oldest segment first. If the previous segment of its oldest member is missing, also
/// returns that segment's number.
fn chain<F>(found: &[FoundSegment<F>], last_valid: Option<u64>) -> (Vec<u64>, Option<u64>) {
    let mut chain = VecDeque::new();
    let mut next = last_valid;
    while let Some(number) = next {
        let Ok(at) = found.binary_search_by_key(&number, |segment| segment.number) else {
            break;
        };
        chain.push_front(number);
        let previous = found[at].head.as_ref().and_then(|head| head.payload.previous.as_ref());
        // The previous segment always has a lower number, so the loop ends.
        next = previous.map(|previous| previous.number).filter(|previous| *previous < number);
    }
    (chain.into(), next)
}

#[cfg(test)]
mod tests;
