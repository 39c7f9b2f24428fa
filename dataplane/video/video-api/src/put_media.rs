//! PutMedia: stores the media of a producer, and acknowledges each fragment.
//!
//! RECEIVED and PERSISTED are sent together, once the fragment is durable. AWS's producers do not send a fragment again after
//! RECEIVED if the connection then ends with an error.

use std::sync::Arc;

use auth::Caller;
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Permission, authorize, invalid_argument};
use bytes::Bytes;
use consumer::ReaderError;
use http::HeaderMap;
use media::{Event, Limits, MediaError, Refusal, Splitter};
use resource_catalog::VideoStream;
use tokio::sync::{OwnedSemaphorePermit, mpsc};

use crate::ack::{self, AckStage};
use crate::entry::{FragmentEntry, OpenEntry};
use crate::hold::{create_holds, release_holds};
use crate::service::VideoService;
use crate::store::FragmentStore;
use crate::stream_state::StreamState;
use crate::target::{StreamReference, VideoTarget};

const ACTION: &str = "kinesisvideo:PutMedia";
const PERMISSION: Permission = Permission::new("create").on("media");
/// Parts are stored from this size on, which limits the memory of a connection.
const PART_BYTES: usize = 256 << 10;

/// The media of one request.
pub struct PutMedia {
    service: VideoService,
    stream: Arc<VideoStream>,
    store: FragmentStore,
    state: Arc<StreamState>,
    splitter: Splitter,
    /// The time that timecodes count from.
    base_ms: u64,
    /// The fragment that the producer is sending, with its timecode.
    current: Option<(OpenEntry, u64)>,
    /// False if it is known that warm storage does not keep the shards above their size.
    may_be_held: bool,
    acks: Option<mpsc::Sender<Bytes>>,
    _permit: OwnedSemaphorePermit,
}

/// What the server does next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    Continues,
    /// The media was refused. The client has received the reason.
    Refused,
}

/// The fragment could not be stored. The server must close the connection without a response: then producers send the
/// fragment again.
#[derive(Debug, thiserror::Error)]
#[error("a fragment could not be stored: {0}")]
pub struct StorageError(String);

impl VideoService {
    /// Starts a PutMedia request after its signature was verified. Acknowledgements are sent to `acks`.
    ///
    /// # Errors
    /// The headers are invalid, the caller lacks the permission, or the stream does not exist.
    pub async fn put_media(
        &self,
        caller: &Caller,
        headers: &HeaderMap,
        acks: mpsc::Sender<Bytes>,
    ) -> Result<PutMedia, ApiError> {
        let header = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
        let base_ms = match header("x-amzn-fragment-timecode-type") {
            Some("ABSOLUTE") => 0,
            Some("RELATIVE") => match header("x-amzn-producer-start-timestamp") {
                Some(text) => parse_time(text).ok_or_else(|| {
                    invalid_argument("x-amzn-producer-start-timestamp is not a time: send seconds since 1970 or ISO 8601.")
                })?,
                None => self.now().0,
            },
            _ => return Err(invalid_argument("x-amzn-fragment-timecode-type must be ABSOLUTE or RELATIVE.")),
        };
        let stream = self.authorize_producer(caller, headers).await?;
        let wants_acks = header("x-amzn-fragment-acknowledgment-required") != Some("0");
        self.receive(stream, base_ms, Some(acks).filter(|_| wants_acks)).await
    }

    /// Checks the permission for a PutMedia request, and returns its stream.
    ///
    /// # Errors
    /// The headers name no stream, the caller lacks the permission, or the stream does not exist.
    pub async fn authorize_producer(
        &self,
        caller: &Caller,
        headers: &HeaderMap,
    ) -> Result<Arc<VideoStream>, ApiError> {
        let header = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
        let reference =
            StreamReference::parse(header("x-amzn-stream-name"), header("x-amzn-stream-arn"))?;
        authorize(self, caller, ACTION, PERMISSION, VideoTarget::new(self, reference)).await
    }

    /// Starts to store media from inside the process, such as a camera's. Its timecodes count from 1970, and nobody receives
    /// acknowledgements. Each fragment is durable when [`PutMedia::finish`] returns.
    ///
    /// # Errors
    /// The stream does not accept media at the moment.
    pub async fn record(&self, stream: &Arc<VideoStream>) -> Result<PutMedia, ApiError> {
        self.wait_until_ready(stream).await;
        self.receive(Arc::clone(stream), 0, None).await
    }

    async fn receive(
        &self,
        stream: Arc<VideoStream>,
        base_ms: u64,
        acks: Option<mpsc::Sender<Bytes>>,
    ) -> Result<PutMedia, ApiError> {
        let permit = Arc::clone(&self.producers).try_acquire_owned().map_err(|_| {
            ApiError::new(
                ErrorCode::ClientLimitExceededException,
                "Too many producers are connected; try again.",
            )
        })?;
        let state = self.states.get(stream.uid);
        tokio::time::sleep(state.pause(self.now())).await;
        let mut splitter = Splitter::new(Limits { part_bytes: PART_BYTES, ..Limits::STANDARD });
        splitter.set_partial_segment_ms(stream.partial_segment_ms());
        let store = self.store(&stream)?;
        Ok(PutMedia {
            store,
            state,
            service: self.clone(),
            stream,
            splitter,
            base_ms,
            current: None,
            may_be_held: true,
            acks,
            _permit: permit,
        })
    }
}

