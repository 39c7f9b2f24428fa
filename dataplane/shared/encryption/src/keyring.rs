//! The data keys of one stream.

use std::collections::BTreeMap;
use std::fmt;

/// A 256-bit key from which batch keys are derived. `Debug` does not print it.
#[derive(Clone, PartialEq, Eq)]
pub struct DataKey(pub(crate) [u8; 32]);

impl DataKey {
    #[must_use]
    pub fn generate() -> DataKey {
        DataKey(crate::random())
    }
}

impl fmt::Debug for DataKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("DataKey(..)")
    }
}

/// The current and the former data keys of a stream, by number.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Keyring {
    /// The keys that could be decrypted with a master key.
    pub keys: BTreeMap<u32, DataKey>,
    /// The key that encrypts new batches; `None` if new batches are not encrypted. Writes fail while `keys` lacks this
    /// key.
    pub current: Option<u32>,
}
