use connectors::testing::{NOW, record};
use model::{DeliveryRecord, UnixMillis};

use super::*;

fn position(offset: u64) -> RecordPosition {
    let DeliveryRecord { origin, .. } = record(offset, "");
    RecordPosition::from(&origin)
}

fn progress(first: u64, last: u64) -> Progress {
    Progress::with(None, PositionRange { first: position(first), last: position(last) }, 1)
}

/// The start of the last range in a token.
fn last_start(progress: &Progress) -> RecordPosition {
    progress.newest().first
}

fn status(committed: Option<Progress>, errors: u64, bound: Option<Progress>) -> ChannelStatus {
    let text = |of: Option<Progress>| of.map(|of| of.to_string());
    let (committed, bound) = (text(committed), text(bound));
    serde_json::from_value(serde_json::json!({
        "last_committed_offset_token": committed,
        "rows_error_count": errors,
        "last_error_offset_upper_bound": bound,
    }))
    .unwrap()
}

fn opened(status: &ChannelStatus) -> Channel {
    let mut channel = Channel::default();
    channel.record_opening(status, NOW);
    channel
}

/// The records among the first ten that the channel reports as committed.
fn committed_offsets(channel: &Channel) -> Vec<u64> {
    (0..10).filter(|offset| channel.has(position(*offset))).collect()
}

#[test]
fn committed_records_are_known_after_a_crash() {
    assert_eq!(committed_offsets(&opened(&status(None, 0, None))), [] as [u64; 0]);
    let mut channel = opened(&status(Some(progress(2, 5)), 0, None));
    assert_eq!(committed_offsets(&channel), [2, 3, 4, 5]);
    // The range continues.
    let next = channel.progress(position(6), position(7));
    let PositionRange { first, last } = next.newest();
    assert_eq!((first, last), (position(2), position(7)));
    assert!(next.to_string().ends_with(&format!("-{}", NOW.0)));
}

#[test]
fn records_that_may_have_been_refused_are_sent_again() {
    let channel = opened(&status(Some(progress(2, 8)), 3, Some(progress(2, 6))));
    assert_eq!(committed_offsets(&channel), [7, 8]);
    let mut channel = opened(&status(Some(progress(2, 8)), 3, None));
    assert_eq!(committed_offsets(&channel), [] as [u64; 0]);
    assert_eq!(last_start(&channel.progress(position(2), position(3))), position(2));
    // The refused rows are before the start of the range.
    let channel = opened(&status(Some(progress(4, 8)), 3, Some(progress(1, 3))));
    assert_eq!(committed_offsets(&channel), [4, 5, 6, 7, 8]);
}

#[test]
fn a_new_range_begins_after_records_that_were_not_retried() {
    let mut channel = opened(&status(None, 0, None));
    let first = channel.progress(position(0), position(1));
    channel.record_commit(first, false);
    channel.set_retried(Some(position(2)));
    // The records are retried.
    let second = channel.progress(position(2), position(3));
    assert_eq!(last_start(&second), position(0));
    channel.record_commit(second, false);
    channel.set_retried(Some(position(4)));
    // Records 4 and 5 are not retried. They go to the backup, but may not be there yet.
    let third = channel.progress(position(6), position(7));
    assert_eq!(last_start(&third), position(6));
    channel.record_commit(third, false);
    assert_eq!(committed_offsets(&channel), [0, 1, 2, 3, 6, 7]);
}

#[test]
fn retried_records_before_committed_ones_are_a_range_of_their_own() {
    let mut channel = opened(&status(Some(progress(4, 5)), 0, None));
    let again = channel.progress(position(0), position(1));
    channel.record_commit(again, false);
    assert_eq!(committed_offsets(&channel), [0, 1, 4, 5]);
    let again = channel.progress(position(2), position(3));
    channel.record_commit(again, false);
    assert_eq!(committed_offsets(&channel), [0, 1, 2, 3, 4, 5]);
    // The ranges are joined.
    let next = channel.progress(position(6), position(7));
    assert_eq!(last_start(&next), position(0));
    channel.record_commit(next, false);
    assert_eq!(committed_offsets(&channel), [0, 1, 2, 3, 4, 5, 6, 7]);
}

#[test]
fn a_new_range_begins_after_refused_rows() {
    let mut channel = opened(&status(None, 1, None));
    let first = channel.progress(position(0), position(3));
    assert_eq!(channel.new_errors(&status(None, 3, None)), 2);
    channel.record_commit(first, true);
    assert!(channel.is_careful());
    assert_eq!(committed_offsets(&channel), [] as [u64; 0]);
    let second = channel.progress(position(4), position(5));
    assert_eq!(last_start(&second), position(4));
    assert_eq!(channel.new_errors(&status(None, 3, None)), 0);
    channel.record_commit(second.clone(), false);
    assert_eq!(committed_offsets(&channel), [4, 5]);
    for _ in 0..CAREFUL_ROUNDS {
        channel.record_commit(second.clone(), false);
    }
    assert!(!channel.is_careful());
}

#[test]
fn no_two_tokens_are_the_same() {
    let mut channel = opened(&status(None, 0, None));
    let first = channel.progress(position(0), position(1));
    channel.record_opening(&status(None, 0, None), NOW);
    let second = channel.progress(position(0), position(1));
    assert_ne!(first.to_string(), second.to_string());
    let mut channel = Channel::default();
    channel.record_opening(&status(None, 0, None), UnixMillis(NOW.0 + 9));
    assert_ne!(channel.progress(position(0), position(1)).to_string(), second.to_string());
}
