//! Cuts frames into fragments.
//!
//! A fragment is collected as a whole, because its header must have only tracks with frames: the sound of a camera can pause.

use std::time::Duration;

use media::{Limits, Track, recording};

/// Key frames come a little earlier or later than the interval that is set in the camera.
const EARLY_MS_MAX: i64 = 100;
/// Sound can be ahead of the pictures by this much, so fragments end before their limit.
const SOUND_AHEAD_MS_MAX: i64 = 2_000;
/// The part of a fragment's largest size that its header can use.
const HEADER_BYTES_MAX: usize = 256 << 10;

/// The fragments of a connection.
#[derive(Debug)]
pub(crate) struct Fragments {
    /// A fragment ends at the first key frame after this time.
    length_ms: i64,
    limits: Limits,
    audio: Option<Track>,
    current: Option<OpenFragment>,
    /// When the last fragment began.
    last_start_ms: i64,
}

#[derive(Debug)]
struct OpenFragment {
    video: Track,
    start_ms: i64,
    blocks: Vec<u8>,
    has_sound: bool,
}

/// An encoded picture.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Picture<'a> {
    /// In milliseconds since 1970.
    pub(crate) time_ms: i64,
    pub(crate) is_key: bool,
    pub(crate) data: &'a [u8],
}

impl Fragments {
    pub(crate) fn new(length: Duration, limits: Limits, audio: Option<Track>) -> Fragments {
        let length_ms = i64::try_from(length.as_millis()).unwrap_or(i64::MAX);
        Fragments { length_ms, limits, audio, current: None, last_start_ms: i64::MIN }
    }

    /// True before the first key frame. Other frames cannot be decoded without it.
    pub(crate) fn is_waiting(&self) -> bool {
        self.current.is_none()
    }

    /// Adds a picture of this track. Returns the fragment before it, if it is complete.
    pub(crate) fn add_picture(&mut self, video: &Track, picture: Picture<'_>) -> Option<Vec<u8>> {
        let is_first = self
            .current
            .as_ref()
            .map_or(picture.is_key, |open| self.is_complete(open, video, picture));
        let complete = if is_first { self.finish() } else { None };
        if is_first {
            self.last_start_ms = self.last_start_ms.max(picture.time_ms);
            self.current = Some(OpenFragment {
                video: video.clone(),
                start_ms: self.last_start_ms,
                blocks: Vec::new(),
                has_sound: false,
            });
        }
        if let Some(open) = &mut self.current {
            let after = after(open.start_ms, picture.time_ms);
            recording::block(&mut open.blocks, video.number, after, picture.is_key, picture.data);
        }
        complete
    }

    /// True if the fragment ends before this picture. Without a key frame in time, it ends at its limits.
    fn is_complete(&self, open: &OpenFragment, video: &Track, picture: Picture<'_>) -> bool {
        let length_ms = picture.time_ms - open.start_ms;
        let is_due = self.length_ms - EARLY_MS_MAX <= length_ms || open.video != *video;
        let bytes = (open.blocks.len() + picture.data.len() + HEADER_BYTES_MAX) as u64;
        (picture.is_key && is_due)
            || self.limits.fragment_ms_max - SOUND_AHEAD_MS_MAX < length_ms
            || self.limits.fragment_bytes_max < bytes
    }

    /// Adds a frame of the audio track. Sound that is not near the pictures is left out.
    pub(crate) fn add_sound(&mut self, time_ms: i64, data: &[u8]) {
        let (Some(open), Some(audio)) = (&mut self.current, &self.audio) else { return };
        let after_ms = time_ms - open.start_ms;
        if (-SOUND_AHEAD_MS_MAX..=self.limits.fragment_ms_max).contains(&after_ms) {
            open.has_sound = true;
            let after = after(open.start_ms, time_ms);
            recording::block(&mut open.blocks, audio.number, after, true, data);
        }
    }

