//! Repeats the work on a bucket that runs in the background.

use std::time::Duration;

pub(crate) const RETRY_PAUSE_MIN: Duration = Duration::from_secs(1);
pub(crate) const RETRY_PAUSE_MAX: Duration = Duration::from_secs(30);

/// Repeats a step until it succeeds.
pub(crate) async fn retry<T, F: Future<Output = anyhow::Result<T>>>(
    failure: &str,
    step: impl Fn() -> F,
) -> T {
    let mut pause = RETRY_PAUSE_MIN;
    loop {
        match step().await {
            Ok(result) => return result,
            Err(error) => tracing::warn!("{failure}: {error:#}"),
        }
        tokio::time::sleep(pause).await;
        pause = (pause * 2).min(RETRY_PAUSE_MAX);
    }
}
