//! The format of a shard log, version 1. All integers are little-endian.
//!
//! A segment is a sequence of batches. Each batch begins at a multiple of [`BLOCK_BYTES`] and is padded with
//! zeros to the next one. The first batch is the segment's head. A batch consists of a header and a payload:
//!
//! ```text
//!  position bytes  field
//!   0       4      magic              "LtB1"
//!   4       4      checksum           CRC32C of bytes 8..length
//!   8       4      length             header and payload, without the padding
//!  12       4      record_count
//!  16       1      kind               1 head, 2 records, 3 command, 4 hard state, 5 durable mark,
//!                                  6 sealed records, 7 head of a pack, 8 bundle, 9 plain bundle
//!  17       1      zero
//!  18       2      receipt_bytes      the end of a payload with records that has their receipts; 0 below format level 3
//!  20       4      previous_checksum  of the previous batch, also across segments; 0 for the first batch
//!  24       8      log_id             random, chosen when the log is created
//!  32       8      segment            number of the segment that contains the batch
//!  40       8      base_offset        of the first record; of the next record if there is none
//!  48       8      index              number of the entry (records, command), from 1; other kinds repeat the last
//!  56       8      term               of the entry; other kinds repeat the last
//!  64       8      timestamp          Unix milliseconds, never less than the previous batch's
//!  72       8      durable_end        position in this segment up to which all was durable when
//!                                     this batch was written
//! ```
//!
//! A payload with records contains for each record: partition key length (2), data length (4), partition key
//! (UTF-8), data. A key length of 0 means that the record has no partition key. An empty payload is a *gap*: its records
//! were lost, and their offsets are not used again.
//!
//! A payload with sealed records is the same, but the caller has encrypted it. This crate does not interpret it.
//!
//! A head's payload is a [`SegmentHead`]. This crate does not interpret the payloads of commands and hard
//! states.
//!
//! A pack consists of its head and of [bundles](crate::bundle). The payload of its head is a [`PackLayout`], followed by the
//! payload of the head that the segment had before.
//!
//! From format level 4 on, other segments have their small entries in [plain bundles](crate::plain_bundle).
//!
//! Later formats must keep the first three fields, by which this version tells their batches from damage.
//!
//! Decoding never panics, and it checks each length against a limit before it uses it.

use model::{Offset, UnixMillis};
use storage::{AlignedBuffer, BLOCK_BYTES};

use crate::index::IndexEntry;
pub use payload::Payload;

mod payload;

pub const HEADER_BYTES: usize = 80;
/// The longest batch, including its header: enough for an AWS request of 10 MiB with all metadata.
pub const BATCH_BYTES_MAX: usize = 16 << 20;
/// The longest field for the hard state in a segment head.
pub(crate) const HARD_STATE_FIELD_BYTES_MAX: usize = 4 << 10;
/// The longest state-machine image in a segment head.
pub const IMAGE_BYTES_MAX: usize = 256 << 10;
/// The bytes before a record's partition key and data.
pub const RECORD_HEADER_BYTES: usize = 6;

const MAGIC: [u8; 4] = *b"LtB1";
/// The checksum covers the bytes from here to the end of the batch.
const CHECKSUM_START: usize = 8;
const INDEX_ENTRY_BYTES: usize = 32;
/// The largest number of index entries of a segment. A segment of 64 MiB has 256, and its pack fewer than 700.
const INDEX_ENTRIES_MAX: usize = 4096;

/// Distinguishes the batches of different logs. A random number that is chosen when the log is created.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LogId(pub u64);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum BatchKind {
    Head = 1,
    /// An entry with user records.
    Records = 2,
    /// An entry for the shard's state machine.
    Command = 3,
    /// The hard state of the replication group. Only the latest one is valid. Not an entry.
    HardState = 4,
    /// Marks that all earlier batches were durable. Not an entry.
    DurableMark = 5,
    /// An entry with encrypted user records.
    SealedRecords = 6,
    PackHead = 7,
    /// Several entries of a pack.
    Bundle = 8,
    /// Several entries of a segment that is not packed.
    PlainBundle = 9,
}

