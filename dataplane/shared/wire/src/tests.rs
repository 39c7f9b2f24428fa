use membership::Members;
use model::{
    HashKey, Offset, Passed, Positions, ProducerId, Receipt, RecordNumber, RequestKey, RequestPart,
    Serial, ShardId, ShardLoad, UnixMillis,
};
use proptest::prelude::*;

use super::*;

fn shard() -> impl Strategy<Value = ShardRef> {
    any::<(u64, u32)>().prop_map(|(stream, shard)| ShardRef { stream, shard: ShardId(shard) })
}

fn offset() -> impl Strategy<Value = Offset> {
    (0..=i64::MAX as u64).prop_map(Offset)
}

fn bytes() -> impl Strategy<Value = Bytes> {
    proptest::collection::vec(any::<u8>(), 0..200).prop_map(Bytes::from)
}

fn positions() -> impl Strategy<Value = Positions> {
    proptest::collection::vec(0..Positions::LIMIT, 0..20).prop_map(Positions::from_iter)
}

fn deduplication() -> impl Strategy<Value = Deduplication> {
    let part = (any::<u128>(), positions())
        .prop_map(|(key, positions)| RequestPart { key: RequestKey(key), positions });
    (proptest::option::of(part), numbers(), proptest::option::of(offset()), any::<[bool; 2]>())
        .prop_map(|(part, numbers, since, [is_resend, may_be_open])| Deduplication {
            part,
            numbers: model::NumberRange::of_all(numbers.iter()),
            since,
            is_resend,
            may_be_open,
        })
}

fn numbers() -> impl Strategy<Value = Vec<RecordNumber>> {
    let number = |(producer, serial)| RecordNumber {
        producer: ProducerId([producer; 16]),
        serial: Serial(serial),
    };
    proptest::collection::vec((0..3u8, any::<[u8; 32]>()).prop_map(number), 0..5)
}

fn receipt() -> impl Strategy<Value = Receipt> {
    (positions(), offset(), any::<u64>().prop_map(UnixMillis))
        .prop_map(|(positions, first, timestamp)| Receipt { positions, first, timestamp })
}

fn call() -> impl Strategy<Value = Call> {
    let text = "[a-z]{0,128}";
    prop_oneof![
        any::<(u16, u16)>().prop_map(|(oldest, newest)| Call::Hello { oldest, newest }),
        (shard(), any::<u32>(), bytes(), proptest::option::of(deduplication())).prop_map(
            |(shard, record_count, records, deduplication)| Call::Append {
                shard,
                record_count,
                records,
                deduplication
            }
        ),
        (shard(), offset(), any::<(u32, u32, bool)>()).prop_map(
            |(shard, from, (bytes_max, records_max, is_charged))| {
                Call::Read(Read { shard, from, bytes_max, records_max, is_charged })
            }
        ),
        (shard(), any::<u64>())
            .prop_map(|(shard, at)| Call::OffsetAt { shard, timestamp: UnixMillis(at) }),
        shard().prop_map(Call::StartOffset),
        shard().prop_map(Call::Follow),
        shard().prop_map(Call::FollowState),
        shard().prop_map(Call::GetTime),
        (shard(), text, any::<(u64, u64)>()).prop_map(|(shard, consumer, (holder, vacant_for))| {
            Call::Claim { shard, consumer, holder, vacant_for }
        }),
        (shard(), text, any::<u64>()).prop_map(|(shard, consumer, holder)| Call::Release {
            shard,
            consumer,
            holder
        }),
        (shard(), text).prop_map(|(shard, name)| Call::Checkpoint { shard, name }),
        (shard(), text, any::<u64>(), text, offset()).prop_map(
            |(shard, consumer, holder, name, next)| {
                Call::SetCheckpoint { shard, consumer, holder, name, next }
            }
        ),
        (shard(), text).prop_map(|(shard, consumer)| Call::ForgetConsumer { shard, consumer }),
        shard().prop_map(Call::Open),
        (shard(), any::<u64>()).prop_map(|(shard, at)| Call::Close { shard, at: UnixMillis(at) }),
        shard().prop_map(Call::Remove),
        shard().prop_map(Call::Upload),
        Just(Call::GetNodeInfo),
        shard().prop_map(Call::GetLogInfo),
        shard().prop_map(Call::GetSizes),
        shard().prop_map(Call::PlanRestore),
        shard().prop_map(Call::ListFormerStreams),
        shard().prop_map(Call::SourcePosition),
        (shard(), any::<u64>(), text).prop_map(|(shard, holder, position)| {
            Call::SetSourcePosition { shard, holder, position }
        }),
        shard().prop_map(Call::GetTierStatus),
        (shard(), offset()).prop_map(|(shard, from)| Call::Prefetch { shard, from }),
        (shard(), offset()).prop_map(|(shard, from)| Call::GetTailBytes { shard, from }),
        (text, any::<u64>(), bytes()).prop_map(|(from, log, message)| Call::Deliver {
            from,
            log,
            message: vec![message]
        }),
        (shard(), any::<(u64, u64)>(), proptest::collection::vec(hash_key(), 0..20)).prop_map(
            |(shard, (bytes, records), samples)| {
                Call::Passed { shard, passed: Passed { bytes, records, samples } }
            }
        ),
        (shard(), any::<u64>()).prop_map(|(shard, quiet_for)| Call::Load { shard, quiet_for }),
    ]
}

