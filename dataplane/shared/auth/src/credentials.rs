//! Access keys with their secrets, and the authentication of requests with them.
//!
//! `Debug` output never contains secrets.

use std::borrow::Cow;
use std::collections::HashMap;
use std::fmt;

use model::UnixMillis;

use crate::error::AuthError;
use crate::session::SessionToken;
use crate::sigv4::SignedRequest;
use crate::temporary::{Claims, KeySource, SESSION_TOKEN_BYTES_MAX, SigningKey, TemporaryKey};
use crate::user::User;

/// The secret of an access key, and the session token that requests must carry with it, if any. `Debug` shows neither.
#[derive(Clone, PartialEq, Eq)]
pub struct Credential {
    pub(crate) secret_key: String,
    pub(crate) session_token: Option<String>,
    pub(crate) user: User,
    /// `None` for a static key.
    pub(crate) expires: Option<UnixMillis>,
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
    /// For the temporary keys that are made from tokens.
    pub(crate) signing_key: Option<SigningKey>,
}

/// An access key and its owner. `Debug` does not show the secret.
#[derive(Clone, PartialEq, Eq)]
pub struct AccessKey {
    pub id: String,
    pub secret: String,
    /// The session token that requests must carry.
    pub session_token: Option<String>,
    pub user: User,
}

impl fmt::Debug for AccessKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AccessKey").field("id", &self.id).finish_non_exhaustive()
    }
}

impl CredentialStore {
    /// Replaces the static keys. If two have the same id, the first is used.
    pub fn set_static_keys(&mut self, keys: impl IntoIterator<Item = AccessKey>) {
        self.by_access_key.clear();
        for AccessKey { id, secret, session_token, user } in keys {
            let credential = Credential { secret_key: secret, session_token, user, expires: None };
            self.by_access_key.entry(id).or_insert(credential);
        }
    }

    /// A different signing key ends all temporary keys that were made from tokens.
    pub fn set_signing_key(&mut self, key: SigningKey) {
        self.signing_key = Some(key);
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

    /// Refuses unknown and expired access keys. It needs no body, so a server can call it before it reads one.
    /// Returns the owner of the key, who is not yet proven to be the sender.
    ///
    /// # Errors
    /// `UnrecognizedClient` or `ExpiredToken`.
    pub fn recognize(
        &self,
        request: &SignedRequest<'_>,
        now: UnixMillis,
    ) -> Result<User, AuthError> {
        match self {
            Authenticator::AnyCredentials => Ok(User {
                account: None,
                name: request.access_key().to_owned(),
                cluster_user: None,
            }),
            Authenticator::Store(store) => Ok(store.find(request, now)?.user.clone()),
        }
    }

    /// The secret and the owner of an access key. A connection that outlasts its request compares it with a later one.
    #[must_use]
    pub fn credential(&self, access_key: &str, token: Option<&str>) -> Option<Credential> {
        match self {
            Authenticator::AnyCredentials => None,
            Authenticator::Store(store) => store.credential(access_key, token).map(Cow::into_owned),
        }
    }

    /// Makes a temporary key, whose id is made from `random`. `None` if this server cannot sign for the source.
    #[must_use]
    pub fn issue(
        &self,
        source: KeySource,
        expires: UnixMillis,
        random: u128,
    ) -> Option<TemporaryKey> {
        let (id, key) = match (self, &source) {
            (Authenticator::Store(store), _) => {
                (format!("ASIA{random:032X}"), store.key_for(&source)?)
            }
            // The id is the name of the user, which must not change.
            (Authenticator::AnyCredentials, KeySource::StaticKey(id)) => {
                (id.clone(), SigningKey(Vec::new()))
            }
            (Authenticator::AnyCredentials, KeySource::Token { .. }) => return None,
        };
        Some(Claims { id, source, expires: expires.0 }.sign(&key))
    }

    /// The source for keys that are made with the key of an authenticated request, and the end of this key, if it has one.
    #[must_use]
    pub fn source_of(&self, request: &SignedRequest<'_>) -> (KeySource, Option<UnixMillis>) {
        let claims = match self {
            Authenticator::AnyCredentials => None,
            Authenticator::Store(store) => {
                store.claims(request.access_key(), request.security_token())
            }
        };
        match claims {
            Some((claims, _)) => (claims.source, Some(UnixMillis(claims.expires))),
            None => (KeySource::StaticKey(request.access_key().to_owned()), None),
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
            Authenticator::AnyCredentials => self.recognize(request, now),
            Authenticator::Store(store) => {
                let credential = store.find(request, now)?;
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
                let credential = store.find(request, now)?;
                request.verify_stream(&credential.secret_key, now)?;
                credential.check_token(request)?;
                Ok(credential.user.clone())
            }
        }
    }
}

impl CredentialStore {
    fn find(
        &self,
        request: &SignedRequest<'_>,
        now: UnixMillis,
    ) -> Result<Cow<'_, Credential>, AuthError> {
        match self.credential(request.access_key(), request.security_token()) {
            Some(credential) if credential.is_expired(now) => Err(AuthError::ExpiredToken),
            credential => credential.ok_or(AuthError::UnrecognizedClient),
        }
    }

