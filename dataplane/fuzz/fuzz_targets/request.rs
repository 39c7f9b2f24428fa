//! Sends authenticated requests: every operation responds to every body with a valid response or an AWS error.
#![no_main]

use std::future::Future;
use std::sync::{Arc, LazyLock};
use std::task::{Context, Poll, Waker};

use auth::Caller;
use aws_protocol::{Encoding, RequestBody};
use aws_service::{Identity, Reply, Request};
use catalog::{Account, Catalog, Change, ChangeError, Entries, Stream};
use encryption::MasterKeys;
use libfuzzer_sys::fuzz_target;
use model::{Clock, StreamName, UnixMillis};
use shard::Shards;
use streams_api::{LoadCounters, Metrics, OPERATIONS, StreamsOptions, StreamsService};

/// A catalog that is always empty, because this target tests only the handling of requests.
struct Empty(tokio::sync::watch::Sender<u64>);

impl Entries<Stream> for Empty {
    fn get(&self, _: &StreamName) -> Option<Arc<Stream>> {
        None
    }

    fn list(&self, _: Option<&str>, _: usize) -> Vec<Arc<Stream>> {
        Vec::new()
    }

    fn changes(&self) -> tokio::sync::watch::Receiver<u64> {
        self.0.subscribe()
    }

    fn create(&self, stream: Stream) -> Change<'_, Arc<Stream>> {
        Box::pin(async move { Err(ChangeError::Exists(stream.name)) })
    }

    fn replace(&self, stream: Stream) -> Change<'_, Arc<Stream>> {
        Box::pin(async move { Err(ChangeError::Missing(stream.name)) })
    }

    fn remove(&self, name: StreamName, _: u64) -> Change<'_, ()> {
        Box::pin(async move { Err(ChangeError::Missing(name)) })
    }
}

impl Catalog for Empty {
    fn account(&self) -> Account {
        Account::default()
    }

    fn replace_account(&self, account: Account) -> Change<'_, Account> {
        Box::pin(async move { Ok(account) })
    }
}

struct Noon;

impl Clock for Noon {
    fn now(&self) -> UnixMillis {
        UnixMillis(1_700_000_000_000)
    }
}

static STREAMS: LazyLock<StreamsService> = LazyLock::new(|| {
    StreamsService::new(StreamsOptions {
        catalog: Arc::new(Empty(tokio::sync::watch::Sender::new(0))),
        shards: Shards::default(),
        clock: Arc::new(Noon),
        identity: Identity::new("us-east-1", "000000000000"),
        random: || 7,
        keys: Arc::new(MasterKeys::parse(&MasterKeys::new_file()).expect("a key file")),
        authorizer: None,
        load_counters: LoadCounters::default(),
        subscribers: Default::default(),
        metrics: Metrics::register(&mut prometheus_client::registry::Registry::default()),
    })
});

fuzz_target!(|input: (u8, bool, &[u8])| {
    let (operation, is_cbor, body) = input;
    let operation = OPERATIONS[usize::from(operation) % OPERATIONS.len()];
    let encoding = if is_cbor { Encoding::Cbor } else { Encoding::Json };
    let caller = Caller {
        account: "000000000000".into(),
        user: "fuzz".into(),
        cluster_user: None,
        source_ip: [127, 0, 0, 1].into(),
        is_secure: false,
    };
    // Each half is a chunk, as when a body arrives in two reads.
    let (first, second) = body.split_at(body.len() / 2);
    let chunks = RequestBody::new(vec![first.to_vec().into(), second.to_vec().into()]);
    let request = Request {
        operation,
        encoding,
        caller: &caller,
        body: &chunks,
        invocation: None,
        memory: None,
    };
    let mut call = Box::pin(aws_service::call(&*STREAMS, request));
    match call.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(Ok(Reply::Events(_) | Reply::Media(_))) => {
            panic!("{operation} returned events without a shard")
        }
        Poll::Ready(Ok(Reply::Body(reply))) => check_readable(encoding, &reply),
        Poll::Ready(Err(error)) => {
            let status = error.code.status().as_u16();
            assert!((400..500).contains(&status), "{operation}: {error}");
            check_readable(encoding, &error.body(encoding));
        }
        Poll::Pending => panic!("{operation} waits although there is nothing to wait for"),
    }
    if let Ok(text) = str::from_utf8(body) {
        let _ = streams_api::decode_shard_iterator(text);
    }
});

/// Responses must be valid in their encoding.
fn check_readable(encoding: Encoding, reply: &[u8]) {
    let read = aws_protocol::codec::decode::<serde::de::IgnoredAny>(encoding, reply);
    assert!(read.is_ok(), "{}", reply.escape_ascii());
}
