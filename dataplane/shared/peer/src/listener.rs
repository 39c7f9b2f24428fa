//! Listens on the addresses of a pod, whichever versions of IP its cluster has.

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

use tokio::net::{TcpListener, TcpSocket};

/// The length of the queue of connections, as for [`TcpListener::bind`].
const BACKLOG: u32 = 1024;

/// Listens on an address. `::` stands for all addresses of IPv6 and IPv4, or only for the latter in a kernel without IPv6.
///
/// # Errors
/// The address is in use, or is none of this machine. The message names it.
pub async fn listen(address: impl Into<SocketAddr>) -> io::Result<TcpListener> {
    let mut address = address.into();
    let listener = match (address.ip() == Ipv6Addr::UNSPECIFIED).then(TcpSocket::new_v6) {
        Some(Ok(socket)) => on_both_versions(socket, address),
        Some(Err(_)) => {
            address.set_ip(Ipv4Addr::UNSPECIFIED.into());
            TcpListener::bind(address).await
        }
        None => TcpListener::bind(address).await,
    };
    listener.map_err(|error| io::Error::new(error.kind(), format!("listen on {address}: {error}")))
}

fn on_both_versions(socket: TcpSocket, address: SocketAddr) -> io::Result<TcpListener> {
    rustix::net::sockopt::set_ipv6_v6only(&socket, false)?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpStream;

    use super::*;

    #[tokio::test]
    async fn the_unspecified_address_accepts_both_versions_of_ip() {
        let listener = listen((Ipv6Addr::UNSPECIFIED, 0)).await.unwrap();
        let port = listener.local_addr().unwrap().port();
        TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await.unwrap();
        let has_ipv6 = TcpListener::bind((Ipv6Addr::LOCALHOST, 0)).await.is_ok();
        assert_eq!(TcpStream::connect((Ipv6Addr::LOCALHOST, port)).await.is_ok(), has_ipv6);
    }
}
