//! The clients for the buckets of an account's warm storage.

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::future::BoxFuture;
use resource_rules::delivery::Bucket;
use resources::tiered_storage::TieredStorage;
use tokio::sync::Mutex;

/// After this time, a client is created anew, with the current Secrets.
const CLIENT_AGE_MAX: Duration = Duration::from_secs(60);

/// The error is a message for people.
pub type OpenBucket =
    Box<dyn Fn(Bucket) -> BoxFuture<'static, Result<Box<dyn tier::Bucket>, String>> + Send + Sync>;

pub struct Buckets {
    /// Has the bucket of the video streams that name none.
    pub(crate) default: Option<TieredStorage>,
    open: OpenBucket,
    clients: Mutex<Vec<Client>>,
}

struct Client {
    bucket: Bucket,
    created: Instant,
    objects: Arc<dyn tier::Bucket>,
}

impl Buckets {
    #[must_use]
    pub fn new(default: Option<TieredStorage>, open: OpenBucket) -> Arc<Buckets> {
        Arc::new(Buckets { default, open, clients: Mutex::default() })
    }

    /// # Errors
    /// A message for people.
    pub async fn client(&self, bucket: &Bucket) -> Result<Arc<dyn tier::Bucket>, String> {
        let mut clients = self.clients.lock().await;
        clients.retain(|client| client.created.elapsed() < CLIENT_AGE_MAX);
        if let Some(client) = clients.iter().find(|client| client.bucket == *bucket) {
            return Ok(Arc::clone(&client.objects));
        }
        let objects = Arc::from((self.open)(bucket.clone()).await?);
        let (bucket, created) = (bucket.clone(), Instant::now());
        clients.push(Client { bucket, created, objects: Arc::clone(&objects) });
        Ok(objects)
    }
}
