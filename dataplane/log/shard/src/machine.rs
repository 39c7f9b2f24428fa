//! The state machine of a shard: its closing time, and the checkpoints of its consumers.
//!
//! Commands are entries of the shard's log. The head of each new segment has an image (a snapshot) of the
//! state, so that older commands can be trimmed.

use std::collections::BTreeMap;

use model::{Offset, UnixMillis};
use serde::{Deserialize, Serialize};

/// The maximum number of checkpoints of one shard. It bounds the size of the image. A delivery stream has three
/// checkpoints.
pub const CONSUMERS_MAX: usize = 1_024;
/// The checkpoint from which on records are not deleted because of the size of the log, only because of their age. Users
/// cannot give this name to a consumer.
pub const RETENTION_HOLD: &str = "@hold";
/// The maximum length of a consumer's name, as in AWS.
pub(crate) const CONSUMER_NAME_BYTES_MAX: usize = 128;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StateMachine {
    /// In Unix milliseconds.
    closed_at: Option<u64>,
    /// The checkpoints by name. Most of them are the offset that the consumer reads next.
    checkpoints: BTreeMap<String, u64>,
}

/// A change of the state, in the format of the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub(crate) enum Command {
    Close {
        at: u64,
    },
    /// Stores a checkpoint: all records before `next` are processed.
    Checkpoint {
        consumer: String,
        next: u64,
    },
    /// Deletes the checkpoints `CONSUMER` and `CONSUMER/...`.
    Forget {
        consumer: String,
    },
}

/// True when `name` is the checkpoint `CONSUMER` or `CONSUMER/...`.
pub(crate) fn belongs_to(name: &str, consumer: &str) -> bool {
    let below = name.strip_prefix(consumer);
    below.is_some_and(|below| below.is_empty() || below.starts_with('/'))
}

impl StateMachine {
    #[must_use]
    pub fn closed_at(&self) -> Option<UnixMillis> {
        self.closed_at.map(UnixMillis)
    }

    /// Returns the state of a shard in another process. The checkpoints of such a shard are not known here.
    pub(crate) fn closed(at: Option<UnixMillis>) -> StateMachine {
        StateMachine { closed_at: at.map(|at| at.0), checkpoints: BTreeMap::new() }
    }

    /// Returns the offset that `consumer` reads next.
    #[must_use]
    pub fn checkpoint(&self, consumer: &str) -> Option<Offset> {
        self.checkpoints.get(consumer).copied().map(Offset)
    }

    /// False when a new checkpoint with the name `consumer` would exceed a limit.
    pub(crate) fn admits(&self, consumer: &str) -> bool {
        consumer.len() <= CONSUMER_NAME_BYTES_MAX
            && (self.checkpoints.contains_key(consumer) || self.checkpoints.len() < CONSUMERS_MAX)
    }

    pub(crate) fn apply(&mut self, command: Command) {
        match command {
            Command::Close { at } => self.closed_at = self.closed_at.or(Some(at)),
            Command::Checkpoint { consumer, next } => {
                self.checkpoints.insert(consumer, next);
            }
            Command::Forget { consumer } => {
                self.checkpoints.retain(|name, _| !belongs_to(name, &consumer));
            }
        }
    }

    /// Rebuilds the state from its image and the commands after it.
    ///
    /// # Errors
    /// Another version of this program has written the log.
    pub(crate) fn recover(
        recovered: &shard_log::Recovered,
    ) -> Result<StateMachine, serde_json::Error> {
        let mut machine = match recovered.image.as_slice() {
            [] => StateMachine::default(),
            image => serde_json::from_slice(image)?,
        };
        for command in &recovered.commands {
            machine.apply(serde_json::from_slice(&command.payload)?);
        }
        Ok(machine)
    }

    pub(crate) fn image(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("a map with string keys has a JSON form")
    }
}

impl Command {
    pub(crate) fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("an enum of strings and numbers has a JSON form")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn checkpoint(consumer: &str, next: u64) -> Command {
        Command::Checkpoint { consumer: consumer.to_owned(), next }
    }

    #[test]
    fn an_image_and_the_later_commands_restore_the_state() {
        let commands = [
            checkpoint("delivery", 5),
            checkpoint("analytics", 7),
            checkpoint("analytics/intent", 8),
            checkpoint("analytics2", 3),
            checkpoint("delivery", 9),
            Command::Forget { consumer: "analytics".to_owned() },
            Command::Close { at: 1_000 },
            Command::Close { at: 2_000 },
        ];
        let mut whole = StateMachine::default();
        for command in &commands {
            whole.apply(command.clone());
        }
        for cut in 0..=commands.len() {
            let mut early = StateMachine::default();
            commands[..cut].iter().cloned().for_each(|command| early.apply(command));
            let rest = commands[cut..].iter().enumerate();
            let recovered = shard_log::Recovered {
                image: early.image(),
                commands: rest
                    .map(|(at, command)| shard_log::Command {
                        index: at as u64,
                        payload: command.encode().into(),
                    })
                    .collect(),
                ..shard_log::Recovered::default()
            };
            assert_eq!(StateMachine::recover(&recovered).unwrap(), whole);
        }
        assert_eq!(whole.checkpoint("delivery"), Some(Offset(9)));
        assert_eq!(whole.checkpoint("analytics"), None);
        assert_eq!(whole.checkpoint("analytics/intent"), None);
        assert_eq!(whole.checkpoint("analytics2"), Some(Offset(3)));
        assert_eq!(whole.closed_at(), Some(UnixMillis(1_000)));
    }

    #[test]
    fn checkpoints_are_bounded_and_the_image_fits_a_segment_head() {
        let mut machine = StateMachine::default();
        for number in 0..CONSUMERS_MAX {
            let consumer = format!("{number:0>width$}", width = CONSUMER_NAME_BYTES_MAX);
            assert!(machine.admits(&consumer));
            machine.apply(checkpoint(&consumer, u64::MAX));
        }
        assert!(!machine.admits("one more"));
        assert!(machine.image().len() <= shard_log::format::IMAGE_BYTES_MAX);
    }

    #[test]
    fn an_image_with_unknown_fields_is_refused() {
        let recovered = shard_log::Recovered {
            image: br#"{"closed_at":null,"checkpoints":{},"leader":3}"#.to_vec(),
            ..shard_log::Recovered::default()
        };
        assert!(StateMachine::recover(&recovered).is_err());
    }
}
