//! The bucket of tiered storage, with latency, errors and uploads that arrive late.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use bytes::Bytes;
use model::Clock;
use prometheus_client::registry::Registry;
use shard_manager::Tiers;
use tier::{BucketRequest, Limits, ListedObject, Metrics, Tiering};
use tokio::sync::watch;
use tokio::time::sleep;

use crate::network::Host;
use crate::run::{self, ensure, millis, per_mille, trace, up_to};

#[derive(Clone, Copy, Debug, Default, Hash)]
pub(crate) struct BucketFaults {
    pub(crate) latency_max: Duration,
    /// Half of the errors come after the request has had its effect.
    pub(crate) errors_per_mille: u32,
    pub(crate) refuses_uploads: bool,
    /// The uploads of this pod hang until the field changes.
    pub(crate) held_pod: Option<Host>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Operation {
    Put,
    Get,
    List,
    Delete,
}

/// A request that has just arrived, or has just had its effect.
#[derive(Clone, Copy, Debug, Hash)]
pub(crate) struct Step {
    pub(crate) host: Host,
    pub(crate) operation: Operation,
}

/// Clones share their state.
#[derive(Clone, Default)]
pub(crate) struct Bucket(Arc<BucketState>);

#[derive(Default)]
struct BucketState {
    objects: Mutex<BTreeMap<String, Bytes>>,
    faults: watch::Sender<BucketFaults>,
    steps: watch::Sender<Option<Step>>,
}

impl Bucket {
    fn objects(&self) -> MutexGuard<'_, BTreeMap<String, Bytes>> {
        self.0.objects.lock().expect("a panic ends the run")
    }

    /// True while the bucket has more than roots.
    pub(crate) fn has_records(&self) -> bool {
        self.objects().keys().any(|key| !key.ends_with(".root"))
    }

    pub(crate) fn set_faults(&self, faults: BucketFaults) {
        trace(faults);
        self.0.faults.send_replace(faults);
    }

    pub(crate) fn heal(&self) {
        self.0.faults.send_replace(BucketFaults::default());
    }

    /// Waits for the next step of one of these operations.
    pub(crate) async fn next_step(&self, operations: &[Operation]) -> Step {
        let mut steps = self.0.steps.subscribe();
        loop {
            let _ = steps.changed().await;
            let step = *steps.borrow_and_update();
            if let Some(step) = step.filter(|it| operations.contains(&it.operation)) {
                return step;
            }
        }
    }

    /// The tiered storage of a new process. Its limits are so small that a short run has several chunks and merged pages.
    pub(crate) fn tiers(
        &self,
        host: Host,
        clock: Arc<dyn Clock>,
        registry: &mut Registry,
    ) -> Tiers {
        let limits = Limits {
            backlog_bytes: 30 << 10,
            object_bytes: 8 << 10,
            upload_bytes: 16 << 10,
            cache_bytes: [0, 100 << 10, 1 << 20][run::options().seed as usize % 3],
            chunk_bytes: 1 << 10,
            page_objects_min: 2,
            merged_pages: 2,
            page_objects_max: 16,
        };
        let client = Client { bucket: self.clone(), host };
        let open = Box::new(move |_: &_| Box::new(client.clone()) as Box<dyn tier::Bucket>);
        Tiers::new(Tiering::new(limits, Metrics::register(registry)), None, open, clock)
    }
}

#[derive(Clone)]
struct Client {
    bucket: Bucket,
    host: Host,
}

impl Client {
    /// A request that has been sent has its effect even if its process ends.
    fn request<T: Send + 'static>(
        &self,
        operation: Operation,
        effect: impl FnOnce(&mut BTreeMap<String, Bytes>) -> T + Send + 'static,
    ) -> BucketRequest<'static, T> {
        let (Client { bucket, host }, state) = (self.clone(), Arc::clone(&self.bucket.0));
        let request = tokio::spawn(async move {
            let (step, faults) = (Step { host, operation }, *state.faults.borrow());
            let travel = async || {
                trace(step);
                state.steps.send_replace(Some(step));
                sleep(millis(1) + up_to(faults.latency_max + millis(20))).await;
                (!per_mille(faults.errors_per_mille)).then_some(()).ok_or("internal error")
            };
            travel().await?;
            if operation == Operation::Put {
                (!faults.refuses_uploads).then_some(()).ok_or("access denied")?;
                let _ = state.faults.subscribe().wait_for(|it| it.held_pod != Some(host)).await;
            }
            let result = effect(&mut bucket.objects());
            travel().await.map(|()| result)
        });
        Box::pin(async { Ok(request.await.expect("nobody cancels it")?) })
    }
}

fn names_in<'a>(
    objects: &'a BTreeMap<String, Bytes>,
    folder: &'a str,
) -> impl Iterator<Item = &'a str> {
    objects.keys().filter_map(move |key| key.strip_prefix(folder))
}

impl tier::Bucket for Client {
    fn url(&self, key: &str) -> String {
        key.to_owned()
    }

    fn put<'a>(&'a self, key: &'a str, bytes: Bytes) -> BucketRequest<'a, ()> {
        let key = key.to_owned();
        self.request(Operation::Put, move |objects| {
            let before = objects.insert(key.clone(), bytes.clone());
            ensure!(before.is_none_or(|it| it == bytes), "the object {key} is overwritten");
        })
    }

    fn get<'a>(&'a self, key: &'a str, range: Range<u64>) -> BucketRequest<'a, Option<Bytes>> {
        let (key, range) = (key.to_owned(), range.start as usize..range.end as usize);
        self.request(Operation::Get, move |objects| Some(objects.get(&key)?.slice(range)))
    }

    fn list<'a>(
        &'a self,
        folder: &'a str,
        after: &'a str,
        count_max: usize,
    ) -> BucketRequest<'a, Vec<ListedObject>> {
        let (folder, after) = (folder.to_owned(), after.to_owned());
        self.request(Operation::List, move |objects| {
            let listed = |name: &str| {
                let bytes = objects[&format!("{folder}{name}")].len() as u64;
                ListedObject { name: name.to_owned(), bytes }
            };
            names_in(objects, &folder)
                .filter(|name| *after < **name)
                .take(count_max)
                .map(listed)
                .collect()
        })
    }

    fn folders<'a>(&'a self, folder: &'a str) -> BucketRequest<'a, Vec<String>> {
        let folder = folder.to_owned();
        self.request(Operation::List, move |objects| {
            let folders = names_in(objects, &folder).filter_map(|name| name.split_once('/'));
            let mut folders: Vec<_> = folders.map(|(name, _)| name.to_owned()).collect();
            folders.dedup();
            folders
        })
    }

    fn delete<'a>(&'a self, keys: &'a [String]) -> BucketRequest<'a, ()> {
        let keys = keys.to_vec();
        self.request(Operation::Delete, move |objects| objects.retain(|key, _| !keys.contains(key)))
    }
}