impl BatchKind {
    pub(crate) fn decode(byte: u8) -> Option<BatchKind> {
        match byte {
            1 => Some(BatchKind::Head),
            2 => Some(BatchKind::Records),
            3 => Some(BatchKind::Command),
            4 => Some(BatchKind::HardState),
            5 => Some(BatchKind::DurableMark),
            6 => Some(BatchKind::SealedRecords),
            7 => Some(BatchKind::PackHead),
            8 => Some(BatchKind::Bundle),
            9 => Some(BatchKind::PlainBundle),
            _ => None,
        }
    }

    pub(crate) fn is_in_pack(self) -> bool {
        matches!(self, BatchKind::PackHead | BatchKind::Bundle)
    }

    /// True for entries, which have their own index.
    pub(crate) fn is_entry(self) -> bool {
        matches!(self, BatchKind::Records | BatchKind::SealedRecords | BatchKind::Command)
    }

    pub(crate) fn has_records(self) -> bool {
        matches!(self, BatchKind::Records | BatchKind::SealedRecords)
    }
}

/// The header of a batch. All fields except the magic number are as on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BatchHeader {
    /// The CRC32C of all bytes after this field.
    pub checksum: u32,
    /// The length of the header and the payload, without padding.
    pub length: u32,
    /// The number of records in the payload; 0 for all kinds except `Records` and `SealedRecords`.
    pub record_count: u32,
    pub kind: BatchKind,
    /// The part of `length` that the receipts after the records take.
    pub receipt_bytes: u16,
    pub previous_checksum: u32,
    pub log_id: LogId,
    pub segment: u64,
    pub base_offset: Offset,
    pub index: u64,
    pub term: u64,
    /// The arrival time of the records.
    pub timestamp: UnixMillis,
    /// The position in this segment up to which all data was durable when the batch was written.
    pub durable_end: u64,
}

impl BatchHeader {
    #[must_use]
    pub fn end_offset(&self) -> Offset {
        Offset(self.base_offset.0.saturating_add(u64::from(self.record_count)))
    }

    /// The size of the batch in its segment.
    #[must_use]
    pub fn padded_bytes(&self) -> usize {
        padded(self.length as usize)
    }

    /// The size of the records, which is 0 for other kinds.
    pub(crate) fn record_payload_bytes(&self) -> u64 {
        let bytes = self.without_receipts().length as usize - HEADER_BYTES;
        if self.kind.has_records() { bytes as u64 } else { 0 }
    }

    pub(crate) fn without_receipts(&self) -> BatchHeader {
        let length = self.length - u32::from(self.receipt_bytes);
        BatchHeader { length, receipt_bytes: 0, ..*self }
    }

