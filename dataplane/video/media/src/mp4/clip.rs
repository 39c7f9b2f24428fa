//! A whole MP4 file from several fragments.
//!
//! The header of the file comes first and names the position of every frame. So a clip is written in two passes: [`Clip::add`]
//! for all fragments, then [`Clip::header`], then the frames of all fragments in the same order.

use super::boxes::{put, write, write_full};
use super::samples::Sample;
use super::track::{NumberedTrack, write_movie_header, write_track};
use crate::codec::Codec;
use crate::tracks::Track;

/// A shorter distance between the fragments of a track comes from rounding.
const PAUSE_MS_MIN: u64 = 100;

/// The header of an MP4 file. It needs about 16 bytes for each frame.
#[derive(Debug)]
pub struct Clip {
    tracks: Vec<ClipTrack>,
    /// The size of all frames so far.
    frame_bytes: u64,
}

#[derive(Debug)]
struct ClipTrack {
    track: Track,
    codec: Codec,
    /// The time of the first sample in the file, in milliseconds.
    start_ms: Option<u64>,
    duration_ms: u64,
    samples: Vec<ClipSample>,
    chunks: Vec<Chunk>,
}

#[derive(Debug)]
struct ClipSample {
    duration: u32,
    offset: i32,
    size: u32,
    is_key: bool,
}

/// The frames of a track in one fragment. They are next to each other.
#[derive(Debug)]
struct Chunk {
    /// Counted from the first frame of the file.
    position: u64,
    samples: u32,
}

impl Clip {
    #[must_use]
    pub fn new(tracks: Vec<(Track, Codec)>) -> Clip {
        let track = |(track, codec)| ClipTrack {
            track,
            codec,
            start_ms: None,
            duration_ms: 0,
            samples: Vec::new(),
            chunks: Vec::new(),
        };
        Clip { tracks: tracks.into_iter().map(track).collect(), frame_bytes: 0 }
    }

    /// Adds the samples of a fragment for one track, by its position in [`new`](Self::new). `start_ms` is the time of the
    /// first sample in the file.
    pub fn add(&mut self, track: usize, start_ms: u64, samples: &[Sample]) {
        if samples.is_empty() {
            return;
        }
        let track = &mut self.tracks[track];
        let end_ms = *track.start_ms.get_or_insert(start_ms) + track.duration_ms;
        // After a pause, the track must be in time with the others again.
        let pause_ms = start_ms.saturating_sub(end_ms);
        if let Some(last) = track.samples.last_mut().filter(|_| PAUSE_MS_MIN <= pause_ms) {
            last.duration = last.duration.saturating_add(pause_ms as u32);
            track.duration_ms += pause_ms;
        }
        let count = samples.len() as u32;
        track.chunks.push(Chunk { position: self.frame_bytes, samples: count });
        for sample in samples {
            let size = sample.bytes.len() as u32;
            let Sample { duration, offset, is_key, .. } = *sample;
            track.samples.push(ClipSample { duration, offset, size, is_key });
            track.duration_ms += u64::from(duration);
            self.frame_bytes += u64::from(size);
        }
    }

    /// The size of the frames that follow the header.
    #[must_use]
    pub fn frame_bytes(&self) -> u64 {
        self.frame_bytes
    }

    /// The file up to its first frame.
    #[must_use]
    pub fn header(&self) -> Vec<u8> {
        // Positions have a constant length, so the first header is as long as the second one.
        let length = self.write_header(0).len() as u64;
        self.write_header(length)
    }

    fn write_header(&self, header_bytes: u64) -> Vec<u8> {
        let mut out = Vec::new();
        let end = |track: &ClipTrack| track.start_ms.unwrap_or(0) + track.duration_ms;
        let duration = self.tracks.iter().map(end).max().unwrap_or(0);
        write(&mut out, b"ftyp", |out| out.extend_from_slice(b"isom\0\0\x02\0isomiso2mp41"));
        write(&mut out, b"moov", |out| {
            write_movie_header(out, duration as u32, self.tracks.len() as u32 + 1);
            for (id, track) in (1..).zip(&self.tracks) {
                track.write(out, id, header_bytes);
            }
        });
        // A size of 64 bits.
        out.extend_from_slice(b"\0\0\0\x01mdat");
        out.extend_from_slice(&(self.frame_bytes + 16).to_be_bytes());
        out
    }
}

impl ClipTrack {
    fn write(&self, out: &mut Vec<u8>, id: u32, header_bytes: u64) {
        let described = NumberedTrack { id, track: &self.track, codec: &self.codec };
        let duration = self.duration_ms as u32;
        write_track(
            out,
            &described,
            duration,
            |out| self.write_edits(out, duration),
            |out| self.write_table(out, header_bytes),
        );
    }

    /// Keeps a track that begins later than the others in time with them.
    fn write_edits(&self, out: &mut Vec<u8>, duration: u32) {
        let start = self.start_ms.unwrap_or(0) as u32;
        if start == 0 {
            return;
        }
        write(out, b"edts", |out| {
            write_full(out, b"elst", 0, 0, |out| {
                put(out, &[2, start, u32::MAX, 0x1_0000, duration, 0, 0x1_0000]);
            });
        });
    }

    fn write_table(&self, out: &mut Vec<u8>, header_bytes: u64) {
        write_runs(out, b"stts", 0, self.samples.iter().map(|sample| sample.duration));
        if self.samples.iter().any(|sample| sample.offset != 0) {
            let offsets = self.samples.iter().map(|sample| sample.offset.cast_unsigned());
            write_runs(out, b"ctts", 1, offsets);
        }
        if self.codec.is_video() {
            let keys = (1_u32..).zip(&self.samples).filter(|(_, sample)| sample.is_key);
            let keys: Vec<u32> = keys.map(|(number, _)| number).collect();
            write_full(out, b"stss", 0, 0, |out| {
                put(out, &[keys.len() as u32]);
                put(out, &keys);
            });
        }
        write_full(out, b"stsc", 0, 0, |out| {
            put(out, &[self.chunks.len() as u32]);
            for (number, chunk) in (1..).zip(&self.chunks) {
                put(out, &[number, chunk.samples, 1]);
            }
        });
        write_full(out, b"stsz", 0, 0, |out| {
            put(out, &[0, self.samples.len() as u32]);
            self.samples.iter().for_each(|sample| put(out, &[sample.size]));
        });
        write_full(out, b"co64", 0, 0, |out| {
            put(out, &[self.chunks.len() as u32]);
            for chunk in &self.chunks {
                out.extend_from_slice(&(header_bytes + chunk.position).to_be_bytes());
            }
        });
    }
}

/// Writes a table of numbers in which equal neighbours are counted.
fn write_runs(out: &mut Vec<u8>, kind: &[u8; 4], version: u8, numbers: impl Iterator<Item = u32>) {
    let mut runs: Vec<[u32; 2]> = Vec::new();
    for number in numbers {
        match runs.last_mut() {
            Some([count, last]) if *last == number => *count += 1,
            _ => runs.push([1, number]),
        }
    }
    write_full(out, kind, version, 0, |out| {
        put(out, &[runs.len() as u32]);
        runs.iter().for_each(|run| put(out, run));
    });
}