    /// Ends the current fragment.
    pub(crate) fn finish(&mut self) -> Option<Vec<u8>> {
        let open = self.current.take()?;
        let audio = self.audio.as_ref().filter(|_| open.has_sound);
        let tracks: Vec<&Track> = [&open.video].into_iter().chain(audio).collect();
        let timecode = u64::try_from(open.start_ms).unwrap_or(0);
        let mut document = recording::start(&tracks, timecode);
        document.extend_from_slice(&open.blocks);
        Some(document)
    }
}

fn after(start_ms: i64, time_ms: i64) -> i16 {
    let after = time_ms - start_ms;
    i16::try_from(after).unwrap_or(if after < 0 { i16::MIN } else { i16::MAX })
}

#[cfg(test)]
mod tests {
    use media::{Event, Fragment, Splitter, TrackKind};

    use super::*;

    fn track(kind: TrackKind, width: u32) -> Track {
        let number = if kind == TrackKind::Video { 1 } else { 2 };
        Track { number, kind, width, ..Track::default() }
    }

    /// Records pictures, and sound if it is not silent at that time. A picture is its time, `k` for a key frame, and `w` after
    /// the camera was set to another width. Returns the fragments as the server splits them.
    fn check(frames: &str, is_silent: fn(i64) -> bool, want: &[&str]) {
        let audio = track(TrackKind::Audio, 0);
        let limits = Limits { fragment_bytes_max: 300 << 10, ..Limits::STANDARD };
        let mut fragments = Fragments::new(Duration::from_secs(2), limits, Some(audio));
        let mut documents = Vec::new();
        for frame in frames.split(' ') {
            let digits = frame.trim_end_matches(char::is_alphabetic);
            let time_ms: i64 = digits.parse().unwrap();
            let video = track(TrackKind::Video, if frame.contains('w') { 1920 } else { 640 });
            let data = vec![7; if frame.contains('b') { 30 << 10 } else { 10 }];
            let picture = Picture { time_ms, is_key: frame.contains('k'), data: &data };
            documents.extend(fragments.add_picture(&video, picture));
            if !is_silent(time_ms) {
                fragments.add_sound(time_ms + 5, b"sound");
            }
        }
        documents.extend(fragments.finish());
        let mut splitter = Splitter::new(limits);
        documents.iter().for_each(|document| splitter.push(document));
        splitter.finish();
        let (mut got, mut start) = (Vec::new(), 0);
        while let Some(event) = splitter.next_event() {
            match event {
                Event::Started { timecode } => start = timecode,
                Event::Part(part) => {
                    let fragment = Fragment::parse(&part).unwrap();
                    let frames = |track| fragment.frames_of(track).count();
                    let (pictures, sounds) = (frames(1), frames(2));
                    let width = fragment.tracks[0].width;
                    got.push(format!("{start}: {pictures}+{sounds} of {width}"));
                }
                Event::PartialSegment(..) | Event::Ended(_) => {}
                Event::Refused(refusal) => panic!("{refusal:?}"),
            }
        }
        assert_eq!(got, want);
    }

    #[test]
    fn fragments_begin_at_key_frames_after_their_length() {
        let frames = "500 1000k 1500 2000k 2500 2990k 3500 9000k";
        check(frames, |_| false, &["1000: 4+4 of 640", "2990: 2+2 of 640", "9000: 1+1 of 640"]);
    }

    #[test]
    fn changed_parameters_and_silence_begin_a_new_header() {
        let frames = "1000k 1500 2000kw 3000w 4500kw 5000w";
        let want = ["1000: 2+2 of 640", "2000: 2+2 of 1920", "4500: 2+0 of 1920"];
        check(frames, |time| 4000 < time, &want);
    }

    #[test]
    fn a_fragment_without_a_next_key_frame_ends_at_its_limits() {
        let frames = "1000k 10000 19000 19001 30000";
        check(frames, |_| true, &["1000: 3+0 of 640", "19001: 2+0 of 640"]);
        check(
            "1000kb 1040b 1080b 1120",
            |_| true,
            &["1000: 1+0 of 640", "1040: 1+0 of 640", "1080: 2+0 of 640"],
        );
    }
}
