//! A process: a set of tasks that stop and end together.
//!
//! Tasks that the product starts with `tokio::spawn` do not belong to it. They only pass messages on, and end when their
//! channels and connections close.

use tokio::sync::watch;
use tokio::task::{JoinHandle, LocalSet};

/// Dropping it is like `kill -9`.
pub(crate) struct Process {
    is_paused: watch::Sender<bool>,
    driver: JoinHandle<()>,
}

impl Process {
    pub(crate) fn start(main: impl Future<Output = ()> + 'static) -> Process {
        let mut tasks = LocalSet::new();
        tasks.spawn_local(main);
        let (is_paused, mut changes) = watch::channel(false);
        let driver = tokio::task::spawn_local(async move {
            while changes.wait_for(|is_paused| !is_paused).await.is_ok() {
                tokio::select! {
                    biased;
                    _ = changes.changed() => {}
                    () = &mut tasks => return,
                }
            }
        });
        Process { is_paused, driver }
    }

    /// Like SIGSTOP and SIGCONT.
    pub(crate) fn set_paused(&self, is_paused: bool) {
        self.is_paused.send_replace(is_paused);
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.driver.abort();
    }
}
