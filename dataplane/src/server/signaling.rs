//! WebSocket connections of WebRTC clients to signaling channels.

use std::sync::Arc;

use auth::body_sha256;
use aws_protocol::{ApiError, Encoding};
use http::{HeaderMap, Method, Request, Response, StatusCode, header};
use hyper_util::rt::TokioIo;
use model::{Clock, SystemClock};
use tokio::sync::watch;
use tokio_tungstenite::tungstenite::handshake::derive_accept_key;
use video_api::{ChannelAccess, DECLARATION, Role};

use super::caller::{signed_headers, signed_request};
use super::response::{ReplyBody, error, plain};
use super::revocation::{Revoked, UsedKey};
use super::unread_body::IncomingBody;
use super::video::service_of;
use super::{Connection, ServerOptions};
use crate::accounts::Accounts;
pub(crate) use channels::Channels;
use channels::Connected;
#[cfg(feature = "kubernetes")]
pub(crate) use gateways::Gateways;
use socket::{Closing, serve};

mod channels;
#[cfg(feature = "kubernetes")]
mod gateways;
mod socket;

/// Serves the signaling channels of all accounts. Cheap to clone.
#[derive(Clone)]
pub(super) struct SignalingEndpoint {
    accounts: Arc<dyn Accounts>,
    channels: Channels,
    stopping: Arc<watch::Sender<bool>>,
}

impl SignalingEndpoint {
    pub(super) fn new(options: &ServerOptions) -> SignalingEndpoint {
        SignalingEndpoint {
            accounts: Arc::clone(&options.accounts),
            channels: options.channels.clone(),
            stopping: Arc::new(watch::Sender::new(false)),
        }
    }

    /// The role of the client, if this endpoint answers the request.
    pub(super) fn role<B>(request: &Request<B>) -> Option<Role> {
        let url = request.uri();
        let role = Role::of_url(url.path(), url.query().unwrap_or_default());
        role.filter(|_| request.method() == Method::GET)
    }

    /// Asks all clients to connect again, and disconnects them.
    pub(super) fn stop(&self) {
        self.stopping.send_replace(true);
    }

    /// Completes when no client is connected. The HTTP server does not track upgraded connections.
    pub(super) async fn disconnected(&self) {
        self.stopping.closed().await;
    }

    /// Accepts a WebSocket connection, and serves it in a task.
    pub(super) async fn respond(
        &self,
        role: Role,
        mut request: Request<IncomingBody>,
        connection: &Connection,
    ) -> Response<ReplyBody> {
        let Some(accept) = websocket_accept(request.headers()) else {
            let mut response = plain(StatusCode::UPGRADE_REQUIRED, "Connect with WebSocket 13.\n");
            let headers = response.headers_mut();
            headers.insert(header::UPGRADE, header::HeaderValue::from_static("websocket"));
            headers.insert(header::SEC_WEBSOCKET_VERSION, 13.into());
            return response;
        };
        let upgrade = hyper::upgrade::on(&mut request);
        let connected = match self.access(role, request, connection).await {
            Ok((access, revoked)) => self.channels.connect(access).await.map(|it| (it, revoked)),
            Err(refusal) => Err(refusal),
        };
        let (connected, revoked) = match connected {
            Ok(connected) => connected,
            Err(refusal) => {
                return error(&refusal, DECLARATION.status(refusal.code), Encoding::RestJson);
            }
        };
        let (mut stopping, admitted) =
            (self.stopping.subscribe(), Arc::clone(&connection.admitted));
        tokio::spawn(async move {
            let Ok(socket) = upgrade.await else { return };
            let socket = TokioIo::new(socket);
            let stopped = async {
                tokio::select! {
                    _ = stopping.wait_for(|is_stopping| *is_stopping) => Closing::Stopping,
                    () = revoked => Closing::Revoked,
                }
            };
            let served = async {
                match connected {
                    Connected::Here(client) => serve(socket, client, stopped).await,
                    #[cfg(feature = "kubernetes")]
                    Connected::Elsewhere(gateway) => socket::relay(socket, gateway, stopped).await,
                }
            };
            tokio::select! {
                ended = served => if let Err(error) = ended {
                    tracing::debug!(%error, "the connection of a signaling client ended early");
                },
                () = admitted.closing() => {}
            }
        });
        let mut response = plain(StatusCode::SWITCHING_PROTOCOLS, "");
        let headers = response.headers_mut();
        headers.insert(header::CONNECTION, header::HeaderValue::from_static("upgrade"));
        headers.insert(header::UPGRADE, header::HeaderValue::from_static("websocket"));
        let accept = header::HeaderValue::try_from(accept).expect("base64 is valid in headers");
        headers.insert(header::SEC_WEBSOCKET_ACCEPT, accept);
        response
    }

    /// Verifies the signature of the URL, and the permission of the caller.
    async fn access(
        &self,
        role: Role,
        request: Request<IncomingBody>,
        connection: &Connection,
    ) -> Result<(ChannelAccess, Revoked), ApiError> {
        let (parts, _) = request.into_parts();
        let headers = signed_headers(&parts);
        let query = parts.uri.query().unwrap_or_default();
        let signed = signed_request(&parts, &headers, &DECLARATION)?;
        let authenticator = self.accounts.authenticator();
        let user = authenticator.authenticate(&signed, || body_sha256(b""), SystemClock.now())?;
        let (service, caller) = service_of(&*self.accounts, user, connection.peer).await?;
        let access = service.channel_access(&caller, role, query).await?;
        let request = Arc::new((service, caller, query.to_owned()));
        let revoked = UsedKey::new(&self.accounts, &authenticator, &signed).revoked(move || {
            let request = Arc::clone(&request);
            async move {
                let (service, caller, query) = &*request;
                service.channel_access(caller, role, query).await
            }
        });
        Ok((access, revoked))
    }
}

/// The server's part of the WebSocket handshake; `None` if the request is none.
fn websocket_accept(headers: &HeaderMap) -> Option<String> {
    let text = |name| headers.get(name)?.to_str().ok();
    let is_websocket = text(header::UPGRADE)?.eq_ignore_ascii_case("websocket")
        && text(header::SEC_WEBSOCKET_VERSION)? == "13";
    let key = headers.get(header::SEC_WEBSOCKET_KEY).filter(|_| is_websocket)?;
    Some(derive_accept_key(key.as_bytes()))
}
