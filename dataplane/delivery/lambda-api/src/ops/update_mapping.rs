//! UpdateEventSourceMapping. Members that the request lacks keep their values.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::Checks;
use aws_service::{Body, Permission};
use resource_catalog::DeliveryStream;

use crate::description::MappingDescription;
use crate::service::{Call, LambdaService, MappingTarget};
use crate::settings::Settings;

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(MappingTarget, Settings), ApiError> {
    let settings = Settings::decode(call, Checks::of_update(false))?;
    let target = call.service.target(call.parameter("UUID"))?;
    let permissions = target
        .resource()
        .map(|it| settings.permissions(it.source(), &call.service.options.identity));
    Ok((target.requiring(permissions.unwrap_or_default()), settings))
}

pub(crate) async fn run(
    service: &LambdaService,
    found: Arc<DeliveryStream>,
    settings: Settings,
) -> Result<Body<MappingDescription>, ApiError> {
    service.check_exists(settings.failure_arn().unwrap_or_default()).await?;
    let change = service.change(&found, |mapping| {
        let before = mapping.clone();
        settings.apply(mapping, service)?;
        if mapping.function_name() != before.function_name() {
            service.check_unique(mapping)?;
        }
        if mapping.spec != before.spec {
            service.validate(mapping)?;
            mapping.destination_version += 1;
            mapping.updated = Some(service.options.clock.now());
        }
        Ok(())
    });
    Ok(Body(MappingDescription::of(&*change.await?, service)))
}
