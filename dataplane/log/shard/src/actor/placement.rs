//! Makes this pod's log what the shard's placement asks for.
//!
//! | the pod has | and | the actor |
//! |---|---|---|
//! | the placement's log, not replicated yet | no members are confirmed | founds the group, as its only voter |
//! | no log | is wanted, and members are confirmed | creates an empty replica, which the leader can add |
//! | a damaged or outdated log | hears from a leader for three seconds | deletes the log, and continues as without one |
//! | a log | is released, and the log knows no later generation | deletes the log |
//! | an empty log that the placement does not name | | refuses requests; deletes the log once another is named |

use std::sync::Arc;

use membership::{Members, Placement};
use planted::{Bug, is_planted};
use shard_log::{FirstHead, LogId, OpenMode, Opened};
use storage::Storage;
use tokio::time::Instant;
use wire::ReplicaState;

use super::lost::LostReplica;
use super::round::PendingEntry;
use super::{Actor, LogLocation, ReopenError, group};
use crate::error::{OpenError, Unavailable, chain};
use crate::handle::Progress;
use crate::machine::{Command, HOLDERS_MAX, StateMachine};
use crate::metrics::Cause;
use crate::remove::discard_replica;
use crate::replication::Replication;
use crate::root::RESTORED_INDEX;

impl ReopenError {
    /// True when opening the log again cannot help.
    fn is_loss(&self) -> bool {
        use OpenError::{Corrupt, EndLost, JournalLost, StartLost};
        matches!(
            self,
            Self::Lost(_)
                | Self::Open(Corrupt(_) | EndLost { .. } | StartLost { .. } | JournalLost { .. })
        )
    }
}

impl<S: Storage> Actor<S> {
    pub(super) async fn open_placed(&mut self, placement: &Placement) -> Result<(), ReopenError> {
        let replication = self.replication()?;
        let opened = match self.open_or_create(placement, &replication).await {
            Err(error) if error.is_loss() && placement.releases(&replication.pod) => {
                self.discard().await.map(|()| self.stand_by(Unavailable::Stopped))
            }
            opened => opened,
        };
        match (opened.as_ref().is_err_and(ReopenError::is_loss), placement.log) {
            (true, Some(log)) => {
                self.is_unreplicated = false;
                self.state.reader.replace(None);
                self.state.progress.send_modify(|progress| {
                    (progress.log, progress.replica) = (Some(LogId(log)), ReplicaState::Lost);
                });
                self.lost
                    .get_or_insert_with(|| LostReplica::new(replication.open_inbox(LogId(log))));
            }
            _ => self.lost = None,
        }
        opened
    }

    async fn open_or_create(
        &mut self,
        placement: &Placement,
        replication: &Replication,
    ) -> Result<(), ReopenError> {
        match self.recover(None).await {
            Err(ReopenError::Open(OpenError::Missing { .. })) => {}
            Err(error) => return Err(error),
            Ok(opened) => match placement.log.map(LogId) {
                Some(log) if log == opened.writer.log_id() => {
                    check_not_outdated(&opened, placement)?;
                    return self.install(opened);
                }
                _ if is_planted(Bug::ServeUnconfirmedLog) => return self.install(opened),
                // This pod's catalog is older than its log.
                None if !opened.recovered.hard_state.is_empty() => return self.install(opened),
                None => {
                    self.stand_by(Unavailable::NotLeader);
                    return Ok(());
                }
                Some(_) if is_unused(&opened) => {
                    opened.writer.abandon().await;
                    self.discard().await?;
                }
                Some(_) => {
                    let reason = "the log belongs to another shard; move its directory away";
                    return Err(ReopenError::Replica(reason.to_owned()));
                }
            },
        }
        // Before the founding, an empty replica would hide that the shard's only log is missing.
        let is_due = placement.wants(&replication.pod) && placement.confirmed_version != 0;
        let Some(log) = placement.log.filter(|_| is_due) else {
            self.stand_by(Unavailable::Stopped);
            return Ok(());
        };
        let hard_state = group::first_hard_state(replication.new_member());
        let new = (OpenMode::Create(LogId(log)), FirstHead { hard_state, ..FirstHead::default() });
        let opened = self.recover(Some(new)).await?;
        self.install(opened)
    }

    fn stand_by(&mut self, answer: Unavailable) {
        self.state.reader.replace(None);
        (self.standby, self.is_unreplicated) = (Some(answer), false);
    }

