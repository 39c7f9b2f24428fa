//! Caches decisions of the API server, so that requests rarely wait for it, and continue while it is unavailable.

use std::collections::HashMap;
use std::hash::{BuildHasher, Hash, RandomState};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// An older decision is refreshed in the background.
const FRESH: Duration = Duration::from_secs(10);
/// Requests wait for a new decision if the cached one is older, unless the API server is unavailable.
const STALE: Duration = Duration::from_secs(60);
/// The validity of a cached decision while the API server is unavailable.
const VALID_MAX: Duration = Duration::from_secs(24 * 3600);
/// The size of the cache.
const CACHED_MAX: usize = 100_000;
/// The timeout for a call of the API server.
pub(super) const REVIEW_MAX: Duration = Duration::from_secs(5);

/// Asks the API server whether to allow something.
pub(super) trait Reviewer: Send + Sync + 'static {
    type Question: Clone + Hash + Send + Sync;
    /// The name of the call, for logs.
    const CALL: &str;

    fn is_allowed(
        &self,
        question: &Self::Question,
    ) -> impl Future<Output = kube::Result<bool>> + Send;
}

pub(super) struct Decisions<R> {
    reviewer: R,
    hasher: RandomState,
    reviews: Mutex<HashMap<QuestionHash, Review>>,
}

/// A hash with a secret key. A question itself can have kilobytes of groups.
type QuestionHash = [u64; 2];

#[derive(Clone, Copy)]
struct Review {
    is_allowed: bool,
    decided: Instant,
    /// The time of the last refresh, so that only one request starts it.
    refreshed: Instant,
    /// True if the last refresh failed.
    refresh_failed: bool,
}

impl Review {
    fn is_valid(&self, now: Instant) -> bool {
        let age = now - self.decided;
        age <= STALE || self.refresh_failed && age <= VALID_MAX
    }
}

impl<R: Reviewer> Decisions<R> {
    pub(super) fn new(reviewer: R) -> Arc<Decisions<R>> {
        Arc::new(Decisions { reviewer, hasher: RandomState::new(), reviews: Mutex::default() })
    }

    /// The cached decision, if it is still valid. An old one is refreshed in the background.
    pub(super) fn cached(self: &Arc<Self>, question: &R::Question) -> Option<bool> {
        let (now, hash) = (Instant::now(), self.hash(question));
        let mut reviews = self.lock();
        let last = reviews.get_mut(&hash).filter(|last| last.is_valid(now))?;
        if FRESH < now - last.refreshed {
            last.refreshed = now;
            let (decisions, question) = (Arc::clone(self), question.clone());
            tokio::spawn(async move { decisions.review(&question).await });
        }
        Some(last.is_allowed)
    }

    /// Waits for the API server unless a valid decision is cached. `None` if neither has a decision.
    pub(super) async fn decide(self: &Arc<Self>, question: &R::Question) -> Option<bool> {
        if let Some(is_allowed) = self.cached(question) {
            return Some(is_allowed);
        }
        // The future is large, and few requests need it.
        Box::pin(self.review(question)).await;
        self.cached(question)
    }

    async fn review(&self, question: &R::Question) {
        let reviewed = tokio::time::timeout(REVIEW_MAX, self.reviewer.is_allowed(question)).await;
        let (now, hash) = (Instant::now(), self.hash(question));
        let Ok(Ok(is_allowed)) = reviewed else {
            let error = reviewed.ok().and_then(Result::err).map(|error| error.to_string());
            tracing::warn!(error, "{} failed, using the last decision if there is one", R::CALL);
            self.lock().entry(hash).and_modify(|last| last.refresh_failed = true);
            return;
        };
        let mut reviews = self.lock();
        if CACHED_MAX <= reviews.len() {
            // Anyone can cause refusals, and must not displace what clients need while the API server is down.
            reviews.retain(|_, review| review.is_allowed);
            if CACHED_MAX / 2 < reviews.len() {
                reviews.clear();
            }
        }
        reviews.insert(
            hash,
            Review { is_allowed, decided: now, refreshed: now, refresh_failed: false },
        );
    }

    fn hash(&self, question: &R::Question) -> QuestionHash {
        [0_u8, 1].map(|half| self.hasher.hash_one((half, question)))
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<QuestionHash, Review>> {
        self.reviews.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_decisions_are_valid_only_while_the_api_server_is_unavailable() {
        let decided = Instant::now();
        let check = |seconds: u64, refresh_failed: bool, want: bool| {
            let last = Review { is_allowed: true, decided, refreshed: decided, refresh_failed };
            assert_eq!(last.is_valid(decided + Duration::from_secs(seconds)), want, "{seconds}");
        };
        check(59, false, true);
        check(61, false, false);
        check(61, true, true);
        check(24 * 3600, true, true);
        check(24 * 3600 + 1, true, false);
    }
}
