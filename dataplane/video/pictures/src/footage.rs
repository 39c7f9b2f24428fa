//! Consecutive fragments of a video. A picture can need earlier fragments, because not each begins with a key frame.

use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;

use media::annex_b::CodecHeader;
use media::{CodecError, Fragment, Standard, Track, TrackKind};

use crate::error::DecodeError;

/// The limit for the pictures from a key frame on: two minutes of video with 20 in each second.
pub(crate) const PICTURES_MAX: usize = 2_400;
/// No fragment is added to footage of this size.
const BYTES_MAX: usize = 50 << 20;
/// After a longer time without pictures, some are missing. Video with few pictures has twice their distance instead.
const GAP_MS_MIN: i64 = 1_000;
/// The same after a fragment with a single picture, which tells no distance.
const SINGLE_GAP_MS_MIN: i64 = 5_000;

/// The video of one fragment.
#[derive(Debug)]
pub struct VideoFragment {
    /// When it begins, in milliseconds. All times of its pictures are by the same clock.
    pub start_ms: i64,
    pub bytes: Vec<u8>,
    track: Track,
    standard: Standard,
    frames: Vec<VideoFrame>,
}

#[derive(Debug)]
pub(crate) struct VideoFrame {
    pub(crate) time_ms: i64,
    is_key: bool,
    /// True if decoding can start here. Some key frames only begin to refresh the picture.
    pub(crate) is_start: bool,
    bytes: Range<usize>,
}

impl VideoFragment {
    /// Reads the first video track of a stored fragment. No decoder runs.
    ///
    /// # Errors
    /// The fragment is damaged, or has no video of H.264 or H.265.
    pub fn parse(bytes: Vec<u8>, start_ms: i64) -> Result<VideoFragment, DecodeError> {
        let fragment = Fragment::parse(&bytes)?;
        let track = fragment.tracks.iter().find(|track| track.kind == TrackKind::Video);
        let track = track.ok_or(DecodeError::NoVideo)?.clone();
        let standard = Standard::of(&track).ok_or(CodecError::Unsupported)?;
        media::Codec::of(&track)?;
        let header = CodecHeader::of(standard, &track);
        let frames = fragment.frames_of(track.number).map(|frame| {
            let units = || header.units_of(&bytes[frame.bytes.clone()]);
            VideoFrame {
                time_ms: start_ms.saturating_add(frame.time_ms),
                is_key: frame.is_key,
                is_start: units().any(|unit| standard.is_random_access(unit))
                    || (frame.is_key && standard.is_intra(units())),
                bytes: frame.bytes.clone(),
            }
        });
        let frames: Vec<VideoFrame> = frames.collect();
        match frames.is_empty() {
            true => Err(DecodeError::NoVideo),
            false => Ok(VideoFragment { start_ms, bytes, track, standard, frames }),
        }
    }

    fn times(&self) -> BTreeSet<i64> {
        self.frames.iter().map(|frame| frame.time_ms).collect()
    }

    /// True if no picture is missing between the two fragments, as far as their times tell.
    fn is_followed_by(&self, next: &VideoFragment) -> bool {
        let (times, next_times) = (self.times(), next.times());
        let (Some(last), Some(first)) = (times.last(), next_times.first()) else { return false };
        let distance = times.iter().nth_back(1).map(|before| last.saturating_sub(*before));
        let gap_ms = distance.map_or(SINGLE_GAP_MS_MIN, |it| GAP_MS_MIN.max(it.saturating_mul(2)));
        self.track == next.track
            && self.start_ms <= next.start_ms
            && times.is_disjoint(&next_times)
            && first.saturating_sub(*last) <= gap_ms
    }
}

/// Fragments that follow each other without a gap, and have the same video track.
#[derive(Debug, Default)]
pub struct Footage {
    fragments: VecDeque<VideoFragment>,
}

impl From<VideoFragment> for Footage {
    fn from(fragment: VideoFragment) -> Footage {
        Footage { fragments: [fragment].into() }
    }
}

