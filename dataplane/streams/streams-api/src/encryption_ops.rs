//! The request of StartStreamEncryption and StopStreamEncryption.

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use serde::Deserialize;

use crate::stream_ref::StreamRef;
use crate::target::{Call, StreamTarget};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Request {
    stream_name: Option<String>,
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    encryption_type: Option<String>,
    key_id: Option<String>,
}

/// The master key to start or stop using.
pub(crate) struct RequestedKey {
    pub(crate) is_kms: bool,
    pub(crate) key_id: String,
}

pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, RequestedKey), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let (name, arn) = (request.stream_name.as_deref(), request.stream_arn.as_deref());
    let named = StreamRef::check(&mut checks, name, arn);
    let text = checks.required("encryptionType", request.encryption_type.as_deref());
    let is_kms = checks.one_of("encryptionType", text, &[("NONE", false), ("KMS", true)]);
    checks.required("keyId", request.key_id.as_deref());
    checks.length("keyId", request.key_id.as_deref(), 1..=2048);
    checks.finish()?;
    let target = StreamTarget::new(call, named.resolve()?);
    let key_id = request.key_id.unwrap_or_default();
    Ok((target, RequestedKey { is_kms: is_kms.unwrap_or_default(), key_id }))
}
