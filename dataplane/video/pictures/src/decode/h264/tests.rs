//! Checks which library decodes a frame. The files are from x264, with the options in their names.

use media::annex_b::CodecHeader;

use super::*;
use crate::decode::tests::fragment;
use crate::footage::{Footage, VideoFragment};

/// Returns the pictures, and a letter for each: `f` for the fast library, `g` for the general one.
fn decode(file: &[u8], accuracy: Accuracy) -> (Vec<Picture>, String) {
    let footage = Footage::from(VideoFragment::parse(fragment(file), 0).unwrap());
    let header = CodecHeader::of(Standard::H264, footage.track().unwrap().1);
    let mut sets = header.units.iter().map(Vec::as_slice);
    let (mut codec, mut pictures, mut libraries) = (H264::new(accuracy), Vec::new(), String::new());
    for (_, bytes) in footage.frames() {
        let units = sets.by_ref().chain(header.units_of(bytes)).collect();
        let frame = CodedFrame { time_ms: 0, units, is_selected: true, is_leading: false };
        codec.push(&frame, &mut |_, picture| pictures.push(picture)).unwrap();
        libraries.push(if codec.fast.is_some() { 'f' } else { 'g' });
    }
    (pictures, libraries)
}

#[track_caller]
fn check(file: &[u8], want: &str) {
    let (pictures, libraries) = decode(file, Accuracy::Approximate);
    assert_eq!(libraries, want);
    assert!(decode(file, Accuracy::Exact) == (pictures, "g".repeat(want.len())));
}

#[test]
fn the_fast_library_decodes_common_video() {
    check(include_bytes!("../data/h264.mkv"), "ffffffff");
}

#[test]
fn the_general_library_decodes_what_the_fast_one_gets_wrong() {
    check(include_bytes!("../data/constrained-intra.mkv"), "gggggg");
    check(include_bytes!("../data/crop-rect.mkv"), "gggggg");
}

#[test]
fn the_general_library_takes_over_at_the_first_frame_with_several_slices() {
    check(include_bytes!("../data/slice-max-size.mkv"), "fffggg");
}
