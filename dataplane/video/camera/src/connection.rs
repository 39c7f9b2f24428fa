//! The connection to a camera.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use model::Clock;
use tokio::time::{Instant, timeout_at};
use url::Url;

use crate::error::{CameraError, quoted};
use crate::limits::{KEY_FRAME_MAX, REDIRECTS_MAX, SILENCE_MAX};
use crate::omission::Omission;
use crate::recorder::Recorder;
use crate::rtp::Sequencer;
use crate::rtsp::{OpenError, Session};
use crate::settings::{CameraSettings, Credentials};
use crate::sound::SoundPackets;

/// The position of the video in the session.
const VIDEO: usize = 0;

/// A camera that sends media.
pub struct Camera {
    session: Session,
    recorder: Recorder,
    clock: Arc<dyn Clock>,
    connected: Instant,
    last_picture: Instant,
}

impl Camera {
    /// Connects, and starts the video and the audio. It follows redirects, and goes on without audio that does not start.
    ///
    /// # Errors
    /// See [`CameraError`].
    pub async fn connect(settings: &CameraSettings) -> Result<Camera, CameraError> {
        let first = Url::parse(&settings.url);
        let first = first.map_err(|error| CameraError::InvalidUrl(error.to_string()))?;
        let (mut url, mut refused_sound) = (first.clone(), None);
        for _ in 0..=REDIRECTS_MAX {
            let is_other_host = url.host() != first.host();
            let credentials = settings.credentials.clone().filter(|_| !is_other_host);
            let credentials = take_credentials(&mut url)?.or(credentials);
            let had_sound = refused_sound.is_none();
            match open(settings, &url, credentials, &mut refused_sound).await {
                Ok(camera) => return Ok(camera),
                Err(OpenError::Redirect(location)) => url = location,
                Err(OpenError::Failed(_)) if had_sound && refused_sound.is_some() => {}
                Err(OpenError::Failed(CameraError::NoCredentials)) if is_other_host => {
                    let host = quoted(url.host_str().unwrap_or_default());
                    return Err(CameraError::CredentialsForOtherHost(host));
                }
                Err(OpenError::Failed(error)) => return Err(error),
            }
        }
        Err(CameraError::TooManyRedirects)
    }

    /// Waits for the next complete fragment, which is a Matroska document.
    ///
    /// # Errors
    /// See [`CameraError`]. The connection must not be used again, but [`finish`](Camera::finish) returns the last frames.
    ///
    /// # Cancel safety
    /// Dropping the future loses no media.
    pub async fn next_fragment(&mut self) -> Result<Vec<u8>, CameraError> {
        loop {
            if let Some(fragment) = self.recorder.complete.pop_front() {
                return Ok(fragment);
            }
            let deadline = self.last_picture + SILENCE_MAX;
            let next = timeout_at(deadline, self.session.next_packet()).await;
            let (track, packet) = next.map_err(|_| CameraError::Silent)??;
            let pictures = self.recorder.pictures;
            let now_ms = i64::try_from(self.clock.now().0).unwrap_or(0);
            match track {
                VIDEO => self.recorder.add_video(&packet, now_ms)?,
                _ => self.recorder.add_sound(&packet, now_ms),
            }
            if pictures < self.recorder.pictures {
                self.last_picture = Instant::now();
            }
            if !self.recorder.has_key_frame() && KEY_FRAME_MAX < self.connected.elapsed() {
                return Err(CameraError::NoKeyFrame);
            }
        }
    }

    /// Ends the connection. Returns the remaining fragments.
    pub fn finish(mut self) -> impl Iterator<Item = Vec<u8>> {
        self.recorder.finish();
        self.recorder.complete.into_iter()
    }

    /// The time between the last two key frames.
    #[must_use]
    pub fn key_frame_distance(&self) -> Option<Duration> {
        self.recorder.key_frame_distance
    }

    /// What was left out since the connection began.
    #[must_use]
    pub fn omissions(&self) -> &BTreeSet<Omission> {
        &self.recorder.omissions
    }
}

/// Checks the scheme of a URL, and removes the credentials that a redirect can have in it.
fn take_credentials(url: &mut Url) -> Result<Option<Credentials>, CameraError> {
    match url.scheme() {
        "rtsp" => {}
        "rtsps" => return Err(CameraError::Tls),
        _ => return Err(CameraError::InvalidUrl("it must begin with rtsp://".to_owned())),
    }
    let decode = |text| percent_encoding::percent_decode_str(text).decode_utf8_lossy().into_owned();
    let username = decode(url.username());
    let credentials = url.password().map(|it| Credentials { username, password: decode(it) });
    // These fail only without a host.
    let _ = (url.set_username(""), url.set_password(None));
    Ok(credentials)
}

/// Starts a session. If the setup of the sound fails, the error is also in `refused_sound`, and the next one has no sound.
async fn open(
    settings: &CameraSettings,
    url: &Url,
    credentials: Option<Credentials>,
    refused_sound: &mut Option<Omission>,
) -> Result<Camera, OpenError> {
    let (mut session, description) = Session::describe(url, credentials).await?;
    let video = description.tracks.iter().find_map(|track| Some((track, track.standard()?)));
    let (video, standard) = video.ok_or_else(|| CameraError::NoVideo(description.encodings()))?;
    session.set_up(video, settings.transport).await?;

    let mut offers =
        description.tracks.iter().filter(|it| settings.has_audio && it.kind == "audio");
    let sound = offers.clone().find_map(|track| Some((track, SoundPackets::new(track)?)));
    let other_codec = offers.next().filter(|_| sound.is_none());
    let other_codec = other_codec.map(|track| Omission::SoundCodec(track.encoding.clone()));
    let sound = sound.filter(|_| refused_sound.is_none());
    if let Some((track, _)) = sound {
        session.set_up(track, settings.transport).await.inspect_err(|error| {
            if let OpenError::Failed(error) = error {
                *refused_sound = Some(Omission::SoundRefused(error.to_string()));
            }
        })?;
    }

    let starts = session.play().await?.unwrap_or_default();
    let sequencer = |track, at| Sequencer::new(track, settings.transport, starts.get(at).copied());
    let sound = sound.map(|(track, packets)| (sequencer(track, VIDEO + 1), packets));
    let video = (sequencer(video, VIDEO), standard, video);
    let mut recorder = Recorder::new(video, sound, settings.fragment_length);
    recorder.omissions.extend(other_codec.or(refused_sound.take()));
    let now = Instant::now();
    Ok(Camera {
        session,
        recorder,
        clock: Arc::clone(&settings.clock),
        connected: now,
        last_picture: now,
    })
}
