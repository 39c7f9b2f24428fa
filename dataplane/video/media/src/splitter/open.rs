//! The fragment that a producer is sending.

use crate::event::{FRAMES_MAX, FragmentSummary, MediaError};
use crate::tracks::{Track, TrackKind};

#[derive(Debug)]
pub(super) struct OpenFragment {
    /// In milliseconds, once it was read.
    pub(super) timecode: Option<u64>,
    /// The bytes that no event has returned yet.
    pub(super) part: Vec<u8>,
    /// The size of all parts so far.
    pub(super) bytes: u64,
    /// They are written after the Cluster.
    pub(super) own_tags: Vec<u8>,
    header_bytes: usize,
    frames: Vec<TrackFrames>,
    /// The position of the track by which partial segments end: the video, if there is one.
    main_track: usize,
    /// When the current partial segment begins, in milliseconds after the timecode.
    partial_segment_start: u64,
}

/// The frames of a track. Times are in milliseconds after the timecode.
#[derive(Debug)]
struct TrackFrames {
    track: u64,
    count: usize,
    is_in_partial_segment: bool,
    first: i64,
    last: i64,
}

impl OpenFragment {
    pub(super) fn new(header: &[u8], own_tags: Vec<u8>, tracks: &[Track]) -> OpenFragment {
        let frames = |track: &Track| TrackFrames {
            track: track.number,
            count: 0,
            is_in_partial_segment: false,
            first: i64::MAX,
            last: i64::MIN,
        };
        OpenFragment {
            timecode: None,
            part: header.to_vec(),
            bytes: header.len() as u64,
            own_tags,
            header_bytes: header.len(),
            frames: tracks.iter().map(frames).collect(),
            main_track: tracks.iter().position(|it| it.kind == TrackKind::Video).unwrap_or(0),
            partial_segment_start: 0,
        }
    }

    /// Ends the partial segment before this frame if it would be longer than `duration_ms` with it. Returns its end.
    pub(super) fn end_partial_segment(
        &mut self,
        track: u64,
        time: i64,
        duration_ms: u32,
    ) -> Option<u64> {
        let main = &self.frames[self.main_track];
        // A B-frame is shown before frames that are there already, so it stays with them.
        let can_end = main.track == track
            && main.last < time
            && self.frames.iter().all(|frames| frames.is_in_partial_segment);
        let time = u64::try_from(time).ok().filter(|_| can_end)?;
        let frame_ms = main.end().saturating_add_signed(main.last.saturating_neg());
        let end = if main.count == 1 { time } else { main.end().min(time) };
        if time + frame_ms <= self.partial_segment_start + u64::from(duration_ms) {
            return None;
        }
        self.partial_segment_start = end;
        self.frames.iter_mut().for_each(|frames| frames.is_in_partial_segment = false);
        Some(end)
    }

    pub(super) fn count_frame(&mut self, track: u64, time: i64) -> Result<(), MediaError> {
        let count: usize = self.frames.iter().map(|frames| frames.count).sum();
        let mut tracks = self.frames.iter_mut();
        let frames = tracks.find(|frames| frames.track == track);
        let frames = frames.ok_or(MediaError::UnknownTrack(track))?;
        if FRAMES_MAX <= count {
            return Err(MediaError::FragmentTooLarge);
        }
        frames.count += 1;
        frames.is_in_partial_segment = true;
        frames.first = frames.first.min(time);
        frames.last = frames.last.max(time);
        Ok(())
    }

    /// The properties of the complete fragment. The error is `None` if it has no timecode.
    pub(super) fn summarize(
        &self,
        tracks_hash: u64,
    ) -> Result<FragmentSummary, Option<MediaError>> {
        let timecode = self.timecode.ok_or(None)?;
        if let Some(missing) = self.frames.iter().find(|frames| frames.count == 0) {
            return Err(Some(MediaError::MissingFrames(missing.track)));
        }
        Ok(FragmentSummary {
            timecode,
            length_ms: self.frames.iter().map(TrackFrames::end).max().unwrap_or(0),
            bytes: self.bytes,
            header_bytes: self.header_bytes,
            tracks_hash,
        })
    }
}

impl TrackFrames {
    /// The end of the last frame. It lasts as long as the others do on average.
    fn end(&self) -> u64 {
        let others = i64::try_from(self.count - 1).unwrap_or(i64::MAX);
        let distance = match others {
            0 => 0.0,
            others => (self.last - self.first) as f64 / others as f64,
        };
        (self.last as f64 + distance).round().max(0.0) as u64
    }
}
