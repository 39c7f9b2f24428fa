//! The parts that calls and replies share, and their encoding.

use bytes::{Buf, BufMut, Bytes, BytesMut};
use model::{HashKey, Offset, Positions, Receipt, RecordNumber, ShardId, UnixMillis};

/// Identifies a shard among all streams.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ShardRef {
    /// The `StreamUid` of the catalog.
    pub stream: u64,
    pub shard: ShardId,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// The offset after the last committed record.
    pub commit_end: Offset,
    /// The arrival time of that record.
    pub tip_timestamp: UnixMillis,
    pub closed_at: Option<UnixMillis>,
    /// Why the shard refuses writes, if it does.
    pub unavailable: Option<Refusal>,
    /// Only replicas of a replicated shard report a leader.
    pub leader: Option<Leader>,
    /// The records before this offset may be only in a bucket.
    pub uploaded_end: Offset,
}

/// The leader of a replicated shard. Among several reports, the one with the highest term counts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leader {
    pub term: u64,
    pub pod: String,
}

/// A batch of records, decrypted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReceivedBatch {
    pub base_offset: Offset,
    pub timestamp: UnixMillis,
    /// True when the records are encrypted on disk; here they are decrypted.
    pub is_sealed: bool,
    /// The records in the encoding of the log.
    pub payload: Bytes,
}

/// Why a node refused a call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The shard was closed by a reshard.
    Closed,
    /// The shard's throughput is exceeded. Retry after this number of milliseconds.
    Throttled(u64),
    DiskFull,
    /// The shard's log failed, with the reason.
    Failed(String),
    /// This node does not have the shard, or does not have it yet.
    NotHere,
    /// The data key of this number could not be decrypted. 0: the data key does not exist yet.
    NoKey(u32),
    TooManyConsumers,
    /// Another process holds the consumer's lease.
    NotHeld,
    /// This replica of the shard does not lead it. The call had no effect.
    NotLeader,
    /// Some records of the append are stored already, with these receipts.
    Duplicate(Vec<Receipt>),
    /// The shard lacks receipts that the append relies on. It ends at this offset.
    ReceiptsForgotten(Offset),
    /// These high-water marks cover some records of the append.
    Replayed(Vec<RecordNumber>),
}

const REFUSAL_TEXT_BYTES_MAX: usize = 4096;
pub(crate) const POD_BYTES_MAX: usize = 253;
/// Precedes the leader in a progress. No refusal has this number.
const LEADER: u8 = 128;
/// The same for the uploaded end.
const UPLOADED_END: u8 = 127;

pub(crate) fn put_shard(body: &mut BytesMut, shard: ShardRef) {
    body.put_u64_le(shard.stream);
    body.put_u32_le(shard.shard.0);
}

pub(crate) fn get_shard(body: &mut Bytes) -> Option<ShardRef> {
    let stream = get_u64(body)?;
    Some(ShardRef { stream, shard: ShardId(get_u32(body)?) })
}

pub(crate) fn put_refusal(body: &mut BytesMut, refusal: &Refusal) {
    match refusal {
        Refusal::Closed => body.put_u8(1),
        Refusal::Throttled(millis) => {
            body.put_u8(2);
            body.put_u64_le(*millis);
        }
        Refusal::DiskFull => body.put_u8(3),
        Refusal::Failed(why) => {
            body.put_u8(4);
            let length = why.floor_char_boundary(REFUSAL_TEXT_BYTES_MAX);
            put_bytes(body, &why.as_bytes()[..length]);
        }
        Refusal::NotHere => body.put_u8(5),
        Refusal::NoKey(number) => {
            body.put_u8(6);
            body.put_u32_le(*number);
        }
        Refusal::TooManyConsumers => body.put_u8(7),
        Refusal::NotHeld => body.put_u8(8),
        Refusal::NotLeader => body.put_u8(9),
        Refusal::Duplicate(receipts) => {
            body.put_u8(10);
            body.put_u16_le(u16::try_from(receipts.len()).expect("no two have the same position"));
            for Receipt { positions, first, timestamp } in receipts {
                positions.encode(body);
                body.put_u64_le(first.0);
                body.put_u64_le(timestamp.0);
            }
        }
        Refusal::ReceiptsForgotten(end) => {
            body.put_u8(11);
            body.put_u64_le(end.0);
        }
        Refusal::Replayed(marks) => {
            body.put_u8(12);
            body.put_u16_le(u16::try_from(marks.len()).expect("an append has few producers"));
            marks.iter().for_each(|mark| mark.encode(body));
        }
    }
}

