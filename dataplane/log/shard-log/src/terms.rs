//! The terms of a segment's entries, which replication needs without reading the entries.
//!
//! The next segment's head stores them in its field for the hard state, because a further field would make the head
//! invalid for earlier versions:
//!
//! ```text
//!  bytes  field
//!  1      number of terms that begin in the previous segment
//!  16     for each of them: index of its first entry (8), term (8)
//!  rest   the hard state
//! ```
//!
//! Term 1 is not listed. A log that was never replicated has no other term and no hard state, and its field is empty.

use crate::format::HARD_STATE_FIELD_BYTES_MAX;

/// The number of terms that may begin in one segment.
const TERMS_MAX: usize = 128;
const TERM_BYTES: usize = 16;
/// The longest hard state.
pub(crate) const HARD_STATE_BYTES_MAX: usize =
    HARD_STATE_FIELD_BYTES_MAX - 1 - TERMS_MAX * TERM_BYTES;

/// The terms that begin in a segment, each after the index of its first entry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Terms(Vec<(u64, u64)>);

impl Terms {
    /// Adds a term that begins at `index`.
    pub(crate) fn begin(&mut self, index: u64, term: u64) {
        if 1 < term {
            self.0.push((index, term));
        }
    }

    pub(crate) fn is_full(&self) -> bool {
        TERMS_MAX <= self.0.len()
    }

    /// Returns the term of an entry in a segment that begins after an entry of `term_before`.
    pub(crate) fn of(&self, index: u64, term_before: u64) -> u64 {
        let begun = self.0.iter().rfind(|(first, _)| *first <= index);
        begun.map_or(term_before.max(1), |(_, term)| *term)
    }

    /// Removes the terms that begin after `index`.
    pub(crate) fn truncate(&mut self, index: u64) {
        self.0.retain(|(first, _)| *first <= index);
    }

    /// Returns the field of a head.
    pub(crate) fn encode_with(&self, hard_state: &[u8]) -> Vec<u8> {
        if self.0.is_empty() && hard_state.is_empty() {
            return Vec::new();
        }
        let mut field = vec![u8::try_from(self.0.len()).expect("a segment has few terms")];
        for (index, term) in &self.0 {
            field.extend([index.to_le_bytes(), term.to_le_bytes()].as_flattened());
        }
        field.extend(hard_state);
        field
    }

    /// Splits the field of a head into the terms and the hard state.
    pub(crate) fn decode(field: &[u8]) -> Option<(Terms, &[u8])> {
        let Some((count, rest)) = field.split_first() else {
            return Some((Terms::default(), field));
        };
        let (terms, hard_state) = rest.split_at_checked(usize::from(*count) * TERM_BYTES)?;
        let pairs = terms.as_chunks().0.as_chunks().0.iter();
        let terms =
            pairs.map(|[index, term]| (u64::from_le_bytes(*index), u64::from_le_bytes(*term)));
        Some((Terms(terms.collect()), hard_state))
    }
}
