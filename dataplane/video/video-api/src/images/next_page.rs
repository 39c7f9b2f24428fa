//! Keeps the decoder of a page of images, so that the next page does not decode the same frames again.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use decoder_process::Decoder;
use model::StreamUid;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::Instant;

const KEPT: Duration = Duration::from_secs(5);

/// A decoder, and the permit for its memory.
pub(super) type Permitted = (Decoder, OwnedSemaphorePermit);

/// Holds one decoder at most, so that a permit remains for the requests that wait. Clones share the decoder.
#[derive(Clone, Default)]
pub(crate) struct NextPage(Arc<Mutex<Option<Kept>>>);

struct Kept {
    stream: StreamUid,
    decoder: Permitted,
    until: Instant,
}

impl NextPage {
    pub(super) fn keep(&self, stream: StreamUid, decoder: Permitted) {
        let (shared, until) = (self.clone(), Instant::now() + KEPT);
        *self.lock() = Some(Kept { stream, decoder, until });
        tokio::spawn(async move {
            tokio::time::sleep_until(until).await;
            shared.lock().take_if(|kept| kept.until <= until);
        });
    }

    /// Ends a decoder of another video stream: a process must see the media of one stream only.
    pub(super) fn take(&self, stream: &StreamUid) -> Option<Permitted> {
        let kept = self.lock().take()?;
        (kept.stream == *stream).then_some(kept.decoder)
    }

    fn lock(&self) -> MutexGuard<'_, Option<Kept>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::Semaphore;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_decoder_waits_briefly_and_only_for_its_own_stream() {
        let (next, permits) = (NextPage::default(), Arc::new(Semaphore::new(1)));
        let keep = || {
            let permit = Arc::clone(&permits).try_acquire_owned().expect("the last one is free");
            next.keep(StreamUid(1), (Decoder::default(), permit));
        };
        keep();
        assert!(next.take(&StreamUid(2)).is_none());
        tokio::time::sleep(KEPT * 3 / 4).await;
        keep();
        tokio::time::sleep(KEPT * 3 / 4).await;
        assert!(next.take(&StreamUid(1)).is_some());
        keep();
        tokio::time::sleep(KEPT * 2).await;
        assert_eq!(permits.available_permits(), 1);
    }
}
