//! The root of a shard: the part of its state machine that a restore needs, in the format of the image.
//!
//! A consumer in a restored installation has a new id. It finds its checkpoints by an *alias*, such as the name of its
//! delivery stream:
//!
//! ```text
//!  before                  after a restore
//!  CONSUMER, CONSUMER/...  restored/ALIAS, restored/ALIAS/...
//!  CONSUMER/alias/ALIAS    restored/ALIAS/start                 the time at which the consumer began
//! ```

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Offset, RESTORED_CONSUMERS, UnixMillis, restored_consumer};
use shard_log::{FirstHead, Position};
use tier::Manifest;

use crate::commit::TERM;
use crate::machine::{StateMachine, belongs_to};

/// The index before the first entry of a restored log. It is not 0, so that new replicas get the image.
pub(crate) const RESTORED_INDEX: u64 = 1;
const ALIAS: &str = "/alias/";
/// The checkpoint with the time at which a shard was last rebuilt with fewer records or older checkpoints than it had. Users
/// cannot give this name to a consumer.
pub const REBUILT_AT: &str = "@rebuilt";

#[must_use]
pub fn alias_checkpoint(consumer: &str, alias: &str) -> String {
    format!("{consumer}{ALIAS}{alias}")
}

#[must_use]
pub fn restored_start(alias: &str) -> String {
    format!("{}/start", restored_consumer(alias))
}

impl StateMachine {
    pub(crate) fn root(&self) -> StateMachine {
        StateMachine { group: None, source_position: None, ..self.clone() }
    }

    /// # Errors
    /// A later version of this program has written the root.
    pub fn from_root(root: &[u8]) -> Result<StateMachine, serde_json::Error> {
        Ok(StateMachine::from_image(root)?.root())
    }

    /// The state for a restored stream, whose consumers have new ids.
    #[must_use]
    pub fn restored(self) -> StateMachine {
        StateMachine { checkpoints: by_alias(&self.checkpoints), ..self }
    }

    pub fn set_manifest(&mut self, manifest: Manifest) {
        self.manifest = (manifest.end() != Offset::FIRST).then(|| Arc::new(manifest));
    }

    /// Takes from a root what a damaged log has lost.
    pub fn complete_from(&mut self, root: StateMachine) {
        if self.uploaded_end() < root.uploaded_end() {
            self.manifest = root.manifest;
        }
        if self.checkpoints.is_empty() {
            self.checkpoints = root.checkpoints;
        }
    }

    /// See [`REBUILT_AT`].
    pub fn mark_rebuilt(&mut self, now: UnixMillis) {
        self.checkpoints.insert(REBUILT_AT.to_owned(), now.0);
    }

    /// The first content of a log that begins at an offset, with this state.
    #[must_use]
    pub fn first_head(&self, offset: Offset) -> FirstHead {
        let timestamp = self.manifest().and_then(|it| it.last_timestamp()).unwrap_or_default();
        let base = Position { index: RESTORED_INDEX, term: TERM, offset, timestamp };
        FirstHead { hard_state: Vec::new(), image: self.image(), base }
    }
}

/// The checkpoints of an earlier restore stay, unless a consumer has gone on from them.
fn by_alias(checkpoints: &BTreeMap<String, u64>) -> BTreeMap<String, u64> {
    let mut restored = checkpoints.clone();
    restored.retain(|name, _| belongs_to(name, RESTORED_CONSUMERS));
    for (marker, start) in
        checkpoints.iter().filter(|(name, _)| !belongs_to(name, RESTORED_CONSUMERS))
    {
        let Some((consumer, alias)) = marker.split_once(ALIAS) else { continue };
        let own =
            checkpoints.iter().filter(|(name, _)| belongs_to(name, consumer) && *name != marker);
        let new = restored_consumer(alias);
        restored.extend(own.map(|(name, next)| (name.replacen(consumer, &new, 1), *next)));
        restored.insert(restored_start(alias), *start);
    }
    restored
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checkpoints_are_restored_by_their_alias() {
        let root = br#"{"closed_at":null,"checkpoints":{"d-1":5,"d-1/copies":3,"d-1/alias/lake":70,"d-10":9,
            "restored/lake":2,"restored/other":1}}"#;
        assert_eq!(
            String::from_utf8(StateMachine::from_root(root).unwrap().restored().image()).unwrap(),
            r#"{"closed_at":null,"checkpoints":{"restored/lake":5,"restored/lake/copies":3,"restored/lake/start":70,"restored/other":1}}"#
        );
    }
}
