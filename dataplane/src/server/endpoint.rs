//! The AWS endpoint: authenticates requests and calls the service.

use std::sync::Arc;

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
use tokio::sync::{Mutex, OwnedSemaphorePermit};

use super::body::{
    BODY_BYTES_MAX, BODY_READ_MAX, Chunks, READ_BUFFER_BYTES_MAX, UNSIZED_READ_MAX,
    UNSIZED_WAIT_MAX, decompress, is_compressed, read_body, too_large, too_many_unsized,
};
use super::caller::{caller_of, signed_headers, signed_request};
use super::memory::{CHUNKS_BYTES_MAX, RequestMemory};
use super::response::{ReplyBody, as_error, encoded, error, plain, preflight, typed};
use super::revocation::{Revoked, UsedKey};
use super::unread_body::IncomingBody;
use super::{ClientInfo, Connection, sts};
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
    /// Held while a body of unknown size (with chunked encoding, or compressed) is read. Only one such body is read at
    /// a time, so that they cannot take the memory of other requests.
    unsized_turn: Arc<Mutex<()>>,
    hasher: Option<GroupHasher>,
}

/// The response to a request, with the memory that is reserved for it.
enum Outcome {
    Body(Bytes, Option<OwnedSemaphorePermit>),
    Events(EventStream, Revoked),
    Media(MediaReply, Revoked),
}

impl Endpoint {
    pub(super) fn new(
        accounts: Arc<dyn Accounts>,
        services: Vec<&'static Declaration>,
        memory: RequestMemory,
    ) -> Endpoint {
        let hasher = GroupHasher::if_faster();
        Endpoint {
            accounts,
            services: services.into(),
            memory,
            unsized_turn: Arc::default(),
            hasher,
        }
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
        match self.call(&parts, call, body, connection.peer).await {
            Ok(Outcome::Body(reply, memory)) => {
                let mut response = encoded(call.encoding, reply, memory);
                if let Some(path) = call.service.path_of(call.operation) {
                    *response.status_mut() = path.status;
                }
                response
            }
            Ok(Outcome::Events(EventStream { events, disconnect }, revoked)) => {
                connection.close_on(disconnect);
                typed(event_stream::CONTENT_TYPE, ReplyBody::Revocable(events, revoked))
            }
            Ok(Outcome::Media(media, revoked)) => {
                connection.send_media(media, |pieces| ReplyBody::Revocable(pieces, revoked))
            }
            Err(refusal) => {
                let item_bytes = refusal.item.as_ref().map_or(0, |item| item.len());
                let (refusal, memory) =
                    match self.memory.reserve_late_reply(call.service, item_bytes) {
                        Ok(memory) => (refusal, memory),
                        Err(shortage) => (shortage, None),
                    };
                let body = refusal.body_with_prefix(call.encoding, call.service.error_prefix);
                as_error(
                    encoded(call.encoding, body, memory),
                    &refusal,
                    call.service.status(refusal.code),
                    call.encoding,
                )
            }
        }
    }

