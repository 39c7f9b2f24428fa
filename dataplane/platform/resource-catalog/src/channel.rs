//! Signaling channels in a catalog.

use std::collections::BTreeMap;
use std::time::Duration;

use catalog::{Entries, Store, Stored};
use model::{StreamName, UnixMillis};
use serde::{Deserialize, Serialize};

const FORMAT: u32 = 1;

/// A signaling channel: WebRTC clients find each other over it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SignalingChannel {
    pub name: StreamName,
    /// Increases with each stored change.
    pub version: u64,
    /// The version in the AWS API. Tags leave it alone.
    pub revision: u64,
    pub created: UnixMillis,
    /// The time that messages wait for an absent master.
    pub message_ttl: Duration,
    pub tags: BTreeMap<String, String>,
}

impl SignalingChannel {
    /// The time that messages wait by default, as on AWS.
    pub const MESSAGE_TTL: Duration = Duration::from_secs(60);
}

/// A catalog of signaling channels, by name.
pub type ChannelCatalog = dyn Entries<SignalingChannel>;

/// The catalog of a single process.
pub type LocalChannelCatalog = Store<SignalingChannel>;

/// The JSON format on disk.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct ChannelFile {
    format: u32,
    name: String,
    version: u64,
    /// Only if it differs from `version`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    revision: Option<u64>,
    created_ms: u64,
    message_ttl_seconds: u64,
    tags: BTreeMap<String, String>,
}

impl Stored for SignalingChannel {
    fn name(&self) -> &StreamName {
        &self.name
    }

    fn version(&self) -> u64 {
        self.version
    }

    fn set_version(&mut self, version: u64) {
        self.version = version;
    }

    fn encode(&self) -> Vec<u8> {
        let file = ChannelFile {
            format: FORMAT,
            name: self.name.to_string(),
            version: self.version,
            revision: (self.revision != self.version).then_some(self.revision),
            created_ms: self.created.0,
            message_ttl_seconds: self.message_ttl.as_secs(),
            tags: self.tags.clone(),
        };
        serde_json::to_vec_pretty(&file).expect("plain data has a JSON form")
    }

    fn decode(bytes: &[u8]) -> Result<SignalingChannel, String> {
        let file: ChannelFile = serde_json::from_slice(bytes).map_err(|error| error.to_string())?;
        if file.format != FORMAT {
            return Err(format!("format {}; this version reads {FORMAT}", file.format));
        }
        Ok(SignalingChannel {
            name: file.name.parse().map_err(|error| format!("name: {error}"))?,
            version: file.version,
            revision: file.revision.unwrap_or(file.version),
            created: UnixMillis(file.created_ms),
            message_ttl: Duration::from_secs(file.message_ttl_seconds),
            tags: file.tags,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn channels_are_read_as_they_were_stored() {
        let channel = SignalingChannel {
            name: "door".parse().unwrap(),
            version: 3,
            revision: 2,
            created: UnixMillis(1_700_000_000_000),
            message_ttl: Duration::from_secs(60),
            tags: BTreeMap::from([("site".to_owned(), "north".to_owned())]),
        };
        assert_eq!(SignalingChannel::decode(&channel.encode()), Ok(channel));
    }
}
