//! The key file: the master keys, each on a line with its id.
//!
//! ```text
//! # id               32 bytes in base64
//! alias/aws/kinesis  jZ0i...=
//! ```

use std::fmt::Write;

use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::hmac;

use crate::keyring::DataKey;

/// The id of the key that AWS manages itself, and that clients use by default.
const DEFAULT_ID: &str = "alias/aws/kinesis";
/// AWS's key for video. It means the default key, unless the file has its own.
const VIDEO_IDS: [&str; 2] = ["alias/aws/kinesisvideo", "aws/kinesisvideo"];
const KEY_BYTES: usize = 32;
/// The format version of a wrapped key: version, nonce, encrypted key, tag.
const VERSION: u8 = 1;

/// The keys that encrypt data keys. `Default` has no keys. `Debug` prints only their ids.
#[derive(Default)]
pub struct MasterKeys {
    keys: Vec<(String, [u8; KEY_BYTES])>,
    /// From the first key. Other secrets are derived from it.
    seed: [u8; KEY_BYTES],
}

impl std::fmt::Debug for MasterKeys {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries(self.keys.iter().map(|(id, _)| id)).finish()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeyFileError {
    #[error(
        "line {line}: expected a key id and 32 bytes in base64; generate them with `openssl rand -base64 32`"
    )]
    Syntax { line: usize },
    #[error("line {line}: key {id} is defined twice")]
    Repeated { line: usize, id: String },
    #[error("the key file has no keys")]
    Empty,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UnwrapError {
    #[error("key {0} is not in the key file")]
    NoSuchKey(String),
    /// The data key was encrypted with another key of this id or for another stream, or it is damaged.
    #[error("key {0} does not decrypt the stream's data key, which was encrypted with another key")]
    Refused(String),
}

fn sign(key: &[u8], data: &[u8]) -> [u8; KEY_BYTES] {
    let signed = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), data);
    signed.as_ref().try_into().expect("SHA-256 has 32 bytes")
}

impl MasterKeys {
    /// Reads the text of a key file.
    ///
    /// # Errors
    /// See [`KeyFileError`].
    pub fn parse(text: &str) -> Result<MasterKeys, KeyFileError> {
        let mut keys: Vec<(String, [u8; KEY_BYTES])> = Vec::new();
        let mut seed = [0; KEY_BYTES];
        for (line, content) in (1..).zip(text.lines()) {
            let content = content.trim();
            if content.is_empty() || content.starts_with('#') {
                continue;
            }
            let syntax = || KeyFileError::Syntax { line };
            let (id, secret) = content.split_once(char::is_whitespace).ok_or_else(syntax)?;
            let secret =
                base64_simd::STANDARD.decode_to_vec(secret.trim()).map_err(|_| syntax())?;
            let secret: [u8; KEY_BYTES] = secret.try_into().map_err(|_| syntax())?;
            let id = bare_id(id).to_owned();
            if keys.iter().any(|(known, _)| *known == id) {
                return Err(KeyFileError::Repeated { line, id });
            }
            if keys.is_empty() {
                seed = sign(&secret, b"leat: derived secrets");
            }
            keys.push((id, secret));
        }
        if keys.is_empty() {
            return Err(KeyFileError::Empty);
        }
        Ok(MasterKeys { keys, seed })
    }

    /// The text of a new key file, with one new key under AWS's default id.
    #[must_use]
    pub fn new_file() -> String {
        let secret = base64_simd::STANDARD.encode_to_string(crate::random::<KEY_BYTES>());
        let mut text = String::from(
            "# Master keys: an id and 32 bytes in base64. Without this file, encrypted records are lost:\n\
             # keep a copy of it apart from the data. Add lines for further keys.\n",
        );
        writeln!(text, "{DEFAULT_ID} {secret}").expect("a string takes all text");
        text
    }

    /// The keys for the pods of a namespace. They have the same ids, and reveal neither these keys nor those of another
    /// namespace. Stored data keys depend on this derivation, so it never changes.
    #[must_use]
    pub fn of_namespace(&self, namespace: &str) -> MasterKeys {
        self.derived(&format!("leat: namespace {namespace}"))
    }

    /// The keys for face collections. They decrypt no records, and never change either.
    #[must_use]
    pub fn of_faces(&self) -> MasterKeys {
        self.derived("leat: faces")
    }

