//! Describes a video track by its parameter sets, with the records of ISO/IEC 14496-15.

use crate::bits::unescape;
use crate::nal::{Standard, UnitKind};
use crate::sequence::Sequence;
use crate::tracks::{Track, TrackKind};

/// The size of the length before each NAL unit of a frame, minus one.
const LENGTH_BYTES: u8 = 3;

impl Track {
    /// A track whose frames have four bytes of length before each NAL unit. `None` if a kind of parameter set is missing, or
    /// if the first sequence is damaged.
    #[must_use]
    pub fn of_parameter_sets(number: u64, standard: Standard, sets: &[&[u8]]) -> Option<Track> {
        let of_kind = |kind| {
            let found = sets.iter().copied().filter(|unit| standard.kind(unit) == kind);
            Some(found.collect::<Vec<_>>()).filter(|found| !found.is_empty())
        };
        let sequences = of_kind(UnitKind::SequenceParameters)?;
        let pictures = of_kind(UnitKind::PictureParameters)?;
        let sequence = Sequence::parse(standard, sequences[0])?;
        let (codec_id, codec_private) = match standard {
            Standard::H264 => ("V_MPEG4/ISO/AVC", avc_record(&sequences, &pictures)?),
            Standard::H265 => {
                let videos = of_kind(UnitKind::VideoParameters)?;
                ("V_MPEGH/ISO/HEVC", hevc_record(&sequence, [&videos, &sequences, &pictures])?)
            }
        };
        Some(Track {
            number,
            kind: TrackKind::Video,
            codec_id: codec_id.to_owned(),
            codec_private,
            width: sequence.width,
            height: sequence.height,
            ..Track::default()
        })
    }
}

fn avc_record(sequences: &[&[u8]], pictures: &[&[u8]]) -> Option<Vec<u8>> {
    let &[_, profile, constraints, level, ..] = sequences[0] else { return None };
    let count = u8::try_from(sequences.len()).ok().filter(|count| *count < 32)?;
    let mut record = vec![1, profile, constraints, level, 0xFC | LENGTH_BYTES, 0xE0 | count];
    add_units(&mut record, sequences)?;
    record.push(u8::try_from(pictures.len()).ok()?);
    add_units(&mut record, pictures)?;
    Some(record)
}

fn hevc_record(sequence: &Sequence, arrays: [&[&[u8]]; 3]) -> Option<Vec<u8>> {
    const IS_COMPLETE: u8 = 0x80;
    let plain = unescape(arrays[1][0]);
    let (layers, profile_and_level) = plain.get(2..15)?.split_first()?;
    let mut record = [&[1], profile_and_level].concat();
    // Segmentation, parallelism and the frame rate are unknown.
    record.extend([0xF0, 0, 0xFC, 0xFC | sequence.chroma_format]);
    record.extend(sequence.extra_bits.map(|bits| 0xF8 | bits));
    record.extend([0, 0, ((layers >> 1 & 7) + 1) << 3 | (layers & 1) << 2 | LENGTH_BYTES, 3]);
    for units in arrays {
        record.push(IS_COMPLETE | Standard::H265.unit_type(units[0])?);
        record.extend(u16::try_from(units.len()).ok()?.to_be_bytes());
        add_units(&mut record, units)?;
    }
    Some(record)
}

fn add_units(record: &mut Vec<u8>, units: &[&[u8]]) -> Option<()> {
    for unit in units {
        record.extend(u16::try_from(unit.len()).ok()?.to_be_bytes());
        record.extend_from_slice(unit);
    }
    Some(())
}
