//! Decodes damaged log segments: decoding never panics, and encoding the result gives the same value again.
#![no_main]

use bytes::Bytes;
use libfuzzer_sys::fuzz_target;
use shard_log::format::{BatchHeader, HEADER_BYTES, PackLayout, SegmentHead, decode_batch, encode_batch};
use shard_log::{Batch, bundle, plain_bundle};

fuzz_target!(|input: &[u8]| {
    let _ = decode_batch(input);
    if let Some(head) = SegmentHead::decode(input) {
        assert_eq!(SegmentHead::decode(&head.encode()), Some(head));
    }
    if let Some((layout, rest)) = PackLayout::decode(input) {
        assert_eq!([&layout.encode(), rest].concat(), input);
    }
    // The same bytes with a valid checksum, so that the code after the check is also tested.
    let Some((first, payload)) = input.split_first() else { return };
    let mut template = [0; HEADER_BYTES];
    template[..4].copy_from_slice(b"LtB1");
    template[8] = HEADER_BYTES as u8;
    template[12] = 1;
    template[16] = 2;
    let checksum = crc32c(&template[8..]);
    template[4..8].copy_from_slice(&checksum.to_le_bytes());
    let mut header = decode_batch(&template).expect("a batch without a payload");
    decode_bundles(BatchHeader { record_count: 0, ..header }, *first, payload);
    header.record_count = u32::from(*first).max(1);
    let (header, encoded) = encode_batch(&header, &[payload]);
    let batch = Batch::decode(&Bytes::from_owner(encoded)).expect("just encoded");
    assert_eq!(*batch.header(), header);
    for record in batch.records_from(model::Offset(u64::from(*first) / 2)) {
        assert!(record.data.len() <= payload.len());
    }
});

/// Uses `bytes` as the payload of a bundle, and as the content of a valid frame.
fn decode_bundles(header: BatchHeader, count: u8, bytes: &[u8]) {
    let _ = bundle::decode(&header, bytes);
    let _ = plain_bundle::decode(&[b"LtE1", bytes].concat().into());
    let length = bytes.len() as u32;
    // A Zstandard frame with a window of 128 KiB and one block that is not compressed.
    let frame_header = [0x28, 0xb5, 0x2f, 0xfd, 0, 0x38];
    let block_header = &(length << 3 | 1).to_le_bytes()[..3];
    let sizes = [u32::from(count), length].map(u32::to_le_bytes);
    let payload = [sizes.as_flattened(), &frame_header, block_header, bytes].concat();
    if let Some(entries) = bundle::decode(&header, &payload) {
        assert_eq!(entries.len(), usize::from(count));
    }
}

/// CRC-32C, bit by bit.
fn crc32c(bytes: &[u8]) -> u32 {
    let mut state = u32::MAX;
    for byte in bytes {
        state ^= u32::from(*byte);
        for _ in 0..8 {
            state = (state >> 1) ^ (0x82f6_3b78 & (state & 1).wrapping_neg());
        }
    }
    !state
}
