//! A thread for one kind of blocking work of an application.
//!
//! A pool would pass this work from thread to thread, and the allocator keeps free memory for each of them.

use std::io;
use std::sync::mpsc;

use tokio::sync::oneshot;

use crate::error::RunError;

type Job = Box<dyn FnOnce() + Send>;

/// The thread ends after its last job when this is dropped.
pub(crate) struct Worker(mpsc::Sender<Job>);

impl Worker {
    pub(crate) fn start(name: &str) -> io::Result<Worker> {
        let (sender, jobs) = mpsc::channel::<Job>();
        let thread = std::thread::Builder::new().name(name.to_owned());
        thread.spawn(|| jobs.into_iter().for_each(|job| job()))?;
        Ok(Worker(sender))
    }

    /// Runs a job after the earlier ones. It is finished even if the caller stops waiting.
    pub(crate) async fn run<T: Send + 'static>(
        &self,
        job: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, RunError> {
        let (sender, result) = oneshot::channel();
        // After a panic, the job is dropped, and `sender` with it.
        let _ = self.0.send(Box::new(|| drop(sender.send(job()))));
        result.await.map_err(|_| RunError::Panic)
    }
}
