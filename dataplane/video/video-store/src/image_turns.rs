//! Limits the requests that make images at the same time, in all accounts of a process.

use std::sync::Arc;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The requests for images that decode at a time.
const DECODING_MAX: usize = 2;

/// Clones share the turns.
#[derive(Clone, Debug)]
pub struct ImageTurns {
    decoding: Arc<Semaphore>,
    pages: Arc<Semaphore>,
}

impl ImageTurns {
    #[must_use]
    pub fn new(pages_max: usize) -> ImageTurns {
        let [decoding, pages] = [DECODING_MAX, pages_max].map(Semaphore::new).map(Arc::new);
        ImageTurns { decoding, pages }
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