fn hash_key() -> impl Strategy<Value = HashKey> {
    any::<u128>().prop_map(HashKey)
}

fn load() -> impl Strategy<Value = ShardLoad> {
    (any::<(u64, u64, bool)>(), proptest::option::of(hash_key())).prop_map(
        |((bytes_per_second, records_per_second, is_settled), median)| ShardLoad {
            bytes_per_second,
            records_per_second,
            median,
            is_settled,
        },
    )
}

fn refusal() -> impl Strategy<Value = Refusal> {
    prop_oneof![
        Just(Refusal::Closed),
        any::<u64>().prop_map(Refusal::Throttled),
        Just(Refusal::DiskFull),
        "\\PC{0,100}".prop_map(Refusal::Failed),
        Just(Refusal::NotHere),
        any::<u32>().prop_map(Refusal::NoKey),
        Just(Refusal::TooManyConsumers),
        Just(Refusal::NotHeld),
        Just(Refusal::NotLeader),
        proptest::collection::vec(receipt(), 0..3).prop_map(Refusal::Duplicate),
        offset().prop_map(Refusal::ReceiptsForgotten),
    ]
}

fn progress() -> impl Strategy<Value = Progress> {
    let closed = proptest::option::of(1u64..);
    let leader = (any::<u64>(), "[a-z0-9-]{1,63}").prop_map(|(term, pod)| Leader { term, pod });
    let leader = proptest::option::of(leader);
    let uploaded = prop_oneof![Just(Offset::FIRST), offset()];
    (offset(), any::<u64>(), closed, proptest::option::of(refusal()), leader, uploaded).prop_map(
        |(commit_end, tip, closed, unavailable, leader, uploaded_end)| Progress {
            uploaded_end,
            leader,
            commit_end,
            tip_timestamp: UnixMillis(tip),
            closed_at: closed.map(UnixMillis),
            unavailable,
        },
    )
}

fn batch() -> impl Strategy<Value = ReceivedBatch> {
    (offset(), any::<(u64, bool)>(), bytes()).prop_map(|(base_offset, (at, is_sealed), payload)| {
        let timestamp = UnixMillis(at);
        ReceivedBatch { base_offset, timestamp, is_sealed, payload }
    })
}

fn replica() -> impl Strategy<Value = ReplicaState> {
    let running = |([member, last_term, last_index], end, can_survive): ([u64; 3], _, _)| {
        ReplicaState::Running(ReplicaInfo { member, last_term, last_index, end, can_survive })
    };
    prop_oneof![
        Just(ReplicaState::Stopped),
        Just(ReplicaState::Lost),
        (any::<[u64; 3]>(), offset(), any::<bool>()).prop_map(running),
    ]
}

