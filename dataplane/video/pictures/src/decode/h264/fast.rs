//! The faster library for H.264. It gets some valid video wrong without an error, so that video is refused here.
//!
//! One fault does not show in the headers: the deblocking filter also smooths uncompressed blocks (`I_PCM`).

use std::panic::{AssertUnwindSafe, catch_unwind};

use media::{Standard, UnitKind, unescape};
use rusty_h264_decoder::{Decoder, Pps, Sps};

use crate::picture::{Colours, Picture};

const START_CODE: [u8; 3] = [0, 0, 1];

/// The video is damaged, or needs the general library.
pub(super) struct Refused;

#[derive(Default)]
pub(super) struct Fast {
    decoder: Decoder,
    /// True from the first IDR picture on.
    has_started: bool,
}

impl Fast {
    /// Decodes the parameter sets and slices of one frame. No frame may follow an error.
    pub(super) fn decode(
        &mut self,
        units: &[&[u8]],
        colours: Colours,
    ) -> Result<Option<Picture>, Refused> {
        let decode =
            || units.iter().try_fold(None, |last, it| Ok(self.push(it, colours)?.or(last)));
        catch_unwind(AssertUnwindSafe(decode)).unwrap_or(Err(Refused))
    }

    fn push(&mut self, unit: &[u8], colours: Colours) -> Result<Option<Picture>, Refused> {
        let kind = Standard::H264.kind(unit);
        self.has_started |= Standard::H264.is_random_access(unit);
        let is_supported = match kind {
            UnitKind::Slice => self.has_started,
            UnitKind::SequenceParameters => {
                Sps::parse(&unescape(&unit[1..])).is_ok_and(|it| supports_sequence(&it))
            }
            _ => Pps::parse(&unescape(&unit[1..])).is_ok_and(|it| supports_pictures(&it)),
        };
        if !is_supported {
            return Err(Refused);
        }
        match self.decoder.decode(&[&START_CODE, unit].concat()) {
            Ok(Some(frame)) => {
                let (width, height) = (frame.width, frame.height);
                Ok(Some(Picture { width, height, y: frame.y, u: frame.u, v: frame.v, colours }))
            }
            // A slice that completes no picture is one of several.
            Ok(None) if kind != UnitKind::Slice => Ok(None),
            _ => Err(Refused),
        }
    }
}

fn supports_sequence(set: &Sps) -> bool {
    set.frame_mbs_only
        && (set.frame_crop_left, set.frame_crop_top) == (0, 0)
        && set.pic_order_cnt_type != 1
}

fn supports_pictures(set: &Pps) -> bool {
    !set.constrained_intra_pred_flag
        && set.second_chroma_qp_index_offset == set.chroma_qp_index_offset
}
