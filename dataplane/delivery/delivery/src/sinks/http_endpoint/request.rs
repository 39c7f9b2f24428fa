//! Requests to HTTP endpoints, as AWS documents them.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io::Write as _;
use std::ops::Range;

use base64_simd::STANDARD;
use flate2::Compression;
use flate2::write::GzEncoder;
use model::guid::{guid, guid_of};
use model::{DeliveryRecord, UnixMillis};

use crate::destination::BatchId;

/// AWS's limit.
const RECORDS_MAX: usize = 10_000;
/// AWS's limit, before compression.
const BODY_BYTES_MAX: usize = 64 << 20;
/// The size of the member names, the request id and the timestamp.
const ENVELOPE_BYTES_MAX: usize = 128;
/// The size of `{"data":""},`.
const RECORD_FRAME_BYTES: usize = 12;

/// Splits records into as few requests as possible. Splitting again from the start of any of these requests
/// gives the same requests.
pub(super) fn parts(records: &[DeliveryRecord]) -> Vec<Range<usize>> {
    let mut parts: Vec<Range<usize>> = Vec::new();
    let (mut start, mut bytes) = (0, ENVELOPE_BYTES_MAX);
    for (at, record) in records.iter().enumerate() {
        let record_bytes = RECORD_FRAME_BYTES + STANDARD.encoded_length(record.data.len());
        let is_full = RECORDS_MAX <= at - start || BODY_BYTES_MAX < bytes + record_bytes;
        // A record that is too large is sent alone, so that the endpoint refuses only this record.
        if is_full && start < at {
            parts.push(start..at);
            (start, bytes) = (at, ENVELOPE_BYTES_MAX);
        }
        bytes += record_bytes;
    }
    if start < records.len() {
        parts.push(start..records.len());
    }
    parts
}

/// The id of a request. It is derived from the batch and the positions of its records, so a repeated request has
/// the same id, and endpoints can ignore it.
pub(super) fn request_id(batch: BatchId, records: &[DeliveryRecord]) -> String {
    let (Some(first), Some(last)) = (records.first(), records.last()) else {
        return guid(batch.0);
    };
    let mut positions = batch.0.to_be_bytes().to_vec();
    for origin in [first.origin, last.origin] {
        positions.extend(origin.shard.0.to_be_bytes());
        positions.extend(origin.offset.0.to_be_bytes());
        positions.extend(origin.sub.to_be_bytes());
    }
    positions.extend((records.len() as u64).to_be_bytes());
    guid(guid_of(&positions))
}

pub(super) fn body(id: &str, timestamp: UnixMillis, records: &[DeliveryRecord]) -> Vec<u8> {
    let data = records.iter().map(|record| STANDARD.encoded_length(record.data.len()));
    let size = data.sum::<usize>() + records.len() * RECORD_FRAME_BYTES + ENVELOPE_BYTES_MAX;
    let mut body = Vec::with_capacity(size);
    body.extend_from_slice(br#"{"requestId":""#);
    body.extend_from_slice(id.as_bytes());
    body.extend_from_slice(br#"","timestamp":"#);
    body.extend_from_slice(timestamp.to_string().as_bytes());
    body.extend_from_slice(br#","records":["#);
    for (at, record) in records.iter().enumerate() {
        body.extend_from_slice(if at == 0 { br#"{"data":""#.as_slice() } else { br#",{"data":""# });
        STANDARD.encode_append(&record.data, &mut body);
        body.extend_from_slice(br#""}"#);
    }
    body.extend_from_slice(b"]}");
    body
}

/// The value of X-Amz-Firehose-Common-Attributes: JSON in ASCII, because headers allow only ASCII.
pub(super) fn common_attributes(attributes: &BTreeMap<String, String>) -> String {
    let json = serde_json::json!({ "commonAttributes": attributes }).to_string();
    let mut ascii = String::with_capacity(json.len());
    for character in json.chars() {
        if character.is_ascii() && character != '\x7f' {
            ascii.push(character);
            continue;
        }
        for unit in character.encode_utf16(&mut [0; 2]) {
            // Writing to a string cannot fail.
            let _ = write!(ascii, "\\u{unit:04x}");
        }
    }
    ascii
}

pub(super) fn gzip(body: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder
        .write_all(body)
        .and_then(|()| encoder.finish())
        .expect("writing to memory does not fail")
}

#[cfg(test)]
mod tests;
