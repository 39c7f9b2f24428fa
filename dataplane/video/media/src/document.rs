//! The documents of GetMedia: a fragment with tags of the service.
//!
//! ```text
//!  header ─ identity ─ Cluster, tags of the producer ─ position
//! ```

use crate::tags::write_tags;

/// The values of the tags before the media.
#[derive(Clone, Copy, Debug)]
pub struct FragmentIdentity<'a> {
    pub number: &'a str,
    /// In milliseconds since 1970.
    pub server_ms: u64,
    /// In milliseconds since 1970.
    pub producer_ms: u64,
}

/// The tags between the header and the media.
#[must_use]
pub fn identity(of: FragmentIdentity<'_>) -> Vec<u8> {
    let seconds = |millis: u64| format!("{}.{:03}", millis / 1000, millis % 1000);
    let mut out = Vec::new();
    write_tags(
        &mut out,
        &[
            ("AWS_KINESISVIDEO_FRAGMENT_NUMBER", of.number),
            ("AWS_KINESISVIDEO_SERVER_TIMESTAMP", &seconds(of.server_ms)),
            ("AWS_KINESISVIDEO_PRODUCER_TIMESTAMP", &seconds(of.producer_ms)),
        ],
    );
    out
}

/// The tags after the media. `token` lets a consumer continue after this fragment.
#[must_use]
pub fn position(millis_behind_now: u64, token: &str) -> Vec<u8> {
    let mut out = Vec::new();
    write_tags(
        &mut out,
        &[
            ("AWS_KINESISVIDEO_MILLIS_BEHIND_NOW", &millis_behind_now.to_string()),
            ("AWS_KINESISVIDEO_CONTINUATION_TOKEN", token),
        ],
    );
    out
}

/// A document for a fragment that does not exist or cannot be read.
#[must_use]
pub fn error(number: &str, code: &str, id: u32) -> Vec<u8> {
    let mut out = EMPTY_DOCUMENT.to_vec();
    write_tags(
        &mut out,
        &[
            ("AWS_KINESISVIDEO_FRAGMENT_NUMBER", number),
            ("AWS_KINESISVIDEO_ERROR_CODE", code),
            ("AWS_KINESISVIDEO_ERROR_ID", &id.to_string()),
        ],
    );
    out
}

/// An EBML header of a Matroska document, and the head of a Segment of unknown size.
const EMPTY_DOCUMENT: [u8; 52] = [
    0x1A, 0x45, 0xDF, 0xA3, 0xA3, 0x42, 0x86, 0x81, 1, 0x42, 0xF7, 0x81, 1, 0x42, 0xF2, 0x81, 4,
    0x42, 0xF3, 0x81, 8, 0x42, 0x82, 0x88, b'm', b'a', b't', b'r', b'o', b's', b'k', b'a', 0x42,
    0x87, 0x81, 2, 0x42, 0x85, 0x81, 2, 0x18, 0x53, 0x80, 0x67, 0x01, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF,
    0xFF, 0xFF,
];
