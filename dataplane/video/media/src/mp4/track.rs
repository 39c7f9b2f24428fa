//! The description of a track in the header of an MP4 file.

use super::TIMESCALE;
use super::boxes::{put, put_short, write, write_full};
use crate::codec::Codec;
use crate::tracks::Track;

const UNITY_MATRIX: [u32; 9] = [0x1_0000, 0, 0, 0, 0x1_0000, 0, 0, 0, 0x4000_0000];
/// "und", the undetermined language.
const LANGUAGE: u16 = 0x55C4;

pub(super) fn write_movie_header(out: &mut Vec<u8>, duration_ms: u32, next_track: u32) {
    write_full(out, b"mvhd", 0, 0, |out| {
        put(out, &[0, 0, TIMESCALE, duration_ms, 0x1_0000, 0x0100_0000, 0, 0]);
        put(out, &UNITY_MATRIX);
        put(out, &[0, 0, 0, 0, 0, 0, next_track]);
    });
}

/// A track with its number in the file.
pub(super) struct NumberedTrack<'a> {
    pub(super) id: u32,
    pub(super) track: &'a Track,
    pub(super) codec: &'a Codec,
}

/// Writes a track. `edits` writes its edit list, and `table` the boxes of its samples.
pub(super) fn write_track(
    out: &mut Vec<u8>,
    described: &NumberedTrack<'_>,
    duration_ms: u32,
    edits: impl FnOnce(&mut Vec<u8>),
    table: impl FnOnce(&mut Vec<u8>),
) {
    let NumberedTrack { id, track, codec } = described;
    let is_video = codec.is_video();
    write(out, b"trak", |out| {
        write_full(out, b"tkhd", 0, 3, |out| {
            put(out, &[0, 0, *id, 0, duration_ms, 0, 0, 0]);
            put_short(out, &[if is_video { 0 } else { 0x100 }, 0]);
            put(out, &UNITY_MATRIX);
            let (width, height) = if is_video { (track.width, track.height) } else { (0, 0) };
            put(out, &[width << 16, height << 16]);
        });
        edits(out);
        write(out, b"mdia", |out| {
            write_full(out, b"mdhd", 0, 0, |out| {
                put(out, &[0, 0, TIMESCALE, duration_ms]);
                put_short(out, &[LANGUAGE, 0]);
            });
            write_full(out, b"hdlr", 0, 0, |out| {
                out.extend_from_slice(&[0; 4]);
                out.extend_from_slice(if is_video { b"vide" } else { b"soun" });
                out.extend_from_slice(&[0; 13]);
            });
            write(out, b"minf", |out| {
                match is_video {
                    true => write_full(out, b"vmhd", 0, 1, |out| put(out, &[0, 0])),
                    false => write_full(out, b"smhd", 0, 0, |out| put(out, &[0])),
                }
                write(out, b"dinf", |out| {
                    write_full(out, b"dref", 0, 0, |out| {
                        put(out, &[1]);
                        write_full(out, b"url ", 0, 1, |_| {});
                    });
                });
                write(out, b"stbl", |out| {
                    write_full(out, b"stsd", 0, 0, |out| {
                        put(out, &[1]);
                        write_sample_entry(out, track, codec);
                    });
                    table(out);
                });
            });
        });
    });
}

fn write_sample_entry(out: &mut Vec<u8>, track: &Track, codec: &Codec) {
    let private = &track.codec_private;
    match codec {
        Codec::H264(_) => write_picture_entry(out, b"avc1", track, b"avcC"),
        // Safari refuses hev1.
        Codec::H265(_) => write_picture_entry(out, b"hvc1", track, b"hvcC"),
        Codec::Aac { .. } => write_sound_entry(out, b"mp4a", track, |out| {
            write_full(out, b"esds", 0, 0, |out| {
                // Descriptors of MPEG-4 Systems. The private data has at most 64 bytes, so each length needs one byte.
                let length = private.len() as u8;
                out.extend_from_slice(&[3, 23 + length, 0, 0, 0, 4, 15 + length, 0x40, 0x15]);
                out.extend_from_slice(&[0; 11]);
                out.extend_from_slice(&[5, length]);
                out.extend_from_slice(private);
                out.extend_from_slice(&[6, 1, 2]);
            });
        }),
        Codec::G711 { is_mu_law: true } => write_sound_entry(out, b"ulaw", track, |_| {}),
        Codec::G711 { is_mu_law: false } => write_sound_entry(out, b"alaw", track, |_| {}),
    }
}

fn write_picture_entry(out: &mut Vec<u8>, kind: &[u8; 4], track: &Track, private: &[u8; 4]) {
    let short = |pixels: u32| u16::try_from(pixels).unwrap_or(u16::MAX);
    write(out, kind, |out| {
        put_short(out, &[0, 0, 0, 1, 0, 0]);
        put(out, &[0, 0, 0]);
        put_short(out, &[short(track.width), short(track.height)]);
        put(out, &[0x48_0000, 0x48_0000, 0]);
        put_short(out, &[1]);
        out.extend_from_slice(&[0; 32]);
        put_short(out, &[0x18, 0xFFFF]);
        write(out, private, |out| out.extend_from_slice(&track.codec_private));
    });
}

fn write_sound_entry(
    out: &mut Vec<u8>,
    kind: &[u8; 4],
    track: &Track,
    codec: impl FnOnce(&mut Vec<u8>),
) {
    let rate = track.sample_rate.clamp(0.0, 65_535.0) as u32;
    write(out, kind, |out| {
        put_short(out, &[0, 0, 0, 1]);
        put(out, &[0, 0]);
        put_short(out, &[u16::try_from(track.channels).unwrap_or(2), 16, 0, 0]);
        put(out, &[rate << 16]);
        codec(out);
    });
}
