//! Fragment numbers: 47 digits, as on AWS. They grow with the time at which fragments begin.
//!
//! ```text
//!  9  1700000000000  0123456789012  09223372036854775807
//!     milliseconds   random         uid of the stream
//! ```

use std::fmt;
use std::str::FromStr;

use model::StreamUid;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

const RANDOM_MAX: u64 = 10_u64.pow(13);
const MILLIS_MAX: u64 = 10_u64.pow(13);
const DIGITS: usize = 47;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct FragmentNumber {
    /// The time at which the fragment began. It is unique in the stream, unless several gateways receive media.
    pub millis: u64,
    random: u64,
    pub stream: StreamUid,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not a fragment number of this service")]
pub struct NotFragmentNumber;

impl FragmentNumber {
    pub fn new(millis: u64, random: u64, stream: StreamUid) -> FragmentNumber {
        FragmentNumber { millis: millis % MILLIS_MAX, random: random % RANDOM_MAX, stream }
    }
}

impl fmt::Display for FragmentNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "9{:013}{:013}{:020}", self.millis, self.random, self.stream.0)
    }
}

impl FromStr for FragmentNumber {
    type Err = NotFragmentNumber;

    fn from_str(text: &str) -> Result<FragmentNumber, NotFragmentNumber> {
        let is_number = text.len() == DIGITS && text.bytes().all(|byte| byte.is_ascii_digit());
        if !is_number || !text.starts_with('9') {
            return Err(NotFragmentNumber);
        }
        let part = |digits: &str| digits.parse().map_err(|_| NotFragmentNumber);
        Ok(FragmentNumber {
            millis: part(&text[1..14])?,
            random: part(&text[14..27])?,
            stream: StreamUid(part(&text[27..])?),
        })
    }
}

impl Serialize for FragmentNumber {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for FragmentNumber {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<FragmentNumber, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_have_a_constant_length_and_grow() {
        let number = |millis| FragmentNumber::new(millis, u64::MAX, StreamUid(u64::MAX));
        let (first, second) = (number(1_700_000_000_000), number(1_700_000_000_001));
        assert_eq!(first.to_string().len(), DIGITS);
        assert!(first.to_string() < second.to_string());
        assert_eq!(first.to_string().parse(), Ok(first));
        assert_eq!(
            "91343852333181432392682062607743920146159169".parse::<FragmentNumber>(),
            Err(NotFragmentNumber)
        );
    }
}
