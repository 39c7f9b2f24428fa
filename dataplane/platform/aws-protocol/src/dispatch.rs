//! Finds the service, the operation and the encoding of a request.
//!
//! Requests to `/` have the service and the operation in the header `X-Amz-Target`. Operations of REST-JSON services
//! have their own paths, and so have those of RPC v2. A form has its service only in the signature, if it has one.

use http::{HeaderMap, Method, StatusCode, header};

use crate::codec::Encoding;
use crate::declaration::Declaration;
use crate::error::{ApiError, ErrorCode};

/// A request for an operation.
#[derive(Clone, Copy, Debug)]
pub struct DispatchedCall<'a> {
    pub service: &'static Declaration,
    /// The name of the operation in the request. The operation may not exist. Empty for a form, whose body has it.
    pub operation: &'a str,
    /// The encoding of request and response.
    pub encoding: Encoding,
}

/// The result of [`dispatch`].
#[derive(Clone, Debug)]
pub enum Dispatch<'a> {
    /// A request for an operation.
    Call(DispatchedCall<'a>),
    /// A CORS preflight request from a browser.
    Preflight,
    /// No service accepts the request.
    Refused(DispatchError),
}

/// An error in a format that the client understands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DispatchError {
    /// In the encoding of the request.
    Api(ApiError, Encoding),
    /// For requests with an unknown content type, to which AWS responds in XML.
    Xml {
        status: StatusCode,
        /// The error code.
        name: &'static str,
        message: &'static str,
    },
}

impl DispatchError {
    /// The XML body of an error.
    #[must_use]
    pub fn xml_body(name: &str, message: &str) -> String {
        format!("<{name}>\n  <Message>{message}</Message>\n</{name}>\n")
    }
}

/// Finds the service and the operation of a request.
#[must_use]
pub fn dispatch<'a>(
    services: &[&'static Declaration],
    method: &Method,
    path: &'a str,
    headers: &'a HeaderMap,
) -> Dispatch<'a> {
    if method == Method::OPTIONS && headers.contains_key(header::ORIGIN) {
        return Dispatch::Preflight;
    }
    if method == Method::POST && path == "/" {
        return by_target(services, headers);
    }
    let by_path = services.iter().find_map(|service| {
        let mut paths = service.paths.iter();
        let found = paths.find(|known| known.matches(method, path))?;
        Some(DispatchedCall { service, operation: found.operation, encoding: Encoding::RestJson })
    });
    by_path
        .or_else(|| by_rpc_path(services, method, path))
        .or_else(|| by_signature(services, headers, path, Encoding::RestJson))
        .map_or_else(refuse_without_operation, Dispatch::Call)
}

fn by_rpc_path<'a>(
    services: &[&'static Declaration],
    method: &Method,
    path: &'a str,
) -> Option<DispatchedCall<'a>> {
    let (name, operation) = path
        .strip_prefix("/service/")?
        .split_once("/operation/")
        .filter(|_| method == Method::POST)?;
    let encoding = Encoding::RpcCbor;
    let service = services
        .iter()
        .find(|service| service.target_prefix == name && service.encodings.contains(&encoding))?;
    Some(DispatchedCall { service, operation, encoding })
}

fn by_signature<'a>(
    services: &[&'static Declaration],
    headers: &HeaderMap,
    operation: &'a str,
    encoding: Encoding,
) -> Option<DispatchedCall<'a>> {
    let scope = text(headers, header::AUTHORIZATION.as_str())?.split_once("/aws4_request")?.0;
    let name = scope.rsplit('/').next()?;
    let service = services
        .iter()
        .find(|service| service.signing_name == name && service.encodings.contains(&encoding))?;
    Some(DispatchedCall { service, operation, encoding })
}

fn by_target<'a>(services: &[&'static Declaration], headers: &'a HeaderMap) -> Dispatch<'a> {
    let target = text(headers, "x-amz-target").unwrap_or_default();
    let encoding = text(headers, header::CONTENT_TYPE.as_str()).and_then(Encoding::parse);
    if encoding == Some(Encoding::Query)
        && let Some(call) = by_signature(services, headers, "", Encoding::Query)
    {
        return Dispatch::Call(call);
    }
    if encoding == Some(Encoding::Query)
        && target.is_empty()
        && !headers.contains_key(header::AUTHORIZATION)
        && let Some(service) = services.iter().find(|service| service.takes_unsigned_forms)
    {
        return Dispatch::Call(DispatchedCall {
            service,
            operation: "",
            encoding: Encoding::Query,
        });
    }
    let Some(encoding) = encoding.filter(|encoding| *encoding != Encoding::Query) else {
        return match target.split_once('.') {
            // AWS answers in CBOR when a request has neither a known content type nor a body.
            _ if !has_body(headers) => refuse_unknown(Encoding::Cbor),
            None | Some(("", _) | (_, "")) => refuse_without_operation(),
            Some(_) => refuse_content_type(),
        };
    };
    let known = target.split_once('.').and_then(|(prefix, operation)| {
        let mut services = services.iter().filter(|_| !prefix.is_empty());
        let service = services.find(|service| service.target_prefix == prefix)?;
        Some(DispatchedCall { service, operation, encoding })
    });
    match known {
        Some(call) if call.service.encodings.contains(&encoding) => Dispatch::Call(call),
        Some(_) => refuse_content_type(),
        None => refuse_unknown(encoding),
    }
}

