//! Signaling channels: WebRTC clients exchange messages over WebSocket connections.

mod browsers;

use e2e::{Leat, SignalingPeer, Start};
use serde_json::{Value, json};
use tokio_tungstenite::tungstenite::Message;

use crate::video::post;

/// Connects a client with a signed URL, as AWS's clients do. The server accepts any credentials.
fn connect(leat: &Leat, channel: &str, role: &str, id: Option<&str>) -> SignalingPeer {
    let endpoints = json!({"Protocols": ["WSS"], "Role": role});
    let request = json!({
        "ChannelARN": channel, "SingleMasterChannelEndpointConfiguration": endpoints,
    });
    let endpoint = call(leat, "/getSignalingChannelEndpoint", &request);
    let endpoint = endpoint["ResourceEndpointList"][0]["ResourceEndpoint"].as_str().unwrap();
    assert_eq!(endpoint, format!("ws://{}", leat.address()));
    connect_to(&format!("{endpoint}/"), channel, id)
}

fn connect_to(endpoint: &str, channel: &str, id: Option<&str>) -> SignalingPeer {
    let id = id.map(|id| format!("&X-Amz-ClientId={id}")).unwrap_or_default();
    let url = format!(
        "{endpoint}?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-ChannelARN={}{id}&X-Amz-Credential=\
         any%2F20260101%2Fus-east-1%2Fkinesisvideo%2Faws4_request&X-Amz-Date=20260101T000000Z&\
         X-Amz-Expires=299&X-Amz-SignedHeaders=host&X-Amz-Signature=00",
        channel.replace(':', "%3A").replace('/', "%2F")
    );
    SignalingPeer::connect(&url).unwrap()
}

/// Receives the error type in the status of the message with this correlation id.
fn receive_status(peer: &mut SignalingPeer, correlation_id: &str) -> String {
    let message = peer.receive().unwrap();
    let status = &message["statusResponse"];
    assert_eq!(message["messageType"], "STATUS_RESPONSE", "{message}");
    assert_eq!(
        (&status["correlationId"], &status["success"]),
        (&json!(correlation_id), &json!(false))
    );
    status["errorType"].as_str().unwrap().to_owned()
}

fn call(leat: &Leat, path: &str, request: &Value) -> Value {
    serde_json::from_slice(&post(leat.address(), path, request)).unwrap()
}

#[test]
fn an_offer_without_a_connection_gets_the_answer_of_the_master() {
    let directory = tempfile::tempdir().unwrap();
    let leat = Leat::start(&Start::on(directory.path())).unwrap();
    let created = call(&leat, "/createSignalingChannel", &json!({"ChannelName": "door"}));
    let mut master = connect(&leat, created["ChannelARN"].as_str().unwrap(), "MASTER", None);
    master.answer_offer_of(crate::video::script("video/signaling_offer.py", &leat).arg("door"));
}

#[test]
fn viewers_and_masters_of_a_channel_reach_each_other() {
    let directory = tempfile::tempdir().unwrap();
    let start = Start::on(directory.path());
    let leat = Leat::start(&start).unwrap();
    let created = call(&leat, "/createSignalingChannel", &json!({"ChannelName": "door"}));
    let channel = created["ChannelARN"].as_str().unwrap().to_owned();
    leat.stop().unwrap();
    let leat = Leat::start(&start).unwrap();

    // The offer waits for the master, who comes later.
    let mut viewer = connect(&leat, &channel, "VIEWER", Some("phone"));
    viewer.send(&json!({"action": "SDP_OFFER", "messagePayload": "b2ZmZXI="}));
    let mut master = connect(&leat, &channel, "MASTER", None);
    let offer = json!({
        "messageType": "SDP_OFFER", "messagePayload": "b2ZmZXI=", "senderClientId": "phone",
    });
    assert_eq!(master.receive(), Some(offer));
    // With the member names of AWS's library for C.
    let answer = |to: &str| {
        json!({
            "action": "SDP_ANSWER", "MessagePayload": "YW5zd2Vy", "RecipientClientId": to,
            "CorrelationId": "7",
        })
    };
    master.send(&answer("phone"));
    let received = json!({"messageType": "SDP_ANSWER", "messagePayload": "YW5zd2Vy"});
    assert_eq!(viewer.receive(), Some(received));
    master.send(&answer("nobody"));
    assert_eq!(receive_status(&mut master, "7"), "ResourceNotFoundException");
    master.send(&answer(""));
    assert_eq!(receive_status(&mut master, "7"), "InvalidArgumentException");
    viewer.send(&json!({"action": "HELLO", "messagePayload": "e30=", "correlationId": "8"}));
    assert_eq!(receive_status(&mut viewer, "8"), "InvalidArgumentException");
    viewer.0.send(Message::text("no JSON")).unwrap();

    // A second master takes over, at the endpoint with a path. There, the id does not tell the role.
    let with_path = format!("ws://{}/signaling/master", leat.address());
    let mut second = connect_to(&with_path, &channel, Some("camera"));
    assert_eq!(master.receive(), None);
    viewer.send(&json!({"action": "ICE_CANDIDATE", "messagePayload": "aWNl"}));
    assert_eq!(second.receive().unwrap()["messageType"], "ICE_CANDIDATE");

    // The server ends the connection, because the message is too long.
    let mut other = connect(&leat, &channel, "VIEWER", Some("laptop"));
    let _ = other.0.send(Message::text("x".repeat(64 << 10)));
    let closed = std::iter::from_fn(|| other.0.read().ok()).find(Message::is_close);
    assert!(matches!(closed, Some(Message::Close(Some(frame))) if u16::from(frame.code) == 1009));

    call(&leat, "/deleteSignalingChannel", &json!({"ChannelARN": channel}));
    assert_eq!((viewer.receive(), second.receive()), (None, None));
}

#[test]
fn a_server_that_stops_tells_every_client_to_go_away() {
    let directory = tempfile::tempdir().unwrap();
    let leat = Leat::start(&Start::on(directory.path())).unwrap();
    let connect_master = |at| {
        let request = json!({"ChannelName": format!("gate-{at}")});
        let created = call(&leat, "/createSignalingChannel", &request);
        connect(&leat, created["ChannelARN"].as_str().unwrap(), "MASTER", None)
    };
    let masters: Vec<SignalingPeer> = (0..20).map(connect_master).collect();
    std::thread::scope(|scope| {
        for mut master in masters {
            scope.spawn(move || {
                assert_eq!(master.receive(), Some(json!({"messageType": "GO_AWAY"})));
                assert_eq!(master.receive(), None);
            });
        }
        leat.stop().unwrap();
    });
}
