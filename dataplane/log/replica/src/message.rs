//! The messages between replicas. All integers are little-endian.
//!
//! ```text
//!  bytes  field
//!  4      checksum    CRC32C of all that follows
//!  1      kind
//!  1      reject      1 in a negative reply
//!  80     term, log id, sender, receiver, the sender's clock, log term, index, commit, commit term, reject hint
//!  1 + n  context
//!  rest   Append: entries after `index`, each with term (8), header (13 or 15), length (4) and payload. Reset: see `reset.rs`
//! ```
//!
//! The library's own encoding is not used: its parser has no limit on nesting, and the library panics on values that
//! [`decode`] refuses.

use bytes::{Buf, BufMut, Bytes, BytesMut};
use crc_fast::{CrcAlgorithm, Digest};
use membership::Members;
use model::UnixMillis;
use raft::eraftpb::{Entry, Message, MessageType};
use shard_log::LogId;
use shard_log::format::{BATCH_BYTES_MAX, HEADER_BYTES};

use crate::entry::EntryHeader;
use crate::members::MembersFormat;
use crate::reset::Reset;

const FIXED_BYTES: usize = 87;
const ENTRY_BYTES: usize = 8 + EntryHeader::BYTES_MAX + 4;
/// A smaller payload is copied into its message. Otherwise it would keep a much larger buffer in memory.
const SHARED_BYTES_MIN: usize = 16 << 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum MessageKind {
    /// Only tells the sender's time, while no other messages do.
    Clock,
    PreVote,
    PreVoteReply,
    Vote,
    VoteReply,
    Append,
    AppendReply,
    Heartbeat,
    HeartbeatReply,
    Reset,
    /// A leader that steps down asks the receiver to begin an election at once.
    TimeoutNow,
    /// The leader asks for the replica on a wanted pod that has no member.
    Invitation,
    /// The answer to an invitation, and to a leader's message for an earlier replica on the same pod.
    Introduction,
    /// The preferred leader asks the current one to step down.
    LeadershipRequest,
    /// Belongs to no group. Its term is the epoch of the sender's pod.
    PodHeartbeat,
    /// Asks a pod for a heartbeat.
    PodPing,
}

// The library does not get these messages. They borrow types that it never sends.
pub(crate) const CLOCK: MessageType = MessageType::MsgBeat;
pub(crate) const INVITATION: MessageType = MessageType::MsgCheckQuorum;
pub(crate) const INTRODUCTION: MessageType = MessageType::MsgHup;
pub(crate) const LEADERSHIP_REQUEST: MessageType = MessageType::MsgTransferLeader;
pub(crate) const POD_HEARTBEAT: MessageType = MessageType::MsgUnreachable;
pub(crate) const POD_PING: MessageType = MessageType::MsgSnapStatus;

/// The position in this list is the number of a kind.
const KINDS: [(MessageKind, MessageType); 16] = [
    (MessageKind::Clock, CLOCK),
    (MessageKind::PreVote, MessageType::MsgRequestPreVote),
    (MessageKind::PreVoteReply, MessageType::MsgRequestPreVoteResponse),
    (MessageKind::Vote, MessageType::MsgRequestVote),
    (MessageKind::VoteReply, MessageType::MsgRequestVoteResponse),
    (MessageKind::Append, MessageType::MsgAppend),
    (MessageKind::AppendReply, MessageType::MsgAppendResponse),
    (MessageKind::Heartbeat, MessageType::MsgHeartbeat),
    (MessageKind::HeartbeatReply, MessageType::MsgHeartbeatResponse),
    (MessageKind::Reset, MessageType::MsgSnapshot),
    (MessageKind::TimeoutNow, MessageType::MsgTimeoutNow),
    (MessageKind::Invitation, INVITATION),
    (MessageKind::Introduction, INTRODUCTION),
    (MessageKind::LeadershipRequest, LEADERSHIP_REQUEST),
    (MessageKind::PodHeartbeat, POD_HEARTBEAT),
    (MessageKind::PodPing, POD_PING),
];

impl MessageKind {
    /// True for the messages that only the leader of their term sends.
    #[must_use]
    pub fn is_from_leader(self) -> bool {
        use MessageKind::{Append, Heartbeat, Invitation, Reset};
        matches!(self, Append | Heartbeat | Reset | Invitation)
    }

    /// True for the messages that belong to no group.
    #[must_use]
    pub fn is_between_pods(self) -> bool {
        matches!(self, MessageKind::PodHeartbeat | MessageKind::PodPing)
    }
}

