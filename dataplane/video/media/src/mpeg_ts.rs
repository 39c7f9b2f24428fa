//! Writes a fragment as an MPEG transport stream (ISO/IEC 13818-1) with all its tracks. No frame is encoded anew.

use crate::annex_b::{CodecHeader, join};
use crate::codec::Codec;
use crate::fragment::Fragment;
use crate::tracks::Track;

const PAYLOAD_BYTES: usize = 184;
const ASSOCIATION_PID: u16 = 0;
const MAP_PID: u16 = 0x1000;
/// The first track has this id, and carries the clock.
const FIRST_PID: u16 = 0x100;
/// Frames are decoded this long before their place in the order of showing. It is the same for all fragments, and enough for
/// B-frames.
const DECODING_AHEAD_MS: i64 = 1_000;
const TICKS_PER_MS: u64 = 90;

/// The flags of an adaptation field.
const DISCONTINUITY: u8 = 0x80;
const RANDOM_ACCESS: u8 = 0x40;
const HAS_CLOCK: u8 = 0x10;

/// Writes the frames of `tracks`, of which the video comes first. `start_ms` is the time of the fragment. G.711 is left out.
#[must_use]
pub fn write(
    tracks: &[&(Track, Codec)],
    fragment: &Fragment,
    bytes: &[u8],
    start_ms: u64,
) -> Vec<u8> {
    let streams =
        tracks.iter().filter_map(|(track, codec)| Some((track, Format::of(track, codec)?)));
    let stream = |((track, format), pid): ((&Track, Format), u16)| {
        let mut times: Vec<i64> = fragment.frames_of(track.number).map(|it| it.time_ms).collect();
        times.sort_unstable();
        ElementaryStream {
            track: track.number,
            format,
            times: times.into_iter(),
            packets: Packets::new(pid),
        }
    };
    let mut streams: Vec<ElementaryStream> = streams.zip(FIRST_PID..).map(stream).collect();
    let mut out = Vec::with_capacity(bytes.len() + bytes.len() / 8);
    write_tables(&mut out, &streams);
    let ticks = |time_ms: i64| start_ms.wrapping_add_signed(time_ms).wrapping_mul(TICKS_PER_MS);
    for frame in &fragment.frames {
        let Some(stream) = streams.iter_mut().find(|it| it.track == frame.track) else { continue };
        let in_order = stream.times.next().unwrap_or(frame.time_ms);
        let decoded = ticks(frame.time_ms.min(in_order.saturating_sub(DECODING_AHEAD_MS)));
        // Parameter sets before each key frame could make the output thousands of times larger.
        let payload = stream.format.payload(&bytes[frame.bytes.clone()], stream.packets.count == 0);
        let packet = stream.format.packet(&payload, ticks(frame.time_ms), decoded);
        let clock = (stream.packets.pid == FIRST_PID).then_some(decoded);
        stream.packets.write(&mut out, &packet, frame.is_key, clock);
    }
    out
}

struct ElementaryStream {
    track: u64,
    format: Format,
    /// The times of the remaining frames, in ascending order.
    times: std::vec::IntoIter<i64>,
    packets: Packets,
}

enum Format {
    H264(CodecHeader),
    H265(CodecHeader),
    /// With the first two bytes of its AudioSpecificConfig.
    Aac(u16),
}

impl Format {
    fn of(track: &Track, codec: &Codec) -> Option<Format> {
        match codec {
            Codec::H264(_) => Some(Format::H264(CodecHeader::of_h264(track))),
            Codec::H265(_) => Some(Format::H265(CodecHeader::of_h265(track))),
            Codec::Aac { .. } => {
                Some(Format::Aac(u16::from_be_bytes(*track.codec_private.first_chunk()?)))
            }
            Codec::G711 { .. } => None,
        }
    }

    fn stream_type(&self) -> u8 {
        match self {
            Format::H264(_) => 0x1B,
            Format::H265(_) => 0x24,
            Format::Aac(_) => 0x0F,
        }
    }

    /// A frame with the headers that a transport stream has nowhere else.
    fn payload(&self, frame: &[u8], is_first: bool) -> Vec<u8> {
        // Each picture begins with an access unit delimiter. The mask selects the type of a unit.
        let (header, delimiter, mask): (_, &[u8], u8) = match self {
            Format::H264(header) => (header, &[0x09, 0xF0], 0x1F),
            Format::H265(header) => (header, &[0x46, 0x01, 0x50], 0x7E),
            Format::Aac(config) => return [&adts_header(*config, frame.len())[..], frame].concat(),
        };
        let parameter_sets = header.units.iter().map(Vec::as_slice).filter(|_| is_first);
        let is_kept = |unit: &&[u8]| unit.first().is_some_and(|first| first & mask != delimiter[0]);
        join(
            [delimiter]
                .into_iter()
                .chain(parameter_sets)
                .chain(header.units_of(frame).filter(is_kept)),
        )
    }

    /// A PES packet.
    fn packet(&self, payload: &[u8], shown: u64, decoded: u64) -> Vec<u8> {
        let (id, length, flags, times) = match self {
            Format::Aac(_) => (0xC0, payload.len() + 8, 0x80, timestamp(2, shown).to_vec()),
            // Video needs no length.
            _ => (0xE0, 0, 0xC0, [timestamp(3, shown), timestamp(1, decoded)].concat()),
        };
        let [high, low] = u16::try_from(length).unwrap_or(0).to_be_bytes();
        [&[0, 0, 1, id, high, low, 0x80, flags, times.len() as u8], &times[..], payload].concat()
    }
}

