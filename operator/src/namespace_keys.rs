//! The encryption keys that the pods of streams get: those of their namespace, which are derived from the master keys.
//!
//! A data key has two entries in the status of its stream, one for each kind of key file. Pods of all versions use the
//! entry that they can decrypt, so upgrades, rollbacks and old images in `pods.image` keep all records readable.

use base64_simd::STANDARD as BASE64;
use encryption::MasterKeys;
use kube::ResourceExt;
use resource_rules::stream_uid;
use resources::{Stream, StreamDataKey};

/// The entries for the namespace that data keys of earlier versions lack.
fn missing_entries(stream: &Stream, master_keys: &MasterKeys) -> Vec<StreamDataKey> {
    let second_entry = |entries: &[StreamDataKey]| {
        let [first] = entries else { return None };
        // The API server chooses the uid, so an entry that was copied from another stream is not decrypted.
        let context = stream_uid(stream)?.to_le_bytes();
        let wrapped = BASE64.decode_to_vec(&first.wrapped).ok()?;
        let data_key = master_keys.unwrap(&first.key_id, &context, &wrapped).ok()?;
        let namespace_keys = master_keys.of_namespace(&stream.namespace()?);
        let wrapped = namespace_keys.wrap(&first.key_id, &context, &data_key).ok()?;
        Some(StreamDataKey { wrapped: BASE64.encode_to_string(wrapped), ..first.clone() })
    };
    let entries = stream.status.as_ref().map_or(&[][..], |status| &status.data_keys);
    entries.chunk_by(|one, next| one.number == next.number).filter_map(second_entry).collect()
}

/// The data keys of a stream, with both entries wherever their master key exists.
pub(crate) fn complete_data_keys(stream: &Stream, master_keys: &MasterKeys) -> Vec<StreamDataKey> {
    let existing = stream.status.iter().flat_map(|status| status.data_keys.clone());
    let mut entries: Vec<_> = existing.chain(missing_entries(stream, master_keys)).collect();
    entries.sort_by_key(|entry| entry.number);
    entries
}

/// The key file for the pods of a stream and of the other streams in its pool. The current file stays until all their
/// data keys have both entries, because a pod can restart at any time.
pub(crate) fn key_file(
    stream: &Stream,
    neighbours: &[Stream],
    master_keys: &MasterKeys,
    current: Option<String>,
) -> String {
    // A deleted stream gets no more entries, and the finalizer of another controller can keep it for ever.
    let mut streams =
        neighbours.iter().filter(|it| it.metadata.deletion_timestamp.is_none()).chain([stream]);
    let is_incomplete = streams.any(|stream| !missing_entries(stream, master_keys).is_empty());
    let derived = || master_keys.of_namespace(&stream.namespace().unwrap_or_default()).to_file();
    current.filter(|_| is_incomplete).unwrap_or_else(derived)
}

#[cfg(test)]
mod tests {
    use encryption::DataKey;
    use serde_json::json;

    use super::*;

    const KEY_ID: &str = "alias/aws/kinesis";
    const CONTEXT: [u8; 8] = 7_u64.to_le_bytes();

    fn stream(uid: u64, data_keys: &[StreamDataKey]) -> Stream {
        let metadata = json!({"name": "clicks", "namespace": "shop", "uid": format!("{uid:016x}")});
        let resource = json!({"apiVersion": "leat.dev/v1alpha1", "kind": "Stream", "metadata": metadata, "spec": {}});
        let mut stream: Stream = serde_json::from_value(resource).unwrap();
        stream.status.get_or_insert_default().data_keys = data_keys.to_vec();
        stream
    }

    fn master_keys() -> MasterKeys {
        MasterKeys::parse(&MasterKeys::new_file()).unwrap()
    }

    fn entry(number: u32, keys: &MasterKeys, data_key: &DataKey) -> StreamDataKey {
        let wrapped = BASE64.encode_to_string(keys.wrap(KEY_ID, &CONTEXT, data_key).unwrap());
        StreamDataKey { number, key_id: KEY_ID.to_owned(), wrapped }
    }

    #[test]
    fn pods_keep_their_key_file_until_the_next_one_decrypts_all_data_keys_of_the_pool() {
        let (keys, data_key) = (master_keys(), DataKey::generate());
        let released = stream(7, &[1, 2].map(|number| entry(number, &keys, &data_key)));
        let file = |neighbour: &Stream| {
            key_file(
                &stream(8, &[]),
                std::slice::from_ref(neighbour),
                &keys,
                Some("current".to_owned()),
            )
        };
        assert_eq!(file(&released), "current");
        let mut deleted = released.clone();
        deleted.metadata.deletion_timestamp =
            serde_json::from_value(json!("2027-01-01T00:00:00Z")).unwrap();
        assert_ne!(file(&deleted), "current");

        let entries = complete_data_keys(&released, &keys);
        assert_eq!(complete_data_keys(&stream(7, &entries), &keys), entries);
        let of_pods = MasterKeys::parse(&file(&stream(7, &entries))).unwrap();
        let decrypt = |it: &StreamDataKey| {
            (
                it.number,
                of_pods.unwrap(KEY_ID, &CONTEXT, &BASE64.decode_to_vec(&it.wrapped).unwrap()).ok(),
            )
        };
        let decrypted: Vec<_> = entries.iter().map(decrypt).collect();
        assert_eq!(
            decrypted,
            [(1, None), (1, Some(data_key.clone())), (2, None), (2, Some(data_key))]
        );
    }

    #[test]
    fn data_keys_of_other_streams_and_of_removed_master_keys_get_no_entry_and_delay_nothing() {
        let keys = master_keys();
        for (uid, wrapped_by) in [(8, &keys), (7, &master_keys())] {
            let entries = [entry(1, wrapped_by, &DataKey::generate())];
            let stream = stream(uid, &entries);
            assert_eq!(complete_data_keys(&stream, &keys), entries);
            assert_eq!(
                key_file(&stream, &[], &keys, Some(keys.to_file())),
                keys.of_namespace("shop").to_file()
            );
        }
    }
}
