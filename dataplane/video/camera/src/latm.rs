//! Reads AAC in the packets of MP4A-LATM (RFC 6416), if the description has its configuration.

use crate::bits::bits;
use crate::rtp::Packet;

/// Far more than the largest frames of AAC that a packet can begin.
const PARTIAL_BYTES_MAX: usize = 64 << 10;

/// The `AudioSpecificConfig` in a `StreamMuxConfig` (ISO 14496-3, 1.7.3). `None` unless that has version 0 and one stream.
pub(crate) fn audio_config(mux_config: &[u8]) -> Option<Vec<u8>> {
    const START: usize = 15;
    let read = |start, count| bits(mux_config, start, count);
    let (version, more_streams) = (read(0, 1)?, read(8, 7)?);
    // HE-AAC also names the rate of its output and the type of its core.
    let length: usize = if matches!(read(START, 5)?, 5 | 29) { 25 } else { 16 };
    let config = (read(START, length)? as u32) << (32 - length);
    let bytes = config.to_be_bytes()[..length.div_ceil(8)].to_vec();
    (version == 0 && more_streams == 0).then_some(bytes)
}

#[derive(Default)]
pub(crate) struct LatmPackets {
    /// The start of frames that have several packets, with their ticks.
    partial: Option<(i64, Vec<u8>)>,
}

impl LatmPackets {
    /// The frames that this packet completes. `None` if it is damaged.
    pub(crate) fn read(&mut self, packet: &Packet<'_>) -> Option<Vec<Vec<u8>>> {
        let before = self.partial.take().filter(|it| it.0 == packet.ticks && !packet.follows_loss);
        let whole = [&before.unwrap_or_default().1, packet.payload].concat();
        let frames = split_frames(&whole);
        if frames.is_some() || packet.is_marked || PARTIAL_BYTES_MAX < whole.len() {
            return frames;
        }
        self.partial = Some((packet.ticks, whole));
        Some(Vec::new())
    }
}

/// Each frame follows its length, which is the sum of all bytes up to the first one below 255.
fn split_frames(mut rest: &[u8]) -> Option<Vec<Vec<u8>>> {
    let mut frames = Vec::new();
    while !rest.is_empty() {
        let length = rest.split_off(..=rest.iter().position(|byte| *byte < u8::MAX)?)?;
        frames.push(rest.split_off(..length.iter().map(|byte| usize::from(*byte)).sum())?.to_vec());
    }
    Some(frames)
}
