//! Copies, measures and deletes savepoints of Apache Flink in buckets.

use std::sync::Arc;

use anyhow::bail;
use flink_client::Server;
use futures_util::{StreamExt, TryStreamExt};
use object_store::aws::AwsCredential;
use object_store::buffered::BufWriter;
use object_store::path::Path;
use object_store::{ObjectMeta, ObjectStore, ObjectStoreExt};
use operator_core::{StorageTask, TaskFailure};
use resources::analytics_app::S3Location;
use resources::analytics_snapshot::BucketDirectory;
use tokio::io::AsyncWriteExt;

/// The file without which a directory is no savepoint.
const METADATA: &str = "_metadata";
/// S3 takes 10,000 parts, so a file can have 156 GiB. A copy holds two parts in memory.
const PART_BYTES: usize = 16 << 20;
const MESSAGE_CHARS_MAX: usize = 300;

struct Directory {
    store: Arc<dyn ObjectStore>,
    bucket: String,
    path: Path,
}

/// Returns the size of the files that were copied or measured. `location` names the server. Without a key, the operator uses
/// its own identity.
pub(crate) async fn run(
    task: &StorageTask,
    location: &S3Location,
    key: Option<(String, String)>,
) -> Result<u64, TaskFailure> {
    let open = |directory| Directory::open(directory, location, key.clone());
    let done = async {
        match task {
            StorageTask::Copy { from, to } => open(from)?.copy_to(&open(to)?).await,
            StorageTask::Measure(directory) => open(directory)?.size().await,
            StorageTask::Delete(directory) => open(directory)?.delete().await.map(|()| 0),
        }
    };
    done.await.map_err(|error| failure(&error))
}

/// The client's errors repeat their causes, and only the last one tells what is wrong.
fn failure(error: &anyhow::Error) -> TaskFailure {
    let is_temporary = error.chain().find_map(|cause| cause.downcast_ref::<object_store::Error>());
    let is_temporary = matches!(is_temporary, Some(object_store::Error::Generic { .. }));
    let message = error.root_cause().to_string();
    // The rest of S3's document differs for each request, and would make each failure a new one.
    let code = message.split_once("<Code>").and_then(|(_, rest)| rest.split_once('<'));
    let message = match code {
        Some((code, _)) => format!("the bucket answers {code}"),
        None => message,
    };
    let message = message.chars().take(MESSAGE_CHARS_MAX).collect();
    TaskFailure { message, is_temporary }
}

impl Directory {
    fn open(
        directory: &BucketDirectory,
        location: &S3Location,
        key: Option<(String, String)>,
    ) -> anyhow::Result<Directory> {
        let key = key.map(|(key_id, secret_key)| AwsCredential { key_id, secret_key, token: None });
        let server = Server {
            endpoint: location.endpoint.as_deref(),
            region: location.region.as_deref(),
            key,
        };
        // Parts and whole files can take longer than the default limit.
        let builder = server.client_for(&directory.bucket)?.with_config("timeout".parse()?, "1h");
        // Some servers refuse DeleteObjects to a key that may write only in one folder.
        let builder = builder.with_disable_bulk_delete(true);
        let (bucket, path) = (directory.bucket.clone(), Path::parse(&directory.prefix)?);
        Ok(Directory { store: Arc::new(builder.build()?), bucket, path })
    }

    async fn metadata(&self) -> anyhow::Result<ObjectMeta> {
        match self.store.head(&self.path.clone().join(METADATA)).await {
            Err(object_store::Error::NotFound { .. }) => bail!(
                "there is no file {METADATA}: check the bucket, and that the prefix is the directory of a savepoint"
            ),
            found => Ok(found?),
        }
    }

    async fn size(&self) -> anyhow::Result<u64> {
        self.metadata().await?;
        let files = self.store.list(Some(&self.path));
        Ok(files.try_fold(0, async |bytes, file| Ok(bytes + file.size)).await?)
    }

    async fn delete(&self) -> anyhow::Result<()> {
        let files = self.store.list(Some(&self.path)).map_ok(|file| file.location).boxed();
        match self.store.delete_stream(files).try_for_each(async |_| Ok(())).await {
            // The client has no variant for this error of a listing.
            Err(error) if error.to_string().contains("NoSuchBucket") => Ok(()),
            deleted => Ok(deleted?),
        }
    }

    /// The metadata comes last, so that nobody takes an incomplete copy for a savepoint.
    async fn copy_to(&self, target: &Directory) -> anyhow::Result<u64> {
        let metadata = self.metadata().await?;
        let (mut files, mut bytes) = (self.store.list(Some(&self.path)), metadata.size);
        while let Some(file) = files.try_next().await? {
            let is_copy =
                self.bucket == target.bucket && file.location.prefix_matches(&target.path);
            if !is_copy && file.location != metadata.location && file.location != self.path {
                self.copy_file(&file, target).await?;
                bytes += file.size;
            }
        }
        self.copy_file(&metadata, target).await?;
        Ok(bytes)
    }

