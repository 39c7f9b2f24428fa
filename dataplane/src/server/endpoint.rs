//! The AWS endpoint: authenticates requests and calls the service.

use std::sync::Arc;
use std::time::Duration;

use admission::{Claim, Client};
use auth::{Authenticator, SignedRequest, User, chunks_sha256};
use aws_protocol::dispatch::{Dispatch, DispatchError, DispatchedCall, dispatch};
use aws_protocol::{ApiError, Declaration, Encoding, RequestBody, event_stream, query};
use aws_service::{EventStream, MediaReply, Reply, invalid_argument};
use body_hash::GroupHasher;
use bytes::Bytes;
use http::request::Parts;
use http::{HeaderMap, Request, Response};
use hyper::body::Body;
use model::{Clock, SystemClock};

use super::body::{
    BODY_BYTES_MAX, BODY_READ_MAX, Chunks, KEPT_IN_CHUNKS, decompress, is_compressed, read_body,
    too_large,
};
use super::caller::{caller_of, signed_headers, signed_request};
use super::memory::RequestMemory;
use super::response::{ReplyBody, as_error, encoded, error, media, plain, preflight, typed};
use super::revocation::{Revoked, UsedKey};
use super::unread_body::IncomingBody;
use super::{Connection, sts};
use crate::accounts::Accounts;
use crate::services::Services;

/// The limit for the request of a long response, which is kept to check its permission again. The largest valid one, of
/// GetMediaForFragmentList, has half of it.
const KEPT_BODY_BYTES_MAX: usize = 256 << 10;

/// Serves the AWS services of all accounts. Cheap to clone.
#[derive(Clone)]
pub(super) struct Endpoint {
    accounts: Arc<dyn Accounts>,
    services: Arc<[&'static Declaration]>,
    memory: RequestMemory,
    hasher: Option<GroupHasher>,
}

/// The response to a request.
enum Outcome {
    Body(ReplyBody),
    Events(EventStream, Revoked),
    Media(MediaReply, Revoked),
}

/// An authenticated body, with its memory.
struct Received {
    user: User,
    /// The keys at the time when the body had arrived.
    authenticator: Arc<Authenticator>,
    body: RequestBody,
    memory: [Claim; 2],
}

impl Endpoint {
    pub(super) fn new(
        accounts: Arc<dyn Accounts>,
        services: Vec<&'static Declaration>,
        memory: RequestMemory,
    ) -> Endpoint {
        let hasher = GroupHasher::if_faster();
        Endpoint { accounts, services: services.into(), memory, hasher }
    }

    pub(super) async fn respond(
        &self,
        request: Request<IncomingBody>,
        connection: &Connection,
    ) -> Response<ReplyBody> {
        let (parts, body) = request.into_parts();
        let found = dispatch(&self.services, &parts.method, parts.uri.path(), &parts.headers);
        let call = match found {
            Dispatch::Call(call) => call,
            Dispatch::Preflight => return preflight(&parts.headers),
            Dispatch::Refused(DispatchError::Api(refusal, encoding)) => {
                return error(&refusal, refusal.code.status(), encoding);
            }
            Dispatch::Refused(DispatchError::Xml { status, name, message }) => {
                return plain(status, DispatchError::xml_body(name, message));
            }
        };
        let mut client = None;
        match self.call(&parts, call, body, connection, &mut client).await {
            Ok(Outcome::Body(reply)) => {
                let mut response = encoded(call.encoding, reply);
                if let Some(path) = call.service.path_of(call.operation) {
                    *response.status_mut() = path.status;
                }
                response
            }
            Ok(Outcome::Events(EventStream { events }, revoked)) => {
                typed(event_stream::CONTENT_TYPE, ReplyBody::Revocable(events, revoked))
            }
            Ok(Outcome::Media(reply, revoked)) => {
                media(reply, |pieces| ReplyBody::Revocable(pieces, revoked))
            }
            Err(refusal) => {
                let client = client.unwrap_or_else(|| connection.client(None));
                let body = |refusal: &ApiError| {
                    refusal.body_with_prefix(call.encoding, call.service.error_prefix)
                };
                // An error can repeat a value of the request, or contain a stored item.
                let (body, refusal) = match self.memory.hold_reply(&client, body(&refusal), 0) {
                    Ok(body) => (body, refusal),
                    Err(shortage) => (body(&shortage).into(), shortage),
                };
                let status = call.service.status(refusal.code);
                as_error(encoded(call.encoding, body), &refusal, status, call.encoding)
            }
        }
    }

