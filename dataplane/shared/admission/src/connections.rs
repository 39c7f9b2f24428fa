//! Limits the number of connections, so that those of one client cannot keep all others out.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, timeout};

use crate::client::Connection;
use crate::report::{Metrics, Report};

const IDLE_AFTER: Duration = Duration::from_secs(1);
/// The interval between searches for a connection to close.
const SEARCH_PAUSE: Duration = Duration::from_millis(100);

/// Clones share the limit.
#[derive(Clone)]
pub struct ConnectionLimit {
    free: Arc<Semaphore>,
    state: Arc<Mutex<State>>,
}

struct State {
    /// By address and id.
    open: HashMap<IpAddr, HashMap<u64, Arc<Connection>>>,
    report: Report,
}

/// A connection counts until this is dropped.
pub struct OpenConnection {
    pub connection: Arc<Connection>,
    limit: ConnectionLimit,
    _place: OwnedSemaphorePermit,
}

impl ConnectionLimit {
    #[must_use]
    pub fn new(count: usize, metrics: &Metrics) -> ConnectionLimit {
        let state = State { open: HashMap::new(), report: Report::new("connections", metrics) };
        ConnectionLimit {
            free: Arc::new(Semaphore::new(count)),
            state: Arc::new(Mutex::new(state)),
        }
    }

    /// At the limit, this closes another connection. Returns `None` if the address has its share, and all of them are in use.
    pub async fn admit(&self, address: IpAddr) -> Option<OpenConnection> {
        let place = match Arc::clone(&self.free).try_acquire_owned() {
            Ok(place) => place,
            Err(_) => loop {
                self.lock().make_room(address)?;
                let freed = timeout(SEARCH_PAUSE, Arc::clone(&self.free).acquire_owned());
                if let Ok(place) = freed.await {
                    break place.ok()?;
                }
            },
        };
        let connection = Connection::new(address);
        self.lock().open.entry(address).or_default().insert(connection.id, Arc::clone(&connection));
        Some(OpenConnection { connection, limit: self.clone(), _place: place })
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    /// Closes the quietest connection of the address that has the most. An address with less gives up only idle ones.
    fn make_room(&mut self, newcomer: IpAddr) -> Option<()> {
        let (own, now) = (self.open.get(&newcomer).map_or(0, HashMap::len), Instant::now());
        let candidates = self.open.values().filter_map(|of_address| {
            let quietest = of_address.values().min_by_key(|it| it.last_active())?;
            let is_idle = quietest.last_active() + IDLE_AFTER <= now;
            (is_idle || own + 1 < of_address.len()).then_some((of_address.len(), quietest))
        });
        let found = candidates.min_by_key(|(count, it)| (Reverse(*count), it.last_active()));
        let Some((count, connection)) = found.map(|(count, it)| (count, Arc::clone(it))) else {
            self.report.refused_connection(newcomer, own);
            return None;
        };
        connection.close();
        self.report.closed_connection(connection.address, count);
        self.remove(&connection);
        Some(())
    }

    fn remove(&mut self, connection: &Connection) {
        let Some(of_address) = self.open.get_mut(&connection.address) else { return };
        of_address.remove(&connection.id);
        if of_address.is_empty() {
            self.open.remove(&connection.address);
        }
    }
}

impl Drop for OpenConnection {
    fn drop(&mut self) {
        self.limit.lock().remove(&self.connection);
    }
}
