//! Reads the headers of H.264, H.265 and AAC, and decodes damaged media: any bytes are refused or become pictures or sound.

#![no_main]

use libfuzzer_sys::fuzz_target;
use media::{Codec, Event, Fragment, Limits, Splitter, Track, TrackKind, mp4, mpeg_ts};

const VIDEOS: [&[u8]; 2] = [
    include_bytes!("../../video/pictures/src/decode/data/h264.mkv"),
    include_bytes!("../../video/pictures/src/decode/data/h265.mkv"),
];

/// Replaces bytes at some positions. Random bytes alone would hardly get past the headers.
fn damage(bytes: &mut [u8], changes: &[(u16, u8)]) {
    for (at, byte) in changes {
        bytes[usize::from(*at) % bytes.len()] = *byte;
    }
}

fn fragment(file: &[u8]) -> Vec<u8> {
    let mut splitter = Splitter::new(Limits::STANDARD);
    splitter.push(file);
    splitter.finish();
    let parts = std::iter::from_fn(|| splitter.next_event()).filter_map(|event| match event {
        Event::Part(part) => Some(part),
        _ => None,
    });
    parts.flatten().collect()
}

fuzz_target!(
    // Panics of the decoders are caught. Others still end the fuzzer.
    init: drop(std::panic::take_hook()),
    |input: (bool, Vec<(u16, u8)>, Vec<(u16, u8)>, &[u8])| {
        let (is_h265, in_header, in_frames, header) = input;
        let mut bytes = fragment(VIDEOS[usize::from(is_h265)]);
        let mut parsed = Fragment::parse(&bytes).expect("the file is intact");
        let video = Track { codec_private: header.to_vec(), ..parsed.tracks[0].clone() };
        let audio = Track { kind: TrackKind::Audio, codec_id: "A_AAC".to_owned(), ..video.clone() };
        damage(&mut parsed.tracks[0].codec_private, &in_header);
        damage(&mut bytes[..parsed.frames[0].bytes.start], &in_header);
        damage(&mut bytes[parsed.frames[0].bytes.start..], &in_frames);
        for track in [&video, &audio, &parsed.tracks[0]] {
            let Ok(codec) = Codec::of(track) else { continue };
            let _ = mp4::initialization(track, &codec);
            assert_eq!(mpeg_ts::write(&[&(track.clone(), codec)], &parsed, &bytes, 0).len() % 188, 0);
        }
        let frames = parsed.frames[..2].to_vec();
        let _ = sound::decode(&Fragment { tracks: vec![audio], frames, tags: Vec::new() }, &bytes, |_, _| {});
        let Ok(video) = pictures::VideoFragment::parse(bytes, 0) else { return };
        let times = parsed.frames.iter().map(|frame| frame.time_ms).collect();
        let _ = pictures::Decoder::default().decode(&video.into(), &times, pictures::Accuracy::Approximate, |shown| {
            let pictures::Picture { width, height, y, .. } = shown.picture;
            assert_eq!(y.len(), width * height);
        });
    }
);
