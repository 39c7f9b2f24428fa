//! The API server with its one Stream, and the copies of the catalog, which lag behind.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use catalog::{Account, Catalog, Change, DataKey, Entries};
use encryption::MasterKeys;
use membership::Placement;
use model::{ShardId, ShardState, StreamName, StreamUid, UnixMillis};
use resource_catalog::{CatalogResource, Header};
use resource_rules::{Topology, names};
use resources::tiered_storage::TieredStorage;
use resources::{Stream, StreamSpec};
use shard::ShardKey;
use shard_manager::Placements;
use tokio::sync::{Notify, watch};
use wire::ShardRef;

use crate::network::{HOSTS, Host, pod_name, pod_number};
use crate::run::{millis, pick, trace, up_to};

const UID: StreamUid = StreamUid(1);
const WATCH_DELAY_MAX: Duration = millis(50);

pub(crate) fn shard_key(shard: ShardId) -> ShardKey {
    ShardKey { stream: UID, shard }
}

pub(crate) fn shard_ref(shard: ShardId) -> ShardRef {
    ShardRef { stream: UID.0, shard }
}

/// One version of the catalog.
pub(crate) struct Snapshot {
    pub(crate) stream: Arc<catalog::Stream>,
    pub(crate) pods: BTreeMap<ShardId, Vec<Host>>,
}

/// Settings that bypass the resource: gateways create the data keys, and the operator refuses such small limits.
#[derive(Default)]
struct Overrides {
    data_keys: Vec<DataKey>,
    retention_bytes: Option<u64>,
    tiered_storage: Option<Arc<TieredStorage>>,
}

pub(crate) struct ApiServer {
    pub(crate) resource: RefCell<Stream>,
    pub(crate) master_keys: Arc<MasterKeys>,
    overrides: RefCell<Overrides>,
    /// The pods that a scenario has chosen for the replicas of each shard. While it is empty, the operator chooses.
    pub(crate) wanted: RefCell<Vec<Host>>,
    /// All versions so far.
    pub(crate) snapshots: RefCell<Vec<Arc<Snapshot>>>,
    /// By host.
    pub(crate) copies: Vec<Arc<CatalogCopy>>,
    pub(crate) edited: Notify,
}

impl ApiServer {
    pub(crate) fn new(spec: StreamSpec, wanted: Vec<Host>) -> ApiServer {
        let mut resource = Stream::new("events", spec);
        resource.metadata.namespace = Some("shop".into());
        resource.metadata.uid = Some("uid-1".into());
        let first = Arc::new(snapshot(&resource, &Overrides::default(), 0));
        let copy = |host| CatalogCopy {
            host,
            current: watch::Sender::new(Arc::clone(&first)),
            changes: watch::Sender::new(0),
            is_frozen: AtomicBool::new(false),
        };
        ApiServer {
            resource: RefCell::new(resource),
            master_keys: Arc::new(MasterKeys::parse(&MasterKeys::new_file()).expect("it is new")),
            overrides: RefCell::default(),
            wanted: RefCell::new(wanted),
            copies: (0..HOSTS).map(copy).map(Arc::new).collect(),
            snapshots: RefCell::new(vec![first]),
            edited: Notify::new(),
        }
    }

    pub(crate) fn latest(&self) -> Arc<Snapshot> {
        Arc::clone(self.snapshots.borrow().last().expect("there is a first one"))
    }

    pub(crate) fn edit(&self, edit: impl FnOnce(&mut StreamSpec)) {
        edit(&mut self.resource.borrow_mut().spec);
        self.publish();
        self.edited.notify_one();
    }

    pub(crate) fn reshard(&self, shards: u32) {
        trace(("reshard", shards));
        self.edit(|spec| spec.shard_count = Some(shards));
    }

    /// Sets or removes the annotation that forces the recovery of the first shard.
    pub(crate) fn set_recovery(&self, is_forced: bool) {
        trace(("forced recovery", is_forced));
        let mut resource = self.resource.borrow_mut();
        let annotations = resource.metadata.annotations.get_or_insert_default();
        annotations.remove(names::RECOVER_SHARDS);
        annotations.extend(is_forced.then(|| (names::RECOVER_SHARDS.to_owned(), "0".to_owned())));
        drop(resource);
        self.edit(|_| {});
    }

    /// Asks for a replica of each shard on exactly these pods.
    pub(crate) fn replicate_on(&self, pods: &[Host]) {
        trace(("replicate on", pods));
        self.wanted.replace(pods.to_vec());
        self.edit(|_| {});
    }

    pub(crate) fn placement(&self, shard: ShardId) -> Option<Arc<Placement>> {
        self.latest().stream.placements.get(&shard).cloned()
    }

    pub(crate) fn retain_bytes(&self, bytes: u64) {
        trace(("retain", bytes));
        self.overrides.borrow_mut().retention_bytes = Some(bytes);
        self.publish();
    }

    pub(crate) fn tier(&self, storage: TieredStorage) {
        trace("tiered storage");
        self.overrides.borrow_mut().tiered_storage = Some(Arc::new(storage));
        self.publish();
    }

    /// Encrypts new records with a new data key.
    pub(crate) fn change_key(&self) {
        trace("change the key");
        let (key_id, context) =
            ("alias/aws/kinesis".to_owned(), self.latest().stream.key_context());
        let wrapped = self.master_keys.wrap(&key_id, &context, &encryption::DataKey::generate());
        let wrapped = wrapped.expect("a new key file has this key");
        let number = self.overrides.borrow().data_keys.len() as u32 + 1;
        self.overrides.borrow_mut().data_keys.push(DataKey { number, key_id, wrapped });
        self.publish();
    }

