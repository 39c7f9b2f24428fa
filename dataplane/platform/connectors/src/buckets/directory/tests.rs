use std::fs;

use object_store::ObjectStoreExt;
use resource_rules::delivery::Bucket;

use super::*;
use crate::store::{ObjectMetadata, path, put_options};
use crate::testing::TestSecrets;
use crate::{ObjectStores, Stores};

async fn keys(store: &Directory, folder: &str) -> Vec<String> {
    let listed = store.list(Some(&path(folder))).map_ok(|object| object.location.to_string());
    listed.try_collect().await.unwrap()
}

#[tokio::test]
async fn objects_are_replaced_listed_by_folder_read_and_deleted() {
    let root = tempfile::tempdir().unwrap();
    let store = Directory::new(root.path().join("new/lake"));
    assert!(keys(&store, "a").await.is_empty());
    for (key, content) in [("a/z", "old"), ("a/m/b ü", "1"), ("a/b", "2"), ("a/z", "content")] {
        store.put_opts(&path(key), content.into(), put_options(Some(key))).await.unwrap();
    }
    assert_eq!(keys(&store, "").await, ["a/b", "a/z", "a/m/b ü"]);
    assert_eq!(fs::read(root.path().join("new/lake/a/m/b ü")).unwrap(), b"1");
    assert_eq!(store.get_range(&path("a/z"), 1..3).await.unwrap(), "on");
    let head = GetOptions { head: true, ..GetOptions::default() };
    let found = store.get_opts(&path("a/z"), head).await.unwrap();
    let mark = found.attributes.get(&Attribute::Metadata(MARK.into())).unwrap();
    assert_eq!((found.meta.size, mark.as_ref()), (7, "a/z"));
    store.delete(&path("a/z")).await.unwrap();
    assert!(matches!(store.get(&path("a/z")).await, Err(Error::NotFound { .. })));
}

#[tokio::test]
async fn no_key_leaves_the_directory_or_is_too_long_for_it() {
    let root = tempfile::tempdir().unwrap();
    let store = Directory::new(root.path().join("lake"));
    let long = |middle| format!("{0}{middle}{0}/x", "ü".repeat(150));
    let all = ["../x", "a/../../x", "/x", "./y", "b/..", "a\0b", &long("a"), &long("b")];
    for key in all {
        store.put(&path(key), key.to_owned().into()).await.unwrap();
        assert_eq!(store.get(&path(key)).await.unwrap().bytes().await.unwrap(), key);
    }
    assert_eq!(fs::read_dir(root.path()).unwrap().count(), 1);
    let listed = keys(&store, "").await;
    assert_eq!(listed.len(), all.len());
    for key in listed {
        store.head(&path(&key)).await.unwrap();
    }
}

#[tokio::test]
async fn an_upload_is_invisible_until_complete_and_leftovers_are_removed() {
    let root = tempfile::tempdir().unwrap();
    let uploads = root.path().join(".leat-uploads");
    let store = Directory::new(root.path().to_owned());
    let mut upload = store.put_multipart(&path("large")).await.unwrap();
    let (first, second) = (upload.put_part("one ".into()), upload.put_part("two".into()));
    second.await.and(first.await).unwrap();
    fs::write(uploads.join("0123abc"), "left by a crash").unwrap();
    Directory::new(root.path().to_owned()).put(&path("other"), "".into()).await.unwrap();
    assert_eq!(keys(&store, "").await, ["other"]);
    upload.complete().await.unwrap();
    assert_eq!(fs::read(root.path().join("large")).unwrap(), b"one two");
    drop(store.put_multipart(&path("abandoned")).await.unwrap());
    assert_eq!(fs::read_dir(uploads).unwrap().count(), 0);
}

#[tokio::test]
async fn pods_open_no_directory() {
    let root = tempfile::tempdir().unwrap();
    let stores = ObjectStores::new(Arc::new(TestSecrets::default()), "us-east-1");
    let store = stores.open(&Bucket::Directory(root.path().display().to_string()));
    let error = store.put("a", Bytes::new(), ObjectMetadata::default()).await.unwrap_err();
    assert!(error.to_string().contains("is for leat standalone"), "{error}");
}
