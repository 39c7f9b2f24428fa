//! Stores the media of a producer or a camera, fragment by fragment.

use std::sync::Arc;

use consumer::ReaderError;
use encryption::FileKey;
use media::{Event, Limits, MediaError, Refusal, Splitter};
use resource_catalog::VideoStream;

use crate::entry::{FragmentEntry, OpenEntry};
use crate::fragment_number::FragmentNumber;
use crate::hold::{create_holds, release_holds};
use crate::store::FragmentStore;
use crate::stream_state::StreamState;
use crate::video_store::{NotReady, VideoStore};

/// Parts are stored from this size on, which limits the memory of a connection.
pub const PART_BYTES: usize = 256 << 10;

/// The media of one connection.
pub struct Recording {
    videos: VideoStore,
    stream: Arc<VideoStream>,
    store: FragmentStore,
    state: Arc<StreamState>,
    splitter: Splitter,
    /// The time that timecodes count from.
    base_ms: u64,
    /// The fragment that is arriving, with its timecode.
    current: Option<(OpenEntry, u64)>,
    /// False if it is known that warm storage does not keep the shards above their size.
    may_be_held: bool,
}

/// What has happened to a fragment.
#[derive(Debug)]
pub enum RecordingStep {
    Started {
        timecode: u64,
        number: FragmentNumber,
    },
    /// The fragment is durable.
    Stored {
        timecode: u64,
        number: FragmentNumber,
    },
    /// The media is invalid, and the recording has ended.
    Refused {
        error: MediaError,
        timecode: Option<u64>,
        number: Option<FragmentNumber>,
    },
}

/// The fragment could not be stored, and has to be sent again in a new recording.
#[derive(Debug, thiserror::Error)]
#[error("a fragment could not be stored: {0}")]
pub struct StorageError(String);

impl VideoStore {
    /// Starts to store media whose timecodes count from `base_ms`, in milliseconds since 1970.
    ///
    /// # Errors
    /// See [`NotReady`].
    pub async fn record(
        &self,
        stream: Arc<VideoStream>,
        base_ms: u64,
    ) -> Result<Recording, NotReady> {
        let state = self.states.get(stream.uid);
        tokio::time::sleep(state.pause(self.now())).await;
        let mut splitter = Splitter::new(Limits { part_bytes: PART_BYTES, ..Limits::STANDARD });
        splitter.set_partial_segment_ms(stream.partial_segment_ms());
        let store = self.fragments(&stream)?;
        self.metrics().producers.of(&stream).inc();
        Ok(Recording {
            store,
            state,
            videos: self.clone(),
            stream,
            splitter,
            base_ms,
            current: None,
            may_be_held: true,
        })
    }
}

impl Drop for Recording {
    fn drop(&mut self) {
        self.videos.metrics().producers.of(&self.stream).dec();
    }
}

impl Recording {
    /// Takes the next bytes. [`Recording::next_step`] stores them.
    pub fn push(&mut self, bytes: &[u8]) {
        self.splitter.push(bytes);
    }

    /// Takes the orderly end of the media, which completes the last fragment.
    pub fn finish(&mut self) {
        self.splitter.finish();
    }

    /// Stores media until the next step of a fragment. Returns `None` when more bytes are needed.
    ///
    /// # Errors
    /// See [`StorageError`].
    ///
    /// # Cancel safety
    /// After dropping the future, the recording must end: a part of a fragment can be missing.
    pub async fn next_step(&mut self) -> Result<Option<RecordingStep>, StorageError> {
        let stored = self.store_events().await;
        stored.inspect_err(|_| self.state.record_failure(self.videos.now()))
    }