    async fn copy_file(&self, file: &ObjectMeta, target: &Directory) -> anyhow::Result<()> {
        let relative = file.location.prefix_match(&self.path).into_iter().flatten();
        let path: Path = target.path.parts().chain(relative).collect();
        // An operator that was stopped may have copied it.
        if target.store.head(&path).await.is_ok_and(|copy| copy.size == file.size) {
            return Ok(());
        }
        let mut chunks = match self.store.get(&file.location).await {
            // A folder object. The client has dropped the slash at the end of its name.
            Err(object_store::Error::NotFound { .. }) if file.size == 0 => return Ok(()),
            found => found?.into_stream(),
        };
        let mut writer = BufWriter::with_capacity(Arc::clone(&target.store), path, PART_BYTES)
            .with_max_concurrency(1);
        let written = async {
            while let Some(chunk) = chunks.try_next().await? {
                writer.put(chunk).await?;
            }
            Ok::<_, object_store::Error>(())
        };
        if let Err(error) = written.await {
            // S3 would keep the parts. The first error says more than a second one.
            let _ = writer.abort().await;
            return Err(error.into());
        }
        // The writer wraps the error of the store, which tells whether another attempt can succeed.
        writer.shutdown().await.map_err(|error| match error.downcast::<object_store::Error>() {
            Ok(error) => error.into(),
            Err(error) => error.into(),
        })
    }
}

#[cfg(test)]
mod tests {
    use object_store::memory::InMemory;

    use super::*;

    #[tokio::test]
    async fn a_savepoint_is_copied_measured_and_deleted_without_its_neighbours() {
        let store: Arc<dyn ObjectStore> = Arc::new(InMemory::new());
        let directory = |path: &str| Directory {
            store: Arc::clone(&store),
            bucket: String::new(),
            path: path.into(),
        };
        let put = async |path: &str, bytes: usize| {
            store.put(&path.into(), vec![7; bytes].into()).await.unwrap();
        };
        let (source, copy) = (directory("a"), directory("a/copy"));
        put("a/large", PART_BYTES + 1).await;
        put("a/copy-2/other", 100).await;
        // The remains of an interrupted copy.
        put("a/copy/large", 5).await;
        let refused = failure(&source.copy_to(&copy).await.unwrap_err());
        assert!(
            refused.message.contains("no file _metadata") && !refused.is_temporary,
            "{refused:?}"
        );
        put("a/_metadata", 2).await;
        let bytes = PART_BYTES as u64 + 103;
        assert_eq!(source.copy_to(&copy).await.unwrap(), bytes);
        assert_eq!(copy.size().await.unwrap(), bytes);
        store.head(&"a/copy/copy-2/other".into()).await.unwrap();
        copy.delete().await.unwrap();
        assert_eq!(source.size().await.unwrap(), bytes);
    }

    #[tokio::test]
    async fn a_folder_object_is_no_file_of_a_savepoint() {
        let store: Arc<dyn ObjectStore> = Arc::new(InMemory::new());
        let directory = |path: &str| Directory {
            store: Arc::clone(&store),
            bucket: String::new(),
            path: path.into(),
        };
        store.put(&"a/empty".into(), "".into()).await.unwrap();
        let empty = store.head(&"a/empty".into()).await.unwrap();
        // The client lists the object `a/folder/` under a name that no object has.
        let folder = ObjectMeta { location: Path::parse("a/folder/").unwrap(), ..empty.clone() };
        let (source, copy) = (directory("a"), directory("b"));
        source.copy_file(&folder, &copy).await.unwrap();
        source.copy_file(&empty, &copy).await.unwrap();
        let copied = store.list(Some(&copy.path)).map_ok(|file| file.location.to_string());
        assert_eq!(copied.try_collect::<Vec<_>>().await.unwrap(), ["b/empty"]);
        source.copy_file(&ObjectMeta { size: 1, ..folder }, &copy).await.unwrap_err();
    }

    #[tokio::test]
    async fn a_refused_connection_is_a_temporary_failure() {
        // Bound, but not listening.
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
        let endpoint = Some(format!("http://{}", socket.local_addr().unwrap()));
        let location = S3Location { endpoint, ..S3Location::default() };
        let key = Some(("id".into(), "secret".into()));
        let task = StorageTask::Delete(BucketDirectory::of_url("s3://state/a").unwrap());
        let failure = run(&task, &location, key).await.unwrap_err();
        assert!(failure.is_temporary && failure.message.contains("refused"), "{failure:?}");
    }
}
