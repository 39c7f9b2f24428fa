//! Access keys with their secrets, and the authentication of requests with them.
//!
//! `Debug` output never contains secrets.

use std::collections::HashMap;
use std::fmt;

use model::UnixMillis;

use crate::error::AuthError;
use crate::sigv4::SignedRequest;

/// The secret of an access key, and the session token that requests must carry with it, if any. `Debug` shows neither.
#[derive(Clone, PartialEq, Eq)]
pub struct Credential {
    pub(crate) secret_key: String,
    pub(crate) session_token: Option<String>,
    pub(crate) user: User,
}

/// The owner of an access key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct User {
    /// The account, or `None` for the account that owns the streams.
    pub account: Option<String>,
    /// The name of the profile in the credentials file. Without a credentials file, the id of the access key.
    pub name: String,
}

impl fmt::Debug for Credential {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Credential(..)")
    }
}

/// The valid access keys.
#[derive(Clone, Debug, Default)]
pub struct CredentialStore {
    pub(crate) by_access_key: HashMap<String, Credential>,
}

/// An access key and its owner. `Debug` does not show the secret.
#[derive(Clone, PartialEq, Eq)]
pub struct AccessKey {
    pub id: String,
    pub secret: String,
    /// The session token that requests must carry.
    pub session_token: Option<String>,
    /// The account of the user.
    pub account: String,
    /// The name of the user in the account.
    pub user: String,
}

impl fmt::Debug for AccessKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AccessKey").field("id", &self.id).finish_non_exhaustive()
    }
}

impl CredentialStore {
    /// Creates a store. If two access keys have the same id, the first is used.
    #[must_use]
    pub fn of(keys: impl Iterator<Item = AccessKey>) -> CredentialStore {
        let mut by_access_key = HashMap::new();
        for key in keys {
            let AccessKey { id, secret, session_token, account, user } = key;
            let user = User { account: Some(account), name: user };
            let credential = Credential { secret_key: secret, session_token, user };
            by_access_key.entry(id).or_insert(credential);
        }
        CredentialStore { by_access_key }
    }
}

/// How requests are authenticated.
#[derive(Clone, Debug)]
pub enum Authenticator {
    /// Accepts every signed request without verifying the signature. Only for ports that other machines cannot reach.
    AnyCredentials,
    /// Accepts requests with a valid signature by one of these access keys.
    Store(CredentialStore),
}

impl Authenticator {
    /// True if verification needs the hash of the body.
    #[must_use]
    pub fn needs_body(&self) -> bool {
        matches!(self, Authenticator::Store(_))
    }

    /// Refuses unknown access keys. It needs no body, so a server can call it before it reads one.
    ///
    /// # Errors
    /// `UnrecognizedClient`.
    pub fn recognize(&self, request: &SignedRequest<'_>) -> Result<(), AuthError> {
        match self {
            Authenticator::AnyCredentials => Ok(()),
            Authenticator::Store(store) => store.find(request).map(drop),
        }
    }

    /// The secret and the owner of an access key. A connection that outlasts its request compares it with a later one.
    #[must_use]
    pub fn credential(&self, access_key: &str) -> Option<&Credential> {
        match self {
            Authenticator::AnyCredentials => None,
            Authenticator::Store(store) => store.by_access_key.get(access_key),
        }
    }

    /// Authenticates a request and returns its user.
    ///
    /// # Errors
    /// See [`AuthError`].
    pub fn authenticate(
        &self,
        request: &SignedRequest<'_>,
        body_sha256: impl FnOnce() -> [u8; 32],
        now: UnixMillis,
    ) -> Result<User, AuthError> {
        match self {
            Authenticator::AnyCredentials => {
                Ok(User { account: None, name: request.access_key().to_owned() })
            }
            Authenticator::Store(store) => {
                let credential = store.find(request)?;
                credential.verify(request, body_sha256(), now)?;
                Ok(credential.user.clone())
            }
        }
    }

    /// Authenticates a request whose body is a stream, which the signature does not cover.
    ///
    /// # Errors
    /// See [`AuthError`].
    pub fn authenticate_stream(
        &self,
        request: &SignedRequest<'_>,
        now: UnixMillis,
    ) -> Result<User, AuthError> {
        match self {
            Authenticator::AnyCredentials => self.authenticate(request, || [0; 32], now),
            Authenticator::Store(store) => {
                let credential = store.find(request)?;
                request.verify_stream(&credential.secret_key, now)?;
                credential.check_token(request)?;
                Ok(credential.user.clone())
            }
        }
    }
}

