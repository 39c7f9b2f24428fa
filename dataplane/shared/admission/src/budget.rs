//! Claims on a budget, and the waiting for them.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout};

use crate::client::Client;
use crate::ledger::{ClaimId, Eviction, Growth, Ledger};
use crate::report::{Metrics, Report};

/// The longest wait for memory. It leaves time to recognize that a client has stalled.
pub const WAIT_MAX: Duration = Duration::from_secs(8);
/// The interval between searches for clients to evict.
const EVICTION_PAUSE: Duration = Duration::from_millis(100);

/// A memory budget. Clones share it.
#[derive(Clone)]
pub struct Budget(Arc<Mutex<State>>);

struct State {
    ledger: Ledger,
    report: Report,
    /// All claims that wait ask for a search, and one is enough.
    next_search: Instant,
}

/// The memory that a client needs is in use. Its request can be repeated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the server is overloaded")]
pub struct Overloaded;

/// Memory of a client, which is freed when the claim is dropped.
pub struct Claim {
    budget: Budget,
    client: Arc<Client>,
    expected: usize,
    place: Place,
    is_overdraft: bool,
}

#[derive(Clone, Copy)]
enum Place {
    /// This many bytes of the connection's own memory.
    Own(usize),
    Shared(ClaimId),
}

impl Budget {
    /// `name` is the label in metrics and logs.
    #[must_use]
    pub fn new(name: &'static str, bytes: usize, metrics: &Metrics) -> Budget {
        let (ledger, report) = (Ledger::new(bytes), Report::new(name, metrics));
        Budget(Arc::new(Mutex::new(State { ledger, report, next_search: Instant::now() })))
    }

    /// A claim that holds nothing yet, and can [grow](Claim::grow_to) to `expected` bytes.
    #[must_use]
    pub fn begin(&self, client: &Arc<Client>, expected: usize) -> Claim {
        let (budget, client) = (self.clone(), Arc::clone(client));
        Claim { budget, client, expected, place: Place::Own(0), is_overdraft: false }
    }

    /// Waits for memory that the server frees at its own pace.
    ///
    /// # Errors
    /// It was not free within [`WAIT_MAX`].
    pub async fn reserve(&self, client: &Arc<Client>, bytes: usize) -> Result<Claim, Overloaded> {
        let mut claim = self.begin(client, bytes);
        claim.grow_to(bytes).await.map(|()| claim)
    }

    /// Like [`reserve`](Budget::reserve), for work that cannot be refused, such as the rest of a response.
    pub async fn wait_for(&self, client: &Arc<Client>, bytes: usize) -> Claim {
        loop {
            match self.reserve(client, bytes).await {
                Ok(claim) => return claim,
                Err(Overloaded) => sleep(EVICTION_PAUSE).await,
            }
        }
    }

    /// Like [`reserve`](Budget::reserve), but `None` instead of a wait.
    #[must_use]
    pub fn try_reserve(&self, client: &Arc<Client>, bytes: usize) -> Option<Claim> {
        let mut claim = self.begin(client, bytes);
        let Some(id) = claim.shared_id_for(bytes) else { return Some(claim) };
        let is_reserved = self.lock().ledger.try_reserve(id);
        is_reserved.then_some(claim)
    }

    /// Counts bytes that exist already, and that wait for their client. To wait would save no memory.
    ///
    /// # Errors
    /// They do not fit.
    pub fn take(&self, client: &Arc<Client>, bytes: usize) -> Result<Claim, Overloaded> {
        let mut claim = self.begin(client, bytes);
        claim.take().map(|()| claim).map_err(|_| self.refuse(client))
    }

    /// Like [`take`](Budget::take), but also beyond the budget, for a few bytes that the client must get. Until it has taken
    /// them, its connection gets no more memory.
    #[must_use]
    pub fn overdraw(&self, client: &Arc<Client>, bytes: usize) -> Claim {
        let mut claim = self.begin(client, bytes);
        if let Err(id) = claim.take() {
            client.connection.overdrafts.fetch_add(1, Ordering::Relaxed);
            claim.is_overdraft = true;
            let mut state = self.lock();
            state.ledger.overdraw(id);
            state.ledger.moved(id, 0, Instant::now());
            state.publish_use();
        }
        claim
    }

    /// True if a claim waits.
    #[must_use]
    pub fn has_queue(&self) -> bool {
        self.lock().ledger.awaited_lanes().contains(&true)
    }

    /// The size for a response that can have any size. Responses of this size leave room for all other claims.
    #[must_use]
    pub fn offer(&self, client: &Client) -> usize {
        self.lock().ledger.offer().max(client.connection.own_bytes_free())
    }

    /// Disconnects stalled clients, so that the next [`offer`](Budget::offer) can be `bytes`.
    pub fn improve_offer(&self, bytes: usize) {
        let mut state = self.lock();
        let evicted = state.ledger.evict_for_offer(bytes, Instant::now());
        state.disconnect(evicted);
    }

