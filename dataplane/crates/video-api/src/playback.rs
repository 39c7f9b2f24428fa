//! Playback with HLS and DASH. Players get everything from URLs with a session token, without signatures.

mod low_latency;
mod manifest;
mod playlist;
mod renditions;
mod session;

use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::sync::Arc;

use bytes::Bytes;
use http::StatusCode;
use media::{Codec, Fragment, Track, mp4, mpeg_ts, read_tracks};
use model::Offset;
use shard::ReadError;
use tokio::sync::OwnedSemaphorePermit;
use video_catalog::VideoStream;

use crate::entry::{FragmentEntry, SelectorClock};
use crate::errors::{codec_error, frame_error, read_error};
use crate::fragment_number::FragmentNumber;
use crate::service::VideoService;
use crate::store::{FragmentStore, Indexed, MediaReadError};
use playlist::PlaylistEnd;

pub(crate) use playlist::seconds_rounded;
pub(crate) use renditions::Renditions;
pub use session::session_account;
pub(crate) use session::{DiscontinuityMode, PlaybackMode, Session};

const PLAYLIST: &str = "application/vnd.apple.mpegurl";
const MANIFEST: &str = "application/dash+xml";
const MP4: &str = "video/mp4";
const TRANSPORT_STREAM: &str = "video/MP2T";
/// A longer time without fragments ends the part of a stream that a live session shows.
const PAUSE_MS_MIN: u64 = 30_000;
/// A replay begins with fragments of this many target durations, because players start three before the end.
const REPLAY_AHEAD: u64 = 4;

/// A response for a player.
pub struct Played {
    pub content_type: &'static str,
    pub body: Bytes,
    /// The memory of the body.
    pub memory: Option<OwnedSemaphorePermit>,
}

/// An error for a player.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlayError {
    pub status: StatusCode,
    pub message: String,
}

impl PlayError {
    fn new(status: StatusCode, message: impl Into<String>) -> PlayError {
        PlayError { status, message: message.into() }
    }

    fn not_found(message: &str) -> PlayError {
        PlayError::new(StatusCode::NOT_FOUND, message)
    }
}

impl From<aws_protocol::ApiError> for PlayError {
    fn from(error: aws_protocol::ApiError) -> PlayError {
        PlayError::new(error.code.status(), error.message)
    }
}

impl From<ReadError> for PlayError {
    fn from(error: ReadError) -> PlayError {
        read_error(&error).into()
    }
}

impl From<MediaReadError> for PlayError {
    fn from(error: MediaReadError) -> PlayError {
        read_error(&error).into()
    }
}

/// The parameters of a URL.
#[derive(Default)]
struct Parameters {
    token: String,
    track: u64,
    fragment: String,
    sequence: u64,
    /// The position of a partial segment in its fragment.
    part: Option<usize>,
    /// The player waits for a playlist with this sequence number, and with this partial segment of it.
    awaited_sequence: Option<u64>,
    awaited_part: Option<usize>,
}

impl Parameters {
    fn parse(query: &str) -> Parameters {
        let mut parameters = Parameters::default();
        for (name, value) in query.split('&').filter_map(|pair| pair.split_once('=')) {
            let value = percent_encoding::percent_decode_str(value).decode_utf8_lossy();
            match name {
                "SessionToken" => parameters.token = value.into_owned(),
                "TrackNumber" => parameters.track = value.parse().unwrap_or(0),
                "FragmentNumber" => parameters.fragment = value.into_owned(),
                "SequenceNumber" => parameters.sequence = value.parse().unwrap_or(0),
                "Part" => parameters.part = Some(value.parse().unwrap_or(usize::MAX)),
                "_HLS_msn" => parameters.awaited_sequence = value.parse().ok(),
                "_HLS_part" => parameters.awaited_part = value.parse().ok(),
                _ => {}
            }
        }
        parameters
    }
}

/// An open session with its stream.
struct Player {
    service: VideoService,
    stream: Arc<VideoStream>,
    store: FragmentStore,
    session: Session,
    parameters: Parameters,
}

impl VideoService {
    /// Answers a GET request of a player. `page` is the last part of the path.
    ///
    /// # Errors
    /// The session token is invalid or expired, or there is no such media.
    pub async fn play(&self, page: &str, query: &str) -> Result<Played, PlayError> {
        let parameters = Parameters::parse(query);
        let (stream, session) = self.open_session(&parameters.token)?;
        let store = self.store(&stream)?;
        let player = Player { service: self.clone(), stream, store, session, parameters };
        match page {
            "getHLSMasterPlaylist.m3u8" => player.master_playlist().await,
            "getHLSMediaPlaylist.m3u8" => player.media_playlist().await,
            "getDASHManifest.mpd" => player.manifest().await,
            "getMP4InitFragment.mp4" => player.initialization().await,
            "getMP4MediaFragment.mp4" => match player.parameters.part {
                Some(part) => player.partial_segment(part).await,
                None => player.media().await,
            },
            "getTSFragment.ts" => player.transport_stream().await,
            _ => Err(PlayError::not_found("There is no such page.")),
        }
    }
}

