//! GetManifest: a resource as a manifest, without its status and without the passwords in its URLs.

use aws_protocol::ApiError;
use aws_service::{AdditionalPermission, Body, Permission, ResourceTarget, ResourceType};
use serde::Deserialize;
use serde_json::{Value, json};
use video_api::VIDEO_STREAMS;

use super::{Call, InspectionService, kind_of, name_of};

const HIDDEN: &str = "HIDDEN_PASSWORD";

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

fn hide_passwords(value: &mut Value) {
    match value {
        Value::Object(fields) => fields.values_mut().for_each(hide_passwords),
        Value::Array(items) => items.iter_mut().for_each(hide_passwords),
        Value::String(text) if text.contains("://") && !text.contains(char::is_whitespace) => {
            *text = without_passwords(text);
        }
        _ => {}
    }
}

/// Hides the password before the host, and those in parameters, where cameras and databases have them.
fn without_passwords(url: &str) -> String {
    let (scheme, rest) = url.split_once("://").unwrap_or_default();
    let (authority, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
    let authority = match authority.rsplit_once('@') {
        Some((user, host)) => {
            format!("{}:{HIDDEN}@{host}", user.split_once(':').unwrap_or_default().0)
        }
        None => authority.to_owned(),
    };
    // Some cameras join their parameters with `_`, so a part can have several names.
    let parameter = |part: &str| {
        let mut ends = part.match_indices('=').map(|(at, _)| at);
        let Some(end) = ends.find(|end| is_secret(&part[..*end])) else { return part.to_owned() };
        let separator = part.trim_start_matches(|c| !matches!(c, '&' | ';'));
        format!("{}={HIDDEN}{separator}", &part[..end])
    };
    let path: String = path.split_inclusive(['?', '&', ';']).map(parameter).collect();
    format!("{scheme}://{authority}{path}")
}

fn is_secret(parameter: &str) -> bool {
    let parameter = parameter.to_lowercase();
    ["pass", "pwd", "secret", "token", "key", "sig"].iter().any(|word| parameter.contains(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_in_urls_are_hidden() {
        for (url, want) in [
            ("https://ada:p@ss@host:8443/a?b=c", "https://ada:#@host:8443/a?b=c"),
            ("https://token@host", "https://:#@host"),
            (
                "rtsp://host/user=admin&password=x&channel=1",
                "rtsp://host/user=admin&password=#&channel=1",
            ),
            ("jdbc:postgresql://host/db?user=a;PWD=x", "jdbc:postgresql://host/db?user=a;PWD=#"),
            ("rtsp://host/user=a_password=x_channel=1", "rtsp://host/user=a_password=#"),
            ("http://host?apiKey=a=b", "http://host?apiKey=#"),
            ("http://host/keys/a@b", "http://host/keys/a@b"),
        ] {
            assert_eq!(without_passwords(url), want.replace('#', HIDDEN));
        }
    }
}
