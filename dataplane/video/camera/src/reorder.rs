//! Restores the order of packets that come with UDP, and drops duplicates (RFC 3550, 5.1 and appendix A.1).

use std::collections::BTreeMap;

use crate::rtp::Header;

/// The longest wait for a missing packet. It delays nothing while no packet is missing.
const WAIT_MS: u64 = 500;
/// With more waiting packets, the wait ends early.
const BYTES_MAX: usize = 8 << 20;
/// What a packet needs besides its bytes.
const OVERHEAD_BYTES: usize = 128;
/// A second of video.
const NEAR_TICKS: u32 = 90_000;

#[derive(Debug)]
pub(crate) struct Datagram {
    pub(crate) bytes: Vec<u8>,
    pub(crate) arrived_ms: i64,
    header: Header,
}

impl Datagram {
    fn size(&self) -> usize {
        self.bytes.len() + OVERHEAD_BYTES
    }
}

#[derive(Default)]
pub(crate) struct ReorderBuffer {
    sequence: Option<Sequence>,
    /// The packets that are not part of the sequence, since its last one: late ones, duplicates, or those of another source.
    /// If only such packets come, the camera has begun a new sequence with them.
    strays: Vec<Datagram>,
    stray_bytes: usize,
}

struct Sequence {
    /// The number of the next packet. It does not wrap around.
    next: u64,
    /// The header and the arrival of the packet before `next`.
    last: (Header, i64),
    waiting: BTreeMap<u64, Datagram>,
    bytes: usize,
}

impl ReorderBuffer {
    /// A packet without a valid header is dropped.
    pub(crate) fn push(&mut self, bytes: Vec<u8>, arrived_ms: i64) {
        let Some((header, _)) = Header::parse(&bytes) else { return };
        let datagram = Datagram { bytes, arrived_ms, header };
        match self.sequence.as_mut().filter(|sequence| sequence.has_place_for(&header)) {
            Some(sequence) => {
                sequence.insert(datagram);
                (self.strays, self.stray_bytes) = (Vec::new(), 0);
            }
            None => {
                self.stray_bytes += datagram.size();
                self.strays.push(datagram);
            }
        }
    }

    /// True while the first packets wait, because an earlier one could still come.
    pub(crate) fn is_starting(&self) -> bool {
        self.sequence.is_none() && !self.strays.is_empty()
    }

    /// The next packet, unless one before it can still come.
    pub(crate) fn pop(&mut self, now_ms: i64) -> Option<Datagram> {
        if self.sequence.as_ref().is_none_or(|it| it.waiting.is_empty()) {
            self.begin_sequence(now_ms)?;
        }
        self.sequence.as_mut()?.pop(now_ms)
    }

    /// Makes a sequence of the strays. `None` if it is too early for that.
    fn begin_sequence(&mut self, now_ms: i64) -> Option<()> {
        let (first, last) = (self.strays.first()?, self.strays.last()?);
        // A pause after two late packets must not end a sequence.
        let until_ms = if self.sequence.is_some() { last.arrived_ms } else { now_ms };
        if until_ms.abs_diff(first.arrived_ms) < WAIT_MS && self.stray_bytes <= BYTES_MAX {
            return None;
        }
        let (last, first_ms) = (last.header, first.arrived_ms);
        self.strays.retain(|stray| stray.header.source == last.source);
        let numbers = self.strays.iter().map(|stray| stray.header.number);
        let next = numbers.min_by_key(|it| it.wrapping_sub(last.number).cast_signed())?.into();
        let sequence =
            Sequence { next, last: (last, first_ms), waiting: BTreeMap::new(), bytes: 0 };
        let sequence = self.sequence.insert(sequence);
        self.strays.drain(..).for_each(|stray| sequence.insert(stray));
        self.stray_bytes = 0;
        Some(())
    }
}

impl Sequence {
    fn distance(&self, header: &Header) -> u16 {
        header.number.wrapping_sub(self.next as u16)
    }

    fn has_place_for(&self, header: &Header) -> bool {
        let (last, distance) = (&self.last.0, self.distance(header).cast_signed());
        let ticks = header.timestamp.wrapping_sub(last.timestamp).cast_signed().unsigned_abs();
        // Some cameras change their source and count on.
        if header.source == last.source {
            0 <= distance
        } else {
            distance == 0 && ticks <= NEAR_TICKS
        }
    }