    /// True when the open log is not replicated, and has to found its group. It stays open for that: on a full disk, it might
    /// not open again, and then could not delete records either.
    pub(super) fn is_founder(&self) -> bool {
        let (Some(placement), Some(writer)) = (&self.configured.placement, &self.writer) else {
            return false;
        };
        let is_named = placement.log.map(LogId) == Some(writer.log_id());
        is_named && placement.confirmed_version == 0 && self.failure.is_none()
    }

    pub(super) fn founding_due(&self) -> Option<Instant> {
        let due = || self.disk_full.as_ref().map_or_else(Instant::now, |full| full.next_attempt);
        self.is_founder().then(due)
    }

    /// Commits the first members, and then the hard state that makes the log a replica. Without the second, the log works
    /// as before, so this can be repeated after any failure.
    pub(super) async fn found_group(&mut self) {
        let replication = match self.replication() {
            Ok(replication) => replication,
            Err(error) => return self.fail(Cause::LogFailed, chain(&error).into(), None),
        };
        let mut commands = Vec::new();
        if self.machine.members().is_none() {
            let members = Members::founded_by(replication.new_member(), replication.pod.clone());
            commands.push(Command::Members(members));
        }
        let leases = self.leases.held(Instant::now()).take(HOLDERS_MAX);
        commands.extend(
            leases.filter(|_| !is_planted(Bug::ForgetLeasesAtFounding)).map(|lease| {
                Command::Lease { consumer: lease.consumer, holder: Some(lease.holder) }
            }),
        );
        if !self.commit_round(commands.into_iter().map(PendingEntry::without_reply).collect()).await
        {
            return;
        }
        let (Some(members), Some(writer)) = (self.machine.members(), &mut self.writer) else {
            unreachable!("the members are committed")
        };
        let hard_state = group::first_hard_state(members.list()[0].id);
        let stored = writer.append_hard_state(&hard_state).await;
        if self.check_result(stored).is_ok() {
            self.reopen().await;
        }
    }

    /// Deletes a lost or damaged replica, now that its group works without it.
    pub(super) async fn replace_lost(&mut self) {
        self.lost = None;
        tracing::warn!(
            directory = %self.location.directory.display(),
            reason = self.failure.as_ref().map(|failure| &*failure.reason),
            "deleting a lost or damaged replica, the shard's leader sends its records again"
        );
        self.discard_and_reopen().await;
    }

    pub(super) async fn discard_and_reopen(&mut self) {
        match self.discard().await {
            Ok(()) => self.reopen().await,
            Err(error) => self.fail(Cause::LogFailed, chain(&error).into(), None),
        }
    }

    async fn discard(&mut self) -> Result<(), ReopenError> {
        self.close_log().await;
        self.state.reader.replace(None);
        let LogLocation { storage, log_options, directory, .. } = &self.location;
        let discarded = discard_replica(storage, log_options, directory).await;
        discarded.map_err(ReopenError::Discard)?;
        (self.failure, self.durable_index, self.published_index) = (None, None, 0);
        self.machine = StateMachine::default();
        self.state.progress.send_modify(|progress| {
            *progress = Progress { unavailable: progress.unavailable.take(), ..Default::default() };
        });
        Ok(())
    }

    pub(super) fn replication(&self) -> Result<Arc<Replication>, ReopenError> {
        self.location.replication.clone().ok_or(ReopenError::NoReplication)
    }
}

/// True for a log without entries, also if it was created from the root of a shard.
fn is_unused<S: Storage>(opened: &Opened<S>) -> bool {
    let last_index = opened.recovered.last_index;
    last_index == 0 || (last_index, opened.reader.base().index) == (RESTORED_INDEX, RESTORED_INDEX)
}

/// Refuses a log from before its group was founded, which would found a second one.
fn check_not_outdated<S: Storage>(
    opened: &Opened<S>,
    placement: &Placement,
) -> Result<(), ReopenError> {
    let is_outdated = opened.recovered.hard_state.is_empty() && placement.confirmed_version != 0;
    if is_outdated && !is_planted(Bug::TrustOldMembers) {
        let reason = "the log is from before the shard was replicated, as after the restore of an old volume";
        return Err(ReopenError::Lost(reason.to_owned()));
    }
    Ok(())
}
