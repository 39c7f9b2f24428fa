//! StartStreamProcessor. The detector begins with new fragments.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, shapes};
use aws_service::{Body, Permission};
use serde_json::{Value, json};

use crate::errors::unsupported;
use crate::processors::{Processor, ProcessorTarget, data_permissions, processor_target};
use crate::service::{Call, RekognitionService};

pub(super) const PERMISSION: Permission = Permission::new("update");

shapes! {
    Input {
        StartSelector: Value, Never, Anything;
        StopSelector: Value, Never, Anything;
    }
}

pub(super) fn check(call: &Call<'_>) -> Result<(ProcessorTarget, ()), ApiError> {
    let (target, input) = (processor_target(call)?, call.checked::<Input>()?);
    let fix = "a face search runs from now until it is stopped";
    unsupported(&[
        ("StartSelector", input.StartSelector.is_some(), fix),
        ("StopSelector", input.StopSelector.is_some(), fix),
    ])?;
    let permissions = target.resource().map(|it| data_permissions(&it.stream.name, &it.detector));
    Ok((target.requiring(permissions.into_iter().flatten()), ()))
}

pub(super) async fn run(
    service: &RekognitionService,
    processor: Processor,
    (): (),
) -> Result<Body<Value>, ApiError> {
    service.set_started(&processor, true).await.map(|()| Body(json!({})))
}