    fn insert(&mut self, datagram: Datagram) {
        self.bytes += datagram.size();
        let number = self.next + u64::from(self.distance(&datagram.header));
        self.bytes -= self.waiting.insert(number, datagram).map_or(0, |twin| twin.size());
    }

    fn pop(&mut self, now_ms: i64) -> Option<Datagram> {
        loop {
            let first = self.waiting.first_entry()?;
            let (arrived_ms, last_ms) = (first.get().arrived_ms, self.last.1);
            let is_due = WAIT_MS <= now_ms.abs_diff(arrived_ms.max(last_ms));
            if *first.key() != self.next && !is_due && self.bytes <= BYTES_MAX {
                return None;
            }
            let (number, datagram) = first.remove_entry();
            self.bytes -= datagram.size();
            // A packet that came long before those with lower numbers has a wrong number.
            if last_ms.saturating_sub(arrived_ms) <= 2 * WAIT_MS.cast_signed() {
                (self.next, self.last) = (number + 1, (datagram.header, arrived_ms));
                return Some(datagram);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A packet is its number, with `b` for another source and `c` for another source and time. One arrives each 200 ms.
    #[track_caller]
    fn check(arriving: &str, want: &str) {
        let (mut buffer, mut got) = (ReorderBuffer::default(), Vec::new());
        for (now_ms, name) in (0..).step_by(200).zip(arriving.split(' ')) {
            let number: u16 = name.trim_end_matches(['b', 'c']).parse().unwrap();
            let (time, source) = (name.ends_with('c').into(), name.ends_with(['b', 'c']).into());
            let rest = [time, 0, 0, 0, 0, 0, 0, source];
            buffer.push(
                [&[0x80, 96], &number.to_be_bytes()[..], &rest, name.as_bytes()].concat(),
                now_ms,
            );
            got.extend(std::iter::from_fn(|| buffer.pop(now_ms)));
        }
        let names = got.iter().map(|it| String::from_utf8_lossy(&it.bytes[12..]));
        assert_eq!(names.collect::<Vec<_>>().join(" "), want);
    }

    #[test]
    fn packets_are_put_in_order_also_at_the_start_and_where_numbers_wrap_around() {
        check("65534 65533 0 65535 3 2 1 4", "65533 65534 65535 0 1 2 3 4");
    }

    #[test]
    fn duplicates_and_late_packets_are_dropped() {
        check("1 1 2 3 5 5 4 4 2 3 6", "1 2 3 4 5 6");
        check("1 2 3 4 6 7 8 9 5 10", "1 2 3 4 6 7 8 9 10");
    }

    #[test]
    fn a_missing_packet_is_awaited_for_half_a_second() {
        check("1 2 3 4 6 8 9", "1 2 3 4");
        check("1 2 3 4 6 8 9 10 11", "1 2 3 4 6 8 9 10 11");
    }

    #[test]
    fn a_packet_with_a_wrong_number_costs_no_other_one() {
        check("1 2 3 4 12 5 6 7 8 9 10 11 12 13", "1 2 3 4 5 6 7 8 9 10 11 12 13");
        check("1 2 3 4 20000 5 6 50000 7 8 9", "1 2 3 4 5 6 7 8 9");
    }

    #[test]
    fn a_new_sequence_loses_no_packet() {
        check("51 52 53 54 1 0 2 3 4", "51 52 53 54 0 1 2 3 4");
        check("1 2 3 4 2c 3c 4c 5c 6c", "1 2 3 4 2c 3c 4c 5c 6c");
        check("1 2 3 4 5b", "1 2 3 4 5b");
    }

    #[test]
    fn a_second_source_is_dropped_while_the_first_one_sends() {
        check("1 2 3 4 5c 5 6c 7c 6 8c 7", "1 2 3 4 5 6 7");
    }

    #[test]
    fn the_waiting_packets_have_a_limit() {
        let mut buffer = ReorderBuffer::default();
        let mut waiting = 0;
        for number in (0..2_000_u16).step_by(2) {
            buffer.push([&[0x80, 96], &number.to_be_bytes()[..], &[0; 60_000]].concat(), 0);
            waiting += 1;
            waiting -= std::iter::from_fn(|| buffer.pop(0)).count();
            assert!(waiting * 60_000 <= BYTES_MAX, "{waiting}");
        }
    }
}
