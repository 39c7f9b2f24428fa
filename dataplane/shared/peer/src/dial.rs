//! Opens a connection to a pod, by its published address or by its DNS name, whichever works.
//!
//! Neither is enough alone. DNS can fail together with the node of a leader, and its caches keep the address of a replaced
//! pod. The published address is missing or out of date while the operator is down.

use std::io;
use std::net::IpAddr;
use std::sync::OnceLock;
use std::time::Duration;

use tokio::io::BufReader;
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::connection::set_up_socket;

const CONNECT_MAX: Duration = Duration::from_secs(5);
/// The time that a published address has before the name is looked up, and the pause between its attempts.
const ATTEMPT_PAUSE: Duration = Duration::from_millis(200);

/// Returns the first connection whose handshake succeeds. The handshake has to verify the pod, because another pod can have
/// taken over an address.
///
/// # Errors
/// Both ways have failed, or neither has succeeded in time.
pub async fn dial<T, F: Future<Output = io::Result<T>>>(
    host: &str,
    mut published: watch::Receiver<Option<IpAddr>>,
    port: u16,
    handshake: impl Fn(BufReader<TcpStream>) -> F,
) -> io::Result<T> {
    let handshake = &handshake;
    let attempt = |target: Option<String>| async move {
        let target = target.ok_or_else(|| io::Error::other("none is published"))?;
        handshake(set_up_socket(TcpStream::connect((target, port)).await?)?).await
    };
    let (has_address, name_error) = (published.borrow().is_some(), OnceLock::new());
    let by_name = async {
        if has_address {
            sleep(ATTEMPT_PAUSE).await;
        }
        attempt(Some(host.to_owned())).await.map_err(|error| name_error.set(error))
    };
    let by_address = async {
        loop {
            let address = published.borrow_and_update().map(|address| address.to_string());
            let connected = tokio::select! {
                connected = attempt(address) => connected,
                Ok(()) = published.changed() => continue,
            };
            match (connected, name_error.get()) {
                (Ok(connection), _) => return Ok(connection),
                (Err(error), Some(name_error)) => {
                    return Err(io::Error::other(format!(
                        "by address: {error}; by name: {name_error}"
                    )));
                }
                (Err(_), None) => sleep(ATTEMPT_PAUSE).await,
            }
        }
    };
    tokio::select! {
        Ok(connection) = by_name => Ok(connection),
        connected = timeout(CONNECT_MAX, by_address) => connected?,
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use tokio::net::TcpListener;

    use super::*;

    const POD: &str = "127.0.0.1";
    /// The handshake with this address never ends.
    const SILENT: &str = "127.0.0.2";
    const REFUSING: &str = "127.0.0.3";

    /// Dials while these addresses are published one after the other.
    async fn reaches_pod(host: &str, addresses: &[&str]) -> bool {
        let listener = TcpListener::bind((POD, 0)).await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let _silent = TcpListener::bind((SILENT, port)).await.unwrap();
        let mut addresses = addresses.iter().map(|address| address.parse().unwrap());
        let (publisher, published) = watch::channel(addresses.next());
        let next = addresses.next();
        let handshake = |socket: BufReader<TcpStream>| {
            let is_silent = socket.get_ref().peer_addr().unwrap().ip().to_string() == SILENT;
            if is_silent && next.is_some() {
                publisher.send_replace(next);
            }
            async move { if is_silent { pending().await } else { Ok(()) } }
        };
        dial(host, published, port, handshake).await.is_ok()
    }

    #[tokio::test]
    async fn either_the_name_or_the_address_is_enough() {
        for outdated in [SILENT, REFUSING] {
            assert!(reaches_pod(outdated, &[POD]).await);
            assert!(reaches_pod(POD, &[outdated]).await);
        }
        assert!(reaches_pod(POD, &[]).await);
        assert!(!reaches_pod(REFUSING, &[REFUSING]).await);
    }

    #[tokio::test]
    async fn a_new_address_ends_the_wait_for_the_former_one() {
        assert!(reaches_pod(SILENT, &[SILENT, POD]).await);
    }
}
