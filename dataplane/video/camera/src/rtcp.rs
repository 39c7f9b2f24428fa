//! The reports that a receiver sends about one track (RTCP, RFC 3550, 6.4 and appendix A).
//!
//! All times are since the same, arbitrary start.

use std::time::Duration;

use crate::rtp::Header;

/// Cameras expect a report about every five seconds.
pub(crate) const REPORT_INTERVAL: Duration = Duration::from_secs(4);
const SENDER_REPORT: u8 = 200;
const RECEIVER_REPORT: u8 = 201;
const SOURCE_DESCRIPTION: u8 = 202;
/// The item CNAME with four letters, and the end of the items.
const NAME: [u8; 8] = *b"\x01\x04leat\0\0";
/// A larger step of the sequence number begins a new count.
const STEP_MAX: u16 = 3_000;

/// Tells RTCP from RTP, because some cameras send both to one port or channel (RFC 5761, 4).
pub(crate) fn is_rtcp(packet: &[u8]) -> bool {
    matches!(packet, [0x80..0xC0, SENDER_REPORT..=207, ..])
}

pub(crate) struct Statistics {
    own_source: u32,
    clock_rate: u32,
    count: Option<Count>,
}

/// The packets of one source.
#[derive(Default)]
struct Count {
    source: u32,
    /// Sequence numbers that do not wrap around.
    first: i64,
    highest: i64,
    received: i64,
    /// At the time of the last report.
    expected_before: i64,
    received_before: i64,
    /// The arrival of the last packet minus its timestamp, and the mean change of that. Both are in ticks.
    transit: u32,
    jitter: f64,
    /// The middle of the NTP timestamp in the last report of the sender, and its arrival.
    sender_report: Option<(u32, Duration)>,
}

impl Statistics {
    pub(crate) fn new(own_source: u32, clock_rate: u32) -> Statistics {
        Statistics { own_source, clock_rate, count: None }
    }

    pub(crate) fn count(&mut self, header: &Header, now: Duration) {
        let arrival = now.as_micros() * u128::from(self.clock_rate) / 1_000_000;
        let transit = (arrival as u32).wrapping_sub(header.timestamp);
        let step = |count: &Count| header.number.wrapping_sub(count.highest as u16).cast_signed();
        self.count.take_if(|it| it.source != header.source || STEP_MAX < step(it).unsigned_abs());
        let count = self.count.get_or_insert_with(|| {
            let (source, first) = (header.source, header.number.into());
            Count { source, first, highest: first, transit, ..Count::default() }
        });
        count.highest += i64::from(step(count).max(0));
        count.received += 1;
        let change = transit.wrapping_sub(count.transit).cast_signed().unsigned_abs();
        count.jitter += (f64::from(change) - count.jitter) / 16.0;
        count.transit = transit;
    }

    /// Reads a packet of RTCP.
    pub(crate) fn read_report(&mut self, packet: &[u8], now: Duration) {
        let word = |at: usize| Some(u32::from_be_bytes(*packet.get(at..)?.first_chunk()?));
        let count = self.count.as_mut().filter(|count| word(4) == Some(count.source));
        if let Some(count) = count.filter(|_| packet[1] == SENDER_REPORT) {
            count.sender_report = word(10).map(|time| (time, now));
        }
    }

    /// A receiver report and a source description, which every compound packet must have.
    pub(crate) fn report(&mut self, now: Duration) -> Vec<u8> {
        let block = self.count.as_mut().map(|count| count.block(now));
        let words = block.iter().flatten().flat_map(|word| word.to_be_bytes());
        let report = self.packet(RECEIVER_REPORT, block.is_some().into(), words.collect());
        [report, self.packet(SOURCE_DESCRIPTION, 1, NAME.to_vec())].concat()
    }

    fn packet(&self, kind: u8, items: u8, content: Vec<u8>) -> Vec<u8> {
        let words = 1 + content.len() as u8 / 4;
        [vec![0x80 | items, kind, 0, words], self.own_source.to_be_bytes().to_vec(), content]
            .concat()
    }
}

impl Count {
    fn block(&mut self, now: Duration) -> [u32; 6] {
        let expected = self.highest - self.first + 1;
        let lost = (expected - self.received).clamp(-0x80_0000, 0x7F_FFFF) as u32 & 0xFF_FFFF;
        let expected_since = expected - std::mem::replace(&mut self.expected_before, expected);
        let received_since = self.received - self.received_before;
        self.received_before = self.received;
        let fraction = ((expected_since - received_since) << 8) / expected_since.max(1);
        let losses = (fraction.clamp(0, 255) as u32) << 24 | lost;
        let (time, arrival) = self.sender_report.unwrap_or((0, now));
        let delay = (now.saturating_sub(arrival).as_secs_f64() * 65_536.0) as u32;
        [self.source, losses, self.highest as u32, self.jitter as u32, time, delay]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(report: &[u8]) -> String {
        let words = report.as_chunks().0.iter().map(|it| format!("{:x}", u32::from_be_bytes(*it)));
        words.collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn a_report_has_the_losses_and_the_time_of_the_last_report_of_the_sender() {
        const DESCRIPTION: &str = "81ca0003 a 1046c65 61740000";
        let (mut statistics, at) = (Statistics::new(0xA, 1_000), Duration::from_millis);
        assert_eq!(words(&statistics.report(at(0))), format!("80c90001 a {DESCRIPTION}"));

        // The number 0 is lost, and the last packet is 160 ms late.
        for (number, timestamp, now) in [(65_535, 0, 0), (2, 30, 30), (1, 20, 180)] {
            let header =
                Header { payload_type: 96, is_marked: false, number, timestamp, source: 7 };
            statistics.count(&header, at(now));
        }
        let sender_report = [0x80, 200, 0, 6, 0, 0, 0, 7, 1, 2, 3, 4, 5, 6, 7, 8];
        assert!(is_rtcp(&sender_report));
        statistics.read_report(&sender_report, at(500));
        let want = format!("81c90007 a 7 40000001 10002 a 3040506 8000 {DESCRIPTION}");
        assert_eq!(words(&statistics.report(at(1_000))), want);
        assert!(words(&statistics.report(at(1_000))).starts_with("81c90007 a 7 1 10002"));
    }
}