impl Player {
    async fn master_playlist(&self) -> Result<Played, PlayError> {
        let (entries, _) = self.entries().await?;
        let newest = entries.last().ok_or_else(|| PlayError::not_found(NO_FRAGMENTS))?;
        let tracks = tracks_of(&self.store, &newest.entry).await?;
        let renditions = Renditions::of(&tracks)?;
        let entry = &newest.entry;
        let bits_per_second = entry.bytes * 8000 / entry.length_ms.max(1);
        Ok(text(renditions.playlist(
            &self.parameters.token,
            bits_per_second,
            self.session.is_transport_stream,
        )))
    }

    async fn manifest(&self) -> Result<Played, PlayError> {
        let (entries, _) = self.entries().await?;
        let newest = entries.last().ok_or_else(|| PlayError::not_found(NO_FRAGMENTS))?;
        let renditions = Renditions::of(&tracks_of(&self.store, &newest.entry).await?)?;
        let (token, now) = (&self.parameters.token, self.service.now().0);
        let manifest = manifest::write(&self.session, token, &renditions, &entries, now);
        Ok(Played { content_type: MANIFEST, ..text(manifest) })
    }

    async fn media_playlist(&self) -> Result<Played, PlayError> {
        // With a mark before each fragment, players stall at each one.
        let can_have_parts = self.session.can_have_parts()
            && self.session.discontinuities != DiscontinuityMode::Always;
        if let Some(part_ms) = self.stream.partial_segment_ms().filter(|_| can_have_parts) {
            let (entries, open) = self.awaited_entries().await?;
            return Ok(self.playlist(&entries, PlaylistEnd::LowLatency(part_ms, open.as_ref())));
        }
        let (entries, is_complete) = self.entries().await?;
        Ok(self.playlist(
            &entries,
            if is_complete { PlaylistEnd::Complete } else { PlaylistEnd::Open },
        ))
    }

    fn playlist(&self, entries: &[Indexed], end: PlaylistEnd<'_>) -> Played {
        let Parameters { token, track, .. } = &self.parameters;
        text(playlist::write(&self.session, token, *track, entries, end))
    }

    /// The fragments of the playlist, and whether no others follow.
    async fn entries(&self) -> Result<(Vec<Indexed>, bool), PlayError> {
        let Session { count_max, clock, .. } = self.session;
        let (range, first) = (self.session.range(), self.session.start());
        match self.session.mode {
            PlaybackMode::Live => Ok((live_entries(&self.store, first, count_max).await?, false)),
            PlaybackMode::OnDemand => {
                let (mut entries, _) = self.store.select(&range, first, count_max).await?;
                if clock == SelectorClock::Producer {
                    order_by_producer(&mut entries);
                }
                Ok((entries, true))
            }
            PlaybackMode::LiveReplay => {
                let passed = self.service.now().0.saturating_sub(self.session.started_ms);
                let until = passed + REPLAY_AHEAD * self.session.target_seconds * 1000;
                let (mut shown_ms, mut has_more) = (0, false);
                let mut entries = VecDeque::new();
                let scanned = self.store.scan(first, |indexed, _| {
                    if !range.contains(&indexed.entry) {
                        return ControlFlow::Continue(());
                    }
                    shown_ms += indexed.entry.length_ms;
                    if until < shown_ms {
                        has_more = true;
                        return ControlFlow::Break(());
                    }
                    if entries.len() == count_max {
                        entries.pop_front();
                    }
                    entries.push_back(indexed);
                    ControlFlow::Continue(())
                });
                scanned.await?;
                let is_complete = !has_more && range.end_ms < self.service.now().0;
                Ok((entries.into(), is_complete))
            }
        }
    }

    async fn initialization(&self) -> Result<Played, PlayError> {
        let sequence = self.parameters.sequence;
        let is_it = |it: &Indexed| it.entry.initialization == sequence && self.session.covers(it);
        let from = self.session.start().max(Offset(sequence));
        let mut found = self.store.entry_from(from).await?.filter(is_it);
        if found.is_none() {
            found = self.store.newest().await?.filter(is_it);
        }
        if found.is_none() {
            let scanned = self.store.scan(from, |indexed, _| {
                if is_it(&indexed) {
                    found = Some(indexed);
                    return ControlFlow::Break(());
                }
                ControlFlow::Continue(())
            });
            scanned.await?;
        }
        let found = found.ok_or_else(|| PlayError::not_found(EXPIRED))?;
        let tracks = tracks_of(&self.store, &found.entry).await?;
        let (track, codec) = self.track(&tracks)?;
        let body = mp4::initialization(track, &codec).into();
        Ok(Played { content_type: MP4, body, memory: None })
    }

