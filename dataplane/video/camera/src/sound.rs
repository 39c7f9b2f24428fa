//! Reads the frames of AAC (RFC 3640, RFC 6416) and G.711 (RFC 3551) from packets.

use media::{Track, TrackKind};

use crate::bits::{bits, from_hex};
use crate::description::OfferedTrack;
use crate::latm::{self, LatmPackets};
use crate::omission::Omission;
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
    Aac { packets: AacPackets, frame_ms: f64 },
    G711 { bytes_per_ms: f64 },
}

enum AacPackets {
    Generic(GenericPackets),
    Latm(LatmPackets),
}

struct GenericPackets {
    /// Each frame has a header in the packet: its size, and then an index.
    size_bits: usize,
    first_index_bits: usize,
    index_bits: usize,
    /// The start of a frame that has several packets, with its ticks.
    partial: Option<(i64, Vec<u8>)>,
}

impl SoundPackets {
    /// The first of these tracks that can be stored, or else why the first one cannot. `None` without tracks.
    pub(crate) fn choose<'a>(
        tracks: &[&'a OfferedTrack],
    ) -> Option<Result<(&'a OfferedTrack, SoundPackets), Omission>> {
        let results = tracks.iter().map(|track| Ok((*track, SoundPackets::new(track)?)));
        results.min_by_key(Result::is_err)
    }

    /// Returns the omission if the format is not supported.
    pub(crate) fn new(offered: &OfferedTrack) -> Result<SoundPackets, Omission> {
        let config = offered.parameter("config").and_then(from_hex).filter(|it| it.len() <= 64);
        let other_codec = || Omission::SoundCodec(offered.encoding.clone());
        let (config, packets) = match offered.encoding.as_str() {
            "PCMA" => return g711(offered, A_LAW, 0xD5).ok_or_else(other_codec),
            "PCMU" => return g711(offered, MU_LAW, 0xFF).ok_or_else(other_codec),
            "MPEG4-GENERIC" => (config, AacPackets::Generic(GenericPackets::new(offered))),
            "MP4A-LATM" => {
                // With `cpresent=1`, the packets have another layout.
                let config = config.filter(|_| offered.parameter("cpresent") != Some("1"));
                let config = config.and_then(|config| latm::audio_config(&config));
                (config, AacPackets::Latm(LatmPackets::default()))
            }
            _ => return Err(other_codec()),
        };
        config.and_then(|config| aac(offered, config, packets)).ok_or(Omission::SoundConfiguration)
    }

