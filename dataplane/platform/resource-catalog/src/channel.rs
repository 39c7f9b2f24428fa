//! Signaling channels in a catalog.

use std::collections::BTreeMap;

use catalog::{Entries, Store};
use model::{StreamName, UnixMillis};
use resources::SignalingChannelSpec;
use serde::{Deserialize, Serialize};

use crate::aws_only;
use crate::file::stored;
use crate::kind::{CatalogResource, Header, LocalResource};

/// A signaling channel: WebRTC clients find each other over it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SignalingChannel {
    pub name: StreamName,
    /// Increases with each stored change.
    pub version: u64,
    /// The version in the AWS API. Tags leave it alone.
    pub revision: u64,
    #[serde(rename = "created_ms")]
    pub created: UnixMillis,
    /// The time that messages wait for an absent master.
    pub message_ttl_seconds: u64,
    pub tags: BTreeMap<String, String>,
}

impl SignalingChannel {
    /// The time that messages wait by default, as on AWS.
    pub const MESSAGE_TTL_SECONDS: u64 = 60;
}

/// A catalog of signaling channels, by name.
pub type ChannelCatalog = dyn Entries<SignalingChannel>;

/// The catalog of a single process.
pub type LocalChannelCatalog = Store<SignalingChannel>;

stored!(SignalingChannel, "revision");

impl CatalogResource for resources::SignalingChannel {
    type Entry = SignalingChannel;
    const STORE: &'static str = "signaling-channels";
    const NAME_MEMBER: &'static str = "ChannelName";

    fn to_entry(&self, header: Header) -> Result<SignalingChannel, String> {
        let (revision, tags) = (aws_only::revision(self), aws_only::tags(self));
        Ok(SignalingChannel { revision, tags, ..self.new_entry(header) })
    }

    fn with_spec_of(name: &str, entry: &SignalingChannel) -> Self {
        Self::new(name, spec_of(entry))
    }

    fn write(&mut self, entry: &SignalingChannel) {
        match message_ttl_seconds(&self.spec) == entry.message_ttl_seconds {
            true => aws_only::raise_revision(self, entry.revision),
            false => self.spec = spec_of(entry),
        }
        aws_only::set_tags(self, &entry.tags);
    }
}

impl LocalResource for resources::SignalingChannel {
    fn new_entry(&self, Header { name, version, created, .. }: Header) -> SignalingChannel {
        let (message_ttl_seconds, tags) = (message_ttl_seconds(&self.spec), BTreeMap::new());
        SignalingChannel { name, version, revision: 1, created, message_ttl_seconds, tags }
    }

    fn configure(&self, entry: &mut SignalingChannel, _: UnixMillis) -> Result<(), String> {
        let wanted = message_ttl_seconds(&self.spec);
        if entry.message_ttl_seconds != wanted {
            (entry.message_ttl_seconds, entry.revision) = (wanted, entry.revision + 1);
        }
        Ok(())
    }
}

fn message_ttl_seconds(spec: &SignalingChannelSpec) -> u64 {
    spec.message_ttl_seconds.map_or(SignalingChannel::MESSAGE_TTL_SECONDS, u64::from)
}

fn spec_of(entry: &SignalingChannel) -> SignalingChannelSpec {
    SignalingChannelSpec { message_ttl_seconds: u32::try_from(entry.message_ttl_seconds).ok() }
}
