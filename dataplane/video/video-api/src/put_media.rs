//! PutMedia: stores the media of a producer, and acknowledges each fragment.
//!
//! RECEIVED and PERSISTED are sent together, once the fragment is durable. AWS's producers do not send a fragment again after
//! RECEIVED if the connection then ends with an error.

use std::sync::Arc;

use admission::{Budget, Claim, Client};
use auth::Caller;
use aws_protocol::ApiError;
use aws_service::{Permission, authorize, invalid_argument, overloaded};
use bytes::Bytes;
use http::HeaderMap;
use resource_catalog::VideoStream;
use tokio::sync::mpsc;
use video_store::{PART_BYTES, Recording, RecordingStep, StorageError};

use crate::ack::{self, AckStage};
use crate::errors::not_ready;
use crate::service::VideoService;
use crate::target::{StreamReference, video_target};

const ACTION: &str = "kinesisvideo:PutMedia";
const PERMISSION: Permission = Permission::new("create").on("media");

/// The media of one request.
pub struct PutMedia {
    recording: Recording,
    acks: Option<mpsc::Sender<Bytes>>,
    memory: Claim,
}

/// What the server does next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    Continues,
    /// The media was refused. The client has received the reason.
    Refused,
}

impl VideoService {
    /// Starts a PutMedia request after its signature was verified. Acknowledgements are sent to `acks`.
    ///
    /// # Errors
    /// The headers are invalid, the caller lacks the permission, the stream does not exist, or other producers have all memory.
    pub async fn put_media(
        &self,
        caller: &Caller,
        headers: &HeaderMap,
        acks: mpsc::Sender<Bytes>,
        (budget, client): (&Budget, &Arc<Client>),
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
        let memory = budget.reserve(client, PART_BYTES).await.map_err(overloaded)?;
        let recording = self.options.store.record(stream, base_ms).await.map_err(not_ready)?;
        memory.moved(0);
        Ok(PutMedia { recording, acks: wants_acks.then_some(acks), memory })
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
        let arn = header("x-amzn-stream-arn");
        arn.map(|arn| self.identity().check_arn(arn)).transpose()?;
        let reference = StreamReference::parse(header("x-amzn-stream-name"), arn)?;
        authorize(self, caller, ACTION, PERMISSION, video_target(self, reference)).await
    }
}

impl PutMedia {
    /// Stores the next bytes of the body.
    ///
    /// # Errors
    /// The server must close the connection without a response: then producers send the fragment again.
    ///
    /// # Cancel safety
    /// After dropping the future, the request must end: a part of a fragment can be missing.
    pub async fn push(&mut self, bytes: &[u8]) -> Result<Progress, StorageError> {
        self.memory.moved(bytes.len());
        self.recording.push(bytes);
        self.store().await
    }

    /// Stores the last fragment, after the body ended in order.
    ///
    /// # Errors
    /// As for [`PutMedia::push`].
    pub async fn finish(mut self) -> Result<Progress, StorageError> {
        self.recording.finish();
        self.store().await
    }

    /// Tells the client that the connection is open while it sends nothing.
    pub async fn idle(&self) {
        self.acknowledge(ack::idle()).await;
    }

    async fn store(&mut self) -> Result<Progress, StorageError> {
        while let Some(step) = self.recording.next_step().await? {
            match step {
                RecordingStep::Started { timecode, number } => {
                    self.acknowledge(ack::of_step(AckStage::Buffering, timecode, number)).await;
                }
                RecordingStep::Stored { timecode, number } => {
                    for stage in [AckStage::Received, AckStage::Persisted] {
                        self.acknowledge(ack::of_step(stage, timecode, number)).await;
                    }
                }
                RecordingStep::Refused { error, timecode, number } => {
                    self.acknowledge(ack::of_error(&error, timecode, number)).await;
                    return Ok(Progress::Refused);
                }
            }
        }
        Ok(Progress::Continues)
    }

    async fn acknowledge(&self, ack: Bytes) {
        if let Some(acks) = &self.acks {
            // If the client has gone, its connection ends soon.
            let _ = acks.send(ack).await;
        }
    }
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
