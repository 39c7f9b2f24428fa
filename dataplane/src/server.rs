//! The HTTP server: connections, TLS, health, metrics and the console. Requests for AWS services go to [`endpoint`].

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Once};
use std::time::Duration;

use admission::{Client, OpenConnection};
use auth::User;
use aws_protocol::dispatch::CORS_HEADERS;
use aws_protocol::{Encoding, RequestId};
use http::header::{self, HeaderValue};
use http::{Method, Request, Response, StatusCode};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto;
use hyper_util::server::graceful::{GracefulShutdown, Watcher};
use prometheus_client::registry::Registry;
use telemetry::Readiness;
use tokio::net::{TcpListener, TcpStream};

use crate::accounts::Accounts;
use crate::services;
use crate::tls::{self, EndpointTls};
pub(crate) use console::{Console, PATH as CONSOLE_PATH};
#[cfg(feature = "kubernetes")]
pub(crate) use dashboard::Dashboards;
use endpoint::Endpoint;
pub(crate) use local_clients::{LocalClients, host_name};
pub(crate) use memory::RequestMemory;
pub(crate) use plain_text::PlainText;
use response::{ReplyBody, error, plain, typed};
pub(crate) use signaling::Channels;
#[cfg(feature = "kubernetes")]
pub(crate) use signaling::Gateways;
use signaling::SignalingEndpoint;
use socket::ClientSocket;
use unread_body::IncomingBody;
use video::VideoEndpoint;

mod body;
mod caller;
mod console;
#[cfg(feature = "kubernetes")]
mod dashboard;
mod endpoint;
mod local_clients;
mod memory;
mod plain_text;
mod response;
mod revocation;
mod signaling;
mod socket;
mod sts;
mod unread_body;
mod video;

/// The timeout for the headers of a request, including the idle time before it. The SDKs close idle connections earlier
/// (Java after 60 seconds, Go after 90). If the server closed first, it could cut off a request that is already on its
/// way.
const HEADER_READ_MAX: Duration = Duration::from_secs(120);
/// The server sends an HTTP/2 ping after this time without data from the client.
const PING_PAUSE: Duration = Duration::from_secs(60);
/// The timeout for the response to a ping.
const PONG_MAX: Duration = Duration::from_secs(20);
/// The TCP user timeout: the connection is closed when sent data stays unacknowledged for this time. It is the duration
/// of a subscription.
const REPLY_STUCK_MILLIS_MAX: u32 = 300_000;
/// The bytes that may wait in a socket before they are sent. By default, megabytes of each unread response would wait there,
/// outside of all budgets, and a slow client would look stalled until it has read them.
const UNSENT_BYTES_MAX: u32 = 128 << 10;
/// The timeout for TLS handshakes.
const HANDSHAKE_MAX: Duration = Duration::from_secs(10);

pub(crate) struct ServerOptions {
    pub(crate) accounts: Arc<dyn Accounts>,
    /// `None` if requests need an access key.
    pub(crate) local_clients: Option<LocalClients>,
    pub(crate) tls: Option<EndpointTls>,
    /// Who may leave out TLS if the server has it, and who gets temporary keys without TLS.
    pub(crate) plain_text: PlainText,
    pub(crate) memory: RequestMemory,
    pub(crate) readiness: Readiness,
    /// The metrics for clients on the same host. `None` if only their own port has them.
    pub(crate) local_metrics: Option<Arc<Registry>>,
    pub(crate) channels: Channels,
    pub(crate) console: Console,
    /// `None` if there are no applications on Apache Flink.
    #[cfg(feature = "kubernetes")]
    pub(crate) dashboards: Option<Dashboards>,
}

/// The client of a connection.
#[derive(Clone, Copy)]
struct ClientInfo {
    ip: IpAddr,
    is_secure: bool,
    /// True if the administrator has chosen to do without TLS.
    is_plain_text_allowed: bool,
}

impl ClientInfo {
    /// Not all loopback addresses count, because Istio passes clients of the network on from 127.0.0.6.
    fn is_local(self) -> bool {
        self.ip == Ipv4Addr::LOCALHOST || self.ip == Ipv6Addr::LOCALHOST
    }
}

/// A connection: its client, and its part in the sharing of memory, which can close it.
#[derive(Clone)]
struct Connection {
    peer: ClientInfo,
    admitted: Arc<admission::Connection>,
}

impl Connection {
    /// The sender of a request on this connection.
    fn client(&self, user: Option<User>) -> Arc<Client> {
        let (namespace, user) = user.map_or_else(Default::default, |user| {
            let namespace = user.cluster_user.map(|it| it.namespace.clone());
            (namespace.or(user.account).unwrap_or_default(), user.name)
        });
        Arc::new(Client { namespace, user, connection: Arc::clone(&self.admitted) })
    }

    fn close(&self) {
        self.admitted.close();
    }
}

#[derive(Clone)]
pub(crate) struct Server {
    options: Arc<ServerOptions>,
    endpoint: Endpoint,
    video: VideoEndpoint,
    signaling: SignalingEndpoint,
}

