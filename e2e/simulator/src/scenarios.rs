//! The scenarios. Most of them repeat the circumstances of a bug in another replicated log, and name it.

use futures_util::future::LocalBoxFuture;
use planted::Bug;

use crate::run::{self, Outcome, RunOptions};

mod background;
mod capacity;
mod disks;
mod elections;
mod journal;
mod members;
mod random;
mod recovery;
mod retries;
mod settings;
mod sleep;
mod tiers;

pub struct Scenario {
    pub name: &'static str,
    /// The planted bugs that the scenario finds.
    pub bugs: &'static [Bug],
    start: fn() -> LocalBoxFuture<'static, ()>,
}

impl Scenario {
    #[must_use]
    pub fn run(&self, options: RunOptions) -> Outcome {
        run::execute(options, (self.start)())
    }
}

macro_rules! scenarios {
    ($($module:ident::$name:ident $(finds $($bug:ident),+)?;)+) => {
        pub const SCENARIOS: &[Scenario] = &[$(Scenario {
            name: stringify!($name),
            bugs: &[$($(Bug::$bug),+)?],
            start: || Box::pin($module::$name()),
        }),+];
    };
}

scenarios! {
    random::random_faults;
    random::random_moves;
    random::random_replica_counts;
    random::random_idle_faults;
    random::single_replica;
    random::random_packing;
    disks::power_cuts finds AcknowledgeBeforeSync;
    disks::damaged_replica finds IgnoreWitness;
    disks::later_format;
    disks::interrupted_creation;
    disks::wiped_volume finds ReuseMemberId;
    disks::old_volume finds IgnoreLostEntries;
    disks::hung_disk finds LeadWithHungDisk, ForgetLeases;
    disks::slow_follower;
    disks::slow_disks finds ResignWithSlowDisk, FixedElectionTimeout;
    disks::damaged_padding;
    journal::random_journal_faults;
    journal::slow_shard_beside_a_busy_one finds AcknowledgeBeforeJournal, TrimJournalEarly;
    journal::damaged_journal finds OpenWithoutJournal, AttachWithoutWitness;
    journal::mixed_sizes_on_a_full_disk finds OvertakeBuffer;
    elections::rapid_elections finds TruncateAtStart;
    elections::uncommitted_commands finds ApplyUncommitted, ImageAtWrittenIndex;
    elections::early_requests finds AnswerTooEarly;
    elections::old_heartbeat_replies finds ReuseReadContext;
    elections::interrupted_writes finds ResendUnknown;
    elections::truncated_then_committed finds RefuseWhenDeposed;
    elections::waiting_subscriber;
    elections::idle_leader_cut_off;
    elections::many_groups;
    elections::cut_links finds LeadWithoutMajority;
    sleep::sleeping_groups;
    sleep::sleeping_majority;
    sleep::sleeping_minority;
    sleep::sleeping_successor;
    sleep::failed_sleeping_leader finds IgnoreEpochs;
    sleep::sleeping_retention;
    background::scrubbed_damage finds RepairAtAnyTime;
    background::limited_catch_up;
    background::balanced_leaders;
    background::delayed_catch_up finds HideCommitIndex;
    capacity::full_disks;
    capacity::filling_disks finds NoDiskReserve;
    capacity::one_full_disk finds NoDiskReserve;
    capacity::catch_up_from_packs finds OutrunPacking;
    capacity::stalled_receiver finds UnlimitedQueues;
    members::growing_and_shrinking finds ForgetMembers;
    members::unnoticed_changes finds ForgetLeasesAtFounding;
    members::replaced_in_turn;
    members::damaged_majority finds TrustAnyLeader;
    members::moved_away_and_back finds TrustOldPlacement;
    members::old_founder finds TrustOldMembers;
    members::late_open finds ServeUnconfirmedLog;
    members::founding_on_a_full_disk;
    members::cut_off_during_reshard finds PromoteFirstLearner;
    members::mixed_versions;
    members::rolling_restart;
    recovery::forced_recovery finds IgnoreRecovery;
    recovery::wiped_during_reshard;
    recovery::restored_volumes finds IgnoreRestore;
    retries::random_retries;
    retries::delayed_by_failover finds ResendUnknown;
    retries::retried_after_restart finds ForgetReceipts;
    retries::retried_after_truncation finds KeepTruncatedReceipts;
    retries::retried_after_catch_up;
    retries::late_first_attempt finds TrustFirstAttempt, SkipAncestors;
    retries::replayed_during_reshards finds PassFailedRecord, IgnoreAncestorRange;
    retries::reused_ids finds KeyWithoutBody;
    retries::forgotten_receipts finds ResendPastWindow;
    settings::late_requests finds AppendAfterClose;
    settings::many_leases;
    settings::unchanged_settings finds CommitEachVersion;
    settings::restored_catalog;
    settings::clock_ahead finds TrustOwnClock;
    settings::trimmed_past_follower finds ResetToLatestEntry;
    settings::stale_settings finds IgnoreReplicatedSettings;
    tiers::random_tiering;
    tiers::interrupted_uploads finds TrimBeforeCommit;
    tiers::deposed_uploader finds TrustDeposedUploader;
    tiers::interrupted_deletion finds DeleteBeforeManifest;
    tiers::bucket_outage;
}