    /// The keys for the state of SQL applications. They decrypt no records, and never change either.
    #[must_use]
    pub fn of_sql_state(&self) -> MasterKeys {
        self.derived("leat: SQL state")
    }

    fn derived(&self, purpose: &str) -> MasterKeys {
        let derive = |key: &[u8]| sign(key, purpose.as_bytes());
        let keys = self.keys.iter().map(|(id, key)| (id.clone(), derive(key))).collect();
        MasterKeys { keys, seed: derive(&self.seed) }
    }

    /// The text of a key file with these keys.
    #[must_use]
    pub fn to_file(&self) -> String {
        let encode = |key| base64_simd::STANDARD.encode_to_string(key);
        self.keys.iter().map(|(id, key)| format!("{id} {}\n", encode(key))).collect()
    }

    /// A secret that all processes with this key file have, and nobody else. Different purposes have different secrets.
    #[must_use]
    pub fn derive(&self, purpose: &[u8]) -> [u8; KEY_BYTES] {
        sign(&self.seed, purpose)
    }

    /// The id on the first line of the key file.
    #[must_use]
    pub fn first_id(&self) -> &str {
        self.keys.first().map_or(DEFAULT_ID, |(id, _)| id)
    }

    /// True if there is a key with this id, alias or ARN.
    #[must_use]
    pub fn contains(&self, key_id: &str) -> bool {
        self.find(key_id).is_some()
    }

    /// Encrypts a data key with a master key. `context` identifies the stream; decryption needs the same context.
    ///
    /// # Errors
    /// `NoSuchKey`.
    pub fn wrap(
        &self,
        key_id: &str,
        context: &[u8],
        key: &DataKey,
    ) -> Result<Vec<u8>, UnwrapError> {
        self.seal(key_id, context, key.0.to_vec())
    }

    /// Like [`wrap`](Self::wrap), for any data that is rarely written: the nonce is random.
    ///
    /// # Errors
    /// `NoSuchKey`.
    pub fn seal(
        &self,
        key_id: &str,
        context: &[u8],
        mut data: Vec<u8>,
    ) -> Result<Vec<u8>, UnwrapError> {
        let master = self.find(key_id).ok_or_else(|| UnwrapError::NoSuchKey(key_id.to_owned()))?;
        let nonce: [u8; NONCE_LEN] = crate::random();
        master
            .seal_in_place_append_tag(
                Nonce::assume_unique_for_key(nonce),
                Aad::from(context),
                &mut data,
            )
            .expect("AES-GCM takes 64 GiB");
        Ok([&[VERSION], &nonce[..], &data].concat())
    }

    /// The inverse of [`wrap`](Self::wrap).
    ///
    /// # Errors
    /// See [`UnwrapError`].
    pub fn unwrap(
        &self,
        key_id: &str,
        context: &[u8],
        wrapped: &[u8],
    ) -> Result<DataKey, UnwrapError> {
        let key = self.open(key_id, context, wrapped)?.try_into();
        key.map(DataKey).map_err(|_| UnwrapError::Refused(key_id.to_owned()))
    }

    /// The inverse of [`seal`](Self::seal).
    ///
    /// # Errors
    /// See [`UnwrapError`].
    pub fn open(
        &self,
        key_id: &str,
        context: &[u8],
        sealed: &[u8],
    ) -> Result<Vec<u8>, UnwrapError> {
        let master = self.find(key_id).ok_or_else(|| UnwrapError::NoSuchKey(key_id.to_owned()))?;
        let refused = || UnwrapError::Refused(key_id.to_owned());
        let [VERSION, rest @ ..] = sealed else {
            return Err(refused());
        };
        let (nonce, sealed) = rest.split_first_chunk::<NONCE_LEN>().ok_or_else(refused)?;
        let mut sealed = sealed.to_vec();
        let opened = master.open_in_place(
            Nonce::assume_unique_for_key(*nonce),
            Aad::from(context),
            &mut sealed,
        );
        opened.map(|data| data.to_vec()).map_err(|_| refused())
    }

    fn find(&self, key_id: &str) -> Option<LessSafeKey> {
        let wanted = bare_id(key_id);
        let found = self.keys.iter().find(|(id, _)| id == wanted).map(|(_, key)| aes(key));
        found.or_else(|| VIDEO_IDS.contains(&wanted).then(|| self.find(DEFAULT_ID))?)
    }
}

