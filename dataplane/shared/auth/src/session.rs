//! Session tokens. A token contains the settings of its session and a signature. So a server stores nothing for a session, and
//! sessions continue after a restart.

use base64_simd::URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit, Mac};
use serde::Serialize;
use serde::de::DeserializeOwned;
use sha2::Sha256;

const SIGNATURE_BYTES: usize = 32;

/// The content of a token whose signature has not been verified: the settings can say with which key.
pub struct SessionToken<T> {
    pub settings: T,
    signed: Vec<u8>,
    signature: Vec<u8>,
}

impl<T: Serialize + DeserializeOwned> SessionToken<T> {
    /// Creates the token of a session, as text for URLs.
    ///
    /// # Panics
    /// The settings have no JSON form.
    #[must_use]
    pub fn sign(settings: &T, key: &[u8]) -> String {
        let mut token = serde_json::to_vec(settings).expect("a session has a JSON form");
        let signature = signer(key, &token).finalize().into_bytes();
        token.extend_from_slice(&signature);
        URL_SAFE_NO_PAD.encode_to_string(token)
    }

    #[must_use]
    pub fn parse(token: &str) -> Option<SessionToken<T>> {
        let mut signed = URL_SAFE_NO_PAD.decode_to_vec(token).ok()?;
        let signature = signed.split_off(signed.len().checked_sub(SIGNATURE_BYTES)?);
        Some(SessionToken { settings: serde_json::from_slice(&signed).ok()?, signed, signature })
    }

    #[must_use]
    pub fn is_signed_with(&self, key: &[u8]) -> bool {
        // This compares in constant time.
        signer(key, &self.signed).verify_slice(&self.signature).is_ok()
    }
}

pub(crate) fn signer(key: &[u8], signed: &[u8]) -> Hmac<Sha256> {
    let mut signer = Hmac::<Sha256>::new_from_slice(key).expect("any length is a key");
    signer.update(signed);
    signer
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changed_tokens_and_other_keys_are_refused() {
        let token = SessionToken::sign(&"shop".to_owned(), b"key");
        let parsed = SessionToken::<String>::parse(&token).unwrap();
        assert_eq!(parsed.settings, "shop");
        assert!(parsed.is_signed_with(b"key") && !parsed.is_signed_with(b"other"));
        let mut changed = URL_SAFE_NO_PAD.decode_to_vec(&token).unwrap();
        changed[1] = b'c';
        let changed = URL_SAFE_NO_PAD.encode_to_string(changed);
        assert!(!SessionToken::<String>::parse(&changed).unwrap().is_signed_with(b"key"));
        for bad in ["", "a", "%", "c2hvcnQ"] {
            assert!(SessionToken::<String>::parse(bad).is_none(), "{bad}");
        }
    }
}
