//! WebSocket connections of WebRTC clients to signaling channels.

use std::sync::Arc;
use std::time::Duration;

use auth::{RequestParts, SignedRequest, body_sha256};
use aws_protocol::{ApiError, Encoding};
use futures_util::{SinkExt, StreamExt};
use http::{HeaderMap, Method, Request, Response, StatusCode, header};
use hyper_util::rt::TokioIo;
use model::{Clock, SystemClock};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::handshake::derive_accept_key;
use tokio_tungstenite::tungstenite::protocol::{Role as Side, WebSocketConfig};
use tokio_tungstenite::tungstenite::{Error, Message};
use video_api::{ChannelAccess, DECLARATION, Role, SignalingClient};

use super::endpoint::signed_headers;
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

mod channels;
#[cfg(feature = "kubernetes")]
mod gateways;

/// The largest message. AWS limits the text in it to 10,000 characters.
const MESSAGE_BYTES_MAX: usize = 32 << 10;
/// Messages are rare, so clients need no larger buffer.
const READ_BUFFER_BYTES: usize = 4 << 10;
/// The server sends a ping at this interval. A client that sends nothing in the meantime is disconnected.
const PING_INTERVAL: Duration = Duration::from_secs(30);
/// The time to send a message to a client.
const SEND_MAX: Duration = Duration::from_secs(10);
/// The time for the closing handshake.
const CLOSE_MAX: Duration = Duration::from_secs(1);
/// As on AWS, clients must connect again after an hour. They are told a minute before.
const CONNECTION_MAX: Duration = Duration::from_secs(3600);
const GO_AWAY_BEFORE: Duration = Duration::from_secs(60);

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
    pub(super) fn role(method: &Method, path: &str) -> Option<Role> {
        let mut roles = [Role::Master, Role::Viewer].into_iter();
        roles.find(|role| *method == Method::GET && path == role.path())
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
        let mut stopping = self.stopping.subscribe();
        tokio::spawn(async move {
            let Ok(socket) = upgrade.await else { return };
            #[cfg_attr(not(feature = "kubernetes"), expect(unused_mut, reason = "for gateways"))]
            let mut socket = TokioIo::new(socket);
            let stopped = async {
                tokio::select! {
                    _ = stopping.wait_for(|is_stopping| *is_stopping) => {}
                    () = revoked => {}
                }
            };
            let ended = match connected {
                Connected::Here(client) => serve(socket, client, stopped).await,
                #[cfg(feature = "kubernetes")]
                Connected::Elsewhere(mut connection) => tokio::select! {
                    ended = tokio::io::copy_bidirectional(&mut socket, &mut connection) => {
                        ended.map(drop).map_err(Error::Io)
                    }
                    () = stopped => Ok(()),
                },
            };
            if let Err(error) = ended {
                tracing::debug!(%error, "the connection of a signaling client ended early");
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
        let signed = SignedRequest::parse(RequestParts {
            method: parts.method.as_str(),
            path: parts.uri.path(),
            query,
            headers: &headers,
        })?;
        signed.check_service(DECLARATION.signing_name)?;
        let authenticator = self.accounts.authenticator();
        let user = authenticator.authenticate(&signed, || body_sha256(b""), SystemClock.now())?;
        let (service, caller) = service_of(&*self.accounts, user, connection.peer)?;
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

/// Passes messages between a client and its channel until one of them ends the connection.
async fn serve(
    socket: impl AsyncRead + AsyncWrite + Unpin,
    mut client: SignalingClient,
    stopped: impl Future<Output = ()>,
) -> Result<(), Error> {
    let config = WebSocketConfig::default()
        .read_buffer_size(READ_BUFFER_BYTES)
        .max_message_size(Some(MESSAGE_BYTES_MAX))
        .max_frame_size(Some(MESSAGE_BYTES_MAX));
    let mut socket = WebSocketStream::from_raw_socket(socket, Side::Server, Some(config)).await;
    let mut stopped = std::pin::pin!(stopped);
    let mut end = std::pin::pin!(sleep(CONNECTION_MAX - GO_AWAY_BEFORE));
    let mut is_leaving = false;
    let mut pings = tokio::time::interval(PING_INTERVAL);
    let mut is_silent = false;
    loop {
        let text = tokio::select! {
            text = client.next() => match text {
                Some(text) => Some(text),
                None => break,
            },
            received = socket.next() => {
                is_silent = false;
                match received.transpose()? {
                    Some(Message::Text(text)) => client.receive(&text, SystemClock.now()),
                    Some(Message::Close(_)) | None => break,
                    Some(_) => None,
                }
            }
            _ = pings.tick() => {
                if std::mem::replace(&mut is_silent, true) {
                    return Ok(());
                }
                send(&mut socket, Message::Ping(Default::default())).await?;
                None
            }
            () = &mut end => {
                if std::mem::replace(&mut is_leaving, true) {
                    break;
                }
                end.as_mut().reset(Instant::now() + GO_AWAY_BEFORE);
                Some(SignalingClient::go_away())
            }
            () = &mut stopped => {
                send(&mut socket, Message::text(SignalingClient::go_away())).await?;
                break;
            }
        };
        if let Some(text) = text {
            send(&mut socket, Message::text(text)).await?;
        }
    }
    drop(client);
    let _ = timeout(CLOSE_MAX, close(&mut socket)).await;
    Ok(())
}

/// Sends a close frame and reads until the client's. Closing a socket with unread data resets the connection, and the
/// client could lose the last messages.
async fn close(socket: &mut WebSocketStream<impl AsyncRead + AsyncWrite + Unpin>) {
    // The client may have closed the connection.
    let _ = socket.close(None).await;
    while let Some(Ok(_)) = socket.next().await {}
}

async fn send(
    socket: &mut WebSocketStream<impl AsyncRead + AsyncWrite + Unpin>,
    message: Message,
) -> Result<(), Error> {
    let sent = timeout(SEND_MAX, socket.send(message)).await;
    sent.unwrap_or_else(|_| Err(Error::Io(std::io::ErrorKind::TimedOut.into())))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use video_api::SignalingRooms;

    use super::*;

    /// Connects a master, and returns the times and kinds of the messages that it receives. It answers pings if it reads on.
    async fn messages(reads: bool) -> Vec<(u64, String)> {
        let (near, far) = tokio::io::duplex(1 << 16);
        let access = json!({"channel": "door", "member": "Master", "message_ttl_seconds": 60});
        let access = serde_json::from_value(access).unwrap();
        let client = SignalingRooms::default().connect(access, SystemClock.now()).unwrap();
        let started = Instant::now();
        let served = tokio::spawn(serve(near, client, std::future::pending()));
        let mut peer = WebSocketStream::from_raw_socket(far, Side::Client, None).await;
        let mut received = Vec::new();
        if reads {
            while let Some(Ok(message)) = peer.next().await {
                if !message.is_ping() {
                    received.push((started.elapsed().as_secs(), message.to_string()));
                }
            }
        }
        served.await.unwrap().unwrap();
        received.push((started.elapsed().as_secs(), "end".to_owned()));
        received
    }

    #[tokio::test(start_paused = true)]
    async fn a_connection_ends_after_an_hour_or_when_the_client_is_silent() {
        let go_away = r#"{"messageType":"GO_AWAY"}"#;
        let received = messages(true).await;
        assert_eq!(received[0], (3540, go_away.to_owned()));
        assert_eq!(received.last(), Some(&(3600, "end".to_owned())), "{received:?}");
        assert_eq!(messages(false).await, [(30, "end".to_owned())]);
    }
}
