//! A key for a single file outside a log. It is stored in an encrypted record, so whoever can read this record can read the
//! file.
//!
//! The file has the parts of its content, each under AES-256-GCM and followed by its tag. The nonce is the index of the part.

use std::fmt;

use ring::aead::Aad;
use serde::{Deserialize, Serialize};

use crate::master::aes;
use crate::seal::{TAG_BYTES, nonce};

/// `Debug` does not print it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct FileKey([u8; 32]);

impl FileKey {
    #[must_use]
    pub fn generate() -> FileKey {
        FileKey(crate::random())
    }

    /// A key must never seal other content, because its nonces repeat.
    #[must_use]
    pub fn seal(&self, parts: &[&[u8]]) -> Vec<u8> {
        let lengths = Vec::from_iter(parts.iter().map(|part| part.len()));
        let (key, mut sealed) = (aes(&self.0), Vec::with_capacity(FileKey::sealed_bytes(&lengths)));
        for (index, part) in (0..).zip(parts) {
            let start = sealed.len();
            sealed.extend_from_slice(part);
            let tag =
                key.seal_in_place_separate_tag(nonce(index), Aad::empty(), &mut sealed[start..]);
            sealed.extend(tag.expect("a part is not too long for AES-GCM").as_ref());
        }
        sealed
    }

    /// The size of parts with these lengths in the file.
    #[must_use]
    pub fn sealed_bytes(lengths: &[usize]) -> usize {
        lengths.iter().map(|length| length + TAG_BYTES).sum()
    }

    /// Decrypts the first parts of a file in place, and joins them. Returns `None` if they are damaged.
    #[must_use]
    pub fn open(&self, mut bytes: Vec<u8>, lengths: &[usize]) -> Option<Vec<u8>> {
        let (key, mut opened) = (aes(&self.0), 0);
        for (index, length) in lengths.iter().enumerate() {
            let earlier_tags = index * TAG_BYTES;
            let window = bytes.get_mut(opened..opened + earlier_tags + length + TAG_BYTES)?;
            key.open_within(nonce(index as u64), Aad::empty(), window, earlier_tags..).ok()?;
            opened += length;
        }
        bytes.truncate(opened);
        Some(bytes)
    }
}

impl From<FileKey> for String {
    fn from(key: FileKey) -> String {
        base64_simd::STANDARD.encode_to_string(key.0)
    }
}

impl TryFrom<String> for FileKey {
    type Error = &'static str;

    fn try_from(text: String) -> Result<FileKey, &'static str> {
        let bytes = base64_simd::STANDARD.decode_to_vec(text).unwrap_or_default();
        bytes.try_into().map(FileKey).map_err(|_| "expected 32 bytes in base64")
    }
}

impl fmt::Debug for FileKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("FileKey(..)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Python's `cryptography` has sealed `head` and `media` with the bytes 0 to 31.
    const STORED: &str = "ZtnUupXUcLBKUQ410NcZfkCJkjOPSeZWxTyTtIDA3sTTUjo73zOl+GQ=";

    fn key() -> FileKey {
        FileKey::try_from("AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=".to_owned()).unwrap()
    }

    #[test]
    fn a_stored_file_opens_whole_or_up_to_a_part() {
        let sealed = base64_simd::STANDARD.decode_to_vec(STORED).unwrap();
        assert_eq!(key().seal(&[b"head", b"media"]), sealed);
        assert_eq!(key().open(sealed.clone(), &[4, 5]).unwrap(), b"headmedia");
        let start = sealed[..FileKey::sealed_bytes(&[4])].to_vec();
        assert_eq!(key().open(start, &[4]).unwrap(), b"head");
    }

    #[test]
    fn a_changed_or_shorter_file_and_another_key_are_refused() {
        let sealed = key().seal(&[b"head", b"media"]);
        assert_eq!(FileKey::generate().open(sealed.clone(), &[4, 5]), None);
        for at in 0..sealed.len() {
            let mut damaged = sealed.clone();
            damaged[at] ^= 1;
            assert_eq!(key().open(damaged, &[4, 5]), None, "{at}");
            assert_eq!(key().open(sealed[..at].to_vec(), &[4, 5]), None, "{at}");
        }
    }
}