impl Footage {
    /// Adds the fragment before the first one. Returns false if it is not that, or if the footage is full.
    pub fn push_front(&mut self, fragment: VideoFragment) -> bool {
        let fits = self.fragments.front().is_none_or(|first| fragment.is_followed_by(first));
        let fits = fits && !self.is_full();
        if fits {
            self.fragments.push_front(fragment);
        }
        fits
    }

    /// Adds the fragment after the last one, and leaves out any other.
    pub fn push_back(&mut self, fragment: VideoFragment) {
        if self.fragments.back().is_none_or(|last| last.is_followed_by(&fragment)) {
            self.fragments.push_back(fragment);
        }
    }

    /// Makes a fragment the last one, and keeps only those that it needs, from the last key frame on.
    pub fn advance(&mut self, fragment: VideoFragment) {
        let has_start = |it: &VideoFragment| it.frames.iter().any(|frame| frame.is_start);
        let needed = self.fragments.iter().rposition(has_start);
        self.fragments.drain(..needed.unwrap_or(self.fragments.len()));
        let follows = self.fragments.back().is_some_and(|last| last.is_followed_by(&fragment));
        if fragment.frames[0].is_start || !follows || self.is_full() {
            self.fragments.clear();
        }
        self.fragments.push_back(fragment);
    }

    fn is_full(&self) -> bool {
        let bytes: usize = self.fragments.iter().map(|fragment| fragment.bytes.len()).sum();
        BYTES_MAX <= bytes || PICTURES_MAX <= self.frames().count()
    }

    pub fn fragments(&self) -> impl Iterator<Item = &VideoFragment> {
        self.fragments.iter()
    }

    /// The times of the last fragment's pictures that can be decoded, in ascending order, each with true for a key frame.
    #[must_use]
    pub fn newest_times(&self) -> Vec<(i64, bool)> {
        let frames = self.fragments.back().into_iter().flat_map(|last| &last.frames);
        let first = self.first_start_ms();
        let frames = frames.filter(|frame| first.is_some_and(|first| first <= frame.time_ms));
        let mut times: Vec<_> = frames.map(|frame| (frame.time_ms, frame.is_key)).collect();
        times.sort_unstable();
        times
    }

    /// The time of the first picture at which decoding can start.
    #[must_use]
    pub fn first_start_ms(&self) -> Option<i64> {
        self.frames().find(|(frame, _)| frame.is_start).map(|(frame, _)| frame.time_ms)
    }

    /// The time of the key frame from which the picture with this time is decoded.
    #[must_use]
    pub fn group_of(&self, time_ms: i64) -> Option<i64> {
        let starts = self.frames().filter(|(frame, _)| frame.is_start && frame.time_ms <= time_ms);
        starts.map(|(frame, _)| frame.time_ms).last()
    }

    /// True if the picture that is shown at this time can be in the next fragment: as a B-frame, it follows later ones.
    #[must_use]
    pub fn may_need_next(&self, time_ms: i64) -> bool {
        let times = || self.frames().map(|(frame, _)| frame.time_ms);
        let is_near_end = |last: i64| last.saturating_sub(GAP_MS_MIN) <= time_ms;
        !times().is_sorted() && times().max().is_some_and(is_near_end)
    }

    /// The time of the picture that is shown at this time. The first one is also shown before its time, because sound can
    /// begin earlier.
    #[must_use]
    pub fn shown_at(&self, time_ms: i64) -> Option<i64> {
        let times = || self.frames().map(|(frame, _)| frame.time_ms);
        times().filter(|time| *time <= time_ms).max().or_else(|| times().min())
    }

    pub(crate) fn track(&self) -> Option<(Standard, &Track)> {
        self.fragments.front().map(|first| (first.standard, &first.track))
    }

    /// All frames with their bytes, in the order in which they are decoded.
    pub(crate) fn frames(&self) -> impl Iterator<Item = (&VideoFrame, &[u8])> {
        self.fragments.iter().flat_map(|fragment| {
            fragment.frames.iter().map(|frame| (frame, &fragment.bytes[frame.bytes.clone()]))
        })
    }
}
