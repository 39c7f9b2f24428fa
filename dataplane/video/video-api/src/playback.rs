//! Playback with HLS and DASH. Players get everything from URLs with a session token, without signatures.

mod low_latency;
mod manifest;
mod periods;
mod playlist;
mod renditions;
mod segments;
mod session;

use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::sync::Arc;

use admission::{Client, Connection};
use aws_service::{MediaReply, ReplyBudgets, ReplyMemory};
use http::StatusCode;
use media::{Codec, Track, mp4, read_tracks};
use model::Offset;
use resource_catalog::VideoStream;
use shard::ReadError;
use video_store::{FragmentEntry, FragmentStore, Indexed, MediaReadError, SelectorClock};

use crate::errors::{codec_error, frame_error, read_error};
use crate::send::respond_with;
use crate::service::VideoService;
use periods::{LivePeriods, Period};
use playlist::PlaylistEnd;

pub(crate) use playlist::target_seconds;
pub(crate) use renditions::Renditions;
pub use session::session_account;
pub(crate) use session::{DiscontinuityMode, PlaybackMode, Session};

const PLAYLIST: &str = "application/vnd.apple.mpegurl";
const MANIFEST: &str = "application/dash+xml";
const MP4: &str = "video/mp4";
/// A longer distance between two fragments is a gap, which recordings leave out.
pub(crate) const GAP_MS_MIN: u64 = 1_000;
/// A longer time without fragments ends the part of a stream that a live session shows.
const PAUSE_MS_MIN: u64 = 30_000;
/// A replay begins with fragments of this many target durations, because players start three before the end.
const REPLAY_AHEAD: u64 = 4;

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
    /// The time of the segment in a Period whose gaps have vanished. `sequence` is then that of its initialization.
    start_ms: Option<u64>,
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
                "Time" => parameters.start_ms = value.parse().ok(),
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
    memory: ReplyMemory,
    session: Session,
    parameters: Parameters,
}