pub(crate) fn aes(key: &[u8; KEY_BYTES]) -> LessSafeKey {
    LessSafeKey::new(UnboundKey::new(&AES_256_GCM, key).expect("AES-256 takes 32 bytes"))
}

/// The id in `arn:aws:kms:REGION:ACCOUNT:key/ID` and `arn:aws:kms:REGION:ACCOUNT:alias/NAME`.
fn bare_id(key_id: &str) -> &str {
    let in_arn = key_id.strip_prefix("arn:").and_then(|rest| rest.splitn(5, ':').last());
    let id = in_arn.unwrap_or(key_id);
    id.strip_prefix("key/").unwrap_or(id)
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECRET: &str = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";

    #[test]
    fn keys_are_found_by_id_alias_and_arn() {
        let file = format!("# mine\n\nalias/a {SECRET}\n1234-5678\t{SECRET}\n");
        let keys = MasterKeys::parse(&file).unwrap();
        let check = |id: &str, want: bool| assert_eq!(keys.contains(id), want, "{id}");
        check("alias/a", true);
        check("1234-5678", true);
        check("arn:aws:kms:us-east-1:000000000000:key/1234-5678", true);
        check("arn:aws:kms:us-east-1:000000000000:alias/a", true);
        check("alias/b", false);
        check("", false);
        check("arn:aws:kms", false);
        assert_eq!(format!("{keys:?}"), r#"["alias/a", "1234-5678"]"#);
    }

    #[test]
    fn the_keys_of_a_namespace_never_change() {
        let keys = MasterKeys::parse(&format!("# mine\nalias/a {SECRET}")).unwrap();
        assert_eq!(
            keys.of_namespace("shop").to_file(),
            "alias/a 4H28I4ljCKoVwUHy8OSEXRmB32e4Pk1tET2Cj+bmioY=\n"
        );
    }

    #[test]
    fn a_new_file_has_the_default_key() {
        let (one, other) = (MasterKeys::new_file(), MasterKeys::new_file());
        assert_ne!(one, other);
        assert!(MasterKeys::parse(&one).unwrap().contains("alias/aws/kinesis"));
        assert!(MasterKeys::parse(&one).unwrap().contains("alias/aws/kinesisvideo"));
    }

    #[test]
    fn errors_in_a_key_file_are_reported() {
        let check = |text: &str, want: KeyFileError| {
            assert_eq!(MasterKeys::parse(text).err(), Some(want), "{text}");
        };
        check("", KeyFileError::Empty);
        check("# nothing", KeyFileError::Empty);
        check("alias/a", KeyFileError::Syntax { line: 1 });
        check("\nalias/a c2hvcnQ=", KeyFileError::Syntax { line: 2 });
        check("alias/a not-base64", KeyFileError::Syntax { line: 1 });
        let twice = format!("a {SECRET}\na {SECRET}");
        check(&twice, KeyFileError::Repeated { line: 2, id: "a".to_owned() });
    }

    #[test]
    fn only_the_same_master_key_and_context_decrypt_a_data_key() {
        let keys = MasterKeys::parse(&format!("a {SECRET}")).unwrap();
        let others = MasterKeys::parse(&MasterKeys::new_file().replace(DEFAULT_ID, "a")).unwrap();
        let key = DataKey::generate();
        let wrapped = keys.wrap("a", b"stream 1", &key).unwrap();
        assert_eq!(keys.unwrap("a", b"stream 1", &wrapped), Ok(key.clone()));
        let refused = Err(UnwrapError::Refused("a".to_owned()));
        assert_eq!(keys.unwrap("a", b"stream 2", &wrapped), refused);
        assert_eq!(others.unwrap("a", b"stream 1", &wrapped), refused);
        for end in 0..wrapped.len() {
            assert_eq!(keys.unwrap("a", b"stream 1", &wrapped[..end]), refused);
        }
        let missing = Err(UnwrapError::NoSuchKey("b".to_owned()));
        assert_eq!(keys.unwrap("b", b"stream 1", &wrapped), missing);
        assert_ne!(keys.wrap("a", b"stream 1", &key).unwrap(), wrapped);
        assert_eq!(format!("{key:?}"), "DataKey(..)");
    }
}