fn reply() -> impl Strategy<Value = Reply> {
    let records = (offset(), offset(), progress(), proptest::collection::vec(batch(), 0..5));
    prop_oneof![
        any::<u16>().prop_map(Reply::Hello),
        (offset(), any::<u64>())
            .prop_map(|(first, at)| Reply::Appended { first, timestamp: UnixMillis(at) }),
        records.prop_map(|(from, end, progress, batches)| {
            Reply::Records(Records { from, end, progress, batches })
        }),
        offset().prop_map(Reply::Offset),
        progress().prop_map(Reply::Progress),
        (offset(), any::<u64>()).prop_map(|(end, at)| Reply::Closed { end, at: UnixMillis(at) }),
        (any::<u64>(), proptest::option::of(".{1,40}")).prop_map(|(bucket_bytes, problem)| {
            Reply::TierStatus(model::TierStatus { bucket_bytes, problem })
        }),
        any::<[u64; 3]>().prop_map(|[record_bytes, disk_bytes, reclaimable_bytes]| {
            Reply::Sizes(model::LogSizes { record_bytes, disk_bytes, reclaimable_bytes })
        }),
        Just(Reply::Done),
        (any::<(u64, Option<u64>)>(), replica()).prop_map(|((id, founder), replica)| {
            let members = founder.map(|founder| Members::founded_by(founder, "pod".into()));
            Reply::Log(LogInfo { id, members, replica })
        }),
        any::<bool>().prop_map(|is_wanted| Reply::Claimed { is_wanted }),
        proptest::option::of(offset()).prop_map(Reply::Checkpoint),
        any::<u64>().prop_map(|time| Reply::Time(UnixMillis(time))),
        any::<Option<u64>>().prop_map(Reply::TailBytes),
        numbers().prop_map(|marks| Reply::Refused(Refusal::Replayed(marks))),
        bytes().prop_map(Reply::RestorePlan),
        bytes().prop_map(Reply::FormerStreams),
        "\\PC{0,100}".prop_map(Reply::SourcePosition),
        any::<bool>().prop_map(|refused| Reply::Node { is_io_uring_refused: refused }),
        proptest::option::of(load()).prop_map(Reply::Load),
        refusal().prop_map(Reply::Refused),
    ]
}

/// A call's frame in one piece.
fn whole(call: &Call, id: u64) -> BytesMut {
    let mut frame = BytesMut::new();
    frame.put(call.encode(id));
    frame
}

proptest! {
    #[test]
    fn the_parts_of_a_message_arrive_as_one(parts in proptest::collection::vec(bytes(), 0..5)) {
        let deliver = |message| Call::Deliver { from: "pod".into(), log: 7, message };
        let want = deliver(vec![parts.concat().into()]);
        let frame = Frame::take(&mut whole(&deliver(parts), 0)).unwrap().unwrap();
        prop_assert_eq!(frame.call(), Ok(want));
    }

    #[test]
    fn calls_and_replies_survive_encoding_and_decoding(
        calls in proptest::collection::vec((call(), reply()), 1..5), cut in any::<usize>()
    ) {
        let mut sent = BytesMut::new();
        for (id, (call, reply)) in (7..).zip(&calls) {
            sent.put(call.encode(id));
            sent.put(reply.encode(id));
        }
        // The frames arrive in two pieces, split anywhere.
        let rest = sent.split_off(cut % (sent.len() + 1));
        let mut buffer = sent;
        let mut frames = Vec::new();
        while let Some(frame) = Frame::take(&mut buffer).unwrap() {
            frames.push(frame);
        }
        buffer.unsplit(rest);
        while let Some(frame) = Frame::take(&mut buffer).unwrap() {
            frames.push(frame);
        }
        prop_assert!(buffer.is_empty());
        for ((id, (call, reply)), pair) in (7..).zip(calls).zip(frames.chunks(2)) {
            prop_assert_eq!((pair[0].id, pair[1].id), (id, id));
            prop_assert_eq!(pair[0].clone().call(), Ok(call));
            prop_assert_eq!(pair[1].clone().reply(), Ok(reply));
        }
    }

    #[test]
    fn replies_lack_what_their_version_does_not_know(reply in reply()) {
        prop_assert_eq!(&reply.clone().in_version(TIER_VERSION), &reply);
        let before_tiers = format!("{:?}", reply.clone().in_version(REPLICATION_VERSION));
        prop_assert_eq!(before_tiers.contains("uploaded_end"), before_tiers.contains("uploaded_end: Offset(0)"));
        prop_assert_eq!(before_tiers.contains("Some(Leader"), format!("{reply:?}").contains("Some(Leader"));
        let text = format!("{:?}", reply.in_version(1));
        prop_assert!(!text.contains("(NotLeader)") && !text.contains("Some(Leader"), "{}", text);
    }

    #[test]
    fn junk_is_refused_and_never_panics(kind in any::<u8>(), body in bytes()) {
        let frame = Frame { id: 1, kind, body };
        let _ = frame.clone().call();
        let _ = frame.reply();
    }

    #[test]
    fn truncated_and_overlong_frames_are_refused(call in call(), cut in any::<usize>()) {
        let mut encoded = whole(&call, 1);
        let frame = Frame::take(&mut encoded).unwrap().unwrap();
        let mut longer = frame.body.to_vec();
        longer.push(0);
        let longer = Frame { body: longer.into(), ..frame.clone() };
        prop_assert!(longer.call().is_err());
        if !frame.body.is_empty() {
            let shorter = Frame { body: frame.body.slice(..cut % frame.body.len()), ..frame };
            prop_assert!(shorter.call().is_err());
        }
    }
}

