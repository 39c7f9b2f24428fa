//! ListCollections.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Within, shapes};
use aws_service::{Body, Permission, ResourceTarget};
use serde_json::{Value, json};

use crate::pages::page;
use crate::service::{COLLECTIONS, Call, RekognitionService};
use crate::shapes::{MODEL_VERSION, TOKEN};

pub(super) const PERMISSION: Permission = Permission::new("list");

shapes! {
    Input {
        NextToken: String, Never, TOKEN;
        MaxResults: i64, Never, Within(0..=4096);
    }
}

pub(super) fn check(call: &Call<'_>) -> Result<(ResourceTarget<()>, Input), ApiError> {
    Ok((COLLECTIONS.all(), call.checked()?))
}

pub(super) async fn run(
    service: &RekognitionService,
    (): (),
    input: Input,
) -> Result<Body<Value>, ApiError> {
    let all = service.options.collections.list(None, usize::MAX);
    Ok(Body(page(
        all,
        |it| it.name.as_str(),
        (input.NextToken.as_deref(), input.MaxResults),
        |page| {
            let ids = Value::from_iter(page.iter().map(|it| it.name.as_str()));
            json!({"CollectionIds": ids, "FaceModelVersions": vec![MODEL_VERSION; page.len()]})
        },
    )))
}
