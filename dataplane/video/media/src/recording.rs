//! Writes recorded frames as Matroska, in the form of AWS's producers: each fragment is a Cluster with SimpleBlocks.

use crate::ebml::write;
use crate::ids;
use crate::tracks::{Track, TrackKind};

const APPLICATION: &[u8] = b"Leat";

const DOC_TYPE: u32 = 0x4282;
const MUXING_APP: u32 = 0x4D80;
const WRITING_APP: u32 = 0x5741;
const TRACK_UID: u32 = 0x73C5;

/// An element of unknown size: a Segment or a Cluster.
const UNKNOWN_SIZE: u8 = 0xFF;
const KEY_FRAME: u8 = 0x80;

/// Writes a header with these tracks, and the start of a fragment. `timecode` is in milliseconds. Blocks follow.
#[must_use]
pub fn start(tracks: &[&Track], timecode: u64) -> Vec<u8> {
    let mut out = Vec::new();
    write(&mut out, ids::EBML, |out| text(out, DOC_TYPE, b"matroska"));
    out.extend_from_slice(&ids::SEGMENT.to_be_bytes());
    out.push(UNKNOWN_SIZE);
    write(&mut out, ids::INFO, |out| {
        text(out, MUXING_APP, APPLICATION);
        text(out, WRITING_APP, APPLICATION);
    });
    write(&mut out, ids::TRACKS, |out| tracks.iter().for_each(|track| write_track(out, track)));
    out.extend_from_slice(&ids::CLUSTER.to_be_bytes());
    out.push(UNKNOWN_SIZE);
    number(&mut out, ids::TIMECODE, timecode);
    out
}

/// Writes a frame. `time_ms` counts from the timecode of the fragment.
///
/// # Panics
/// The number of the track is above 126, or the frame has 256 MiB or more.
pub fn block(out: &mut Vec<u8>, track: u64, time_ms: i16, is_key: bool, frame: &[u8]) {
    let track = u8::try_from(track).ok().filter(|track| *track < 0x7F);
    write(out, ids::SIMPLE_BLOCK, |out| {
        out.push(0x80 | track.expect("recordings have few tracks"));
        out.extend_from_slice(&time_ms.to_be_bytes());
        out.push(if is_key { KEY_FRAME } else { 0 });
        out.extend_from_slice(frame);
    });
}

fn write_track(out: &mut Vec<u8>, track: &Track) {
    write(out, ids::TRACK_ENTRY, |out| {
        number(out, ids::TRACK_NUMBER, track.number);
        number(out, TRACK_UID, track.number);
        let kind = match track.kind {
            TrackKind::Video => 1,
            TrackKind::Audio => 2,
            TrackKind::Other => 0x11,
        };
        number(out, ids::TRACK_TYPE, kind);
        text(out, ids::CODEC_ID, track.codec_id.as_bytes());
        match track.kind {
            TrackKind::Video => write(out, ids::VIDEO, |out| {
                number(out, ids::PIXEL_WIDTH, track.width.into());
                number(out, ids::PIXEL_HEIGHT, track.height.into());
            }),
            TrackKind::Audio => write(out, ids::AUDIO, |out| {
                text(out, ids::SAMPLING_FREQUENCY, &track.sample_rate.to_be_bytes());
                number(out, ids::CHANNELS, track.channels.into());
            }),
            TrackKind::Other => {}
        }
        text(out, ids::CODEC_PRIVATE, &track.codec_private);
    });
}

fn number(out: &mut Vec<u8>, id: u32, value: u64) {
    text(out, id, &value.to_be_bytes());
}

fn text(out: &mut Vec<u8>, id: u32, value: &[u8]) {
    write(out, id, |out| out.extend_from_slice(value));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Event, Fragment, Limits, Splitter};

    #[test]
    fn a_recording_is_read_as_the_media_of_a_producer() {
        let video = Track {
            number: 1,
            kind: TrackKind::Video,
            codec_id: "V_MPEG4/ISO/AVC".to_owned(),
            codec_private: vec![1, 2, 3],
            width: 640,
            height: 360,
            channels: 1,
            ..Track::default()
        };
        let audio = Track {
            number: 2,
            kind: TrackKind::Audio,
            codec_id: "A_AAC".to_owned(),
            codec_private: vec![4],
            sample_rate: 48_000.0,
            channels: 2,
            ..Track::default()
        };
        let mut recording = start(&[&video, &audio], 1_700_000_000_000);
        block(&mut recording, 1, 0, true, b"picture");
        block(&mut recording, 2, -20, true, b"sound");
        block(&mut recording, 1, 40, false, b"next");

        let mut splitter = Splitter::new(Limits::STANDARD);
        splitter.push(&recording);
        splitter.finish();
        assert_eq!(splitter.next_event(), Some(Event::Started { timecode: 1_700_000_000_000 }));
        let Some(Event::Part(fragment)) = splitter.next_event() else { panic!("no fragment") };
        let Some(Event::Ended(summary)) = splitter.next_event() else { panic!("it has no end") };
        assert_eq!(summary.length_ms, 80);
        let read = Fragment::parse(&fragment).unwrap();
        assert_eq!(read.tracks, [video, audio]);
        let frames = read.frames.iter().map(|frame| {
            (frame.track, frame.time_ms, frame.is_key, &fragment[frame.bytes.clone()])
        });
        let want: [(u64, i64, bool, &[u8]); 3] =
            [(1, 0, true, b"picture"), (2, -20, true, b"sound"), (1, 40, false, b"next")];
        assert_eq!(frames.collect::<Vec<_>>(), want);
    }
}
