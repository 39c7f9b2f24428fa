//! The reasons why a camera delivers no media.

use std::io;
use std::time::Duration;

use crate::clock::ClockJump;
use crate::limits::{CONNECT_MAX, KEY_FRAME_MAX, PICTURE_BYTES_MAX, REDIRECTS_MAX, SILENCE_MAX};
use crate::settings::Transport;

/// A connection to a camera failed or ended.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CameraError {
    #[error("the url is invalid: {0}")]
    InvalidUrl(String),
    #[error("this version has no TLS for cameras: write the url with rtsp://")]
    Tls,
    #[error("the camera did not respond within {} seconds", CONNECT_MAX.as_secs())]
    Unreachable,
    #[error("the camera did not respond to {method} within {} seconds", waited.as_secs())]
    NoResponse { method: &'static str, waited: Duration },
    #[error("the camera has sent no picture for {} seconds after PLAY{}", waited.as_secs(), advice(*transport))]
    NoMedia { transport: Transport, waited: Duration },
    #[error(
        "the camera requires a kind of authentication that Leat lacks: choose Digest or Basic in the camera"
    )]
    UnsupportedAuthentication,
    #[error("the camera refuses the user name or the password")]
    WrongCredentials,
    #[error("the camera requires a user name and a password: set credentials")]
    NoCredentials,
    #[error(
        "the camera redirects to {0}, which requires a password; Leat sends the password only to the host in the url, so put the new host in the url"
    )]
    CredentialsForOtherHost(String),
    #[error("the camera redirects more than {REDIRECTS_MAX} times")]
    TooManyRedirects,
    #[error("the camera has no media at the path of the url")]
    NotFound,
    #[error("the camera answers {method} with the status {status}")]
    Refused { method: &'static str, status: u16 },
    #[error("the camera does not support this transport: switch transport between TCP and UDP")]
    UnsupportedTransport,
    #[error("the camera has no H.264 or H.265 video at this url, but {0}")]
    NoVideo(String),
    #[error("the camera has sent no picture for {} seconds", SILENCE_MAX.as_secs())]
    Silent,
    #[error(
        "the camera has sent no key frame for {} seconds: set its key frame interval to 1 or 2 seconds",
        KEY_FRAME_MAX.as_secs()
    )]
    NoKeyFrame,
    #[error("the camera has sent a picture of more than {} MiB", PICTURE_BYTES_MAX >> 20)]
    PictureTooLarge,
    #[error("the camera mixes the video of several sessions: set transport to UDP")]
    SeveralSources,
    #[error("the camera ended the connection")]
    Ended,
    #[error(transparent)]
    ClockJump(#[from] ClockJump),
    #[error("the camera's answer is not valid: {0}")]
    Invalid(&'static str),
    #[error("the connection to the camera failed: {0}")]
    Network(String),
}

impl CameraError {
    /// True if a longer [`response_wait`](crate::CameraSettings::response_wait) might help.
    #[must_use]
    pub fn is_timeout(&self) -> bool {
        matches!(self, CameraError::NoResponse { .. } | CameraError::NoMedia { .. })
    }
}

fn advice(transport: Transport) -> &'static str {
    match transport {
        Transport::Tcp => "",
        Transport::Udp => ": if a firewall or NAT is in between, set transport to TCP",
    }
}

impl From<io::Error> for CameraError {
    fn from(error: io::Error) -> CameraError {
        CameraError::Network(error.to_string())
    }
}

/// The start of a camera's text, without characters that could forge a line of the log.
pub(crate) fn quoted(text: &str) -> String {
    text.chars().filter(char::is_ascii_graphic).take(64).collect()
}
