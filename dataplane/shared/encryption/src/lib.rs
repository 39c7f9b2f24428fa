//! Encryption of records at rest, in three layers.
//!
//! ```text
//!  master key   in the key file                 wraps ─► data keys
//!  data key     of a stream, wrapped in the     derives ─► batch keys
//!               catalog, one for each StartStreamEncryption
//!  batch key    of a shard, from the data key   seals ─► batches, AES-256-GCM
//!               and a salt, each time it starts
//! ```
//!
//! On Kubernetes, the key file of a pod has keys that are derived from the master keys for its namespace. Each data key is
//! wrapped a second time with such a key.
//!
//! A nonce must never be used twice with the same key. The nonce is a count of batches, and a batch whose write
//! failed may be written again with other content. Each start of a shard therefore draws a new salt, which gives it a
//! batch key of its own to count with.
//!
//! A [`FileKey`] encrypts one file outside a log, and a [`FileCipher`] one that is read and written at any offset.
//!
//! This crate handles only bytes and keys, not files, shards or streams.

mod file_cipher;
mod file_key;
mod keyring;
mod master;
mod seal;

pub use file_cipher::FileCipher;
pub use file_key::FileKey;
pub use keyring::{DataKey, Keyring};
pub use master::{KeyFileError, MasterKeys, UnwrapError};
pub use seal::{OpenError, Opener, SEAL_BYTES, Sealer};

/// Random bytes from the operating system.
fn random<const N: usize>() -> [u8; N] {
    use ring::rand::{SecureRandom, SystemRandom};
    let mut bytes = [0; N];
    SystemRandom::new().fill(&mut bytes).expect("the operating system gives random bytes");
    bytes
}
