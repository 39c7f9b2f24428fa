//! The response bodies of errors.

use bytes::Bytes;
use serde::Serialize;

use crate::codec::{Encoding, encode};
use crate::error::{ApiError, ErrorCode};

impl ApiError {
    /// The body of the response.
    #[must_use]
    pub fn body(&self, encoding: Encoding) -> Bytes {
        #[derive(Serialize)]
        struct Body<'a> {
            #[serde(rename = "__type", skip_serializing_if = "Option::is_none")]
            name: Option<&'static str>,
            #[serde(skip_serializing_if = "Option::is_none")]
            message: Option<&'a str>,
            #[serde(rename = "Message", skip_serializing_if = "Option::is_none")]
            capital_message: Option<&'a str>,
        }
        let message = Some(self.message.as_str()).filter(|message| !message.is_empty());
        let is_rest = encoding == Encoding::RestJson;
        // AWS writes `Message` with a capital M for this error, and some clients depend on it.
        let is_capital = is_rest || self.code == ErrorCode::SerializationException;
        encode(
            encoding,
            &Body {
                name: Some(self.code.name()).filter(|_| !is_rest),
                message: message.filter(|_| !is_capital),
                capital_message: message.filter(|_| is_capital),
            },
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bodies_are_those_of_aws() {
        let check = |code, want: &str| {
            assert_eq!(ApiError::new(code, "so \"it\" is").body(Encoding::Json), want.as_bytes());
        };
        check(
            ErrorCode::ResourceNotFoundException,
            r#"{"__type":"ResourceNotFoundException","message":"so \"it\" is"}"#,
        );
        check(
            ErrorCode::SerializationException,
            r#"{"__type":"SerializationException","Message":"so \"it\" is"}"#,
        );
        let silent = ApiError::new(ErrorCode::UnknownOperationException, "");
        assert_eq!(
            silent.body(Encoding::Json),
            r#"{"__type":"UnknownOperationException"}"#.as_bytes()
        );
        let rest = ApiError::new(ErrorCode::ResourceNotFoundException, "gone");
        assert_eq!(rest.body(Encoding::RestJson), r#"{"Message":"gone"}"#.as_bytes());
    }
}