    async fn media(&self) -> Result<Played, PlayError> {
        let Indexed { offset, entry } = self.requested_fragment().await?;
        let memory = self.service.reserve(entry.bytes).await;
        let bytes = self.store.read_fragment(&entry).await?;
        let bytes = bytes.ok_or_else(|| PlayError::not_found(EXPIRED))?;
        let fragment = Fragment::parse(&bytes).map_err(frame_error)?;
        let (track, codec) = self.track(&fragment.tracks)?;
        // The last picture lasts until the next fragment. Sound has frames of equal length.
        let next = match codec.is_video() {
            true => self.store.entry_from(offset.advance(1)).await?,
            false => None,
        };
        let next_ms = next.and_then(|next| next_start(&entry, &next.entry));
        let frames: Vec<_> = fragment.frames_of(track.number).collect();
        let (start_ms, samples) = mp4::samples(&frames, next_ms);
        let start_ms = entry.producer_ms.saturating_add_signed(start_ms);
        let sequence = u32::try_from(offset.0 % u64::from(u32::MAX)).unwrap_or(0) + 1;
        let body = mp4::media(sequence, start_ms, &samples, &bytes).into();
        Ok(Played { content_type: MP4, body, memory: Some(memory) })
    }

    async fn transport_stream(&self) -> Result<Played, PlayError> {
        let Indexed { entry, .. } = self.requested_fragment().await?;
        let memory = self.service.reserve(entry.bytes).await;
        let bytes = self.store.read_fragment(&entry).await?;
        let bytes = bytes.ok_or_else(|| PlayError::not_found(EXPIRED))?;
        let fragment = Fragment::parse(&bytes).map_err(frame_error)?;
        let Renditions { video, audio } = Renditions::of(&fragment.tracks)?;
        let tracks: Vec<_> = video.iter().chain(&audio).collect();
        let body = mpeg_ts::write(&tracks, &fragment, &bytes, entry.producer_ms).into();
        Ok(Played { content_type: TRANSPORT_STREAM, body, memory: Some(memory) })
    }

    /// HLS names fragments by their numbers, and DASH by their offsets in the index.
    async fn requested_fragment(&self) -> Result<Indexed, PlayError> {
        let Parameters { fragment, sequence, .. } = &self.parameters;
        let found = match fragment.parse::<FragmentNumber>() {
            Ok(number) if number.stream == self.stream.uid => self.store.find(number).await?,
            Ok(_) => None,
            Err(_) => {
                let found = self.store.entry_from(Offset(*sequence)).await?;
                found.filter(|found| fragment.is_empty() && found.offset.0 == *sequence)
            }
        };
        found.filter(|it| self.session.covers(it)).ok_or_else(|| PlayError::not_found(EXPIRED))
    }

    fn track<'a>(&self, tracks: &'a [Track]) -> Result<(&'a Track, Codec), PlayError> {
        let number = self.parameters.track;
        let track = tracks.iter().find(|track| track.number == number);
        let track = track.ok_or_else(|| PlayError::not_found("The fragment has no such track."))?;
        let codec = Codec::of(track).map_err(|error| codec_error(number, error))?;
        Ok((track, codec))
    }
}

pub(crate) const NO_FRAGMENTS: &str = "No fragments found in the stream for the streaming request.";
const EXPIRED: &str = "The session has no such fragment, or its retention period has ended.";

/// The newest entries from an offset on, for a live playlist.
pub(crate) async fn live_entries(
    store: &FragmentStore,
    from: Offset,
    count_max: usize,
) -> Result<Vec<Indexed>, ReadError> {
    let from = from.max(Offset(store.end().0.saturating_sub(count_max as u64)));
    let mut entries = Vec::new();
    let scanned = store.scan(from, |indexed, _| {
        entries.push(indexed);
        ControlFlow::Continue(())
    });
    scanned.await?;
    // Fragments can have arrived in the meantime.
    let surplus = entries.len().saturating_sub(count_max);
    entries.drain(..surplus);
    // What was before a pause of the camera is not live.
    let is_pause = |pair: &[Indexed]| {
        let end = pair[0].entry.server_ms + pair[0].entry.length_ms;
        end + PAUSE_MS_MIN < pair[1].entry.server_ms
    };
    let resumed = entries.windows(2).rposition(is_pause).map_or(0, |at| at + 1);
    entries.drain(..resumed);
    Ok(entries)
}

/// The tracks of a fragment.
pub(crate) async fn tracks_of(
    store: &FragmentStore,
    entry: &FragmentEntry,
) -> Result<Vec<Track>, aws_protocol::ApiError> {
    let header = store.read_header(entry).await.map_err(|error| read_error(&error))?;
    read_tracks(&header.unwrap_or_default()).map_err(frame_error)
}

/// The time from the start of a fragment to the next one, in milliseconds.
pub(crate) fn next_start(entry: &FragmentEntry, next: &FragmentEntry) -> Option<i64> {
    let is_same = entry.initialization == next.initialization;
    let distance = next.producer_ms.checked_sub(entry.producer_ms).filter(|_| is_same)?;
    i64::try_from(distance).ok()
}

/// Sorts fragments by the clock of the producer. If a producer sent a fragment twice, the last one remains.
pub(crate) fn order_by_producer(entries: &mut Vec<Indexed>) {
    entries.sort_by_key(|indexed| (indexed.entry.producer_ms, indexed.entry.number));
    entries.reverse();
    entries.dedup_by_key(|indexed| indexed.entry.producer_ms);
    entries.reverse();
}

fn text(playlist: String) -> Played {
    Played { content_type: PLAYLIST, body: playlist.into(), memory: None }
}
