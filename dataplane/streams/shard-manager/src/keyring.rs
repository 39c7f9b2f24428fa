//! Decrypts the data keys of a stream.

use std::collections::BTreeMap;

use catalog::{DataKey, Stream};
use encryption::{Keyring, MasterKeys};
use model::{ShardId, StreamName};
use resources::StreamOrigin;

/// The data keys that the master keys can decrypt. Reads and writes that need another data key fail.
pub(crate) fn keyring(stream: &Stream, master_keys: &MasterKeys) -> Keyring {
    let keys = unwrap_all(&stream.name, &stream.data_keys, stream.key_context(), master_keys);
    let mut keyring = Keyring { keys, current: stream.settings.encryption };
    // A change of the master key does not interrupt the writes to an encrypted stream.
    if keyring.current == Some(DataKey::NOT_CREATED)
        && let Some(newest) = keyring.keys.keys().next_back().copied()
    {
        keyring.current = Some(newest);
    }
    keyring
}

/// The keys of a shard that earlier streams have written. Each stream numbers its keys from 1, so the shard counts on from
/// those of the stream before. `own` has the keys of the current stream.
pub(crate) fn keyring_of_restored(
    stream: &Stream,
    shard: ShardId,
    own: &Keyring,
    master_keys: &MasterKeys,
) -> Keyring {
    let (mut keys, mut earlier) = (BTreeMap::new(), 0_u32);
    for origin in stream.origins.iter().filter(|origin| shard.0 < origin.next_shard) {
        let of_origin = keys_of_origin(&stream.name, origin, master_keys);
        keys.extend(
            of_origin.into_iter().map(|(number, key)| (earlier.saturating_add(number), key)),
        );
        earlier = earlier.saturating_add(origin.data_keys.last().map_or(0, |key| key.number));
    }
    keys.extend(
        own.keys.iter().map(|(number, key)| (earlier.saturating_add(*number), key.clone())),
    );
    let current = own.current.map(|number| match number {
        DataKey::NOT_CREATED => number,
        _ => earlier.saturating_add(number),
    });
    Keyring { keys, current }
}

/// True if the master keys decrypt the newest data key of an earlier stream, or if it has none.
pub(crate) fn has_newest_key(name: &StreamName, origin: &StreamOrigin, keys: &MasterKeys) -> bool {
    let newest = origin.data_keys.last();
    newest.is_none_or(|newest| keys_of_origin(name, origin, keys).contains_key(&newest.number))
}

fn keys_of_origin(
    name: &StreamName,
    origin: &StreamOrigin,
    master_keys: &MasterKeys,
) -> BTreeMap<u32, encryption::DataKey> {
    let entries = Vec::from_iter(origin.data_keys.iter().flat_map(DataKey::try_from));
    unwrap_all(name, &entries, origin.uid().unwrap_or_default().to_le_bytes(), master_keys)
}

fn unwrap_all(
    stream: &StreamName,
    entries: &[DataKey],
    context: [u8; 8],
    master_keys: &MasterKeys,
) -> BTreeMap<u32, encryption::DataKey> {
    // On Kubernetes, a data key has two entries, and a key file decrypts one of them.
    let unwrap = |entries: &[DataKey]| {
        let number = entries.first()?.number;
        let attempts =
            entries.iter().map(|it| master_keys.unwrap(&it.key_id, &context, &it.wrapped));
        let unwrapped = attempts.reduce(Result::or)?.inspect_err(|error| {
            tracing::error!(%stream, number, %error, "cannot decrypt a data key of a stream, records encrypted with it cannot be read");
        });
        Some((number, unwrapped.ok()?))
    };
    entries.chunk_by(|one, next| one.number == next.number).filter_map(unwrap).collect()
}

#[cfg(test)]
mod tests {
    use catalog::Settings;
    use model::{Boundaries, StreamUid, UnixMillis};

    use super::*;

    fn clicks() -> Stream {
        let (name, shards) = ("clicks".parse().unwrap(), Boundaries::uniform(1).unwrap());
        Stream::new(name, StreamUid(7), UnixMillis(0), shards, Settings::default())
    }

    #[test]
    fn only_the_master_keys_and_the_keys_of_its_namespace_decrypt_a_data_key() {
        let master_keys = MasterKeys::parse(&MasterKeys::new_file()).unwrap();
        let mut stream = clicks();
        streams_api::set_master_key(&mut stream, &master_keys, "alias/aws/kinesis", Some("shop"))
            .unwrap();
        let in_pods_of = |namespace| keyring(&stream, &master_keys.of_namespace(namespace));
        assert_eq!(in_pods_of("shop"), keyring(&stream, &master_keys));
        assert_eq!((in_pods_of("shop").keys.len(), in_pods_of("bank").keys.len()), (1, 0));
    }

    #[test]
    fn a_restored_shard_has_the_keys_of_all_its_streams() {
        let master_keys = MasterKeys::parse(&MasterKeys::new_file()).unwrap();
        let (mut stream, mut written) = (clicks(), Vec::new());
        for uid in 8..11 {
            streams_api::set_master_key(&mut stream, &master_keys, "alias/aws/kinesis", None)
                .unwrap();
            let own = keyring(&stream, &master_keys);
            let Keyring { keys, current } =
                keyring_of_restored(&stream, ShardId(0), &own, &master_keys);
            written.push((current.unwrap(), own.keys[&1].clone()));
            assert_eq!(Vec::from_iter(keys), written);
            stream.origins.push(StreamOrigin {
                folder: format!("clicks-{:016x}", stream.uid.0),
                next_shard: 1,
                data_keys: stream.data_keys.drain(..).map(|it| (&it).into()).collect(),
                version_on_volumes: Some(1),
                created_ms: None,
            });
            stream.uid = StreamUid(uid);
        }
    }

    #[test]
    fn an_earlier_data_key_encrypts_records_until_the_new_one_exists() {
        let master_keys = MasterKeys::parse(&MasterKeys::new_file()).unwrap();
        let mut stream = clicks();
        assert_eq!(keyring(&stream, &master_keys).current, None);
        stream.settings.encryption = Some(DataKey::NOT_CREATED);
        let missing = Some(DataKey::NOT_CREATED);
        assert_eq!(keyring(&stream, &master_keys).current, missing, "the shards refuse writes");
        streams_api::set_master_key(&mut stream, &master_keys, "alias/aws/kinesis", None).unwrap();
        assert_eq!(keyring(&stream, &master_keys).current, Some(1));

        stream.settings.encryption = Some(DataKey::NOT_CREATED);
        assert_eq!(keyring(&stream, &master_keys).current, Some(1));
        let others = MasterKeys::parse(&MasterKeys::new_file()).unwrap();
        assert_eq!(keyring(&stream, &others).current, missing, "the earlier key is lost");
    }
}
