//! The shards in a data directory that no server uses, as `inspect`, `repair` and `backup` see them.

use std::collections::BTreeMap;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, ensure};
use catalog::{Phase, Stream};
use indicatif::{ProgressBar, ProgressStyle};
use model::{Clock, Offset, SequenceNumber, Shard, ShardState, SystemClock, UnixMillis};
use resource_catalog::{CatalogResource, LeaseTable, VideoStream};
use shard::ShardKey;
use shard_log::{DAMAGED_JOURNAL_PREFIX, Gap, JournalContent, LogId, OpenError, Survey};
use storage::blocking;

use super::output::counted;
use crate::data_dir::DataDirLock;
use crate::stored_catalogs::{self, DELIVERY_SOURCES, STREAMS, TABLE_STREAMS, VIDEO_MEDIA};

#[derive(Debug, clap::Args)]
pub(crate) struct ShardSelection {
    /// Only the shards of the stream, delivery stream, video stream or lease table with this name.
    #[arg(value_name = "NAME")]
    pub(super) name: Option<String>,
    /// The --data-dir of a stopped `leat standalone`, a backup, or the volume of a stopped stream pod.
    #[arg(long, value_name = "DIR", default_value = "leat-data")]
    pub(super) data_dir: PathBuf,
}

impl ShardSelection {
    pub(super) fn lock(&self) -> anyhow::Result<DataDirLock> {
        let directory = self.data_dir.display();
        DataDirLock::try_existing(&self.data_dir)?
            .with_context(|| format!("{directory} is in use; stop Leat first"))
    }

    pub(super) fn shards(&self) -> anyhow::Result<Vec<StoredShard>> {
        let mut shards = list(&self.data_dir)?;
        if let Some(name) = &self.name {
            shards.retain(|it| it.name == *name);
            ensure!(!shards.is_empty(), "{} has no records of {name}", self.data_dir.display());
        }
        Ok(shards)
    }
}

pub(super) struct StoredShard {
    /// The kind of the resource, as in `deliverystream`.
    pub(super) kind: &'static str,
    /// The name of the resource, or its uid if no catalog has it.
    pub(super) name: String,
    pub(super) id: u32,
    pub(super) directory: PathBuf,
    /// `None` if no catalog has the shard, as on the volume of a pod.
    pub(super) shard: Option<Shard>,
    /// The stream, if it is of a kind that can have its records in a bucket.
    pub(super) stream: Option<Arc<Stream>>,
}

/// The shards that the catalogs require, and all others that have a directory.
pub(super) fn list(data_dir: &Path) -> anyhow::Result<Vec<StoredShard>> {
    let root = data_dir.join("shards");
    let mut found = BTreeMap::new();
    for stream in stored_catalogs::list(&root)?.iter().filter(|it| it.is_dir()) {
        for directory in stored_catalogs::list(stream)? {
            let last_part = |path: &Path| Some(path.file_name()?.to_str()?.to_owned());
            let id = last_part(&directory).and_then(|id| id.parse().ok());
            let Some((id, name)) = id.zip(last_part(stream)) else { continue };
            let shard =
                StoredShard { kind: "stream", name, id, directory, shard: None, stream: None };
            found.insert(shard.directory.clone(), shard);
        }
    }
    let videos = data_dir.join(resources::VideoStream::STORE);
    let tables = data_dir.join(resources::LeaseTable::STORE);
    let videos = stored_catalogs::entries::<VideoStream>(&videos)?.into_iter();
    let tables = stored_catalogs::entries::<LeaseTable>(&tables)?.into_iter();
    let owners = videos.map(|it| (it.uid.0, it.name)).chain(tables.map(|it| (it.uid.0, it.name)));
    let owners = BTreeMap::from_iter(owners);
    for (catalog, kind) in [
        (STREAMS, "stream"),
        (DELIVERY_SOURCES, "deliverystream"),
        (TABLE_STREAMS, "leasetable"),
        (VIDEO_MEDIA, "videostream"),
    ] {
        for stream in stored_catalogs::entries::<Stream>(&data_dir.join(catalog))? {
            let stream = Arc::new(stream);
            for shard in stream.shards.shards() {
                let key = ShardKey { stream: stream.uid, shard: shard.id };
                let directory = shard_manager::shard_directory(&root, key);
                found.remove(&directory);
                // Any part of these logs may exist, and none has a record that counts.
                if stream.phase != Phase::Deleting && shard.state != ShardState::Pending {
                    let name = owners.get(&stream.uid.0).unwrap_or(&stream.name).to_string();
                    let (id, shard) = (shard.id.0, Some(shard.clone()));
                    let stream = (catalog == STREAMS).then(|| Arc::clone(&stream));
                    found.insert(
                        directory.clone(),
                        StoredShard { kind, name, id, directory, shard, stream },
                    );
                }
            }
        }
    }
    let mut shards = Vec::from_iter(found.into_values());
    shards.sort_by_key(|it| (it.kind, it.name.clone(), it.id));
    Ok(shards)
}

