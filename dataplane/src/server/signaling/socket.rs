//! The WebSocket connection of a signaling client, after the handshake.

use std::time::Duration;

use futures_util::{SinkExt, StreamExt};
use model::{Clock, SystemClock};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::{Instant, sleep, timeout};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::protocol::frame::coding::CloseCode;
use tokio_tungstenite::tungstenite::protocol::{CloseFrame, Role, WebSocketConfig};
use tokio_tungstenite::tungstenite::{Error, Message};
use video_api::{Dismissal, SignalingClient};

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

/// Why Leat ends a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Closing {
    Stopping,
    Revoked,
    Dismissed(Dismissal),
    Expired,
    Silent,
    TooLarge,
    NoText,
    Invalid,
}

impl Closing {
    fn frame(self) -> CloseFrame {
        let (code, reason) = match self {
            Closing::Stopping => (CloseCode::Away, "The server stops; connect again."),
            Closing::Revoked => {
                (CloseCode::Policy, "The access key or its permission was removed.")
            }
            Closing::Dismissed(Dismissal::Replaced) => {
                (CloseCode::Normal, "Another client has replaced this connection.")
            }
            Closing::Dismissed(Dismissal::ChannelGone) => {
                (CloseCode::Away, "The channel was deleted, or has moved to another server.")
            }
            Closing::Expired => (CloseCode::Away, "A connection lasts an hour; connect again."),
            Closing::Silent => (CloseCode::Policy, "The client has not answered a ping."),
            Closing::TooLarge => (CloseCode::Size, "A message can have at most 32 KiB."),
            Closing::NoText => (CloseCode::Invalid, "A message must be JSON in UTF-8."),
            Closing::Invalid => (CloseCode::Protocol, "A frame is not valid WebSocket."),
        };
        CloseFrame { code, reason: reason.into() }
    }
}

/// Passes messages between a client and its channel until one of them ends the connection.
pub(super) async fn serve(
    socket: impl AsyncRead + AsyncWrite + Unpin,
    mut client: SignalingClient,
    stopped: impl Future<Output = Closing>,
) -> Result<(), Error> {
    let mut socket = open(socket).await;
    let mut stopped = std::pin::pin!(stopped);
    let mut end = std::pin::pin!(sleep(CONNECTION_MAX - GO_AWAY_BEFORE));
    let mut is_leaving = false;
    let mut pings = tokio::time::interval(PING_INTERVAL);
    let mut is_silent = false;
    let closing = loop {
        let text = tokio::select! {
            text = client.next() => match text {
                Ok(text) => Some(text),
                Err(dismissal) => break Some(Closing::Dismissed(dismissal)),
            },
            received = socket.next() => {
                is_silent = false;
                match received {
                    // Some libraries send the JSON in binary frames.
                    Some(Ok(message @ (Message::Text(_) | Message::Binary(_)))) => match message.to_text() {
                        Ok(text) => client.receive(text, SystemClock.now()),
                        Err(_) => break Some(Closing::NoText),
                    },
                    Some(Ok(Message::Close(_))) | None => break None,
                    Some(Ok(_)) => None,
                    Some(Err(Error::Capacity(_))) => break Some(Closing::TooLarge),
                    Some(Err(Error::Utf8(_))) => break Some(Closing::NoText),
                    Some(Err(Error::Protocol(_))) => break Some(Closing::Invalid),
                    Some(Err(error)) => return Err(error),
                }
            }
            _ = pings.tick() => {
                if std::mem::replace(&mut is_silent, true) {
                    break Some(Closing::Silent);
                }
                send(&mut socket, Message::Ping(Default::default())).await?;
                None
            }
            () = &mut end => {
                if std::mem::replace(&mut is_leaving, true) {
                    break Some(Closing::Expired);
                }
                end.as_mut().reset(Instant::now() + GO_AWAY_BEFORE);
                Some(SignalingClient::go_away())
            }
            closing = &mut stopped => break Some(closing),
        };
        if let Some(text) = text {
            send(&mut socket, Message::text(text)).await?;
        }
    };
    drop(client);
    close(socket, closing).await;
    Ok(())
}

