//! The parties among which memory is shared.

use std::fmt;
use std::hash::{BuildHasher, RandomState};
use std::net::{IpAddr, Ipv4Addr};
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::Instant;

/// The memory that a connection has of its own, outside of all budgets.
pub(crate) const OWN_BYTES: usize = 64 << 10;

/// A connection of a client.
pub struct Connection {
    pub(crate) id: u64,
    pub(crate) address: IpAddr,
    opened: Instant,
    /// When it last sent or took bytes, in milliseconds after `opened`.
    active_millis: AtomicU64,
    own_bytes_used: AtomicUsize,
    /// The number of its claims that went beyond a budget. While there are any, it gets no more memory.
    pub(crate) overdrafts: AtomicUsize,
    closing: Notify,
}

impl Connection {
    #[must_use]
    pub fn new(address: IpAddr) -> Arc<Connection> {
        static NEXT_ID: AtomicU64 = AtomicU64::new(0);
        let id = NEXT_ID.fetch_add(1, Ordering::Relaxed);
        let (active_millis, own_bytes_used, overdrafts, closing) = Default::default();
        let opened = Instant::now();
        Arc::new(Connection {
            id,
            address,
            opened,
            active_millis,
            own_bytes_used,
            overdrafts,
            closing,
        })
    }

    /// Records that the client has sent or taken bytes.
    pub fn mark_active(&self) {
        self.active_millis.store(self.opened.elapsed().as_millis() as u64, Ordering::Relaxed);
    }

    pub(crate) fn last_active(&self) -> Instant {
        self.opened + Duration::from_millis(self.active_millis.load(Ordering::Relaxed))
    }

    /// Tells the server to close the connection.
    pub fn close(&self) {
        self.closing.notify_one();
    }

    /// Completes when the server must close the connection, and drop its claims.
    pub async fn closing(&self) {
        self.closing.notified().await;
    }

    pub(crate) fn own_bytes_free(&self) -> usize {
        OWN_BYTES - self.own_bytes_used.load(Ordering::Relaxed)
    }

    pub(crate) fn take_own(&self, bytes: usize) -> bool {
        let add = |used: usize| used.checked_add(bytes).filter(|sum| *sum <= OWN_BYTES);
        self.own_bytes_used.try_update(Ordering::Relaxed, Ordering::Relaxed, add).is_ok()
    }

    pub(crate) fn return_own(&self, bytes: usize) {
        self.own_bytes_used.fetch_sub(bytes, Ordering::Relaxed);
    }
}

/// The sender of a request. A caller is a user at an address, because the machines of a fleet often share a key.
pub struct Client {
    /// The namespace or account of the user. It is empty where there is only one.
    pub namespace: String,
    /// Empty for a request without a signature.
    pub user: String,
    pub connection: Arc<Connection>,
}

/// The keys of a client's namespace, caller and connection, in this order.
pub(crate) type Parties = [u64; 3];

impl Client {
    /// A part of the server that needs memory like a client. Nothing can disconnect it.
    #[must_use]
    pub fn internal(name: &str) -> Arc<Client> {
        let connection = Connection::new(Ipv4Addr::LOCALHOST.into());
        Arc::new(Client { namespace: String::new(), user: name.to_owned(), connection })
    }

    pub(crate) fn parties(&self) -> Parties {
        static KEYS: LazyLock<RandomState> = LazyLock::new(RandomState::new);
        let Client { namespace, user, connection } = self;
        let caller = (namespace, user, connection.address);
        [KEYS.hash_one(namespace), KEYS.hash_one(caller), KEYS.hash_one(connection.id)]
    }
}

impl fmt::Display for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // A server that accepts any key takes the user's name from the request.
        let user = String::from_iter(self.user.chars().take(128));
        write!(f, "{user:?} at {}", self.connection.address)?;
        if !self.namespace.is_empty() {
            write!(f, " in {}", self.namespace)?;
        }
        Ok(())
    }
}