/// The first fields of a message, for a transport that treats kinds differently.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct MessageSummary {
    pub kind: MessageKind,
    pub term: u64,
    /// True for the messages of elections, and for heartbeats that confirm no read. A few milliseconds do not matter to them.
    pub can_wait: bool,
}

impl MessageSummary {
    /// Does not verify the checksum.
    #[must_use]
    pub fn of(bytes: &[u8]) -> Option<MessageSummary> {
        use MessageKind::{
            Clock, Heartbeat, HeartbeatReply, PreVote, PreVoteReply, Vote, VoteReply,
        };
        let (kind, _) = *KINDS.get(usize::from(*bytes.get(4)?))?;
        let can_wait = match kind {
            Clock | PreVote | PreVoteReply | Vote | VoteReply => true,
            // Only a confirmation has a context.
            Heartbeat | HeartbeatReply => bytes.len() == FIXED_BYTES,
            _ => false,
        };
        Some(MessageSummary { kind, term: bytes.get(6..)?.try_get_u64_le().ok()?, can_wait })
    }
}

/// What a heartbeat or its reply tells beyond Raft. The library leaves `index` and `log_term` empty in both.
#[derive(Clone, Copy, Default)]
pub(crate) struct HeartbeatExtras {
    /// These two are the library's.
    pub(crate) term: u64,
    pub(crate) commit: u64,
    /// The epoch of the sender's pod, if the receiver may sleep.
    pub(crate) epoch: Option<u64>,
    /// True when the group can do without the receiver.
    pub(crate) are_others_in_sync: bool,
    /// True when the sender should lead only if no other replica can.
    pub(crate) is_suspect: bool,
    /// True when only the reserve of the sender's disk is free.
    pub(crate) is_reserve_reached: bool,
    /// True when the sender has to pack segments before it takes more old entries.
    pub(crate) is_catch_up_paused: bool,
    /// The library limits `commit` to the entries that the receiver has. Earlier versions send 0 here.
    pub(crate) leader_commit: u64,
}

impl HeartbeatExtras {
    /// Returns the default for other messages.
    pub(crate) fn of(message: &Message) -> HeartbeatExtras {
        match message.msg_type {
            MessageType::MsgHeartbeat | MessageType::MsgHeartbeatResponse => HeartbeatExtras {
                term: message.term,
                commit: message.commit,
                epoch: Some(message.index).filter(|epoch| *epoch != 0),
                are_others_in_sync: message.log_term & 1 != 0,
                is_suspect: message.log_term & 2 != 0,
                is_reserve_reached: message.log_term & 4 != 0,
                is_catch_up_paused: message.log_term & 8 != 0,
                leader_commit: message.log_term >> 8,
            },
            _ => HeartbeatExtras::default(),
        }
    }

    pub(crate) fn add_to(self, message: &mut Message) {
        message.index = self.epoch.unwrap_or(0);
        message.log_term = u64::from(self.are_others_in_sync)
            | u64::from(self.is_suspect) << 1
            | u64::from(self.is_reserve_reached) << 2
            | u64::from(self.is_catch_up_paused) << 3
            | self.leader_commit << 8;
    }
}

#[derive(Debug, PartialEq)]
pub(crate) struct Received {
    pub(crate) kind: MessageKind,
    pub(crate) log: LogId,
    pub(crate) clock: UnixMillis,
    pub(crate) message: Message,
}

/// Returns the parts of the message. The messages to all followers share the large payloads.
pub(crate) fn encode(message: &Message, log: LogId, clock: UnixMillis) -> Vec<Bytes> {
    let kind = KINDS.iter().position(|(_, known)| *known == message.msg_type);
    let reset = &message.get_snapshot().data;
    let lengths = message.entries.iter().map(|entry| entry.data.len());
    let copied: usize = lengths.filter(|length| *length < SHARED_BYTES_MIN).sum();
    let entries = message.entries.len() * ENTRY_BYTES + copied;
    let mut bytes =
        BytesMut::with_capacity(FIXED_BYTES + message.context.len() + entries + reset.len());
    bytes.put_u32_le(0);
    bytes.put_u8(kind.expect("followers forward neither proposals nor reads") as u8);
    bytes.put_u8(u8::from(message.reject));
    let Message { term, from, to, log_term, index, commit, commit_term, reject_hint, .. } =
        *message;
    for number in
        [term, log.0, from, to, clock.0, log_term, index, commit, commit_term, reject_hint]
    {
        bytes.put_u64_le(number);
    }
    bytes.put_u8(u8::try_from(message.context.len()).expect("a number or a word"));
    bytes.put_slice(&message.context);
    // Each piece of `bytes`, with the shared payload that follows it.
    let mut pieces = Vec::new();
    for entry in &message.entries {
        bytes.put_u64_le(entry.term);
        EntryHeader::of(entry).encode(&mut bytes);
        bytes.put_u32_le(u32::try_from(entry.data.len()).expect("an entry fits into a batch"));
        if entry.data.len() < SHARED_BYTES_MIN {
            bytes.put_slice(&entry.data);
        } else {
            pieces.push((bytes.split(), entry.data.clone()));
        }
    }
    bytes.put_slice(reset);
    pieces.push((bytes, Bytes::new()));
    set_checksum(&mut pieces);
    let parts = pieces.into_iter().flat_map(|(piece, payload)| [piece.freeze(), payload]);
    parts.filter(|part| !part.is_empty()).collect()
}