    /// A valid token comes first. Otherwise a new static key could take over the id of a temporary key.
    fn credential(&self, id: &str, token: Option<&str>) -> Option<Cow<'_, Credential>> {
        let Some((claims, key)) = self.claims(id, token) else {
            return self.by_access_key.get(id).map(Cow::Borrowed);
        };
        Some(Cow::Owned(Credential {
            secret_key: claims.secret(&key),
            session_token: token.map(str::to_owned),
            expires: Some(UnixMillis(claims.expires)),
            user: match claims.source {
                KeySource::StaticKey(id) => self.by_access_key.get(&id)?.user.clone(),
                KeySource::Token { account, user } => user.in_account(account),
            },
        }))
    }

    /// The verified claims of a temporary key, and the key that has signed them.
    fn claims(&self, id: &str, token: Option<&str>) -> Option<(Claims, SigningKey)> {
        let token = token.filter(|token| token.len() <= SESSION_TOKEN_BYTES_MAX)?;
        let token = SessionToken::<Claims>::parse(token)?;
        let key = self.key_for(&token.settings.source)?;
        (token.is_signed_with(&key.0) && token.settings.id == id).then_some((token.settings, key))
    }

    fn key_for(&self, source: &KeySource) -> Option<SigningKey> {
        let KeySource::StaticKey(id) = source else { return self.signing_key.clone() };
        let Credential { secret_key, session_token, user, .. } = self.by_access_key.get(id)?;
        let parts = ("temporary keys", secret_key, session_token, &user.account, &user.name);
        serde_json::to_vec(&parts).ok().map(SigningKey)
    }
}

impl Credential {
    #[must_use]
    pub fn user(&self) -> &User {
        &self.user
    }

    #[must_use]
    pub fn is_expired(&self, now: UnixMillis) -> bool {
        self.expires.is_some_and(|expires| expires <= now)
    }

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
    use crate::{ClusterUser, RequestParts, Signer, body_sha256, timestamp};

    const NOW: UnixMillis = UnixMillis(1_440_938_160_000);

    fn static_key(id: &str, secret: &str, token: Option<&str>) -> AccessKey {
        let user =
            ClusterUser::of_service_account("shop", "ann").in_account("111111111111".to_owned());
        AccessKey {
            id: id.to_owned(),
            secret: secret.to_owned(),
            session_token: token.map(str::to_owned),
            user,
        }
    }

    fn store() -> CredentialStore {
        let mut store = CredentialStore::default();
        store.set_static_keys([
            static_key("AKID", "se=cret", None),
            static_key("AK2", "s2", Some("t")),
        ]);
        store.set_signing_key(SigningKey(b"of gateways".into()));
        store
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

    const UNRECOGNIZED: Result<(), &str> = Err("UnrecognizedClientException");
    const LATER: UnixMillis = UnixMillis(NOW.0 + 1);

    fn sources() -> [KeySource; 2] {
        let user = ClusterUser::of_service_account("shop", "ann");
        [
            KeySource::StaticKey("AKID".to_owned()),
            KeySource::Token { account: "111111111111".to_owned(), user },
        ]
    }

    fn parts(key: &TemporaryKey) -> (&str, &str, Option<&str>) {
        (&key.id, &key.secret, Some(&key.session_token))
    }

    #[test]
    fn a_temporary_key_works_until_its_time_and_only_with_its_own_parts() {
        let server = Authenticator::Store(store());
        for source in sources() {
            let valid = server.issue(source.clone(), LATER, 1).unwrap();
            let expired = server.issue(source, NOW, 2).unwrap();
            let (id, secret, token) = parts(&valid);
            check(&server, parts(&valid), Ok(()));
            assert_eq!(server.credential(id, token).unwrap().user, static_key("", "", None).user);
            check(&server, parts(&expired), Err("ExpiredTokenException"));
            check(&server, (id, secret, None), UNRECOGNIZED);
            check(&server, (&expired.id, &expired.secret, token), UNRECOGNIZED);
            check(&server, (id, &expired.secret, token), Err("InvalidSignatureException"));
        }
    }

    #[test]
    fn a_temporary_key_ends_with_the_key_that_signed_it() {
        let [assumed, of_token] =
            sources().map(|source| Authenticator::Store(store()).issue(source, LATER, 1).unwrap());
        let mut of_another_user = static_key("AKID", "se=cret", None);
        of_another_user.user.name = "administrator".to_owned();
        for keys in [
            vec![of_another_user],
            vec![],
            vec![static_key("AKID", "changed", None)],
            vec![static_key("AKID", "se=cret", Some("t"))],
        ] {
            let mut store = store();
            store.set_static_keys(keys);
            check(&Authenticator::Store(store), parts(&assumed), UNRECOGNIZED);
        }
        let mut store = store();
        store.set_signing_key(SigningKey(b"changed".into()));
        check(&Authenticator::Store(store), parts(&of_token), UNRECOGNIZED);
    }

    #[test]
    fn the_owner_of_a_static_key_can_neither_forge_nor_displace_the_keys_of_others() {
        let own = store().key_for(&KeySource::StaticKey("AK2".to_owned())).unwrap();
        for source in sources() {
            let real = Authenticator::Store(store()).issue(source.clone(), LATER, 1).unwrap();
            let forged = Claims { id: real.id.clone(), source, expires: LATER.0 }.sign(&own);
            check(&Authenticator::Store(store()), parts(&forged), UNRECOGNIZED);
            let mut store = store();
            store.set_static_keys([
                static_key("AKID", "se=cret", None),
                static_key(&real.id, "mine", None),
            ]);
            check(&Authenticator::Store(store), parts(&real), Ok(()));
        }
    }

    #[test]
    fn any_credentials_are_accepted_without_a_store() {
        check(&Authenticator::AnyCredentials, ("whoever", "whatever", Some("t")), Ok(()));
        assert!(!Authenticator::AnyCredentials.needs_body());
    }
}
