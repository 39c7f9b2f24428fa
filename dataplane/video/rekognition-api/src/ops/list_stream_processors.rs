//! ListStreamProcessors.

use aws_protocol::ApiError;
use aws_protocol::shapes::{at_least, shapes};
use aws_service::{Body, Permission, ResourceTarget};
use serde_json::{Value, json};

use crate::pages::page;
use crate::processors::PROCESSORS;
use crate::service::{Call, RekognitionService};
use crate::shapes::TOKEN;

pub(super) const PERMISSION: Permission = Permission::new("list");

shapes! {
    Input {
        NextToken: String, Never, TOKEN;
        MaxResults: i64, Never, at_least(1);
    }
}

pub(super) fn check(call: &Call<'_>) -> Result<(ResourceTarget<()>, Input), ApiError> {
    Ok((PROCESSORS.all(), call.checked()?))
}

pub(super) async fn run(
    service: &RekognitionService,
    (): (),
    input: Input,
) -> Result<Body<Value>, ApiError> {
    Ok(Body(page(
        service.processors(),
        |it| &it.settings.name,
        (input.NextToken.as_deref(), input.MaxResults),
        |page| {
            let processors = page
                .iter()
                .map(|it| json!({"Name": it.settings.name, "Status": it.status(service).0}));
            json!({"StreamProcessors": Value::from_iter(processors)})
        },
    )))
}
