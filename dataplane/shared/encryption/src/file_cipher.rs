//! AES-256 in counter mode, for a file in which each byte is written once, at any offset. The content keeps its size, so the
//! caller has to detect damage. Each file has a key of its own, which its header has under a master key.

use aes::Aes256;
use ctr::cipher::{InnerIvInit, KeyInit, StreamCipher, StreamCipherSeek};
use ctr::{Ctr128BE, CtrCore};

use crate::keyring::DataKey;
use crate::master::{MasterKeys, UnwrapError};

const CONTEXT: &[u8] = b"leat: file cipher";

pub struct FileCipher(Aes256);

impl FileCipher {
    /// The size of a wrapped key.
    pub const HEADER_BYTES: usize = 61;

    /// Returns the cipher for a new file, and its header.
    ///
    /// # Errors
    /// `NoSuchKey`.
    pub fn create(keys: &MasterKeys, key_id: &str) -> Result<(FileCipher, Vec<u8>), UnwrapError> {
        let key = DataKey::generate();
        Ok((FileCipher(Aes256::new(&key.0.into())), keys.wrap(key_id, CONTEXT, &key)?))
    }

    /// # Errors
    /// See [`UnwrapError`].
    pub fn open(keys: &MasterKeys, key_id: &str, header: &[u8]) -> Result<FileCipher, UnwrapError> {
        Ok(FileCipher(Aes256::new(&keys.unwrap(key_id, CONTEXT, header)?.0.into())))
    }

    /// Encrypts or decrypts the bytes at this offset of the content.
    pub fn apply(&self, offset: u64, bytes: &mut [u8]) {
        let mut stream =
            Ctr128BE::from_core(CtrCore::inner_iv_init(self.0.clone(), &[0; 16].into()));
        stream.seek(offset);
        stream.apply_keystream(bytes);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_part_can_be_read_and_no_two_files_share_a_key() {
        let keys = MasterKeys::parse(&MasterKeys::new_file()).unwrap();
        let plain = Vec::from_iter(0..=255);
        let encrypt = || {
            let ((cipher, header), mut bytes) =
                (FileCipher::create(&keys, keys.first_id()).unwrap(), plain.clone());
            let (start, end) = bytes.split_at_mut(21);
            cipher.apply(21, end);
            cipher.apply(0, start);
            (header, bytes)
        };
        let (header, mut bytes) = encrypt();
        assert_eq!(header.len(), FileCipher::HEADER_BYTES);
        assert!(bytes != plain && bytes != encrypt().1);
        FileCipher::open(&keys, keys.first_id(), &header).unwrap().apply(7, &mut bytes[7..100]);
        assert_eq!(bytes[7..100], plain[7..100]);
    }
}