impl VideoService {
    /// Answers a GET request of a player. `page` is the last part of the path.
    ///
    /// # Errors
    /// The session token is invalid or expired, or there is no such media.
    pub async fn play(
        &self,
        page: &str,
        query: &str,
        budgets: ReplyBudgets,
        connection: Arc<Connection>,
    ) -> Result<MediaReply, PlayError> {
        let parameters = Parameters::parse(query);
        let (stream, session) = self.open_session(&parameters.token)?;
        self.options.store.metrics().player_requests.of(&stream).inc();
        let store = self.store(&stream)?;
        // Players have no key, so those of a stream share the memory like one user.
        let (namespace, user) =
            (self.identity().account.clone(), format!("player of {}", stream.name));
        let memory =
            ReplyMemory { budgets, client: Arc::new(Client { namespace, user, connection }) };
        let player = Player { service: self.clone(), stream, store, memory, session, parameters };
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
    async fn master_playlist(&self) -> Result<MediaReply, PlayError> {
        let (entries, _) = self.entries().await?;
        let newest = entries.last().ok_or_else(|| PlayError::not_found(NO_FRAGMENTS))?;
        let (renditions, _) = self.renditions(&entries).await?;
        let entry = &newest.entry;
        let bits_per_second = entry.bytes * 8000 / entry.length_ms.max(1);
        let (token, is_transport_stream) =
            (&self.parameters.token, self.session.is_transport_stream);
        self.whole(PLAYLIST, renditions.playlist(token, bits_per_second, is_transport_stream))
    }

    /// The tracks of the newest fragment, without sound if another one lacks it. Returns also the hashes of all tracks that
    /// have the same video.
    async fn renditions(&self, entries: &[Indexed]) -> Result<(Renditions, Vec<u64>), PlayError> {
        let sets =
            track_sets(&self.store, entries.iter().rev().map(|it| &it.entry).collect()).await?;
        let (_, newest) = sets.first().ok_or_else(|| PlayError::not_found(NO_FRAGMENTS))?;
        let mut renditions = Renditions::of(&self.stream, newest)?;
        let Some((video, _)) = &renditions.video else { return Ok((renditions, Vec::new())) };
        let has_video = sets.iter().filter(|(_, tracks)| tracks.contains(video));
        let same_video = has_video.map(|(hash, _)| *hash).collect();
        renditions.audio.take_if(|(audio, _)| {
            sets.iter().any(|(_, tracks)| tracks.iter().all(|it| it.number != audio.number))
        });
        Ok((renditions, same_video))
    }

    async fn periods(&self) -> Result<(Renditions, Vec<Period>), PlayError> {
        let (mut entries, _) = self.entries().await?;
        let (renditions, same_video) = self.renditions(&entries).await?;
        if self.session.mode != PlaybackMode::OnDemand {
            return Ok((renditions, self.live_periods(entries).await?));
        }
        // Sound that is not played must not begin a Period.
        let is_same = |it: &&mut Indexed| same_video.contains(&it.entry.tracks_hash);
        let mut first = None;
        for it in entries.iter_mut().filter(|it| renditions.audio.is_none() && is_same(it)) {
            it.entry.initialization = *first.get_or_insert(it.entry.initialization);
        }
        Ok((renditions, periods::recorded(entries)))
    }

    async fn manifest(&self) -> Result<MediaReply, PlayError> {
        let (renditions, periods) = self.periods().await?;
        let (token, now) = (&self.parameters.token, self.service.now().0);
        self.whole(MANIFEST, manifest::write(&self.session, token, &renditions, &periods, now))
    }

    async fn live_periods(&self, listed: Vec<Indexed>) -> Result<Vec<Period>, PlayError> {
        let mut live = LivePeriods::new(&self.session);
        if let Some(first) = listed.first() {
            let mut is_start = true;
            let scanned = self.store.scan(self.session.start(), |indexed, _| {
                // Without a break since the start, the first Period goes on.
                let goes_on =
                    std::mem::take(&mut is_start) && indexed.entry.breaks == first.entry.breaks;
                if goes_on || first.offset <= indexed.offset {
                    return ControlFlow::Break(());
                }
                if self.session.covers(&indexed) {
                    live.add(indexed, false);
                }
                ControlFlow::Continue(())
            });
            scanned.await?;
        }
        listed.into_iter().for_each(|indexed| live.add(indexed, true));
        Ok(live.finish())
    }

    fn whole(
        &self,
        content_type: &'static str,
        body: impl Into<Vec<u8>>,
    ) -> Result<MediaReply, PlayError> {
        Ok(respond_with(&self.memory, content_type, body.into())?)
    }

    async fn media_playlist(&self) -> Result<MediaReply, PlayError> {
        // With a mark before each fragment, players stall at each one.
        let can_have_parts = self.session.can_have_parts()
            && self.session.discontinuities != DiscontinuityMode::Always;
        if let Some(part_ms) = self.stream.partial_segment_ms().filter(|_| can_have_parts) {
            let (entries, open) = self.awaited_entries().await?;
            return self.playlist(&entries, PlaylistEnd::LowLatency(part_ms, open.as_ref()));
        }
        let (entries, is_complete) = self.entries().await?;
        self.playlist(&entries, if is_complete { PlaylistEnd::Complete } else { PlaylistEnd::Open })
    }

    fn playlist(&self, entries: &[Indexed], end: PlaylistEnd<'_>) -> Result<MediaReply, PlayError> {
        let Parameters { token, track, .. } = &self.parameters;
        self.whole(PLAYLIST, playlist::write(&self.session, token, *track, entries, end))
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

    async fn initialization(&self) -> Result<MediaReply, PlayError> {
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
        self.whole(MP4, mp4::initialization(track, &codec))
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
    let end = store.index.end_offset().await?;
    let from = from.max(Offset(end.0.saturating_sub(count_max as u64)));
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

/// The different tracks that these fragments have, with their hashes, in the order in which they first occur.
pub(crate) async fn track_sets(
    store: &FragmentStore,
    entries: Vec<&FragmentEntry>,
) -> Result<Vec<(u64, Vec<Track>)>, aws_protocol::ApiError> {
    let mut sets = Vec::new();
    for entry in entries {
        if sets.iter().all(|(hash, _)| *hash != entry.tracks_hash) {
            sets.push((entry.tracks_hash, tracks_of(store, entry).await?));
        }
    }
    Ok(sets)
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