    /// The frames that this packet completes, which follow each other. `None` if it is damaged.
    pub(crate) fn read(&mut self, packet: &Packet<'_>) -> Option<Vec<Sound>> {
        match &mut self.format {
            _ if packet.payload.is_empty() => Some(Vec::new()),
            Format::Aac { packets, frame_ms } => {
                let frames = match packets {
                    AacPackets::Generic(packets) => packets.read(packet),
                    AacPackets::Latm(packets) => packets.read(packet),
                };
                let frames = frames?.into_iter().filter(|data| !data.is_empty());
                Some(frames.map(|data| Sound { data, duration_ms: *frame_ms }).collect())
            }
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

fn aac(offered: &OfferedTrack, config: Vec<u8>, packets: AacPackets) -> Option<SoundPackets> {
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
    // HE-AAC doubles the rate. The clock can also be that of video.
    let output_rate = if offered.clock_rate == 2 * rate { offered.clock_rate } else { rate };
    Some(SoundPackets {
        track: track("A_AAC", config, output_rate, channels),
        silence: silence.map(|data| Sound { data: data.to_vec(), duration_ms: frame_ms }),
        format: Format::Aac { packets, frame_ms },
    })
}

impl GenericPackets {
    fn new(offered: &OfferedTrack) -> GenericPackets {
        let length = |name| offered.parameter(name).and_then(|it| it.parse::<usize>().ok());
        // Without any lengths, they are those of the mode AAC-hbr.
        let index_default = if length("sizelength").is_some() { 0 } else { 3 };
        let first_index_bits = length("indexlength").unwrap_or(index_default).min(16);
        GenericPackets {
            size_bits: length("sizelength").unwrap_or(13).clamp(1, 16),
            first_index_bits,
            index_bits: length("indexdeltalength").unwrap_or(first_index_bits).min(16),
            partial: None,
        }
    }

    fn read(&mut self, packet: &Packet<'_>) -> Option<Vec<Vec<u8>>> {
        let partial = self.partial.take();
        if adts_header_bytes(packet.payload).is_some() {
            return split_adts(packet.payload);
        }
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
        sizes.into_iter().map(|size| Some(without_adts(rest.split_off(..size)?))).collect()
    }
}

/// Some cameras send each frame with the header that it has in files. Neither a frame nor a packet begins so otherwise.
fn adts_header_bytes(bytes: &[u8]) -> Option<usize> {
    match bytes {
        [0xFF, 0xF1 | 0xF9, ..] => Some(7),
        [0xFF, 0xF0 | 0xF8, ..] => Some(9),
        _ => None,
    }
}

fn without_adts(frame: &[u8]) -> Vec<u8> {
    adts_header_bytes(frame).and_then(|length| frame.get(length..)).unwrap_or(frame).to_vec()
}

/// Reads a packet that has frames of ADTS without the headers of RFC 3640.
fn split_adts(mut rest: &[u8]) -> Option<Vec<Vec<u8>>> {
    let mut frames = Vec::new();
    while !rest.is_empty() {
        let (header_bytes, length) = (adts_header_bytes(rest)?, bits(rest, 30, 13)?);
        frames.push(rest.split_off(..length)?.get(header_bytes..)?.to_vec());
    }
    Some(frames)
}

#[cfg(test)]
mod tests {
    use media::Codec;

    use super::*;
    use crate::description::Description;

    fn sound(lines: &str) -> Result<SoundPackets, Omission> {
        SoundPackets::new(&Description::parse(lines).tracks[0])
    }

    fn read(sound: &mut SoundPackets, hex: &str, is_marked: bool) -> Option<Vec<Vec<u8>>> {
        let payload = &from_hex(hex).unwrap();
        let packet = Packet { ticks: 0, arrived_ms: 0, is_marked, follows_loss: false, payload };
        sound.read(&packet).map(|frames| frames.into_iter().map(|it| it.data).collect())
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
        assert_eq!(sound(offer).err(), Some(Omission::SoundConfiguration));
        let mut aac = sound(&format!("{offer}a=fmtp:97 config=1408")).unwrap();
        let mut read = |hex, is_marked| read(&mut aac, hex, is_marked);
        assert_eq!(read("002000080010010203", true), Some(vec![vec![1], vec![2, 3]]));
        assert_eq!(read("001000180102", false), Some(vec![]));
        assert_eq!(read("0010001803", true), Some(vec![vec![1, 2, 3]]));
        assert_eq!(read("001000180102", true), None);
        assert_eq!(read("00100040fff1000000000009", true), Some(vec![vec![9]]));
        assert_eq!(read("fff1604001000008fff1604001000009", true), Some(vec![vec![8], vec![9]]));
    }

    #[test]
    fn latm_has_its_configuration_in_the_description() {
        let latm = |parameters| {
            sound(&format!(
                "m=audio 0 RTP/AVP 97\na=rtpmap:97 MP4A-LATM/90000\na=fmtp:97 {parameters}"
            ))
        };
        assert_eq!(latm("cpresent=1;config=40002810").err(), Some(Omission::SoundConfiguration));
        // HE-AAC with 24 kHz in its core, from RFC 6416, 7.4.1.
        let track = latm("cpresent=0;config=40005623101fe0").unwrap().track;
        assert_eq!(track.codec_private, [0x2B, 0x11, 0x88, 0x00]);

        let mut aac = latm("config=40002810").unwrap();
        assert_eq!((&*aac.track.codec_private, aac.track.sample_rate), (&[0x14, 8][..], 16_000.0));
        let mut read = |hex: &str, is_marked| read(&mut aac, hex, is_marked);
        assert_eq!(read("0101020203", true), Some(vec![vec![1], vec![2, 3]]));
        assert_eq!(read(&format!("ff01{}", "07".repeat(200)), false), Some(vec![]));
        assert_eq!(read(&"07".repeat(56), true), Some(vec![vec![7; 256]]));
        assert_eq!(read("0301", true), None);
    }
}