    fn refuse(&self, client: &Client) -> Overloaded {
        let State { ledger, report, .. } = &mut *self.lock();
        report.refused(client, || ledger.largest_caller());
        Overloaded
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn evict_for_waiting(&mut self, now: Instant) {
        if self.next_search <= now {
            self.next_search = now + EVICTION_PAUSE;
            let evicted = self.ledger.evict_for_waiting(now);
            self.disconnect(evicted);
        }
    }

    fn disconnect(&mut self, evicted: Vec<(Arc<Client>, Eviction)>) {
        for (client, why) in evicted {
            client.connection.close();
            self.report.disconnected(&client, why);
        }
    }

    fn publish_use(&self) {
        self.report.set_used(self.ledger.used());
    }
}

impl Claim {
    /// Waits until the claim holds `bytes`, which must be within its expected size.
    ///
    /// # Errors
    /// The memory was not free within [`WAIT_MAX`], or the client has been disconnected. The claim must then be dropped.
    pub async fn grow_to(&mut self, bytes: usize) -> Result<(), Overloaded> {
        if 0 < self.client.connection.overdrafts.load(Ordering::Relaxed) {
            return Err(self.budget.refuse(&self.client));
        }
        let Some(id) = self.shared_id_for(bytes) else { return Ok(()) };
        let growth = self.budget.lock().ledger.grow(id, bytes, Instant::now());
        match growth {
            Growth::Done => {}
            Growth::Waits(granted) => {
                self.wait(granted).await?;
                self.budget.lock().ledger.resumed(id, Instant::now());
            }
            Growth::Refused => {
                // The next attempt may then find room.
                let mut state = self.budget.lock();
                let evicted = state.ledger.evict_for(id, Instant::now());
                state.disconnect(evicted);
                drop(state);
                return Err(self.budget.refuse(&self.client));
            }
        }
        self.budget.lock().publish_use();
        Ok(())
    }

    async fn wait(&self, mut granted: oneshot::Receiver<()>) -> Result<(), Overloaded> {
        let deadline = Instant::now() + WAIT_MAX;
        while Instant::now() < deadline {
            self.budget.lock().evict_for_waiting(Instant::now());
            if let Ok(granted) = timeout(EVICTION_PAUSE, &mut granted).await {
                return granted.map_err(|_| Overloaded);
            }
        }
        Err(self.budget.refuse(&self.client))
    }

    /// Counts the true size of what the memory was reserved for. It can be more, because these bytes exist already.
    pub fn settle(&mut self, bytes: usize) {
        if let Place::Own(held) = self.place {
            self.client.connection.return_own(held);
            (self.place, self.expected) = (Place::Own(0), bytes);
        }
        if let Some(id) = self.shared_id_for(bytes) {
            let mut state = self.budget.lock();
            state.ledger.settle(id, bytes);
            state.publish_use();
        }
    }

    /// Records that the client has sent or taken bytes. Until [`arrived`](Claim::arrived), it must go on to keep the memory.
    pub fn moved(&self, bytes: usize) {
        if let Place::Shared(id) = self.place {
            self.budget.lock().ledger.moved(id, bytes, Instant::now());
        }
    }

    /// Records that the client has sent everything.
    pub fn arrived(&self) {
        if let Place::Shared(id) = self.place {
            self.budget.lock().ledger.arrived(id);
        }
    }

    /// Grows within the connection's own memory if it can. Otherwise, returns the entry that must grow.
    fn shared_id_for(&mut self, bytes: usize) -> Option<ClaimId> {
        let connection = &self.client.connection;
        match self.place {
            Place::Shared(id) => Some(id),
            Place::Own(held) if connection.take_own(bytes.saturating_sub(held)) => {
                self.place = Place::Own(bytes.max(held));
                None
            }
            Place::Own(held) => {
                connection.return_own(held);
                let id = self.budget.lock().ledger.open(&self.client, self.expected);
                self.place = Place::Shared(id);
                Some(id)
            }
        }
    }

    /// Counts the expected size at once, or returns the entry for which there is no room.
    fn take(&mut self) -> Result<(), ClaimId> {
        let Some(id) = self.shared_id_for(self.expected) else { return Ok(()) };
        let (mut state, now) = (self.budget.lock(), Instant::now());
        if !state.ledger.take(id) {
            let evicted = state.ledger.evict_for(id, now);
            state.disconnect(evicted);
            state.ledger.take(id).then_some(()).ok_or(id)?;
        }
        state.ledger.moved(id, 0, now);
        state.publish_use();
        Ok(())
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        if self.is_overdraft {
            self.client.connection.overdrafts.fetch_sub(1, Ordering::Relaxed);
        }
        match self.place {
            Place::Own(held) => self.client.connection.return_own(held),
            Place::Shared(id) => {
                let mut state = self.budget.lock();
                state.ledger.close(id);
                state.publish_use();
            }
        }
    }
}
