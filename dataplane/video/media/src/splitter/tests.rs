use proptest::prelude::*;

use super::*;
use crate::ebml::write;
use crate::{Fragment, Limits};

/// A header with these tracks. The Segment has no size, like that of AWS's producers.
fn header(tracks: &[u8]) -> Vec<u8> {
    let mut out = Vec::new();
    write(&mut out, ids::EBML, |out| write(out, 0x4282, |out| out.extend_from_slice(b"matroska")));
    out.extend_from_slice(&[0x18, 0x53, 0x80, 0x67, 0xFF]);
    write(&mut out, ids::TRACKS, |out| {
        for number in tracks {
            write(out, ids::TRACK_ENTRY, |out| {
                write(out, ids::TRACK_NUMBER, |out| out.push(*number));
            });
        }
    });
    out
}

/// A Cluster with a frame for each of `frames`: track, time and data.
fn cluster(timecode: u32, frames: &[(u8, i16, &[u8])]) -> Vec<u8> {
    let mut out = vec![0x1F, 0x43, 0xB6, 0x75, 0xFF];
    write(&mut out, ids::TIMECODE, |out| out.extend_from_slice(&timecode.to_be_bytes()));
    for (track, time, data) in frames {
        write(&mut out, ids::SIMPLE_BLOCK, |out| {
            out.push(0x80 | track);
            out.extend_from_slice(&time.to_be_bytes());
            out.push(0x80);
            out.extend_from_slice(data);
        });
    }
    out
}

/// Splits media that comes in pieces of this size. Returns a line for each event, and the fragments.
fn split(media: &[u8], piece: usize) -> (Vec<String>, Vec<Vec<u8>>) {
    let mut splitter = Splitter::new(Limits { part_bytes: 1000, ..Limits::STANDARD });
    let (mut lines, mut fragments) = (Vec::new(), Vec::new());
    let mut current = Vec::new();
    let mut take = |splitter: &mut Splitter| {
        while let Some(event) = splitter.next_event() {
            match event {
                Event::Started { timecode } => lines.push(format!("started {timecode}")),
                Event::Part(part) | Event::PartialSegment(part, _) => current.extend(part),
                Event::Ended(summary) => {
                    assert_eq!(summary.bytes, current.len() as u64);
                    lines.push(format!("ended {} +{}", summary.timecode, summary.length_ms));
                    fragments.push(std::mem::take(&mut current));
                }
                Event::Refused(Refusal { error, timecode }) => {
                    lines.push(format!("{error:?} {timecode:?}"));
                }
            }
        }
    };
    for piece in media.chunks(piece) {
        splitter.push(piece);
        take(&mut splitter);
    }
    splitter.finish();
    take(&mut splitter);
    (lines, fragments)
}

fn check(media: &[u8], want: &[&str]) {
    assert_eq!(split(media, usize::MAX).0, want);
    assert_eq!(split(media, 1).0, want);
}

#[test]
fn each_cluster_is_a_fragment_and_a_document() {
    let big = vec![7; 2500];
    let one = cluster(0, &[(1, 0, b"key"), (1, 40, &big)]);
    let two = cluster(80, &[(1, 0, b"next")]);
    let media = [header(&[1]), one, two].concat();
    check(&media, &["started 0", "ended 0 +80", "started 80", "ended 80 +0"]);
    let (_, fragments) = split(&media, 100);
    let read = Fragment::parse(&fragments[0]).unwrap();
    let frames: Vec<&[u8]> =
        read.frames.iter().map(|frame| &fragments[0][frame.bytes.clone()]).collect();
    assert_eq!(frames, [b"key", &big[..]]);
}

#[test]
fn invalid_media_is_refused_with_its_reason() {
    let first = [header(&[1]), cluster(10, &[(1, 0, b"a")])].concat();
    let then = |next: Vec<u8>| [first.clone(), next].concat();
    check(&then(cluster(5, &[])), &["started 10", "ended 10 +0", "TimecodeWentBack Some(5)"]);
    let unknown = then(cluster(20, &[(2, 0, b"b")]));
    check(&unknown, &["started 10", "ended 10 +0", "started 20", "UnknownTrack(2) Some(20)"]);
    check(&header(&[1, 2, 3, 4]), &["TooManyTracks None"]);
    let missing = [header(&[1, 2]), cluster(0, &[(2, 0, b"b")])].concat();
    check(&missing, &["started 0", "MissingFrames(1) Some(0)"]);
    let late = [header(&[1]), cluster(0, &[(1, 20_001, b"b")])].concat();
    check(&late, &["started 0", "FragmentTooLong Some(0)"]);
    // A block of a tebibyte.
    let huge =
        then([0xA3, 0x01, 0, 1, 0, 0, 0, 0, 0, 0x81, 0, 0, 0x80, 0, 0, 0, 0, 0, 0, 0].to_vec());
    check(&huge, &["started 10", "FragmentTooLarge Some(10)"]);
}

proptest! {
    #[test]
    fn any_bytes_are_refused_or_split_alike_in_all_pieces(
        at in 0_usize..400,
        garbage in proptest::collection::vec(any::<u8>(), 0..40),
        piece in 1_usize..50,
    ) {
        let frames: [(u8, i16, &[u8]); 2] = [(1, 0, &[5; 90]), (1, 40, &[6; 90])];
        let mut media = [header(&[1]), cluster(0, &frames), cluster(80, &frames)].concat();
        let at = at.min(media.len());
        media.splice(at..(at + garbage.len()).min(media.len()), garbage);
        let (lines, fragments) = split(&media, piece);
        let whole = split(&media, usize::MAX);
        // The position in a message depends on the pieces, but not the error.
        prop_assert_eq!(lines.len(), whole.0.len());
        prop_assert_eq!(&fragments, &whole.1);
        for fragment in fragments {
            let _ = Fragment::parse(&fragment);
        }
    }
}

/// The end and the frames of each partial segment of 200 ms. A frame is its track and its time.
fn partial_segments(tracks: &[u8], frames: &[(u8, i16)]) -> Vec<(u64, usize)> {
    let frames: Vec<_> = frames.iter().map(|(track, time)| (*track, *time, &b"x"[..])).collect();
    let mut splitter = Splitter::new(Limits::STANDARD);
    splitter.set_partial_segment_ms(Some(200));
    splitter.push(&[header(tracks), cluster(5_000, &frames)].concat());
    let segment = |event| match event {
        Event::PartialSegment(bytes, summary) => {
            Some((summary.length_ms, Fragment::parse(&bytes).unwrap().frames.len()))
        }
        _ => None,
    };
    std::iter::from_fn(|| splitter.next_event()).filter_map(segment).collect()
}

#[test]
fn partial_segments_have_all_tracks_and_keep_reordered_frames_together() {
    let video = |times: &[i16]| times.iter().map(|time| (1, *time)).collect::<Vec<_>>();
    let in_order: Vec<i16> = (0..12).map(|frame| 40 * frame).collect();
    assert_eq!(partial_segments(&[1], &video(&in_order)), [(200, 5), (400, 5)]);
    let reordered = video(&[0, 120, 40, 80, 240, 160, 200, 360, 280, 320]);
    assert_eq!(partial_segments(&[1], &reordered), [(160, 4), (280, 3)]);
    assert_eq!(partial_segments(&[1], &video(&[0, 500, 1000])), [(500, 1), (1000, 1)]);
    let late_sound = [(1, 0), (1, 100), (1, 200), (2, 0), (1, 300), (1, 400), (1, 500)];
    assert_eq!(partial_segments(&[1, 2], &late_sound), [(300, 4)]);
}
