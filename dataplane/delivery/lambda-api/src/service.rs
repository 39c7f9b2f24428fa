//! The service, which every operation receives.

use std::sync::Arc;

use aws_protocol::shapes::{Checks, Shape};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Changes, ResourceTarget, ResourceType, internal};
use catalog::Catalog;
use firehose_api::FirehoseOptions;
use model::StreamName;
use resource_catalog::{DeliveryPhase, DeliveryStream};
use serde::de::DeserializeOwned;

use crate::source::{StreamArn, source_arn};

/// Permissions are those on the delivery stream, and errors name it.
pub(crate) const MAPPINGS: ResourceType =
    ResourceType::new("Event source mapping", "deliverystreams", "firehose", "deliverystream");

pub(crate) type Call<'a> = aws_service::Call<'a, LambdaService>;
pub(crate) type MappingTarget = ResourceTarget<Arc<DeliveryStream>>;

/// The mappings of one account.
pub struct LambdaService {
    pub(crate) options: FirehoseOptions,
    streams: Arc<dyn Catalog>,
    changes: Changes,
}

impl LambdaService {
    #[must_use]
    pub fn new(options: FirehoseOptions, streams: Arc<dyn Catalog>) -> LambdaService {
        LambdaService { options, streams, changes: Changes::new(MAPPINGS.kind) }
    }

    /// In the order of their names.
    pub(crate) fn mappings(
        &self,
        after: Option<&str>,
    ) -> impl Iterator<Item = Arc<DeliveryStream>> + use<> {
        self.options
            .catalog
            .list(after, usize::MAX)
            .into_iter()
            .filter(|it| it.spec.destination.function.is_some())
    }

    pub(crate) fn target(&self, uuid: Option<&str>) -> Result<MappingTarget, ApiError> {
        let uuid: StreamName = uuid
            .and_then(|uuid| uuid.parse().ok())
            .ok_or_else(|| invalid("The request has no valid UUID."))?;
        let found = self.mappings(None).find(|it| it.mapping_uuid() == uuid.as_str());
        Ok(MAPPINGS.existing(found.as_ref().map_or(uuid, |it| it.name.clone()), found))
    }

    pub(crate) fn function_arn(&self, mapping: &DeliveryStream) -> String {
        self.whole_arn(mapping.function_name())
    }

    pub(crate) fn whole_arn(&self, function_name: &str) -> String {
        let identity = &self.options.identity;
        resource_rules::delivery::function_arn(function_name, &identity.region, &identity.account)
    }

    /// The source and the function. No two mappings of the API have the same.
    pub(crate) fn route(&self, mapping: &DeliveryStream) -> [String; 2] {
        [source_arn(mapping, &self.options.identity), self.function_arn(mapping)]
    }

    pub(crate) fn check_unique(&self, mapping: &DeliveryStream) -> Result<(), ApiError> {
        let route = self.route(mapping);
        let mut others = self
            .mappings(None)
            .filter(|it| it.uid != mapping.uid && it.phase != DeliveryPhase::Deleting);
        let Some(other) = others.find(|it| self.route(it) == route) else { return Ok(()) };
        let ([source, function], uuid) = (route, other.mapping_uuid());
        let message = format!(
            "A mapping from {source} to {function} already exists. Update or delete the one with UUID {uuid}"
        );
        Err(ApiError::new(ErrorCode::ResourceConflictException, message))
    }

    /// Checks the ARN of a stream or a consumer, and ignores others.
    pub(crate) async fn check_exists(&self, arn: &str) -> Result<(), ApiError> {
        let Some(StreamArn { stream, consumer }) = StreamArn::parse(arn, &self.options.identity)
        else {
            return Ok(());
        };
        let exists = || {
            let Some(stream) = self.streams.get(&stream) else { return false };
            consumer
                .as_ref()
                .is_none_or(|name| stream.consumers.keys().any(|known| known.as_str() == name))
        };
        if !exists() {
            // Another gateway may just have created it.
            self.streams.refresh().await.map_err(|error| internal(&error))?;
        }
        if exists() { Ok(()) } else { Err(invalid(format!("Stream not found: {arn}"))) }
    }

    pub(crate) fn validate(&self, mapping: &DeliveryStream) -> Result<(), ApiError> {
        self.options.validate(mapping).map_err(|error| invalid(error.message))
    }

    /// Changes the newest version of a mapping, and returns it.
    pub(crate) async fn change(
        &self,
        found: &DeliveryStream,
        change: impl Fn(&mut DeliveryStream) -> Result<(), ApiError>,
    ) -> Result<Arc<DeliveryStream>, ApiError> {
        let FirehoseOptions { catalog, identity, .. } = &self.options;
        let decide = |mapping: &mut DeliveryStream| {
            if mapping.uid != found.uid || mapping.spec.destination.function.is_none() {
                return Err(MAPPINGS.kind.not_found(&found.name, identity));
            }
            let before = mapping.clone();
            change(mapping)?;
            if *mapping != before && before.phase == DeliveryPhase::Deleting {
                return Err(ApiError::new(
                    ErrorCode::ResourceInUseException,
                    "The mapping is being deleted.",
                ));
            }
            Ok(*mapping != before)
        };
        self.changes.change(&**catalog, identity, &found.name, decide).await
    }
}

/// Decodes the body, and checks the constraints of the model.
pub(crate) fn checked<T: Shape + DeserializeOwned>(
    call: &Call<'_>,
    mut checks: Checks,
) -> Result<T, ApiError> {
    let request: T = call.decode()?;
    request.check(&mut checks, "");
    checks.finish().map(|()| request)
}

pub(crate) fn invalid(message: impl Into<String>) -> ApiError {
    ApiError::new(ErrorCode::InvalidParameterValueException, message)
}
