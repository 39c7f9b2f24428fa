//! Repeats single calls that fail temporarily. A commit takes many calls, and all of them have to succeed: if
//! one call in ten fails, few commits succeed without retries.

use std::time::Duration;

use model::guid::guid_of;
use tokio::time::Instant;

/// After this time the caller gets the error, and decides whether to repeat the whole operation.
const RETRY_MAX: Duration = Duration::from_secs(5);
/// The pause before the first retry. It doubles with each attempt.
const PAUSE_FIRST: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(5);

/// Repeats an idempotent call until it succeeds, its error is permanent, or [`RETRY_MAX`] has passed. `seed`
/// varies the pauses, so that callers do not retry at the same time.
pub(crate) async fn retry<T, E: std::error::Error, F: Future<Output = Result<T, E>>>(
    seed: i64,
    mut call: impl FnMut() -> F,
    may_pass: impl Fn(&E) -> bool,
) -> Result<T, E> {
    let begun = Instant::now();
    let mut attempts = 0;
    loop {
        match call().await {
            Err(error) if begun.elapsed() < RETRY_MAX && may_pass(&error) => {
                tracing::debug!("call failed, retrying: {error}");
            }
            result => return result,
        }
        attempts += 1;
        tokio::time::sleep(pause(seed, attempts)).await;
    }
}

/// The pause after this number of attempts.
pub(crate) fn pause(seed: i64, attempts: u32) -> Duration {
    let longest = PAUSE_FIRST.saturating_mul(1 << attempts.min(10)).min(PAUSE_MAX);
    let chance = guid_of(&[seed.to_be_bytes(), i64::from(attempts).to_be_bytes()].concat());
    longest / 2 + longest.mul_f64((chance % 1_000) as f64 / 2_000.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, PartialEq, thiserror::Error)]
    #[error("it fails")]
    struct Fails;

    async fn check(fails: u32, lasts: Duration, may_pass: bool, want: (Result<(), Fails>, u32)) {
        let mut times = 0;
        let take = || {
            times += 1;
            let done = if times <= fails { Err(Fails) } else { Ok(()) };
            async move {
                tokio::time::sleep(lasts).await;
                done
            }
        };
        let taken = retry(7, take, |_| may_pass).await;
        assert_eq!((taken, times), want);
    }

    #[tokio::test(start_paused = true)]
    async fn a_temporary_failure_is_retried_for_a_limited_time() {
        let quick = Duration::ZERO;
        check(0, quick, true, (Ok(()), 1)).await;
        check(4, quick, true, (Ok(()), 5)).await;
        check(1, quick, false, (Err(Fails), 1)).await;
        check(100, quick, true, (Err(Fails), 7)).await;
        check(100, RETRY_MAX, true, (Err(Fails), 1)).await;
    }

    #[test]
    fn pauses_grow_and_differ() {
        let pauses: Vec<_> = (1..12).map(|commits| pause(7, commits)).collect();
        assert!(pauses[0] < Duration::from_millis(101), "{pauses:?}");
        assert!(pauses.iter().all(|pause| *pause <= PAUSE_MAX), "{pauses:?}");
        assert!(Duration::from_millis(2_500) <= pauses[10], "{pauses:?}");
        assert_ne!(pause(7, 5), pause(8, 5));
    }
}
