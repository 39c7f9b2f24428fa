//! Request ids, which connect the response to a client with the log lines of the request.

use std::fmt;

/// The id of a request. Like AWS's, it has the format of a UUID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequestId(u128);

impl RequestId {
    /// Creates an id from 128 random bits. Some of them are replaced with the marks of a version 4 UUID.
    #[must_use]
    pub fn from_random(bits: u128) -> RequestId {
        let version = (bits & !(0xf << 76)) | (0x4 << 76);
        RequestId((version & !(0x3 << 62)) | (0x2 << 62))
    }

    /// Creates a second id, which AWS's support asks for. It is as long as AWS's.
    #[must_use]
    pub fn extended(random: &[u8; 64]) -> String {
        base64_simd::STANDARD.encode_to_string(random)
    }
}

impl fmt::Display for RequestId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hex = format!("{:032x}", self.0);
        write!(f, "{}-{}-{}-{}-{}", &hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_is_a_version_4_uuid() {
        let check = |bits, want: &str| assert_eq!(RequestId::from_random(bits).to_string(), want);
        check(0, "00000000-0000-4000-8000-000000000000");
        check(u128::MAX, "ffffffff-ffff-4fff-bfff-ffffffffffff");
    }
}