impl PutMedia {
    /// Stores the next bytes of the body.
    ///
    /// # Errors
    /// See [`StorageError`].
    ///
    /// # Cancel safety
    /// After dropping the future, the request must end: a part of a fragment can be missing.
    pub async fn push(&mut self, bytes: &[u8]) -> Result<Progress, StorageError> {
        self.splitter.push(bytes);
        self.store_events().await
    }

    /// Stores the last fragment, after the body ended in order.
    ///
    /// # Errors
    /// See [`StorageError`].
    pub async fn finish(mut self) -> Result<Progress, StorageError> {
        self.splitter.finish();
        self.store_events().await
    }

    /// Tells the client that the connection is open while it sends nothing.
    pub async fn idle(&self) {
        self.acknowledge(ack::idle()).await;
    }

    async fn store_events(&mut self) -> Result<Progress, StorageError> {
        let stored = self.try_store_events().await;
        stored.inspect_err(|_| self.state.record_failure(self.service.now()))
    }

    async fn try_store_events(&mut self) -> Result<Progress, StorageError> {
        while let Some(event) = self.splitter.next_event() {
            match event {
                Event::Started { timecode } => {
                    self.update_settings().await.map_err(storage_error)?;
                    let now = self.service.now();
                    let random = (self.service.options.random)();
                    let number = self.state.next_number(now, random, self.stream.uid);
                    let producer_ms = self.base_ms.saturating_add(timecode);
                    let entry = OpenEntry::new(number, now, producer_ms, self.stream.is_warm());
                    self.current = Some((entry, timecode));
                    self.acknowledge(ack::of_step(AckStage::Buffering, timecode, number)).await;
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
                        self.move_if_overtaken(&mut entry).await?;
                    }
                    let stored = self.state.complete(&self.store, entry).await;
                    stored.map_err(storage_error)?;
                    for step in [AckStage::Received, AckStage::Persisted] {
                        self.acknowledge(ack::of_step(step, timecode, number)).await;
                    }
                }
                // After an error code, kvssink skips the rest of its fragment. Without one, it sends all again with a header.
                Event::Refused(Refusal { error: error @ MediaError::NoHeader, .. }) => {
                    return Err(storage_error(error));
                }
                Event::Refused(Refusal { error, timecode }) => {
                    tracing::warn!(stream = %self.stream.name, "refused the media of a producer: {error}");
                    let number = self.current.take().map(|(entry, _)| entry.number);
                    self.acknowledge(ack::of_error(&error, timecode, number)).await;
                    return Ok(Progress::Refused);
                }
            }
        }
        Ok(Progress::Continues)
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
                let part = part.ok_or_else(|| storage_error("its start has left the disk"))?;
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
        let current = self.service.options.catalog.get(&self.stream.name);
        if let Some(current) = current.filter(|current| current.uid == self.stream.uid) {
            self.stream = current;
        }
        self.splitter.set_partial_segment_ms(self.stream.partial_segment_ms());
        let spec = &self.stream.spec;
        if spec.warm_storage.is_some() {
            self.may_be_held = true;
            create_holds(&self.store, (self.service.options.random)()).await?;
        } else if spec.retention_size_mib.is_some() && self.may_be_held {
            // The pod that copied fragments can be gone together with the setting.
            release_holds(&self.store).await?;
            self.may_be_held = false;
        }
        Ok(())
    }

    async fn acknowledge(&self, ack: Bytes) {
        if let Some(acks) = &self.acks {
            // If the client has gone, its connection ends soon.
            let _ = acks.send(ack).await;
        }
    }
}

fn storage_error(why: impl std::fmt::Display) -> StorageError {
    StorageError(why.to_string())
}

/// Parses the time in a header: seconds since 1970 with a fraction, or ISO 8601. Returns milliseconds.
fn parse_time(text: &str) -> Option<u64> {
    if let Ok(seconds) = text.parse::<f64>() {
        let is_valid = (0.0..1e11).contains(&seconds);
        return is_valid.then(|| (seconds * 1000.0).round() as u64);
    }
    let time = text.parse::<jiff::Timestamp>().ok()?;
    u64::try_from(time.as_millisecond()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_have_two_formats() {
        assert_eq!(parse_time("1797609393.461"), Some(1_797_609_393_461));
        assert_eq!(parse_time("1700000000"), Some(1_700_000_000_000));
        assert_eq!(parse_time("2023-11-14T22:13:20.006Z"), Some(1_700_000_000_006));
        for invalid in ["", "yesterday", "-1", "inf", "1e300"] {
            assert_eq!(parse_time(invalid), None, "{invalid}");
        }
    }
}
