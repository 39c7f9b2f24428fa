//! Joins packets to the pictures of H.264 (RFC 6184) and H.265 (RFC 7798).
//!
//! A picture is complete when the next one begins, because cameras also mark packets that end none.

use std::collections::VecDeque;

use media::{Standard, UnitKind};

use crate::description::OfferedTrack;
use crate::error::CameraError;
use crate::limits::PICTURE_BYTES_MAX;
use crate::rtp::Packet;

/// What a unit needs besides its bytes.
const UNIT_OVERHEAD_BYTES: usize = 64;

/// The NAL units of a picture.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct AccessUnit {
    pub(crate) ticks: i64,
    pub(crate) arrived_ms: i64,
    pub(crate) units: Vec<Vec<u8>>,
}

pub(crate) struct VideoPackets {
    standard: Standard,
    /// True if each unit has a decoding order number (RFC 7798, 4.4). Cameras that send these keep the order anyway.
    has_order_numbers: bool,
    /// The start of a unit that has several packets, with the ticks and the arrival of the first one.
    partial: Option<(Vec<u8>, (i64, i64))>,
    /// The units that came after the last slice.
    pending: Vec<Vec<u8>>,
    current: Option<AccessUnit>,
    /// The memory of the three fields above.
    bytes: usize,
    /// True if the last packet with a slice was marked.
    is_marked: bool,
    /// After a loss, slices are left out until a picture begins.
    needs_start: bool,
    complete: VecDeque<AccessUnit>,
    /// True once something was left out.
    pub(crate) has_damage: bool,
}

impl VideoPackets {
    pub(crate) fn new(standard: Standard, offered: &OfferedTrack) -> VideoPackets {
        let order_distance = offered.parameter("sprop-max-don-diff").and_then(|it| it.parse().ok());
        VideoPackets {
            standard,
            has_order_numbers: standard == Standard::H265 && Some(0_u16) < order_distance,
            partial: None,
            pending: Vec::new(),
            current: None,
            bytes: 0,
            is_marked: false,
            needs_start: true,
            complete: VecDeque::new(),
            has_damage: false,
        }
    }

    pub(crate) fn push(&mut self, packet: &Packet<'_>) -> Result<(), CameraError> {
        if packet.follows_loss {
            self.lose();
        }
        self.bytes += packet.payload.len();
        if self.read(packet).is_none() {
            self.lose();
        }
        self.is_marked |= packet.is_marked && self.partial.is_none() && self.pending.is_empty();
        if PICTURE_BYTES_MAX < self.bytes { Err(CameraError::PictureTooLarge) } else { Ok(()) }
    }

    pub(crate) fn pull(&mut self) -> Option<AccessUnit> {
        self.complete.pop_front()
    }

    /// Completes the current picture if its end has come, and leaves it out otherwise.
    pub(crate) fn finish(&mut self) {
        self.complete.extend(self.current.take().filter(|_| self.is_marked));
    }

    /// Records that packets are missing or damaged.
    pub(crate) fn lose(&mut self) {
        self.finish();
        (self.partial, self.needs_start, self.has_damage) = (None, true, true);
    }

    /// `None` if the payload is damaged.
    fn read(&mut self, packet: &Packet<'_>) -> Option<()> {
        let (payload, time) = (packet.payload, (packet.ticks, packet.arrived_ms));
        let Some(kind) = self.standard.unit_type(payload) else { return Some(()) };
        let (head, mut rest) = payload.split_at(self.standard.header_bytes());
        match (self.standard, kind) {
            (Standard::H264, 28) | (Standard::H265, 49) => return self.read_part(head, rest, time),
            (Standard::H264, 25..=27 | 29) | (Standard::H265, 50) => return None,
            (Standard::H264, 24) | (Standard::H265, 48) => {
                self.end_partial();
                rest = self.after_order_number(rest, 2)?;
                while let Some((length, after)) = rest.split_first_chunk() {
                    let (unit, after) =
                        after.split_at_checked(u16::from_be_bytes(*length).into())?;
                    self.add_units(unit, time);
                    rest = self.after_order_number(after, 1).unwrap_or_default();
                }
            }
            _ => {
                self.end_partial();
                self.add_units(&[head, self.after_order_number(rest, 2)?].concat(), time);
            }
        }
        Some(())
    }

