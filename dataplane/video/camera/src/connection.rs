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
use crate::recorder::{Recorder, SOUND, StartedTrack, VIDEO};
use crate::rtsp::{OpenError, Session};
use crate::settings::{CameraSettings, Credentials, Transport};
use crate::sound::SoundPackets;

/// A camera that sends media.
pub struct Camera {
    session: Session,
    recorder: Recorder,
    clock: Arc<dyn Clock>,
    transport: Transport,
    response_wait: Duration,
    /// The arrival of the first packet of video.
    first_packet: Option<Instant>,
    /// The connection ends if no picture has come by then.
    deadline: Instant,
    reported_omissions: usize,
}

pub enum CameraEvent {
    /// A Matroska document.
    Fragment(Vec<u8>),
    /// [`Camera::omissions`] has a new entry.
    Omission,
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

    /// Waits for the next complete fragment or omission.
    ///
    /// # Errors
    /// See [`CameraError`]. The connection must not be used again, but [`finish`](Camera::finish) returns the last frames.
    ///
    /// # Cancel safety
    /// Dropping the future loses no media.
    pub async fn next_event(&mut self) -> Result<CameraEvent, CameraError> {
        loop {
            let omissions = self.recorder.omissions.len();
            if std::mem::replace(&mut self.reported_omissions, omissions) < omissions {
                return Ok(CameraEvent::Omission);
            }
            if let Some(fragment) = self.recorder.complete.pop_front() {
                return Ok(CameraEvent::Fragment(fragment));
            }
            let next = timeout_at(self.deadline, self.session.next_packet()).await;
            let (track, packet) = next.map_err(|_| self.silence())??;
            let (pictures, now) = (self.recorder.pictures, Instant::now());
            self.recorder.add(track, packet, i64::try_from(self.clock.now().0).unwrap_or(0))?;
            let is_first = track == VIDEO && self.first_packet.is_none();
            if is_first || pictures < self.recorder.pictures {
                self.first_packet.get_or_insert(now);
                self.deadline = now + SILENCE_MAX;
            }
            let is_late = self.first_packet.is_some_and(|first| first + KEY_FRAME_MAX < now);
            if is_late && !self.recorder.has_key_frame() {
                return Err(CameraError::NoKeyFrame);
            }
        }
    }

    fn silence(&self) -> CameraError {
        match self.first_packet {
            Some(_) => CameraError::Silent,
            None => CameraError::NoMedia { transport: self.transport, waited: self.response_wait },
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
    let response_wait = settings.response_wait;
    let (mut session, description) = Session::describe(url, credentials, response_wait).await?;
    let video = description.video();
    let (video, standard) = video.ok_or_else(|| CameraError::NoVideo(description.encodings()))?;
    let transport = session.set_up(video, settings.transport).await?;

    let offer = SoundPackets::choose(&description.sounds()).filter(|_| settings.has_audio);
    let (mut sound, mut omission) = (None, refused_sound.clone());
    match offer.filter(|_| omission.is_none()) {
        Some(Ok((track, packets))) => {
            let transport = session.set_up(track, transport).await.inspect_err(|error| {
                if let OpenError::Failed(error) = error {
                    *refused_sound = Some(Omission::SoundRefused(error.to_string()));
                }
            })?;
            sound = Some((track, transport, packets));
        }
        Some(Err(unsupported)) => omission = Some(unsupported),
        None => {}
    }

    let starts = session.play().await?.unwrap_or_default();
    let started = |at, offered, transport| StartedTrack {
        offered,
        transport,
        start: starts.get(at).copied(),
    };
    let sound = sound.map(|(track, transport, it)| (started(SOUND, track, transport), it));
    let video = (started(VIDEO, video, transport), standard);
    let mut recorder = Recorder::new(video, sound, settings.fragment_length);
    recorder.omissions.extend(omission);
    Ok(Camera {
        session,
        recorder,
        clock: Arc::clone(&settings.clock),
        transport,
        response_wait,
        first_packet: None,
        deadline: Instant::now() + response_wait,
        reported_omissions: 0,
    })
}
