//! Names of streams and shards.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use crate::digits::put_digits;

const NAME_CHARS_MAX: usize = 128;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a name is 1 to 128 of the characters a-z, A-Z, 0-9, '_', '.' and '-'")]
pub struct NameError;

macro_rules! names {
    ($($(#[$doc:meta])* $name:ident,)*) => {$(
        $(#[$doc])*
        #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(Arc<str>);

        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(&self.0)
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<$name, D::Error> {
                String::deserialize(deserializer)?.parse().map_err(de::Error::custom)
            }
        }

        impl $name {
            #[must_use]
            pub fn as_str(&self) -> &str {
                &self.0
            }
        }

        impl FromStr for $name {
            type Err = NameError;

            fn from_str(text: &str) -> Result<$name, NameError> {
                if is_name(text) { Ok($name(text.into())) } else { Err(NameError) }
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&self.0)
            }
        }
    )*};
}

names! {
    /// A stream's name: 1 to 128 of `[a-zA-Z0-9_.-]`.
    StreamName,
    /// The name of a registered consumer of a stream, of the same characters.
    ConsumerName,
}

fn is_name(text: &str) -> bool {
    text.len() <= NAME_CHARS_MAX && has_name_characters(text)
}

/// True if a text is a name apart from its length.
#[must_use]
pub fn has_name_characters(text: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'.' | b'-');
    // Names are used as directory names, where "." and ".." refer to other directories.
    let is_dots = matches!(text, "." | "..");
    !text.is_empty() && !is_dots && text.bytes().all(is_allowed)
}

/// A shard's number within its stream, assigned in ascending order: `shardId-000000000007` in the AWS API.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ShardId(pub u32);

const SHARD_ID_PREFIX: &str = "shardId-";
const SHARD_ID_DIGITS: usize = 12;
/// AWS reads the number in a request as a signed 32-bit number.
const REQUESTED_MAX: u32 = i32::MAX.unsigned_abs();

impl fmt::Display for ShardId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(str::from_utf8(&self.text()).expect("an id is ASCII"))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a shard id is \"shardId-\" and twelve digits")]
pub struct ParseShardIdError;

impl FromStr for ShardId {
    type Err = ParseShardIdError;

    fn from_str(text: &str) -> Result<ShardId, ParseShardIdError> {
        let digits = text.strip_prefix(SHARD_ID_PREFIX).ok_or(ParseShardIdError)?;
        let canonical =
            digits.len() == SHARD_ID_DIGITS && digits.bytes().all(|byte| byte.is_ascii_digit());
        if !canonical {
            return Err(ParseShardIdError);
        }
        digits.parse().map(ShardId).map_err(|_| ParseShardIdError)
    }
}

impl ShardId {
    /// The id as in the AWS API. `to_string` returns the same, but is slower.
    #[must_use]
    #[inline]
    pub fn text(self) -> [u8; SHARD_ID_PREFIX.len() + SHARD_ID_DIGITS] {
        let mut text = [0; SHARD_ID_PREFIX.len() + SHARD_ID_DIGITS];
        let (prefix, digits) = text.split_at_mut(SHARD_ID_PREFIX.len());
        prefix.copy_from_slice(SHARD_ID_PREFIX.as_bytes());
        put_digits(digits, u64::from(self.0));
        text
    }

    /// Parses an id as requests may name it. As on AWS, any prefix with one hyphen is accepted, and the prefix and
    /// leading zeros can be missing, as in `0` or `shardId-0`.
    ///
    /// # Errors
    /// The text is not such an id.
    pub fn from_request(text: &str) -> Result<ShardId, ParseShardIdError> {
        let digits = text.split_once('-').map_or(text, |(_, digits)| digits);
        let is_number = digits.bytes().all(|byte| byte.is_ascii_digit());
        let number = digits.parse::<u32>().ok().filter(|number| *number <= REQUESTED_MAX);
        number.filter(|_| is_number).map(ShardId).ok_or(ParseShardIdError)
    }
}

/// Identifies a stream. A deleted stream and a later one of the same name have different uids.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct StreamUid(pub u64);

impl StreamUid {
    /// The name of a resource's hidden stream in a single process. The stream of a deleted resource can still exist when one
    /// with the same name is created.
    #[must_use]
    pub fn hidden_name(self) -> StreamName {
        StreamName(format!("{:016x}", self.0).into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stream_names_are_those_of_aws() {
        let longest = "x".repeat(128);
        for good in ["a", "Clicks_2.eu-west-1", &longest] {
            assert_eq!(good.parse::<StreamName>().unwrap().as_str(), good);
        }
        let too_long = "x".repeat(129);
        for bad in ["", " ", "a/b", "é", "..", ".", &too_long] {
            assert!(bad.parse::<StreamName>().is_err(), "{bad}");
        }
    }

    #[test]
    fn requests_can_name_shards_in_short() {
        for text in ["7", "007", "shardId-7", "shardId-000000000007", "shard-7", "-7"] {
            assert_eq!(ShardId::from_request(text), Ok(ShardId(7)), "{text}");
        }
        assert_eq!(ShardId::from_request("2147483647"), Ok(ShardId(2_147_483_647)));
        for bad in ["", "shardId-", "+7", "shardId-+7", "7 ", "7-", "a-b-7", "2147483648"] {
            assert!(ShardId::from_request(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn shard_ids_are_padded() {
        assert_eq!(ShardId(7).to_string(), "shardId-000000000007");
        assert_eq!("shardId-000000000007".parse(), Ok(ShardId(7)));
        for bad in ["shardId-7", "shardId-+00000000007", "shardId-999999999999", "7", ""] {
            assert!(bad.parse::<ShardId>().is_err(), "{bad}");
        }
    }
}
