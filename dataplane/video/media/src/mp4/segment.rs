//! Fragmented MP4: an initialization for each track, and a media segment for each fragment and track.

use super::boxes::{put, write, write_full};
use super::samples::Sample;
use super::track::{NumberedTrack, write_movie_header, write_track};
use crate::codec::Codec;
use crate::tracks::Track;

/// Media segments have only one track, which has this number.
const TRACK_ID: u32 = 1;
const KEY_SAMPLE: u32 = 0x0200_0000;
const OTHER_SAMPLE: u32 = 0x0101_0000;

/// Writes what a player needs before the media segments of a track.
#[must_use]
pub fn initialization(track: &Track, codec: &Codec) -> Vec<u8> {
    let mut out = Vec::new();
    write(&mut out, b"ftyp", |out| {
        out.extend_from_slice(b"iso5\0\0\0\x01iso5iso6mp41");
    });
    write(&mut out, b"moov", |out| {
        write_movie_header(out, 0, TRACK_ID + 1);
        let described = NumberedTrack { id: TRACK_ID, track, codec };
        write_track(
            out,
            &described,
            0,
            |_| {},
            |out| {
                for kind in [b"stts", b"stsc", b"stco"] {
                    write_full(out, kind, 0, 0, |out| put(out, &[0]));
                }
                write_full(out, b"stsz", 0, 0, |out| put(out, &[0, 0]));
            },
        );
        write(out, b"mvex", |out| {
            write_full(out, b"trex", 0, 0, |out| put(out, &[TRACK_ID, 1, 0, 0, 0]));
        });
    });
    out
}

/// Writes the frames of a track. `start_ms` is the time of the first sample, and `fragment` contains the frames.
#[must_use]
pub fn media(sequence: u32, start_ms: u64, samples: &[Sample], fragment: &[u8]) -> Vec<u8> {
    let frame_bytes: usize = samples.iter().map(|sample| sample.bytes.len()).sum();
    let mut out = Vec::with_capacity(frame_bytes + 16 * samples.len() + 128);
    let mut data_offset_at = 0;
    write(&mut out, b"moof", |out| {
        write_full(out, b"mfhd", 0, 0, |out| put(out, &[sequence]));
        write(out, b"traf", |out| {
            // Positions count from the start of the moof box.
            write_full(out, b"tfhd", 0, 0x02_0000, |out| put(out, &[TRACK_ID]));
            write_full(out, b"tfdt", 1, 0, |out| out.extend_from_slice(&start_ms.to_be_bytes()));
            // The position of the frames, and for each: duration, size, flags and offset.
            write_full(out, b"trun", 1, 0x0F01, |out| {
                put(out, &[samples.len() as u32]);
                data_offset_at = out.len();
                put(out, &[0]);
                for sample in samples {
                    let flags = if sample.is_key { KEY_SAMPLE } else { OTHER_SAMPLE };
                    let size = sample.bytes.len() as u32;
                    put(out, &[sample.duration, size, flags, sample.offset.cast_unsigned()]);
                }
            });
        });
    });
    let data_offset = (out.len() + 8) as u32;
    out[data_offset_at..data_offset_at + 4].copy_from_slice(&data_offset.to_be_bytes());
    write(&mut out, b"mdat", |out| {
        samples.iter().for_each(|sample| out.extend_from_slice(&fragment[sample.bytes.clone()]));
    });
    out
}
