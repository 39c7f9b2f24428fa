//! GetClip: an MP4 file with the fragments of a range.

use std::sync::Arc;

use admission::Claim;
use aws_protocol::shapes::{Nested, shapes};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{MediaReply, Permission, ReplyMemory, Sender, invalid_argument};
use media::mp4::{Clip, Sample, samples};
use media::{Codec, Fragment, Track};
use resource_catalog::VideoStream;
use video_store::{FragmentEntry, FragmentRange, FragmentStore, SelectorClock};

use super::selector::FragmentSelector;
use super::{check_request, reference};
use crate::errors::{frame_error, no_retention, read_error};
use crate::playback::{
    GAP_MS_MIN, NO_FRAGMENTS, Renditions, next_start, order_by_producer, track_sets,
};
use crate::send::{Converted, bytes_to_convert, respond, send_converted, wait_to_convert};
use crate::service::VideoService;
use crate::target::{Call, VideoTarget};
use crate::texts::{ARN, NAME};

const FRAGMENTS_MAX: usize = 200;
const BYTES_MAX: u64 = 100 << 20;
const RANGE_MS_MAX: u64 = 24 * 3600 * 1000;

shapes! {
    Request {
        StreamName: String, Never, NAME;
        StreamARN: String, Never, ARN;
        ClipFragmentSelector: FragmentSelector, Always, Nested;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("get").on("media");

pub(crate) fn check(
    call: &Call<'_>,
) -> Result<(VideoTarget, (FragmentRange, ReplyMemory)), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let range = request.ClipFragmentSelector.unwrap_or_default().range()?;
    let range = range.ok_or_else(|| invalid_argument("TimestampRange is required."))?;
    if RANGE_MS_MAX < range.end_ms - range.start_ms {
        return Err(invalid_argument(
            "TimestampRange needs an EndTimestamp, at most 24 hours after StartTimestamp.",
        ));
    }
    Ok((
        reference(call, request.StreamName.as_ref(), request.StreamARN.as_ref())?,
        (range, call.memory(|it| &it.video)),
    ))
}

pub(crate) async fn run(
    service: &VideoService,
    stream: Arc<VideoStream>,
    (range, memory): (FragmentRange, ReplyMemory),
) -> Result<MediaReply, ApiError> {
    if stream.retention_hours() == 0 {
        return Err(no_retention());
    }
    let store = service.store(&stream)?;
    let entries = select(&store, &range).await?;
    let renditions = renditions(&store, &entries).await?;
    if renditions.video.is_none() && matches!(renditions.audio, Some((_, Codec::G711 { .. }))) {
        return Err(unsupported(
            "G.711 audio alone cannot be played; the first track must be video or AAC.",
        ));
    }
    let tracks: Vec<(Track, Codec)> =
        [renditions.video, renditions.audio].into_iter().flatten().collect();
    let parts = ClipFragments { store, entries, tracks };

    let mut clip = Clip::new(parts.tracks.clone());
    let mut start_ms = 0;
    for (at, entry) in parts.entries.iter().enumerate() {
        let read = parts.read(at, memory.reserve(bytes_to_convert(entry)).await?).await?;
        for (track, (first_ms, samples)) in read.tracks.iter().enumerate() {
            clip.add(track, u64::saturating_add_signed(start_ms, *first_ms), samples);
        }
        start_ms += parts.distance(at).unwrap_or(entry.length_ms);
    }
    let header = clip.header();
    let length = header.len() as u64 + clip.frame_bytes();
    Ok(respond(memory, "video/mp4", Some(length), |sender| async move {
        parts.send(header, &sender).await
    }))
}

/// The video, which must be the same in all fragments, and the first sound. Fragments without that sound give only pictures.
async fn renditions(
    store: &FragmentStore,
    entries: &[FragmentEntry],
) -> Result<Renditions, ApiError> {
    let sets = track_sets(store, entries.iter().collect()).await?;
    let mut clip = Renditions::with_g711(&sets[0].1)?;
    for (_, tracks) in &sets[1..] {
        let Renditions { video, audio } = Renditions::with_g711(tracks)?;
        if video != clip.video || video.is_none() {
            return Err(unsupported(
                "The codec or the resolution changes in this range; choose a shorter range.",
            ));
        }
        clip.audio = clip.audio.or(audio);
    }
    Ok(clip)
}

fn unsupported(message: &str) -> ApiError {
    ApiError::new(ErrorCode::UnsupportedStreamMediaTypeException, message)
}

/// The first fragments of the range, up to the limits of a clip. There is at least one.
async fn select(
    store: &FragmentStore,
    range: &FragmentRange,
) -> Result<Vec<FragmentEntry>, ApiError> {
    let selected = async {
        let from = store.offset_before(range.clock, range.start_ms).await?;
        store.select(range, from, FRAGMENTS_MAX).await
    };
    let (mut indexed, _) = selected.await.map_err(|error| read_error(&error))?;
    if range.clock == SelectorClock::Producer {
        order_by_producer(&mut indexed);
    }
    let mut bytes = 0;
    let entries = indexed.into_iter().map(|indexed| indexed.entry).take_while(|entry| {
        bytes += entry.bytes;
        bytes <= BYTES_MAX
    });
    let entries: Vec<FragmentEntry> = entries.collect();
    if entries.is_empty() {
        return Err(ApiError::new(ErrorCode::ResourceNotFoundException, NO_FRAGMENTS));
    }
    Ok(entries)
}

/// The fragments of a clip.
struct ClipFragments {
    store: FragmentStore,
    entries: Vec<FragmentEntry>,
    tracks: Vec<(Track, Codec)>,
}

/// A fragment in memory.
struct ReadFragment {
    bytes: Vec<u8>,
    /// The samples of each track, with the time of the first one after the start of the fragment.
    tracks: Vec<(i64, Vec<Sample>)>,
    memory: Claim,
}

impl ClipFragments {
    /// The time from the start of a fragment to the next one. `None` if a gap follows.
    fn distance(&self, at: usize) -> Option<u64> {
        let (entry, next) = (&self.entries[at], self.entries.get(at + 1)?);
        let distance = next_start(entry, next).and_then(|it| u64::try_from(it).ok())?;
        (0 < distance && distance.abs_diff(entry.length_ms) < GAP_MS_MIN).then_some(distance)
    }

    async fn read(&self, at: usize, memory: Claim) -> Result<ReadFragment, ApiError> {
        let entry = &self.entries[at];
        let bytes = self.store.read_fragment(entry).await.map_err(|error| read_error(&error))?;
        let missing = || ApiError::new(ErrorCode::ResourceNotFoundException, NO_FRAGMENTS);
        let bytes = bytes.ok_or_else(missing)?;
        let fragment = Fragment::parse(&bytes).map_err(frame_error)?;
        let next_ms = self.distance(at).and_then(|distance| i64::try_from(distance).ok());
        let of_track = |(track, codec): &(Track, Codec)| {
            let has_track = codec.is_video() || fragment.tracks.contains(track);
            let frames: Vec<_> = fragment.frames_of(track.number).filter(|_| has_track).collect();
            samples(&frames, next_ms.filter(|_| codec.is_video()))
        };
        let tracks = self.tracks.iter().map(of_track).collect();
        Ok(ReadFragment { bytes, tracks, memory })
    }

    /// Sends the file. If it ends early, the client notices by its length.
    async fn send(&self, header: Vec<u8>, sender: &Sender) -> Result<(), ApiError> {
        sender.put(header.into()).await;
        for at in 0..self.entries.len() {
            sender.ready().await;
            let frames = || self.frames(at, sender);
            send_converted(sender, frames().await?, frames).await?;
        }
        Ok(())
    }

    /// The frames of a fragment, one track after the other.
    async fn frames(&self, at: usize, sender: &Sender) -> Result<Converted, ApiError> {
        let memory = wait_to_convert(sender, &self.entries[at]).await;
        let ReadFragment { bytes, tracks, memory } = self.read(at, memory).await?;
        let samples = tracks.iter().flat_map(|(_, samples)| samples);
        let frames: Vec<&[u8]> = samples.map(|sample| &bytes[sample.bytes.clone()]).collect();
        Ok(Converted { bytes: frames.concat(), memory })
    }
}