    async fn store_events(&mut self) -> Result<Option<RecordingStep>, StorageError> {
        while let Some(event) = self.splitter.next_event() {
            match event {
                Event::Started { timecode } => {
                    self.update_settings().await.map_err(storage_error)?;
                    let (now, random) = (self.videos.now(), (self.videos.options.random)());
                    let number = self.state.next_number(now, random, self.stream.uid);
                    let producer_ms = self.base_ms.saturating_add(timecode);
                    let entry = OpenEntry::new(number, now, producer_ms, self.stream.is_warm());
                    self.current = Some((entry, timecode));
                    return Ok(Some(RecordingStep::Started { timecode, number }));
                }
                Event::Part(part) => self.store_part(&part).await?,
                Event::PartialSegment(part, summary) => {
                    if let Some((entry, _)) = &mut self.current {
                        entry.end_partial_segment(summary);
                    }
                    self.store_part(&part).await?;
                }
                Event::Ended(summary) => {
                    let Some((entry, timecode)) = self.current.take() else { continue };
                    let number = entry.number;
                    let mut entry = entry.complete(&summary);
                    if entry.warm_checksum.is_some() {
                        entry.warm_key =
                            self.stream.spec.encryption.is_some().then(FileKey::generate);
                        self.move_if_overtaken(&mut entry).await?;
                    }
                    let bytes = entry.bytes;
                    self.state.complete(&self.store, entry).await.map_err(storage_error)?;
                    self.videos.metrics().fragments.of(&self.stream).inc();
                    self.videos.metrics().bytes.of(&self.stream).inc_by(bytes);
                    return Ok(Some(RecordingStep::Stored { timecode, number }));
                }
                // After an error code, kvssink skips the rest of its fragment. Without one, it sends all again with a header.
                Event::Refused(Refusal { error: error @ MediaError::NoHeader, .. }) => {
                    return Err(storage_error(error));
                }
                Event::Refused(Refusal { error, timecode }) => {
                    tracing::warn!(stream = %self.stream.name, "refused the media of a producer: {error}");
                    self.videos.metrics().refused.of(&self.stream).inc();
                    let number = self.current.take().map(|(entry, _)| entry.number);
                    return Ok(Some(RecordingStep::Refused { error, timecode, number }));
                }
            }
        }
        Ok(None)
    }

    async fn store_part(&mut self, part: &[u8]) -> Result<(), StorageError> {
        let Some((entry, _)) = &mut self.current else { return Ok(()) };
        let at = self.store.append_media(part, entry.playable().as_ref()).await;
        entry.add(at.map_err(storage_error)?, part);
        Ok(())
    }

    /// Writes the media again if a fragment that began later is complete. The hold of warm storage may have passed it then.
    async fn move_if_overtaken(&self, entry: &mut FragmentEntry) -> Result<(), StorageError> {
        let newest = self.store.newest().await.map_err(storage_error)?;
        if newest.is_some_and(|newest| entry.offsets().next() < newest.entry.offsets().next()) {
            let mut records = Vec::new();
            for at in entry.offsets() {
                let part = self.store.read_media(at).await.map_err(storage_error)?;
                let part =
                    part.ok_or_else(|| storage_error("its first part has already expired"))?;
                records.push((
                    self.store.append_media(&part, None).await.map_err(storage_error)?.0,
                    1,
                ));
            }
            entry.records = records;
        }
        Ok(())
    }

    /// A connection can last for months, while the resource changes.
    async fn update_settings(&mut self) -> Result<(), ReaderError> {
        let current = self.videos.options.catalog.get(&self.stream.name);
        if let Some(current) = current.filter(|current| current.uid == self.stream.uid) {
            self.stream = current;
        }
        self.splitter.set_partial_segment_ms(self.stream.partial_segment_ms());
        let spec = &self.stream.spec;
        if spec.warm_storage.is_some() {
            self.may_be_held = true;
            create_holds(&self.store, (self.videos.options.random)()).await?;
        } else if spec.retention_size_mib.is_some() && self.may_be_held {
            // The pod that copied fragments can be gone together with the setting.
            release_holds(&self.store).await?;
            self.may_be_held = false;
        }
        Ok(())
    }
}

fn storage_error(why: impl std::fmt::Display) -> StorageError {
    StorageError(why.to_string())
}
