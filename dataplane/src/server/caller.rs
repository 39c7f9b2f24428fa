//! The steps from a request to its caller, which all routes share.

use auth::{Caller, RequestParts, SignedRequest, User};
use aws_protocol::{ApiError, Declaration};
use http::header::{self, HeaderValue};
use http::request::Parts;

use super::ClientInfo;
use crate::accounts::Accounts;

/// The headers that can be part of a signature: those with text values. HTTP/2 has `:authority` instead of the Host
/// header, and clients sign it under either name.
pub(super) fn signed_headers(parts: &Parts) -> Vec<(&str, &str)> {
    let text = |(name, value)| -> Option<(&str, &str)> {
        let (name, value): (&http::HeaderName, &HeaderValue) = (name, value);
        Some((name.as_str(), value.to_str().ok()?))
    };
    let authority = parts.uri.authority().map(http::uri::Authority::as_str);
    let host = authority.filter(|_| !parts.headers.contains_key(header::HOST));
    let host = host.map(|host| ("host", host));
    let authority = authority.map(|authority| (":authority", authority));
    parts.headers.iter().filter_map(text).chain(host).chain(authority).collect()
}

/// Finds the signature of a request for this service, without verifying it.
pub(super) fn signed_request<'a>(
    parts: &'a Parts,
    headers: &'a [(&'a str, &'a str)],
    service: &Declaration,
) -> Result<SignedRequest<'a>, ApiError> {
    let signed = SignedRequest::parse(RequestParts {
        method: parts.method.as_str(),
        path: parts.uri.path(),
        query: parts.uri.query().unwrap_or_default(),
        headers,
    })?;
    signed.check_service(service.signing_name)?;
    Ok(signed)
}

/// Fails if the authenticated user no longer exists.
pub(super) async fn caller_of(
    accounts: &dyn Accounts,
    user: User,
    peer: ClientInfo,
) -> Result<Caller, ApiError> {
    Ok(Caller {
        account: accounts.account_of(&user).await?,
        user: user.name,
        cluster_user: user.cluster_user,
        source_ip: peer.ip,
        is_secure: peer.is_secure,
    })
}
