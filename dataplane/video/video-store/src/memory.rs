//! The memory for reading video, which all accounts of a process share.
//!
//! One budget is for whole fragments and what is made of them, and one for the pieces that wait for a client's socket. A video
//! stream gets at most half of each, so its viewers wait behind each other and not before those of other streams.

use std::sync::Arc;

use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};

/// The requests for images that decode at a time.
const DECODING_MAX: usize = 2;
/// One page of images is made at a time for each such part of a budget, but at most four.
const KIB_PER_PAGE: u32 = 64 << 10;

/// Clones share the memory.
#[derive(Clone, Debug)]
pub struct VideoMemory {
    fragments: Budget,
    pieces: Budget,
    decoding: Arc<Semaphore>,
    pages: Arc<Semaphore>,
}

impl VideoMemory {
    /// Each of the two budgets has this size. What is larger than a budget takes all of it.
    #[must_use]
    pub fn new(kib: u32) -> VideoMemory {
        VideoMemory {
            fragments: Budget::new(kib),
            pieces: Budget::new(kib),
            decoding: Arc::new(Semaphore::new(DECODING_MAX)),
            pages: Arc::new(Semaphore::new((kib / KIB_PER_PAGE).clamp(1, 4) as usize)),
        }
    }

    pub fn new_share(&self) -> StreamMemory {
        let half = |all: &Budget| Share { own: Budget::new(all.kib / 2), all: all.clone() };
        StreamMemory { fragments: half(&self.fragments), pieces: half(&self.pieces) }
    }

    /// Waits until few enough requests collect a page of images.
    pub async fn making_page(&self) -> OwnedSemaphorePermit {
        let permit = Arc::clone(&self.pages).acquire_owned().await;
        permit.expect("the semaphore is never closed")
    }

    /// Waits until few enough requests decode.
    pub async fn decoding(&self) -> OwnedSemaphorePermit {
        let permit = Arc::clone(&self.decoding).acquire_owned().await;
        permit.expect("the semaphore is never closed")
    }
}

#[derive(Clone, Debug)]
struct Budget {
    kib: u32,
    free: Arc<Semaphore>,
    /// The number of requests that wait.
    waiting: watch::Sender<usize>,
}

/// Counts as waiting until it is dropped.
struct Waiting<'a>(&'a watch::Sender<usize>);

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        self.0.send_modify(|count| *count -= 1);
    }
}

impl Budget {
    fn new(kib: u32) -> Budget {
        let kib = kib.max(1);
        Budget { kib, free: Arc::new(Semaphore::new(kib as usize)), waiting: watch::Sender::new(0) }
    }

    async fn reserve(&self, bytes: u64) -> OwnedSemaphorePermit {
        let kib = bytes.div_ceil(1024).min(self.kib.into()) as u32;
        if let Ok(reserved) = Arc::clone(&self.free).try_acquire_many_owned(kib) {
            return reserved;
        }
        self.waiting.send_modify(|count| *count += 1);
        let _waiting = Waiting(&self.waiting);
        let reserved = Arc::clone(&self.free).acquire_many_owned(kib).await;
        reserved.expect("the budget is never closed")
    }

    async fn is_needed(&self) {
        // The sender is in `self`, so this cannot fail.
        let _ = self.waiting.subscribe().wait_for(|count| 0 < *count).await;
    }
}

/// The shares of a video stream.
#[derive(Clone, Debug)]
pub struct StreamMemory {
    fragments: Share,
    pub pieces: Share,
}

impl StreamMemory {
    /// Waits for the memory of a fragment and of its converted copy.
    pub async fn reserve(&self, fragment_bytes: u64) -> Reservation {
        self.fragments.reserve(fragment_bytes.saturating_mul(2)).await
    }
}

#[derive(Clone, Debug)]
pub struct Share {
    own: Budget,
    all: Budget,
}

impl Share {
    pub async fn reserve(&self, bytes: u64) -> Reservation {
        let own = self.own.reserve(bytes).await;
        Reservation { share: self.clone(), _permits: [own, self.all.reserve(bytes).await] }
    }

    /// Completes when a request waits for this memory.
    pub async fn is_needed(&self) {
        tokio::select! {
            () = self.own.is_needed() => {}
            () = self.all.is_needed() => {}
        }
    }
}

pub struct Reservation {
    pub share: Share,
    _permits: [OwnedSemaphorePermit; 2],
}
