//! Reads the names of the roots in a bucket.

/// The first number in the name of a root: the records of a shard, or the time of a table's copy in milliseconds.
fn version(key: &str) -> Option<u64> {
    key.strip_suffix(".root")?.rsplit('/').next()?.split('-').next()?.parse().ok()
}

/// The number of records that a restore would find, if the bucket has one stream.
pub fn uploaded_records<'a>(keys: impl IntoIterator<Item = &'a String>) -> u64 {
    let is_of_shard =
        |key: &&String| key.rsplit('/').nth(2).is_some_and(|it| it.parse::<u32>().is_ok());
    keys.into_iter().filter(is_of_shard).filter_map(|key| version(key)).sum()
}

/// True if a table has a copy from this time or later.
pub fn has_table<'a>(keys: impl IntoIterator<Item = &'a String>, table: &str, millis: u64) -> bool {
    let is_of_table = |key: &&String| {
        let folder = key.split_once("lease-tables/").and_then(|(_, rest)| rest.split('/').next());
        folder.and_then(|it| it.rsplit_once('-')).is_some_and(|(name, _)| name == table)
    };
    keys.into_iter().filter(is_of_table).filter_map(|key| version(key)).any(|time| millis <= time)
}
