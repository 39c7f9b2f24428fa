//! The slower library for H.264. It is exact, and knows more of the standard.

use rust_h264::decoder::{Decoder, Frame};
use rust_h264::nal::{NalUnit, parse_avcc, parse_sps_info};

use crate::error::DecodeError;
use crate::picture::{Colours, Picture};

pub(super) struct General(Decoder);

impl General {
    pub(super) fn new() -> General {
        General(Decoder::new())
    }

    /// Decodes the parameter sets and slices of one frame.
    pub(super) fn decode(
        &mut self,
        units: &[impl AsRef<[u8]>],
    ) -> Result<Option<Frame>, DecodeError> {
        let mut decoded = None;
        for unit in units {
            let frame = with_parsed(unit.as_ref(), |unit| self.0.decode_nal(unit))?;
            decoded = frame.map_err(DecodeError::damaged)?.or(decoded);
        }
        Ok(self.0.flush().or(decoded))
    }
}

pub(super) fn colours_of(sequence_parameters: &[u8]) -> Result<Colours, DecodeError> {
    let info = with_parsed(sequence_parameters, parse_sps_info)?.map_err(DecodeError::damaged)?;
    Ok(Colours::new(info.matrix, info.full_range, info.height as usize))
}

fn with_parsed<T>(unit: &[u8], read: impl FnOnce(&NalUnit<'_>) -> T) -> Result<T, DecodeError> {
    let framed = [&(unit.len() as u32).to_be_bytes(), unit].concat();
    let result = parse_avcc(&framed, 4).last().map(read);
    result.ok_or_else(|| DecodeError::damaged("a unit is marked as damaged"))
}

/// Reduces the values to 8 bits, and the colours to 4:2:0.
pub(super) fn picture_of(frame: Frame, colours: Colours) -> Result<Picture, DecodeError> {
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
