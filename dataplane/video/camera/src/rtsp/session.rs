//! A session with a camera: DESCRIBE, SETUP for each track, PLAY, and requests that keep it alive.

use std::collections::VecDeque;
use std::time::Duration;

use futures_util::future::select_all;
use tokio::time::{Instant, sleep_until, timeout_at};
use url::Url;

use super::client::{Client, UNAUTHORIZED};
use super::datagrams::Datagrams;
use super::message::{Message, Response};
use crate::description::{Description, OfferedTrack, parameter};
use crate::error::CameraError;
use crate::limits::CONNECT_MAX;
use crate::settings::{Credentials, Transport};

/// The default timeout of a session. Longer ones are not used, because routers forget idle connections.
const TIMEOUT_SECONDS_MAX: u64 = 60;
/// The packets that are kept if they come before the response to PLAY.
const EARLY_PACKETS_MAX: usize = 256;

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

pub(crate) struct Session {
    client: Client,
    has_credentials: bool,
    /// For all requests until the media begins.
    deadline: Instant,
    /// Relative URLs begin with it.
    base: Url,
    /// The URL of all tracks together.
    control: Url,
    /// In the order of their setup.
    tracks: Vec<(Url, Receiver)>,
    early: VecDeque<(u8, Vec<u8>)>,
    keep_alive: KeepAlive,
}

enum Receiver {
    Channel(u8),
    Datagrams(Datagrams),
}

struct KeepAlive {
    /// All cameras know OPTIONS, but for some only GET_PARAMETER counts.
    method: &'static str,
    interval: Duration,
    next: Instant,
    is_repeated: bool,
}

impl Session {
    /// Connects, and asks for the tracks.
    pub(crate) async fn describe(
        url: &Url,
        credentials: Option<Credentials>,
    ) -> Result<(Session, Description), OpenError> {
        let (deadline, has_credentials) = (Instant::now() + CONNECT_MAX, credentials.is_some());
        let client = timeout_at(deadline, Client::connect(url, credentials)).await;
        let interval = Duration::from_secs(TIMEOUT_SECONDS_MAX) / 2;
        let mut session = Session {
            client: client.map_err(|_| CameraError::NoResponse)??,
            has_credentials,
            deadline,
            base: url.clone(),
            control: url.clone(),
            tracks: Vec::new(),
            early: VecDeque::new(),
            keep_alive: KeepAlive {
                method: "OPTIONS",
                interval,
                next: deadline,
                is_repeated: false,
            },
        };
        let response = session.call("DESCRIBE", url, "Accept: application/sdp").await?;
        let base = ["Content-Base", "Content-Location"].map(|name| response.headers.get(name));
        if let Some(base) = base.into_iter().flatten().next() {
            // Some cameras leave out the scheme.
            let whole = if base.contains("://") || base.starts_with('/') { "" } else { "rtsp://" };
            session.base = url.join(&format!("{whole}{base}")).unwrap_or_else(|_| url.clone());
        }
        let description = Description::parse(&response.body);
        if let Some(control) = &description.control {
            session.control = join(&session.base, control)?;
        }
        Ok((session, description))
    }

    async fn call(
        &mut self,
        method: &'static str,
        url: &Url,
        header: &str,
    ) -> Result<Response, OpenError> {
        let early = |channel, packet| {
            if method == "PLAY" && self.early.len() < EARLY_PACKETS_MAX {
                self.early.push_back((channel, packet));
            }
        };
        let response = timeout_at(self.deadline, self.client.call(method, url, header, early));
        let response = response.await.map_err(|_| CameraError::NoResponse)??;
        let location = response.headers.get("Location").and_then(|it| url.join(it).ok());
        Err(OpenError::Failed(match (response.status, location) {
            (200..300, _) => return Ok(response),
            (300..=399, Some(location)) => return Err(OpenError::Redirect(location)),
            (UNAUTHORIZED | 403, _) if self.has_credentials => CameraError::WrongCredentials,
            (UNAUTHORIZED | 403, _) => CameraError::NoCredentials,
            (404, _) => CameraError::NotFound,
            (461, _) => CameraError::UnsupportedTransport,
            (status, _) => CameraError::Refused { method, status },
        }))
    }

