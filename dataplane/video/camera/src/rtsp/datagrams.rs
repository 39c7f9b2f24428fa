//! The sockets of a track whose packets come with UDP.

use std::io;
use std::net::IpAddr;

use tokio::net::UdpSocket;

const PAIR_ATTEMPTS: usize = 32;
/// Packets without content. They open the way through firewalls.
const EMPTY_RTP: [u8; 12] = [0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
const EMPTY_REPORT: [u8; 8] = [0x80, 201, 0, 1, 0, 0, 0, 0];

pub(super) struct Datagrams {
    rtp: UdpSocket,
    /// Nobody reads the reports. But some cameras stop if their port is closed.
    rtcp: UdpSocket,
    /// The even port of `rtp`. The next one is that of `rtcp`.
    pub(super) port: u16,
    source: IpAddr,
    buffer: Vec<u8>,
}

impl Datagrams {
    pub(super) async fn bind(own: IpAddr, camera: IpAddr) -> io::Result<Datagrams> {
        for _ in 0..PAIR_ATTEMPTS {
            let first = UdpSocket::bind((own, 0)).await?;
            let port = first.local_addr()?.port();
            let Ok(second) = UdpSocket::bind((own, port ^ 1)).await else { continue };
            let (rtp, rtcp) = if port % 2 == 0 { (first, second) } else { (second, first) };
            let buffer = vec![0; u16::MAX.into()];
            return Ok(Datagrams { rtp, rtcp, port: port & !1, source: camera, buffer });
        }
        Err(io::ErrorKind::AddrInUse.into())
    }

    /// Accepts the packets of the sender that the camera has named.
    pub(super) async fn start(&mut self, source: Option<IpAddr>, port: Option<u16>) {
        self.source = source.filter(|source| !source.is_unspecified()).unwrap_or(self.source);
        if let Some(port) = port {
            // The media can arrive without them.
            let _ = self.rtp.send_to(&EMPTY_RTP, (self.source, port)).await;
            let _ = self.rtcp.send_to(&EMPTY_REPORT, (self.source, port.wrapping_add(1))).await;
        }
    }

    /// # Cancel safety
    /// Dropping the future loses no packet.
    pub(super) async fn next(&mut self) -> io::Result<Vec<u8>> {
        loop {
            let (length, sender) = self.rtp.recv_from(&mut self.buffer).await?;
            if sender.ip() == self.source {
                return Ok(self.buffer[..length].to_vec());
            }
        }
    }
}
