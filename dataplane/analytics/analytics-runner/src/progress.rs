//! The progress of an application, in a file.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};
use std::path::Path;

use model::UnixMillis;
use serde::{Deserialize, Serialize};
use storage::crashsafe;

const FORMAT: u32 = 1;

/// The position of an input in its stream.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Position {
    /// The uid of the stream.
    pub(crate) stream: u64,
    /// The offset of the first record that is not processed yet, by the id of the shard.
    pub(crate) shards: BTreeMap<u32, u64>,
}

/// `snapshotName` and `requestTime` of `spec.snapshots.restore`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RestoreRequest {
    pub(crate) name: String,
    pub(crate) time: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SavedProgress {
    /// The time at which the application was started first.
    #[serde(rename = "started_ms", with = "millis")]
    pub(crate) started: UnixMillis,
    /// `resetTime` of the resource. When it changes, the application begins anew.
    #[serde(default)]
    pub(crate) reset_time: Option<String>,
    /// The last request with a time that was carried out, and the last one without. The API's requests have a time, and must
    /// not make the request of a manifest new again.
    #[serde(default)]
    pub(crate) restores: Vec<RestoreRequest>,
    /// The inputs that began with their oldest record, whatever their `startingPosition` is now.
    #[serde(default)]
    pub(crate) from_oldest: BTreeSet<String>,
    /// Increases when the application begins anew or returns to a snapshot, which makes earlier checkpoints invalid.
    #[serde(default)]
    pub(crate) epoch: u64,
    /// All results that depend only on records before this time were delivered.
    #[serde(rename = "delivered_ms", with = "millis")]
    pub(crate) delivered: UnixMillis,
    /// The records that were read until then, by the name prefix of the input. The times of records alone do not tell,
    /// because a clock can be set back.
    pub(crate) positions: BTreeMap<String, Position>,
    /// The number of results until `delivered` for each output. The ids of results are derived from it.
    #[serde(default)]
    pub(crate) results: Vec<u64>,
    /// The number of results after `delivered` that each output has accepted.
    pub(crate) accepted: Vec<u64>,
    /// A hash of the settings with which `accepted` was counted.
    pub(crate) settings: u64,
    /// A random part of the producer ids of results. `None` if a replay may have other results under the same numbers.
    #[serde(default)]
    pub(crate) producer: Option<u64>,
    /// A replay from an earlier time may have other results, because records had expired or a clock was set back.
    #[serde(default, rename = "repeatable_from_ms", with = "millis")]
    pub(crate) repeatable_from: UnixMillis,
}

/// The progress as it is known outside of the application's files, as in the status of its resource.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedProgress {
    /// RFC 3339.
    pub delivered_until: String,
    /// `resetTime` of the resource when the progress was made.
    pub reset_time: Option<String>,
}

#[derive(Deserialize)]
struct Format {
    format: u32,
}

#[derive(Serialize)]
struct ProgressFile<'a> {
    format: u32,
    #[serde(flatten)]
    progress: &'a SavedProgress,
}

/// A time as the engine has it.
pub(crate) fn to_signed(time: UnixMillis) -> i64 {
    i64::try_from(time.0).unwrap_or(i64::MAX)
}

/// `None` for a time that no calendar has.
pub(crate) fn rfc_3339(millis: i64) -> Option<String> {
    jiff::Timestamp::from_millisecond(millis).ok().map(|time| time.to_string())
}

pub(crate) mod millis {
    use model::UnixMillis;
    use serde::{Deserialize, Deserializer, Serializer};

    pub(crate) fn serialize<S: Serializer>(time: &UnixMillis, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_u64(time.0)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<UnixMillis, D::Error> {
        u64::deserialize(from).map(UnixMillis)
    }
}

impl SavedProgress {
    pub(crate) fn new(
        started: UnixMillis,
        delivered: UnixMillis,
        reset_time: Option<String>,
        epoch: u64,
    ) -> SavedProgress {
        SavedProgress {
            started,
            reset_time,
            restores: Vec::new(),
            from_oldest: BTreeSet::new(),
            epoch,
            delivered,
            positions: BTreeMap::new(),
            results: Vec::new(),
            accepted: Vec::new(),
            settings: 0,
            producer: None,
            repeatable_from: UnixMillis(0),
        }
    }

    /// Reads the file. `None` if the application was never started.
    pub(crate) fn load(file: &Path) -> io::Result<Option<SavedProgress>> {
        let text = match std::fs::read(file) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            text => text?,
        };
        let Format { format } = serde_json::from_slice(&text)?;
        if format != FORMAT {
            let message = format!("format {format}; this version reads {FORMAT}");
            return Err(io::Error::new(ErrorKind::InvalidData, message));
        }
        Ok(Some(serde_json::from_slice(&text)?))
    }

    /// Replaces the file. The new content is durable when this returns.
    pub(crate) fn save(&self, file: &Path) -> io::Result<()> {
        let content = ProgressFile { format: FORMAT, progress: self };
        if let Some(directory) = file.parent() {
            crashsafe::create_dir_all(directory)?;
        }
        crashsafe::write_file(file, &serde_json::to_vec_pretty(&content)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_is_read_as_it_was_written() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("analytics/counts.json");
        assert_eq!(SavedProgress::load(&file).unwrap(), None);
        let position = Position { stream: u64::MAX, shards: BTreeMap::from([(0, 9)]) };
        let progress = SavedProgress {
            positions: BTreeMap::from([("IN".to_owned(), position)]),
            accepted: vec![0, 4],
            settings: 8,
            ..SavedProgress::new(UnixMillis(5), UnixMillis(7), Some("now".to_owned()), 2)
        };
        progress.save(&file).unwrap();
        assert_eq!(SavedProgress::load(&file).unwrap(), Some(progress));
        let text = std::fs::read_to_string(&file).unwrap();
        std::fs::write(&file, text.replace("\"format\": 1", "\"format\": 2")).unwrap();
        assert!(
            SavedProgress::load(&file).unwrap_err().to_string().contains("this version reads 1")
        );
    }
}