/// Passes the bytes of a client to the gateway of its channel, and that gateway's frames back.
#[cfg(feature = "kubernetes")]
pub(super) async fn relay(
    mut socket: impl AsyncRead + AsyncWrite + Unpin,
    gateway: impl AsyncRead + AsyncWrite,
    stopped: impl Future<Output = Closing>,
) -> Result<(), Error> {
    use tokio::io::{AsyncWriteExt, copy, split};

    let (mut from_client, mut to_client) = split(&mut socket);
    let (mut from_gateway, mut to_gateway) = split(gateway);
    let mut stopped = std::pin::pin!(stopped);
    // Only whole frames are passed on, so that a close frame can follow any of them.
    let down = async {
        loop {
            let frame = tokio::select! {
                frame = read_frame(&mut from_gateway) => frame,
                closing = &mut stopped => return Ok(Some(closing)),
            };
            let Ok(frame) = frame else {
                return Ok(Some(Closing::Dismissed(Dismissal::ChannelGone)));
            };
            let sent = async { to_client.write_all(&frame).await.and(to_client.flush().await) };
            timeout(SEND_MAX, sent).await.map_err(std::io::Error::from)??;
            if frame[0] & 0x0F == 8 {
                return Ok::<_, Error>(None);
            }
        }
    };
    let up = async {
        // The other gateway then ends its side.
        let _ = copy(&mut from_client, &mut to_gateway).await;
        let _ = to_gateway.shutdown().await;
        std::future::pending().await
    };
    let closing = tokio::select! {
        closing = down => closing?,
        closing = up => closing,
    };
    drop((from_gateway, to_gateway));
    match closing {
        Some(_) => close(open(socket).await, closing).await,
        None => drop(timeout(CLOSE_MAX, drain(&mut socket)).await),
    }
    Ok(())
}

/// Reads a frame of a server, which has no mask (RFC 6455, 5.2).
#[cfg(feature = "kubernetes")]
async fn read_frame(from: &mut (impl AsyncRead + Unpin)) -> std::io::Result<Vec<u8>> {
    use tokio::io::AsyncReadExt;

    let mut frame = vec![0; 2];
    from.read_exact(&mut frame).await?;
    let short = frame[1] & 0x7F;
    let mut length = [0; 8];
    let long = &mut length[match short {
        126 => 6,
        127 => 0,
        _ => 8,
    }..];
    from.read_exact(long).await?;
    frame.extend_from_slice(long);
    let length = if short < 126 { short.into() } else { u64::from_be_bytes(length) };
    match from.take(length).read_to_end(&mut frame).await? as u64 == length {
        true => Ok(frame),
        false => Err(std::io::ErrorKind::UnexpectedEof.into()),
    }
}

async fn open<S: AsyncRead + AsyncWrite + Unpin>(socket: S) -> WebSocketStream<S> {
    let config = WebSocketConfig::default()
        .read_buffer_size(READ_BUFFER_BYTES)
        .max_message_size(Some(MESSAGE_BYTES_MAX))
        .max_frame_size(Some(MESSAGE_BYTES_MAX));
    WebSocketStream::from_raw_socket(socket, Role::Server, Some(config)).await
}

/// Sends a close frame. `closing` is `None` if the client has begun to close.
async fn close(
    mut socket: WebSocketStream<impl AsyncRead + AsyncWrite + Unpin>,
    closing: Option<Closing>,
) {
    let closed = async {
        if matches!(closing, Some(Closing::Stopping | Closing::Revoked)) {
            socket.send(Message::text(SignalingClient::go_away())).await?;
        }
        match closing {
            Some(closing) => socket.close(Some(closing.frame())).await?,
            None => socket.flush().await?,
        }
        Ok::<_, Error>(drain(socket.get_mut()).await?)
    };
    // The client may have gone.
    let _ = timeout(CLOSE_MAX, closed).await;
}

