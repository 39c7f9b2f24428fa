//! GetManifest: a resource as a manifest, without its status and without the passwords in its URLs.

use aws_protocol::ApiError;
use aws_service::{AdditionalPermission, Body, Permission, ResourceTarget, ResourceType};
use serde::Deserialize;
use serde_json::{Value, json};
use video_api::VIDEO_STREAMS;

use super::{Call, InspectionService, kind_of, name_of};
use crate::secret_values::hide_passwords;

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Request {
    kind: Option<String>,
}

pub(super) const PERMISSION: Permission = Permission::new("get");

pub(super) fn check(call: &Call<'_>) -> Result<(ResourceTarget<Value>, ()), ApiError> {
    let Request { kind } = call.decode()?;
    let (resource_type, name) = (kind_of(kind.as_deref())?, name_of(call)?);
    let resource = (call.service.manifest)(resource_type.rbac, &name);
    let has = |field| resource.as_ref().is_some_and(|it| it["spec"].get(field).is_some());
    let needed = [
        // The policy of a stream can deny these actions.
        (resource_type == ResourceType::STREAM, "kinesis:DescribeStreamSummary", PERMISSION),
        (has("resourcePolicy"), "kinesis:GetResourcePolicy", PERMISSION.on("policy")),
        (
            has("tags") && resource_type == ResourceType::STREAM,
            "kinesis:ListTagsForStream",
            PERMISSION.on("tags"),
        ),
        (has("tags"), "leat:ListTagsForResource", PERMISSION.on("tags")),
        // The path of a camera or a webhook can be a secret, and the AWS API does not return it.
        (resource_type == VIDEO_STREAMS, "kinesisvideo:UpdateStream", Permission::new("update")),
    ];
    let needed = needed.into_iter().filter(|(is_needed, ..)| *is_needed);
    let needed = Vec::from_iter(needed.map(|(_, action, permission)| AdditionalPermission {
        action,
        permission,
        resource_type,
        name: Some(name.clone()),
    }));
    Ok((resource_type.existing(name, resource).requiring(needed), ()))
}

pub(super) async fn run(
    _: &InspectionService,
    mut resource: Value,
    (): (),
) -> Result<Body<Value>, ApiError> {
    hide_passwords(&mut resource["spec"]);
    if let Some(metadata) = resource["metadata"].as_object_mut() {
        metadata.retain(|field, _| ["name", "namespace", "labels"].contains(&field.as_str()));
    }
    if let Some(fields) = resource.as_object_mut() {
        fields.remove("status");
    }
    Ok(Body(json!({"Manifest": resource})))
}
