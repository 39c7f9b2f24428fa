//! The state machine of a shard: its closing time, and the checkpoints of its consumers. A replicated shard also has
//! its members, its settings and the holders of its leases here. Versions without replication refuse such a log.
//! With tiered storage, it also has the manifest of the objects in the bucket. The shard of a mirror has its position in
//! the source.
//!
//! Commands are entries of the shard's log. The head of each new segment has an image (a snapshot) of the
//! state, so that older commands can be trimmed.

use std::collections::BTreeMap;
use std::sync::Arc;

use membership::Members;
use model::{Offset, UnixMillis};
use serde::{Deserialize, Serialize};
use tier::{Change, Manifest};

/// The maximum number of checkpoints of one shard. It bounds the size of the image. A delivery stream has four
/// checkpoints.
pub const CONSUMERS_MAX: usize = 1_024;
/// The maximum number of leases of a replicated shard. Together with all checkpoints, they fit into the image.
pub const HOLDERS_MAX: usize = 512;
/// The checkpoint from which on records are not deleted because of the size of the log, only because of their age. Users
/// cannot give this name to a consumer.
pub const RETENTION_HOLD: &str = "@hold";
/// The lease whose holder may store the source position.
pub const SOURCE_LEASE: &str = "@source";
/// The maximum length of a consumer's name, as in AWS.
pub(crate) const CONSUMER_NAME_BYTES_MAX: usize = 128;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StateMachine {
    /// In Unix milliseconds.
    pub(crate) closed_at: Option<u64>,
    /// The checkpoints by name. Most of them are the offset that the consumer reads next.
    pub(crate) checkpoints: BTreeMap<String, u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) group: Option<Arc<GroupState>>,
    /// `None` until the first upload.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) manifest: Option<Arc<Manifest>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) source_position: Option<Arc<str>>,
}

/// The state that only a replicated shard has. It changes rarely, so copies of the state machine share it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct GroupState {
    pub(crate) members: Members,
    pub(crate) settings: Option<Settings>,
    /// The last holder of each consumer's lease.
    pub(crate) holders: BTreeMap<String, u64>,
}

/// The settings on which replicas must agree, even if the catalog of a pod is out of date.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Settings {
    pub(crate) version: u64,
    pub(crate) retention_seconds: u64,
    pub(crate) retention_bytes: Option<u64>,
    pub(crate) data_key: Option<u32>,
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
    /// Changes the holder of a lease. Renewals are not stored.
    Lease {
        consumer: String,
        holder: Option<u64>,
    },
    Settings(Settings),
    Members(Members),
    Manifest(Change),
    SourcePosition(String),
}

/// True when `name` is the checkpoint `CONSUMER` or `CONSUMER/...`.
pub(crate) fn belongs_to(name: &str, consumer: &str) -> bool {
    let below = name.strip_prefix(consumer);
    below.is_some_and(|below| below.is_empty() || below.starts_with('/'))
}

/// In the image, the source position takes the room of checkpoints.
fn checkpoints_max(source_position: &str) -> usize {
    let bytes = serde_json::to_string(source_position).map_or(usize::MAX, |it| it.len());
    CONSUMERS_MAX.saturating_sub(bytes / CONSUMER_NAME_BYTES_MAX)
}

impl StateMachine {
    #[must_use]
    pub fn closed_at(&self) -> Option<UnixMillis> {
        self.closed_at.map(UnixMillis)
    }

    /// Returns the state of a shard in another process. The checkpoints of such a shard are not known here.
    pub(crate) fn closed(at: Option<UnixMillis>) -> StateMachine {
        StateMachine { closed_at: at.map(|at| at.0), ..StateMachine::default() }
    }

    pub(crate) fn with_uploaded_end(self, end: Offset) -> StateMachine {
        let manifest = (end != Offset::FIRST).then(|| Arc::new(Manifest::with_end(end)));
        StateMachine { manifest, ..self }
    }

    /// `None` unless the shard is a replica in this process, and has applied the founding of its group.
    #[must_use]
    pub fn members(&self) -> Option<&Members> {
        self.group.as_ref().map(|group| &group.members)
    }

    /// The objects in the bucket. Other processes know only where they end.
    #[must_use]
    pub fn manifest(&self) -> Option<&Arc<Manifest>> {
        self.manifest.as_ref()
    }

    /// The offset after the records in the bucket.
    #[must_use]
    pub fn uploaded_end(&self) -> Offset {
        self.manifest.as_ref().map_or(Offset::FIRST, |manifest| manifest.end())
    }

    pub(crate) fn settings(&self) -> Option<Settings> {
        self.group.as_ref()?.settings
    }

    pub(crate) fn holder(&self, consumer: &str) -> Option<u64> {
        self.group.as_ref()?.holders.get(consumer).copied()
    }

    /// The consumers that have had a lease, each with its last holder.
    pub(crate) fn holders(&self) -> impl Iterator<Item = (&String, &u64)> {
        self.group.iter().flat_map(|group| &group.holders)
    }