/// Reads until the client closes. Closing a socket with unread data resets the connection, and the client could lose the last
/// frames.
async fn drain(socket: &mut (impl AsyncRead + AsyncWrite + Unpin)) -> std::io::Result<()> {
    tokio::io::AsyncWriteExt::shutdown(socket).await?;
    tokio::io::copy(socket, &mut tokio::io::sink()).await.map(drop)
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
    use serde_json::{Value, json};
    use tokio::io::DuplexStream;
    use video_api::SignalingRooms;

    use super::*;

    type Client = WebSocketStream<DuplexStream>;

    fn rooms() -> SignalingRooms {
        SignalingRooms::new(admission::Budget::new("signaling", 1 << 20, &Default::default()))
    }

    fn served(rooms: &SignalingRooms, member: Value) -> DuplexStream {
        let (near, far) = tokio::io::duplex(1 << 20);
        let access = json!({"channel": "door", "member": member, "message_ttl_seconds": 60});
        let client = rooms.connect(serde_json::from_value(access).unwrap(), SystemClock.now());
        tokio::spawn(serve(near, client.unwrap(), std::future::pending()));
        far
    }

    async fn client(socket: DuplexStream) -> Client {
        WebSocketStream::from_raw_socket(socket, Role::Client, None).await
    }

    /// The next text, or the code of a close frame. It answers pings.
    async fn next(client: &mut Client) -> String {
        loop {
            match client.next().await.unwrap().unwrap() {
                Message::Text(text) => return text.to_string(),
                Message::Close(frame) => return u16::from(frame.unwrap().code).to_string(),
                _ => {}
            }
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_connection_ends_after_an_hour_or_when_the_client_is_silent() {
        let (rooms, started) = (rooms(), Instant::now());
        let mut master = client(served(&rooms, json!("Master"))).await;
        assert_eq!(next(&mut master).await, r#"{"messageType":"GO_AWAY"}"#);
        assert_eq!(started.elapsed().as_secs(), 3540);
        assert_eq!((next(&mut master).await, started.elapsed().as_secs()), ("1001".into(), 3600));

        let mut silent = served(&rooms, json!("Master"));
        let mut received = Vec::new();
        tokio::io::copy(&mut silent, &mut received).await.unwrap();
        assert_eq!(started.elapsed().as_secs(), 3630);
        assert!(received.ends_with(b"The client has not answered a ping."));
    }

    #[tokio::test]
    async fn a_client_learns_why_its_connection_ends() {
        let rooms = rooms();
        let mut first = client(served(&rooms, json!("Master"))).await;
        let mut master = client(served(&rooms, json!("Master"))).await;
        assert_eq!(next(&mut first).await, "1000");
        let large = Message::text("x".repeat(MESSAGE_BYTES_MAX + 1));
        for (message, code) in [(large, "1009"), (Message::binary(vec![0xFF]), "1007")] {
            let mut viewer = client(served(&rooms, json!({"Viewer": "phone"}))).await;
            let offer = r#"{"action":"SDP_OFFER","messagePayload":"e30=","correlationId":""}"#;
            viewer.send(Message::binary(offer)).await.unwrap();
            assert!(next(&mut master).await.contains("SDP_OFFER"));
            viewer.send(message).await.unwrap();
            assert_eq!(next(&mut viewer).await, code);
        }
        rooms.retain(|_| false);
        assert_eq!(next(&mut master).await, "1001");
    }

    #[cfg(feature = "kubernetes")]
    #[tokio::test]
    async fn a_gateway_passes_frames_on_and_ends_with_its_own() {
        let rooms = rooms();
        let ((near, far), (stop, stopped)) =
            (tokio::io::duplex(64), tokio::sync::oneshot::channel());
        tokio::spawn(relay(near, served(&rooms, json!("Master")), async {
            stopped.await.unwrap()
        }));
        let mut master = client(far).await;
        let mut viewer = client(served(&rooms, json!({"Viewer": "phone"}))).await;
        for payload in ["a".to_owned(), "a".repeat(10_000)] {
            let offer = json!({"action": "SDP_OFFER", "messagePayload": payload});
            viewer.send(Message::text(offer.to_string())).await.unwrap();
            assert!(next(&mut master).await.contains(&format!("\"{payload}\"")));
        }
        stop.send(Closing::Revoked).unwrap();
        assert!(next(&mut master).await.contains("GO_AWAY"));
        assert_eq!(next(&mut master).await, "1008");
    }
}
