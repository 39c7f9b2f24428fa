//! Bugs that the simulator plants, to prove that it finds them. Most of them have occurred in other replicated logs.
//!
//! A bug exists only in builds with debug assertions: on the thread of a simulation, or in a process with its name in
//! `LEAT_PLANTED_BUG`. In a release build, [`is_planted`] is the constant `false`.

use std::cell::Cell;
use std::sync::LazyLock;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A replica acknowledges entries that are not durable.
    AcknowledgeBeforeSync,
    /// Recovery does not notice that the end of a log is missing.
    IgnoreWitness,
    /// A pod with an empty volume gets the member id that it had before.
    ReuseMemberId,
    /// A replica does not notice that it has lost acknowledged entries.
    IgnoreLostEntries,
    /// A replica starts by removing the entries that it does not know to be committed.
    TruncateAtStart,
    /// A replica starts by applying all commands of its log.
    ApplyUncommitted,
    /// An image is stored with the index of the last written entry, which it may not include.
    ImageAtWrittenIndex,
    /// A new leader answers before it has applied an entry of its own term.
    AnswerTooEarly,
    /// All confirmations of a leadership have the same context.
    ReuseReadContext,
    /// A leader that steps down reports its proposals as not stored.
    RefuseWhenDeposed,
    /// A gateway repeats a write whose outcome is unknown, and the shard takes it for a new one.
    ResendUnknown,
    /// A new leader does not know who holds the leases.
    ForgetLeases,
    /// A leader whose disk hangs stays the leader.
    LeadWithHungDisk,
    /// A leader that no majority answers stays the leader.
    LeadWithoutMajority,
    /// A closed shard accepts records.
    AppendAfterClose,
    /// A replica does not compare its clock with those of the others.
    TrustOwnClock,
    /// A replica uses the settings of its pod's catalog, even if the log has newer ones.
    IgnoreReplicatedSettings,
    /// A follower that is far behind continues at the end of the leader's log, instead of its start.
    ResetToLatestEntry,
    /// A replica starts with the members of its image, even if its log proves that later ones are committed.
    ForgetMembers,
    /// A replica from an old volume acts on members that the operator has seen replaced.
    TrustOldMembers,
    /// A pod deletes its replica because of a placement that is older than the one in its log.
    TrustOldPlacement,
    /// A new log takes records before the placement names it.
    ServeUnconfirmedLog,
    /// A pod deletes its damaged replica on one message of a leader, which may have no majority any more.
    TrustAnyLeader,
    /// The leases of a single replica end when it founds a group.
    ForgetLeasesAtFounding,
    /// A sleeping replica does not notice that another pod has restarted.
    IgnoreEpochs,
    /// A damaged replica is deleted although the group cannot do without it.
    RepairAtAnyTime,
    /// A replica from before a forced recovery joins the group again.
    IgnoreRecovery,
    /// The founder of a new shard does not wait for its second learner.
    PromoteFirstLearner,
    /// A replica with a slow disk stops to lead and to answer, although the other disks are as slow.
    ResignWithSlowDisk,
    /// The election timeout does not grow after failed elections.
    FixedElectionTimeout,
    /// Records may fill the whole disk.
    NoDiskReserve,
    /// A heartbeat names no commit index beyond the follower's log.
    HideCommitIndex,
    /// Each new version of a stream's resource is committed at once, also with the same settings.
    CommitEachVersion,
    /// A gateway accepts only leaders of higher terms, and only later ends of a shard.
    IgnoreRestore,
    /// The entries between pods have no memory budget.
    UnlimitedQueues,
    /// A pack replaces its segment before it is durable.
    RenameBeforeSync,
    /// A reader uses the positions of a segment in its pack.
    KeepPositions,
    /// A pack is put in place although its segment has been trimmed or truncated.
    PackTrimmedSegment,
    /// The file of a packed segment is used again while a reader scans it.
    RecycleScannedFile,
    /// Packs are written while earlier versions can still open the data directory.
    FormatBeforeLock,
    /// A follower with little free space gets old entries faster than it packs them.
    OutrunPacking,
    /// Records leave the disk once their object is stored, before the manifest has it.
    TrimBeforeCommit,
    /// Expired objects are deleted while the manifest still lists them.
    DeleteBeforeManifest,
    /// An object is added to the manifest although another upload has overtaken it.
    TrustDeposedUploader,
    /// A replica keeps the receipts of entries that it has truncated.
    KeepTruncatedReceipts,
    /// Recovery does not read the receipts of sealed segments.
    ForgetReceipts,
    /// The first attempt of a request is stored without a look at the receipts.
    TrustFirstAttempt,
    /// A gateway does not ask the closed ancestors of a shard for receipts.
    SkipAncestors,
    /// After a numbered record has failed, a gateway goes on with the others of its request.
    PassFailedRecord,
    /// A gateway applies the high-water mark of an ancestor to records outside its range of hash keys.
    IgnoreAncestorRange,
    /// Requests with the same id and different bodies have the same key.
    KeyWithoutBody,
    /// A shard takes a resend although it may have forgotten the receipt of the first send.
    ResendPastWindow,
    /// The journal confirms commits that are not durable.
    AcknowledgeBeforeJournal,
    /// The journal trims entries that a log has not written back.
    TrimJournalEarly,
    /// A log depends on the journal although its witness does not say so.
    AttachWithoutWitness,
    /// A log opens although the journal lacks its slot.
    OpenWithoutJournal,
    /// A large commit is written without the buffered entries before it.
    OvertakeBuffer,
}

thread_local! {
    static IS_SIMULATION: Cell<bool> = const { Cell::new(false) };
    static PLANTED: Cell<Option<Bug>> = const { Cell::new(None) };
}

/// Marks this thread as that of a simulation, and replaces its bug.
pub fn begin_simulation(bug: Option<Bug>) {
    IS_SIMULATION.set(true);
    PLANTED.set(bug);
}

#[must_use]
#[inline]
pub fn is_simulation() -> bool {
    cfg!(debug_assertions) && IS_SIMULATION.get()
}

#[must_use]
#[inline]
pub fn is_planted(bug: Bug) -> bool {
    cfg!(debug_assertions) && (PLANTED.get() == Some(bug) || is_in_environment(bug))
}

fn is_in_environment(bug: Bug) -> bool {
    static NAME: LazyLock<Option<String>> =
        LazyLock::new(|| std::env::var("LEAT_PLANTED_BUG").ok());
    NAME.as_ref().is_some_and(|name| *name == format!("{bug:?}"))
}
