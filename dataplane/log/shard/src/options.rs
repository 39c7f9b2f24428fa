//! The settings of a shard.

use std::sync::Arc;
use std::time::Duration;

use encryption::Keyring;
use membership::Placement;
use model::StreamUid;
use planted::{Bug, is_planted};

use crate::machine::Settings;

/// The settings of a shard. They can change while the shard runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardOptions {
    pub throughput: Throughput,
    pub retention: Retention,
    /// The keys that encrypt new records, and the keys of earlier records.
    pub keyring: Arc<Keyring>,
    /// The version of the catalog's entry with these settings. A replica uses those of its log if they are newer.
    pub version: u64,
    /// `None` for a shard that has never been replicated.
    pub placement: Option<Arc<Placement>>,
    /// `None` without tiered storage.
    pub tier: Option<TierOptions>,
    /// True if another copy of the log may have used its next offsets. The shard then refuses records even before it is closed.
    pub is_superseded: bool,
}

/// Replicas need not agree on these settings, because records leave a disk only after their upload is committed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TierOptions {
    /// The folder with the objects of this shard alone.
    pub folder: tier::Folder,
    /// For a restored shard, its new stream and the folder for its root. The objects then belong to an earlier stream, so the
    /// shard pins them, and deletes none.
    pub restored: Option<(StreamUid, tier::Folder)>,
    /// The longest time that a record waits for its upload. With `None`, earlier objects are still read and deleted.
    pub upload_interval: Option<Duration>,
    /// Uploaded records leave the disk beyond these limits.
    pub local: Retention,
}

impl TierOptions {
    #[must_use]
    pub fn root_folder(&self) -> &tier::Folder {
        self.restored.as_ref().map_or(&self.folder, |(_, folder)| folder)
    }
}

impl ShardOptions {
    pub(crate) fn settings(&self) -> Settings {
        Settings {
            version: self.version,
            retention_seconds: self.retention.age.as_secs(),
            retention_bytes: self.retention.bytes_max,
            data_key: self.keyring.current,
        }
    }

    /// True when a replica's log has these settings, in whichever version.
    pub(crate) fn has_settings(&self, settings: Settings) -> bool {
        Settings { version: self.version, ..settings } == self.settings()
    }

    /// Returns these options with the settings of a replica's log, if those are newer. A longer retention and a later data
    /// key count in any case: they do no harm, and the catalog's versions go back when etcd is restored.
    pub(crate) fn with_newer(&self, settings: Option<Settings>) -> ShardOptions {
        let settings = settings.filter(|_| !is_planted(Bug::IgnoreReplicatedSettings));
        let Some(settings) = settings.filter(|settings| self.version < settings.version) else {
            return self.clone();
        };
        let Settings { version, retention_seconds, retention_bytes: bytes_max, data_key } =
            settings;
        let age = Duration::from_secs(retention_seconds).max(self.retention.age);
        let bytes_max = bytes_max.zip(self.retention.bytes_max).map(|(log, own)| log.max(own));
        let current = data_key.max(self.keyring.current);
        ShardOptions {
            throughput: self.throughput,
            retention: Retention { age, bytes_max },
            keyring: Arc::new(Keyring { keys: self.keyring.keys.clone(), current }),
            version,
            placement: self.placement.clone(),
            tier: self.tier.clone(),
            is_superseded: self.is_superseded,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Throughput {
    Unlimited,
    /// The limits of an AWS shard: writes of 1 MiB/s and 1,000 records/s, reads of 2 MiB/s and 5 calls/s.
    Aws,
}

/// The limits after which records are deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retention {
    /// Records that are older cannot be read.
    pub age: Duration,
    /// While the log is larger than this, its oldest segments are deleted regardless of their age.
    pub bytes_max: Option<u64>,
}
