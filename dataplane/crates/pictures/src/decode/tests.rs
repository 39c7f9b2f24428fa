//! Decodes short videos, and compares each byte with what ffmpeg decodes.

use media::{Event, Fragment, Limits, Splitter};

use super::{DecodeError, Shown, decode};
use crate::picture::Picture;

const WIDTH: usize = 64;
const HEIGHT: usize = 48;

/// The only fragment of a file.
fn fragment(file: &[u8]) -> Vec<u8> {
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

fn pictures(bytes: &[u8], select: impl FnMut(i64, bool) -> bool) -> Vec<Shown> {
    let mut pictures = Vec::new();
    let fragment = Fragment::parse(bytes).unwrap();
    decode(&fragment, bytes, select, |shown| pictures.push(shown)).unwrap();
    pictures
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

#[test]
fn damaged_video_is_an_error() {
    let mut bytes = fragment(include_bytes!("data/h264.mkv"));
    let fragment = Fragment::parse(&bytes).unwrap();
    for frame in &fragment.frames {
        bytes[frame.bytes.clone()].fill(0xFF);
    }
    let all = |fragment, bytes: &[u8]| decode(fragment, bytes, |_, _| true, |it| panic!("{it:?}"));
    assert_eq!(all(&fragment, &bytes), Ok(()));
    assert_eq!(all(&Fragment::default(), &bytes), Err(DecodeError::NoVideo));
}

#[test]
fn pictures_become_files() {
    let bytes = fragment(include_bytes!("data/h264.mkv"));
    let shown = pictures(&bytes, |_, is_key| is_key);
    let rgb = shown[0].picture.scaled(32, 24).to_rgb();
    assert!(rgb.to_jpeg(80).unwrap().starts_with(&[0xFF, 0xD8]));
    assert!(rgb.to_png().unwrap().starts_with(b"\x89PNG"));
}
