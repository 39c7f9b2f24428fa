//! Reads the frames of AAC (RFC 3640) and G.711 (RFC 3551) from packets.

use media::{Track, TrackKind};

use crate::description::OfferedTrack;
use crate::rtp::Packet;

const TRACK_NUMBER: u64 = 2;
/// The formats of a WAVEFORMATEX.
const A_LAW: u16 = 6;
const MU_LAW: u16 = 7;
const AAC_RATES: [u32; 13] = [
    96_000, 88_200, 64_000, 48_000, 44_100, 32_000, 24_000, 22_050, 16_000, 12_000, 11_025, 8_000,
    7_350,
];
/// Frames of AAC without any band: a single channel, and a pair.
const AAC_SILENCE: [&[u8]; 2] = [&[0x01, 0x40, 0x00, 0x07], &[0x21, 0x00, 0x05, 0x00, 0xA0, 0x1C]];
const G711_SILENCE_MS: u32 = 20;

/// A frame of sound.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Sound {
    pub(crate) data: Vec<u8>,
    pub(crate) duration_ms: f64,
}

pub(crate) struct SoundPackets {
    pub(crate) track: Track,
    /// `None` for AAC with more than two channels, and for its rare profiles.
    pub(crate) silence: Option<Sound>,
    format: Format,
}

enum Format {
    Aac(AacFormat),
    G711 { bytes_per_ms: f64 },
}

struct AacFormat {
    frame_ms: f64,
    /// Each frame has a header in the packet: its size, and then an index.
    size_bits: usize,
    first_index_bits: usize,
    index_bits: usize,
    /// The start of a frame that has several packets, with its ticks.
    partial: Option<(i64, Vec<u8>)>,
}

impl SoundPackets {
    /// `None` if the codec is not supported.
    pub(crate) fn new(offered: &OfferedTrack) -> Option<SoundPackets> {
        match offered.encoding.as_str() {
            "MPEG4-GENERIC" => aac(offered),
            "PCMA" => g711(offered, A_LAW, 0xD5),
            "PCMU" => g711(offered, MU_LAW, 0xFF),
            _ => None,
        }
    }

    /// The frames that this packet completes, which follow each other. `None` if it is damaged.
    pub(crate) fn read(&mut self, packet: &Packet<'_>) -> Option<Vec<Sound>> {
        match &mut self.format {
            _ if packet.payload.is_empty() => Some(Vec::new()),
            Format::Aac(format) => format.read(packet),
            Format::G711 { bytes_per_ms } => {
                let duration_ms = packet.payload.len() as f64 / *bytes_per_ms;
                Some(vec![Sound { data: packet.payload.to_vec(), duration_ms }])
            }
        }
    }
}

fn track(codec_id: &str, codec_private: Vec<u8>, rate: u32, channels: u16) -> Track {
    Track {
        number: TRACK_NUMBER,
        kind: TrackKind::Audio,
        codec_id: codec_id.to_owned(),
        codec_private,
        sample_rate: rate.into(),
        channels: channels.into(),
        ..Track::default()
    }
}

fn g711(offered: &OfferedTrack, format: u16, silent_byte: u8) -> Option<SoundPackets> {
    const BITS: u16 = 8;
    const MORE_BYTES: u16 = 0;
    let (rate, channels) = (offered.clock_rate, offered.channels);
    if !(1_000..=96_000).contains(&rate) || 8 < channels {
        return None;
    }
    let bytes_per_second = rate * u32::from(channels);
    let mut header = [format, channels].map(u16::to_le_bytes).concat();
    header.extend([rate, bytes_per_second].map(u32::to_le_bytes).concat());
    header.extend([channels, BITS, MORE_BYTES].map(u16::to_le_bytes).concat());
    let bytes_per_ms = f64::from(bytes_per_second) / 1000.0;
    let data = vec![silent_byte; (rate * G711_SILENCE_MS / 1000) as usize * usize::from(channels)];
    Some(SoundPackets {
        track: track("A_MS/ACM", header, rate, channels),
        silence: Some(Sound { duration_ms: data.len() as f64 / bytes_per_ms, data }),
        format: Format::G711 { bytes_per_ms },
    })
}