    async fn call(
        &self,
        parts: &Parts,
        call: DispatchedCall<'_>,
        body: IncomingBody,
        peer: ClientInfo,
    ) -> Result<Outcome, ApiError> {
        let DispatchedCall { service, operation, encoding } = call;
        if std::ptr::eq(service, &raw const companion_api::sts::DECLARATION) {
            return Ok(Outcome::Body(sts::call(&*self.accounts, parts, body, peer).await?, None));
        }
        let headers = signed_headers(parts);
        let signed = signed_request(parts, &headers, service)?;
        let authenticator = self.accounts.authenticator();
        authenticator.recognize(&signed, SystemClock.now())?;
        let decodes_chunks =
            encoding == Encoding::Json && service.decodes_chunks.contains(&operation);
        let (user, body, request_memory) = self
            .read_authenticated(&parts.headers, body, decodes_chunks, &signed, &authenticator)
            .await?;

        let parameters = service.path_of(operation).map(|path| path.parameters(&parts.uri));
        let body = body.with_parameters(parameters.unwrap_or_default());
        let action = (encoding == Encoding::Query).then(|| query::action(body.bytes()));
        let operation = action.as_deref().unwrap_or(operation);
        let caller = caller_of(&*self.accounts, user, peer).await?;
        let owner = || {
            (service.account_of_request)(encoding, &body).unwrap_or_else(|| caller.account.clone())
        };
        let services = self.accounts.find(&owner)?;
        let reserve = || self.memory.reserve_reply(service, operation);
        let invocation = aws_service::Invocation::of(&parts.headers);
        let request =
            aws_service::Request { operation, encoding, caller: &caller, body: &body, invocation };
        let (reply, reply_memory) =
            aws_service::call_with_memory(services.get(service), request, reserve).await?;
        let revoked = || {
            let key = UsedKey::new(&self.accounts, &authenticator, &signed);
            revocation(key, services.clone(), service, request)
        };
        let reply = match reply {
            Reply::Body(result) if action.is_some() => {
                query::response_document(service.xml_namespace, operation, &result)
            }
            Reply::Body(reply) => reply,
            // Events have their own memory limit.
            Reply::Events(events) => return Ok(Outcome::Events(events, revoked()?)),
            Reply::Media(media) => return Ok(Outcome::Media(media, revoked()?)),
        };
        // The response keeps the memory it needs until it has been sent.
        let mut memory = self
            .memory
            .reserve_late_reply(service, reply.len())?
            .or(reply_memory)
            .unwrap_or(request_memory);
        let needed = reply.len().div_ceil(1024).min(memory.num_permits());
        let needed = memory.split(needed);
        Ok(Outcome::Body(reply, Some(needed.unwrap_or(memory))))
    }

    /// Reads a body and verifies the signature. Returns the user, the body and the memory that is reserved for the
    /// body.
    async fn read_authenticated(
        &self,
        headers: &HeaderMap,
        body: IncomingBody,
        decodes_chunks: bool,
        signed: &SignedRequest<'_>,
        authenticator: &Authenticator,
    ) -> Result<(User, RequestBody, OwnedSemaphorePermit), ApiError> {
        let is_compressed = is_compressed(headers)?;
        let authenticate = async |body: &RequestBody| {
            let digest = match (&self.hasher, authenticator) {
                (Some(hasher), Authenticator::Store(_)) => hasher.sha256(body.chunks()).await,
                _ => None,
            };
            let digest = || digest.unwrap_or_else(|| chunks_sha256(body.chunks()));
            authenticator.authenticate(signed, digest, SystemClock.now())
        };
        let announced = body.size_hint().exact();
        if announced.is_some_and(|bytes| (BODY_BYTES_MAX as u64) < bytes) {
            return Err(too_large(BODY_BYTES_MAX));
        }
        let announced = announced.and_then(|bytes| usize::try_from(bytes).ok());
        match announced.filter(|_| !is_compressed) {
            Some(bytes) => {
                let is_worthwhile = (READ_BUFFER_BYTES_MAX / 2..=CHUNKS_BYTES_MAX).contains(&bytes);
                let chunks =
                    if decodes_chunks && is_worthwhile { Chunks::KeepLarge } else { Chunks::Join };
                let memory = self.memory.reserve_request(bytes, chunks).await;
                let body = read_body(body, chunks, BODY_BYTES_MAX, BODY_READ_MAX).await?;
                Ok((authenticate(&body).await?, body, memory))
            }
            None => {
                // Memory is reserved once the size is known, so requests that wait for their turn hold none.
                let turn = tokio::time::timeout(UNSIZED_WAIT_MAX, self.unsized_turn.lock());
                let _turn = turn.await.map_err(|_| too_many_unsized())?;
                let body = read_body(body, Chunks::Join, BODY_BYTES_MAX, UNSIZED_READ_MAX).await?;
                let user = authenticate(&body).await?;
                let body = if is_compressed { decompress(body.bytes())?.into() } else { body };
                let memory = self.memory.reserve_request(body.bytes().len(), Chunks::Join).await;
                Ok((user, body, memory))
            }
        }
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
            let request =
                aws_service::Request { operation, encoding, caller, body, invocation: None };
            aws_service::check_permission(services.get(service), request).await
        }
    }))
}