fn set_checksum(pieces: &mut [(BytesMut, Bytes)]) {
    let mut digest = Digest::new(CrcAlgorithm::Crc32Iscsi);
    for (index, (piece, payload)) in pieces.iter().enumerate() {
        digest.update(if index == 0 { &piece[4..] } else { piece });
        digest.update(payload);
    }
    pieces[0].0[..4].copy_from_slice(&digest.finalize().to_le_bytes()[..4]);
}

/// Returns `None` for a damaged or impossible message.
pub(crate) fn decode(mut bytes: Bytes, format: &MembersFormat) -> Option<Received> {
    if bytes.len() < FIXED_BYTES || bytes.get_u32_le() != crc_fast::crc32_iscsi(&bytes) {
        return None;
    }
    let (kind, msg_type) = *KINDS.get(usize::from(bytes.get_u8()))?;
    let reject = bytes.get_u8() != 0;
    let [term, log, from, to, clock, log_term, index, commit, commit_term, reject_hint] =
        std::array::from_fn(|_| bytes.get_u64_le());
    let context_bytes = usize::from(bytes.get_u8());
    let mut message = Message {
        msg_type,
        reject,
        term,
        from,
        to,
        log_term,
        index,
        commit,
        commit_term,
        reject_hint,
        context: split(&mut bytes, context_bytes)?,
        ..Message::default()
    };
    match kind {
        MessageKind::Append => {
            message.entries = decode_entries(bytes, &message)?.into();
            message.entries.iter_mut().for_each(|entry| format.mark(entry));
        }
        MessageKind::Reset => {
            let reset = Reset::decode(bytes)?;
            let members = (format.in_image)(&reset.image.bytes).filter(Members::is_valid)?;
            message.set_snapshot(reset.to_snapshot(&members));
        }
        _ if bytes.is_empty() => {}
        _ => return None,
    }
    // The library takes a message without a term for one of its own.
    let is_valid = from != 0 && (term != 0 || kind == MessageKind::Clock);
    is_valid.then_some(Received { kind, log: LogId(log), clock: UnixMillis(clock), message })
}

fn decode_entries(mut bytes: Bytes, message: &Message) -> Option<Vec<Entry>> {
    let mut entries = Vec::new();
    let (mut index, mut term_min) = (message.index, message.log_term.max(1));
    while !bytes.is_empty() {
        let term = bytes.try_get_u64_le().ok()?;
        let header = EntryHeader::decode(&mut bytes)?;
        let length = bytes.try_get_u32_le().ok()? as usize;
        let length_min =
            if header.receipt_bytes == 0 { 0 } else { usize::from(header.receipt_bytes) + 1 };
        if !(term_min..=message.term).contains(&term)
            || !(length_min..=BATCH_BYTES_MAX - HEADER_BYTES).contains(&length)
        {
            return None;
        }
        (index, term_min) = (index.checked_add(1)?, term);
        entries.push(header.with_data(index, term, split(&mut bytes, length)?));
    }
    Some(entries)
}

fn split(bytes: &mut Bytes, length: usize) -> Option<Bytes> {
    (length <= bytes.len()).then(|| bytes.split_to(length))
}

#[cfg(test)]
mod tests {
    use model::Offset;
    use shard_log::{EntryKind, Position};

    use super::*;
    use crate::reset::Image;

    const FORMAT: MembersFormat =
        MembersFormat { in_command: |_| None, in_image: |_| Some(members()) };

    fn members() -> Members {
        Members::founded_by(1, "pod".into())
    }

