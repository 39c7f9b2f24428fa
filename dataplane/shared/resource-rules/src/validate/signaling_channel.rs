//! The rules for signaling channels.

use std::sync::LazyLock;

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::JSONSchemaProps;
use kube_core::CustomResourceExt;
use resources::SignalingChannel;

use super::{Refusals, SpecError, bounds};

static SCHEMA: LazyLock<JSONSchemaProps> =
    LazyLock::new(|| bounds::spec_schema(SignalingChannel::crd()));

/// Validates a signaling channel.
///
/// # Errors
/// All errors in the spec.
pub fn validate_signaling_channel(channel: &SignalingChannel) -> Result<(), Vec<SpecError>> {
    let mut refusals = Refusals::default();
    let name = channel.metadata.name.as_deref().unwrap_or_default();
    refusals.stream_name("metadata.name", name);
    bounds::check(&SCHEMA, &channel.spec, &mut refusals);
    refusals.into_result()
}

#[cfg(test)]
mod tests {
    use resources::SignalingChannelSpec;

    use super::*;

    #[test]
    fn times_outside_those_of_aws_are_refused() {
        let check = |seconds| {
            let spec = SignalingChannelSpec { message_ttl_seconds: Some(seconds) };
            validate_signaling_channel(&SignalingChannel::new("door", spec))
        };
        assert_eq!(check(5), Ok(()));
        let errors = check(4).unwrap_err();
        assert_eq!(errors[0].to_string(), "spec.messageTtlSeconds: 4; set 5 to 120");
    }
}
