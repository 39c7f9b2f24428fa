//! The decoder of H.265.

use std::collections::BTreeSet;

use media::{Standard, UnitKind};
use rusty_h265::Plane;
use rusty_h265::ps::{Sps, parse_sps};

use super::codec::{Codec, CodedFrame, Emit};
use crate::error::DecodeError;
use crate::picture::{Colours, Picture};

/// The value of `matrix_coeffs` for video that does not tell.
const UNSPECIFIED: u8 = 2;
/// A slice that ends after its `first_slice_segment_in_pic_flag`.
const EMPTY_FIRST_SLICE: [u8; 3] = [0x02, 0x01, 0x80];

pub(super) struct H265 {
    decoder: rusty_h265::Decoder,
    colours: Colours,
    /// The highest temporal layer, from 0.
    top_layer: u8,
    /// The times of the selected frames that the decoder has accepted. It returns them later.
    selected: BTreeSet<i64>,
}

impl Default for H265 {
    fn default() -> H265 {
        let decoder = rusty_h265::Decoder::new();
        H265 { decoder, colours: Colours::default(), top_layer: 0, selected: BTreeSet::new() }
    }
}

impl Codec for H265 {
    fn push(&mut self, frame: &CodedFrame<'_>, emit: Emit<'_>) -> Result<(), DecodeError> {
        for unit in &frame.units {
            match Standard::H265.kind(unit) {
                UnitKind::Other => continue,
                UnitKind::Slice if frame.is_leading => continue,
                UnitKind::Slice if !frame.is_selected && !self.is_reference(unit) => continue,
                UnitKind::SequenceParameters => {
                    let plain = rusty_h265::nal::unescape(&unit[2..]);
                    let sequence = parse_sps(&plain.data).map_err(DecodeError::damaged)?;
                    self.top_layer = self.top_layer.max(sequence.max_sub_layers_minus1);
                    self.colours = colours_of(&sequence);
                }
                _ => {}
            }
            self.decoder.push_nal(unit, Some(frame.time_ms)).map_err(DecodeError::damaged)?;
        }
        self.selected.extend(frame.is_selected.then_some(frame.time_ms));
        self.take(emit);
        Ok(())
    }

    /// The library's own `flush` drops the reference pictures.
    fn flush(&mut self, emit: Emit<'_>) {
        // The decoder completes the current picture, and then refuses the slice.
        let _ = self.decoder.push_nal(&EMPTY_FIRST_SLICE, None);
        self.take(emit);
        for waiting in self.decoder.dpb().iter().filter(|it| it.needed_for_output) {
            if let Some(time_ms) = waiting.pts.filter(|time| self.selected.remove(time)) {
                emit(time_ms, picture_of(&waiting.pic, self.colours));
            }
        }
    }
}

impl H265 {
    /// Only higher temporal layers can refer to a slice with an even type below 16.
    fn is_reference(&self, slice: &[u8]) -> bool {
        let [first, second, ..] = slice else { return true };
        let (kind, layer_plus_1) = (first >> 1, second & 7);
        16 <= kind || kind % 2 == 1 || layer_plus_1 <= self.top_layer
    }

    fn take(&mut self, emit: Emit<'_>) {
        while let Ok(frame) = self.decoder.next_frame() {
            if let Some(time_ms) = frame.pts.filter(|time| self.selected.remove(time)) {
                emit(time_ms, picture_of(&frame.picture, self.colours));
            }
        }
    }
}

fn colours_of(sequence: &Sps) -> Colours {
    let height = sequence.output_size().1 as usize;
    let stated = sequence.vui.as_ref().map(|vui| (vui.matrix_coeffs, vui.video_full_range_flag));
    let (matrix, is_full_range) = stated.unwrap_or((UNSPECIFIED, false));
    Colours::new(matrix, is_full_range, height)
}

/// Cuts the edges that are not shown, and reduces values to 8 bits.
fn picture_of(source: &rusty_h265::Picture, colours: Colours) -> Picture {
    let (left, top, width, height) = source.crop;
    let cut = |plane: &Plane, depth: u8, [left, top, width, height]: [usize; 4]| {
        let mut values = Vec::with_capacity(width * height);
        for row in top..top + height {
            let row = &plane.row(row)[left..left + width];
            values.extend(row.iter().map(|value| (value >> (depth - 8)) as u8));
        }
        values
    };
    let half = [left / 2, top / 2, width.div_ceil(2), height.div_ceil(2)];
    let [y, u, v] = &source.planes;
    // Video in shades of grey has no colours.
    let chroma = |plane| match source.chroma_format_idc {
        0 => vec![128; half[2] * half[3]],
        _ => cut(plane, source.bit_depth_chroma, half),
    };
    let y = cut(y, source.bit_depth_luma, [left, top, width, height]);
    Picture { width, height, y, u: chroma(u), v: chroma(v), colours }
}
