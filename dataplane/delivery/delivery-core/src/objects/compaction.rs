//! Selects small objects that are merged into a large one, and names the large object.
//!
//! ```text
//!  objects, in the order of their keys ─► Planner ─► Merge: small objects, and the key of the large one
//!  Merge ─► journal ─► Merge, after a crash
//! ```
//!
//! Only objects of one folder and of the current configuration are merged, so they have the same format. An
//! object is merged again only if the result is at least 1.5 times as large. Therefore each record of a growing
//! folder is copied only a few times, and not with each merge.

use model::guid::{guid, guid_of};
use serde::{Deserialize, Serialize};

use super::naming::Naming;

/// The maximum number of objects in a merge. The journal has room for this number of names.
pub const INPUTS_MAX: usize = 1_000;
/// The maximum size of a journal: all names have their maximum length.
pub const JOURNAL_BYTES_MAX: usize = INPUTS_MAX * 2 * super::KEY_BYTES_MAX;

/// An object in a listing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listed {
    pub key: String,
    pub bytes: u64,
}

/// A merge of several objects into one. A merge that is repeated has the same result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Merge {
    /// The number of the merge in its delivery stream, so that readers can detect a missing merge.
    pub number: u64,
    /// The key of the large object. This key is derived from the keys of the small objects, so a repeated merge
    /// replaces the same object.
    pub output: String,
    /// The keys of the small objects.
    pub inputs: Vec<String>,
}

impl Merge {
    /// Encodes the journal, which is stored in the bucket before the merge and remains there until the next
    /// merge.
    #[must_use]
    pub fn journal(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("texts are JSON")
    }

    /// Decodes a journal. Returns `None` if the bytes are not a journal.
    #[must_use]
    pub fn from_journal(bytes: &[u8]) -> Option<Merge> {
        serde_json::from_slice(bytes).ok().filter(|merge: &Merge| merge.inputs.len() <= INPUTS_MAX)
    }

    /// Plans a merge of some of these objects, and returns it together with the selected objects. Returns `None`
    /// when a merge is not worthwhile.
    #[must_use]
    pub fn of(
        naming: &Naming,
        number: u64,
        mut objects: Vec<Listed>,
    ) -> Option<(Merge, Vec<Listed>)> {
        // An object with more than two thirds of all bytes is not merged until there are more objects.
        loop {
            let total: u64 = objects.iter().map(|object| object.bytes).sum();
            let largest = objects.iter().enumerate().max_by_key(|(_, object)| object.bytes)?;
            if largest.1.bytes.saturating_mul(3) <= total.saturating_mul(2) {
                break;
            }
            objects.remove(largest.0);
        }
        if objects.len() < 2 {
            return None;
        }
        let inputs: Vec<String> = objects.iter().map(|object| object.key.clone()).collect();
        let mut seed = Vec::from(*b"leat merge v1");
        for key in &inputs {
            // The length before each key ensures that different lists result in different bytes.
            seed.extend((key.len() as u64).to_be_bytes());
            seed.extend(key.as_bytes());
        }
        let first = naming.parse(&inputs[0])?;
        let output = first.renamed(&guid(guid_of(&seed)));
        Some((Merge { number, output, inputs }, objects))
    }
}

/// Groups objects. They have to be added in the order of their keys.
pub struct Planner<'a> {
    naming: &'a Naming,
    bytes_max: u64,
    group: Vec<Listed>,
    bytes: u64,
}

impl Planner<'_> {
    /// Creates a planner. Merged objects have at most about `bytes_max` bytes.
    #[must_use]
    pub fn new(naming: &Naming, bytes_max: u64) -> Planner<'_> {
        Planner { naming, bytes_max, group: Vec::new(), bytes: 0 }
    }

    /// Adds the next object. Returns the previous group if that group is complete. Large objects, and objects
    /// that were named by other programs, are skipped.
    pub fn push(&mut self, object: Listed) -> Option<Vec<Listed>> {
        let folder = self.naming.parse(&object.key)?.folder;
        if object.bytes == 0 || self.bytes_max < object.bytes.saturating_mul(2) {
            return None;
        }
        let fits = self.group.first().is_none_or(|first| {
            let is_beside = self.naming.parse(&first.key).is_some_and(|it| it.folder == folder);
            is_beside
                && self.group.len() < INPUTS_MAX
                && self.bytes + object.bytes <= self.bytes_max
        });
        let complete = if fits { None } else { self.end() };
        self.bytes += object.bytes;
        self.group.push(object);
        complete
    }

    /// Returns the last group.
    pub fn end(&mut self) -> Option<Vec<Listed>> {
        self.bytes = 0;
        let group = std::mem::take(&mut self.group);
        (2 <= group.len()).then_some(group)
    }
}

#[cfg(test)]
mod tests;
