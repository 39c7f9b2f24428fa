use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use auth::Caller;
use aws_protocol::Encoding;
use aws_service::{AccessRequest, Authorizer, Decision, Identity, Reply, Request};
use bytes::Bytes;
use catalog::{Change, ChangeError, Entries};
use firehose_api::{FirehoseOptions, FirehoseService, Intake, PutError, PutResults, RecordId};
use model::{Clock, StreamName, UnixMillis};
use resource_catalog::{DeliveryPhase, DeliveryStream};
use serde_json::{Value, json};
use tokio::sync::watch;

pub(crate) const ACCOUNT: &str = "000000000000";
pub(crate) const ROLE: &str = "arn:aws:iam::000000000000:role/firehose";

struct TestClock(AtomicU64);

impl Clock for TestClock {
    fn now(&self) -> UnixMillis {
        UnixMillis(self.0.fetch_add(1_000, Ordering::Relaxed))
    }
}

/// A catalog in memory.
pub(crate) struct MemoryCatalog {
    streams: Mutex<BTreeMap<StreamName, Arc<DeliveryStream>>>,
    changes: watch::Sender<u64>,
    /// The number of coming changes that fail with a conflict.
    pub(crate) conflicts: AtomicU64,
}

impl MemoryCatalog {
    fn new() -> MemoryCatalog {
        let (changes, _) = watch::channel(0);
        MemoryCatalog { streams: Mutex::default(), changes, conflicts: AtomicU64::new(0) }
    }

    fn store(&self, mut stream: DeliveryStream) -> Arc<DeliveryStream> {
        self.changes.send_modify(|count| *count += 1);
        stream.version = *self.changes.borrow();
        let stored = Arc::new(stream);
        self.streams.lock().unwrap().insert(stored.name.clone(), Arc::clone(&stored));
        stored
    }

    fn is_current(&self, name: &StreamName, version: u64) -> Result<(), ChangeError> {
        let found = self.get(name).ok_or_else(|| ChangeError::Missing(name.clone()))?;
        match found.version == version {
            true => Ok(()),
            false => Err(ChangeError::Conflict(name.clone())),
        }
    }
}

impl Entries<DeliveryStream> for MemoryCatalog {
    fn get(&self, name: &StreamName) -> Option<Arc<DeliveryStream>> {
        self.streams.lock().unwrap().get(name).cloned()
    }

    fn list(&self, after: Option<&str>, limit: usize) -> Vec<Arc<DeliveryStream>> {
        let streams = self.streams.lock().unwrap();
        let listed =
            streams.iter().filter(|(name, _)| after.is_none_or(|after| after < name.as_str()));
        listed.take(limit).map(|(_, stream)| Arc::clone(stream)).collect()
    }

    fn changes(&self) -> watch::Receiver<u64> {
        self.changes.subscribe()
    }

    fn create(&self, stream: DeliveryStream) -> Change<'_, Arc<DeliveryStream>> {
        Box::pin(async move {
            match self.get(&stream.name) {
                Some(_) => Err(ChangeError::Exists(stream.name)),
                None => Ok(self.store(stream)),
            }
        })
    }

    fn replace(&self, stream: DeliveryStream) -> Change<'_, Arc<DeliveryStream>> {
        Box::pin(async move {
            let overtaken = self
                .conflicts
                .try_update(Ordering::Relaxed, Ordering::Relaxed, |n| n.checked_sub(1));
            if overtaken.is_ok() {
                let current = self.get(&stream.name).unwrap();
                self.store((*current).clone());
            }
            self.is_current(&stream.name, stream.version)?;
            Ok(self.store(stream))
        })
    }

    fn remove(&self, name: StreamName, version: u64) -> Change<'_, ()> {
        Box::pin(async move {
            self.is_current(&name, version)?;
            self.streams.lock().unwrap().remove(&name);
            Ok(())
        })
    }
}

/// Stores records in memory. It returns the prepared results first, then success.
#[derive(Default)]
pub(crate) struct MemoryIntake {
    pub(crate) records: Mutex<Vec<Bytes>>,
    pub(crate) results: Mutex<VecDeque<Result<RecordId, PutError>>>,
}

impl Intake for MemoryIntake {
    fn put<'a>(
        &'a self,
        stream: &'a DeliveryStream,
        records: Vec<Bytes>,
        _: Option<model::Attempt>,
    ) -> PutResults<'a> {
        Box::pin(async move {
            let mut stored = self.records.lock().unwrap();
            let mut results = self.results.lock().unwrap();
            let put = |record| {
                stored.push(record);
                let id = RecordId(format!("{}-{}", stream.name, stored.len()));
                results.pop_front().unwrap_or(Ok(id))
            };
            records.into_iter().map(put).collect()
        })
    }
}

