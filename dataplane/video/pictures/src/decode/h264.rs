//! The decoder of H.264.

use media::nal::frame_number;
use media::{Sequence, Standard, UnitKind};
use rust_h264::decoder::Frame;
use rust_h264::nal::{parse_avcc, parse_sps_info};

use super::codec::{Codec, CodedFrame, Emit};
use crate::error::DecodeError;
use crate::picture::{Colours, Picture};

pub(super) struct H264 {
    decoder: rust_h264::decoder::Decoder,
    sequence: Option<Sequence>,
    colours: Colours,
    /// The `frame_num` of the last frame that others can refer to.
    last_reference: Option<u32>,
}

impl Default for H264 {
    fn default() -> H264 {
        let decoder = rust_h264::decoder::Decoder::new();
        H264 { decoder, sequence: None, colours: Colours::default(), last_reference: None }
    }
}

impl Codec for H264 {
    fn push(&mut self, frame: &CodedFrame<'_>, emit: Emit<'_>) -> Result<(), DecodeError> {
        let mut decoded = None;
        for unit in &frame.units {
            let kind = Standard::H264.kind(unit);
            if kind == UnitKind::Other {
                continue;
            }
            if kind == UnitKind::Slice {
                // No other frame refers to one whose units have the priority 0.
                let is_reference = unit[0] & 0x60 != 0;
                self.check_order(unit, is_reference)?;
                if frame.is_leading || !(is_reference || frame.is_selected) {
                    continue;
                }
            }
            let framed = [&(unit.len() as u32).to_be_bytes(), *unit].concat();
            let parsed = parse_avcc(&framed, 4).pop();
            let parsed =
                parsed.ok_or_else(|| DecodeError::damaged("a unit is marked as damaged"))?;
            if kind == UnitKind::SequenceParameters {
                let info = parse_sps_info(&parsed).map_err(DecodeError::damaged)?;
                self.colours = Colours::new(info.matrix, info.full_range, info.height as usize);
                self.sequence = Sequence::parse(Standard::H264, unit);
            }
            decoded = self.decoder.decode_nal(&parsed).map_err(DecodeError::damaged)?.or(decoded);
        }
        let decoded = self.decoder.flush().or(decoded);
        if frame.is_selected {
            let decoded = decoded.ok_or_else(|| DecodeError::damaged("a frame has no picture"))?;
            emit(frame.time_ms, picture_of(decoded, self.colours)?);
        }
        Ok(())
    }
}

impl H264 {
    /// Fails if a frame is missing. The decoder would take another picture in its place.
    fn check_order(&mut self, slice: &[u8], is_reference: bool) -> Result<(), DecodeError> {
        let Some(length) = self.sequence.as_ref().and_then(|it| it.frame_number_bits) else {
            return Ok(());
        };
        let number = frame_number(slice, length).unwrap_or(0);
        let steps = self.last_reference.map_or(0, |last| number.wrapping_sub(last) % (1 << length));
        // An encoder can begin anew with 0, at an IDR picture or after any other one.
        if 1 < steps && 1 < number {
            return Err(DecodeError::damaged("a frame is missing"));
        }
        if is_reference {
            self.last_reference = Some(number);
        }
        Ok(())
    }
}

/// Reduces the values to 8 bits, and the colours to 4:2:0.
fn picture_of(frame: Frame, colours: Colours) -> Result<Picture, DecodeError> {
    let (width, height) = (frame.width as usize, frame.height as usize);
    let (depth, row) = (frame.bit_depth, frame.chroma_width() as usize);
    let has_all_rows = frame.chroma_height() == frame.height;
    let reduce = |plane: Vec<u8>| match depth {
        8 => plane,
        _ => {
            let values = plane.as_chunks().0.iter().map(|it| u16::from_le_bytes(*it));
            values.map(|value| (value >> (depth - 8)) as u8).collect()
        }
    };
    let halve = |plane: Vec<u8>| match has_all_rows {
        true => plane.chunks(row.max(1)).step_by(2).flatten().copied().collect(),
        false => plane,
    };
    let (y, u, v) = (reduce(frame.y), halve(reduce(frame.u)), halve(reduce(frame.v)));
    let picture = Picture { width, height, y, u, v, colours };
    match picture.u.len() == width.div_ceil(2) * height.div_ceil(2) {
        true => Ok(picture),
        false => Err(DecodeError::damaged("grey pictures with an odd size are not supported")),
    }
}
