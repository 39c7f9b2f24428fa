use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use connectors::testing::TestSecrets;
use model::UnixMillis;
use prometheus_client::registry::Registry;

use super::download::download;
use super::upload::Uploader;
use super::*;
use crate::checkpoint::{Checkpoints, StoredCheckpoint};
use crate::files::AppFiles;

const SECRET: &[u8] = b"4111 1111 1111 1111";

struct Site {
    directory: tempfile::TempDir,
    folder: StateFolder,
}

fn new_keys() -> ReadKeys {
    let keys = Arc::new(MasterKeys::parse(&MasterKeys::new_file()).unwrap());
    Arc::new(move || Ok(Arc::clone(&keys)))
}

fn files_in(directory: &Path) -> Vec<PathBuf> {
    Vec::from_iter(fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()))
}

/// The manifests, and the contents of all files.
fn contents(checkpoints: &Checkpoints) -> Vec<(Manifest, Vec<Vec<u8>>)> {
    let read = |StoredCheckpoint { directory, manifest }| {
        let names = manifest.file_names();
        (manifest, names.iter().map(|name| fs::read(directory.join(name)).unwrap()).collect())
    };
    checkpoints.list().unwrap().into_iter().map(read).collect()
}

impl Site {
    fn new() -> Site {
        let directory = tempfile::tempdir().unwrap();
        let stores = ObjectStores::new(Arc::new(TestSecrets::default()), "us-east-1")
            .with_files_dir(Some(directory.path().to_owned()));
        let tiering =
            Tiering::new(tier::Limits::STANDARD, tier::Metrics::register(&mut Registry::default()));
        let bucket = SharedBucket::new(
            stores.open_for_own_data(&Bucket::Directory("bucket".into())),
            tiering,
        );
        Site {
            directory,
            folder: StateFolder {
                folder: Folder::new(bucket, "app"),
                keys: new_keys(),
                has_run: true,
                writer: 1,
                is_default: false,
            },
        }
    }

    fn volume(&self, name: &str) -> AppFiles {
        let directory = self.directory.path().join(name);
        fs::create_dir_all(&directory).unwrap();
        AppFiles::new(&directory, 7)
    }

    fn chunks(&self) -> Vec<PathBuf> {
        files_in(&self.directory.path().join("bucket/app/chunks"))
    }

    /// Appends to the only state file, and takes a checkpoint, and a snapshot if it has a name.
    fn checkpoint(&self, files: &AppFiles, added: &[u8], snapshot: Option<&str>) {
        fs::create_dir_all(&files.work).unwrap();
        let mut file =
            fs::File::options().create(true).append(true).open(files.work.join("3.state")).unwrap();
        std::io::Write::write_all(&mut file, added).unwrap();
        let now = UnixMillis(file.metadata().unwrap().len());
        let progress = SavedProgress::new(UnixMillis(1), now, None, 0);
        files.save_progress(&progress).unwrap();
        let manifest = Manifest {
            format: 1,
            name: None,
            created: now,
            application_version: 1,
            state_hash: 2,
            reached: now,
            positions: BTreeMap::new(),
            progress,
            files: vec![3],
            key_id: None,
            checksum: 0,
        };
        let stored = files.checkpoints.add(manifest.clone(), SECRET, &files.work).unwrap();
        files.checkpoints.keep_only(Some(&stored)).unwrap();
        if let Some(name) = snapshot.map(str::to_owned) {
            files
                .snapshots
                .add(Manifest { name: Some(name), ..manifest }, SECRET, &files.work)
                .unwrap();
        }
    }

