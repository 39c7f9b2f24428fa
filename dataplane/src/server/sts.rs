//! Serves STS. Unlike the services of accounts, it works on access keys, and takes requests without a signature.

use std::time::Duration;

use auth::{Caller, KeySource, SESSION_TOKEN_BYTES_MAX, body_sha256};
use aws_protocol::{ApiError, ErrorCode, query};
use bytes::Bytes;
use companion_api::sts::{DECLARATION, RoleRequest, StsRequest, identity_result, key_result};
use http::request::Parts;
use model::{Clock, SystemClock, UnixMillis};
use serde_json::Value;

use super::ClientInfo;
use super::body::{Chunks, read_body};
use super::caller::{caller_of, signed_headers, signed_request};
use super::unread_body::IncomingBody;
use crate::accounts::Accounts;

/// Enough for the longest token. Anyone can send such a form, so it takes none of the memory that other requests wait for.
const FORM_BYTES_MAX: usize = 32 << 10;
const FORM_READ_MAX: Duration = Duration::from_secs(10);

/// Returns the document of the response.
pub(super) async fn call(
    accounts: &dyn Accounts,
    parts: &Parts,
    body: IncomingBody,
    peer: ClientInfo,
) -> Result<Bytes, ApiError> {
    let form = read_body(body, Chunks::Join, FORM_BYTES_MAX, FORM_READ_MAX, None).await?;
    let (form, now) = (form.bytes(), SystemClock.now());
    let operation = query::action(form);
    // One state of the keys checks the caller and signs the new key, even if a static key changes meanwhile.
    let authenticator = accounts.authenticator();
    let authenticate = || {
        let headers = signed_headers(parts);
        let signed = signed_request(parts, &headers, &DECLARATION)?;
        let user = authenticator.authenticate(&signed, || body_sha256(form), now)?;
        Ok::<_, ApiError>((user, authenticator.source_of(&signed)))
    };
    let issue = |role: &RoleRequest,
                 owner: &Caller,
                 source: KeySource,
                 source_expires: Option<UnixMillis>| {
        if !(peer.is_secure || peer.is_local() || peer.is_plain_text_allowed) {
            let message = "A temporary key would cross the network in plain text. Start Leat with --tls-cert and --tls-key, or with --allow-plain-text.";
            return Err(ApiError::new(ErrorCode::AccessDenied, message));
        }
        check_account(accounts, role, owner)?;
        let key = authenticator.issue(source, role.expires(now, source_expires), rand::random());
        let key = key.ok_or_else(|| {
            ApiError::new(
                ErrorCode::ServiceUnavailable,
                "The gateway has no signing key yet. Its log tells why.",
            )
        })?;
        if SESSION_TOKEN_BYTES_MAX < key.session_token.len() {
            let message = format!(
                "The groups of the user do not fit into a session token of {SESSION_TOKEN_BYTES_MAX} bytes. Use a token with fewer groups."
            );
            return Err(ApiError::new(ErrorCode::InvalidIdentityToken, message));
        }
        tracing::info!(access_key = key.id, user = owner.arn(), client = %peer.ip, "issued a temporary key");
        Ok::<Value, _>(key_result(&key, owner))
    };
    let result = match StsRequest::parse(&operation, form)? {
        StsRequest::GetCallerIdentity => {
            identity_result(&caller_of(accounts, authenticate()?.0, peer).await?)
        }
        StsRequest::AssumeRole(role) => {
            let (user, (source, expires)) = authenticate()?;
            issue(&role, &caller_of(accounts, user, peer).await?, source, expires)?
        }
        StsRequest::AssumeRoleWithWebIdentity(role, identity) => {
            let expires = identity.expires(now)?;
            let (user, source) = accounts.verify_token(&role, &identity, peer.ip).await?;
            let owner = caller_of(accounts, user, peer).await?;
            let mut result = issue(&role, &owner, source, Some(expires))?;
            result["SubjectFromWebIdentityToken"] =
                owner.cluster_user.map_or(owner.user, |user| user.name.clone()).into();
            result
        }
    };
    Ok(query::response_document(
        DECLARATION.xml_namespace,
        &operation,
        query::to_xml(&result).as_bytes(),
    ))
}

/// Refuses a role in another account of this server: the client would expect the streams there, and use its own. Unknown
/// accounts are accepted, so that programs keep the ARNs that they had on AWS.
fn check_account(
    accounts: &dyn Accounts,
    role: &RoleRequest,
    caller: &Caller,
) -> Result<(), ApiError> {
    if accounts.resolve(&role.account).is_none_or(|account| account == caller.account) {
        return Ok(());
    }
    let message = format!(
        "User: {} cannot assume a role in account {}. Name the user's own account in RoleArn. A resource policy gives access to a stream of another account.",
        caller.arn(),
        role.account
    );
    Err(ApiError::new(ErrorCode::AccessDenied, message))
}
