//! The sessions of players. Their tokens are signed with the key of the stream.

use std::sync::Arc;

use auth::SessionToken;
use http::StatusCode;
use model::Offset;
use resource_catalog::{SessionKey, VideoStream};
use serde::{Deserialize, Serialize};
use video_store::{FragmentRange, Indexed, SelectorClock};

use super::PlayError;
use crate::service::VideoService;

/// The settings of a session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Session {
    /// The owner of the stream.
    pub(crate) account: String,
    pub(crate) stream: String,
    pub(crate) expires_ms: u64,
    pub(crate) started_ms: u64,
    pub(crate) mode: PlaybackMode,
    pub(crate) clock: SelectorClock,
    /// The first and the last time of a fragment's start.
    pub(crate) range: Option<(u64, u64)>,
    /// The offset of the first entry in the range.
    pub(crate) first: u64,
    /// For a live session, the offset of the oldest entry in its first playlist.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) oldest: Option<u64>,
    pub(crate) first_producer_ms: u64,
    pub(crate) first_server_ms: u64,
    pub(crate) discontinuities: DiscontinuityMode,
    /// True if playlists and manifests show the time of each fragment.
    pub(crate) has_times: bool,
    /// True if manifests show the number of each fragment.
    pub(crate) has_numbers: bool,
    /// The number of fragments in a playlist.
    pub(crate) count_max: usize,
    /// The duration of the longest fragment near the start.
    pub(crate) target_seconds: u64,
    /// True for MPEG-TS instead of fragmented MP4.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_transport_stream: bool,
    /// `sessionGeneration` of the video stream at the start.
    #[serde(default)]
    pub(crate) generation: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum PlaybackMode {
    Live,
    LiveReplay,
    OnDemand,
}

/// Where playlists have marks that the time continues elsewhere.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum DiscontinuityMode {
    Always,
    Never,
    /// At gaps and changes of the tracks.
    OnDiscontinuity,
}

impl Session {
    /// The offset before which the session has no entries.
    pub(crate) fn start(&self) -> Offset {
        Offset(self.oldest.unwrap_or(self.first))
    }

    pub(crate) fn range(&self) -> FragmentRange {
        let (start_ms, end_ms) = self.range.unwrap_or((0, u64::MAX));
        FragmentRange { clock: self.clock, start_ms, end_ms }
    }

    /// True if the token gives access to this fragment. Players can ask for any.
    pub(crate) fn covers(&self, indexed: &Indexed) -> bool {
        self.start() <= indexed.offset && self.range().contains(&indexed.entry)
    }

    /// True if the mode and the format allow low-latency HLS.
    pub(crate) fn can_have_parts(&self) -> bool {
        self.mode == PlaybackMode::Live && !self.is_transport_stream
    }

    /// The token of the session.
    fn token(&self, key: SessionKey) -> String {
        SessionToken::sign(self, &bytes(key))
    }
}

/// The account of the session in the query of a URL. The token is not verified.
#[must_use]
pub fn session_account(query: &str) -> Option<String> {
    let token = super::Parameters::parse(query).token;
    Some(SessionToken::<Session>::parse(&token)?.settings.account)
}

impl VideoService {
    /// The token of a new session.
    pub(crate) fn issue_token(&self, stream: &VideoStream, session: &Session) -> String {
        self.options.store.metrics().sessions.of(stream).inc();
        session.token(self.session_key(stream))
    }

    /// Verifies a token, and returns its stream and its settings.
    pub(super) fn open_session(
        &self,
        token: &str,
    ) -> Result<(Arc<VideoStream>, Session), PlayError> {
        let forbidden = |message: &str| PlayError::new(StatusCode::FORBIDDEN, message);
        let invalid = || forbidden("The streaming session token is not valid.");
        let token = SessionToken::<Session>::parse(token).ok_or_else(invalid)?;
        let name = token.settings.stream.parse().map_err(|_| invalid())?;
        let stream = self.catalog().get(&name).ok_or_else(invalid)?;
        if !token.is_signed_with(&bytes(self.session_key(&stream))) {
            return Err(invalid());
        }
        let session = token.settings;
        if session.generation != stream.spec.session_generation.unwrap_or(0) {
            return Err(forbidden("The streaming session was revoked. Ask for a new URL."));
        }
        if session.expires_ms < self.now().0 {
            return Err(forbidden(
                "Streaming session token is expired. Call GetHLSStreamingSessionURL again; its parameter Expires sets the time.",
            ));
        }
        Ok((stream, session))
    }
}

fn bytes(key: SessionKey) -> Vec<u8> {
    key.0.iter().flat_map(|part| part.to_le_bytes()).collect()
}
