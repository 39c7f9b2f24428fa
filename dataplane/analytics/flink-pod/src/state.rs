//! Finds the state from which an application continues, if the operator does not know its directory.

use object_store::path::Path;
use object_store::{Error, ObjectStore, ObjectStoreExt, Result};

/// A directory of any name, in a pattern.
const ANY: &str = "*";
/// The file that Flink writes last into the directory of a checkpoint or savepoint.
const METADATA: &str = "_metadata";

/// The newest directory that matches `pattern` and has a complete checkpoint or savepoint.
pub(crate) async fn newest(store: &dyn ObjectStore, pattern: &str) -> Result<Option<String>> {
    let mut directories = vec![Path::default()];
    for name in pattern.split('/') {
        let mut inner = Vec::new();
        for directory in directories {
            if name == ANY {
                let listed = store.list_with_delimiter(Some(&directory)).await?;
                inner.extend(listed.common_prefixes);
            } else {
                inner.push(directory.join(name));
            }
        }
        directories = inner;
    }
    let mut newest = None;
    for directory in directories {
        match store.head(&directory.clone().join(METADATA)).await {
            // Names decide between those of the same second: a savepoint ends a job after its last checkpoint.
            Ok(file) => newest = newest.max(Some((file.last_modified, directory.to_string()))),
            Err(Error::NotFound { .. }) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(newest.map(|(_, directory)| directory))
}

#[cfg(test)]
mod tests {
    use object_store::memory::InMemory;

    use super::*;

    #[tokio::test]
    async fn the_newest_complete_state_is_found() {
        let store = InMemory::new();
        let put = async |path: &str| {
            store.put(&Path::from(path), "x".into()).await.unwrap();
        };
        assert_eq!(newest(&store, "app/*/job/*").await.unwrap(), None);
        put("app/savepoints/job/savepoint-a/_metadata").await;
        put("app/checkpoints/job/chk-7/_metadata").await;
        put("app/checkpoints/job/chk-8/part").await;
        put("app/checkpoints/other/chk-9/_metadata").await;
        let found = newest(&store, "app/*/job/*").await.unwrap();
        assert_eq!(found.as_deref(), Some("app/checkpoints/job/chk-7"));
        put("app/savepoints/job/savepoint-b/_metadata").await;
        let found = newest(&store, "app/*/job/*").await.unwrap();
        assert_eq!(found.as_deref(), Some("app/savepoints/job/savepoint-b"));
    }
}
