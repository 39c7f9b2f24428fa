//! Identifies objects, and derives the random-looking parts of their names. Therefore an object that is written
//! again after a crash has the same name.

use std::collections::BTreeMap;

use model::guid::{guid, half};
use model::{Offset, ShardId};
use sha2::{Digest, Sha256};

/// The partition keys that select the object of a record, by name.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PartitionKeys {
    /// The keys from the query, for `!{partitionKeyFromQuery:name}`.
    pub from_query: BTreeMap<String, String>,
    /// The keys from the function, for `!{partitionKeyFromLambda:name}`.
    pub from_lambda: BTreeMap<String, String>,
}

/// Identifies an object among the objects of all delivery streams. The id is the same when a window is delivered
/// again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ObjectId<'a> {
    /// The id of the delivery stream. Unlike the name, it is never reused.
    pub stream_uid: u64,
    /// A hash of the settings that determine the content of objects. Without this hash, an object could be
    /// replaced by one with other records.
    pub settings_hash: u128,
    /// The version of the configuration that began the window, from 1.
    pub version: u64,
    pub shard: ShardId,
    /// The start of the window.
    pub first_offset: Offset,
    /// The number of the object in its window and partition, from 0.
    pub part: u32,
    pub keys: &'a PartitionKeys,
}

/// Bytes that look random, and that are the same for the same object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Seed([u8; 32]);

/// The length of AWS's random strings.
const RANDOM_CHARS: usize = 11;

impl Seed {
    /// `purpose` distinguishes the records of a window, their copies, and each type of refused records.
    pub(super) fn of(id: &ObjectId<'_>, purpose: &str) -> Seed {
        let mut hash = Sha256::new();
        // The length before each text ensures that different ids result in different bytes.
        let text = |hash: &mut Sha256, text: &str| {
            hash.update((text.len() as u64).to_be_bytes());
            hash.update(text);
        };
        text(&mut hash, "leat object v2");
        text(&mut hash, purpose);
        hash.update(id.stream_uid.to_be_bytes());
        hash.update(id.settings_hash.to_be_bytes());
        hash.update(id.shard.0.to_be_bytes());
        hash.update(id.first_offset.0.to_be_bytes());
        hash.update(id.part.to_be_bytes());
        for keys in [&id.keys.from_query, &id.keys.from_lambda] {
            hash.update((keys.len() as u64).to_be_bytes());
            for (name, value) in keys {
                text(&mut hash, name);
                text(&mut hash, value);
            }
        }
        Seed(hash.finalize().into())
    }

    /// Returns a UUID of version 8, whose bits have no defined meaning.
    pub(super) fn uuid(&self) -> String {
        guid(half(&self.0))
    }

    /// Returns the random string number `index` of a name, in hexadecimal digits.
    pub(super) fn random_string(&self, index: u32) -> String {
        let mut hash = Sha256::new();
        hash.update(self.0);
        hash.update(index.to_be_bytes());
        let mut text = format!("{:032x}", half(&hash.finalize()));
        text.truncate(RANDOM_CHARS);
        text
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    fn keys(from_query: &[(&str, &str)], from_lambda: &[(&str, &str)]) -> PartitionKeys {
        let map = |pairs: &[(&str, &str)]| {
            pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
        };
        PartitionKeys { from_query: map(from_query), from_lambda: map(from_lambda) }
    }

    #[test]
    fn names_that_are_derived_from_an_id_never_change() {
        // With other names, a retry would not replace the objects of the first attempt.
        let keys = keys(&[("customer", "42")], &[]);
        let id = ObjectId {
            stream_uid: 7,
            settings_hash: 1,
            version: 1,
            shard: ShardId(3),
            first_offset: Offset(1_000),
            part: 0,
            keys: &keys,
        };
        let seed = Seed::of(&id, "");
        expect!["18a04430-bc3d-8c60-b5aa-5e0a6935f303"].assert_eq(&seed.uuid());
        expect!["9ec5c93e8e7"].assert_eq(&seed.random_string(0));
        expect!["ce2ae1f80bd"].assert_eq(&seed.random_string(1));
    }

    #[test]
    fn every_part_of_an_id_changes_the_name() {
        let none = PartitionKeys::default();
        let all = [
            keys(&[("a", "b")], &[]),
            keys(&[], &[("a", "b")]),
            keys(&[("ab", "")], &[]),
            keys(&[("a", "b"), ("c", "d")], &[]),
            keys(&[("a", "bcd")], &[]),
            keys(&[("a", "b")], &[("c", "d")]),
        ];
        let id = ObjectId {
            stream_uid: 1,
            settings_hash: 1,
            version: 1,
            shard: ShardId(1),
            first_offset: Offset(1),
            part: 1,
            keys: &none,
        };
        let mut ids = vec![
            id,
            ObjectId { stream_uid: 2, ..id },
            ObjectId { settings_hash: 2, ..id },
            ObjectId { shard: ShardId(2), ..id },
            ObjectId { first_offset: Offset(2), ..id },
            ObjectId { part: 2, ..id },
        ];
        ids.extend(all.iter().map(|keys| ObjectId { keys, ..id }));
        let mut names: Vec<String> = ids.iter().map(|id| Seed::of(id, "").uuid()).collect();
        names.push(Seed::of(&id, "processing-failed").uuid());
        let count = names.len();
        names.sort();
        names.dedup();
        assert_eq!(names.len(), count);
    }

    #[test]
    fn uuids_are_of_version_8_and_random_strings_of_11_characters() {
        let none = PartitionKeys::default();
        for part in 0..100 {
            let id = ObjectId {
                stream_uid: 1,
                settings_hash: 1,
                version: 1,
                shard: ShardId(0),
                first_offset: Offset(0),
                part,
                keys: &none,
            };
            let seed = Seed::of(&id, "");
            let uuid = seed.uuid();
            assert_eq!((uuid.len(), &uuid[14..15]), (36, "8"), "{uuid}");
            assert!(matches!(&uuid[19..20], "8" | "9" | "a" | "b"), "{uuid}");
            assert_eq!(seed.random_string(part).len(), 11);
            assert_ne!(seed.random_string(part), seed.random_string(part + 1));
        }
    }
}