impl Server {
    pub(crate) fn new(options: ServerOptions) -> Server {
        let (services, memory) = (services::declarations(), options.memory.clone());
        let endpoint = Endpoint::new(Arc::clone(&options.accounts), services, memory);
        let video = VideoEndpoint {
            accounts: Arc::clone(&options.accounts),
            memory: options.memory.clone(),
        };
        let signaling = SignalingEndpoint::new(&options);
        Server { options: Arc::new(options), endpoint, video, signaling }
    }

    /// Serves until `stop` completes. Then the server reports that it is not ready, and accepts connections for the
    /// time `linger`, until load balancers have noticed. Finally, requests in progress have up to `drain_max` to
    /// finish.
    pub(crate) async fn serve(
        &self,
        listener: TcpListener,
        stop: impl Future<Output = ()>,
        linger: Duration,
        drain_max: Duration,
    ) {
        let graceful = GracefulShutdown::new();
        let mut stop = std::pin::pin!(async {
            stop.await;
            self.options.readiness.set(false);
            tokio::time::sleep(linger).await;
        });
        loop {
            tokio::select! {
                accepted = listener.accept() => match accepted {
                    Ok((socket, peer)) => self.admit(socket, peer.ip(), graceful.watcher()).await,
                    Err(error) => {
                        // The usual cause is the limit of open files. Connections that end free some.
                        tracing::warn!(%error, "accepting a connection failed, retrying in 100 ms");
                        tokio::time::sleep(Duration::from_millis(100)).await;
                    }
                },
                () = &mut stop => break,
            }
        }
        drop(listener);
        self.options.accounts.stop();
        self.signaling.stop();
        let drained = async {
            graceful.shutdown().await;
            self.signaling.disconnected().await;
        };
        if tokio::time::timeout(drain_max, drained).await.is_err() {
            tracing::warn!(
                "requests did not finish within {drain_max:?}, closing their connections"
            );
        }
    }

    async fn admit(&self, socket: TcpStream, ip: IpAddr, watcher: Watcher) {
        // Policies name clients of IPv4 by that address, also on a socket of IPv6.
        let is_plain_text_allowed = self.options.plain_text == PlainText::Allowed;
        let peer = ClientInfo { ip: ip.to_canonical(), is_secure: false, is_plain_text_allowed };
        let Some(open) = self.options.memory.connections.admit(peer.ip).await else { return };
        let admitted = Arc::clone(&open.connection);
        let served = self.clone().connection(socket, peer, open, watcher);
        tokio::spawn(async move {
            tokio::select! {
                () = served => {}
                () = admitted.closing() => {}
            }
        });
    }

    async fn connection(
        self,
        socket: TcpStream,
        peer: ClientInfo,
        open: OpenConnection,
        watcher: Watcher,
    ) {
        // Responses are written in large pieces, so Nagle's algorithm would only delay them.
        let _ = socket.set_nodelay(true);
        let _ = rustix::net::sockopt::set_tcp_user_timeout(&socket, REPLY_STUCK_MILLIS_MAX);
        let _ = socket2::SockRef::from(&socket).set_tcp_notsent_lowat(UNSENT_BYTES_MAX);
        let is_tls = async || {
            let first = tokio::time::timeout(HEADER_READ_MAX, tls::is_handshake(&socket)).await;
            // The handshake ends a connection that is silent or closed.
            !matches!(first, Ok(Ok(false)))
        };
        match &self.options.tls {
            Some(tls) if is_tls().await => {
                let (handshake, peer) =
                    (tls.acceptor().accept(socket), ClientInfo { is_secure: true, ..peer });
                match tokio::time::timeout(HANDSHAKE_MAX, handshake).await {
                    Ok(Ok(socket)) => self.clone().http(socket, peer, open, watcher).await,
                    Ok(Err(error)) => tracing::debug!(%error, "TLS handshake failed"),
                    Err(_) => tracing::debug!("TLS handshake timed out"),
                }
            }
            _ => self.clone().http(socket, peer, open, watcher).await,
        }
    }

    async fn http(
        self,
        socket: impl tokio::io::AsyncRead + tokio::io::AsyncWrite + Unpin + Send + 'static,
        peer: ClientInfo,
        open: OpenConnection,
        watcher: Watcher,
    ) {
        let mut builder = auto::Builder::new(TokioExecutor::new());
        builder.http1().timer(TokioTimer::new()).header_read_timeout(HEADER_READ_MAX);
        builder.http1().max_buf_size(body::READ_BUFFER_BYTES_MAX);
        let mut http2 = builder.http2();
        http2.timer(TokioTimer::new()).max_concurrent_streams(256);
        http2.keep_alive_interval(PING_PAUSE).keep_alive_timeout(PONG_MAX);
        let connection = Connection { peer, admitted: Arc::clone(&open.connection) };
        let socket =
            ClientSocket::new(socket, open, Arc::clone(&self.options.memory.large_buffers));
        // hyper starts the timeout for headers once it knows the HTTP version. `still_silent` covers the time before.
        let silent = Arc::new(AtomicBool::new(true));
        let heard = Arc::clone(&silent);
        let service = hyper::service::service_fn(move |request| {
            heard.store(false, Ordering::Relaxed);
            let (server, connection) = (self.clone(), connection.clone());
            async move {
                let (request, unread) = unread_body::track(request);
                let mut response = server.answer(request, &connection).await;
                unread.discard(response.headers_mut());
                Ok::<_, std::convert::Infallible>(response)
            }
        });
        let served =
            builder.serve_connection_with_upgrades(TokioIo::new(socket), service).into_owned();
        tokio::select! {
            ended = watcher.watch(served) => if let Err(error) = ended {
                tracing::debug!(error = %error, "connection ended early");
            },
            () = still_silent(&silent) => tracing::debug!("connection closed: no request came"),
        }
    }

