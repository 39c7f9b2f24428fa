//! Keeps two processes from recording one camera. A pod on a node that seems dead can still run beside its successor.

use std::time::Duration;

use consumer::{HeldLease, LeaseState, ReaderError};
use resource_catalog::VideoStream;
use shard::Lease;

use crate::reader::FragmentReaderError;
use crate::video_store::VideoStore;

const NAME: &str = "@camera";

/// Dropping it releases the lease.
pub struct CameraLease {
    holder: u64,
    held: Option<HeldLease>,
}

impl CameraLease {
    /// `holder` is the id of this process.
    #[must_use]
    pub fn new(holder: u64) -> CameraLease {
        CameraLease { holder, held: None }
    }

    /// Claims the lease, unless this process has it. Returns false if another process has it.
    ///
    /// # Errors
    /// The storage does not respond. The call can be repeated.
    pub async fn acquire(
        &mut self,
        videos: &VideoStore,
        stream: &VideoStream,
    ) -> Result<bool, FragmentReaderError> {
        self.held.take_if(|held| *held.state().borrow() == LeaseState::Lost);
        if self.held.is_none() {
            let lease = Lease { consumer: NAME.to_owned(), holder: self.holder };
            let claimed =
                HeldLease::claim(videos.fragments(stream)?.index, lease, Duration::ZERO).await;
            self.held = claimed.map_err(ReaderError::from)?;
        }
        Ok(self.held.is_some())
    }
}
