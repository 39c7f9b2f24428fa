//! The packets of one track (RTP, RFC 3550): their losses and their times.

use crate::description::OfferedTrack;

/// Some cameras send data of their own with this type, between the pictures.
const FOREIGN_TYPE: u8 = 50;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Header {
    pub(crate) payload_type: u8,
    pub(crate) is_marked: bool,
    pub(crate) number: u16,
    pub(crate) timestamp: u32,
    pub(crate) source: u32,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Packet<'a> {
    /// In the clock of the track, from its start on.
    pub(crate) ticks: i64,
    pub(crate) arrived_ms: i64,
    /// True for the last packet of a frame.
    pub(crate) is_marked: bool,
    pub(crate) follows_loss: bool,
    pub(crate) payload: &'a [u8],
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum PacketError {
    Damaged,
    /// A source came back after another one.
    SeveralSources,
}

pub(crate) struct Sequencer {
    payload_type: u8,
    has_seen_type: bool,
    clock_rate: u32,
    /// The timestamp at which `ticks` is 0. That of the first packet if it is not known.
    start: Option<u32>,
    last: Option<Last>,
    replaced_source: Option<u32>,
}

#[derive(Clone, Copy)]
struct Last {
    source: u32,
    number: u16,
    timestamp: u32,
    ticks: i64,
    arrived_ms: i64,
}

impl Sequencer {
    pub(crate) fn new(track: &OfferedTrack, start: Option<u32>) -> Sequencer {
        Sequencer {
            payload_type: track.payload_type,
            has_seen_type: false,
            clock_rate: track.clock_rate,
            start,
            last: None,
            replaced_source: None,
        }
    }

    pub(crate) fn to_ms(&self, ticks: i64) -> f64 {
        ticks as f64 * 1000.0 / f64::from(self.clock_rate)
    }

    /// Reads the next packet. `None` means that it is not part of the track. The source that the camera has announced does
    /// not matter, because many send with another one.
    pub(crate) fn read<'a>(
        &mut self,
        bytes: &'a [u8],
        arrived_ms: i64,
    ) -> Result<Option<Packet<'a>>, PacketError> {
        let (header, payload) = Header::parse(bytes).ok_or(PacketError::Damaged)?;
        let Header { payload_type, is_marked, number, timestamp, source } = header;
        let is_own_type = payload_type == self.payload_type;
        self.has_seen_type |= is_own_type;
        if !is_own_type && (self.has_seen_type || payload_type == FOREIGN_TYPE) {
            if let Some(last) = self.last.as_mut().filter(|it| it.number.wrapping_add(1) == number)
            {
                last.number = number;
            }
            return Ok(None);
        }
        let since = |earlier: u32| i64::from(timestamp.wrapping_sub(earlier).cast_signed());
        let step = self.last.map_or(1, |last| number.wrapping_sub(last.number).cast_signed());
        let (ticks, follows_loss) = match self.last {
            None => (self.start.map_or(0, since), false),
            Some(last)
                if last.source != source && !(step == 1 && self.is_near(since(last.timestamp))) =>
            {
                if self.replaced_source.replace(last.source) == Some(source) {
                    return Err(PacketError::SeveralSources);
                }
                // The clock of a new source begins anywhere.
                let passed_ms = arrived_ms.saturating_sub(last.arrived_ms).clamp(1, 60_000);
                (last.ticks.saturating_add(passed_ms * i64::from(self.clock_rate) / 1000), false)
            }
            Some(last) => (last.ticks.saturating_add(since(last.timestamp)), 1 < step),
        };
        self.last = Some(Last { source, number, timestamp, ticks, arrived_ms });
        Ok(Some(Packet { ticks, arrived_ms, is_marked, follows_loss, payload }))
    }

    fn is_near(&self, ticks: i64) -> bool {
        ticks.abs() <= i64::from(self.clock_rate)
    }
}

impl Header {
    /// The header and the payload of a packet.
    pub(crate) fn parse(bytes: &[u8]) -> Option<(Header, &[u8])> {
        let (head, rest) = bytes.split_first_chunk::<12>().filter(|(head, _)| head[0] >> 6 == 2)?;
        let (has_padding, has_extension) = (head[0] & 0x20 != 0, head[0] & 0x10 != 0);
        let mut payload = rest.get(4 * usize::from(head[0] & 0x0F)..)?;
        if has_extension {
            let (&[_, _, high, low], rest) = payload.split_first_chunk()?;
            payload = rest.get(4 * usize::from(u16::from_be_bytes([high, low]))..)?;
        }
        if has_padding {
            payload = &payload[..payload.len().checked_sub(usize::from(*payload.last()?))?];
        }
        let [_, kind, n0, n1, t0, t1, t2, t3, source @ ..] = *head;
        let header = Header {
            payload_type: kind & 0x7F,
            is_marked: kind & 0x80 != 0,
            number: u16::from_be_bytes([n0, n1]),
            timestamp: u32::from_be_bytes([t0, t1, t2, t3]),
            source: u32::from_be_bytes(source),
        };
        Some((header, payload))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::description::Description;

    /// Reads packets, each with its source, number and timestamp, of which one arrives each 10 ms.
    fn read(packets: &[(u32, u16, u32)]) -> String {
        let description = Description::parse("m=video 0 RTP/AVP 96");
        let mut sequencer = Sequencer::new(&description.tracks[0], None);
        let results = (0..).zip(packets).map(|(at, (source, number, timestamp))| {
            let (number, timestamp) = (number.to_be_bytes(), timestamp.to_be_bytes());
            let bytes = [&[0x80, 96], &number[..], &timestamp, &source.to_be_bytes()].concat();
            match sequencer.read(&bytes, 10 * at) {
                Ok(Some(it)) => format!("{}{}", it.ticks, if it.follows_loss { "!" } else { "" }),
                other => format!("{other:?}"),
            }
        });
        results.collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn numbers_and_timestamps_wrap_around() {
        let packets = [(1, 65_535, u32::MAX), (1, 0, 99), (1, 2, 49), (1, 1, 49)];
        assert_eq!(read(&packets), "0 100 50! 50");
    }

    #[test]
    fn a_new_source_goes_on_at_the_time_of_its_arrival() {
        let packets = [(1, 5, 0), (2, 6, 300), (3, 90, 7_000_000), (3, 91, 7_000_100), (2, 7, 600)];
        assert_eq!(read(&packets), "0 300 1200 1300 Err(SeveralSources)");
    }

    #[test]
    fn the_payload_is_between_extensions_and_padding() {
        let packet = [&[0xB1; 16][..], &[0, 0, 0, 1, 9, 9, 9, 9], b"data", &[0, 2]].concat();
        assert_eq!(Header::parse(&packet).unwrap().1, b"data");
        assert!((0..24).all(|cut| Header::parse(&packet[..cut]).is_none()));
    }
}