    pub(crate) fn index_entry(&self, position: u64) -> IndexEntry {
        let BatchHeader { base_offset: offset, index, timestamp, .. } = *self;
        // A scan from here begins with the bundle's first entry.
        let index = index + u64::from(self.kind == BatchKind::PlainBundle);
        IndexEntry { position, offset, index, timestamp }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// There is no magic number: the space is free, or the data is damaged.
    #[error("no batch starts here")]
    NotABatch,
    /// The header requires `needed` bytes, but the input has fewer.
    #[error("batch of {needed} bytes, of which {found} are there")]
    Incomplete { needed: usize, found: usize },
    /// A field of the header has an impossible value.
    #[error("implausible batch header")]
    Implausible,
    /// The data does not match the checksum.
    #[error("checksum {found:#010x}, want {want:#010x}")]
    Checksum { found: u32, want: u32 },
    /// The checksum is correct, but this format does not define the header.
    #[error("a later version of Leat wrote this batch")]
    LaterFormat,
    /// The checksum is correct, but the payload is not that of a bundle.
    #[error("invalid bundle")]
    Bundle,
}

/// Rounds `length` up to whole blocks.
#[must_use]
pub const fn padded(length: usize) -> usize {
    length.div_ceil(BLOCK_BYTES) * BLOCK_BYTES
}

/// Encodes a batch with the payload `parts`, including the padding. Returns it with its header, which has the
/// computed `checksum`, `length` and `receipt_bytes`; the values in `header` are ignored.
///
/// # Panics
/// The batch is longer than [`BATCH_BYTES_MAX`].
#[must_use]
pub fn encode_batch(header: &BatchHeader, parts: &[&[u8]]) -> (BatchHeader, AlignedBuffer) {
    encode_in_place(header, Payload::concat(parts))
}

/// The same as [`encode_batch`], in the memory of the payload.
pub(crate) fn encode_in_place(
    header: &BatchHeader,
    payload: Payload,
) -> (BatchHeader, AlignedBuffer) {
    let Payload { length, receipt_bytes, .. } = payload;
    let mut encoded = payload.into_aligned();
    let header = BatchHeader { receipt_bytes, ..*header };
    (encode_header(MAGIC, &header, &mut encoded[..length]), encoded)
}

/// Writes the header into the start of `batch`, which ends with the payload. Returns it with its checksum and length.
pub(crate) fn encode_header(magic: [u8; 4], header: &BatchHeader, batch: &mut [u8]) -> BatchHeader {
    assert!(batch.len() <= BATCH_BYTES_MAX, "the group commit never forms a batch above the limit");
    let length = u32::try_from(batch.len()).expect("BATCH_BYTES_MAX fits u32");

    let mut head = [0; HEADER_BYTES];
    head[0..4].copy_from_slice(&magic);
    head[8..12].copy_from_slice(&length.to_le_bytes());
    head[12..16].copy_from_slice(&header.record_count.to_le_bytes());
    head[16] = header.kind as u8;
    head[18..20].copy_from_slice(&header.receipt_bytes.to_le_bytes());
    head[20..24].copy_from_slice(&header.previous_checksum.to_le_bytes());
    head[24..32].copy_from_slice(&header.log_id.0.to_le_bytes());
    head[32..40].copy_from_slice(&header.segment.to_le_bytes());
    head[40..48].copy_from_slice(&header.base_offset.0.to_le_bytes());
    head[48..56].copy_from_slice(&header.index.to_le_bytes());
    head[56..64].copy_from_slice(&header.term.to_le_bytes());
    head[64..72].copy_from_slice(&header.timestamp.0.to_le_bytes());
    head[72..80].copy_from_slice(&header.durable_end.to_le_bytes());

    batch[..HEADER_BYTES].copy_from_slice(&head);
    let checksum = crc_fast::crc32_iscsi(&batch[CHECKSUM_START..]);
    batch[4..8].copy_from_slice(&checksum.to_le_bytes());
    BatchHeader { checksum, length, ..*header }
}

/// Reads the batch at the start of `bytes` and verifies its checksum. Further bytes are ignored.
///
/// # Errors
/// See [`DecodeError`]; `Incomplete` means that more input could help. All other errors are final.
pub fn decode_batch(bytes: &[u8]) -> Result<BatchHeader, DecodeError> {
    let (want, length) = decode_frame(bytes)?;
    let Some(batch) = bytes.get(..length) else {
        return Err(DecodeError::Incomplete { needed: length, found: bytes.len() });
    };
    let found = crc_fast::crc32_iscsi(&batch[CHECKSUM_START..]);
    if found != want {
        return Err(DecodeError::Checksum { found, want });
    }
    decode_header(bytes).ok_or(DecodeError::LaterFormat)
}

/// Returns the checksum and the length, which all formats have in common.
fn decode_frame(bytes: &[u8]) -> Result<(u32, usize), DecodeError> {
    let Some(fixed) = bytes.first_chunk::<HEADER_BYTES>() else {
        return Err(DecodeError::Incomplete { needed: HEADER_BYTES, found: bytes.len() });
    };
    let mut fields = Fields { bytes: fixed };
    if fields.array() != Some(MAGIC) {
        return Err(DecodeError::NotABatch);
    }
    let frame = fields.u32().zip(fields.u32().map(|length| length as usize));
    let is_possible = |(_, length): &_| (HEADER_BYTES..=BATCH_BYTES_MAX).contains(length);
    frame.filter(is_possible).ok_or(DecodeError::Implausible)
}

fn decode_header(bytes: &[u8]) -> Option<BatchHeader> {
    decode_frame(bytes).ok()?;
    decode_fields(&bytes[MAGIC.len()..])
}

/// Decodes the part of a header that follows the magic number. The checksum and the length are not verified.
pub(crate) fn decode_fields(bytes: &[u8]) -> Option<BatchHeader> {
    Fields { bytes }.header()
}

/// True when `bytes` begin with neither zeros nor a header of this format. An interrupted write cannot cause that at
/// the start of a segment, because a header lies within one sector.
pub(crate) fn is_unknown_head(bytes: &[u8]) -> bool {
    bytes.iter().take(HEADER_BYTES).any(|byte| *byte != 0) && decode_header(bytes).is_none()
}

/// True when `bytes` begin with a header that names this segment, but that this format does not define. Old content
/// of a recycled file names other segments.
pub(crate) fn is_unknown_batch(bytes: &[u8], log_id: LogId, segment: u64) -> bool {
    let names = [log_id.0, segment].map(u64::to_le_bytes);
    bytes.get(24..40) == Some(names.as_flattened()) && decode_header(bytes).is_none()
}

/// The payload of a segment's first batch.
///
/// The head repeats data that would otherwise be lost when earlier segments are trimmed. It also contains the
/// final state of the previous segment, so that opening a log does not have to scan sealed segments.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SegmentHead {
    /// The previous segment; `None` in the first segment of a log, and after a reset.
    pub previous: Option<PreviousSegment>,
    /// The latest hard state and the terms of the previous segment, as `terms.rs` specifies.
    pub hard_state: Vec<u8>,
    /// The index of the last entry whose commands `image` includes. After a reset, the log may not have it yet.
    pub image_index: u64,
    /// The image of the state machine; empty when there is none.
    pub image: Vec<u8>,
}

