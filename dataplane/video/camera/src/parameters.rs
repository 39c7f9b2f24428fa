//! The parameter sets of a camera's video, and its key frames.
//!
//! Cameras change their sets at any picture, such as to regulate the bit rate. So the sets stay in the frames, and each key frame
//! has all of them: a decoder has the right ones wherever it starts. The header changes only with the size or the profile of the
//! pictures, because a clip can have only one.

use std::collections::BTreeMap;

use media::{Codec, Sequence, Standard, Track, UnitKind};

use crate::description::OfferedTrack;
use crate::video::split_at_start_codes;

const TRACK_NUMBER: u64 = 1;
/// With this limit, all sets fit into the header of a fragment.
const SETS_BYTES_MAX: usize = 32 << 10;

pub(crate) struct Parameters {
    standard: Standard,
    /// By their kinds and ids.
    sets: BTreeMap<(UnitKind, u32), Vec<u8>>,
    track: Option<Track>,
    has_marked_key_frames: bool,
}

/// A picture as it is stored.
pub(crate) struct Frame<'a> {
    pub(crate) track: &'a Track,
    pub(crate) is_key: bool,
    pub(crate) data: Vec<u8>,
}

impl Parameters {
    pub(crate) fn new(standard: Standard, offered: &OfferedTrack) -> Parameters {
        let mut parameters = Parameters {
            standard,
            sets: BTreeMap::new(),
            track: None,
            has_marked_key_frames: false,
        };
        let names = ["sprop-parameter-sets", "sprop-vps", "sprop-sps", "sprop-pps"];
        let texts = names.iter().filter_map(|name| offered.parameter(name));
        for text in texts.flat_map(|list| list.split(',')) {
            let bytes = base64_simd::forgiving_decode_to_vec(text.as_bytes()).unwrap_or_default();
            split_at_start_codes(&bytes).for_each(|unit| parameters.remember(unit));
        }
        parameters
    }

    fn remember(&mut self, unit: &[u8]) {
        let kind = self.standard.kind(unit);
        let id = match kind {
            UnitKind::SequenceParameters => Sequence::parse(self.standard, unit).map(|it| it.id),
            _ => self.standard.parameter_set_id(unit),
        };
        let fits = |_: &u32| {
            self.sets.values().map(Vec::len).sum::<usize>() + unit.len() <= SETS_BYTES_MAX
        };
        if let Some(id) = id.filter(fits) {
            self.sets.insert((kind, id), unit.to_vec());
        }
    }

    fn update_track(&mut self) {
        let sets: Vec<&[u8]> = self.sets.values().map(Vec::as_slice).collect();
        let Some(new) = Track::of_parameter_sets(TRACK_NUMBER, self.standard, &sets) else {
            return;
        };
        let format = |track: &Track| (track.width, track.height, Codec::of(track));
        if self.track.as_ref().is_none_or(|old| format(old) != format(&new)) {
            self.track = Some(new);
        }
    }

    /// Makes the frame of a picture. `None` before the first key frame whose parameters are known.
    pub(crate) fn frame(&mut self, units: &[Vec<u8>]) -> Option<Frame<'_>> {
        let standard = self.standard;
        let units = || units.iter().map(Vec::as_slice);
        let is_new_sequence = |unit: &[u8]| {
            standard.kind(unit) == UnitKind::SequenceParameters
                && self.sets.values().all(|known| known != unit)
                && Sequence::parse(standard, unit).is_some()
        };
        // Earlier sets can have other ids, and those of the description can be wrong.
        if units().any(is_new_sequence) {
            self.sets.retain(|(kind, _), _| units().all(|unit| standard.kind(unit) != *kind));
        }
        units().for_each(|unit| self.remember(unit));
        let is_key = self.is_key_frame(units);
        if is_key {
            self.update_track();
        }
        let is_delimiter = |unit: &&[u8]| {
            let kind = (standard, standard.unit_type(unit));
            matches!(kind, (Standard::H264, Some(9)) | (Standard::H265, Some(35)))
        };
        // An access unit delimiter would have to come before the sets, and players need none.
        let is_kept = |unit: &&[u8]| {
            !(is_delimiter(unit) || is_key && standard.kind(unit).is_parameter_set())
        };
        let all_sets = self.sets.values().filter(|_| is_key);
        let mut data = Vec::new();
        for unit in all_sets.map(Vec::as_slice).chain(units().filter(is_kept)) {
            data.extend((unit.len() as u32).to_be_bytes());
            data.extend_from_slice(unit);
        }
        Some(Frame { track: self.track.as_ref()?, is_key, data })
    }

    /// With open groups or gradual refresh, an encoder sends an IDR picture only when it is switched on. Most of them mark
    /// later key frames as recovery points. The others send intra pictures, often with their parameters.
    fn is_key_frame<'a, U: Iterator<Item = &'a [u8]>>(&mut self, units: impl Fn() -> U) -> bool {
        let standard = self.standard;
        let is_marked =
            units().any(|unit| standard.is_random_access(unit) || standard.is_recovery_point(unit));
        self.has_marked_key_frames |= is_marked;
        let has_sequence = units().any(|unit| standard.kind(unit) == UnitKind::SequenceParameters);
        is_marked || ((has_sequence || !self.has_marked_key_frames) && standard.is_intra(units()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bits::from_hex;

    const SEQUENCE: &str = "6742c028da01e0089f961000000300100000030320f1832a";
    const OTHER_SEQUENCE: &str = "6764001facd9405005bb011000000300100000030320f1831960";

    /// Returns for each picture the width of its track, `k` for a key frame, and its units.
    fn frames(pictures: &[&[&str]]) -> Vec<String> {
        let mut parameters = Parameters::new(Standard::H264, &OfferedTrack::default());
        let text = |units: &&[&str]| {
            let units: Vec<_> = units.iter().map(|unit| from_hex(unit).unwrap()).collect();
            let Some(frame) = parameters.frame(&units) else { return String::new() };
            let hex: String = frame.data.iter().map(|byte| format!("{byte:02x}")).collect();
            let key = if frame.is_key { "k" } else { "" };
            let hex = hex.replace(&format!("00000018{SEQUENCE}"), " S");
            let hex = hex.replace(&format!("0000001a{OTHER_SEQUENCE}"), " O");
            format!("{}{key}{}", frame.track.width, hex.replace("00000002", " "))
        };
        pictures.iter().map(text).collect()
    }

    #[test]
    fn each_key_frame_has_all_current_parameter_sets() {
        let pictures: [&[&str]; 5] = [
            &["6588"],
            &["09f0", SEQUENCE, "68c1", "6841", "6588"],
            &["68c2", "4199"],
            &["6588"],
            &[OTHER_SEQUENCE, "68c3", "6588"],
        ];
        let want = [
            "",
            "1920k S 68c1 6841 6588",
            "1920 68c2 4199",
            "1920k S 68c2 6841 6588",
            "1280k O 68c3 6588",
        ];
        assert_eq!(frames(&pictures), want);
    }

    #[test]
    fn key_frames_need_no_idr_picture() {
        let (intra, predicted, recovery) = ("4188", "4199", "060601c480");
        let pictures: [&[&str]; 5] = [
            &[SEQUENCE, "68c1", predicted],
            &[intra],
            &[recovery, predicted],
            &[intra],
            &[SEQUENCE, intra],
        ];
        let is_key: Vec<bool> = frames(&pictures).iter().map(|it| it.contains('k')).collect();
        assert_eq!(is_key, [false, true, true, false, true]);
    }
}
