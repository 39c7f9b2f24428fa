//! The members `StreamName` and `StreamARN`. If a request has both, they must name the same stream.

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::{Identity, invalid_argument};
use model::{StreamName, has_name_characters};

use crate::errors::STREAM;
use crate::resource::Arn;
use crate::target::Call;

const NAME_PATTERN: &str = "[a-zA-Z0-9_.-]+";
const NAME_CHARS_MAX: usize = 128;

/// Checks a member with the name of a stream or consumer, or with the id of a shard.
pub(crate) fn check_name(checks: &mut Violations, path: &str, text: Option<&str>) {
    checks.pattern(path, text, NAME_PATTERN, text.is_some_and(has_name_characters));
    checks.length(path, text, 1..=NAME_CHARS_MAX);
}

/// The stream in a request. Its members meet the constraints of the model.
#[derive(Debug)]
pub(crate) struct StreamRef {
    by_name: Option<StreamName>,
    by_arn: Option<StreamName>,
}

impl StreamRef {
    /// Checks `StreamName` and `StreamARN`.
    pub(crate) fn check(
        checks: &mut Violations,
        name: Option<&str>,
        arn: Option<&str>,
    ) -> StreamRef {
        check_name(checks, "streamName", name);
        let by_name = name.and_then(|name| name.parse().ok());
        let by_arn = Arn::check_stream(checks, "streamARN", arn);
        StreamRef { by_name, by_arn }
    }

    /// Returns the name of the stream. For callers from another account, a name without an ARN refers to their own
    /// account, which has no streams here.
    pub(crate) fn resolve_for(self, call: &Call<'_>) -> Result<StreamName, ApiError> {
        let is_arn = self.by_arn.is_some();
        let name = self.resolve()?;
        match call.other_account().filter(|_| !is_arn) {
            None => Ok(name),
            Some(account) => {
                let own = call.service.identity().clone();
                Err(STREAM.not_found(&name, &Identity { account: account.to_owned(), ..own }))
            }
        }
    }

    /// Returns the name of the stream.
    pub(crate) fn resolve(self) -> Result<StreamName, ApiError> {
        match (self.by_name, self.by_arn) {
            (Some(name), Some(arn)) if name != arn => Err(invalid_argument(format!(
                "Input stream name {name} doesn't match the inferred name in stream arn {arn}"
            ))),
            (Some(name), _) | (None, Some(name)) => Ok(name),
            (None, None) => {
                Err(invalid_argument("Stream arn and stream name can't be empty at the same time"))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(name: Option<&str>, arn: Option<&str>, want: &str) {
        let mut checks = Violations::new();
        let stream = StreamRef::check(&mut checks, name, arn);
        let resolved = checks.finish().and_then(|()| stream.resolve());
        let got = resolved.map_or_else(|error| error.to_string(), |name| name.to_string());
        assert!(got.starts_with(want), "{got}");
    }

    #[test]
    fn streams_are_identified_by_name_or_arn() {
        const ARN: &str = "arn:aws:kinesis:us-east-1:000000000000:stream/clicks";
        check(Some("clicks"), None, "clicks");
        check(None, Some(ARN), "clicks");
        check(Some("clicks"), Some(ARN), "clicks");
        check(Some("other"), Some(ARN), "InvalidArgumentException: Input stream name other");
        check(None, None, "InvalidArgumentException: Stream arn and stream name");
        check(Some(""), None, "ValidationException: 2 validation errors detected: Value ''");
        check(Some("a/b"), None, "ValidationException: 1 validation error detected: Value 'a/b'");
        let long = "x".repeat(129);
        check(Some(&long), None, "ValidationException: 1 validation error detected: Value 'xxx");
        check(None, Some("arn:aws:s3:::x"), "ValidationException: 1 validation error detected");
    }
}
