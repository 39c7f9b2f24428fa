//! A session with a camera: OPTIONS, DESCRIBE, SETUP for each track, PLAY, and what keeps it alive.

use std::time::Duration;

use futures_util::future::select_all;
use tokio::time::{Instant, sleep_until, timeout};
use url::Url;

use super::authentication::UNAUTHORIZED;
use super::client::Client;
use super::datagrams::Datagrams;
use super::keep_alive::KeepAlive;
use super::message::{Message, Response};
use super::urls::{Urls, names_track};
use crate::description::{Description, OfferedTrack, parameter, range};
use crate::error::CameraError;
use crate::rtcp;
use crate::settings::{Credentials, Transport};

const INVALID_RANGE: u16 = 457;

/// Why a session did not start.
pub(crate) enum OpenError {
    Redirect(Url),
    Failed(CameraError),
}

impl<E: Into<CameraError>> From<E> for OpenError {
    fn from(error: E) -> OpenError {
        OpenError::Failed(error.into())
    }
}

impl OpenError {
    /// True if the camera might accept another request.
    fn is_refusal(&self) -> bool {
        matches!(self, OpenError::Failed(CameraError::NotFound | CameraError::Refused { .. }))
    }
}

pub(crate) struct Session {
    client: Client,
    response_wait: Duration,
    urls: Urls,
    /// The position in [`Urls::of_track`] that the camera has accepted.
    url_form: Option<usize>,
    /// In the order of their setup, each with its URL.
    tracks: Vec<(String, Receiver)>,
    keep_alive: KeepAlive,
    next_report: Instant,
}

enum Receiver {
    Channel(u8),
    Datagrams(Box<Datagrams>),
}

impl Session {
    /// Connects, and asks for the tracks.
    pub(crate) async fn describe(
        url: &Url,
        credentials: Option<Credentials>,
        response_wait: Duration,
    ) -> Result<(Session, Description), OpenError> {
        let mut session = Session {
            client: Client::connect(url, credentials).await?,
            response_wait,
            urls: Urls::new(url, None, None),
            url_form: None,
            tracks: Vec::new(),
            keep_alive: KeepAlive::new(),
            next_report: Instant::now(),
        };
        // Some cameras require OPTIONS first, and others do not know it.
        match session.call("OPTIONS", url.as_str(), "").await {
            Ok(response) => session.keep_alive.choose_method(&response),
            Err(error) if error.is_refusal() => {}
            Err(error) => return Err(error),
        }
        let response = session.call("DESCRIBE", url.as_str(), "Accept: application/sdp").await?;
        let description = Description::parse(&response.body);
        let base = response.headers.get("Content-Base");
        let base = base.or(response.headers.get("Content-Location"));
        session.urls = Urls::new(url, base, description.control.as_deref());
        Ok((session, description))
    }

    async fn call(
        &mut self,
        method: &'static str,
        url: &str,
        header: &str,
    ) -> Result<Response, OpenError> {
        let waited = self.response_wait;
        let response = timeout(waited, self.client.call(method, url, header)).await;
        let response = response.map_err(|_| CameraError::NoResponse { method, waited })??;
        let location = response.headers.get("Location");
        let location = location.and_then(|location| Url::parse(url).ok()?.join(location).ok());
        let has_answered = self.client.authenticator.as_ref().map(|it| it.has_challenge());
        Err(OpenError::Failed(match (response.status, location, has_answered) {
            (200..300, ..) => {
                self.read_session(&response, method == "SETUP" && self.tracks.is_empty());
                return Ok(response);
            }
            (300..=399, Some(location), _) => return Err(OpenError::Redirect(location)),
            (status @ 403, ..) if method == "OPTIONS" => CameraError::Refused { method, status },
            (UNAUTHORIZED | 403, _, None) => CameraError::NoCredentials,
            (UNAUTHORIZED, _, Some(false)) => CameraError::UnsupportedAuthentication,
            (UNAUTHORIZED | 403, ..) => CameraError::WrongCredentials,
            (404, ..) => CameraError::NotFound,
            (461, ..) => CameraError::UnsupportedTransport,
            (status, ..) => CameraError::Refused { method, status },
        }))
    }

