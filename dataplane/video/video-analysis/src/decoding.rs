//! Decides if detectors and image generation keep their decoder from one fragment to the next.

use decoder_process::Decoder;
use pictures::Footage;
use tokio::sync::{Semaphore, SemaphorePermit};

/// Limits the memory of decoders that wait for a fragment. Other decoders decode each fragment from its key frame.
static WAITING: Semaphore = Semaphore::const_new(4);

#[derive(Default)]
pub(crate) struct Decoding {
    decoder: Decoder,
    /// Taken at the first fragment that begins without a key frame.
    may_wait: Option<SemaphorePermit<'static>>,
}

impl Decoding {
    /// Lends the decoder for the last fragment of `footage`.
    pub(crate) fn run<T>(
        &mut self,
        footage: &Footage,
        decode: impl FnOnce(&mut Decoder) -> T,
    ) -> T {
        let decoded = decode(&mut self.decoder);
        if self.may_wait.is_none() && 1 < footage.fragments().count() {
            self.may_wait = WAITING.try_acquire().ok();
        }
        if self.may_wait.is_none() {
            self.decoder = Decoder::default();
        }
        decoded
    }
}
