//! Decodes short videos, and compares each byte with what ffmpeg decodes.

use std::cell::Cell;
use std::rc::Rc;

use media::{Event, Fragment, Limits, Splitter};

use super::codec::{Accuracy, Codec, CodedFrame, Emit};
use super::{DecodeError, Decoder, Paused, Shown};
use crate::footage::{Footage, VideoFragment};
use crate::picture::Picture;

const WIDTH: usize = 64;
const HEIGHT: usize = 48;

/// The only fragment of a file.
pub(super) fn fragment(file: &[u8]) -> Vec<u8> {
    let mut splitter = Splitter::new(Limits::STANDARD);
    splitter.push(file);
    splitter.finish();
    let mut bytes = Vec::new();
    while let Some(event) = splitter.next_event() {
        match event {
            Event::Part(part) | Event::PartialSegment(part, _) => bytes.extend(part),
            Event::Refused(refusal) => panic!("{refusal:?}"),
            Event::Started { .. } | Event::Ended(_) => {}
        }
    }
    bytes
}

fn try_pictures(
    bytes: &[u8],
    select: impl Fn(i64, bool) -> bool,
) -> (Vec<Shown>, Result<(), DecodeError>) {
    let footage = Footage::from(VideoFragment::parse(bytes.to_vec(), 0).unwrap());
    let frames = Fragment::parse(bytes).unwrap().frames.into_iter();
    let times = frames.filter(|it| select(it.time_ms, it.is_key)).map(|it| it.time_ms).collect();
    let [exact, approximate] = [Accuracy::Exact, Accuracy::Approximate].map(|accuracy| {
        let mut pictures = Vec::new();
        let result = Decoder::default().decode(&footage, &times, accuracy, |it| pictures.push(it));
        (pictures, result)
    });
    assert!(exact == approximate);
    exact
}

fn pictures(bytes: &[u8], select: impl Fn(i64, bool) -> bool) -> Vec<Shown> {
    let (pictures, result) = try_pictures(bytes, select);
    result.map(|()| pictures).unwrap()
}

fn check(file: &[u8], want: &[u8]) {
    let bytes = fragment(file);
    let shown = pictures(&bytes, |_, _| true);
    assert_eq!(shown.len(), want.len() / (WIDTH * HEIGHT * 3 / 2));
    let whole = |Shown { picture: Picture { y, u, v, .. }, .. }| [y, u, v].concat();
    assert!(shown.clone().into_iter().flat_map(whole).eq(want.iter().copied()));

    let selected = pictures(&bytes, |time, _| (250..=500).contains(&time));
    assert_eq!(selected, shown[3..6]);
    let keys = pictures(&bytes, |_, is_key| is_key);
    assert_eq!(keys, shown[..1]);
}

#[test]
fn h264_with_b_frames_is_decoded() {
    check(include_bytes!("data/h264.mkv"), include_bytes!("data/h264.yuv"));
}

#[test]
fn h265_is_decoded() {
    check(include_bytes!("data/h265.mkv"), include_bytes!("data/h265.yuv"));
}

/// Counts the frames that a codec receives.
struct Counted(Box<dyn Codec>, Rc<Cell<usize>>);

impl Codec for Counted {
    fn push(&mut self, frame: &CodedFrame<'_>, emit: Emit<'_>) -> Result<(), DecodeError> {
        self.1.set(self.1.get() + 1);
        self.0.push(frame, emit)
    }

    fn flush(&mut self, emit: Emit<'_>) {
        self.0.flush(emit);
    }
}

fn picture_at(decoder: &mut Decoder, bytes: &[u8], time_ms: i64) -> Shown {
    let footage = Footage::from(VideoFragment::parse(bytes.to_vec(), 0).unwrap());
    let mut picture = None;
    decoder
        .decode(&footage, &[time_ms].into(), Accuracy::Approximate, |shown| picture = Some(shown))
        .unwrap();
    picture.unwrap()
}

const FILES: [&[u8]; 2] = [include_bytes!("data/h264.mkv"), include_bytes!("data/h265.mkv")];

#[test]
fn later_pictures_of_a_group_need_no_frame_twice() {
    for bytes in FILES.map(fragment) {
        let (all, frames) =
            (pictures(&bytes, |_, _| true), Fragment::parse(&bytes).unwrap().frames);
        let (mut decoder, count) = (Decoder::default(), Rc::new(Cell::new(0)));
        picture_at(&mut decoder, &bytes, frames[0].time_ms);
        let paused = decoder.paused.take().unwrap();
        let codec = Box::new(Counted(paused.codec, Rc::clone(&count)));
        decoder.paused = Some(Paused { codec, ..paused });
        for frame in &frames[1..] {
            assert!(all.contains(&picture_at(&mut decoder, &bytes, frame.time_ms)));
        }
        assert_eq!(count.get(), frames.len() - 1);
    }
}

#[test]
fn earlier_pictures_and_other_video_are_decoded_from_the_key_frame() {
    let mut decoder = Decoder::default();
    for bytes in FILES.map(fragment) {
        for want in pictures(&bytes, |_, _| true).into_iter().rev() {
            assert_eq!(picture_at(&mut decoder, &bytes, want.time_ms), want);
        }
    }
}

#[test]
fn damaged_video_is_an_error() {
    let mut bytes = fragment(include_bytes!("data/h264.mkv"));
    let fragment = Fragment::parse(&bytes).unwrap();
    for frame in &fragment.frames {
        bytes[frame.bytes.clone()].fill(0xFF);
    }
    assert_eq!(try_pictures(&bytes, |_, _| true), (Vec::new(), Err(DecodeError::NoKeyFrame)));
}

#[test]
fn pictures_after_a_missing_frame_are_left_out() {
    let mut bytes = fragment(include_bytes!("data/h264.mkv"));
    let intact = pictures(&bytes, |_, _| true);
    let frames = Fragment::parse(&bytes).unwrap().frames;
    // The slice of the third frame that others refer to becomes filler data.
    let mut references = frames.iter().filter(|it| bytes[it.bytes.start + 4] & 0x60 != 0).skip(1);
    let lost = references.nth(1).unwrap().clone();
    bytes[lost.bytes.start + 4] = 12;
    let (shown, result) = try_pictures(&bytes, |time, _| time != lost.time_ms);
    assert_eq!(result, Err(DecodeError::damaged("a frame is missing")));
    assert!(!shown.is_empty() && shown.iter().all(|picture| intact.contains(picture)));
}

#[test]
fn pictures_become_files() {
    let bytes = fragment(include_bytes!("data/h264.mkv"));
    let shown = pictures(&bytes, |_, is_key| is_key);
    let small = shown[0].picture.scaled(32, 24);
    assert!(small.to_jpeg(80).unwrap().starts_with(&[0xFF, 0xD8]));
    assert!(small.to_png().unwrap().starts_with(b"\x89PNG"));
}
