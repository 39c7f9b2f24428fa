//! Panics on log threads.

use std::thread;

/// Runs a task of a log thread, and aborts the process if the task panics. A log in an unknown state must not be
/// used, and the recovery after a crash is tested.
pub(crate) async fn or_abort<T>(task: impl Future<Output = T>) -> T {
    struct Guard;
    impl Drop for Guard {
        fn drop(&mut self) {
            // The simulator reports the panic with its seed.
            if thread::panicking() && !planted::is_simulation() {
                std::process::abort();
            }
        }
    }
    let _guard = Guard;
    task.await
}