    /// Sets `client` as soon as it is known.
    async fn call(
        &self,
        parts: &Parts,
        call: DispatchedCall<'_>,
        body: IncomingBody,
        connection: &Connection,
        client: &mut Option<Arc<Client>>,
    ) -> Result<Outcome, ApiError> {
        let peer = connection.peer;
        let DispatchedCall { service, operation, encoding } = call;
        if std::ptr::eq(service, &raw const companion_api::sts::DECLARATION) {
            return Ok(Outcome::Body(sts::call(&*self.accounts, parts, body, peer).await?.into()));
        }
        let headers = signed_headers(parts);
        let signed = signed_request(parts, &headers, service)?;
        let named = self.accounts.authenticator().recognize(&signed, SystemClock.now())?;
        let client = &*client.insert(connection.client(Some(named)));
        let decodes_chunks =
            encoding == Encoding::Json && service.decodes_chunks.contains(&operation);
        let Received { user, authenticator, body, memory: request_memory } =
            self.receive(&parts.headers, body, decodes_chunks, &signed, client).await?;

        let parameters = service.path_of(operation).map(|path| path.parameters(&parts.uri));
        let body = body.with_parameters(parameters.unwrap_or_default());
        let action = (encoding == Encoding::Query).then(|| query::action(body.bytes()));
        let operation = action.as_deref().unwrap_or(operation);
        let caller = caller_of(&*self.accounts, user, peer).await?;
        let owner = || {
            (service.account_of_request)(encoding, &body).unwrap_or_else(|| caller.account.clone())
        };
        let services = self.accounts.find(&owner)?;
        let request = aws_service::Request {
            operation,
            encoding,
            caller: &caller,
            body: &body,
            invocation: aws_service::Invocation::of(&parts.headers),
            memory: Some((&self.memory.replies, client)),
        };
        let reply = aws_service::call(services.get(service), request).await?;
        let revoked = || {
            let key = UsedKey::new(&self.accounts, &authenticator, &signed);
            revocation(key, services.clone(), service, request)
        };
        let reply = match reply {
            Reply::Body(result) if action.is_some() => {
                query::response_document(service.xml_namespace, operation, &result)
            }
            Reply::Body(reply) => reply,
            Reply::Events(events) => return Ok(Outcome::Events(events, revoked()?)),
            Reply::Media(media) => return Ok(Outcome::Media(media, revoked()?)),
        };
        drop(request_memory);
        self.memory.hold_reply(client, reply, body.size()).map(Outcome::Body)
    }

    /// Reads a body and verifies the signature.
    async fn receive(
        &self,
        headers: &HeaderMap,
        body: IncomingBody,
        decodes_chunks: bool,
        signed: &SignedRequest<'_>,
        client: &Arc<Client>,
    ) -> Result<Received, ApiError> {
        let began = SystemClock.now();
        let is_compressed = is_compressed(headers)?;
        let announced =
            body.size_hint().exact().map(|bytes| bytes.try_into().unwrap_or(usize::MAX));
        if announced.is_some_and(|bytes| BODY_BYTES_MAX < bytes) {
            return Err(too_large(BODY_BYTES_MAX));
        }
        let is_worthwhile = announced.is_some_and(|bytes| KEPT_IN_CHUNKS.contains(&bytes));
        let keeps_chunks = decodes_chunks && is_worthwhile && !is_compressed;
        let chunks = if keeps_chunks { Chunks::KeepLarge } else { Chunks::Join };
        let mut memory = self.memory.begin_body(client, announced.unwrap_or(BODY_BYTES_MAX));
        let body =
            read_body(body, chunks, BODY_BYTES_MAX, BODY_READ_MAX, Some(&mut memory)).await?;

        let authenticator = self.accounts.authenticator();
        let digest = match (&self.hasher, &*authenticator) {
            (Some(hasher), Authenticator::Store(_)) => hasher.sha256(body.chunks()).await,
            _ => None,
        };
        let digest = || digest.unwrap_or_else(|| chunks_sha256(body.chunks()));
        // A slow upload can take longer than its signature is valid. But its key must not have expired meanwhile.
        let user = authenticator.authenticate(signed, digest, began)?;
        let now = SystemClock.now();
        if Duration::from_secs(1) < now.since(began) {
            authenticator.recognize(signed, now)?;
        }
        let (body, copies) = if is_compressed {
            self.decompress(body.bytes(), client).await?
        } else {
            let copies = self.memory.reserve_copies(client, body.size(), keeps_chunks).await?;
            (body, copies)
        };
        Ok(Received { user, authenticator, body, memory: [memory, copies] })
    }

    async fn decompress(
        &self,
        body: &[u8],
        client: &Arc<Client>,
    ) -> Result<(RequestBody, Claim), ApiError> {
        // gzip ends with the size of its content, but that is too small if the body has several members, or lies.
        let stated = body.last_chunk().map_or(0, |size| u32::from_le_bytes(*size) as usize);
        for bytes_max in [stated.min(BODY_BYTES_MAX), BODY_BYTES_MAX] {
            let copies = self.memory.reserve_copies(client, bytes_max, true).await?;
            if let Some(whole) = decompress(body, bytes_max)? {
                return Ok((whole.into(), copies));
            }
        }
        Err(too_large(BODY_BYTES_MAX))
    }
}

/// Completes when the caller of a long response could no longer make the same request.
fn revocation(
    key: UsedKey,
    services: Services,
    service: &'static Declaration,
    request: aws_service::Request<'_>,
) -> Result<Revoked, ApiError> {
    if KEPT_BODY_BYTES_MAX < request.body.bytes().len() {
        let what =
            format!("This operation takes a request of at most {KEPT_BODY_BYTES_MAX} bytes.");
        return Err(invalid_argument(what));
    }
    let body = RequestBody::from(Bytes::copy_from_slice(request.body.bytes()));
    let kept = Arc::new((services, request.operation.to_owned(), request.caller.clone(), body));
    let encoding = request.encoding;
    Ok(key.revoked(move || {
        let kept = Arc::clone(&kept);
        async move {
            let (services, operation, caller, body) = &*kept;
            let request = aws_service::Request {
                operation,
                encoding,
                caller,
                body,
                invocation: None,
                memory: None,
            };
            aws_service::check_permission(services.get(service), request).await
        }
    }))
}
