//! Temporary access keys. A server stores nothing for them: the session token has the signed claims, and the secret is
//! derived from the key id.

use std::fmt;

use base64_simd::STANDARD;
use hmac::Mac;
use model::UnixMillis;
use serde::{Deserialize, Serialize};

use crate::session::{SessionToken, signer};
use crate::user::ClusterUser;

/// The token has to fit into the 16 KiB that servers allow for the headers of an HTTP/2 request.
pub const SESSION_TOKEN_BYTES_MAX: usize = 14_000;

/// The secret with which temporary keys are made and checked. `Debug` does not show it.
#[derive(Clone, PartialEq, Eq)]
pub struct SigningKey(pub Vec<u8>);

impl fmt::Debug for SigningKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SigningKey(..)")
    }
}

/// Where the permissions of a temporary key come from.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeySource {
    /// The id of a static key. Its secret signs the temporary key, so both end together.
    StaticKey(String),
    /// The user of a Kubernetes token. The key of the gateways signs the temporary key.
    Token { account: String, user: ClusterUser },
}

/// A new temporary key.
pub struct TemporaryKey {
    pub id: String,
    pub secret: String,
    pub session_token: String,
    pub expires: UnixMillis,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Claims {
    pub(crate) id: String,
    pub(crate) source: KeySource,
    /// In Unix milliseconds.
    pub(crate) expires: u64,
}

impl Claims {
    pub(crate) fn secret(&self, key: &SigningKey) -> String {
        // The signature in a token is that of JSON, and so never that of this text.
        let secret = signer(&key.0, format!("secret of {}", self.id).as_bytes()).finalize();
        STANDARD.encode_to_string(&secret.into_bytes()[..30])
    }

    pub(crate) fn sign(self, key: &SigningKey) -> TemporaryKey {
        TemporaryKey {
            secret: self.secret(key),
            session_token: SessionToken::sign(&self, &key.0),
            expires: UnixMillis(self.expires),
            id: self.id,
        }
    }
}
