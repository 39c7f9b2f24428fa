//! Credentials for an external TURN server, which relays media between clients that cannot reach each other.

use std::fmt;
use std::time::Duration;

use model::UnixMillis;
use ring::hmac;

/// Clients need new credentials for connections that begin after this time.
pub(crate) const VALID_FOR: Duration = Duration::from_secs(3600);

/// A TURN server that shares a secret with Leat, such as coturn with `use-auth-secret`.
#[derive(Clone)]
pub struct TurnServer {
    /// Such as `turn:turn.example.com:3478?transport=udp`.
    pub uris: Vec<String>,
    pub secret: Vec<u8>,
}

impl fmt::Debug for TurnServer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TurnServer").field("uris", &self.uris).finish_non_exhaustive()
    }
}

impl TurnServer {
    /// A user name, which contains the time until which it is valid, and its password.
    pub(crate) fn credentials(&self, client: &str, now: UnixMillis) -> (String, String) {
        let until = now.saturating_add(VALID_FOR).0 / 1000;
        let username = format!("{until}:{client}");
        // The servers accept only SHA-1 here.
        let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, &self.secret);
        let password = hmac::sign(&key, username.as_bytes());
        (username, base64_simd::STANDARD.encode_to_string(password.as_ref()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_are_those_that_coturn_computes() {
        let server = TurnServer { uris: Vec::new(), secret: b"north".to_vec() };
        let (username, password) = server.credentials("viewer", UnixMillis(1_700_000_000_000));
        assert_eq!(username, "1700003600:viewer");
        assert_eq!(password, "Z2bVzE30rf+aB1tMtuWPzRohu58=");
    }
}
