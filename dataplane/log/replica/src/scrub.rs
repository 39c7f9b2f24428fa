//! Reads a log slowly in the background, to find damage while the other replicas still have the records.

use std::sync::Arc;
use std::time::Duration;

use rustix::io::Errno;
use shard_log::{ReadError, Reader};
use storage::Storage;
use tokio::time::sleep;

use crate::pod::Pod;
use crate::rate_limit::RateLimit;

/// Only a segment that fails each time is damaged. Disks can fail for a moment, and a truncation can replace the file.
const ATTEMPTS: usize = 3;
const RETRY_PAUSE: Duration = Duration::from_secs(2);

/// Verifies the log again and again, and returns the first damage. A `suspect` segment, in which a read has failed, does not
/// wait for the scrubs of other logs.
pub(crate) async fn find_damage<S: Storage>(
    reader: Reader<S>,
    pod: Arc<Pod>,
    suspect: Option<u64>,
) -> ReadError {
    let (mut from, mut limit) = (suspect.unwrap_or(0), &pod.catch_up);
    if suspect.is_none() {
        sleep(pod.time_below(pod.pacing.scrub_interval)).await;
        limit = &pod.scrub;
    }
    loop {
        while let Some(segment) = reader.first_segment_from(from) {
            if let Some(damage) = Box::pin(verify(&reader, limit, segment)).await {
                return damage;
            }
            (from, limit) = (segment + 1, &pod.scrub);
        }
        from = 0;
        sleep(pod.pacing.scrub_interval).await;
    }
}

async fn verify<S: Storage>(
    reader: &Reader<S>,
    limit: &RateLimit,
    segment: u64,
) -> Option<ReadError> {
    let mut attempt = 1;
    loop {
        let mut turn = limit.turn().await;
        let pace = async |bytes| {
            turn.count(bytes);
            turn.pause().await;
        };
        let damage = reader.verify_segment(segment, pace).await.err().filter(is_damage)?;
        drop(turn);
        if attempt == ATTEMPTS {
            return Some(damage);
        }
        attempt += 1;
        sleep(RETRY_PAUSE).await;
    }
}

/// False for errors that say nothing about the file, such as a lack of memory or of file descriptors.
fn is_damage(error: &ReadError) -> bool {
    match error {
        ReadError::Corrupt(_) => true,
        ReadError::Io(error) => matches!(
            Errno::from_io_error(error),
            Some(Errno::IO | Errno::NOENT | Errno::BADMSG | Errno::UCLEAN)
        ),
        ReadError::Trimmed { .. } => false,
    }
}
