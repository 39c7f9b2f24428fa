//! Keeps the memory that no budget counts within the limit of the process: what the allocator keeps, and child processes.

use std::time::Duration;

use allocator::EagerPurge;

/// No process fills more memory than this in a millisecond.
const BYTES_PER_MILLI: usize = 2 << 20;
const PAUSE_MIN: Duration = Duration::from_millis(5);
const PAUSE_MAX: Duration = Duration::from_secs(2);

/// Starts a thread, which looks more often as less memory is free.
pub(crate) fn start(limit_bytes: usize) -> std::io::Result<()> {
    // The kernel and the program's code need the last part.
    let [low, high, full] = [7, 10, 15].map(|sixteenths| limit_bytes / 16 * sixteenths);
    let watch = move || {
        let mut purge = None;
        loop {
            let used = child_process::end_largest_above(full);
            if high < used {
                purge.get_or_insert_with(EagerPurge::begin);
            } else if used < low {
                drop(purge.take());
            }
            let millis = full.saturating_sub(used) / BYTES_PER_MILLI;
            std::thread::sleep(Duration::from_millis(millis as u64).clamp(PAUSE_MIN, PAUSE_MAX));
        }
    };
    std::thread::Builder::new().name("leat-memory".to_owned()).spawn(watch).map(drop)
}
