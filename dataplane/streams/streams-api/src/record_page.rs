//! A page of records: the response of GetRecords, or an event of SubscribeToShard.

use aws_protocol::codec::{encode, encode_with_capacity};
use aws_protocol::{Encoding, Timestamp};
use base64_simd::STANDARD;
use bytes::Bytes;
use model::{SequenceNumber, SequenceNumberFormatter, Shard, UnixMillis};
use serde::Serialize;

use crate::shapes::{ChildShard, Record, record_encryption};

/// A record of the log, with its arrival time.
pub(crate) type StoredRecord<'a> = (shard_log::Record<'a>, UnixMillis);

const JSON_START: &[u8] = br#"{"Records":["#;
/// The names of a record's members, its sequence number, timestamp and type of encryption, and the padding of base64.
const RECORD_BYTES: usize = 180;
/// The members beside the records.
const OTHER_BYTES: usize = 512;

pub(crate) struct RecordPage<'a> {
    pub(crate) shard: &'a Shard,
    pub(crate) records: Vec<StoredRecord<'a>>,
    pub(crate) next: Next,
    pub(crate) millis_behind_latest: u64,
}

/// Where the client continues.
pub(crate) enum Next {
    Iterator(String),
    SequenceNumber(String),
    /// The end of a closed shard.
    Children(Vec<ChildShard>),
}

#[derive(Default, Serialize)]
#[serde(rename_all = "PascalCase")]
struct Shape<'a> {
    records: Vec<Record<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    next_shard_iterator: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    continuation_sequence_number: Option<&'a str>,
    millis_behind_latest: u64,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    child_shards: &'a [ChildShard],
}

impl RecordPage<'_> {
    /// The most records, and the most bytes of their keys and data, for a page of about `page_bytes`.
    pub(crate) fn limits(page_bytes: usize, records_max: usize) -> (usize, usize) {
        let records = records_max.min(page_bytes / 2 / RECORD_BYTES).max(1);
        (records, page_bytes.saturating_sub(OTHER_BYTES + records * RECORD_BYTES) / 4 * 3)
    }

    pub(crate) fn encode(&self, encoding: Encoding) -> Bytes {
        match encoding {
            Encoding::Json => self.to_json(),
            _ => self.serialize(encoding),
        }
    }

    fn serialize(&self, encoding: Encoding) -> Bytes {
        let records = self.records.iter();
        let records = records.map(|(record, arrived)| Record::of(self.shard, record, *arrived));
        let shape = Shape { records: records.collect(), ..self.shape_without_records() };
        encode_with_capacity(encoding, &shape, self.capacity(encoding))
    }

    /// The same bytes as from [`serialize`](Self::serialize), which would take half of the processor time of a read.
    /// It searches all names and numbers for characters to escape, and formats each number anew.
    fn to_json(&self) -> Bytes {
        let mut body = Vec::with_capacity(self.capacity(Encoding::Json));
        let mut numbers = SequenceNumberFormatter::default();
        body.extend_from_slice(JSON_START);
        // The records of a commit have the same arrival time.
        for commit in self.records.chunk_by(|(_, first), (_, second)| first == second) {
            let (Shard { id, created, .. }, arrived) = (self.shard, commit[0].1);
            let timestamp = encode(Encoding::Json, &Timestamp(arrived));
            for (record, _) in commit {
                let number = SequenceNumber::of_record(*id, *created, record.offset, arrived);
                append_record(&mut body, numbers.digits(number), &timestamp, record);
                body.push(b',');
            }
        }
        body.pop_if(|last| *last == b',');
        let rest = encode(Encoding::Json, &self.shape_without_records());
        body.extend_from_slice(&rest[JSON_START.len()..]);
        body.into()
    }

    fn shape_without_records(&self) -> Shape<'_> {
        let shape = Shape { millis_behind_latest: self.millis_behind_latest, ..Shape::default() };
        match &self.next {
            Next::Iterator(text) => Shape { next_shard_iterator: Some(text), ..shape },
            Next::SequenceNumber(text) => {
                Shape { continuation_sequence_number: Some(text), ..shape }
            }
            Next::Children(children) => Shape { child_shards: children, ..shape },
        }
    }

    /// Suffices for the body, unless the keys need escapes.
    fn capacity(&self, encoding: Encoding) -> usize {
        let records = || self.records.iter().map(|(record, _)| record);
        let data: usize = records().map(|record| record.data.len()).sum();
        let rest: usize = records().map(|record| RECORD_BYTES + record.partition_key.len()).sum();
        OTHER_BYTES + rest + if encoding == Encoding::Cbor { data } else { data * 4 / 3 }
    }
}

fn append_record(
    body: &mut Vec<u8>,
    number: &[u8; 56],
    timestamp: &[u8],
    record: &shard_log::Record<'_>,
) {
    body.extend_from_slice(br#"{"SequenceNumber":""#);
    body.extend_from_slice(number);
    body.extend_from_slice(br#"","ApproximateArrivalTimestamp":"#);
    body.extend_from_slice(timestamp);
    body.extend_from_slice(br#","Data":""#);
    STANDARD.encode_append(record.data, body);
    body.push(b'"');
    if !record.partition_key.is_empty() {
        body.extend_from_slice(br#","PartitionKey":"#);
        append_text(body, record.partition_key);
    }
    if let Some(encryption) = record_encryption(record.is_encrypted) {
        body.extend_from_slice(br#","EncryptionType":"#);
        append_text(body, encryption);
    }
    body.push(b'}');
}

fn append_text(body: &mut Vec<u8>, text: &str) {
    serde_json::to_writer(body, text).expect("a vector takes any text");
}

#[cfg(test)]
mod tests {
    use model::{Boundaries, Offset, ShardMap};
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn json_is_that_of_the_general_encoder(
            // The key, the data, whether it is encrypted, and the steps of the offset and of the time.
            records in vec(("(?s).{0,9}", vec(any::<u8>(), 0..99), any::<bool>(), 1..3_u64, 0..3_u64), 0..9),
            start in 0..2_000_000_000_000_u64,
        ) {
            let shards = ShardMap::new(&Boundaries::uniform(1).unwrap(), UnixMillis(start));
            let shard = &shards.shards()[0];
            let (mut offset, mut arrived) = (Offset(start), UnixMillis(start));
            let records: Vec<_> = records.iter().map(|(key, data, is_encrypted, offsets, time)| {
                (offset.0, arrived.0) = (offset.0 + offsets, arrived.0 + time / 2 * 501);
                let is_encrypted = *is_encrypted;
                (shard_log::Record { offset, partition_key: key, data, is_encrypted }, arrived)
            }).collect();
            let children = Next::Children(vec![ChildShard::of(shard)]);
            for next in [Next::Iterator("i".into()), Next::SequenceNumber("7".into()), children] {
                let page = RecordPage { shard, records: records.clone(), next, millis_behind_latest: 5 };
                prop_assert_eq!(page.to_json(), page.serialize(Encoding::Json));
            }
        }
    }
}