fn refuse_unknown<'a>(encoding: Encoding) -> Dispatch<'a> {
    let error = ApiError::new(ErrorCode::UnknownOperationException, "");
    Dispatch::Refused(DispatchError::Api(error, encoding))
}

fn refuse_content_type<'a>() -> Dispatch<'a> {
    refuse_xml(
        StatusCode::NOT_FOUND,
        "UnknownOperationException",
        "The content type is not one of this service: application/x-amz-json-1.1",
    )
}

fn refuse_without_operation<'a>() -> Dispatch<'a> {
    refuse_xml(
        StatusCode::FORBIDDEN,
        "AccessDeniedException",
        "Unable to determine service/operation name to be authorized",
    )
}

fn refuse_xml<'a>(status: StatusCode, name: &'static str, message: &'static str) -> Dispatch<'a> {
    Dispatch::Refused(DispatchError::Xml { status, name, message })
}

/// False if the request announces no body. HTTP/2 requests need not announce theirs.
fn has_body(headers: &HeaderMap) -> bool {
    let length = text(headers, header::CONTENT_LENGTH.as_str());
    length.is_some_and(|length| length != "0") || headers.contains_key(header::TRANSFER_ENCODING)
}

fn text<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()
}

/// The headers of responses to browsers, as on AWS.
pub const CORS_HEADERS: [(&str, &str); 2] = [
    ("access-control-allow-origin", "*"),
    (
        "access-control-expose-headers",
        "x-amzn-RequestId,x-amzn-ErrorType,x-amz-request-id,x-amz-id-2,x-amzn-ErrorMessage,Date",
    ),
];

/// The time in seconds for which browsers can cache the response to a preflight request.
pub const PREFLIGHT_MAX_AGE_SECONDS: &str = "172800";

#[cfg(test)]
mod tests {
    use http::HeaderValue;

    use super::*;
    use crate::declaration::OperationPath;

    static STREAMS: Declaration = Declaration {
        encodings: &[Encoding::Json, Encoding::Cbor],
        ..Declaration::json("kinesis", "Kinesis_20131202")
    };
    static FIREHOSE: Declaration = Declaration::json("firehose", "Firehose_20150804");
    static VIDEO: Declaration = Declaration::rest_json(
        "kinesisvideo",
        &[OperationPath {
            method: Method::POST,
            path: "/createStream",
            operation: "CreateStream",
            status: StatusCode::OK,
        }],
    );

    fn check(method: &Method, path: &str, headers: &[(&'static str, &'static str)], want: &str) {
        let headers: HeaderMap = headers
            .iter()
            .map(|(name, value)| (name.parse().unwrap(), HeaderValue::from_static(value)))
            .collect();
        let got = match dispatch(&[&STREAMS, &FIREHOSE, &VIDEO], method, path, &headers) {
            Dispatch::Call(call) => format!("{} {}", call.service.signing_name, call.operation),
            Dispatch::Preflight => "preflight".to_owned(),
            Dispatch::Refused(DispatchError::Api(error, _)) => error.code.name().to_owned(),
            Dispatch::Refused(DispatchError::Xml { status, .. }) => format!("xml {status}"),
        };
        assert_eq!(got, want);
    }

    #[test]
    fn requests_are_dispatched_by_target_and_path() {
        const JSON: (&str, &str) = ("content-type", "application/x-amz-json-1.1");
        let target = ("x-amz-target", "Kinesis_20131202.PutRecord");
        const CBOR: (&str, &str) = ("content-type", "application/x-amz-cbor-1.1");
        check(&Method::POST, "/", &[JSON, target], "kinesis PutRecord");
        check(&Method::POST, "/", &[CBOR, target], "kinesis PutRecord");
        let firehose = ("x-amz-target", "Firehose_20150804.PutRecord");
        check(&Method::POST, "/", &[JSON, firehose], "firehose PutRecord");
        check(&Method::POST, "/", &[CBOR, firehose], "xml 404 Not Found");
        let unknown = ("x-amz-target", "Nobody_20131202.PutRecord");
        check(&Method::POST, "/", &[JSON, unknown], "UnknownOperationException");
        check(&Method::POST, "/", &[JSON], "UnknownOperationException");
        const PLAIN: (&str, &str) = ("content-type", "text/plain");
        const BODY: (&str, &str) = ("content-length", "2");
        check(&Method::POST, "/", &[BODY, target], "xml 404 Not Found");
        check(&Method::POST, "/", &[PLAIN, BODY, target], "xml 404 Not Found");
        check(&Method::POST, "/", &[PLAIN, BODY], "xml 403 Forbidden");
        check(&Method::POST, "/", &[PLAIN, ("content-length", "0")], "UnknownOperationException");
        check(&Method::POST, "/", &[], "UnknownOperationException");
        check(&Method::GET, "/", &[JSON, target], "xml 403 Forbidden");
        check(&Method::POST, "/x", &[JSON, target], "xml 403 Forbidden");
        check(&Method::OPTIONS, "/", &[("origin", "http://a")], "preflight");
        check(&Method::POST, "/createStream", &[], "kinesisvideo CreateStream");
        check(&Method::GET, "/createStream", &[], "xml 403 Forbidden");
        let no_prefix = ("x-amz-target", ".CreateStream");
        check(&Method::POST, "/", &[JSON, no_prefix], "UnknownOperationException");
    }
}
