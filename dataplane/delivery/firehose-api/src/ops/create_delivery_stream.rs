//! CreateDeliveryStream. It responds at once. The reconciler, on Kubernetes the operator, makes the delivery stream
//! ACTIVE.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Checks, Counted, Nested, OneOf, Shape, shapes};
use aws_service::{
    AdditionalPermission, Body, Identity, Permission, ResourceTarget, ResourceType,
    invalid_argument,
};
use model::{StreamName, StreamUid};
use resource_catalog::DeliveryStream;
use serde::Serialize;
use serde::de::IgnoredAny;
use serde_json::Value;

use super::{parse_name, tags};
use crate::destination::{self, Destinations, GivenDestination};
use crate::draft::Draft;
use crate::errors::FIREHOSE;
use crate::secrets::check_addresses;
use crate::service::{FirehoseService, HasKey};
use crate::source::{self, DirectPutSource, KinesisStreamSource, TYPES};
use crate::sse::{self, EncryptionInput};
use crate::target::{Call, arn};
use crate::texts::NAME;

shapes! {
    /// The members other than the destinations, which [`Destinations`] has.
    Request {
        DeliveryStreamName: String, Always, NAME;
        DeliveryStreamType: String, Never, OneOf(TYPES);
        DirectPutSourceConfiguration: DirectPutSource, Never, Nested;
        KinesisStreamSourceConfiguration: KinesisStreamSource, Never, Nested;
        DeliveryStreamEncryptionConfigurationInput: EncryptionInput, Never, Nested;
        Tags: Vec<tags::Tag>, Never, Counted(1..=tags::MAX, Nested);
        #[serde(skip_serializing)]
        MSKSourceConfiguration: Unsupported, Never, Anything;
        #[serde(skip_serializing)]
        DatabaseSourceConfiguration: Unsupported, Never, Anything;
    }
}

/// A member that Leat does not support. Only its presence is checked.
#[derive(Clone, Copy, Default, Serialize)]
pub(crate) struct Unsupported;

impl<'de> serde::Deserialize<'de> for Unsupported {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Unsupported, D::Error> {
        IgnoredAny::deserialize(deserializer).map(|_| Unsupported)
    }
}

#[derive(Serialize)]
pub(crate) struct Output {
    #[serde(rename = "DeliveryStreamARN")]
    delivery_stream_arn: String,
}

pub(crate) const PERMISSION: Permission = Permission::new("create");

pub(crate) fn check(
    call: &Call<'_>,
) -> Result<(ResourceTarget<StreamName>, (Request, Destinations)), ApiError> {
    let request: Request = call.decode()?;
    let destinations: Destinations = call.decode()?;
    let mut checks = Checks::of_configuration();
    request.check(&mut checks, "");
    destinations.check(&mut checks, "");
    checks.finish()?;
    let name = parse_name(request.DeliveryStreamName.as_ref())?;
    let source = request.KinesisStreamSourceConfiguration.as_ref();
    let source = source.and_then(KinesisStreamSource::stream_name);
    let source = source.map(str::parse).transpose();
    let source =
        source.map_err(|_| invalid_argument("KinesisStreamARN is not that of a stream."))?;
    // Otherwise the caller could have the records of any stream delivered.
    let read = source.map(|name| AdditionalPermission::read_stream(Some(name)));
    Ok((ResourceType::DELIVERY_STREAM.creating(name).requiring(read), (request, destinations)))
}

pub(crate) async fn run(
    service: &FirehoseService,
    name: StreamName,
    (request, destinations): (Request, Destinations),
) -> Result<Body<Output>, ApiError> {
    let new = DeliveryStream::new(name, StreamUid((service.options.random)()), service.now());
    let (destination, has_key) = (destinations.only_one()?, &service.options.has_key);
    let stream = request.configure(new, &destination, service.identity(), has_key)?;
    service.options.validate(&stream)?;
    let given = Vec::from_iter(stream.secrets.keys().cloned());
    check_addresses(None, &stream, &given, &service.options.bindings)?;
    let stored = service.options.catalog.create(stream).await;
    let stored = stored.map_err(|error| FIREHOSE.not_changed(&error, service.identity()))?;
    Ok(Body(Output { delivery_stream_arn: arn(service.identity(), &stored.name) }))
}

impl Request {
    /// Gives a new delivery stream its settings.
    pub(crate) fn configure(
        &self,
        mut stream: DeliveryStream,
        destination: &GivenDestination,
        identity: &Identity,
        has_key: &HasKey,
    ) -> Result<DeliveryStream, ApiError> {
        if self.MSKSourceConfiguration.is_some() {
            return Err(invalid_argument("MSKSourceConfiguration is not supported."));
        }
        if self.DatabaseSourceConfiguration.is_some() {
            return Err(invalid_argument("DatabaseSourceConfiguration is not supported."));
        }
        stream.spec.tags = tags::to_map(self.Tags.as_deref().unwrap_or_default())?;
        let (before, given) = (Value::Null, Value::Null);
        let mut draft = Draft {
            stream: &mut stream,
            identity,
            base: "",
            before,
            given,
            given_secrets: Vec::new(),
        };
        source::apply(
            self.DeliveryStreamType.as_deref(),
            self.DirectPutSourceConfiguration.as_ref(),
            self.KinesisStreamSourceConfiguration.as_ref(),
            &mut draft,
        )?;
        if let Some(given) = &self.DeliveryStreamEncryptionConfigurationInput {
            sse::check_direct_put(&stream)?;
            stream.spec.encryption = Some(sse::encryption(Some(given), has_key)?);
        }
        destination::create(destination, &mut stream, identity)?;
        Ok(stream)
    }
}
