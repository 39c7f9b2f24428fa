//! Computes the SHA-256 of several request bodies at once ("multi-buffer hashing").
//!
//! On a processor without SHA instructions, the hash for the signature is most of the work of a large request. A busy server
//! has several such requests at a time, and AVX-512 hashes eight bodies in less than the time of two.

mod fingerprint;
mod parallel_sha256;

use std::cmp::Reverse;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use tokio::sync::oneshot;

pub use fingerprint::fingerprint;
use parallel_sha256::{LANES, length_of};

/// A smaller body is not worth the wait for others.
const BODY_BYTES_MIN: usize = 32 << 10;
/// The time of a group, as a percentage of the time that its longest body takes alone.
const GROUP_COST_PERCENT: usize = 150;

/// Collects bodies that arrive at the same time into groups. Cheap to clone.
#[derive(Clone, Default)]
pub struct GroupHasher {
    /// There is one task for each [`LANES`] of these bodies.
    waiting: Arc<Mutex<Vec<WaitingBody>>>,
}

struct WaitingBody {
    chunks: Vec<Bytes>,
    digest: oneshot::Sender<[u8; 32]>,
}

impl GroupHasher {
    /// Returns `None` on processors on which each body is better hashed alone.
    #[must_use]
    pub fn if_faster() -> Option<GroupHasher> {
        parallel_sha256::is_faster().then(GroupHasher::default)
    }

    /// Returns `None` if this body is hashed faster alone. That is left to the caller, so that all threads can share the work.
    pub async fn sha256(&self, chunks: &[Bytes]) -> Option<[u8; 32]> {
        if length_of(chunks) < BODY_BYTES_MIN {
            return None;
        }
        let (digest, reply) = oneshot::channel();
        {
            let mut waiting = self.waiting();
            if waiting.len().is_multiple_of(LANES) {
                tokio::spawn(self.clone().hash_next_group());
            }
            waiting.push(WaitingBody { chunks: chunks.to_vec(), digest });
        }
        reply.await.ok()
    }

    async fn hash_next_group(self) {
        let mut group = self.next_group().await;
        group.sort_by_key(|body| Reverse(length_of(&body.chunks)));
        let lengths: Vec<usize> = group.iter().map(|body| length_of(&body.chunks)).collect();
        let pays = |&first: &usize| {
            GROUP_COST_PERCENT * lengths[first] < 100 * lengths[first..].iter().sum::<usize>()
        };
        group.drain(..(0..group.len()).find(pays).unwrap_or(group.len()));

        let bodies: Vec<&[Bytes]> = group.iter().map(|body| body.chunks.as_slice()).collect();
        let digests = parallel_sha256::digests(&bodies);
        for (body, digest) in group.into_iter().zip(digests) {
            // The client may have disconnected.
            let _ = body.digest.send(digest);
        }
    }

    /// Lets the other connections read as long as that adds bodies. So nothing waits on an idle server.
    async fn next_group(&self) -> Vec<WaitingBody> {
        loop {
            let before = self.waiting().len();
            tokio::task::yield_now().await;
            let mut waiting = self.waiting();
            if waiting.len() <= before || LANES <= waiting.len() {
                let count = waiting.len().min(LANES);
                return waiting.drain(..count).collect();
            }
        }
    }

    fn waiting(&self) -> MutexGuard<'_, Vec<WaitingBody>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;
    use futures_util::future::join_all;
    use sha2::{Digest, Sha256};

    use super::*;

    /// Returns for each body whether it was hashed in a group.
    async fn hash_together(hasher: &GroupHasher, lengths: &[usize]) -> Vec<bool> {
        let hashes = (0..).zip(lengths).map(async |(byte, length): (u8, _)| {
            let body = Bytes::from(vec![byte; *length]);
            let want: [u8; 32] = Sha256::digest(&body).into();
            hasher.sha256(&[body]).await.inspect(|digest| assert_eq!(*digest, want)).is_some()
        });
        join_all(hashes).await
    }

    #[tokio::test]
    async fn each_of_many_bodies_gets_its_own_digest() {
        let lengths: Vec<usize> =
            (0..40).map(|number| BODY_BYTES_MIN + number * 37 % 100).collect();
        assert_eq!(hash_together(&GroupHasher::default(), &lengths).await, [true; 40]);
    }

    #[tokio::test]
    async fn a_body_stays_alone_if_a_group_would_be_slower() {
        const MIN: usize = BODY_BYTES_MIN;
        let hasher = GroupHasher::default();
        assert_eq!(hash_together(&hasher, &[MIN]).await, [false]);
        assert_eq!(hash_together(&hasher, &[MIN, 2 * MIN]).await, [false; 2]);
        let got = hash_together(&hasher, &[MIN, MIN, 10 * MIN, MIN - 1, MIN, MIN]).await;
        assert_eq!(got, [true, true, false, false, true, true]);
    }

    #[tokio::test]
    async fn a_cancelled_request_delays_no_other_and_keeps_no_memory() {
        let (hasher, body) = (GroupHasher::default(), [Bytes::from(vec![0; BODY_BYTES_MIN])]);
        assert_eq!(hasher.sha256(&body).now_or_never(), None);
        assert_eq!(hash_together(&hasher, &[BODY_BYTES_MIN; 5]).await, [true; 5]);
        assert!(body[0].is_unique());
    }
}