    /// Returns the offset that `consumer` reads next.
    #[must_use]
    pub fn checkpoint(&self, consumer: &str) -> Option<Offset> {
        self.checkpoints.get(consumer).copied().map(Offset)
    }

    /// False when a new checkpoint with the name `consumer` would exceed a limit.
    pub(crate) fn admits(&self, consumer: &str) -> bool {
        consumer.len() <= CONSUMER_NAME_BYTES_MAX
            && (self.checkpoints.contains_key(consumer)
                || self.checkpoints.len() < checkpoints_max(self.source_position()))
    }

    /// Empty if none is stored.
    pub(crate) fn source_position(&self) -> &str {
        self.source_position.as_deref().unwrap_or_default()
    }

    pub(crate) fn admits_source_position(&self, position: &str) -> bool {
        position.len() <= wire::SOURCE_POSITION_BYTES_MAX
            && self.checkpoints.len() < checkpoints_max(position)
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
            Command::Lease { consumer, holder } => {
                let holders = &mut self.group_mut().holders;
                match holder {
                    Some(holder) => holders.insert(consumer, holder),
                    None => holders.remove(&consumer),
                };
            }
            Command::Settings(settings) => self.group_mut().settings = Some(settings),
            Command::Members(members) => self.group_mut().members = members,
            Command::SourcePosition(position) => self.source_position = Some(position.into()),
            Command::Manifest(change) => {
                Arc::make_mut(self.manifest.get_or_insert_default()).apply(&change);
            }
        }
    }

    fn group_mut(&mut self) -> &mut GroupState {
        Arc::make_mut(self.group.get_or_insert_default())
    }

    /// # Errors
    /// Another version of this program has written the image.
    pub(crate) fn from_image(image: &[u8]) -> Result<StateMachine, serde_json::Error> {
        if image.is_empty() { Ok(StateMachine::default()) } else { serde_json::from_slice(image) }
    }

    /// Rebuilds the state from its image and the commands after it.
    ///
    /// # Errors
    /// Another version of this program has written the log.
    pub fn recover(recovered: &shard_log::Recovered) -> Result<StateMachine, serde_json::Error> {
        let mut machine = StateMachine::from_image(&recovered.image)?;
        for command in &recovered.commands {
            machine.apply(Command::decode(&command.payload)?);
        }
        Ok(machine)
    }

    /// Closes a shard whose log has lost the command for that.
    pub fn close(&mut self, at: UnixMillis) {
        self.apply(Command::Close { at: at.0 });
    }

    /// The encoding for the head of a segment.
    #[must_use]
    pub fn image(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("a map with string keys has a JSON form")
    }
}

impl Command {
    pub(crate) fn decode(payload: &[u8]) -> Result<Command, serde_json::Error> {
        serde_json::from_slice(payload)
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("an enum of strings and numbers has a JSON form")
    }
}

#[cfg(test)]
mod tests {
    use membership::Placement;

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
            Command::SourcePosition("a".to_owned()),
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
        assert_eq!(whole.source_position(), "a");
        assert_eq!(whole.closed_at(), Some(UnixMillis(1_000)));
    }

    #[test]
    fn checkpoints_are_bounded_and_the_image_fits_a_segment_head() {
        let pods = (0..15).map(|number| format!("{number:0>253}"));
        let placement = Placement {
            generation: u64::MAX,
            wanted: pods.clone().collect(),
            ..Placement::default()
        };
        let introduced = pods.zip(u64::MAX - 20..).collect();
        let members = Members::founded_by(1, "p".into()).next_step(
            Some(&placement),
            &introduced,
            true,
            |_| true,
        );
        let manifest = Some(Arc::new(Manifest::largest()));
        let mut machine = StateMachine { manifest, ..StateMachine::default() };
        machine.apply(Command::Members(members.unwrap()));
        for number in 0..CONSUMERS_MAX {
            let consumer = format!("{number:0>width$}", width = CONSUMER_NAME_BYTES_MAX);
            assert!(machine.admits(&consumer));
            machine.apply(checkpoint(&consumer, u64::MAX));
            if number < HOLDERS_MAX {
                machine.apply(Command::Lease { consumer, holder: Some(u64::MAX) });
            }
        }
        assert!(!machine.admits("one more"));
        assert!(machine.image().len() <= shard_log::format::IMAGE_BYTES_MAX);

        let position = "9".repeat(wire::SOURCE_POSITION_BYTES_MAX);
        while !machine.admits_source_position(&position) {
            machine.checkpoints.pop_last().unwrap();
        }
        machine.apply(Command::SourcePosition(position));
        machine.apply(checkpoint("last", 1));
        assert!(!machine.admits("one more"));
        assert!(machine.image().len() <= shard_log::format::IMAGE_BYTES_MAX);
    }

    #[test]
    fn the_image_of_a_shard_with_one_replica_keeps_its_format() {
        let mut machine = StateMachine::default();
        machine.apply(checkpoint("delivery", 5));
        assert_eq!(machine.image(), br#"{"closed_at":null,"checkpoints":{"delivery":5}}"#);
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