/// The state of a sealed segment, stored in the head of the next segment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PreviousSegment {
    pub number: u64,
    /// The end of the last batch, before any packing. Data after it is not part of the log.
    pub end_position: u64,
    pub index: Vec<IndexEntry>,
}

impl SegmentHead {
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        match &self.previous {
            None => bytes.push(0),
            Some(previous) => {
                bytes.push(1);
                bytes.extend(previous.number.to_le_bytes());
                bytes.extend(previous.end_position.to_le_bytes());
                put_index(&mut bytes, &previous.index);
            }
        }
        put_length(&mut bytes, self.hard_state.len());
        bytes.extend(&self.hard_state);
        bytes.extend(self.image_index.to_le_bytes());
        put_length(&mut bytes, self.image.len());
        bytes.extend(&self.image);
        bytes
    }

    /// Decodes a payload that [`encode`](Self::encode) created. Returns `None` for any other input.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<SegmentHead> {
        let mut fields = Fields { bytes };
        let previous = match fields.u8()? {
            0 => None,
            1 => Some(fields.previous_segment()?),
            _ => return None,
        };
        let hard_state = fields.bytes_up_to(HARD_STATE_FIELD_BYTES_MAX)?.to_vec();
        let image_index = fields.u64()?;
        let image = fields.bytes_up_to(IMAGE_BYTES_MAX)?.to_vec();
        fields.bytes.is_empty().then_some(SegmentHead { previous, hard_state, image_index, image })
    }
}

/// Describes the file of a pack. It replaces the position and the index that the next head has for this segment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PackLayout {
    pub sizes: PackedSizes,
    /// The end of the last bundle.
    pub end_position: u64,
    pub index: Vec<IndexEntry>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PackedSizes {
    /// The end position of the segment before packing.
    pub unpacked_bytes: u64,
    /// The payloads of the entries with records.
    pub record_bytes: u64,
}

impl PackLayout {
    /// The size of a pack's head with its padding.
    pub(crate) fn head_bytes(bundles: usize, segment_head_bytes: usize) -> usize {
        let fixed = 3 * size_of::<u64>() + size_of::<u32>();
        padded(HEADER_BYTES + fixed + bundles * INDEX_ENTRY_BYTES + segment_head_bytes)
    }

    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let fields = [self.sizes.unpacked_bytes, self.sizes.record_bytes, self.end_position];
        let mut bytes = fields.map(u64::to_le_bytes).concat();
        put_index(&mut bytes, &self.index);
        bytes
    }

    /// Decodes the layout at the start of a payload, and also returns the remaining bytes.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<(PackLayout, &[u8])> {
        let mut fields = Fields { bytes };
        let sizes = PackedSizes { unpacked_bytes: fields.u64()?, record_bytes: fields.u64()? };
        let layout = PackLayout { sizes, end_position: fields.u64()?, index: fields.index()? };
        Some((layout, fields.bytes))
    }
}

fn put_index(bytes: &mut Vec<u8>, index: &[IndexEntry]) {
    put_length(bytes, index.len());
    for entry in index {
        let fields = [entry.position, entry.offset.0, entry.index, entry.timestamp.0];
        bytes.extend(fields.map(u64::to_le_bytes).as_flattened());
    }
}

fn put_length(bytes: &mut Vec<u8>, length: usize) {
    bytes.extend(u32::try_from(length).expect("all parts of a head are bounded").to_le_bytes());
}

