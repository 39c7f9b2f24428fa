//! The data keys of a stream.

use catalog::{DataKey, Stream};
use encryption::{MasterKeys, UnwrapError};

/// Sets the master key for new records, and adds a data key if the stream has none of this master key. Returns false if
/// the stream already uses it. In a namespace, the data key gets a second entry, which the pods there can decrypt.
///
/// # Errors
/// The key file has no such master key.
pub fn set_master_key(
    stream: &mut Stream,
    keys: &MasterKeys,
    key_id: &str,
    namespace: Option<&str>,
) -> Result<bool, UnwrapError> {
    let current = stream.settings.encryption;
    let current = stream.data_keys.iter().find(|key| Some(key.number) == current);
    if current.is_some_and(|current| current.key_id == key_id) {
        return Ok(false);
    }
    let context = stream.key_context();
    // A usable data key of the same master key is reused, so that switching between master keys does not add
    // data keys.
    let is_usable = |known: &&DataKey| {
        known.key_id == key_id && keys.unwrap(&known.key_id, &context, &known.wrapped).is_ok()
    };
    let number = match stream.data_keys.iter().rfind(is_usable) {
        Some(known) => known.number,
        None => {
            let data_key = encryption::DataKey::generate();
            let number = stream.data_keys.last().map_or(1, |last| last.number + 1);
            let namespace_keys = namespace.map(|namespace| keys.of_namespace(namespace));
            for keys in std::iter::once(keys).chain(&namespace_keys) {
                let wrapped = keys.wrap(key_id, &context, &data_key)?;
                stream.data_keys.push(DataKey { number, key_id: key_id.to_owned(), wrapped });
            }
            number
        }
    };
    stream.settings.encryption = Some(number);
    Ok(true)
}
