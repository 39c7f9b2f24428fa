//! No client can stop the others. The crate `admission` has the tests of the rules.

mod open_files;

use std::time::{Duration, Instant};

use base64_simd::STANDARD;
use bytes::Bytes;
use e2e::cluster::wait;
use e2e::{Leat, Start};
use http_body_util::{BodyExt, Full};
use hyper::client::conn::{http1, http2};
use hyper::{Request, StatusCode};
use hyper_util::rt::{TokioExecutor, TokioIo};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::commands::{resource, run};

/// The budget of a process with a limit of 256 MiB.
const SMALL_BUDGET: [&str; 2] = ["--memory-requests", "64"];
const TICK: Duration = Duration::from_millis(100);

/// What a client does with its call.
#[derive(Clone, Copy, Debug)]
enum Habit {
    StallsBeforeTheEnd,
    StallsInChunks,
    /// It sends this many bytes in each tick.
    SendsSlowly(usize),
    NeverReads,
    /// It reads this many bytes in each tick.
    ReadsSlowly(usize),
    /// It makes many calls on one connection of HTTP/2.
    NeverReadsItsStreams,
}

/// The operations, what their clients do, and the number of these clients.
const TABLE: [(&str, Habit, usize); 9] = [
    ("PutRecords", Habit::StallsBeforeTheEnd, 10),
    ("PutRecords", Habit::StallsInChunks, 10),
    ("PutRecords", Habit::SendsSlowly(10), 50),
    ("PutRecords", Habit::SendsSlowly(12_500), 10),
    ("GetRecords", Habit::NeverReads, 50),
    ("GetRecords", Habit::ReadsSlowly(10), 20),
    ("GetRecords", Habit::ReadsSlowly(12_500), 20),
    ("GetRecords", Habit::NeverReadsItsStreams, 2),
    ("ListShards", Habit::NeverReadsItsStreams, 2),
];

#[derive(Clone)]
struct Call {
    address: String,
    user: &'static str,
    operation: &'static str,
    body: Bytes,
}

impl Call {
    fn new(leat: &Leat, operation: &'static str, body: &Value) -> Call {
        let (address, body) = (leat.address().to_owned(), body.to_string().into());
        Call { address, user: "any", operation, body }
    }

