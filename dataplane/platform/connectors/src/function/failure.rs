//! Recognizes failed calls.
//!
//! Lambda marks a failure of the function with a header. The Runtime Interface Emulator in AWS's base images answers with
//! status 200 and without this header, so only its body shows an exception or a timeout.

use processing::FailureCode;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::value::RawValue;

use crate::http::{Reply, TransferError};
use crate::text::shorten;

const EMULATOR_TIMEOUT: &[u8] = b"Task timed out after";
/// The error of an emulator whose workers are all busy.
const EMULATOR_BUSY: &str = "Runtime.Unavailable";

/// Why a call returned no usable response.
#[derive(Debug)]
pub struct CallFailure {
    pub code: FailureCode,
    pub cause: FailureCause,
    pub message: String,
}

/// Decides whether the records are to blame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailureCause {
    /// The function has run, and has failed or timed out.
    Function,
    /// The server does not take so much data.
    TooLarge,
    /// The function may have crashed, or may not have got the request.
    LostConnection,
    /// The function has not run.
    Unreachable,
}

/// What the runtimes of all languages write about an exception. Its texts can be invalid: Node.js cuts
/// surrogate pairs in two.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Exception {
    error_type: Box<RawValue>,
    error_message: Option<Box<RawValue>>,
    /// A body with this member is the result of a transformation.
    records: Option<IgnoredAny>,
}

fn exception(body: &[u8]) -> Option<String> {
    let object = Some(body).filter(|body| body.trim_ascii_start().starts_with(b"{"))?;
    let Exception { error_type, error_message, records } =
        serde_json::from_str(&String::from_utf8_lossy(object)).ok()?;
    let text = |json: Box<RawValue>| {
        serde_json::from_str(json.get()).unwrap_or_else(|_| Some(json.to_string()))
    };
    let texts = [error_type].into_iter().chain(error_message).filter_map(text);
    let message = Vec::from_iter(texts.filter(|text| !text.is_empty())).join(": ");
    (records.is_none() && !message.is_empty()).then(|| shorten(&message))
}

fn function_error(reply: &Reply) -> Option<String> {
    if let Some(error) = reply.header("x-amz-function-error") {
        return Some(format!("{error}: {}", reply.text()));
    }
    // With Lambda itself, a function may return anything.
    if reply.header("x-amz-executed-version").is_some() {
        return None;
    }
    let has_failed =
        reply.body.starts_with(EMULATOR_TIMEOUT) || reply.header("error-type").is_some();
    exception(&reply.body)
        .or_else(|| has_failed.then(|| shorten(&String::from_utf8_lossy(&reply.body))))
}

/// The statuses of a webhook come from the function, those of the Lambda API from the service before it.
pub(super) fn check_reply(reply: &Reply, is_webhook: bool) -> Result<(), CallFailure> {
    use FailureCause::{Function, TooLarge, Unreachable};
    let error = function_error(reply);
    let (code, cause) = match reply.status {
        _ if reply.header("error-type") == Some(EMULATOR_BUSY) => {
            (FailureCode::LambdaThrottled, Unreachable)
        }
        _ if reply.header("x-amz-function-error").is_some() => {
            (FailureCode::LambdaFunction, Function)
        }
        200..=299 if error.is_none() => return Ok(()),
        200..=299 => (FailureCode::LambdaFunction, Function),
        401 | 403 => (FailureCode::LambdaAccessDenied, Unreachable),
        404 => (FailureCode::LambdaNotFound, Unreachable),
        413 => (FailureCode::LambdaTooLarge, TooLarge),
        429 => (FailureCode::LambdaThrottled, Unreachable),
        400 | 422 | 500 | 504 if is_webhook => (FailureCode::LambdaUnavailable, Function),
        502 if error.is_some() => (FailureCode::LambdaUnavailable, Function),
        _ => (FailureCode::LambdaUnavailable, Unreachable),
    };
    let message = error.filter(|_| cause == Function).unwrap_or_else(|| reply.text());
    Err(CallFailure { code, cause, message })
}

impl From<TransferError> for CallFailure {
    fn from(error: TransferError) -> CallFailure {
        let (code, cause) = match error {
            TransferError::Timeout => (FailureCode::LambdaTimedOut, FailureCause::Function),
            TransferError::Lost(_) => {
                (FailureCode::LambdaUnavailable, FailureCause::LostConnection)
            }
            _ => (FailureCode::LambdaUnavailable, FailureCause::Unreachable),
        };
        CallFailure { code, cause, message: error.to_string() }
    }
}

#[cfg(test)]
mod tests {
    use super::FailureCause::{Function, Unreachable};
    use super::*;

    #[test]
    fn failures_of_functions_are_told_from_those_of_their_servers() {
        let raised = r#"{"errorMessage": "boom", "errorType": "ValueError", "stackTrace": []}"#;
        for (status, header, body, of_webhook, of_lambda) in [
            (200, None, "null", None, None),
            (200, None, r#"["a", "b", null]"#, None, None),
            (200, None, r#"{"errorType": "x", "records": []}"#, None, None),
            (200, Some(("x-amz-executed-version", "$LATEST")), raised, None, None),
            (200, Some(("x-amz-function-error", "Unhandled")), "", Some(Function), Some(Function)),
            (200, None, raised, Some(Function), Some(Function)),
            (200, None, "Task timed out after 3.00 seconds", Some(Function), Some(Function)),
            (200, Some(("error-type", "Runtime.ExitError")), "", Some(Function), Some(Function)),
            (
                400,
                Some(("error-type", EMULATOR_BUSY)),
                raised,
                Some(Unreachable),
                Some(Unreachable),
            ),
            (
                200,
                None,
                r#"{"errorType": "E", "errorMessage": "\ud83d"}"#,
                Some(Function),
                Some(Function),
            ),
            (200, None, r#"{"errorType": "", "errorMessage": 7}"#, Some(Function), Some(Function)),
            (200, None, r#"{"errorType": null, "errorMessage": ""}"#, None, None),
            (502, None, raised, Some(Function), Some(Function)),
            (502, None, "Bad Gateway", Some(Unreachable), Some(Unreachable)),
            (500, None, "", Some(Function), Some(Unreachable)),
        ] {
            let mut reply = Reply { status, body: body.into(), ..Reply::default() };
            if let Some((name, value)) = header {
                reply.headers.insert(name, value.parse().unwrap());
            }
            let causes = [true, false]
                .map(|is_webhook| check_reply(&reply, is_webhook).err().map(|it| it.cause));
            assert_eq!(causes, [of_webhook, of_lambda], "{status} {header:?} {body}");
        }
    }
}
