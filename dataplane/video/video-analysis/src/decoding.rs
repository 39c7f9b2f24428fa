//! Decides if detectors keep their decoder from one fragment to the next.

use std::collections::BTreeSet;

use decoder_process::{DecodeError, Decoder};
use pictures::{Footage, Shown};
use tokio::sync::{Semaphore, SemaphorePermit};

/// Limits the memory of decoders that wait for a fragment. Other detectors decode each fragment from its key frame.
static WAITING: Semaphore = Semaphore::const_new(4);

#[derive(Default)]
pub(crate) struct Decoding {
    decoder: Decoder,
    /// Taken at the first fragment that begins without a key frame.
    may_wait: Option<SemaphorePermit<'static>>,
}

impl Decoding {
    /// See [`Decoder::pictures`].
    pub(crate) fn pictures(
        &mut self,
        footage: &Footage,
        times: BTreeSet<i64>,
        each: impl FnMut(Shown),
    ) -> Result<(), DecodeError> {
        let decoded = self.decoder.pictures(footage, times, each);
        if self.may_wait.is_none() && 1 < footage.fragments().count() {
            self.may_wait = WAITING.try_acquire().ok();
        }
        if self.may_wait.is_none() {
            self.decoder = Decoder::default();
        }
        decoded
    }
}
