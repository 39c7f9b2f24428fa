//! The response bodies of errors.

use bytes::Bytes;
use serde::Serialize;

use crate::codec::{Encoding, encode};
use crate::error::{ApiError, ErrorCode};

impl ApiError {
    /// The body of the response.
    #[must_use]
    pub fn body(&self, encoding: Encoding) -> Bytes {
        self.body_with_prefix(encoding, "")
    }

    /// The body of the response, with the [`error_prefix`](crate::Declaration::error_prefix) of a service.
    #[must_use]
    pub fn body_with_prefix(&self, encoding: Encoding, prefix: &str) -> Bytes {
        #[derive(Serialize)]
        struct Body<'a> {
            #[serde(rename = "__type", skip_serializing_if = "Option::is_none")]
            name: Option<String>,
            #[serde(skip_serializing_if = "Option::is_none")]
            message: Option<&'a str>,
            #[serde(rename = "Message", skip_serializing_if = "Option::is_none")]
            capital_message: Option<&'a str>,
        }
        if encoding == Encoding::Query {
            return crate::query::error_document(self).into();
        }
        let message = Some(self.message.as_str()).filter(|message| !message.is_empty());
        let is_rest = encoding == Encoding::RestJson;
        // AWS writes `Message` with a capital M for this error, and some clients depend on it.
        let is_capital = is_rest || self.code == ErrorCode::SerializationException;
        let body = encode(
            encoding,
            &Body {
                name: (!is_rest).then(|| [prefix, self.code.name()].concat()),
                message: message.filter(|_| !is_capital),
                capital_message: message.filter(|_| is_capital),
            },
        );
        match (&self.item, body.strip_suffix(b"}")) {
            (Some(item), Some(start)) => [start, br#","Item":"#, item, b"}"].concat().into(),
            _ => body,
        }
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