/// Decodes the first record of a payload. Returns its partition key, its data and the remaining bytes.
#[inline]
pub(crate) fn decode_record(payload: &[u8]) -> Option<(&str, &[u8], &[u8])> {
    let mut fields = Fields { bytes: payload };
    let key_bytes = usize::from(fields.u16()?);
    let data_bytes = fields.u32()? as usize;
    let key = str::from_utf8(fields.take(key_bytes)?).ok()?;
    let data = fields.take(data_bytes)?;
    Some((key, data, fields.bytes))
}

/// Appends a record without its data to a payload. The caller appends `data_bytes` of data.
#[inline]
pub(crate) fn encode_record_head(partition_key: &str, data_bytes: usize, payload: &mut Vec<u8>) {
    let key_bytes = u16::try_from(partition_key.len()).expect("a partition key is at most 1 KiB");
    payload.reserve(RECORD_HEADER_BYTES + partition_key.len() + data_bytes);
    let data_bytes = u32::try_from(data_bytes).expect("a record is at most 10 MiB");
    payload.extend(key_bytes.to_le_bytes());
    payload.extend(data_bytes.to_le_bytes());
    payload.extend(partition_key.as_bytes());
}

/// Reads little-endian fields from the start of a slice.
struct Fields<'a> {
    bytes: &'a [u8],
}

impl<'a> Fields<'a> {
    #[inline]
    fn take(&mut self, count: usize) -> Option<&'a [u8]> {
        let (taken, rest) = self.bytes.split_at_checked(count)?;
        self.bytes = rest;
        Some(taken)
    }

    fn array<const N: usize>(&mut self) -> Option<[u8; N]> {
        self.take(N)?.try_into().ok()
    }

    fn u8(&mut self) -> Option<u8> {
        self.array().map(u8::from_le_bytes)
    }

    #[inline]
    fn u16(&mut self) -> Option<u16> {
        self.array().map(u16::from_le_bytes)
    }

    #[inline]
    fn u32(&mut self) -> Option<u32> {
        self.array().map(u32::from_le_bytes)
    }

    fn u64(&mut self) -> Option<u64> {
        self.array().map(u64::from_le_bytes)
    }

    fn bytes_up_to(&mut self, bytes_max: usize) -> Option<&'a [u8]> {
        let length = self.u32()? as usize;
        if bytes_max < length {
            return None;
        }
        self.take(length)
    }

    /// Reads a header after the magic number. Returns `None` when a field has an impossible value.
    fn header(&mut self) -> Option<BatchHeader> {
        let checksum = self.u32()?;
        let length = self.u32()?;
        let record_count = self.u32()?;
        let kind = BatchKind::decode(self.u8()?)?;
        let (zero, receipt_bytes) = (self.u8()?, self.u16()?);
        let header = BatchHeader {
            checksum,
            length,
            record_count,
            kind,
            receipt_bytes,
            previous_checksum: self.u32()?,
            log_id: LogId(self.u64()?),
            segment: self.u64()?,
            base_offset: Offset(self.u64()?),
            index: self.u64()?,
            term: self.u64()?,
            timestamp: UnixMillis(self.u64()?),
            durable_end: self.u64()?,
        };
        let count_fits = kind.has_records() == (record_count != 0);
        let receipts_fit = receipt_bytes == 0
            || kind.has_records() && HEADER_BYTES + usize::from(receipt_bytes) < length as usize;
        (count_fits && receipts_fit && zero == 0).then_some(header)
    }

    fn previous_segment(&mut self) -> Option<PreviousSegment> {
        Some(PreviousSegment {
            number: self.u64()?,
            end_position: self.u64()?,
            index: self.index()?,
        })
    }

    fn index(&mut self) -> Option<Vec<IndexEntry>> {
        let count = self.u32()? as usize;
        if INDEX_ENTRIES_MAX < count || self.bytes.len() < count * INDEX_ENTRY_BYTES {
            return None;
        }
        (0..count).map(|_| self.index_entry()).collect()
    }

    fn index_entry(&mut self) -> Option<IndexEntry> {
        Some(IndexEntry {
            position: self.u64()?,
            offset: Offset(self.u64()?),
            index: self.u64()?,
            timestamp: UnixMillis(self.u64()?),
        })
    }
}

#[cfg(test)]
mod tests;
