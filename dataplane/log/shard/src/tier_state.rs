//! What the uploader of a shard shares with its other tasks, and what goes wrong with its bucket.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use model::Offset;
use tier::Folder;
use tokio::sync::mpsc;
use tokio::time::Instant;

use crate::handle::Write;
use crate::machine::StateMachine;
use crate::metrics::CountedShard;
use crate::replication::Replication;

pub(crate) const NO_BUCKET: &str = "older records are in a bucket that neither the stream nor the default names; set tieredStorage again";
/// The time for which the status shows a failed read.
const READ_FAILURE_SHOWN: Duration = Duration::from_secs(60);

pub(crate) struct TierState {
    pub(crate) mailbox: mpsc::WeakSender<Write>,
    pub(crate) replication: Option<Arc<Replication>>,
    /// Each read that waits for the bucket has a clone.
    pub(crate) cold_reads: Rc<()>,
    pub(crate) problems: RefCell<Problems>,
    /// The end of the last stored object, committed or not.
    pub(crate) stored_end: Cell<Offset>,
}

impl TierState {
    pub(crate) fn new(
        mailbox: mpsc::WeakSender<Write>,
        replication: Option<Arc<Replication>>,
    ) -> TierState {
        let (cold_reads, problems, stored_end) = Default::default();
        TierState { mailbox, replication, cold_reads, problems, stored_end }
    }

    /// A member of the shard's group that runs an earlier version of the protocol, and so lacks its commands.
    pub(crate) fn pod_older_than<'a>(
        &self,
        version: u16,
        machine: &'a StateMachine,
    ) -> Option<&'a String> {
        let transport = &self.replication.as_ref()?.transport;
        let mut pods = machine.members()?.list().iter().map(|member| &member.pod);
        pods.find(|pod| transport.version(pod).is_some_and(|it| it < version))
    }
}

#[derive(Clone, Copy)]
pub(crate) enum Activity {
    Upload,
    Deletion,
    Root,
}

/// For the status, the metrics and the log.
#[derive(Default)]
pub(crate) struct Problems {
    /// By activity.
    failures: [Option<String>; 3],
    failing: Option<CountedShard>,
    late: Option<(String, CountedShard)>,
    read_failure: Option<(String, Instant)>,
}

impl Problems {
    /// The most important problem.
    pub(crate) fn first(&self) -> Option<String> {
        let read = self.read_failure.as_ref().filter(|(_, at)| at.elapsed() < READ_FAILURE_SHOWN);
        let others = read.map(|(why, _)| why).into_iter().chain(self.late.as_ref().map(|it| &it.0));
        self.failures.iter().flatten().chain(others).next().cloned()
    }

    pub(crate) fn report_failure(&mut self, activity: Activity, folder: &Folder, why: String) {
        match activity {
            _ if self.failures[activity as usize].is_some() => {}
            Activity::Upload => tracing::warn!(
                "an upload failed, the records stay on disk until a retry succeeds: {why}"
            ),
            Activity::Root => tracing::warn!(
                "storing the root of a shard failed, a restore would miss its newest objects: {why}"
            ),
            Activity::Deletion => {
                tracing::warn!("deleting expired objects failed, will retry: {why}")
            }
        }
        self.failures[activity as usize] = Some(why);
        let gauge = &folder.tiering().metrics.failing_shards;
        self.failing.get_or_insert_with(|| CountedShard::new(gauge));
    }

    pub(crate) fn report_success(&mut self, activity: Activity, folder: &Folder) {
        let had_failed = self.failures[activity as usize].take().is_some();
        if had_failed && self.failures.iter().all(Option::is_none) {
            self.failing = None;
            tracing::info!("{folder} works again");
        }
    }

    pub(crate) fn set_late(&mut self, is_late: bool, folder: &Folder) {
        if is_late != self.late.is_some() {
            self.late = is_late.then(|| {
                let why = format!("uploads to {folder} have not caught up for five minutes");
                (why, CountedShard::new(&folder.tiering().metrics.late_shards))
            });
        }
    }

    /// Readers retry often, so the same failure is logged once a minute.
    pub(crate) fn report_failed_read(&mut self, why: &str) {
        if self.read_failure.as_ref().is_none_or(|(_, at)| READ_FAILURE_SHOWN <= at.elapsed()) {
            tracing::error!("records in a bucket cannot be read: {why}");
            self.read_failure =
                Some((format!("a read failed within the last minute: {why}"), Instant::now()));
        }
    }
}
