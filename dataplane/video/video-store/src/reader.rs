//! Reads the fragments of a video stream for a consumer within Leat, which continues after a restart where it was.

use std::time::Duration;

use consumer::{ConsumerNames, ReaderError, ReaderOptions, ShardReader, Start};
use model::{Offset, UnixMillis};
use resource_catalog::VideoStream;

use crate::entry::{FragmentEntry, StoredFragment};
use crate::hold::Hold;
use crate::store::{ARRIVAL_MAX, FragmentStore, MediaReadError};
use crate::video_store::{NotReady, VideoStore};

/// An entry has a few kilobytes at most.
const ENTRY_BYTES_MAX: usize = 64 << 10;
/// A consumer starts a little later than the producer, when both begin with the video stream.
const NEW_CONSUMER_READS: Duration = Duration::from_secs(60);

/// Fragments cannot be read at the moment.
#[derive(Debug, thiserror::Error)]
pub enum FragmentReaderError {
    #[error(transparent)]
    NotReady(#[from] NotReady),
    #[error(transparent)]
    Reader(#[from] ReaderError),
    #[error(transparent)]
    Read(#[from] MediaReadError),
}

/// Reads fragments in the order in which they were completed. Only one process reads for a consumer at a time.
#[derive(Debug)]
pub struct FragmentReader {
    store: FragmentStore,
    entries: ShardReader,
    /// Only for the consumer that copies fragments to warm storage.
    hold: Option<Hold>,
    /// Fragments whose media expired before their entries.
    expired: u64,
}

impl VideoStore {
    /// Opens a reader for a consumer. A new consumer begins with the fragments of the last minute. `holder` is the id of this
    /// process.
    ///
    /// # Errors
    /// See [`FragmentReaderError`]. The call can be repeated.
    pub async fn read_fragments(
        &self,
        stream: &VideoStream,
        consumer: &str,
        holder: u64,
    ) -> Result<FragmentReader, FragmentReaderError> {
        let start = Start::At(self.now().saturating_sub(NEW_CONSUMER_READS));
        self.open_reader(stream, consumer, holder, start).await
    }

    /// Like [`read_fragments`](Self::read_fragments), but a new consumer gets no earlier fragment.
    ///
    /// # Errors
    /// See [`FragmentReaderError`]. The call can be repeated.
    pub async fn read_new_fragments(
        &self,
        stream: &VideoStream,
        consumer: &str,
        holder: u64,
    ) -> Result<FragmentReader, FragmentReaderError> {
        self.open_reader(stream, consumer, holder, Start::At(self.now())).await
    }

    /// Opens a reader for the fragments that must be copied to warm storage. They stay on disk until it has finished them.
    ///
    /// # Errors
    /// See [`FragmentReaderError`]. The call can be repeated.
    pub async fn read_warm_fragments(
        &self,
        stream: &VideoStream,
        consumer: &str,
        holder: u64,
    ) -> Result<FragmentReader, FragmentReaderError> {
        let mut reader = self.open_reader(stream, consumer, holder, Start::Oldest).await?;
        reader.hold = Some(Hold::open(&reader.store, holder).await?);
        // The bucket is not asked for what it has not received yet.
        reader.store.bucket = None;
        Ok(reader)
    }

    /// The time before which all fragments have expired.
    ///
    /// # Errors
    /// The storage does not respond. The call can be repeated.
    pub async fn expired_before(
        &self,
        stream: &VideoStream,
    ) -> Result<UnixMillis, FragmentReaderError> {
        let store = self.fragments(stream)?;
        let oldest = store.entry_from(Offset(0)).await.map_err(MediaReadError::from)?;
        // The index can keep entries for longer than the retention period, and can have been lost.
        let retained =
            self.now().saturating_sub(Duration::from_hours(stream.retention_hours().into()));
        let oldest = oldest.map_or(retained, |it| retained.min(UnixMillis(it.entry.server_ms)));
        Ok(oldest.saturating_sub(ARRIVAL_MAX))
    }

    async fn open_reader(
        &self,
        stream: &VideoStream,
        consumer: &str,
        holder: u64,
        start: Start,
    ) -> Result<FragmentReader, FragmentReaderError> {
        let store = self.fragments(stream)?;
        let names = ConsumerNames::of(consumer);
        let options = ReaderOptions { names, holder, start, version: 0 };
        let mut entries = ShardReader::open(store.index.clone(), options, Duration::ZERO).await?;
        // From here on, the consumer has a position.
        let next = entries.cursor.next();
        entries.finish_window(next).await?;
        Ok(FragmentReader { store, entries, hold: None, expired: 0 })
    }

    /// Deletes the position of a consumer that is no longer wanted.
    ///
    /// # Errors
    /// The storage does not respond. The call can be repeated.
    pub async fn forget_consumer(
        &self,
        stream: &VideoStream,
        consumer: &str,
    ) -> Result<(), FragmentReaderError> {
        let store = self.fragments(stream)?;
        let position = store.index.checkpoint(consumer).await.map_err(ReaderError::from)?;
        if position.is_some() {
            ConsumerNames::of(consumer).forget(&store.index).await.map_err(ReaderError::from)?;
        }
        Ok(())
    }
}

impl FragmentReader {
    /// Reads the next fragment. Returns `None` if none is completed within `wait`. Fragments that have expired are left out.
    ///
    /// # Errors
    /// See [`FragmentReaderError`]. Open another reader then.
    pub async fn next(
        &mut self,
        wait: Duration,
    ) -> Result<Option<StoredFragment>, FragmentReaderError> {
        loop {
            let reply = self
                .entries
                .cursor
                .read(ENTRY_BYTES_MAX, 1, wait)
                .await
                .map_err(MediaReadError::from)?;
            let Some((record, _)) = reply.records().next() else { return Ok(None) };
            let Ok(entry) = serde_json::from_slice::<FragmentEntry>(record.data) else {
                tracing::error!(
                    offset = record.offset.0,
                    "an index entry of a video stream cannot be read, skipping its fragment"
                );
                continue;
            };
            let next = record.offset.advance(1);
            if let Some(hold) = &mut self.hold
                && entry.warm_checksum.is_none()
            {
                if self.entries.cursor.backlog() == 0 {
                    hold.advance(&self.store, record.offset).await?;
                    self.entries.finish_window(next).await?;
                }
                continue;
            }
            let Some(bytes) = self.store.read_fragment(&entry).await? else {
                if self.hold.is_some() {
                    tracing::error!(fragment = %entry.number, "a fragment expired before it was copied to warm storage");
                }
                self.expired += 1;
                continue;
            };
            return Ok(Some(StoredFragment {
                number: entry.number.to_string(),
                server_ms: entry.server_ms,
                producer_ms: entry.producer_ms,
                length_ms: entry.length_ms,
                bytes,
                header_bytes: entry.header_bytes,
                warm_key: entry.warm_key,
                next,
            }));
        }
    }

    /// Stores that the consumer needs neither this fragment nor earlier ones.
    ///
    /// # Errors
    /// Another process reads for the consumer, or the storage does not respond. Open another reader then.
    pub async fn finish(&mut self, fragment: &StoredFragment) -> Result<(), FragmentReaderError> {
        self.entries.finish_window(fragment.next).await?;
        if let Some(hold) = &mut self.hold {
            hold.advance(&self.store, Offset(fragment.next.0.saturating_sub(1))).await?;
        }
        Ok(())
    }

    /// Returns the number of fragments that expired before they were read, and resets it.
    pub fn take_expired(&mut self) -> u64 {
        self.entries.cursor.take_expired() + std::mem::take(&mut self.expired)
    }

    /// The number of complete fragments that are not read yet.
    #[must_use]
    pub fn backlog(&self) -> u64 {
        self.entries.cursor.backlog()
    }
}
