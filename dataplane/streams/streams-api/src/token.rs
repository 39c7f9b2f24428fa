//! Opaque tokens for clients: shard iterators and page tokens.
//!
//! A shard iterator contains the name and the uid of the stream, the shard, an offset and the time of issue. The uid
//! distinguishes the stream from a later one with the same name. Tokens are not secret and grant no permissions, so a
//! checksum against damage is sufficient.

use catalog::Stream;
use model::{Offset, ShardId, StreamName, StreamUid, UnixMillis};

/// A shard iterator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardIterator {
    /// The name of the stream.
    pub stream: StreamName,
    /// The uid of the stream.
    pub uid: StreamUid,
    pub shard: ShardId,
    /// The offset of the next record to read.
    pub offset: Offset,
    /// The time of issue.
    pub issued: UnixMillis,
}

/// The text is not a valid token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TokenError;

const VERSION: u8 = 1;
/// Version, uid, shard, offset and time. The name and a checksum follow.
const FIXED_BYTES: usize = 1 + 8 + 4 + 8 + 8;
const CHECKSUM_BYTES: usize = 4;
/// The limit of AWS for a shard iterator.
const CHARS_MAX: usize = 512;

impl ShardIterator {
    pub(crate) fn new(stream: &Stream, shard: ShardId, offset: Offset, issued: UnixMillis) -> Self {
        ShardIterator { stream: stream.name.clone(), uid: stream.uid, shard, offset, issued }
    }

    /// Converts the iterator to text.
    #[must_use]
    pub fn encode(&self) -> String {
        let mut bytes = Vec::with_capacity(FIXED_BYTES + CHECKSUM_BYTES + 128);
        bytes.push(VERSION);
        bytes.extend(self.uid.0.to_le_bytes());
        bytes.extend(self.shard.0.to_le_bytes());
        bytes.extend(self.offset.0.to_le_bytes());
        bytes.extend(self.issued.0.to_le_bytes());
        bytes.extend(self.stream.as_str().as_bytes());
        bytes.extend(crc_fast::crc32_iscsi(&bytes).to_le_bytes());
        base64_simd::STANDARD.encode_to_string(&bytes)
    }

    /// The inverse of [`encode`](Self::encode).
    ///
    /// # Errors
    /// The text is not a shard iterator, or is damaged.
    pub fn decode(text: &str) -> Result<ShardIterator, TokenError> {
        // Shell commands pass the JSON string of a response on, quotes included.
        let text = text.strip_prefix('"').and_then(|it| it.strip_suffix('"')).unwrap_or(text);
        if CHARS_MAX < text.len() {
            return Err(TokenError);
        }
        let bytes = base64_simd::STANDARD.decode_to_vec(text).map_err(|_| TokenError)?;
        let (body, checksum) = bytes.split_last_chunk::<CHECKSUM_BYTES>().ok_or(TokenError)?;
        let (fixed, name) = body.split_first_chunk::<FIXED_BYTES>().ok_or(TokenError)?;
        if crc_fast::crc32_iscsi(body) != u32::from_le_bytes(*checksum) || fixed[0] != VERSION {
            return Err(TokenError);
        }
        let number = |at: usize| {
            let bytes = fixed[at..at + 8].try_into().expect("eight bytes were asked for");
            u64::from_le_bytes(bytes)
        };
        let shard = fixed[9..13].try_into().expect("four bytes were asked for");
        let name = str::from_utf8(name).map_err(|_| TokenError)?;
        Ok(ShardIterator {
            stream: name.parse().map_err(|_| TokenError)?,
            uid: StreamUid(number(1)),
            shard: ShardId(u32::from_le_bytes(shard)),
            offset: Offset(number(13)),
            issued: UnixMillis(number(21)),
        })
    }
}

/// Encodes a page token: the item after which the next page starts, and the time of issue.
pub(crate) fn encode_page(parts: &[&str], issued: UnixMillis) -> String {
    let text = format!("{}\n{}", issued.0, parts.join("\n"));
    base64_simd::STANDARD.encode_to_string(text.as_bytes())
}

/// The inverse of [`encode_page`], for tokens of `N` parts.
pub(crate) fn decode_page<const N: usize>(
    token: &str,
) -> Result<([String; N], UnixMillis), TokenError> {
    let bytes = base64_simd::STANDARD.decode_to_vec(token).map_err(|_| TokenError)?;
    let text = str::from_utf8(&bytes).map_err(|_| TokenError)?;
    let mut parts = text.split('\n').map(str::to_owned);
    let issued = parts.next().and_then(|millis| millis.parse().ok()).ok_or(TokenError)?;
    let parts: Vec<String> = parts.collect();
    Ok((parts.try_into().map_err(|_| TokenError)?, UnixMillis(issued)))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn iterators_can_be_decoded_and_fit_aws_limit(
            name in "[a-zA-Z0-9_-]{1,128}", uid: u64, shard: u32, offset: u64, issued: u64
        ) {
            let iterator = ShardIterator {
                stream: name.parse().unwrap(),
                uid: StreamUid(uid),
                shard: ShardId(shard),
                offset: Offset(offset),
                issued: UnixMillis(issued),
            };
            let text = iterator.encode();
            prop_assert!(text.len() <= CHARS_MAX);
            let quoted = format!("\"{text}\"");
            prop_assert_eq!(ShardIterator::decode(&quoted), Ok(iterator.clone()));
            prop_assert_eq!(ShardIterator::decode(&text), Ok(iterator));
            let mut damaged = text.clone().into_bytes();
            let at = uid as usize % damaged.len();
            damaged[at] = if damaged[at] == b'A' { b'B' } else { b'A' };
            prop_assert!(ShardIterator::decode(str::from_utf8(&damaged).unwrap()).is_err());
        }

        #[test]
        fn junk_never_panics(text in "[A-Za-z0-9+/=]{0,80}", other in ".{0,80}") {
            for text in [text, other] {
                let _ = ShardIterator::decode(&text);
                let _ = decode_page::<2>(&text);
            }
        }
    }
}
