//! UpdateDestination. It merges the members into the current destination, or replaces a destination of another kind.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Checks, Shape, shapes};
use aws_service::{Body, Permission, invalid_argument};
use resource_catalog::DeliveryStream;
use resource_rules::secret_names;

use super::{Empty, parse_name};
use crate::destination::{self, DestinationKind, Destinations, ID};
use crate::errors;
use crate::secrets::check_addresses;
use crate::service::FirehoseService;
use crate::target::{Call, DeliveryStreamTarget, redirected, stream_target};
use crate::texts::{DESTINATION_ID, NAME, VERSION_ID};

shapes! {
    /// The members other than the destinations, which [`Destinations`] has.
    Request {
        DeliveryStreamName: String, Always, NAME;
        CurrentDeliveryStreamVersionId: String, Always, VERSION_ID;
        DestinationId: String, Always, DESTINATION_ID;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(
    call: &Call<'_>,
) -> Result<(DeliveryStreamTarget, (Request, Destinations)), ApiError> {
    let request: Request = call.decode()?;
    let destinations: Destinations = call.decode()?;
    let mut checks = Checks::of_update(false);
    request.check(&mut checks, "");
    destinations.check(&mut checks, "");
    checks.finish()?;
    let name = parse_name(request.DeliveryStreamName.as_ref())?;
    Ok((redirected(stream_target(call, name)), (request, destinations)))
}

pub(crate) async fn run(
    service: &FirehoseService,
    stream: Arc<DeliveryStream>,
    (request, destinations): (Request, Destinations),
) -> Result<Body<Empty>, ApiError> {
    let mut whole = Checks::of_update(true);
    destinations.check(&mut whole, "");
    let missing = whole.finish().err();
    let given = destinations.only_one()?;
    let change = service.change_active(&stream.name, |stream| {
        request.check_current(stream)?;
        if DestinationKind::of(&stream.spec) != Some(given.kind())
            && let Some(missing) = &missing
        {
            return Err(missing.clone());
        }
        let before = stream.clone();
        let given_secrets = destination::update(&given, stream, service.identity())?;
        let visible = |of: &DeliveryStream| {
            // Earlier versions described these two settings, but stored them in a form with another effect.
            let tables = of.spec.destination.iceberg.as_ref().map(|it| it.tables.clone());
            let copies = of.settings().ok().and_then(|it| it.backup?.copies);
            (destination::describe(of, service.identity()), secret_names(&of.spec), tables, copies)
        };
        if stream.secrets == before.secrets && visible(stream) == visible(&before) {
            return Ok(false);
        }
        service.options.validate(stream)?;
        check_addresses(Some(&before), stream, &given_secrets, &service.options.bindings)?;
        stream.destination_version += 1;
        stream.updated = Some(service.now());
        Ok(true)
    });
    change.await?;
    Ok(Body(Empty {}))
}

impl Request {
    /// Checks that the request names the current version and the existing destination.
    fn check_current(&self, stream: &DeliveryStream) -> Result<(), ApiError> {
        let version = self.CurrentDeliveryStreamVersionId.as_deref().unwrap_or_default();
        if version.parse() != Ok(stream.destination_version) {
            return Err(errors::version_mismatch(stream, version));
        }
        match self.DestinationId.as_deref() {
            Some(ID) => Ok(()),
            id => Err(invalid_argument(format!(
                "Destination {} of Firehose {} not found.",
                id.unwrap_or_default(),
                stream.name
            ))),
        }
    }
}
