//! Authentication for Snowflake: a JSON Web Token, signed with the user's private key.

use std::sync::{Arc, Mutex, PoisonError};

use base64_simd::{STANDARD, URL_SAFE_NO_PAD, forgiving_decode_to_vec};
use connectors::http::{Connector, TransferError};
use model::UnixMillis;
use pkcs8::der::Encode;
use pkcs8::der::asn1::{AnyRef, BitStringRef};
use pkcs8::pkcs5::EncryptionScheme;
use pkcs8::pkcs5::pbes2::Kdf;
use pkcs8::spki::{AlgorithmIdentifier, SubjectPublicKeyInfo};
use pkcs8::{EncryptedPrivateKeyInfoRef, ObjectIdentifier};
use reqwest::Url;
use resource_rules::delivery::SnowflakeSettings;
use resources::pods::SecretRef;
use ring::rand::SystemRandom;
use ring::signature::{KeyPair, RSA_PKCS1_SHA256, RsaKeyPair};
use serde::Serialize;
use sha2::{Digest, Sha256};

/// Snowflake accepts at most an hour.
const LIFETIME_SECONDS: u64 = 3_000;
/// Large enough: a key of 4096 bits has 3.3 KiB.
const PEM_BYTES_MAX: usize = 16 << 10;
/// Deriving a key with this number of iterations takes a few seconds.
const ITERATIONS_MAX: u32 = 10_000_000;
const RSA_ENCRYPTION: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.113549.1.1.1");

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum KeyError {
    #[error("the private key is not PKCS #8 in PEM: it has no section PRIVATE KEY")]
    NotPem,
    #[error("the private key is encrypted: set keyPassphraseRef")]
    Encrypted,
    #[error(
        "the private key's encryption is not supported: use PBES2 with PBKDF2, as openssl does"
    )]
    Encryption,
    #[error("the private key's passphrase is wrong")]
    Passphrase,
    #[error("the private key is not an RSA key of 2048 to 4096 bits")]
    NotRsa,
}

/// Signs tokens for a user of an account.
pub(super) struct Signer {
    account: String,
    settings: Arc<SnowflakeSettings>,
    cached: Mutex<Option<CachedKey>>,
}

/// A parsed key, and the secrets that it was read from.
struct CachedKey {
    pem: Vec<u8>,
    passphrase: Option<Vec<u8>>,
    key: Arc<Key>,
}

impl Signer {
    pub(super) fn new(settings: Arc<SnowflakeSettings>) -> Signer {
        let account = account(&settings.account_url);
        Signer { account, settings, cached: Mutex::new(None) }
    }

    /// The name of the account in tokens.
    pub(super) fn account(&self) -> &str {
        &self.account
    }

    /// Creates a token. Secrets are read for each token.
    pub(super) async fn token(
        &self,
        connector: &Connector,
        now: UnixMillis,
    ) -> Result<String, TransferError> {
        let key = self.key(connector).await?;
        let user = match &self.settings.user_secret {
            Some(of) => String::from_utf8_lossy(&connector.secret(of)?).to_uppercase(),
            None => self.settings.user.to_uppercase(),
        };
        key.token(&self.account, &user, now)
            .map_err(|error| TransferError::Credentials(error.to_string()))
    }

    async fn key(&self, connector: &Connector) -> Result<Arc<Key>, TransferError> {
        let pem = connector.secret(&self.settings.private_key)?;
        // This entry is optional in the secrets of AWS.
        let beside_key =
            SecretRef { key: "key_passphrase".to_owned(), ..self.settings.private_key.clone() };
        let passphrase = match &self.settings.key_passphrase {
            Some(of) => Some(connector.secret(of)?),
            None => connector.secret(&beside_key).ok(),
        };
        if let Some(cached) = &*self.cached.lock().unwrap_or_else(PoisonError::into_inner)
            && (&cached.pem, &cached.passphrase) == (&pem, &passphrase)
        {
            return Ok(Arc::clone(&cached.key));
        }
        let secrets = (pem.clone(), passphrase.clone());
        // Deriving a key from a passphrase is slow by design, so use a thread for blocking work.
        let read = move || Key::read(&secrets.0, secrets.1.as_deref());
        let key = tokio::task::spawn_blocking(read).await;
        let key = key.map_err(|error| TransferError::Credentials(error.to_string()))?;
        let key = key.map_err(|error| TransferError::Credentials(error.to_string()))?;
        let key = Arc::new(key);
        let cached = CachedKey { pem, passphrase, key: Arc::clone(&key) };
        *self.cached.lock().unwrap_or_else(PoisonError::into_inner) = Some(cached);
        Ok(key)
    }
}