    /// Some cameras name the session in another response than that to SETUP. Others name a second one for the second track, and
    /// go on with the first one.
    fn read_session(&mut self, response: &Response, is_first_setup: bool) {
        let Some(header) = response.headers.get("Session") else { return };
        let id = header.split(';').next().unwrap_or_default().trim();
        if !id.is_empty() && (is_first_setup || self.client.session.is_none()) {
            self.client.session = Some((id.to_owned(), self.urls.of_session().swap_remove(0)));
        }
        self.keep_alive.read_timeout(header);
    }

    /// Tries URLs until the camera accepts one, and returns its position. An error is that of the first URL.
    async fn call_any(
        &mut self,
        method: &'static str,
        urls: &[String],
        header: &str,
    ) -> Result<(usize, Response), OpenError> {
        let first_error = match self.call(method, &urls[0], header).await {
            Err(error) if error.is_refusal() => error,
            result => return Ok((0, result?)),
        };
        for at in (1..urls.len()).filter(|at| !urls[..*at].contains(&urls[*at])) {
            match self.call(method, &urls[at], header).await {
                Ok(response) => return Ok((at, response)),
                Err(error) if error.is_refusal() => {}
                Err(_) => break,
            }
        }
        Err(first_error)
    }

    /// Adds a track. Returns the transport that the camera has chosen.
    pub(crate) async fn set_up(
        &mut self,
        track: &OfferedTrack,
        transport: Transport,
    ) -> Result<Transport, OpenError> {
        let mut urls = self.urls.of_track(track.control.as_deref());
        if let Some(form) = self.url_form {
            urls = vec![urls.swap_remove(if form < urls.len() { form } else { 0 })];
        }
        let mut channels = (0..u8::MAX).step_by(2);
        let channel = channels.find(|it| self.track_of(*it).is_none()).unwrap_or(0);
        let (header, sockets) = match transport {
            Transport::Tcp => (format!("TCP;unicast;interleaved={channel}-{}", channel + 1), None),
            Transport::Udp => {
                let (own, camera) = (self.client.own_address()?, self.client.camera.ip());
                let sockets = Datagrams::bind(own, camera, track.clock_rate).await?;
                let ports = format!("{}-{}", sockets.port, sockets.port + 1);
                (format!("UDP;unicast;client_port={ports}"), Some(Box::new(sockets)))
            }
        };
        let header = format!("Transport: RTP/AVP/{header}");
        let (form, response) = self.call_any("SETUP", &urls, &header).await?;
        self.url_form.get_or_insert(form);

        let granted = response.headers.get("Transport").unwrap_or_default();
        let protocol = granted.split(';').next().unwrap_or_default().to_ascii_uppercase();
        let (granted_channel, _) = range(granted, "interleaved");
        let (receiver, transport) = match sockets.filter(|_| !protocol.contains("TCP")) {
            Some(mut sockets) => {
                sockets.start(granted).await;
                (Receiver::Datagrams(sockets), Transport::Udp)
            }
            None => {
                let channel = granted_channel.unwrap_or(channel);
                if self.track_with_channel(channel).is_some() {
                    return Err(CameraError::Invalid("two tracks have the same channel").into());
                }
                (Receiver::Channel(channel), Transport::Tcp)
            }
        };
        self.tracks.push((urls.swap_remove(form), receiver));
        Ok(transport)
    }

