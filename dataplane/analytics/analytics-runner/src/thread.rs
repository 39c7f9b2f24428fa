//! A thread for one kind of blocking work of an application.
//!
//! A pool would pass this work from thread to thread, and the allocator keeps free memory for each of them.

use tokio::sync::{mpsc, oneshot};

use crate::error::RunError;

/// The thread ends after its last task when all clones of this are dropped, and after a panic.
#[derive(Clone)]
pub(crate) struct DedicatedThread {
    name: &'static str,
    tasks: mpsc::Sender<Box<dyn FnOnce() + Send>>,
}

impl DedicatedThread {
    pub(crate) fn start(name: &'static str) -> Result<DedicatedThread, RunError> {
        let (tasks, mut received) = mpsc::channel::<Box<dyn FnOnce() + Send>>(1);
        let thread = std::thread::Builder::new().name(name.to_owned());
        thread
            .spawn(move || {
                while let Some(task) = received.blocking_recv() {
                    task();
                }
            })
            .map_err(|error| {
                let fix =
                    "raise the limit of tasks (TasksMax= with systemd, podPidsLimit in Kubernetes)";
                RunError::App(format!("a thread cannot be started: {error}; {fix}"))
            })?;
        Ok(DedicatedThread { name, tasks })
    }

    /// Runs a task after the earlier ones. Once it is queued, it is finished even if the caller stops waiting.
    pub(crate) async fn run<T: Send + 'static>(
        &self,
        task: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, RunError> {
        let (sender, result) = oneshot::channel();
        // After a panic, the task is dropped, and `sender` with it.
        let _ = self.tasks.send(Box::new(|| drop(sender.send(task())))).await;
        result.await.map_err(|_| RunError::Panic(self.name))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::sync_channel;

    use futures_util::FutureExt;

    use super::*;

    #[tokio::test]
    async fn a_task_without_a_caller_ends_before_the_next_one() {
        let thread = DedicatedThread::start("test").unwrap();
        let ((release, released), (send, sent)) = (sync_channel(1), sync_channel(1));
        assert!(thread.run(move || send.send(released.recv())).now_or_never().is_none());
        release.send(7).unwrap();
        assert_eq!(thread.run(move || sent.try_recv()).await.unwrap(), Ok(Ok(7)));
    }

    #[tokio::test]
    async fn a_panic_is_an_error_for_all_further_tasks() {
        let thread = DedicatedThread::start("test").unwrap();
        assert!(matches!(thread.run(|| panic!("expected")).await, Err(RunError::Panic("test"))));
        assert!(matches!(thread.run(|| ()).await, Err(RunError::Panic("test"))));
    }
}