#[test]
fn offsets_that_could_overflow_are_refused() {
    for (last, is_accepted) in [(i64::MAX as u64, true), (u64::MAX, false)] {
        let reply = Reply::Appended { first: Offset(last), timestamp: UnixMillis(1) };
        let mut encoded = BytesMut::from(&reply.encode(1)[..]);
        let frame = Frame::take(&mut encoded).unwrap().unwrap();
        assert_eq!(frame.reply().is_ok(), is_accepted);
    }
}

#[test]
fn the_encoding_of_version_1_does_not_change() {
    let shard = ShardRef { stream: 0x0102_0304_0506_0708, shard: ShardId(9) };
    let call = Call::Append {
        shard,
        record_count: 1,
        records: Bytes::from_static(b"xyz"),
        deduplication: None,
    };
    let hex: String = whole(&call, 5).iter().map(|byte| format!("{byte:02x}")).collect();
    let head = concat!("20000000", "0500000000000000", "02");
    assert_eq!(hex, format!("{head}0807060504030201090000000100000003000000{}", "78797a"));
}

#[test]
fn an_older_node_is_asked_for_all_progress() {
    let shard = ShardRef { stream: 1, shard: ShardId(2) };
    let call = Call::FollowState(shard).in_version(RECEIPTS_VERSION, "old");
    assert_eq!(call, Ok(Call::Follow(shard)));
}

#[test]
fn more_samples_than_the_maximum_are_neither_sent_nor_accepted() {
    let shard = ShardRef { stream: 1, shard: ShardId(2) };
    let samples = vec![HashKey(7); SAMPLES_MAX + 1];
    let passed = Passed { bytes: 1, records: 1, samples };
    let mut encoded = whole(&Call::Passed { shard, passed }, 1);
    let frame = Frame::take(&mut encoded).unwrap().unwrap();
    let Ok(Call::Passed { passed, .. }) = frame.clone().call() else { panic!("{frame:?}") };
    assert_eq!(passed.samples.len(), SAMPLES_MAX, "no more are sent");
    // The number of samples follows the shard and two sums.
    let mut more = frame.body.to_vec();
    let count = u16::try_from(SAMPLES_MAX + 1).unwrap();
    more[28..30].copy_from_slice(&count.to_le_bytes());
    more.extend([0; 16]);
    assert!(Frame { body: more.into(), ..frame }.call().is_err());
}

#[test]
fn a_frame_that_is_too_long_is_refused_before_memory_is_reserved() {
    let mut buffer = BytesMut::from(&u32::MAX.to_le_bytes()[..]);
    assert_eq!(Frame::take(&mut buffer), Err(DecodeError::TooLong(u32::MAX as usize)));
}
