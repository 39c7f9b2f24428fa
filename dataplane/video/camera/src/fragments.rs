//! Cuts frames into fragments.
//!
//! Each track of a header needs frames in the fragment, and players stop when a track vanishes. So a pause in the sound is filled
//! with silence. If the codec has no known frame for that, the header has no audio track.

use std::time::Duration;

use media::{Limits, Track, recording};

use crate::sound::Sound;

/// Key frames come a little earlier or later than the interval that is set in the camera.
const EARLY_MS_MAX: i64 = 100;
/// Sound can be ahead of the pictures by this much, so fragments end before their limit.
const SOUND_AHEAD_MS_MAX: i64 = 2_000;
/// A shorter distance between two frames of sound can come from a camera's inexact times.
const SOUND_GAP_MS_MIN: f64 = 200.0;
/// Sound that is further behind the pictures has paused.
const SOUND_BEHIND_MS_MAX: f64 = 1_500.0;
/// A frame for each millisecond. With many more, the fragment would be refused together with its pictures.
const SOUNDS_MAX: usize = 20_000;
/// The part of a fragment's largest size that its header can use.
const HEADER_BYTES_MAX: usize = 256 << 10;

/// The fragments of a connection.
#[derive(Debug)]
pub(crate) struct Fragments {
    /// A fragment ends at the first key frame after this time.
    length_ms: i64,
    limits: Limits,
    /// With a frame of silence.
    audio: Option<(Track, Option<Sound>)>,
    /// The end of the last frame of sound, and that of the last silence.
    sound_end_ms: f64,
    silence_end_ms: f64,
    /// The duration of the silence since the last frame of the camera.
    silent_ms: f64,
    /// True once a pause was filled.
    pub(crate) has_pause: bool,
    current: Option<OpenFragment>,
    /// When the last fragment began.
    last_start_ms: i64,
}

#[derive(Debug)]
struct OpenFragment {
    video: Track,
    start_ms: i64,
    /// The time of its latest picture.
    last_ms: i64,
    blocks: Vec<u8>,
    sounds: usize,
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
    pub(crate) fn new(
        length: Duration,
        limits: Limits,
        audio: Option<(Track, Option<Sound>)>,
    ) -> Fragments {
        Fragments {
            length_ms: i64::try_from(length.as_millis()).unwrap_or(i64::MAX),
            limits,
            audio,
            sound_end_ms: f64::MIN,
            silence_end_ms: f64::MIN,
            silent_ms: 0.0,
            has_pause: false,
            current: None,
            last_start_ms: i64::MIN,
        }
    }

    /// Adds a picture of this track. Returns the fragment before it, if it is complete.
    pub(crate) fn add_picture(&mut self, video: &Track, picture: Picture<'_>) -> Option<Vec<u8>> {
        let is_first = self
            .current
            .as_ref()
            .map_or(picture.is_key, |open| self.is_complete(open, video, picture));
        let complete = if is_first { self.finish_at(picture.time_ms) } else { None };
        if is_first {
            self.last_start_ms = self.last_start_ms.max(picture.time_ms);
            if self.sound_end_ms < (self.last_start_ms - SOUND_AHEAD_MS_MAX) as f64 {
                self.sound_end_ms = self.last_start_ms as f64;
            }
            self.current = Some(OpenFragment {
                video: video.clone(),
                start_ms: self.last_start_ms,
                last_ms: self.last_start_ms,
                blocks: Vec::new(),
                sounds: 0,
            });
        }
        if let Some(open) = &mut self.current {
            open.last_ms = open.last_ms.max(picture.time_ms);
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
    pub(crate) fn add_sound(&mut self, time_ms: i64, sound: &Sound) {
        let time_ms = time_ms as f64;
        if SOUND_GAP_MS_MIN <= time_ms - self.sound_end_ms {
            self.add_silence(time_ms);
        }
        if self.silence_end_ms <= time_ms + sound.duration_ms / 2.0 {
            self.write_sound(time_ms, sound);
            self.silent_ms = 0.0;
        }
    }

    /// Returns false if the frame is outside the limits of the fragment.
    fn write_sound(&mut self, time_ms: f64, sound: &Sound) -> bool {
        let (Some(open), Some((audio, _))) = (&mut self.current, &self.audio) else { return false };
        let after = after(open.start_ms, time_ms.round() as i64);
        let bytes = (open.blocks.len() + sound.data.len() + HEADER_BYTES_MAX) as u64;
        let fits = (-SOUND_AHEAD_MS_MAX..=self.limits.fragment_ms_max).contains(&after.into())
            && open.sounds < SOUNDS_MAX
            && bytes <= self.limits.fragment_bytes_max;
        if fits {
            open.sounds += 1;
            recording::block(&mut open.blocks, audio.number, after, true, &sound.data);
            self.sound_end_ms = time_ms + sound.duration_ms;
        }
        fits
    }

    /// Adds at least one frame of silence, and more until this time.
    fn add_silence(&mut self, until_ms: f64) {
        let Some((_, Some(silence))) = self.audio.clone() else { return };
        while self.write_sound(self.sound_end_ms, &silence) {
            self.silence_end_ms = self.sound_end_ms;
            self.silent_ms += silence.duration_ms;
            self.has_pause |= SOUND_BEHIND_MS_MAX < self.silent_ms;
            if until_ms < self.sound_end_ms + silence.duration_ms / 2.0 {
                break;
            }
        }
    }

    /// Ends the current fragment.
    pub(crate) fn finish(&mut self) -> Option<Vec<u8>> {
        self.finish_at(self.current.as_ref()?.last_ms)
    }

    /// `next_ms` is the start of the next fragment.
    fn finish_at(&mut self, next_ms: i64) -> Option<Vec<u8>> {
        let open = self.current.as_ref()?;
        let end_ms = next_ms.min(open.last_ms + SOUND_AHEAD_MS_MAX) as f64;
        if open.sounds == 0 || SOUND_BEHIND_MS_MAX < end_ms - self.sound_end_ms {
            self.add_silence(end_ms);
        }
        let open = self.current.take()?;
        let audio = self.audio.as_ref().filter(|_| 0 < open.sounds).map(|(track, _)| track);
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
        check_with(None, frames, is_silent, want);
    }

    fn sound(duration_ms: f64) -> Sound {
        Sound { data: b"sound".to_vec(), duration_ms }
    }

    fn check_with(silence: Option<Sound>, frames: &str, is_silent: fn(i64) -> bool, want: &[&str]) {
        let audio = (track(TrackKind::Audio, 0), silence);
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
                fragments.add_sound(time_ms + 5, &sound(500.0));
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
    fn pauses_in_the_sound_are_filled_with_silence() {
        let frames = "1000k 1500 2000 2500 3000k 3500 4000 4500 5000k 5500 6000 6500 7000k";
        let want =
            ["1000: 4+4 of 640", "3000: 4+20 of 640", "5000: 4+12 of 640", "7000: 1+1 of 640"];
        check_with(Some(sound(100.0)), frames, |time| (3000..6000).contains(&time), &want);
        let want = ["1000: 1+20 of 640", "3000: 1+1 of 640"];
        check_with(Some(sound(100.0)), "1000k 3000k", |_| true, &want);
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