    /// Starts the media. Returns for each track its timestamp at the same moment, if the camera tells all of them.
    pub(crate) async fn play(&mut self) -> Result<Option<Vec<u32>>, OpenError> {
        let mut urls = self.urls.of_session();
        // A camera without aggregate control starts each track by its own URL (RFC 2326, C.2).
        let track_urls: Vec<String> = self.tracks.iter().map(|(url, _)| url.clone()).collect();
        let first_track = urls.len();
        urls.extend(track_urls.first().cloned());
        let mut header = "Range: npt=0.000-";
        let mut result = self.call_any("PLAY", &urls, header).await;
        if let Err(OpenError::Failed(CameraError::Refused { status: INVALID_RANGE, .. })) = result {
            header = "";
            result = self.call_any("PLAY", &urls, header).await;
        }
        let (accepted, response) = result?;
        for url in track_urls.iter().skip(1).filter(|_| accepted == first_track) {
            // The video plays without the sound.
            let _ = self.call("PLAY", url, header).await;
        }
        let url = urls.swap_remove(accepted);
        if let Some((_, session_url)) = &mut self.client.session {
            session_url.clone_from(&url);
        }
        self.keep_alive.start(url);

        let start = |url: &String| {
            let mut entries = response.headers.all("RTP-Info").flat_map(|it| it.split(','));
            let is_own =
                |entry: &&str| parameter(entry, "url").is_some_and(|it| names_track(it, url));
            parameter(entries.find(is_own)?, "rtptime")?.parse().ok()
        };
        Ok(track_urls.iter().map(start).collect())
    }

    fn track_with_channel(&self, channel: u8) -> Option<usize> {
        let is_it = |(_, it): &(_, Receiver)| matches!(it, Receiver::Channel(it) if *it == channel);
        self.tracks.iter().position(is_it)
    }

    /// A track has a second channel for RTCP. Some cameras swap the two.
    fn track_of(&self, channel: u8) -> Option<usize> {
        self.track_with_channel(channel)
            .or_else(|| self.track_with_channel(channel.checked_sub(1)?))
    }

    /// Waits for the next packet of RTP. Returns it with the position of its track.
    ///
    /// # Cancel safety
    /// Dropping the future loses no packet.
    pub(crate) async fn next_packet(&mut self) -> Result<(usize, Vec<u8>), CameraError> {
        loop {
            let has_datagrams = sockets(&mut self.tracks).next().is_some();
            let message = tokio::select! {
                // The datagrams that have arrived are read before the end of the connection.
                biased;
                () = sleep_until(self.next_report), if has_datagrams => {
                    self.next_report = Instant::now() + rtcp::REPORT_INTERVAL;
                    sockets(&mut self.tracks).for_each(|(_, sockets)| sockets.send_report());
                    continue;
                }
                () = sleep_until(self.keep_alive.next) => {
                    self.keep_alive.send(&mut self.client);
                    continue;
                }
                packet = next_datagram(&mut self.tracks), if has_datagrams => return packet,
                message = self.client.next() => message?,
            };
            match message {
                Message::Packet { channel, bytes } => {
                    if let Some(track) = self.track_of(channel).filter(|_| !rtcp::is_rtcp(&bytes)) {
                        return Ok((track, bytes));
                    }
                }
                Message::Response(response) => {
                    self.keep_alive.read_response(&response, &mut self.client);
                }
                Message::Request(..) => {}
            }
        }
    }
}

/// The sockets of the tracks with UDP, each with the position of its track.
fn sockets(tracks: &mut [(String, Receiver)]) -> impl Iterator<Item = (usize, &mut Datagrams)> {
    tracks.iter_mut().enumerate().filter_map(|(track, (_, receiver))| match receiver {
        Receiver::Datagrams(sockets) => Some((track, &mut **sockets)),
        Receiver::Channel(_) => None,
    })
}

/// At least one track must have UDP.
async fn next_datagram(tracks: &mut [(String, Receiver)]) -> Result<(usize, Vec<u8>), CameraError> {
    let packets = sockets(tracks)
        .map(|(track, sockets)| Box::pin(async move { Ok((track, sockets.next().await?)) }));
    select_all(packets).await.0
}
