//! Opens and reads the log of the journal.

use std::io;
use std::path::{Path, PathBuf};

use storage::{BLOCK_BYTES, Storage};

use super::record::Record;
use super::slots::Slots;
use super::{DAMAGED_JOURNAL_PREFIX, JOURNAL_DIRECTORY, JournalOptions};
use crate::append::Writer;
use crate::error::{Corruption, OpenError, ReadError};
use crate::format::LogId;
use crate::read::Reader;
use crate::recover::{OpenMode, Opened, open};
use crate::{Options, segment};

/// A segment takes at most this part of the disk.
const DISK_DIVISOR: u64 = 256;
const SEGMENT_BYTES_MIN: u64 = 64 << 10;
const READ_BYTES: usize = 8 << 20;

pub(super) struct Files<S> {
    storage: S,
    options: JournalOptions,
    pub(super) directory: PathBuf,
}

impl<S: Storage> Files<S> {
    pub(super) fn new(storage: S, options: JournalOptions) -> Files<S> {
        Files { storage, directory: options.data_dir.join(JOURNAL_DIRECTORY), options }
    }

    /// Reads the journal, if there is one. A damaged one is moved away, so the logs that need it find no slots.
    pub(super) async fn load(&self) -> Result<(Option<Opened<S>>, Slots), OpenError> {
        let damage = match self.open_and_read().await {
            Ok((log, slots)) => return Ok((Some(log), slots)),
            Err(OpenError::Missing { .. }) => return Ok((None, Slots::default())),
            Err(
                OpenError::Corrupt(Corruption { path, what, .. })
                | OpenError::EndLost { path, what, .. },
            ) => {
                format!("{}: {what}", path.display())
            }
            Err(error) => return Err(error),
        };
        let JournalOptions { data_dir, seed, .. } = &self.options;
        let target = data_dir.join(format!("{DAMAGED_JOURNAL_PREFIX}{seed:016x}"));
        self.move_to(&target).await.map_err(self.io("moving the damaged journal failed"))?;
        tracing::error!(
            damage,
            "the journal is damaged, and was moved to {}; shards that need it do not open",
            target.display()
        );
        Ok((None, Slots::default()))
    }

    /// Opens the log after a failure, or creates it. Drops the entries after `index`, which were not seen durable.
    pub(super) async fn reopen(&self, index: u64) -> io::Result<Opened<S>> {
        let mode = if index == 0 {
            OpenMode::Create(LogId(self.options.seed))
        } else {
            OpenMode::Existing
        };
        let mut log = self.open(mode).await.map_err(io::Error::other)?;
        let checked = match log.writer.durable_index() < index {
            true => Err(io::Error::other("the journal lacks its last entries")),
            false => log.writer.truncate_suffix(index).await.map_err(io::Error::other),
        };
        keep_if(log, checked).await.map(|(log, ())| log)
    }

    async fn open(&self, mode: OpenMode) -> Result<Opened<S>, OpenError> {
        let space = self.storage.space(&self.options.data_dir).await;
        let share =
            space.map_or(u64::MAX, |it| (it.total_bytes / DISK_DIVISOR).max(SEGMENT_BYTES_MIN));
        // Files of one size can all be recycled.
        let bytes = self.options.segment_bytes.min(share).next_multiple_of(BLOCK_BYTES as u64);
        let options = Options {
            segment_bytes_min: bytes,
            segment_bytes_max: bytes,
            tail_bytes_max: 0,
            ..Options::standard()
        };
        Box::pin(open(self.storage.clone(), &self.directory, mode, options)).await
    }

    async fn open_and_read(&self) -> Result<(Opened<S>, Slots), OpenError> {
        let log = self.open(OpenMode::Existing).await?;
        let slots = self.read(&log.reader, &log.writer).await;
        keep_if(log, slots).await
    }

    /// A missing oldest segment needs no check: the slots that begin there are missing too.
    async fn read(&self, reader: &Reader<S>, writer: &Writer<S>) -> Result<Slots, OpenError> {
        let (mut slots, mut index) = (Slots::default(), reader.base().index + 1);
        while index <= writer.durable_index() {
            let path =
                segment::path(&self.directory, reader.segment_of_entry(index).unwrap_or_default());
            let damage =
                |what: &str| Corruption { path: path.clone(), position: 0, what: what.to_owned() };
            let entries = match reader.entries(index, READ_BYTES).await {
                Ok(entries) if entries.is_empty() => {
                    return Err(damage("entries are missing").into());
                }
                Ok(entries) => entries,
                Err(ReadError::Corrupt(damage)) => return Err(damage.into()),
                Err(error) => {
                    return Err(self.io("reading the journal failed")(io::Error::other(error)));
                }
            };
            for entry in entries {
                if entry.header().index != index {
                    return Err(damage("entries are missing").into());
                }
                let records = Record::decode_all(entry.payload());
                let records = records
                    .ok_or_else(|| OpenError::LaterFormat { path: path.clone(), position: 0 })?;
                records.into_iter().for_each(|record| slots.apply(record, index));
                index += 1;
            }
        }
        Ok(slots)
    }

    /// Moves the oldest segment first and the witness last, so that a crash leaves no journal that silently lacks its end.
    async fn move_to(&self, target: &Path) -> io::Result<()> {
        self.storage.create_dir_all(target).await?;
        for file in self.storage.list(&self.directory).await? {
            self.storage.rename(&self.directory.join(&file.name), &target.join(&file.name)).await?;
            self.storage.sync_dir(target).await?;
            self.storage.sync_dir(&self.directory).await?;
        }
        Ok(())
    }

    fn io(&self, action: &'static str) -> impl FnOnce(io::Error) -> OpenError + use<S> {
        let directory = self.directory.clone();
        move |source| OpenError::Io { action, directory, source }
    }
}

/// Closes the log if the result is an error.
async fn keep_if<S: Storage, T, E>(
    log: Opened<S>,
    result: Result<T, E>,
) -> Result<(Opened<S>, T), E> {
    match result {
        Ok(value) => Ok((log, value)),
        Err(error) => {
            log.writer.abandon().await;
            Err(error)
        }
    }
}
