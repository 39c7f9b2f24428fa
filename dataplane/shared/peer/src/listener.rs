//! Listens on the addresses of a pod, whichever versions of IP its cluster has.

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

use tokio::net::{TcpListener, TcpSocket};

/// The length of the queue of connections. With the 128 of [`TcpListener::bind`], some clients of a burst would wait a second
/// for their next attempt.
const BACKLOG: u32 = 4096;

/// Listens on an address. `::` stands for all addresses of IPv6 and IPv4, or only for the latter in a kernel without IPv6.
///
/// # Errors
/// The address is in use, or is none of this machine. The message names it.
///
/// # Panics
/// Outside of a tokio runtime.
pub fn listen(address: impl Into<SocketAddr>) -> io::Result<TcpListener> {
    let mut address = address.into();
    if address.ip() == Ipv6Addr::UNSPECIFIED && TcpSocket::new_v6().is_err() {
        address.set_ip(Ipv4Addr::UNSPECIFIED.into());
    }
    bind(address)
        .map_err(|error| io::Error::new(error.kind(), format!("listen on {address}: {error}")))
}

fn bind(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    if address.ip() == Ipv6Addr::UNSPECIFIED {
        rustix::net::sockopt::set_ipv6_v6only(&socket, false)?;
    }
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::net::TcpStream;

    use super::*;

    #[tokio::test]
    async fn the_unspecified_address_accepts_both_versions_of_ip() {
        let listener = listen((Ipv6Addr::UNSPECIFIED, 0)).unwrap();
        let port = listener.local_addr().unwrap().port();
        TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await.unwrap();
        let has_ipv6 = TcpListener::bind((Ipv6Addr::LOCALHOST, 0)).await.is_ok();
        assert_eq!(TcpStream::connect((Ipv6Addr::LOCALHOST, port)).await.is_ok(), has_ipv6);
    }

    #[tokio::test]
    async fn a_burst_of_connections_waits_in_the_queue() {
        let listener = listen((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let address = listener.local_addr().unwrap();
        for _ in 0..300 {
            std::net::TcpStream::connect_timeout(&address, Duration::from_secs(5)).unwrap();
        }
    }
}