    async fn answer(
        &self,
        request: Request<IncomingBody>,
        connection: &Connection,
    ) -> Response<ReplyBody> {
        if let Some(clients) = &self.options.local_clients
            && let Err(refusal) = clients.check(request.uri(), request.headers())
        {
            // A browser hides the response from its user. A page can send any number of requests.
            static WARNING: Once = Once::new();
            WARNING.call_once(|| tracing::warn!("refused a request: {}", refusal.message));
            return error(&refusal, StatusCode::FORBIDDEN, Encoding::Json);
        }
        let id = RequestId::from_random(rand::random());
        let from_browser = request.headers().contains_key(header::ORIGIN);
        let (method, path) = (request.method().clone(), request.uri().path().to_owned());
        let mut response = match (&method, path.as_str()) {
            (&Method::GET, "/livez") => plain(StatusCode::OK, "ok\n"),
            (&Method::GET, "/readyz") if self.options.readiness.is_ready() => {
                plain(StatusCode::OK, "ok\n")
            }
            (&Method::GET, "/readyz") => plain(StatusCode::SERVICE_UNAVAILABLE, "not ready\n"),
            _ if self.refuses(connection.peer) => plain_text::refusal(),
            (&Method::GET, "/metrics") => self.metrics(connection),
            #[cfg(feature = "kubernetes")]
            _ if path.starts_with(dashboard::PATH) => match &self.options.dashboards {
                Some(dashboards) => dashboards.respond(request).await,
                None => plain(StatusCode::NOT_FOUND, "There are no dashboards here.\n"),
            },
            _ if self.options.console.serves(&request) => self.options.console.respond(&request),
            _ if VideoEndpoint::serves(&method, &path) => {
                self.video.respond(request, connection).await
            }
            _ => match SignalingEndpoint::role(&request) {
                Some(role) => self.signaling.respond(role, request, connection).await,
                None => self.endpoint.respond(request, connection).await,
            },
        };
        let headers = response.headers_mut();
        let text = HeaderValue::try_from(id.to_string()).expect("hex digits and dashes");
        headers.insert("x-amzn-requestid", text);
        let (name, value) = model::SERVED_BY_LEAT;
        headers.insert(name, HeaderValue::from_static(value));
        if method != Method::OPTIONS {
            let text = RequestId::extended(&rand::random());
            let text = HeaderValue::try_from(text).expect("base64 is valid in headers");
            headers.insert("x-amz-id-2", text);
        }
        if from_browser {
            for (name, value) in CORS_HEADERS {
                // Flink's dashboard has its own.
                headers.entry(name).or_insert(HeaderValue::from_static(value));
            }
        }
        tracing::debug!(%id, %method, path, status = response.status().as_u16(), "request answered");
        response
    }

    fn refuses(&self, peer: ClientInfo) -> bool {
        self.options.tls.is_some()
            && !peer.is_secure
            && !self.options.plain_text.admits(peer.ip, peer.is_local())
    }

    fn metrics(&self, connection: &Connection) -> Response<ReplyBody> {
        // Metrics name resources, and need no access key.
        let is_local = connection.peer.is_local();
        let Some(registry) = self.options.local_metrics.as_ref().filter(|_| is_local) else {
            let text =
                "Metrics have their own port: 8080 of a gateway, or that of --metrics-listen.\n";
            return plain(StatusCode::NOT_FOUND, text);
        };
        let Ok(text) = telemetry::metrics_text(registry) else {
            return plain(StatusCode::INTERNAL_SERVER_ERROR, "metrics could not be written\n");
        };
        match self.options.memory.hold_reply(&connection.client(None), text.into(), 0) {
            Ok(body) => typed(telemetry::METRICS_CONTENT_TYPE, body),
            Err(_) => {
                plain(StatusCode::SERVICE_UNAVAILABLE, "no memory for the response, try again\n")
            }
        }
    }
}

/// Completes if no request arrives within the timeout for headers.
async fn still_silent(silent: &AtomicBool) {
    tokio::time::sleep(HEADER_READ_MAX).await;
    if !silent.load(Ordering::Relaxed) {
        std::future::pending::<()>().await;
    }
}