    /// Sends the resource to all copies.
    pub(crate) fn publish(&self) {
        let version = self.snapshots.borrow().len() as u64;
        self.update_placements();
        let latest = Arc::new(snapshot(&self.resource.borrow(), &self.overrides.borrow(), version));
        self.snapshots.borrow_mut().push(Arc::clone(&latest));
        for copy in &self.copies {
            let (copy, latest, delay) =
                (Arc::clone(copy), Arc::clone(&latest), up_to(WATCH_DELAY_MAX));
            tokio::spawn(async move {
                tokio::time::sleep(delay).await;
                if !copy.is_frozen.load(Ordering::Relaxed) && copy.get().stream.version < version {
                    copy.set(latest);
                }
            });
        }
    }

    /// Changes the status, if a scenario has chosen pods.
    pub(crate) fn edit_topology(&self, edit: impl FnOnce(&mut Topology)) {
        let mut resource = self.resource.borrow_mut();
        if !self.wanted.borrow().is_empty()
            && let Some(mut topology) = topology(&resource)
        {
            edit(&mut topology);
            topology.write_to(resource.status.get_or_insert_default());
        }
    }

    /// Gives all placements the chosen pods. A shard gets one in the version that creates it.
    fn update_placements(&self) {
        let wanted: Vec<_> = self.wanted.borrow().iter().copied().map(pod_name).collect();
        let known = self.latest();
        self.edit_topology(|Topology { shards, pods, placements }| {
            for shard in shards.in_state(ShardState::Pending) {
                if !known.pods.contains_key(&shard) {
                    placements.insert(shard, Placement::default());
                }
            }
            for (shard, placement) in placements {
                placement.want(wanted.clone());
                // Several pods may be asked for the first log.
                if placement.log.is_none() {
                    pods.insert(*shard, pick(&wanted));
                }
            }
        });
    }

    /// Keeps a host's copy at this version.
    pub(crate) fn freeze(&self, host: Host, snapshot: Arc<Snapshot>) {
        trace(("freeze the catalog", host, snapshot.stream.version));
        self.copies[host].is_frozen.store(true, Ordering::Relaxed);
        self.copies[host].set(snapshot);
    }

    pub(crate) fn thaw(&self, host: Host) {
        if self.copies[host].is_frozen.swap(false, Ordering::Relaxed) {
            trace(("thaw the catalog", host));
            self.copies[host].set(self.latest());
        }
    }
}

fn topology(resource: &Stream) -> Option<Topology> {
    Topology::of(resource.status.as_ref()?).ok()?
}

fn snapshot(resource: &Stream, overrides: &Overrides, version: u64) -> Snapshot {
    let name = resource.stream_name().parse().expect("the name is valid");
    let stream = resource.to_entry(Header { name, uid: UID, version, created: UnixMillis(0) });
    let mut stream = stream.expect("the operator writes a valid status");
    stream.settings.encryption = overrides.data_keys.last().map(|key| key.number);
    stream.settings.retention_bytes_per_shard = overrides.retention_bytes;
    stream.settings.tiered_storage = overrides.tiered_storage.clone();
    stream.data_keys = overrides.data_keys.clone();
    let pods = topology(resource).map(|topology| {
        let hosts = |shard| topology.pods_of(shard).map(|pod| pod_number(pod)).collect();
        topology.pods.keys().map(|shard| (*shard, hosts(*shard))).collect()
    });
    Snapshot { stream: Arc::new(stream), pods: pods.unwrap_or_default() }
}

/// The catalog as one host sees it.
pub(crate) struct CatalogCopy {
    host: Host,
    current: watch::Sender<Arc<Snapshot>>,
    changes: watch::Sender<u64>,
    is_frozen: AtomicBool,
}

impl CatalogCopy {
    pub(crate) fn get(&self) -> Arc<Snapshot> {
        Arc::clone(&self.current.borrow())
    }

    fn set(&self, snapshot: Arc<Snapshot>) {
        self.changes.send_replace(snapshot.stream.version);
        self.current.send_replace(snapshot);
    }
}

impl Placements for CatalogCopy {
    fn placed_here(&self) -> Vec<(Arc<catalog::Stream>, Vec<ShardId>)> {
        let snapshot = self.get();
        let here = snapshot.pods.iter().filter(|(_, pods)| pods.contains(&self.host));
        vec![(Arc::clone(&snapshot.stream), here.map(|(shard, _)| *shard).collect())]
    }

    fn changes(&self) -> watch::Receiver<u64> {
        self.changes.subscribe()
    }
}

/// Gateways only read the catalog here.
impl Entries<catalog::Stream> for CatalogCopy {
    fn get(&self, _: &StreamName) -> Option<Arc<catalog::Stream>> {
        Some(Arc::clone(&self.get().stream))
    }

    fn list(&self, _: Option<&str>, _: usize) -> Vec<Arc<catalog::Stream>> {
        unreachable!("no client lists streams")
    }

    fn changes(&self) -> watch::Receiver<u64> {
        self.changes.subscribe()
    }

    fn create(&self, _: catalog::Stream) -> Change<'_, Arc<catalog::Stream>> {
        unreachable!("no client creates a stream")
    }

    fn replace(&self, _: catalog::Stream) -> Change<'_, Arc<catalog::Stream>> {
        unreachable!("no client changes the stream")
    }

    fn remove(&self, _: StreamName, _: u64) -> Change<'_, ()> {
        unreachable!("no client deletes the stream")
    }
}

impl Catalog for CatalogCopy {
    fn account(&self) -> Account {
        Account::default()
    }

    fn replace_account(&self, _: Account) -> Change<'_, Account> {
        unreachable!("no client changes the account")
    }
}
