//! What the uploader of a shard shares with its other tasks, and what goes wrong with its bucket.

use std::cell::{Cell, RefCell};
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use model::Offset;
use tier::{Folder, Manifest};
use tokio::sync::{Notify, mpsc, oneshot, watch};
use tokio::time::Instant;

use crate::error::{ReadError, Unavailable};
use crate::handle::Write;
use crate::machine::StateMachine;
use crate::metrics::CountedShard;
use crate::replication::Replication;

pub(crate) const NO_BUCKET: &str = "older records are in a bucket that neither the stream nor the default names; set tieredStorage again";
/// The time for which the status shows a failed read.
const READ_FAILURE_SHOWN: Duration = Duration::from_secs(60);
/// The time for which a check of the bucket allows trims. A sleeping replica trims only once a minute.
const VERIFIED_FOR: Duration = Duration::from_secs(2 * 60);

pub(crate) struct TierState {
    pub(crate) mailbox: mpsc::WeakSender<Write>,
    pub(crate) replication: Option<Arc<Replication>>,
    /// Each read that waits for the bucket has a clone.
    pub(crate) cold_reads: Rc<()>,
    pub(crate) problems: RefCell<Problems>,
    /// The end of the last stored object, committed or not.
    pub(crate) stored_end: Cell<Offset>,
    /// The records that wait for a check of the bucket before they leave the disk, and the manifest with their objects.
    pub(crate) unverified: watch::Sender<(Range<Offset>, Arc<Manifest>)>,
    /// The end of the records that the bucket had at its last check, and the time of that check.
    pub(crate) verified: Cell<Option<(Offset, Instant)>>,
    /// True from a check that has found more records until the next trim, which then does not wait for its turn.
    pub(crate) allows_more: Cell<bool>,
    pub(crate) flushes: RefCell<Vec<Flush>>,
    pub(crate) flush_requested: Notify,
}

/// A caller that waits until a root in the bucket covers the records before `end`.
pub(crate) struct Flush {
    pub(crate) end: Offset,
    pub(crate) reply: oneshot::Sender<Result<(), ReadError>>,
}

impl TierState {
    pub(crate) fn new(
        mailbox: mpsc::WeakSender<Write>,
        replication: Option<Arc<Replication>>,
    ) -> TierState {
        let (cold_reads, problems, stored_end, unverified, verified, flushes, flush_requested) =
            Default::default();
        TierState {
            mailbox,
            replication,
            cold_reads,
            problems,
            stored_end,
            unverified,
            verified,
            allows_more: Cell::new(false),
            flushes,
            flush_requested,
        }
    }

    pub(crate) fn verified_end(&self) -> Offset {
        let recent = self.verified.get().filter(|(_, at)| at.elapsed() < VERIFIED_FOR);
        recent.map_or(Offset::FIRST, |(end, _)| end)
    }

    pub(crate) fn fail_flushes(&self, why: &Unavailable) {
        for flush in self.flushes.take() {
            let _ = flush.reply.send(Err(why.clone().into()));
        }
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
    Verification,
    Pin,
}

/// For the status, the metrics and the log.
#[derive(Default)]
pub(crate) struct Problems {
    /// By activity.
    failures: [Option<String>; 5],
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
            Activity::Verification => tracing::warn!(
                "uploaded records stay on disk until the bucket is seen to have them: {why}"
            ),
            Activity::Pin => tracing::warn!(
                "pinning restored objects failed, their earlier stream may delete them until a retry succeeds: {why}"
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