    fn append(terms: &[u64]) -> Message {
        let header =
            EntryHeader { kind: EntryKind::Records(2), timestamp: UnixMillis(9), receipt_bytes: 0 };
        let entry = |(index, term): (u64, &u64)| header.with_data(index, *term, "records".into());
        Message {
            msg_type: MessageType::MsgAppend,
            term: 5,
            from: 1,
            to: 2,
            log_term: 3,
            index: 7,
            commit: 6,
            entries: (8..).zip(terms).map(entry).collect(),
            ..Message::default()
        }
    }

    fn encode_whole(message: &Message) -> Bytes {
        encode(message, LogId(4), UnixMillis(8)).concat().into()
    }

    fn round_trip(message: &Message) -> Option<Message> {
        let received = decode(encode_whole(message), &FORMAT)?;
        assert_eq!((received.log, received.clock), (LogId(4), UnixMillis(8)));
        Some(received.message)
    }

    #[test]
    fn messages_arrive_unchanged() {
        let base = Position { index: 3, term: 2, offset: Offset(40), timestamp: UnixMillis(1) };
        let reset = Reset { base, image: Image { index: 9, bytes: "image".into() } };
        let mut snapshot = Message { msg_type: MessageType::MsgSnapshot, ..append(&[]) };
        snapshot.set_snapshot(reset.to_snapshot(&members()));
        let vote = Message {
            msg_type: MessageType::MsgRequestVoteResponse,
            reject: true,
            reject_hint: 11,
            commit_term: 12,
            context: raft::CAMPAIGN_TRANSFER.into(),
            ..append(&[])
        };
        for message in [append(&[3, 5, 5]), snapshot, vote] {
            assert_eq!(round_trip(&message), Some(message));
        }
    }

    #[test]
    fn receipts_arrive_with_their_records_or_can_be_left_out() {
        let with_receipts = |receipt_bytes| {
            let mut message = append(&[3]);
            let header = EntryHeader { receipt_bytes, ..EntryHeader::of(&message.entries[0]) };
            message.entries[0] = header.with_data(8, 3, "records receipts".into());
            message
        };
        let mut message = with_receipts(9);
        assert_eq!(round_trip(&message).as_ref(), Some(&message));
        crate::entry::remove_receipts(&mut message.entries[0]);
        assert_eq!(message, append(&[3]));
        assert_eq!(round_trip(&with_receipts(16)), None);
    }

    #[test]
    fn only_large_payloads_are_shared() {
        const MIN: usize = SHARED_BYTES_MIN;
        for lengths in [[MIN, 0, MIN + 1], [MIN - 1, MIN, 1], [MIN; 3]] {
            let mut message = append(&[3, 5, 5]);
            for (entry, length) in message.entries.iter_mut().zip(lengths) {
                entry.data = vec![entry.index as u8; length].into();
            }
            let parts = encode(&message, LogId(4), UnixMillis(8));
            for Entry { data, .. } in &message.entries {
                let is_shared = parts.iter().any(|part| part.as_ptr() == data.as_ptr());
                assert_eq!(is_shared, MIN <= data.len());
            }
            assert_eq!(round_trip(&message), Some(message));
        }
    }

    #[test]
    fn messages_for_writes_and_reads_cannot_wait() {
        let heartbeat = Message { msg_type: MessageType::MsgHeartbeat, ..append(&[]) };
        let confirmation = Message { context: "1".into(), ..heartbeat.clone() };
        for (message, can_wait) in [(heartbeat, true), (confirmation, false), (append(&[]), false)]
        {
            let summary = MessageSummary::of(&encode(&message, LogId(4), UnixMillis(8))[0]);
            assert_eq!(summary.unwrap().can_wait, can_wait, "{message:?}");
        }
    }

    #[test]
    fn damaged_and_shortened_messages_are_refused() {
        let bytes = encode_whole(&append(&[3, 5]));
        for at in 0..bytes.len() {
            let mut damaged = bytes.to_vec();
            damaged[at] ^= 1;
            assert_eq!(decode(damaged.into(), &FORMAT), None, "byte {at}");
            assert_eq!(decode(bytes.slice(..at), &FORMAT), None, "{at} bytes");
        }
    }

    #[test]
    fn impossible_messages_are_refused() {
        let without_term = Message { term: 0, ..append(&[]) };
        let beyond_last_index = Message { index: u64::MAX, ..append(&[3]) };
        for message in
            [append(&[2]), append(&[6]), append(&[5, 4]), without_term, beyond_last_index]
        {
            assert_eq!(round_trip(&message), None, "{message:?}");
        }
    }
}