/// Returns the account in a URL: the first label of the host, without the suffix that replicated accounts have
/// for each region.
fn account(url: &str) -> String {
    let url = Url::parse(url).ok();
    let host = url.as_ref().and_then(Url::host_str).unwrap_or_default();
    let label = host.split('.').next().unwrap_or_default();
    let label = match host.contains(".global.") {
        true => label.rsplit_once('-').map_or(label, |(account, _)| account),
        false => label,
    };
    label.to_uppercase()
}

struct Key {
    pair: RsaKeyPair,
    /// The fingerprint of the public key, in Snowflake's format. A user may have two keys.
    fingerprint: String,
}

#[derive(Serialize)]
struct Claims<'a> {
    iss: &'a str,
    sub: &'a str,
    iat: u64,
    exp: u64,
}

impl Key {
    fn read(pem: &[u8], passphrase: Option<&[u8]>) -> Result<Key, KeyError> {
        let text = str::from_utf8(pem).ok().filter(|text| text.len() <= PEM_BYTES_MAX);
        let text = text.ok_or(KeyError::NotPem)?;
        // The secrets of AWS have the Base64 without the lines around it.
        let bare = forgiving_decode_to_vec(pem).ok().filter(|der| !der.is_empty());
        let is_encrypted = |der: &Vec<u8>| EncryptedPrivateKeyInfoRef::try_from(&der[..]).is_ok();
        let encrypted = part(text, "ENCRYPTED PRIVATE KEY").or(bare.clone().filter(is_encrypted));
        let pair = match (encrypted, passphrase) {
            (Some(der), Some(passphrase)) => {
                let der = decrypt(&der, passphrase)?;
                RsaKeyPair::from_pkcs8(&der)
            }
            (Some(_), None) => return Err(KeyError::Encrypted),
            (None, _) => {
                RsaKeyPair::from_pkcs8(&part(text, "PRIVATE KEY").or(bare).ok_or(KeyError::NotPem)?)
            }
        };
        let pair = pair.map_err(|_| KeyError::NotRsa)?;
        let public = public_key(pair.public_key().as_ref()).ok_or(KeyError::NotRsa)?;
        let hash = STANDARD.encode_to_string(Sha256::digest(public));
        Ok(Key { pair, fingerprint: format!("SHA256:{hash}") })
    }

    fn token(&self, account: &str, user: &str, now: UnixMillis) -> Result<String, KeyError> {
        const HEADER: &str = r#"{"alg":"RS256","typ":"JWT"}"#;
        let subject = format!("{account}.{user}");
        let issuer = format!("{subject}.{}", self.fingerprint);
        let iat = now.0 / 1_000;
        let claims = Claims { iss: &issuer, sub: &subject, iat, exp: iat + LIFETIME_SECONDS };
        let claims = serde_json::to_vec(&claims).expect("texts and numbers are JSON");
        let mut token = URL_SAFE_NO_PAD.encode_to_string(HEADER);
        token.push('.');
        token.push_str(&URL_SAFE_NO_PAD.encode_to_string(claims));
        let mut signature = vec![0; self.pair.public().modulus_len()];
        let random = SystemRandom::new();
        self.pair
            .sign(&RSA_PKCS1_SHA256, &random, token.as_bytes(), &mut signature)
            .map_err(|_| KeyError::NotRsa)?;
        token.push('.');
        token.push_str(&URL_SAFE_NO_PAD.encode_to_string(signature));
        Ok(token)
    }
}

/// Returns the content of a PEM section.
fn part(text: &str, label: &str) -> Option<Vec<u8>> {
    let (_, rest) = text.split_once(&format!("-----BEGIN {label}-----"))?;
    let (base64, _) = rest.split_once(&format!("-----END {label}-----"))?;
    forgiving_decode_to_vec(base64.as_bytes()).ok()
}

fn decrypt(der: &[u8], passphrase: &[u8]) -> Result<Vec<u8>, KeyError> {
    let encrypted = EncryptedPrivateKeyInfoRef::try_from(der).map_err(|_| KeyError::Encryption)?;
    match &encrypted.encryption_algorithm {
        EncryptionScheme::Pbes2(of) => match &of.kdf {
            Kdf::Pbkdf2(of) if of.iteration_count <= ITERATIONS_MAX => {}
            _ => return Err(KeyError::Encryption),
        },
        _ => return Err(KeyError::Encryption),
    }
    let decrypted = encrypted.decrypt(passphrase).map_err(|_| KeyError::Passphrase)?;
    Ok(decrypted.as_bytes().to_vec())
}

/// Returns the public key in the format of X.509, which Snowflake hashes.
fn public_key(pkcs1: &[u8]) -> Option<Vec<u8>> {
    let algorithm = AlgorithmIdentifier { oid: RSA_ENCRYPTION, parameters: Some(AnyRef::NULL) };
    let subject_public_key = BitStringRef::from_bytes(pkcs1).ok()?;
    SubjectPublicKeyInfo { algorithm, subject_public_key }.to_der().ok()
}

#[cfg(test)]
mod tests;
#[cfg(test)]
pub(super) use tests::PLAIN;
