//! The operator: carries out what `operator_core::decide` decides.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::join_all;
use model::{ShardId, ShardState};
use operator_core::manifests::Settings;
use operator_core::{
    Decision, Finalizer, Observed, PodAnswer, PodCheck, PodReply, ShardAction, ShardFailure,
    ShardRequest, decide,
};
use peer::Peer;
use resource_rules::identity::annotation;
use resource_rules::names;
use storage::sim::Sim;
use tokio::time::{Instant, sleep, timeout};
use wire::{Call, Reply};

use crate::api_server::{ApiServer, shard_ref};
use crate::network::{Host, Network, OPERATOR, pod_name, pod_number};
use crate::pod::Pod;
use crate::run::{self, millis, seconds, trace};

/// The most pods that a scenario has.
const PODS_MAX: u32 = 5;
const REPLY_MAX: Duration = seconds(2);
const RETRY_PAUSE: Duration = millis(500);
/// The pause after replies without news.
const POLL_PAUSE: Duration = millis(100);
/// A step needs all replies of one round. Without a limit, a large stream would never get them.
const FORGOTTEN_MAX: usize = 32;

pub(crate) struct Operator {
    api_server: Rc<ApiServer>,
    pods: Rc<[Pod]>,
    peers: Vec<Peer>,
}

impl Operator {
    pub(crate) fn new(api_server: Rc<ApiServer>, network: &Network, pods: Rc<[Pod]>) -> Operator {
        let peers = pods.iter().map(|pod| network.peer(OPERATOR, pod.host)).collect();
        Operator { api_server, pods, peers }
    }

    pub(crate) async fn run(self: Rc<Self>) {
        let mut observed = Observed::default();
        loop {
            let before = self.api_server.resource.borrow().status.clone();
            let Decision { mut requests, next, .. } = self.reconcile(&mut observed);
            self.add_inspections(&mut requests, &observed.replies);
            let is_changed = before != self.api_server.resource.borrow().status;
            if is_changed {
                self.api_server.publish();
            }
            let replies = join_all(requests.iter().map(|it| self.send(it))).await;
            let has_failed = replies.iter().any(|(_, reply)| matches!(reply, PodReply::Failed(_)));
            // An operator that restarts forgets replies.
            let is_kept = |at: &usize| FORGOTTEN_MAX <= *at || !run::per_mille(20);
            let kept = replies.into_iter().enumerate().filter(|(at, _)| is_kept(at));
            let earlier =
                std::mem::replace(&mut observed.replies, kept.map(|(_, it)| it).collect());
            if has_failed {
                sleep(RETRY_PAUSE).await;
            } else if requests.is_empty() && !is_changed {
                let _ = timeout(next.unwrap_or_default(), self.api_server.edited.notified()).await;
            } else if !requests.is_empty() && earlier == observed.replies {
                sleep(POLL_PAUSE).await;
            }
        }
    }

    /// Decides, and changes the resource and the StatefulSet.
    fn reconcile(&self, observed: &mut Observed) -> Decision {
        let mut resource = self.api_server.resource.borrow_mut();
        let size = set_size(observed);
        let ready = self.pods.iter().take(size).filter(|pod| pod.node().is_some());
        observed.pods_ready = ready.map(|pod| pod_name(pod.host)).collect();
        // While a scenario chooses the pods, the operator must neither move replicas nor remove pods.
        let is_chosen = !self.api_server.wanted.borrow().is_empty();
        observed.is_rolled_out = !is_chosen;
        if is_chosen {
            resource.spec.replicas = Some(PODS_MAX);
        }

        // This is the worst case: the check is out of date for as long as a scenario keeps its annotation.
        let failure = annotation(&resource.metadata, names::RECOVER_SHARDS)
            .into_iter()
            .map(|_| ShardFailure::Log(String::new()));
        let failures = failure.map(|failure| (ShardId(0), failure)).collect();
        observed.check = Some(PodCheck { failures, ..PodCheck::default() });

        let settings = Settings { image: "leat".into(), ..Settings::default() };
        let mut decision = decide(&resource, &settings, observed, run::true_time());
        observed.children.extend(decision.changes.drain(..).map(|it| (it.kind, it.object)));
        // Kubernetes deletes the volumes of removed pods.
        for pod in self.pods.iter().take(size).skip(set_size(observed)) {
            pod.replace_disk(Sim::new(run::number()));
            pod.start();
        }
        if decision.finalizer == Finalizer::Add {
            resource.metadata.finalizers = Some(vec![names::FINALIZER.into()]);
        }
        if let Some(identity) = decision.identity.take() {
            resource
                .metadata
                .annotations
                .get_or_insert_default()
                .insert(names::IDENTITY.into(), identity);
        }
        resource.status = Some(std::mem::take(&mut decision.status));
        decision
    }

    /// Gives single logs a placement if a scenario chooses the pods, or asks for their ids first.
    fn add_inspections(
        &self,
        requests: &mut Vec<ShardRequest>,
        replies: &BTreeMap<ShardId, PodReply>,
    ) {
        self.api_server.edit_topology(|topology| {
            let shards = topology.shards.shards().iter();
            for shard in shards.filter(|it| it.state != ShardState::Pending).map(|it| it.id) {
                let pod = &topology.pods[&shard];
                if topology.placements.contains_key(&shard) {
                    continue;
                }
                if let Some(PodReply::Logs(logs)) = replies.get(&shard)
                    && let Some(Some(log)) = logs.get(pod)
                {
                    topology
                        .placements
                        .insert(shard, membership::Placement::of_single(log.id, pod.clone()));
                } else if requests.iter().all(|request| request.shard != shard) {
                    let (pods, action) = (vec![pod.clone()], ShardAction::Inspect);
                    requests.push(ShardRequest { pods, shard, action });
                }
            }
        });
    }

    async fn send(&self, request: &ShardRequest) -> (ShardId, PodReply) {
        let calls = request.calls(shard_ref(request.shard).stream, run::true_time());
        let answers = join_all(request.pods.iter().map(|pod| self.call(pod_number(pod), &calls)));
        let reply = request.reply(&answers.await);
        if !matches!(reply, PodReply::Logs(_)) {
            trace(("operator", request.shard.0, format!("{:?}: {reply:?}", request.action)));
        }
        (request.shard, reply)
    }

    /// Asks a pod to create the first log of a shard.
    pub(crate) async fn open(&self, pod: Host, shard: ShardId) -> bool {
        self.call(pod, &[Call::Open(shard_ref(shard))]).await == Ok(Reply::Done)
    }

    async fn call(&self, pod: Host, calls: &[Call]) -> PodAnswer {
        for call in calls {
            let answer = self.peers[pod].call_until(call.clone(), Instant::now() + REPLY_MAX).await;
            if answer != Ok(Reply::Done) {
                return answer.map_err(|error| error.to_string());
            }
        }
        Ok(Reply::Done)
    }
}

/// The number of pods of the StatefulSet.
fn set_size(observed: &Observed) -> usize {
    let set = observed.children.get("StatefulSet");
    set.and_then(|set| set["spec"]["replicas"].as_u64()).unwrap_or_default() as usize
}
