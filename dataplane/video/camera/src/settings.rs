//! The settings of a camera.

use std::sync::Arc;
use std::time::Duration;

use model::Clock;

#[derive(Clone)]
pub struct CameraSettings {
    /// As in `rtsp://camera:554/stream1`.
    pub url: String,
    pub credentials: Option<Credentials>,
    pub transport: Transport,
    /// A fragment ends at the first key frame after this time.
    pub fragment_length: Duration,
    pub has_audio: bool,
    /// The longest wait for each response, and for the first packet of video.
    pub response_wait: Duration,
    /// For the times of the recording.
    pub clock: Arc<dyn Clock>,
}

#[derive(Clone)]
pub struct Credentials {
    pub username: String,
    pub password: String,
}

/// How the media is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Transport {
    /// In the RTSP connection.
    Tcp,
    /// In separate datagrams.
    Udp,
}
