//! The sockets of a track whose packets come with UDP.

use std::io;
use std::net::{IpAddr, SocketAddr};

use socket2::SockRef;
use tokio::net::UdpSocket;
use tokio::time::Instant;

use crate::description::{parameter, range};
use crate::rtcp::{self, Statistics};
use crate::rtp::Header;

const PAIR_ATTEMPTS: usize = 32;
/// A camera sends the packets of a key frame at once. Linux grants at most `net.core.rmem_max`.
const RECEIVE_BUFFER_BYTES: usize = 4 << 20;
/// A report of a sender begins with all that is read of it.
const REPORT_BYTES: usize = 64;
/// A packet without content. It opens the way through firewalls.
const EMPTY_RTP: [u8; 12] = [0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];

pub(super) struct Datagrams {
    rtp: UdpSocket,
    rtcp: UdpSocket,
    /// The even port of `rtp`. The next one is that of `rtcp`.
    pub(super) port: u16,
    /// The address of the RTSP connection, and the source that the camera has named. Behind a router, only the first is right.
    named: [IpAddr; 2],
    /// The port for reports, if the camera has named one.
    report_port: Option<u16>,
    /// Of the last accepted packet.
    sender: Option<SocketAddr>,
    statistics: Statistics,
    opened: Instant,
    buffer: Vec<u8>,
}

impl Datagrams {
    pub(super) async fn bind(
        own: IpAddr,
        camera: IpAddr,
        clock_rate: u32,
    ) -> io::Result<Datagrams> {
        for _ in 0..PAIR_ATTEMPTS {
            let first = UdpSocket::bind((own, 0)).await?;
            let port = first.local_addr()?.port();
            let Ok(second) = UdpSocket::bind((own, port ^ 1)).await else { continue };
            let (rtp, rtcp) = if port % 2 == 0 { (first, second) } else { (second, first) };
            // Other systems than Linux refuse a size above their limit, and keep their default.
            let _ = SockRef::from(&rtp).set_recv_buffer_size(RECEIVE_BUFFER_BYTES);
            return Ok(Datagrams {
                rtp,
                rtcp,
                port: port & !1,
                named: [camera; 2],
                report_port: None,
                sender: None,
                statistics: Statistics::new(rand::random(), clock_rate),
                opened: Instant::now(),
                buffer: vec![0; u16::MAX.into()],
            });
        }
        Err(io::ErrorKind::AddrInUse.into())
    }

    /// `granted` is the header `Transport` of the response to SETUP.
    pub(super) async fn start(&mut self, granted: &str) {
        let source = parameter(granted, "source").and_then(|it| it.parse::<IpAddr>().ok());
        self.named[1] = source.filter(|source| !source.is_unspecified()).unwrap_or(self.named[0]);
        let (Some(port @ 1..), report_port) = range::<u16>(granted, "server_port") else { return };
        let report_port = *self.report_port.insert(report_port.unwrap_or(port.wrapping_add(1)));
        let report = self.statistics.report(self.opened.elapsed());
        for address in self.named.chunk_by(PartialEq::eq).map(|same| same[0]) {
            // The media can arrive without them.
            let _ = self.rtp.send_to(&EMPTY_RTP, (address, port)).await;
            let _ = self.rtcp.send_to(&report, (address, report_port)).await;
        }
    }

    /// Some cameras stop without reports. A report that cannot be sent is like one that is lost.
    pub(super) fn send_report(&mut self) {
        let address = self.sender.map(|it| it.ip()).filter(|it| self.named.contains(it));
        let port = self.report_port.or(self.sender.and_then(|it| it.port().checked_add(1)));
        let Some(port) = port else { return };
        let report = self.statistics.report(self.opened.elapsed());
        let _ = self.rtcp.try_send_to(&report, (address.unwrap_or(self.named[0]), port).into());
    }

    /// # Cancel safety
    /// Dropping the future loses no packet.
    pub(super) async fn next(&mut self) -> io::Result<Vec<u8>> {
        loop {
            let mut report = [0; REPORT_BYTES];
            let (bytes, sender) = tokio::select! {
                received = self.rtp.recv_from(&mut self.buffer) => {
                    received.map(|(length, sender)| (&self.buffer[..length], Some(sender)))?
                }
                received = self.rtcp.recv(&mut report) => (&report[..received?], None),
            };
            if rtcp::is_rtcp(bytes) {
                self.statistics.read_report(bytes, self.opened.elapsed());
            } else if let Some(sender) = sender.filter(|sender| self.is_camera(sender.ip()))
                && let Some((header, _)) = Header::parse(bytes)
            {
                self.sender = Some(sender);
                self.statistics.count(&header, self.opened.elapsed());
                return Ok(bytes.to_vec());
            }
        }
    }

    /// A camera with several addresses can send from one that it has not named. So the first sender counts, until a named one
    /// sends.
    fn is_camera(&self, address: IpAddr) -> bool {
        self.named.contains(&address) || self.sender.is_none_or(|sender| sender.ip() == address)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn another_address_counts_only_until_the_named_one_sends() {
        let camera = IpAddr::from([127, 0, 0, 1]);
        let mut sockets = Datagrams::bind(camera, camera, 90_000).await.unwrap();
        for (number, last_byte) in (0..).zip([2, 3, 2, 1, 2, 1]) {
            let sender = std::net::UdpSocket::bind((IpAddr::from([127, 0, 0, last_byte]), 0));
            let packet = [&EMPTY_RTP[..], &[number]].concat();
            sender.unwrap().send_to(&packet, (camera, sockets.port)).unwrap();
        }
        for want in [0, 2, 3, 5] {
            assert_eq!(sockets.next().await.unwrap().last(), Some(&want));
        }
    }
}