/// Permits the listed actions, as in `get deliverystreams/tags s`.
pub(crate) struct ListedAccess(pub(crate) Vec<&'static str>);

impl Authorizer for ListedAccess {
    fn cached_decision(&self, _: &AccessRequest) -> Option<bool> {
        None
    }

    fn decide(&self, request: AccessRequest) -> Decision<'_> {
        let AccessRequest { user, verb, resource, subresource, name, .. } = request;
        let subresource = subresource.map(|part| format!("/{part}")).unwrap_or_default();
        let name = name.map_or("*".to_owned(), |name| name.to_string());
        let text = format!("{verb} {resource}{subresource} {name}");
        let decision = (user == "test").then(|| self.0.contains(&text.as_str()));
        Box::pin(std::future::ready(decision))
    }
}

/// The fixture has no check that would compare the addresses.
const BINDINGS: &str = r#"[{"secrets": [{"names": ["k", "theirs", "warehouse"], "secretName": "offered", "urls": []}]}]"#;

pub(crate) struct Fixture {
    pub(crate) service: FirehoseService,
    pub(crate) catalog: Arc<MemoryCatalog>,
    pub(crate) intake: Arc<MemoryIntake>,
    pub(crate) caller: Caller,
}

impl Fixture {
    pub(crate) fn new() -> Fixture {
        Fixture::with_authorizer(None)
    }

    pub(crate) fn with_authorizer(authorizer: Option<Arc<dyn Authorizer>>) -> Fixture {
        let catalog = Arc::new(MemoryCatalog::new());
        let intake = Arc::new(MemoryIntake::default());
        let service = FirehoseService::new(FirehoseOptions {
            catalog: Arc::clone(&catalog) as _,
            intake: Arc::clone(&intake) as Arc<dyn Intake>,
            clock: Arc::new(TestClock(AtomicU64::new(1_700_000_000_000))),
            identity: Identity::new("eu-west-1", ACCOUNT),
            random: || 7,
            bindings: Arc::new(resource_rules::bindings::parse_json(BINDINGS).unwrap()),
            check: Arc::new(|_| Ok(())),
            delivery_error: Arc::new(|_| None),
            has_key: Arc::new(|key| key == "alias/aws/kinesis" || key.ends_with(":key/managed")),
            authorizer,
        });
        let caller = Caller {
            account: ACCOUNT.into(),
            user: "test".into(),
            cluster_user: None,
            source_ip: [127, 0, 0, 1].into(),
            is_secure: false,
        };
        Fixture { service, catalog, intake, caller }
    }

    /// A fixture with an ACTIVE delivery stream `s`.
    pub(crate) async fn with(members: Value) -> Fixture {
        let fixture = Fixture::new();
        fixture.create("s", members).await;
        fixture
    }

    /// Creates a delivery stream and makes it ACTIVE, as the reconciler does.
    pub(crate) async fn create(&self, name: &str, members: Value) {
        let mut body = members;
        body["DeliveryStreamName"] = name.into();
        self.call("CreateDeliveryStream", body).await.unwrap();
        self.edit(name, |stream| stream.phase = DeliveryPhase::Active);
    }

    pub(crate) fn stream(&self, name: &str) -> Arc<DeliveryStream> {
        self.catalog.get(&name.parse().unwrap()).unwrap()
    }

    /// Changes the catalog directly, without the API.
    pub(crate) fn edit(&self, name: &str, edit: impl FnOnce(&mut DeliveryStream)) {
        let mut stream = (*self.stream(name)).clone();
        edit(&mut stream);
        self.catalog.store(stream);
    }

    /// The reply, or the error's name and text.
    pub(crate) async fn call(&self, operation: &str, body: Value) -> Result<Value, String> {
        let (body, caller) = (body.to_string(), &self.caller);
        let body = &body.into();
        let request = Request {
            operation,
            encoding: Encoding::Json,
            caller,
            body,
            invocation: None,
            memory: None,
        };
        match aws_service::call(&self.service, request).await {
            Ok(Reply::Body(reply)) => Ok(serde_json::from_slice(&reply).unwrap()),
            Ok(Reply::Events(_) | Reply::Media(_)) => panic!("{operation} returns no events"),
            Err(error) => Err(error.to_string()),
        }
    }

    pub(crate) async fn describe(&self, name: &str) -> Value {
        let described = self.call("DescribeDeliveryStream", json!({"DeliveryStreamName": name}));
        described.await.unwrap()["DeliveryStreamDescription"].take()
    }

    /// The call must fail with an error that starts with `want`: its name and the start of its text.
    pub(crate) async fn check_refused(&self, operation: &str, body: Value, want: &str) {
        let got = self.call(operation, body.clone()).await;
        let got = got.expect_err(&format!("{operation} {body} went through"));
        assert!(got.starts_with(want), "{operation} {body}:\n want {want}\n  got {got}");
    }
}

/// The configuration of a bucket, for destinations and backups.
pub(crate) fn bucket() -> Value {
    json!({"RoleARN": ROLE, "BucketARN": "arn:aws:s3:::lake"})
}

pub(crate) fn to_bucket() -> Value {
    json!({"ExtendedS3DestinationConfiguration": bucket()})
}

/// `value` with the members of `more`.
pub(crate) fn with(mut value: Value, more: Value) -> Value {
    for (name, inner) in more.as_object().unwrap() {
        value[name] = inner.clone();
    }
    value
}
