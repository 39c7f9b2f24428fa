//! Reads fragments of video streams from the buckets of their warm storage.

use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use connectors::{Stores, object_path};
use futures_util::future::BoxFuture;
use object_store::{ObjectStore, ObjectStoreExt};
use resource_rules::delivery::{Bucket, S3Bucket};
use resources::analytics_app::S3Location;
use tokio::sync::Mutex;
use video_store::Buckets;

/// After this time, a client is created anew, with the current Secrets.
const CLIENT_AGE_MAX: Duration = Duration::from_secs(60);
/// The time for a read with its retries. Players do not wait for longer.
const READ_MAX: Duration = Duration::from_secs(20);

/// Returns stores that have the Secrets for a bucket. The error is a message for people.
type FindStores =
    Box<dyn Fn(S3Location) -> BoxFuture<'static, Result<Arc<dyn Stores>, String>> + Send + Sync>;

pub(crate) struct BucketReader {
    find_stores: FindStores,
    clients: Mutex<Vec<Client>>,
}

struct Client {
    bucket: S3Location,
    created: Instant,
    objects: Arc<dyn ObjectStore>,
}

impl BucketReader {
    pub(crate) fn new(find_stores: FindStores) -> BucketReader {
        BucketReader { find_stores, clients: Mutex::default() }
    }

    pub(crate) fn of_stores(stores: Arc<dyn Stores>) -> BucketReader {
        BucketReader::new(Box::new(move |_| Box::pin(std::future::ready(Ok(Arc::clone(&stores))))))
    }

    async fn client(&self, bucket: &S3Location) -> Result<Arc<dyn ObjectStore>, String> {
        let mut clients = self.clients.lock().await;
        clients.retain(|client| client.created.elapsed() < CLIENT_AGE_MAX);
        if let Some(client) = clients.iter().find(|client| client.bucket == *bucket) {
            return Ok(Arc::clone(&client.objects));
        }
        let store =
            (self.find_stores)(bucket.clone()).await?.open(&Bucket::S3(S3Bucket::from(bucket)));
        let objects = store.objects().await.map_err(|error| error.to_string())?;
        clients.push(Client {
            bucket: bucket.clone(),
            created: Instant::now(),
            objects: Arc::clone(&objects),
        });
        Ok(objects)
    }
}

impl Buckets for BucketReader {
    fn read<'a>(
        &'a self,
        bucket: &'a S3Location,
        key: &'a str,
        length: u64,
    ) -> BoxFuture<'a, Result<Option<Bytes>, String>> {
        let read = async move {
            match self.client(bucket).await?.get_range(&object_path(key), 0..length).await {
                Ok(bytes) => Ok(Some(bytes)),
                Err(object_store::Error::NotFound { .. }) => Ok(None),
                Err(error) => Err(error.to_string()),
            }
        };
        let late = |_| Err(format!("the bucket {} does not respond", bucket.bucket));
        Box::pin(async move { tokio::time::timeout(READ_MAX, read).await.unwrap_or_else(late) })
    }
}