fn aac(offered: &OfferedTrack) -> Option<SoundPackets> {
    let config = from_hex(offered.parameter("config")?).filter(|config| config.len() <= 64)?;
    let (object_type, layout) = (bits(&config, 0, 5)?, bits(&config, 9, 4)?);
    let rate = *AAC_RATES.get(bits(&config, 5, 4)?).filter(|_| (1..31).contains(&object_type))?;
    let is_short = object_type == 2 && bits(&config, 13, 1)? == 1;
    let frame_ms = if is_short { 960_000.0 } else { 1_024_000.0 } / f64::from(rate);
    // Main, LC, and HE-AAC, whose core is LC.
    let has_silence = matches!(object_type, 1 | 2 | 5 | 29);
    let silence = AAC_SILENCE.get(layout.wrapping_sub(1)).filter(|_| has_silence);
    let channels = match layout {
        1..=6 => layout as u16,
        _ => offered.channels,
    };
    let length = |name| offered.parameter(name).and_then(|it| it.parse::<usize>().ok());
    // Without any lengths, they are those of the mode AAC-hbr.
    let index_default = if length("sizelength").is_some() { 0 } else { 3 };
    let first_index_bits = length("indexlength").unwrap_or(index_default).min(16);
    Some(SoundPackets {
        track: track("A_AAC", config, offered.clock_rate, channels),
        silence: silence.map(|data| Sound { data: data.to_vec(), duration_ms: frame_ms }),
        format: Format::Aac(AacFormat {
            frame_ms,
            size_bits: length("sizelength").unwrap_or(13).clamp(1, 16),
            first_index_bits,
            index_bits: length("indexdeltalength").unwrap_or(first_index_bits).min(16),
            partial: None,
        }),
    })
}

impl AacFormat {
    fn read(&mut self, packet: &Packet<'_>) -> Option<Vec<Sound>> {
        let partial = self.partial.take();
        let (length, rest) = packet.payload.split_first_chunk()?;
        let header_bits = usize::from(u16::from_be_bytes(*length));
        let (headers, mut rest) = rest.split_at_checked(header_bits.div_ceil(8))?;
        let (mut sizes, mut at) = (Vec::new(), 0);
        while at + self.size_bits <= header_bits {
            sizes.push(bits(headers, at, self.size_bits)?);
            at += self.size_bits + if at == 0 { self.first_index_bits } else { self.index_bits };
        }
        let whole;
        if let [size] = sizes[..]
            && rest.len() < size
        {
            let before = partial.filter(|it| it.0 == packet.ticks && !packet.follows_loss);
            whole = [&before.unwrap_or_default().1, rest].concat();
            if whole.len() < size && !packet.is_marked {
                self.partial = Some((packet.ticks, whole));
                return Some(Vec::new());
            }
            rest = &whole;
        }
        let frames = sizes.into_iter().filter(|size| 0 < *size).map(|size| {
            let data = without_adts(rest.split_off(..size)?).to_vec();
            Some(Sound { data, duration_ms: self.frame_ms })
        });
        frames.collect()
    }
}

/// Some cameras send each frame with the header that it has in files. No frame itself begins so.
fn without_adts(frame: &[u8]) -> &[u8] {
    match frame {
        [0xFF, 0xF1 | 0xF9, _, _, _, _, _, rest @ ..]
        | [0xFF, 0xF0 | 0xF8, _, _, _, _, _, _, _, rest @ ..] => rest,
        _ => frame,
    }
}

fn bits(bytes: &[u8], start: usize, count: usize) -> Option<usize> {
    let bit = |at: usize| Some(usize::from(bytes.get(at / 8)? >> (7 - at % 8) & 1));
    (start..start + count).try_fold(0, |number, at| Some(number << 1 | bit(at)?))
}

pub(crate) fn from_hex(text: &str) -> Option<Vec<u8>> {
    let byte = |at| u8::from_str_radix(text.get(at..at + 2)?, 16).ok();
    (0..text.len()).step_by(2).map(byte).collect()
}

#[cfg(test)]
mod tests {
    use media::Codec;

    use super::*;
    use crate::description::Description;

    fn sound(lines: &str) -> Option<SoundPackets> {
        SoundPackets::new(&Description::parse(lines).tracks[0])
    }

    #[test]
    fn g711_has_the_header_that_players_read() {
        let track = sound("m=audio 0 RTP/AVP 0").unwrap().track;
        assert_eq!(track.codec_private.len(), 18);
        assert_eq!(Codec::of(&track), Ok(Codec::G711 { is_mu_law: true }));
    }

    #[test]
    fn packets_of_aac_have_several_frames_or_a_part_of_one() {
        let offer = "m=audio 0 RTP/AVP 97\na=rtpmap:97 mpeg4-generic/16000\n";
        assert!(sound(offer).is_none());
        let mut aac = sound(&format!("{offer}a=fmtp:97 config=1408")).unwrap();
        let mut read = |hex: &str, is_marked| {
            let payload = &from_hex(hex).unwrap();
            let packet =
                Packet { ticks: 0, arrived_ms: 0, is_marked, follows_loss: false, payload };
            aac.read(&packet).map(|frames| frames.into_iter().map(|it| it.data).collect::<Vec<_>>())
        };
        assert_eq!(read("002000080010010203", true), Some(vec![vec![1], vec![2, 3]]));
        assert_eq!(read("001000180102", false), Some(vec![]));
        assert_eq!(read("0010001803", true), Some(vec![vec![1, 2, 3]]));
        assert_eq!(read("001000180102", true), None);
        assert_eq!(read("00100040fff1000000000009", true), Some(vec![vec![9]]));
    }
}