fn adts_header(config: u16, frame_bytes: usize) -> [u8; 7] {
    let (object_type, rate, channels) = (config >> 11, config >> 7 & 0xF, config >> 3 & 7);
    // HE-AAC is announced as its core, AAC-LC.
    let profile = if (1..=4).contains(&object_type) { object_type - 1 } else { 1 };
    let bits = 0xFFF1 << 40
        | u64::from(profile) << 38
        | u64::from(rate) << 34
        | u64::from(channels) << 30
        | ((frame_bytes as u64 + 7) & 0x1FFF) << 13
        | 0x7FF << 2;
    let [_, header @ ..] = bits.to_be_bytes();
    header
}

/// The lowest 33 bits of a time, in three groups that each end with a one.
fn timestamp(kind: u64, ticks: u64) -> [u8; 5] {
    let groups = (ticks >> 30 & 7) << 33 | (ticks >> 15 & 0x7FFF) << 17 | (ticks & 0x7FFF) << 1;
    let [_, _, _, bytes @ ..] = (kind << 36 | groups | 0x1_0001_0001).to_be_bytes();
    bytes
}

/// Writes the program association table and the program map table.
fn write_tables(out: &mut Vec<u8>, streams: &[ElementaryStream]) {
    let pid = |pid: u16| (0xE000 | pid).to_be_bytes();
    let no_descriptors = [0xF0, 0];
    let mut map = [pid(FIRST_PID), no_descriptors].concat();
    for stream in streams {
        map.push(stream.format.stream_type());
        map.extend([pid(stream.packets.pid), no_descriptors].concat());
    }
    let association = [[0, 1], pid(MAP_PID)].concat();
    for (pid, table, content) in [(ASSOCIATION_PID, 0, association), (MAP_PID, 2, map)] {
        // Program 1, version 0, a single section.
        let head = [table, 0xB0, content.len() as u8 + 9, 0, 1, 0xC1, 0, 0];
        let section = [&head[..], &content].concat();
        let payload = [&[0], &section[..], &crc(&section).to_be_bytes()].concat();
        Packets::new(pid).write(out, &payload, false, None);
    }
}

/// CRC-32/MPEG-2.
fn crc(bytes: &[u8]) -> u32 {
    let shift = |crc: u32, _| crc << 1 ^ if crc >> 31 == 1 { 0x04C1_1DB7 } else { 0 };
    bytes.iter().fold(u32::MAX, |crc, byte| (0..8).fold(crc ^ u32::from(*byte) << 24, shift))
}

/// The transport packets of one id.
struct Packets {
    pid: u16,
    count: usize,
}

impl Packets {
    fn new(pid: u16) -> Packets {
        Packets { pid, count: 0 }
    }

    fn write(&mut self, out: &mut Vec<u8>, mut payload: &[u8], is_key: bool, clock: Option<u64>) {
        let flag = |flag: u8, is_set: bool| if is_set { flag } else { 0 };
        // The counter begins anew in each fragment.
        let flags = flag(DISCONTINUITY, self.count == 0)
            | flag(RANDOM_ACCESS, is_key)
            | flag(HAS_CLOCK, clock.is_some());
        // The adaptation field begins with its length.
        let mut field = vec![0, flags];
        field.extend(
            clock.iter().flat_map(|ticks| (ticks << 15 | 0x7E00).to_be_bytes().into_iter().skip(2)),
        );
        let mut start = 0x4000;
        while !payload.is_empty() {
            let (now, rest) = payload.split_at(payload.len().min(PAYLOAD_BYTES - field.len()));
            let field_bytes = PAYLOAD_BYTES - now.len();
            field.resize(field.len().max(2), 0);
            field[0] = field_bytes.saturating_sub(1) as u8;
            field.resize(field_bytes, 0xFF);
            let [high, low] = (std::mem::take(&mut start) | self.pid).to_be_bytes();
            out.extend([
                0x47,
                high,
                low,
                0x10 | flag(0x20, 0 < field_bytes) | (self.count % 16) as u8,
            ]);
            out.append(&mut field);
            out.extend_from_slice(now);
            (payload, self.count) = (rest, self.count + 1);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_checksum_is_that_of_the_standard() {
        assert_eq!(crc(b"123456789"), 0x0376_E6E7);
    }

    #[test]
    fn large_parameter_sets_are_written_once() {
        let codec_private = [&[1, 0x42, 0, 12, 0xFF, 0xE1, 0x40, 0][..], &[0x67; 0x4000]].concat();
        let track = (Track { codec_private, ..Track::default() }, Codec::H264(String::new()));
        let frame = |time_ms| crate::Frame { track: 0, time_ms, is_key: true, bytes: 0..5 };
        let fragment = Fragment { frames: (0..100).map(frame).collect(), ..Fragment::default() };
        let length = write(&[&track], &fragment, &[0, 0, 0, 1, 0x65], 0).len();
        assert!((35_000..37_000).contains(&length), "{length}");
    }

    #[test]
    fn packets_carry_payloads_of_any_length() {
        for length in 1..600 {
            let (payload, mut out) = (vec![7; length], Vec::new());
            Packets::new(FIRST_PID).write(&mut out, &payload, true, Some(90_000));
            let (packets, rest) = out.as_chunks::<188>();
            let content = |packet: &[u8; 188]| match packet[3] & 0x20 {
                0 => packet[4..].to_vec(),
                _ => packet[5 + usize::from(packet[4])..].to_vec(),
            };
            assert_eq!(
                (packets.iter().flat_map(content).collect::<Vec<u8>>(), rest),
                (payload, &[][..])
            );
        }
    }
}
