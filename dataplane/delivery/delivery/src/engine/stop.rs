//! The signal that stops a delivery.

use tokio::sync::watch;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Stop {
    /// Continue.
    No,
    /// Stop reading, and deliver what was read.
    Soon,
    /// Stop at once.
    Now,
}

/// Returns when the delivery has to stop.
pub(crate) async fn stop_requested(stop: &mut watch::Receiver<Stop>) {
    if stop.wait_for(|stop| *stop != Stop::No).await.is_err() {
        // The sender was dropped, and this task is about to be dropped too.
        std::future::pending::<()>().await;
    }
}
