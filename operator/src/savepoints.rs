//! Copies, measures and deletes savepoints of Apache Flink in buckets.

use std::sync::Arc;

use anyhow::{Context, bail};
use futures_util::{StreamExt, TryStreamExt};
use object_store::aws::AmazonS3Builder;
use object_store::buffered::BufWriter;
use object_store::path::Path;
use object_store::{ObjectMeta, ObjectStore, ObjectStoreExt};
use operator_core::StorageTask;
use operator_core::manifests::FlinkStorage;
use resources::analytics_snapshot::BucketDirectory;
use tokio::io::AsyncWriteExt;

/// The file without which a directory is no savepoint.
const METADATA: &str = "_metadata";
/// S3 takes 10,000 parts, so a file can have 156 GiB. A copy holds two parts in memory.
const PART_BYTES: usize = 16 << 20;

struct Directory {
    store: Arc<dyn ObjectStore>,
    path: Path,
}

/// Returns the size of the files that were copied or measured.
pub(crate) async fn run(task: &StorageTask, storage: &FlinkStorage) -> anyhow::Result<u64> {
    let open = |directory| Directory::open(directory, storage);
    match task {
        StorageTask::Copy { from, to } => {
            let copied = async { open(from)?.copy_to(&open(to)?).await };
            copied.await.with_context(|| format!("copy {from} to {to}"))
        }
        StorageTask::Measure(directory) => {
            let size = async { open(directory)?.size().await };
            size.await.with_context(|| format!("list {directory}"))
        }
        StorageTask::Delete(directory) => {
            let deleted = async { open(directory)?.delete().await };
            deleted.await.map(|()| 0).with_context(|| format!("delete {directory}"))
        }
    }
}

impl Directory {
    fn open(directory: &BucketDirectory, storage: &FlinkStorage) -> anyhow::Result<Directory> {
        let FlinkStorage { location, key } = storage;
        let mut builder = AmazonS3Builder::from_env()
            .with_bucket_name(&directory.bucket)
            .with_region(location.region.as_deref().unwrap_or("us-east-1"))
            // Parts and whole files can take longer than the default limit.
            .with_config("timeout".parse()?, "1h")
            .with_allow_http(true);
        if let Some(endpoint) = &location.endpoint {
            builder = builder.with_endpoint(endpoint);
        }
        if let Some((id, secret)) = key {
            builder = builder.with_access_key_id(id).with_secret_access_key(secret);
        }
        Ok(Directory { store: Arc::new(builder.build()?), path: Path::parse(&directory.prefix)? })
    }

    async fn size(&self) -> anyhow::Result<u64> {
        let files = self.store.list(Some(&self.path));
        Ok(files.try_fold(0, async |bytes, file| Ok(bytes + file.size)).await?)
    }

    async fn delete(&self) -> anyhow::Result<()> {
        let files = self.store.list(Some(&self.path)).map_ok(|file| file.location).boxed();
        Ok(self.store.delete_stream(files).try_for_each(async |_| Ok(())).await?)
    }

    /// The metadata comes last, so that nobody takes an incomplete copy for a savepoint.
    async fn copy_to(&self, target: &Directory) -> anyhow::Result<u64> {
        let metadata = match self.store.head(&self.path.clone().join(METADATA)).await {
            Err(object_store::Error::NotFound { .. }) => {
                bail!("it has no file {METADATA}; name the directory of a savepoint")
            }
            found => found?,
        };
        let (mut files, mut bytes) = (self.store.list(Some(&self.path)), metadata.size);
        while let Some(file) = files.try_next().await? {
            // A savepoint has no directories, and the target could be one.
            let depth = file.location.prefix_match(&self.path).map(Iterator::count);
            if depth == Some(1) && file.location != metadata.location {
                self.copy_file(&file, target).await?;
                bytes += file.size;
            }
        }
        self.copy_file(&metadata, target).await?;
        Ok(bytes)
    }

    async fn copy_file(&self, file: &ObjectMeta, target: &Directory) -> anyhow::Result<()> {
        let name = file.location.parts().next_back().context("a file has no name")?;
        let path = target.path.clone().join(name);
        // An operator that was stopped may have copied it.
        if target.store.head(&path).await.is_ok_and(|copy| copy.size == file.size) {
            return Ok(());
        }
        let mut chunks = self.store.get(&file.location).await?.into_stream();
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
        Ok(writer.shutdown().await?)
    }
}

#[cfg(test)]
mod tests {
    use object_store::memory::InMemory;

    use super::*;

    #[tokio::test]
    async fn a_savepoint_is_copied_measured_and_deleted_without_its_neighbours() {
        let store: Arc<dyn ObjectStore> = Arc::new(InMemory::new());
        let directory = |path: &str| Directory { store: Arc::clone(&store), path: path.into() };
        let put = async |path: &str, bytes: usize| {
            store.put(&path.into(), vec![7; bytes].into()).await.unwrap();
        };
        let (source, copy) = (directory("a"), directory("a/copy"));
        put("a/large", PART_BYTES + 1).await;
        put("a/copy-2/other", 100).await;
        // The remains of an interrupted copy.
        put("a/copy/large", 5).await;
        let error = source.copy_to(&copy).await.unwrap_err();
        assert!(error.to_string().contains("no file _metadata"), "{error}");
        put("a/_metadata", 2).await;
        let bytes = PART_BYTES as u64 + 3;
        assert_eq!(source.copy_to(&copy).await.unwrap(), bytes);
        assert_eq!(copy.size().await.unwrap(), bytes);
        copy.delete().await.unwrap();
        assert_eq!((copy.size().await.unwrap(), source.size().await.unwrap()), (0, bytes + 100));
    }
}
