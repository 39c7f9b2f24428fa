//! The services of the process that code needs to connect to destinations, functions and catalogs.

use std::sync::Arc;

use model::{Clock, UnixMillis};
use resource_rules::bindings::Bindings;
use resources::pods::SecretRef;

use crate::aws;
use crate::buckets::{ObjectStores, Stores};
use crate::secrets::{MissingSecret, Secrets};
use crate::streams::{StreamError, StreamPuts, StreamRecord, Streams};

#[derive(Clone)]
pub struct Environment {
    pub clock: Arc<dyn Clock>,
    pub secrets: Arc<dyn Secrets>,
    pub bindings: Arc<Bindings>,
    pub stores: Arc<dyn Stores>,
    pub streams: Arc<dyn Streams>,
    /// Returns a number between 0 and 1, which spreads retries over time.
    pub random: fn() -> f64,
}

impl Environment {
    /// An environment that only validates configurations. It has no Secrets and no Streams.
    #[must_use]
    pub fn disconnected() -> Environment {
        let disconnected = Arc::new(Disconnected);
        Environment {
            clock: Arc::clone(&disconnected) as Arc<dyn Clock>,
            secrets: Arc::clone(&disconnected) as Arc<dyn Secrets>,
            stores: Arc::new(ObjectStores::new(
                Arc::clone(&disconnected) as Arc<dyn Secrets>,
                aws::DEFAULT_REGION,
            )),
            bindings: Arc::default(),
            streams: disconnected,
            random: || 0.0,
        }
    }
}

struct Disconnected;

impl Clock for Disconnected {
    fn now(&self) -> UnixMillis {
        UnixMillis(0)
    }
}

impl Secrets for Disconnected {
    fn get(&self, of: &SecretRef) -> Result<Vec<u8>, MissingSecret> {
        Err(MissingSecret::Entry(of.clone()))
    }
}

impl Streams for Disconnected {
    fn put<'a>(&'a self, _: &'a str, records: &'a [StreamRecord]) -> StreamPuts<'a> {
        let error = || {
            StreamError::Unavailable("this environment only validates configurations".to_owned())
        };
        Box::pin(async move { records.iter().map(|_| Err(error())).collect() })
    }
}
