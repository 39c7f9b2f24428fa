//! Requests without an SDK, and the ways in which their clients can misbehave.

use std::io;
use std::time::Duration;

use auth::{RequestParts, SignedRequest, Signer, body_sha256, timestamp};
use base64_simd::STANDARD;
use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::client::conn::{http1, http2};
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::{TokioExecutor, TokioIo};
use model::{Clock, SystemClock};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::sleep;

use crate::Leat;
use crate::cluster::leat::AccessKey;

pub const TICK: Duration = Duration::from_millis(100);

/// What a client does with its call.
#[derive(Clone, Copy, Debug)]
pub enum Habit {
    StallsBeforeTheEnd,
    StallsInChunks,
    /// It sends this many bytes in each tick.
    SendsSlowly(usize),
    NeverReads,
    /// It reads this many bytes in each tick.
    ReadsSlowly(usize),
    /// It makes many calls on one connection of HTTP/2.
    NeverReadsItsStreams,
    /// It repeats the call as fast as it can.
    Floods,
}

#[derive(Clone)]
pub struct Server {
    pub address: String,
    pub key: AccessKey,
}

/// A signed request.
#[derive(Clone)]
pub struct Call {
    address: String,
    /// `SERVICE:NAME`, or only the name for Kinesis Data Streams.
    pub(super) operation: &'static str,
    /// The method, and the path with its query.
    line: (&'static str, String),
    headers: Vec<(&'static str, String)>,
    pub body: Bytes,
}

impl Server {
    /// A server that accepts any key.
    #[must_use]
    pub fn of(leat: &Leat, user: &str) -> Server {
        let key = AccessKey { id: user.to_owned(), secret: "any".to_owned() };
        Server { address: leat.address().to_owned(), key }
    }

    #[must_use]
    pub fn call(&self, operation: &'static str, body: &Value) -> Call {
        self.signed(operation, Vec::new(), body.to_string().into())
    }

    #[must_use]
    pub fn put(&self, stream: &str, records: usize, bytes: usize) -> Call {
        let record =
            json!({"PartitionKey": "a", "Data": STANDARD.encode_to_string(vec![7; bytes])});
        self.call("PutRecords", &json!({"StreamName": stream, "Records": vec![record; records]}))
    }

    /// The request of GetRecords for the start of the first shard.
    pub async fn oldest(&self, stream: &str) -> Value {
        let request = json!({
            "StreamName": stream, "ShardId": "shardId-000000000000", "ShardIteratorType": "TRIM_HORIZON"
        });
        self.call("GetShardIterator", &request).send().await
    }

    /// The request of a player, which has no signature.
    pub(super) fn play(&self, path: String) -> Call {
        let (address, headers) = (self.address.clone(), vec![("host", "localhost".to_owned())]);
        Call {
            address,
            operation: "player:segment",
            line: ("GET", path),
            headers,
            body: Bytes::new(),
        }
    }

    pub(super) fn signed(
        &self,
        operation: &'static str,
        mut headers: Vec<(&'static str, String)>,
        body: Bytes,
    ) -> Call {
        let (service, name) = operation.split_once(':').unwrap_or(("kinesis", operation));
        let (service, prefix, version) = match service {
            "kinesis" => (service, "Kinesis_20131202", "1.1"),
            "streams" => ("kinesis", "LeatStreams_v1", "1.1"),
            "firehose" => (service, "Firehose_20150804", "1.1"),
            "kinesisanalytics" => (service, "KinesisAnalytics_20180523", "1.1"),
            "dynamodb" => (service, "DynamoDB_20120810", "1.0"),
            "monitoring" => (service, "GraniteServiceVersion20100801", "1.0"),
            "rekognition" => (service, "RekognitionService", "1.1"),
            "resources" => ("leat", "LeatResources_v1", "1.1"),
            "manifests" => ("leat", "Leat_v1", "1.1"),
            _ => (service, "", ""),
        };
        let (now, mut path) = (SystemClock.now(), "/".to_owned());
        headers.extend([("host", "localhost".to_owned()), ("x-amz-date", timestamp(now))]);
        if prefix.is_empty() {
            path = format!("/{}{}", name[..1].to_lowercase(), &name[1..]);
        } else {
            headers.push(("content-type", format!("application/x-amz-json-{version}")));
            headers.push(("x-amz-target", format!("{prefix}.{name}")));
        }
        let signed = Vec::from_iter(headers.iter().map(|(name, value)| (*name, value.as_str())));
        let parts = RequestParts { method: "POST", path: &path, query: "", headers: &signed };
        let AccessKey { id, secret } = &self.key;
        let signer = Signer { access_key: id, secret_key: secret, region: "us-east-1", service };
        let digest = body_sha256(if name == "PutMedia" { b"" } else { &body });
        headers.push(("authorization", SignedRequest::sign(parts, &signer, digest, now)));
        Call { address: self.address.clone(), operation, line: ("POST", path), headers, body }
    }
}

impl Call {
    /// `origin` is empty for HTTP/1.1.
    #[must_use]
    pub fn request(&self, origin: &str) -> Request<Full<Bytes>> {
        let request = Request::builder().method(self.line.0).uri(origin.to_owned() + &self.line.1);
        let request =
            self.headers.iter().fold(request, |it, (name, value)| it.header(*name, value));
        request.body(Full::new(self.body.clone())).unwrap()
    }

    pub async fn connect(&self) -> TcpStream {
        TcpStream::connect(&self.address).await.unwrap()
    }

    /// Sends the head of the request. `framing` is the header that announces the body.
    async fn begin_with(&self, framing: &str) -> TcpStream {
        let headers = self.headers.iter().map(|(name, value)| format!("{name}: {value}\r\n"));
        let ((method, path), headers) = (&self.line, String::from_iter(headers));
        let mut socket = self.connect().await;
        let head = format!("{method} {path} HTTP/1.1\r\n{headers}{framing}\r\n\r\n");
        socket.write_all(head.as_bytes()).await.unwrap();
        socket
    }

    /// Sends the head of the request.
    pub async fn begin(&self) -> TcpStream {
        self.begin_with(&format!("content-length: {}", self.body.len())).await
    }

    pub async fn open(&self) -> http1::SendRequest<Full<Bytes>> {
        let (sender, connection) =
            http1::handshake(TokioIo::new(self.connect().await)).await.unwrap();
        tokio::spawn(connection);
        sender
    }

    pub async fn send_on(
        &self,
        sender: &mut http1::SendRequest<Full<Bytes>>,
    ) -> (StatusCode, Value) {
        sender.ready().await.unwrap();
        let (head, body) = sender.send_request(self.request("")).await.unwrap().into_parts();
        (head.status, serde_json::from_slice(&body.collect().await.unwrap().to_bytes()).unwrap())
    }

    /// Makes the call once, without the retries of an SDK.
    pub(super) async fn response(&self) -> Response<Incoming> {
        let response = self.open().await.send_request(self.request("")).await.unwrap();
        if response.status() != StatusCode::OK {
            panic!("{}: {:?}", self.operation, response.collect().await.unwrap().to_bytes());
        }
        response
    }

    pub(super) async fn bytes(&self) -> Bytes {
        self.response().await.collect().await.unwrap().to_bytes()
    }

    /// Makes the call once, without the retries of an SDK.
    pub async fn send(&self) -> Value {
        serde_json::from_slice(&self.bytes().await).unwrap()
    }

    /// Completes with a connection that is left open.
    ///
    /// # Errors
    /// The server has closed the connection.
    pub async fn misbehave(self, habit: Habit) -> io::Result<TcpStream> {
        let mut socket = match habit {
            Habit::StallsInChunks => self.begin_with("transfer-encoding: chunked").await,
            Habit::NeverReadsItsStreams => return Err(self.never_read_streams().await),
            Habit::Floods => loop {
                let response = self.open().await.send_request(self.request("")).await;
                if let Ok(mut body) = response.map(Response::into_body) {
                    while let Some(Ok(_)) = body.frame().await {}
                }
            },
            _ => self.begin().await,
        };
        match habit {
            Habit::StallsBeforeTheEnd => {
                socket.write_all(&self.body[..self.body.len() - 1]).await?
            }
            Habit::StallsInChunks => {
                socket.write_all(format!("{:x}\r\n", self.body.len()).as_bytes()).await?;
                socket.write_all(&self.body).await?;
            }
            Habit::SendsSlowly(bytes) => {
                for piece in self.body.chunks(bytes) {
                    socket.write_all(piece).await?;
                    sleep(TICK).await;
                }
            }
            _ => socket.write_all(&self.body).await?,
        }
        while let Habit::ReadsSlowly(bytes) = habit {
            socket.read_exact(&mut vec![0; bytes]).await?;
            sleep(TICK).await;
        }
        Ok(socket)
    }

    async fn never_read_streams(&self) -> io::Error {
        let socket = TokioIo::new(self.connect().await);
        let mut builder = http2::Builder::new(TokioExecutor::new());
        let handshake = builder.initial_stream_window_size(1).handshake(socket);
        let (mut sender, connection) = handshake.await.unwrap();
        let calls = (0..20).map(|_| sender.send_request(self.request("http://localhost")));
        let _unread = Vec::from_iter(calls);
        io::Error::other(format!("{:?}", connection.await))
    }
}
