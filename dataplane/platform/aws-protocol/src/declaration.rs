//! The protocol of a service, by which a server finds the service for a request.

use http::{Method, StatusCode, Uri};
use percent_encoding::percent_decode_str;

use crate::codec::Encoding;
use crate::error::ErrorCode;
use crate::request_body::RequestBody;

/// Far above the 50 keys of tags, the longest list in a query.
const QUERY_PARAMETERS_MAX: usize = 1_000;

/// The protocol of a service. All accounts share it.
#[derive(Debug)]
pub struct Declaration {
    /// The service name in signatures, in ARNs and in the actions of policies, such as `kinesis`.
    pub signing_name: &'static str,
    /// The prefix of the operation in `X-Amz-Target`. Empty if every operation has a path.
    pub target_prefix: &'static str,
    /// The encodings of operations without a path of their own. The others are always JSON. With `RestJson`, the service
    /// gets all paths that are signed for it, so that it can refuse them by name.
    pub encodings: &'static [Encoding],
    /// True for the service that gets the forms without a signature.
    pub takes_unsigned_forms: bool,
    /// The namespace of responses in XML.
    pub xml_namespace: &'static str,
    /// The text before the code of an error in `__type`.
    pub error_prefix: &'static str,
    /// The operations with their own path, for REST-JSON services.
    pub paths: &'static [OperationPath],
    /// HTTP statuses that differ from [`ErrorCode::status`].
    pub statuses: &'static [(ErrorCode, StatusCode)],
    /// The error code for temporary errors.
    pub unavailable: ErrorCode,
    /// True if the resources of the service can have policies. Error messages then mention them.
    pub has_resource_policies: bool,
    /// The operations that decode JSON from the chunks of a [`RequestBody`]. For all others, the
    /// server joins the chunks as they arrive.
    pub decodes_chunks: &'static [&'static str],
    /// Returns the account in the ARN of a request, if it has one.
    pub account_of_request: fn(Encoding, &RequestBody) -> Option<String>,
}

/// The path of an operation of a REST-JSON service.
#[derive(Debug)]
pub struct OperationPath {
    pub method: Method,
    /// The whole path, such as `/createStream`. Its last part can be a parameter, as in `/tags/:Resource`.
    pub path: &'static str,
    pub operation: &'static str,
    /// The status of a successful response.
    pub status: StatusCode,
}

impl OperationPath {
    pub(crate) fn matches(&self, method: &Method, path: &str) -> bool {
        // Older SDKs end some paths with a slash.
        self.method == *method
            && (path.strip_suffix('/').unwrap_or(path) == self.path
                || self.parameter(path).is_some())
    }

    fn parameter<'a>(&self, path: &'a str) -> Option<(&'static str, &'a str)> {
        let (start, name) = self.path.split_once(':')?;
        Some((
            name,
            path.strip_prefix(start).filter(|value| !value.is_empty() && !value.contains('/'))?,
        ))
    }

    /// The decoded parameters of a request: first that of the path, then those of the query.
    #[must_use]
    pub fn parameters(&self, uri: &Uri) -> Vec<(String, String)> {
        let of_path = self.parameter(uri.path()).map(|(name, value)| {
            (name.to_owned(), percent_decode_str(value).decode_utf8_lossy().into_owned())
        });
        let of_query =
            form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes()).into_owned();
        of_path.into_iter().chain(of_query.take(QUERY_PARAMETERS_MAX)).collect()
    }
}

impl Declaration {
    /// A service with the JSON 1.1 protocol. Use struct update syntax to change other fields.
    #[must_use]
    pub const fn json(signing_name: &'static str, target_prefix: &'static str) -> Declaration {
        Declaration {
            signing_name,
            target_prefix,
            encodings: &[Encoding::Json],
            takes_unsigned_forms: false,
            xml_namespace: "",
            error_prefix: "",
            paths: &[],
            statuses: &[],
            unavailable: ErrorCode::ServiceUnavailableException,
            has_resource_policies: false,
            decodes_chunks: &[],
            account_of_request: |_, _| None,
        }
    }

    /// A service with the REST-JSON protocol.
    #[must_use]
    pub const fn rest_json(
        signing_name: &'static str,
        paths: &'static [OperationPath],
    ) -> Declaration {
        Declaration { paths, ..Declaration::json(signing_name, "") }
    }

    #[must_use]
    pub fn path_of(&self, operation: &str) -> Option<&OperationPath> {
        self.paths.iter().find(|path| path.operation == operation)
    }

    /// The HTTP status of an error.
    #[must_use]
    pub fn status(&self, code: ErrorCode) -> StatusCode {
        let own = self.statuses.iter().find(|(known, _)| *known == code);
        own.map_or_else(|| code.status(), |(_, status)| *status)
    }
}
