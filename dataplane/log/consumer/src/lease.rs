//! A lease that is renewed.

use std::cell::RefCell;
use std::sync::{Arc, Weak};
use std::time::Duration;

use shard::{AppendError, Claim, LEASE, Lease, ShardHandle};
use tokio::sync::watch;
use tokio::task::AbortHandle;
use tokio::time::Instant;

/// Short enough that a lease does not expire after one failed renewal.
const RENEW_PAUSE: Duration = Duration::from_secs(3);
const _: () = assert!(RENEW_PAUSE.as_secs() * 3 < LEASE.as_secs());

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeaseState {
    Held,
    /// This process holds the lease, and another process has requested it. If the shard belongs to the other
    /// process, finish the current work and drop the lease.
    Wanted,
    /// The lease has expired, or another process holds it.
    Lost,
}

/// A lease of a shard. It is renewed until it is dropped or lost.
#[derive(Debug)]
pub struct HeldLease {
    handle: ShardHandle,
    lease: Lease,
    state: watch::Receiver<LeaseState>,
    renewing: AbortHandle,
}

impl HeldLease {
    /// Claims the lease. Returns `None` when another process holds the lease, or has held it within
    /// `vacant_for`.
    ///
    /// # Errors
    /// The shard does not respond.
    pub async fn claim(
        handle: ShardHandle,
        lease: Lease,
        vacant_for: Duration,
    ) -> Result<Option<HeldLease>, AppendError> {
        let expires = Instant::now() + LEASE;
        if handle.claim(&lease, vacant_for).await? == Claim::Held {
            return Ok(None);
        }
        let (sender, state) = watch::channel(LeaseState::Held);
        let renewing = tokio::spawn(renew(handle.clone(), lease.clone(), expires, sender));
        Ok(Some(HeldLease { handle, lease, state, renewing: renewing.abort_handle() }))
    }

    #[must_use]
    pub fn state(&self) -> watch::Receiver<LeaseState> {
        self.state.clone()
    }

    pub(crate) fn lease(&self) -> &Lease {
        &self.lease
    }
}

impl Drop for HeldLease {
    /// Releases the lease at once if the shard can be reached. Otherwise the lease expires.
    fn drop(&mut self) {
        self.renewing.abort();
        self.handle.release(&self.lease);
    }
}

/// The time from which the renewals of this thread's leases count. They happen together, because to wake the threads costs more
/// than a renewal. It ends with these leases, so that one run of the simulator does not affect the next.
fn shared_start() -> Arc<Instant> {
    thread_local!(static START: RefCell<Weak<Instant>> = const { RefCell::new(Weak::new()) });
    START.with_borrow_mut(|known| {
        let start = known.upgrade().unwrap_or_else(|| Arc::new(Instant::now()));
        *known = Arc::downgrade(&start);
        start
    })
}

/// Renews a lease until it is lost. That happens when another process holds it, or when it expires because the
/// shard does not respond.
async fn renew(
    handle: ShardHandle,
    lease: Lease,
    mut expires: Instant,
    state: watch::Sender<LeaseState>,
) {
    let start = shared_start();
    loop {
        let passed = Duration::from_nanos_u128(start.elapsed().as_nanos() % RENEW_PAUSE.as_nanos());
        tokio::time::sleep(RENEW_PAUSE.saturating_sub(passed)).await;
        let requested = Instant::now();
        let claimed = tokio::time::timeout_at(expires, handle.claim(&lease, Duration::ZERO));
        let is_held = match claimed.await {
            Ok(Ok(Claim::Granted { is_wanted })) => {
                state.send_replace(if is_wanted { LeaseState::Wanted } else { LeaseState::Held });
                expires = requested + LEASE;
                true
            }
            Ok(Ok(Claim::Held)) | Err(_) => false,
            Ok(Err(_)) => Instant::now() < expires,
        };
        if !is_held {
            state.send_replace(LeaseState::Lost);
            return;
        }
    }
}