    /// Adds a track.
    pub(crate) async fn set_up(
        &mut self,
        track: &OfferedTrack,
        transport: Transport,
    ) -> Result<(), OpenError> {
        let url = track.control.as_ref().map(|control| join(&self.base, control));
        let url = url.transpose()?.unwrap_or_else(|| self.control.clone());
        let (header, mut receiver) = match transport {
            Transport::Tcp => {
                let mut channels = (0..u8::MAX).step_by(2);
                let channel = channels.find(|it| self.track_of(*it).is_none()).unwrap_or(0);
                let header = format!("RTP/AVP/TCP;unicast;interleaved={channel}-{}", channel + 1);
                (header, Receiver::Channel(channel))
            }
            Transport::Udp => {
                let (own, camera) = self.client.addresses()?;
                let sockets = Datagrams::bind(own, camera).await?;
                let ports = format!("{}-{}", sockets.port, sockets.port + 1);
                (format!("RTP/AVP/UDP;unicast;client_port={ports}"), Receiver::Datagrams(sockets))
            }
        };
        let response = self.call("SETUP", &url, &format!("Transport: {header}")).await?;
        let granted = response.headers.get("Transport").unwrap_or_default();
        let first = |name| parameter(granted, name).and_then(|range| range.split('-').next());
        match &mut receiver {
            Receiver::Channel(channel) => {
                *channel = first("interleaved").and_then(|it| it.parse().ok()).unwrap_or(*channel);
                if self.track_of(*channel).is_some() {
                    return Err(CameraError::Invalid("two tracks have the same channel").into());
                }
            }
            Receiver::Datagrams(sockets) => {
                let source = parameter(granted, "source").and_then(|it| it.parse().ok());
                sockets.start(source, first("server_port").and_then(|it| it.parse().ok())).await;
            }
        }
        // Some cameras name another session for the second track, and go on with the first one.
        if let Some(session) = response.headers.get("Session").filter(|_| self.tracks.is_empty()) {
            let id = session.split(';').next().unwrap_or_default().trim();
            self.client.session = Some((id.to_owned(), self.control.clone()));
            let seconds = parameter(session, "timeout").and_then(|it| it.parse().ok());
            let seconds = seconds.filter(|it| (1..TIMEOUT_SECONDS_MAX).contains(it));
            self.keep_alive.interval =
                Duration::from_secs(seconds.unwrap_or(TIMEOUT_SECONDS_MAX)) / 2;
        }
        self.tracks.push((url, receiver));
        Ok(())
    }

    /// Starts the media. Returns for each track its timestamp at the same moment, if the camera tells all of them.
    pub(crate) async fn play(&mut self) -> Result<Option<Vec<u32>>, OpenError> {
        let response = self.call("PLAY", &self.control.clone(), "Range: npt=0.000-").await?;
        self.keep_alive.next = Instant::now() + self.keep_alive.interval;
        let start = |(url, _): &(Url, Receiver)| {
            let mut entries = response.headers.all("RTP-Info").flat_map(|it| it.split(','));
            let is_own = |entry: &&str| {
                let named = parameter(entry, "url").and_then(|it| join(&self.base, it).ok());
                named.is_some_and(|named| named == *url)
            };
            parameter(entries.find(is_own)?, "rtptime")?.parse().ok()
        };
        Ok(self.tracks.iter().map(start).collect())
    }

    fn track_of(&self, channel: u8) -> Option<usize> {
        let is_it =
            |(_, it): &(Url, Receiver)| matches!(it, Receiver::Channel(it) if *it == channel);
        self.tracks.iter().position(is_it)
    }

    /// Waits for the next packet of RTP. Returns it with the position of its track.
    ///
    /// # Cancel safety
    /// Dropping the future loses no packet.
    pub(crate) async fn next_packet(&mut self) -> Result<(usize, Vec<u8>), CameraError> {
        loop {
            let message = match self.early.pop_front() {
                Some((channel, bytes)) => Message::Packet { channel, bytes },
                None => tokio::select! {
                    message = self.client.next() => message?,
                    packet = next_datagram(&mut self.tracks) => return packet,
                    () = sleep_until(self.keep_alive.next) => {
                        self.keep_alive.next = Instant::now() + self.keep_alive.interval;
                        self.send_keep_alive(false);
                        continue;
                    }
                },
            };
            match message {
                Message::Packet { channel, bytes } => {
                    if let Some(track) = self.track_of(channel) {
                        return Ok((track, bytes));
                    }
                }
                Message::Response(response) => self.on_keep_alive(&response),
                Message::Request(..) => {}
            }
        }
    }

    fn send_keep_alive(&mut self, is_repeated: bool) {
        self.keep_alive.is_repeated = is_repeated;
        self.client.send(self.keep_alive.method, &self.base, "");
    }

    /// Other refusals do not matter as long as pictures come.
    fn on_keep_alive(&mut self, response: &Response) {
        let known = response.headers.get("Public").unwrap_or_default();
        let better = ["GET_PARAMETER", "SET_PARAMETER"].into_iter().find(|it| known.contains(it));
        let is_better = better.is_some_and(|better| better != self.keep_alive.method);
        self.keep_alive.method = better.unwrap_or(self.keep_alive.method);
        let has_new_nonce = self.client.accept_challenge(response, true);
        if is_better || (has_new_nonce && !self.keep_alive.is_repeated) {
            self.send_keep_alive(has_new_nonce);
        }
    }
}

async fn next_datagram(tracks: &mut [(Url, Receiver)]) -> Result<(usize, Vec<u8>), CameraError> {
    let sockets = tracks.iter_mut().filter_map(|(_, receiver)| match receiver {
        Receiver::Datagrams(sockets) => Some(Box::pin(sockets.next())),
        Receiver::Channel(_) => None,
    });
    let sockets: Vec<_> = sockets.collect();
    if sockets.is_empty() {
        return std::future::pending().await;
    }
    let (packet, track, _) = select_all(sockets).await;
    Ok((track, packet?))
}

/// Cameras expect a relative URL at the end of the whole base, also after its query.
fn join(base: &Url, control: &str) -> Result<Url, CameraError> {
    let separator = if base.as_str().ends_with('/') { "" } else { "/" };
    let url = match control {
        "*" | "" => Ok(base.clone()),
        _ if control.contains("://") => Url::parse(control),
        _ => Url::parse(&format!("{base}{separator}{control}")),
    };
    url.map_err(|_| CameraError::Invalid("the URL of a track is not valid"))
}
