//! The resources that operations use, for authorization.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{AdditionalPermission, Identity, ResourceType, Target};
use model::StreamName;
use resource_catalog::DeliveryStream;

use crate::errors::FIREHOSE;
use crate::service::FirehoseService;

pub(crate) type Call<'a> = aws_service::Call<'a, FirehoseService>;

const RBAC_RESOURCE: &str = ResourceType::DELIVERY_STREAM.rbac;

pub(crate) fn arn(identity: &Identity, name: &StreamName) -> String {
    identity.arn("firehose", format_args!("deliverystream/{name}"))
}

/// For operations that do not name a delivery stream.
pub(crate) struct AllDeliveryStreams;

impl Target for AllDeliveryStreams {
    type Found = ();

    fn arn(&self, _: &Identity) -> String {
        "*".to_owned()
    }

    fn rbac_resource(&self) -> &'static str {
        RBAC_RESOURCE
    }

    fn name(&self) -> Option<&StreamName> {
        None
    }

    fn found(self, _: &Identity) -> Result<(), ApiError> {
        Ok(())
    }
}

/// The existing delivery stream that a request names.
pub(crate) struct DeliveryStreamTarget {
    name: StreamName,
    stream: Option<Arc<DeliveryStream>>,
    additional: Vec<AdditionalPermission>,
}

impl DeliveryStreamTarget {
    pub(crate) fn new(call: &Call<'_>, name: StreamName) -> DeliveryStreamTarget {
        let stream = call.service.options.catalog.get(&name);
        DeliveryStreamTarget { name, stream, additional: Vec::new() }
    }

    /// For a change that can send the records elsewhere. It requires the permission to read them.
    pub(crate) fn redirected(mut self) -> DeliveryStreamTarget {
        let read = |stream: &Arc<DeliveryStream>| match stream
            .spec
            .source
            .as_ref()
            .and_then(|source| source.stream.as_ref())
        {
            Some(source) => AdditionalPermission::read_stream(source.name.parse().ok()),
            None => AdditionalPermission::read_delivery_stream(Some(stream.name.clone())),
        };
        self.additional.extend(self.stream.as_ref().map(read));
        self
    }
}

impl Target for DeliveryStreamTarget {
    type Found = Arc<DeliveryStream>;

    fn arn(&self, identity: &Identity) -> String {
        arn(identity, &self.name)
    }

    fn rbac_resource(&self) -> &'static str {
        RBAC_RESOURCE
    }

    fn name(&self) -> Option<&StreamName> {
        Some(&self.name)
    }

    fn additional_permissions(&self) -> Vec<AdditionalPermission> {
        self.additional.clone()
    }

    fn found(self, identity: &Identity) -> Result<Arc<DeliveryStream>, ApiError> {
        self.stream.ok_or_else(|| FIREHOSE.not_found(&self.name, identity))
    }
}

/// A delivery stream to create, with the stream that it reads. Creating it requires permission to read that stream:
/// otherwise the caller could have its records delivered.
pub(crate) struct NewDeliveryStream {
    pub(crate) name: StreamName,
    pub(crate) source: Option<StreamName>,
}

impl Target for NewDeliveryStream {
    type Found = StreamName;

    fn arn(&self, identity: &Identity) -> String {
        arn(identity, &self.name)
    }

    fn rbac_resource(&self) -> &'static str {
        RBAC_RESOURCE
    }

    fn name(&self) -> Option<&StreamName> {
        Some(&self.name)
    }

    fn additional_permissions(&self) -> Vec<AdditionalPermission> {
        self.source
            .iter()
            .map(|name| AdditionalPermission::read_stream(Some(name.clone())))
            .collect()
    }

    fn found(self, _: &Identity) -> Result<StreamName, ApiError> {
        Ok(self.name)
    }
}