    fn headers(&self) -> [(&'static str, String); 5] {
        let (service, target, version) = match self.operation {
            "CreateTable" | "DescribeTable" | "PutItem" => ("dynamodb", "DynamoDB_20120810", "1.0"),
            "PutRecordBatch" => ("firehose", "Firehose_20150804", "1.1"),
            _ => ("kinesis", "Kinesis_20131202", "1.1"),
        };
        let scope = format!("{}/20260101/us-east-1/{service}/aws4_request", self.user);
        [
            ("host", "localhost".to_owned()),
            ("content-type", format!("application/x-amz-json-{version}")),
            ("x-amz-target", format!("{target}.{}", self.operation)),
            ("x-amz-date", "20260101T000000Z".to_owned()),
            (
                "authorization",
                format!("AWS4-HMAC-SHA256 Credential={scope}, SignedHeaders=host, Signature=00"),
            ),
        ]
    }

    fn request(&self, uri: &str) -> Request<Full<Bytes>> {
        let headers = self.headers().into_iter();
        let request = headers.fold(Request::post(uri), |it, (name, value)| it.header(name, value));
        request.body(Full::new(self.body.clone())).unwrap()
    }

    async fn connect(&self) -> TcpStream {
        TcpStream::connect(&self.address).await.unwrap()
    }

    /// Sends the head of the request. `framing` is the header that announces the body.
    async fn begin_with(&self, framing: &str) -> TcpStream {
        let headers = self.headers().map(|(name, value)| format!("{name}: {value}\r\n")).concat();
        let mut socket = self.connect().await;
        let head = format!("POST / HTTP/1.1\r\n{headers}{framing}\r\n\r\n");
        socket.write_all(head.as_bytes()).await.unwrap();
        socket
    }

    async fn begin(&self) -> TcpStream {
        self.begin_with(&format!("content-length: {}", self.body.len())).await
    }

    async fn open(&self) -> http1::SendRequest<Full<Bytes>> {
        let (sender, connection) =
            http1::handshake(TokioIo::new(self.connect().await)).await.unwrap();
        tokio::spawn(connection);
        sender
    }

    async fn send_on(&self, sender: &mut http1::SendRequest<Full<Bytes>>) -> (StatusCode, Value) {
        sender.ready().await.unwrap();
        let (head, body) = sender.send_request(self.request("/")).await.unwrap().into_parts();
        (head.status, serde_json::from_slice(&body.collect().await.unwrap().to_bytes()).unwrap())
    }

    /// Makes the call once, without the retries of an SDK.
    async fn send(&self) -> Value {
        let (status, body) = self.send_on(&mut self.open().await).await;
        assert_eq!(status, StatusCode::OK, "{}: {body}", self.operation);
        body
    }

    /// Completes with a connection that is left open, or when the server has closed it.
    async fn misbehave(self, habit: Habit) -> std::io::Result<TcpStream> {
        let mut socket = match habit {
            Habit::StallsInChunks => self.begin_with("transfer-encoding: chunked").await,
            Habit::NeverReadsItsStreams => {
                let socket = TokioIo::new(self.connect().await);
                let mut builder = http2::Builder::new(TokioExecutor::new());
                let handshake = builder.initial_stream_window_size(1).handshake(socket);
                let (mut sender, connection) = handshake.await.unwrap();
                let calls = (0..50).map(|_| sender.send_request(self.request("http://localhost/")));
                let _unread = Vec::from_iter(calls);
                return Err(std::io::Error::other(format!("{:?}", connection.await)));
            }
            _ => self.begin().await,
        };
        match habit {
            Habit::StallsBeforeTheEnd => socket.write_all(&self.body[1..]).await?,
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
}

fn start(directory: &tempfile::TempDir) -> Leat {
    let leat = Leat::start(&Start::on(directory.path()).with(&SMALL_BUDGET)).unwrap();
    let streams = [("bulk", 1), ("orders", 1), ("wide", 50)]
        .map(|(name, shards)| resource("Stream", name, &format!("{{shardCount: {shards}}}")));
    run(&leat, "apply -f -", &streams.join("\n---\n")).unwrap();
    leat
}

fn put(leat: &Leat, stream: &str, records: usize, bytes: usize) -> Call {
    let record = json!({"PartitionKey": "a", "Data": STANDARD.encode_to_string(vec![7; bytes])});
    Call::new(leat, "PutRecords", &json!({"StreamName": stream, "Records": vec![record; records]}))
}

async fn oldest(leat: &Leat, stream: &str) -> Value {
    let request = json!({
        "StreamName": stream, "ShardId": "shardId-000000000000", "ShardIteratorType": "TRIM_HORIZON"
    });
    Call::new(leat, "GetShardIterator", &request).send().await
}

async fn status_of(socket: &mut TcpStream) -> std::io::Result<String> {
    let mut line = [0; "HTTP/1.1 200".len()];
    socket.read_exact(&mut line).await?;
    Ok(String::from_utf8_lossy(&line[9..]).into_owned())
}

fn metric(leat: &Leat, name: &str) -> usize {
    let text = leat.raw("GET /metrics HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n");
    let series = format!("leat_admission_{name}{{budget=\"transfers\"}} ");
    text.unwrap().lines().find_map(|line| line.strip_prefix(&series)?.parse().ok()).unwrap()
}

/// Megabytes fit into the buffers of sockets, so the end of a write does not show that the server has the bytes.
fn wait_until_held(leat: &Leat, bytes: usize) {
    let is_held = || Ok((bytes <= metric(leat, "memory_bytes")).then_some(()));
    wait("the body in memory", Duration::from_secs(60), is_held).unwrap();
}

async fn create_lease_table(leat: &Leat) {
    let table = json!({
        "TableName": "leases", "BillingMode": "PAY_PER_REQUEST",
        "KeySchema": [{"AttributeName": "leaseKey", "KeyType": "HASH"}],
        "AttributeDefinitions": [{"AttributeName": "leaseKey", "AttributeType": "S"}],
    });
    Call::new(leat, "CreateTable", &table).send().await;
    let describe = Call::new(leat, "DescribeTable", &json!({"TableName": "leases"}));
    let is_active = async {
        while describe.send().await["Table"]["TableStatus"] != "ACTIVE" {
            sleep(TICK).await;
        }
    };
    timeout(Duration::from_secs(60), is_active).await.expect("the table becomes active");
}

#[tokio::test(flavor = "multi_thread")]
async fn ordinary_clients_get_every_answer_beside_clients_that_stall_or_trickle() {
    let directory = tempfile::tempdir().unwrap();
    let leat = start(&directory);
    create_lease_table(&leat).await;
    let large = put(&leat, "bulk", 500, 20_000);
    large.send().await;
    let calls = [
        large,
        Call::new(&leat, "GetRecords", &oldest(&leat, "bulk").await),
        Call::new(&leat, "ListShards", &json!({"StreamName": "wide"})),
    ];
    // Without others, even this small budget has room for most of the largest page.
    assert!(450 < calls[1].send().await["Records"].as_array().unwrap().len());
    let mut others = JoinSet::new();
    for (operation, habit, count) in TABLE {
        let call = calls.iter().find(|call| call.operation == operation).unwrap();
        (0..count).for_each(|_| drop(others.spawn(call.clone().misbehave(habit))));
    }

    let produce = put(&leat, "orders", 100, 1_000);
    let lease = json!({"TableName": "leases", "Item": {"leaseKey": {"S": "shardId-000000000000"}}});
    let renew = Call::new(&leat, "PutItem", &lease);
    let (mut iterator, started) = (oldest(&leat, "orders").await, Instant::now());
    // This is long enough for the first clients to be disconnected, and for the others to be refused.
    while started.elapsed() < Duration::from_secs(10) {
        assert_eq!(produce.send().await["FailedRecordCount"], 0);
        renew.send().await;
        let mut unread = 100;
        while 0 < unread {
            let mut page = Call::new(&leat, "GetRecords", &iterator).send().await;
            let count = page["Records"].as_array().unwrap().len();
            assert_ne!(count, 0);
            unread -= count;
            iterator = json!({"ShardIterator": page["NextShardIterator"].take()});
        }
        sleep(TICK).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_consumer_that_keeps_up_does_not_wait_for_those_that_read_the_disk() {
    const CROWD: usize = 40;
    let directory = tempfile::tempdir().unwrap();
    let leat = start(&directory);
    put(&leat, "bulk", 500, 20_000).send().await;
    put(&leat, "orders", 100, 1_000).send().await;
    let (mut old, recent) = (oldest(&leat, "bulk").await, oldest(&leat, "orders").await);
    old["Limit"] = json!(1);
    let (old, mut crowd) = (Call::new(&leat, "GetRecords", &old), JoinSet::new());
    for call in vec![old; CROWD] {
        crowd.spawn(async move { call.send_on(&mut call.open().await).await });
    }
    crowd.join_next().await;
    Call::new(&leat, "GetRecords", &recent).send().await;
    let passed = std::iter::from_fn(|| crowd.try_join_next()).count();
    assert!(passed < CROWD - 5, "{passed} reads of the disk came first");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stalled_client_makes_room_and_a_slow_one_succeeds_while_others_are_refused() {
    let directory = tempfile::tempdir().unwrap();
    let leat = start(&directory);
    // The budget has room for one of these.
    let large = put(&leat, "bulk", 500, 20_000);
    let stalled = Call { user: "stalled", ..large.clone() }.misbehave(Habit::StallsBeforeTheEnd);
    let mut stalled = stalled.await.unwrap();
    wait_until_held(&leat, large.body.len() - 1);

    let mut slow = Call { user: "slow", ..large.clone() }.begin().await;
    let (first, mut rest) = large.body.split_at(9 << 20);
    slow.write_all(first).await.unwrap();
    assert!(status_of(&mut stalled).await.is_err());
    wait_until_held(&leat, first.len());

    let refused = async {
        let (mut input, mut output) =
            Call { user: "late", ..large.clone() }.begin().await.into_split();
        let mut line = [0; "HTTP/1.1 503".len()];
        let (_, read) = tokio::join!(output.write_all(&large.body), input.read_exact(&mut line));
        read.unwrap();
        assert_eq!(&line, b"HTTP/1.1 503");
    };
    let trickle = async {
        loop {
            slow.write_all_buf(&mut bytes::Buf::take(&mut rest, 12_500)).await.unwrap();
            sleep(TICK).await;
        }
    };
    tokio::select! {
        () = refused => {}
        () = trickle => {}
    }
    slow.write_all(rest).await.unwrap();
    assert_eq!(status_of(&mut slow).await.unwrap(), "200");

    assert_eq!(metric(&leat, "refused_requests_total"), 1);
    assert_eq!(metric(&leat, "disconnected_clients_total"), 1);
    let log = leat.stop().unwrap();
    for line in [
        r#"disconnected "stalled" at 127.0.0.1, which has stalled"#,
        r#"refused a request of "late" at 127.0.0.1 for lack of memory; "slow" at 127.0.0.1 holds the most"#,
    ] {
        assert!(log.contains(line), "{log}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn uploads_on_one_connection_do_not_stop_each_other() {
    let directory = tempfile::tempdir().unwrap();
    let leat = start(&directory);
    // The budget has room for three of these.
    let large = put(&leat, "bulk", 250, 20_000);
    let socket = TokioIo::new(large.connect().await);
    let (mut sender, connection) = http2::handshake(TokioExecutor::new(), socket).await.unwrap();
    tokio::spawn(connection);
    let calls = (0..8).map(|_| sender.send_request(large.request("http://localhost/")));
    let responses = JoinSet::from_iter(calls).join_all().await;
    let mut statuses =
        Vec::from_iter(responses.into_iter().map(|it| it.unwrap().status().as_u16()));
    statuses.sort_unstable();
    assert_eq!(statuses[0], 200);
    assert!(statuses.iter().all(|status| [200, 503].contains(status)), "{statuses:?}");
}
