//! The decoder of H.264. It has two libraries: where the fast one refuses a frame, the general one takes over.

use media::nal::frame_number;
use media::{Sequence, Standard, UnitKind};

use super::codec::{Accuracy, Codec, CodedFrame, Emit};
use crate::error::DecodeError;
use crate::picture::{Colours, Picture};
use fast::Fast;
use general::{General, colours_of, picture_of};

mod fast;
mod general;
#[cfg(test)]
mod tests;

pub(super) struct H264 {
    fast: Option<Fast>,
    /// The units of each frame that only the fast library has decoded.
    history: Vec<Vec<Vec<u8>>>,
    general: General,
    sequence: Option<Sequence>,
    colours: Colours,
    /// The `frame_num` of the last frame that others can refer to.
    last_reference: Option<u32>,
}

impl Codec for H264 {
    fn push(&mut self, frame: &CodedFrame<'_>, emit: Emit<'_>) -> Result<(), DecodeError> {
        let mut needed = Vec::new();
        for &unit in &frame.units {
            match Standard::H264.kind(unit) {
                UnitKind::Other => continue,
                UnitKind::Slice => {
                    // No other frame refers to one whose units have the priority 0.
                    let is_reference = unit[0] & 0x60 != 0;
                    self.check_order(unit, is_reference)?;
                    if frame.is_leading || !(is_reference || frame.is_selected) {
                        continue;
                    }
                }
                UnitKind::SequenceParameters => {
                    self.colours = colours_of(unit)?;
                    self.sequence = Sequence::parse(Standard::H264, unit);
                }
                _ => {}
            }
            needed.push(unit);
        }
        let picture = self.decode(&needed, frame.is_selected)?;
        if frame.is_selected {
            let picture = picture.ok_or_else(|| DecodeError::damaged("a frame has no picture"))?;
            emit(frame.time_ms, picture);
        }
        Ok(())
    }
}

impl H264 {
    pub(super) fn new(accuracy: Accuracy) -> H264 {
        H264 {
            fast: (accuracy == Accuracy::Approximate).then(Fast::default),
            history: Vec::new(),
            general: General::new(),
            sequence: None,
            colours: Colours::default(),
            last_reference: None,
        }
    }

    fn decode(
        &mut self,
        units: &[&[u8]],
        is_selected: bool,
    ) -> Result<Option<Picture>, DecodeError> {
        if let Some(Ok(picture)) = self.fast.as_mut().map(|it| it.decode(units, self.colours)) {
            self.history.push(units.iter().map(|unit| unit.to_vec()).collect());
            return Ok(picture);
        }
        self.fast = None;
        for earlier in self.history.drain(..) {
            self.general.decode(&earlier)?;
        }
        let frame = self.general.decode(units)?.filter(|_| is_selected);
        frame.map(|frame| picture_of(frame, self.colours)).transpose()
    }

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