impl CredentialStore {
    fn find(&self, request: &SignedRequest<'_>) -> Result<&Credential, AuthError> {
        self.by_access_key.get(request.access_key()).ok_or(AuthError::UnrecognizedClient)
    }
}

impl Credential {
    fn verify(
        &self,
        request: &SignedRequest<'_>,
        body_sha256: [u8; 32],
        now: UnixMillis,
    ) -> Result<(), AuthError> {
        request.verify(&self.secret_key, body_sha256, now)?;
        self.check_token(request)
    }

    fn check_token(&self, request: &SignedRequest<'_>) -> Result<(), AuthError> {
        if self.session_token.as_deref() != request.security_token() {
            return Err(AuthError::UnrecognizedClient);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{RequestParts, Signer, body_sha256, timestamp};

    const NOW: UnixMillis = UnixMillis(1_440_938_160_000);

    fn store() -> CredentialStore {
        let key = |id: &str, secret: &str, token: Option<&str>| AccessKey {
            id: id.to_owned(),
            secret: secret.to_owned(),
            session_token: token.map(str::to_owned),
            account: "111111111111".to_owned(),
            user: "ann".to_owned(),
        };
        CredentialStore::of([key("AKID", "se=cret", None), key("AK2", "s2", Some("t"))].into_iter())
    }

    #[test]
    fn debug_output_contains_no_secrets() {
        let store = store();
        let signer =
            Signer { access_key: "AKID", secret_key: "se=cret", region: "r", service: "s" };
        let headers = [
            ("host", "h"),
            ("x-amz-security-token", "the token"),
            (
                "authorization",
                "AWS4-HMAC-SHA256 Credential=AKID/20150830/r/s/aws4_request, SignedHeaders=host, Signature=5eed",
            ),
            ("x-amz-date", "20150830T123600Z"),
        ];
        let parts = RequestParts { method: "POST", path: "/", query: "", headers: &headers };
        let request = SignedRequest::parse(parts).unwrap();
        let shown = format!("{store:?} {:?} {signer:?} {request:?}", store.by_access_key["AKID"]);
        for secret in ["cret", "the token", "5eed"] {
            assert!(!shown.contains(secret), "{shown}");
        }
        assert!(shown.contains("AKID"), "{shown}");
    }

    /// Signs a request with this access key, secret and session token, and checks the result of `authenticator`.
    fn check(
        authenticator: &Authenticator,
        (access_key, secret_key, token): (&str, &str, Option<&str>),
        want: Result<(), &str>,
    ) {
        let date = timestamp(NOW);
        let token = token.map(|token| ("x-amz-security-token", token));
        let signed = [("host", "h"), ("x-amz-date", &date)].into_iter().chain(token);
        let mut headers: Vec<(&str, &str)> = signed.collect();
        let signer = Signer { access_key, secret_key, region: "us-east-1", service: "kinesis" };
        let parts = RequestParts { method: "POST", path: "/", query: "", headers: &headers };
        let authorization = SignedRequest::sign(parts, &signer, body_sha256(b"{}"), NOW);
        headers.push(("authorization", &authorization));
        let parts = RequestParts { method: "POST", path: "/", query: "", headers: &headers };
        let request = SignedRequest::parse(parts).unwrap();
        assert_eq!(request.access_key(), access_key);
        let got = authenticator.authenticate(&request, || body_sha256(b"{}"), NOW);
        assert_eq!(
            got.map(drop).map_err(|error| error.code()),
            want,
            "{access_key} {secret_key} {token:?}"
        );
    }

    #[test]
    fn a_store_requires_access_key_secret_and_token() {
        let store = Authenticator::Store(store());
        check(&store, ("AKID", "se=cret", None), Ok(()));
        check(&store, ("AKID", "s2", None), Err("InvalidSignatureException"));
        check(&store, ("AKID", "", None), Err("InvalidSignatureException"));
        check(&store, ("AKID", "se=cret", Some("t")), Err("UnrecognizedClientException"));
        check(&store, ("AK2", "s2", Some("t")), Ok(()));
        check(&store, ("AK2", "s2", Some("u")), Err("UnrecognizedClientException"));
        check(&store, ("AK2", "s2", None), Err("UnrecognizedClientException"));
        check(&store, ("AK3", "s2", None), Err("UnrecognizedClientException"));
    }

    #[test]
    fn any_credentials_are_accepted_without_a_store() {
        check(&Authenticator::AnyCredentials, ("whoever", "whatever", Some("t")), Ok(()));
        assert!(!Authenticator::AnyCredentials.needs_body());
    }
}
