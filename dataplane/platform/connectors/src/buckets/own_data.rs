//! A bucket in which Leat keeps its own data, and reads it again.

use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use object_store::path::Path;
use object_store::{Error, ObjectMeta, ObjectStore, ObjectStoreExt};
use resource_rules::delivery::Bucket;
use tier::{BucketRequest, ListedObject};

use super::{FATAL_CODES, LazyBucket};
use crate::store::{ObjectMetadata, Store, StoreError, path};
use crate::text::{one_line, shorten};

/// The pauses before a request is repeated. Stores fail single requests now and then, and readers must not notice.
const RETRY_PAUSES: [Duration; 2] = [Duration::from_millis(50), Duration::from_millis(250)];

impl tier::Bucket for LazyBucket {
    fn url(&self, key: &str) -> String {
        match &self.bucket {
            Bucket::S3(it) => format!("s3://{}/{key}", it.name),
            Bucket::Gcs(it) => format!("gs://{}/{key}", it.name),
            Bucket::AzureBlob(it) => format!("az://{}/{}/{key}", it.account, it.name),
            Bucket::Directory(it) => self
                .stores
                .files_dir
                .clone()
                .unwrap_or_default()
                .join(it)
                .join(key)
                .display()
                .to_string(),
        }
    }

    fn put<'a>(&'a self, key: &'a str, bytes: Bytes) -> BucketRequest<'a, ()> {
        Box::pin(retried(move || Store::put(self, key, bytes.clone(), ObjectMetadata::default())))
    }

    fn get<'a>(&'a self, key: &'a str, range: Range<u64>) -> BucketRequest<'a, Option<Bytes>> {
        self.request(move |store| {
            let range = range.clone();
            async move {
                match store.get_range(&path(key), range).await {
                    Err(error @ Error::NotFound { .. }) if !lacks_bucket(&error) => Ok(None),
                    read => read.map(Some),
                }
            }
        })
    }

    fn list<'a>(
        &'a self,
        folder: &'a str,
        after: &'a str,
        count_max: usize,
    ) -> BucketRequest<'a, Vec<ListedObject>> {
        self.request(move |store| async move {
            let (offset, folder) = (path(&format!("{folder}{after}")), path(folder));
            let objects = match after {
                "" => store.list(Some(&folder)),
                _ => store.list_with_offset(Some(&folder), &offset),
            };
            let listed = |it: ObjectMeta| ListedObject {
                name: name_in(&folder, &it.location),
                bytes: it.size,
            };
            objects.take(count_max).map_ok(listed).try_collect().await
        })
    }

    fn folders<'a>(&'a self, folder: &'a str) -> BucketRequest<'a, Vec<String>> {
        self.request(move |store| async move {
            let folder = path(folder);
            match store.list_with_delimiter(Some(&folder)).await {
                Ok(listed) => {
                    Ok(listed.common_prefixes.iter().map(|it| name_in(&folder, it)).collect())
                }
                // A stream with a misspelt bucket can be deleted.
                Err(error) if lacks_bucket(&error) => Ok(Vec::new()),
                Err(error) => Err(error),
            }
        })
    }

    fn delete<'a>(&'a self, keys: &'a [String]) -> BucketRequest<'a, ()> {
        self.request(move |store| async move {
            let paths = Vec::from_iter(keys.iter().map(|key| Ok(path(key))));
            let mut deleted = store.delete_stream(stream::iter(paths).boxed());
            while let Some(result) = deleted.next().await {
                match result {
                    Ok(_) | Err(Error::NotFound { .. }) => {}
                    Err(error) => return Err(error),
                }
            }
            Ok(())
        })
    }
}

impl LazyBucket {
    fn request<'a, T: Send + 'a, F: Future<Output = Result<T, Error>> + Send>(
        &'a self,
        request: impl Fn(std::sync::Arc<dyn ObjectStore>) -> F + Send + Sync + 'a,
    ) -> BucketRequest<'a, T> {
        Box::pin(async move {
            retried(|| async {
                let result = request(self.client().await?).await;
                if result.is_err() {
                    // The Secrets may have been replaced. Listings do not report a refusal as one.
                    *self.client.lock().await = None;
                }
                result.map_err(|source| super::failed(self.bucket.name(), source))
            })
            .await
        })
    }
}

async fn retried<T, F: Future<Output = Result<T, StoreError>>>(
    attempt: impl Fn() -> F,
) -> Result<T, String> {
    for pause in RETRY_PAUSES {
        match attempt().await {
            Err(error) if error.may_pass() => {}
            done => return done.map_err(|error| describe(&error)),
        }
        tokio::time::sleep(pause).await;
    }
    attempt().await.map_err(|error| describe(&error))
}

/// The caller names the bucket and the key.
fn describe(error: &StoreError) -> String {
    let StoreError::Store { source, .. } = error else { return one_line(error) };
    let text = one_line(source);
    match FATAL_CODES.into_iter().chain(["AccessDenied"]).find(|code| text.contains(code)) {
        Some(code) => format!("the server answered {code}"),
        None => shorten(&text),
    }
}

fn lacks_bucket(error: &Error) -> bool {
    let text = error.to_string();
    text.contains("NoSuchBucket") || text.contains("ContainerNotFound")
}

fn name_in(folder: &Path, key: &Path) -> String {
    let name = key.as_ref().strip_prefix(folder.as_ref()).unwrap_or(key.as_ref());
    name.trim_start_matches('/').to_owned()
}