    fn after_order_number<'a>(&self, bytes: &'a [u8], length: usize) -> Option<&'a [u8]> {
        bytes.get(if self.has_order_numbers { length } else { 0 }..)
    }

    /// Reads a fragmentation unit.
    fn read_part(&mut self, head: &[u8], rest: &[u8], time: (i64, i64)) -> Option<()> {
        let (flags, mut part) = rest.split_first()?;
        let (is_first, is_last) = (flags & 0x80 != 0, flags & 0x40 != 0);
        if is_first {
            // Some cameras do not flag the last part.
            self.end_partial();
            let header = match self.standard {
                Standard::H264 => vec![head[0] & 0xE0 | flags & 0x1F],
                Standard::H265 => vec![head[0] & 0x81 | (flags & 0x3F) << 1, head[1]],
            };
            part = self.after_order_number(part, 2)?;
            self.partial = Some((header, time));
        }
        match &mut self.partial {
            Some((unit, _)) => unit.extend_from_slice(part),
            None => return self.needs_start.then_some(()),
        }
        if is_last {
            self.end_partial();
        }
        Some(())
    }

    fn end_partial(&mut self) {
        if let Some((unit, time)) = self.partial.take() {
            self.add_units(&unit, time);
        }
    }

    fn add_units(&mut self, bytes: &[u8], (ticks, arrived_ms): (i64, i64)) {
        for unit in split_at_start_codes(bytes) {
            self.bytes += UNIT_OVERHEAD_BYTES;
            if self.standard.kind(unit) == UnitKind::Slice {
                self.add_slice(unit, ticks, arrived_ms);
                continue;
            }
            // The end of a sequence or of the stream, filler data, and SEI after a picture.
            let is_suffix = matches!(
                (self.standard, self.standard.unit_type(unit)),
                (Standard::H264, Some(10..=12)) | (Standard::H265, Some(36..=38 | 40))
            );
            match (is_suffix, &mut self.current) {
                (true, Some(current)) => current.units.push(unit.to_vec()),
                (true, None) => {}
                (false, _) => self.pending.push(unit.to_vec()),
            }
        }
    }

    fn add_slice(&mut self, slice: &[u8], ticks: i64, arrived_ms: i64) {
        let is_first = self.standard.begins_picture(slice);
        if self.needs_start && !is_first {
            return;
        }
        // The two fields of an interlaced picture have the same time, and no mark between them.
        let is_next = |it: &mut AccessUnit| is_first && (it.ticks != ticks || self.is_marked);
        self.complete.extend(self.current.take_if(is_next));
        let current = self.current.get_or_insert_with(|| {
            self.bytes = slice.len();
            AccessUnit { ticks, arrived_ms, units: Vec::new() }
        });
        current.units.append(&mut self.pending);
        current.units.push(slice.to_vec());
        (self.needs_start, self.is_marked) = (false, false);
    }
}

/// Some cameras send several units with start codes, where there should be one without.
pub(crate) fn split_at_start_codes(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    let ends = memchr::memmem::find_iter(bytes, &[0, 0, 1]).chain([bytes.len()]);
    let mut start = 0;
    ends.filter_map(move |end| {
        let unit = &bytes[std::mem::replace(&mut start, end + 3)..end];
        // No unit ends with 0.
        Some(&unit[..=unit.iter().rposition(|byte| *byte != 0)?])
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::description::Description;

    /// A packet is its ticks and its payload, `m` if it is marked, and `!` after a loss. Returns pictures in the same form.
    fn pictures(standard: Standard, parameters: &str, packets: &str) -> String {
        let offer = Description::parse(&format!("m=video 0 RTP/AVP 96\na=fmtp:96 {parameters}"));
        let mut video = VideoPackets::new(standard, &offer.tracks[0]);
        for packet in packets.split(' ') {
            let (ticks, hex) = packet.trim_matches(['!', 'm']).split_once(':').unwrap();
            let payload = crate::bits::from_hex(hex).unwrap();
            let (is_marked, follows_loss) = (packet.ends_with('m'), packet.starts_with('!'));
            let ticks = ticks.parse().unwrap();
            let packet =
                Packet { ticks, arrived_ms: 0, is_marked, follows_loss, payload: &payload };
            video.push(&packet).unwrap();
        }
        video.finish();
        let hex = |unit: &Vec<u8>| unit.iter().map(|it| format!("{it:02x}")).collect::<String>();
        let text = |it: AccessUnit| {
            format!("{}:{}", it.ticks, it.units.iter().map(hex).collect::<Vec<_>>().join("+"))
        };
        std::iter::from_fn(|| video.pull()).map(text).collect::<Vec<_>>().join(" ")
    }

    #[track_caller]
    fn check(packets: &str, want: &str) {
        assert_eq!(pictures(Standard::H264, "", packets), want);
    }

    #[test]
    fn units_are_aggregated_and_fragmented() {
        check(
            "0:780002670100026802 0:7c8588 0:7c0511 0:7c4522m 9:4199m",
            "0:6701+6802+65881122 9:4199",
        );
        let packets = "0:60010003400107 0:62019380 0:62015311m";
        assert_eq!(pictures(Standard::H265, "sprop-max-don-diff=0", packets), "0:400107+26018011");
    }

    #[test]
    fn decoding_order_numbers_are_removed() {
        let packets = "0:6001aaaa0003400107bb0003420108 0:620193aaaa80 0:62015311m 9:0201aaaa80m";
        let want = "0:400107+420108+26018011 9:020180";
        assert_eq!(pictures(Standard::H265, "sprop-max-don-diff=2", packets), want);
    }

    #[test]
    fn wrong_marks_times_and_start_codes_do_not_divide_a_picture() {
        check("0:4199m 0:6701m 5:6802m 9:6588m 9:6511m", "0:4199 9:6701+6802+6588+6511");
        check("0:6588 9:4199 18:4199m", "0:6588 9:4199 18:4199");
        check("0:000000016701000001680200000001658800m", "0:6701+6802+6588");
        check("0:7c8588 0:7c0511m 9:4199m", "0:658811 9:4199");
    }

    #[test]
    fn a_picture_with_lost_packets_is_left_out() {
        check("0:7c4511m 9:4199m 18:7c8188 !18:7c4111m 27:4199m", "9:4199 27:4199");
        check("0:4199 !0:4111m 9:4199m !18:4111m 27:4199", "9:4199");
    }
}
