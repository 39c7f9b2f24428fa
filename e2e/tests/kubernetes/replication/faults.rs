//! The faults of one replica.

use std::thread::sleep;
use std::time::Duration;

use anyhow::Context;
use e2e::cluster::{Direction, PodFault, wait};
use e2e::raw_http::exchange;

use crate::{Fixture, READY_MAX, installed};

/// Longer than an election, and than the time after which a disk counts as hung.
const DURATION_MIN: Duration = Duration::from_secs(3);
const FULL_DISKS: &str = r#"leat_shard_unwritable{cause="DiskFull"}"#;

#[derive(Clone, Copy, Debug)]
pub(super) enum Fault {
    Kill,
    Freeze,
    Cut,
    CutOneWay,
    FullDisk,
    HungDisk,
    Wipe,
}

impl Fault {
    pub(super) const ALL: [Fault; 7] = [
        Fault::Kill,
        Fault::Freeze,
        Fault::Cut,
        Fault::CutOneWay,
        Fault::FullDisk,
        Fault::HungDisk,
        Fault::Wipe,
    ];

    /// Injects the fault into pods of different sets, calls `meanwhile`, and waits until the pods are ready again. `variant`
    /// chooses among the links.
    pub(super) fn inject(
        self,
        fixture: &Fixture,
        pods: &[String],
        variant: u32,
        meanwhile: impl FnOnce(),
    ) {
        let faults: Vec<_> =
            pods.iter().map(|pod| self.begin(fixture, pod, variant).unwrap()).collect();
        if let Fault::FullDisk = self {
            // The pod notices that with its next write.
            let has_noticed = || Ok((0 < fixture.metric(&pods[0], FULL_DISKS)?).then_some(()));
            wait("a full disk", READY_MAX, has_noticed).unwrap();
        }
        sleep(DURATION_MIN);
        meanwhile();
        drop(faults);
        for pod in pods {
            match self {
                // The kubelet would wait longer before each restart.
                Fault::Kill => fixture.delete_pod(pod),
                Fault::Freeze => {
                    installed().cluster.set_frozen(fixture.namespace.name(), pod, false).unwrap()
                }
                _ => {}
            }
        }
        pods.iter().for_each(|pod| fixture.wait_for_pod(pod));
    }

    fn begin(self, fixture: &Fixture, pod: &str, variant: u32) -> anyhow::Result<Option<PodFault>> {
        let (cluster, namespace) = (&installed().cluster, &fixture.namespace);
        let cut = |directions: &[Direction], is_single: bool| {
            let (set, _) = pod.rsplit_once('-').context("a pod has an ordinal")?;
            let others =
                pods_of(set).filter(|other| other != pod).take(if is_single { 1 } else { 2 });
            let others: Vec<_> = others.map(|other| fixture.address(&other)).collect();
            namespace.cut_links(pod, &others, directions)
        };
        let directions = [Direction::Incoming, Direction::Outgoing];
        match self {
            Fault::Kill => cluster.kill_pod(namespace.name(), pod)?,
            Fault::Freeze => cluster.set_frozen(namespace.name(), pod, true)?,
            Fault::Cut => return cut(&directions, variant % 2 == 1).map(Some),
            Fault::CutOneWay => {
                return cut(&[directions[variant as usize % 2]], 2 <= variant % 4).map(Some);
            }
            Fault::FullDisk => return namespace.fill_disk(pod, 0).map(Some),
            Fault::HungDisk => return namespace.hang_disk(pod).map(Some),
            Fault::Wipe => {
                // The pod gets no time to pass its leaderships on.
                cluster.set_frozen(namespace.name(), pod, true)?;
                fixture.kubectl(&["delete", "pvc", &format!("data-{pod}"), "--wait=false"]);
                fixture.kubectl(&["delete", "pod", pod, "--grace-period=1"]);
            }
        }
        Ok(None)
    }
}

pub(super) fn pods_of(set: &str) -> impl Iterator<Item = String> {
    (0..3).map(move |ordinal| format!("{set}-{ordinal}"))
}

impl Fixture {
    /// A pod that leads a shard with writers, and a pod that leads none.
    pub(super) fn leader_and_follower(&self, set: &str) -> (String, String) {
        // Only leaders count records.
        let committed = || -> anyhow::Result<Vec<u64>> {
            pods_of(set)
                .map(|pod| self.metric(&pod, "leat_shard_committed_records_total"))
                .collect()
        };
        wait("a leader", READY_MAX, || {
            let before = committed()?;
            sleep(Duration::from_millis(500));
            let added = committed()?
                .into_iter()
                .zip(before)
                .map(|(after, before)| after.saturating_sub(before));
            let mut pods: Vec<_> = added.zip(pods_of(set)).collect();
            pods.sort();
            Ok((pods[0].0 == 0 && pods[2].0 != 0).then(|| (pods[2].1.clone(), pods[0].1.clone())))
        })
        .unwrap()
    }

    /// A pod that leads a shard, also an idle one.
    pub(super) fn leader(&self, set: &str) -> String {
        let leads =
            |pod: &String| self.metric(pod, "leat_replica_leaders").is_ok_and(|count| count != 0);
        wait("a leader", READY_MAX, || Ok(pods_of(set).find(leads))).unwrap()
    }

    /// The sum over all labels.
    pub(super) fn metric(&self, pod: &str, name: &str) -> anyhow::Result<u64> {
        let request = b"GET /metrics HTTP/1.1\r\nhost: pod\r\nconnection: close\r\n\r\n";
        let (_, metrics) = exchange(&format!("{}:8080", self.address(pod)), request, b"")?;
        let samples = metrics.lines().filter(|line| line.starts_with(name));
        Ok(samples.filter_map(|line| line.rsplit_once(' ')?.1.parse::<u64>().ok()).sum())
    }
}
