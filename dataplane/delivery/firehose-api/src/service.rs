//! The service, which every operation receives.

use std::sync::Arc;

use aws_protocol::{ApiError, Declaration};
use aws_service::{Authorizer, Changes, Identity};
use model::{Clock, StreamName, UnixMillis};
use resource_catalog::{DeliveryCatalog, DeliveryPhase, DeliveryStream};
use resource_rules::bindings::Bindings;

use crate::errors::{FIREHOSE, invalid_argument, invalid_spec, status};
use crate::intake::Intake;

/// The protocol of Data Firehose.
pub static DECLARATION: Declaration = Declaration::json("firehose", "Firehose_20150804");

/// Returns true if the master key with this id or ARN exists.
pub type HasKey = Arc<dyn Fn(&str) -> bool + Send + Sync>;

/// Checks that Leat can deliver with the settings of a delivery stream. The client sees the error text.
pub type StreamCheck = Arc<dyn Fn(&DeliveryStream) -> Result<(), String> + Send + Sync>;

/// Returns the current error of a delivery stream that does not deliver.
pub type DeliveryError = Arc<dyn Fn(&DeliveryStream) -> Option<String> + Send + Sync>;

/// The parts of a [`FirehoseService`].
pub struct FirehoseOptions {
    /// The delivery streams of the account.
    pub catalog: Arc<DeliveryCatalog>,
    pub intake: Arc<dyn Intake>,
    pub clock: Arc<dyn Clock>,
    /// The owner of the delivery streams.
    pub identity: Identity,
    /// Generates the uids of new delivery streams.
    pub random: fn() -> u64,
    pub has_key: HasKey,
    /// They offer the secrets that requests can name.
    pub bindings: Arc<Bindings>,
    /// Runs after the checks of `resource_rules`.
    pub check: StreamCheck,
    pub delivery_error: DeliveryError,
    /// Checks the permissions of the account's users. `None` permits everything.
    pub authorizer: Option<Arc<dyn Authorizer>>,
}

impl FirehoseOptions {
    /// Checks the rules of the resource, which also apply to `kubectl apply`, and that Leat can deliver with these
    /// settings.
    ///
    /// # Errors
    /// `InvalidArgumentException`.
    pub fn validate(&self, stream: &DeliveryStream) -> Result<(), ApiError> {
        let resource = resources::DeliveryStream::new(stream.name.as_str(), stream.spec.clone());
        resource_rules::validate_delivery_stream(&resource)
            .map_err(|errors| invalid_spec(&errors))?;
        (self.check)(stream).map_err(invalid_argument)
    }
}

/// Data Firehose with the delivery streams of one account. Cheap to clone.
#[derive(Clone)]
pub struct FirehoseService {
    pub(crate) options: Arc<FirehoseOptions>,
    changes: Arc<Changes>,
}

impl FirehoseService {
    #[must_use]
    pub fn new(options: FirehoseOptions) -> FirehoseService {
        FirehoseService { options: Arc::new(options), changes: Arc::new(Changes::new(FIREHOSE)) }
    }

    pub(crate) fn now(&self) -> UnixMillis {
        self.options.clock.now()
    }

    pub(crate) fn identity(&self) -> &Identity {
        &self.options.identity
    }

    /// See [`Changes::change`].
    pub(crate) async fn change(
        &self,
        name: &StreamName,
        decide: impl Fn(&mut DeliveryStream) -> Result<bool, ApiError>,
    ) -> Result<(), ApiError> {
        let catalog = &*self.options.catalog;
        self.changes.change(catalog, self.identity(), name, decide).await.map(drop)
    }

    /// Like [`change`](Self::change), but refuses delivery streams that are not ACTIVE.
    pub(crate) async fn change_active(
        &self,
        name: &StreamName,
        decide: impl Fn(&mut DeliveryStream) -> Result<bool, ApiError>,
    ) -> Result<(), ApiError> {
        self.change(name, |stream| match stream.phase {
            DeliveryPhase::Active => decide(stream),
            phase @ (DeliveryPhase::Creating | DeliveryPhase::Deleting) => {
                Err(FIREHOSE.not_active(&stream.name, status(phase), self.identity()))
            }
        })
        .await
    }
}