    async fn assert_restores(&self, original: &AppFiles) {
        let copy = self.volume(&format!("copy-{}", files_in(self.directory.path()).len()));
        assert!(download(&self.folder, &copy, None, false).await.unwrap());
        assert!(contents(&copy.checkpoints) == contents(&original.checkpoints));
        assert!(contents(&copy.snapshots) == contents(&original.snapshots));
        assert_eq!(copy.load_progress().unwrap(), original.load_progress().unwrap());
        assert!(!download(&self.folder, &copy, None, false).await.unwrap(), "the volume counts");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_new_chunks_are_uploaded_and_unused_ones_are_deleted() {
    let site = Site::new();
    let files = site.volume("first");
    let mut uploader = Uploader::new(site.folder.clone(), files.clone());
    let inode_of_largest = || {
        let chunks = site.chunks().into_iter().map(|chunk| chunk.metadata().unwrap());
        chunks.max_by_key(fs::Metadata::len).unwrap().ino()
    };
    site.checkpoint(&files, &vec![1; (4 << 20) + 1], Some("monday"));
    uploader.upload(None).await.unwrap();
    site.assert_restores(&files).await;

    let before = inode_of_largest();
    site.checkpoint(&files, b"more", None);
    files.delete_snapshots(&["monday".to_owned()]).unwrap();
    uploader.upload(None).await.unwrap();
    assert_eq!((site.chunks().len(), inode_of_largest()), (3, before));
    site.assert_restores(&files).await;

    // The first upload notices the loss.
    site.chunks().iter().for_each(|chunk| fs::remove_file(chunk).unwrap());
    uploader.upload(None).await.unwrap();
    uploader.upload(None).await.unwrap();
    site.assert_restores(&files).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn state_is_encrypted_again_when_an_input_is_and_needs_the_key() {
    let site = Site::new();
    let files = site.volume("first");
    let mut uploader = Uploader::new(site.folder.clone(), files.clone());
    let is_readable =
        |chunk: &PathBuf| fs::read(chunk).unwrap().windows(SECRET.len()).any(|it| it == SECRET);
    site.checkpoint(&files, SECRET, Some("monday"));
    uploader.upload(None).await.unwrap();
    assert!(site.chunks().iter().all(is_readable));
    uploader.upload(Some("alias/aws/kinesis".to_owned())).await.unwrap();
    assert!(!site.chunks().iter().any(is_readable));
    Uploader::new(site.folder.clone(), files.clone()).upload(None).await.unwrap();
    assert!(!site.chunks().iter().any(is_readable), "it stays encrypted");
    site.assert_restores(&files).await;

    let (folder, copy) =
        (StateFolder { keys: new_keys(), ..site.folder.clone() }, site.volume("other"));
    let error = download(&folder, &copy, None, false).await.unwrap_err().to_string();
    assert!(error.contains("install the earlier key file") && !copy.progress.exists(), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_damaged_chunk_or_an_earlier_reset_leaves_no_progress() {
    let site = Site::new();
    let (files, copy) = (site.volume("first"), site.volume("second"));
    site.checkpoint(&files, SECRET, Some("monday"));
    Uploader::new(site.folder.clone(), files.clone()).upload(None).await.unwrap();
    assert!(!download(&site.folder, &copy, Some(&"later".to_owned()), false).await.unwrap());
    assert!(contents(&copy.snapshots) == contents(&files.snapshots) && !copy.progress.exists());

    fs::write(&site.chunks()[0], SECRET.iter().map(|it| it ^ 1).collect::<Vec<_>>()).unwrap();
    let error = download(&site.folder, &copy, None, false).await.unwrap_err().to_string();
    assert!(error.contains("is damaged") && !copy.progress.exists(), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pod_on_a_lost_node_neither_replaces_nor_deletes_the_state_of_its_successor() {
    let site = Site::new();
    let (old, new) = (site.volume("old"), site.volume("new"));
    let mut lost = Uploader::new(site.folder.clone(), old.clone());
    site.checkpoint(&old, b"one", None);
    lost.upload(None).await.unwrap();
    site.checkpoint(&new, b"one, two", None);
    Uploader::new(site.folder.clone(), new.clone()).upload(None).await.unwrap();
    for _ in 0..3 {
        site.checkpoint(&old, b" and more", None);
        assert!(matches!(lost.upload(None).await, Err(BucketError::TakenOver(_))));
    }
    site.assert_restores(&new).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_copy_in_another_cluster_leaves_the_folder_to_an_original_that_runs() {
    let site = Site::new();
    let (original, copy) = (site.volume("original"), site.volume("rehearsal"));
    let mut first = Uploader::new(site.folder.clone(), original.clone());
    let mut second = Uploader::new(StateFolder { writer: 2, ..site.folder.clone() }, copy.clone());
    site.checkpoint(&original, b"one", None);
    first.upload(None).await.unwrap();
    site.checkpoint(&copy, b"one, and a rehearsal", None);
    second.upload(None).await.unwrap();
    site.checkpoint(&original, b", two", None);
    first.upload(None).await.unwrap();
    assert!(matches!(second.upload(None).await, Err(BucketError::InUse(_))));
    site.assert_restores(&original).await;
}