/// A bar on the terminal that counts bytes.
pub(super) fn progress_bar(action: &str, bytes: u64) -> ProgressBar {
    let template = format!("{action} {{wide_bar}} {{bytes}} of {{total_bytes}}, {{eta}} left");
    ProgressBar::new(bytes).with_style(ProgressStyle::with_template(&template).expect("a constant"))
}

/// Reads all files of the shards. The results are in the order of the shards.
pub(super) fn survey_all(
    data_dir: &Path,
    shards: &[StoredShard],
) -> anyhow::Result<Vec<Result<Survey, OpenError>>> {
    let prefix = data_dir.join(DAMAGED_JOURNAL_PREFIX);
    let mut damaged = stored_catalogs::list(prefix.parent().unwrap_or(data_dir))?;
    damaged.retain(|it| it.as_os_str().as_bytes().starts_with(prefix.as_os_str().as_bytes()));
    let files = shards.iter().flat_map(|it| stored_catalogs::list(&it.directory)).flatten();
    let bar = progress_bar("Verifying", files.flat_map(std::fs::metadata).map(|it| it.len()).sum());
    let surveys = blocking::start(async |storage| {
        let journal = JournalContent::read(&storage, data_dir, &damaged).await?;
        let mut surveys = Vec::new();
        for StoredShard { directory, shard, .. } in shards {
            let survey = shard_log::survey(&storage, directory, |bytes| bar.inc(bytes)).await;
            surveys.push(match survey {
                Err(OpenError::Missing { .. }) if shard.is_some() => {
                    Ok(Survey::of_missing_log(directory, LogId(rand::random())))
                }
                survey => survey.map(|survey| survey.with_journal(&journal)),
            });
        }
        Ok(surveys)
    });
    bar.finish_and_clear();
    surveys
}

impl StoredShard {
    pub(super) fn title(&self) -> String {
        format!("{}/{}, shard {}", self.kind, self.name, self.id)
    }

    /// False for the kinds whose shards are fixed, and if the kind is unknown.
    pub(super) fn can_have_children(&self) -> bool {
        self.shard.is_some() && matches!(self.kind, "stream" | "deliverystream")
    }

    /// The time at which the shard was closed, and the offset after its last record.
    pub(super) fn closing(&self) -> Option<(UnixMillis, Offset)> {
        match self.shard.as_ref()?.state {
            ShardState::Closed { at, end } => Some((at, end)),
            _ => None,
        }
    }

    /// Describes the records of a gap. A sequence number contains the second in which its record arrived, so those of lost
    /// records are known only as bounds. No other record is within these bounds.
    pub(super) fn describe(&self, gap: &Gap) -> String {
        let Gap { offsets, earliest, latest } = gap;
        let (first, last) = (offsets.start, Offset(offsets.end.0 - 1));
        let count = counted(offsets.end.0 - first.0, "record");
        let Some(shard) = &self.shard else {
            return format!("{count} at the offsets {first} to {last}");
        };
        let latest = latest.unwrap_or_else(|| SystemClock.now());
        let [first, last] = [(first, *earliest), (last, latest)]
            .map(|(offset, time)| SequenceNumber::of_record(shard.id, shard.created, offset, time));
        let times = [(*earliest).max(shard.created.min(latest)), latest].map(describe_time);
        format!("{count} between {} and {}, sequence numbers {first} to {last}", times[0], times[1])
    }
}

pub(super) fn describe_time(time: UnixMillis) -> String {
    let time = jiff::Timestamp::from_second(time.as_seconds().cast_signed());
    time.map(|time| time.to_string()).unwrap_or_default()
}

/// A line for each damaged place of a log.
pub(super) fn describe_damage(survey: &Survey) -> impl Iterator<Item = String> {
    let damage = survey.damage.iter();
    damage.map(|it| format!("{}: at byte {}: {}", it.path.display(), it.position, it.what))
}