pub(crate) fn get_refusal(body: &mut Bytes) -> Option<Refusal> {
    Some(match get_u8(body)? {
        1 => Refusal::Closed,
        2 => Refusal::Throttled(get_u64(body)?),
        3 => Refusal::DiskFull,
        4 => Refusal::Failed(get_text(body, REFUSAL_TEXT_BYTES_MAX)?),
        5 => Refusal::NotHere,
        6 => Refusal::NoKey(get_u32(body)?),
        7 => Refusal::TooManyConsumers,
        8 => Refusal::NotHeld,
        9 => Refusal::NotLeader,
        10 => Refusal::Duplicate(
            (0..get_u16(body)?).map(|_| get_receipt(body)).collect::<Option<_>>()?,
        ),
        11 => Refusal::ReceiptsForgotten(get_offset(body)?),
        12 => Refusal::Replayed(
            (0..get_u16(body)?).map(|_| RecordNumber::decode(body)).collect::<Option<_>>()?,
        ),
        _ => return None,
    })
}

fn get_receipt(body: &mut Bytes) -> Option<Receipt> {
    let (positions, first) = (Positions::decode(body)?, get_offset(body)?);
    Some(Receipt { positions, first, timestamp: UnixMillis(get_u64(body)?) })
}

pub(crate) fn put_progress(body: &mut BytesMut, progress: &Progress) {
    body.put_u64_le(progress.commit_end.0);
    body.put_u64_le(progress.tip_timestamp.0);
    // 0 encodes `None`: no shard was closed in 1970.
    body.put_u64_le(progress.closed_at.map_or(0, |at| at.0));
    if let Some(Leader { term, pod }) = &progress.leader {
        body.put_u8(LEADER);
        body.put_u64_le(*term);
        put_bytes(body, pod.as_bytes());
    }
    if progress.uploaded_end != Offset::FIRST {
        body.put_u8(UPLOADED_END);
        body.put_u64_le(progress.uploaded_end.0);
    }
    match &progress.unavailable {
        None => body.put_u8(0),
        Some(refusal) => put_refusal(body, refusal),
    }
}

pub(crate) fn get_progress(body: &mut Bytes) -> Option<Progress> {
    let (commit_end, tip_timestamp) = (get_offset(body)?, UnixMillis(get_u64(body)?));
    let closed_at = Some(get_u64(body)?).filter(|at| *at != 0).map(UnixMillis);
    let mut leader = None;
    if body.first() == Some(&LEADER) {
        body.advance(1);
        leader = Some(Leader { term: get_u64(body)?, pod: get_text(body, POD_BYTES_MAX)? });
    }
    let mut uploaded_end = Offset::FIRST;
    if body.first() == Some(&UPLOADED_END) {
        body.advance(1);
        uploaded_end = get_offset(body).filter(|end| *end != Offset::FIRST)?;
    }
    let unavailable = match body.first()? {
        0 => {
            body.advance(1);
            None
        }
        _ => Some(get_refusal(body)?),
    };
    Some(Progress { commit_end, tip_timestamp, closed_at, unavailable, leader, uploaded_end })
}

/// Length-prefixed bytes.
pub(crate) fn put_bytes(body: &mut BytesMut, bytes: &[u8]) {
    put_bytes_length(body, bytes.len());
    body.put_slice(bytes);
}

pub(crate) fn put_bytes_length(body: &mut BytesMut, length: usize) {
    body.put_u32_le(u32::try_from(length).expect("a frame fits 4 GiB"));
}

/// Length-prefixed bytes, without a copy. `None` if the body is shorter than the length.
pub(crate) fn get_bytes(body: &mut Bytes) -> Option<Bytes> {
    let length = get_u32(body)? as usize;
    (length <= body.len()).then(|| body.split_to(length))
}

pub(crate) fn get_text(body: &mut Bytes, bytes_max: usize) -> Option<String> {
    let bytes = get_bytes(body).filter(|bytes| bytes.len() <= bytes_max)?;
    String::from_utf8(bytes.into()).ok()
}

pub(crate) fn get_u8(body: &mut Bytes) -> Option<u8> {
    body.try_get_u8().ok()
}

pub(crate) fn get_u16(body: &mut Bytes) -> Option<u16> {
    body.try_get_u16_le().ok()
}

pub(crate) fn get_u32(body: &mut Bytes) -> Option<u32> {
    body.try_get_u32_le().ok()
}

/// The largest offset that has a sequence number. Arithmetic on it does not overflow.
const OFFSET_MAX: u64 = i64::MAX as u64;

pub(crate) fn get_offset(body: &mut Bytes) -> Option<Offset> {
    get_u64(body).filter(|offset| *offset <= OFFSET_MAX).map(Offset)
}

pub(crate) fn get_hash_key(body: &mut Bytes) -> Option<HashKey> {
    body.try_get_u128_le().ok().map(HashKey)
}

pub(crate) fn get_u64(body: &mut Bytes) -> Option<u64> {
    body.try_get_u64_le().ok()
}
