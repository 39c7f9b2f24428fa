//! A client of signaling channels.

use std::net::TcpStream;
use std::process::{Command, Stdio};
use std::time::Duration;

use serde_json::{Value, json};
use tokio_tungstenite::tungstenite::{Error, Message, WebSocket, client};

/// The longest wait for a message.
const MESSAGE_MAX: Duration = Duration::from_secs(30);

/// The WebSocket connection of a master or a viewer.
pub struct SignalingPeer(pub WebSocket<TcpStream>);

impl SignalingPeer {
    /// Connects to a signed URL, such as `ws://127.0.0.1:4567/?X-Amz-ChannelARN=...`.
    ///
    /// # Errors
    /// The server does not accept the connection.
    pub fn connect(url: &str) -> anyhow::Result<SignalingPeer> {
        let address = url.split(['/', '?']).nth(2).unwrap_or_default();
        let socket = TcpStream::connect(address)?;
        socket.set_read_timeout(Some(MESSAGE_MAX))?;
        Ok(SignalingPeer(client(url, socket)?.0))
    }

    /// Sends a message.
    ///
    /// # Panics
    /// The connection has ended.
    pub fn send(&mut self, message: &Value) {
        self.0.send(Message::text(message.to_string())).expect("the connection is open");
    }

    /// As a master, answers the offer of `signaling_offer.py`.
    ///
    /// # Panics
    /// The offer does not arrive here, or the answer not there.
    pub fn answer_offer_of(&mut self, script: &mut Command) {
        let script = script.stdout(Stdio::piped()).spawn().expect("Python is installed");
        let offer = self.receive().expect("the connection is open");
        assert_eq!(offer["messagePayload"], "b2ZmZXI=");
        for (action, payload) in [("ICE_CANDIDATE", "aWNl"), ("SDP_ANSWER", "YW5zd2Vy")] {
            let to = &offer["senderClientId"];
            self.send(
                &json!({"action": action, "messagePayload": payload, "recipientClientId": to}),
            );
        }
        let output = script.wait_with_output().expect("the script was started");
        assert_eq!(output.stdout, b"YW5zd2Vy", "{output:?}");
    }

    /// The next message; `None` if the server ended the connection.
    ///
    /// # Panics
    /// No message came in time, or an invalid one.
    pub fn receive(&mut self) -> Option<Value> {
        loop {
            match self.0.read() {
                Ok(Message::Text(text)) => {
                    return Some(serde_json::from_str(&text).expect("messages are JSON"));
                }
                Ok(Message::Close(_)) | Err(Error::ConnectionClosed) => return None,
                Ok(_) => {}
                Err(error) => panic!("{error}"),
            }
        }
    }
}
