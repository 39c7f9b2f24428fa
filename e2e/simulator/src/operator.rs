//! The operator: carries out what `operator_core::decide` decides.
//!
//! The real operator does not know replicas yet. This one also keeps the placements up to date, with the rules of the
//! crate `membership`.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::join_all;
use membership::Placement;
use model::ShardId;
use operator_core::manifests::Settings;
use operator_core::{Finalizer, Observed, PodCheck, PodReply, ShardAction, ShardRequest, decide};
use peer::Peer;
use resource_rules::names;
use shard::Shards;
use tokio::time::{Instant, sleep, timeout};
use wire::{Call, Refusal, Reply};

use crate::api_server::{ApiServer, Snapshot, shard_key, shard_ref};
use crate::gateway;
use crate::network::{Host, Network, OPERATOR, pod_name, pod_number};
use crate::pod::Pod;
use crate::run::{self, millis, seconds, trace};

const REPLY_MAX: Duration = seconds(2);
const RETRY_PAUSE: Duration = millis(500);
const PLACEMENT_PAUSE: Duration = millis(100);
/// A step needs all replies of one round. Without a limit, a large stream would never get them.
const FORGOTTEN_MAX: usize = 32;

pub(crate) struct Operator {
    api_server: Rc<ApiServer>,
    pods: Rc<[Pod]>,
    peers: Vec<Peer>,
    shards: Shards,
    /// The replicated shards that can take records.
    ready: RefCell<BTreeSet<ShardId>>,
}

type Answers = Vec<(Host, Reply)>;

impl Operator {
    pub(crate) fn new(api_server: Rc<ApiServer>, network: Network, pods: Rc<[Pod]>) -> Operator {
        let shards = gateway::route(OPERATOR, network.clone(), api_server.copies[OPERATOR].clone());
        let peers = pods.iter().map(|pod| network.peer(OPERATOR, pod.host)).collect();
        Operator { api_server, pods, peers, shards, ready: RefCell::default() }
    }

    pub(crate) async fn run(self: Rc<Self>) {
        let settings = Settings { image: "leat".into(), ..Settings::default() };
        let mut observed = Observed {
            is_rolled_out: true,
            check: Some(PodCheck::default()),
            ..Observed::default()
        };
        loop {
            let mut resource = self.api_server.resource.borrow().clone();
            // A group does not need the pod that the status names.
            let is_replicated = !self.api_server.wanted.borrow().is_empty();
            let ready = self.pods.iter().filter(|pod| is_replicated || pod.node().is_some());
            let set = names::stateful_set(&resource);
            observed.pods_ready = ready.map(|pod| names::pod(&set, pod.host as u32)).collect();
            let decision = decide(&resource, &settings, &observed, run::true_time());
            observed.children.extend(decision.changes.into_iter().map(|it| (it.kind, it.object)));
            if decision.finalizer == Finalizer::Add {
                resource.metadata.finalizers = Some(vec![names::FINALIZER.into()]);
            }
            let before = resource.status.replace(decision.status);
            let is_changed = before != resource.status;
            self.api_server.resource.replace(resource);
            if is_changed {
                self.api_server.publish();
            }
            let replies = join_all(decision.requests.iter().map(|it| self.send(it))).await;
            let has_failed = replies.iter().any(|(_, reply)| matches!(reply, PodReply::Failed(_)));
            let is_waiting = replies.is_empty() && !is_changed;
            // An operator that restarts forgets replies.
            let is_kept = |at: &usize| FORGOTTEN_MAX <= *at || !run::per_mille(20);
            let kept = replies.into_iter().enumerate().filter(|(at, _)| is_kept(at));
            observed.replies = kept.map(|(_, reply)| reply).collect();
            if has_failed || is_waiting && self.api_server.latest().stream.shards.is_changing() {
                sleep(RETRY_PAUSE).await;
            } else if is_waiting {
                self.api_server.edited.notified().await;
            }
        }
    }

    async fn send(
        &self,
        ShardRequest { pod, shard, action }: &ShardRequest,
    ) -> (ShardId, PodReply) {
        let reply = async {
            match action {
                ShardAction::Open if self.api_server.placement(*shard).is_some() => {
                    let ready = run::poll(|| self.ready.borrow().contains(shard).then_some(()));
                    timeout(REPLY_MAX, ready).await.ok().map(|()| PodReply::Opened)
                }
                ShardAction::Open => {
                    self.open(pod_number(pod), *shard).await.then_some(PodReply::Opened)
                }
                ShardAction::Close => {
                    let closed = self.shards.get(shard_key(*shard))?.close(run::true_time()).await;
                    closed.ok().map(|(end, at)| PodReply::Closed { end, at })
                }
                ShardAction::Remove => unreachable!("no scenario deletes the stream"),
            }
        };
        let reply = reply.await.unwrap_or_else(|| PodReply::Failed("no reply".into()));
        trace(("operator", shard.0, format!("{action:?}: {reply:?}")));
        (*shard, reply)
    }

    /// Asks a pod to create the first log of a shard.
    pub(crate) async fn open(&self, pod: Host, shard: ShardId) -> bool {
        self.call(pod, Call::Open(shard_ref(shard))).await == Some(Reply::Done)
    }

    pub(crate) async fn follow_placements(self: Rc<Self>) {
        loop {
            let latest = self.api_server.latest();
            let is_unfinished = |shard: &&ShardId| match latest.stream.placements.get(shard) {
                Some(placement) => !placement.is_complete || !placement.leaving.is_empty(),
                None => !self.api_server.wanted.borrow().is_empty(),
            };
            let shards: Vec<_> = latest.pods.keys().filter(is_unfinished).collect();
            if shards.is_empty() {
                self.api_server.published.notified().await;
                continue;
            }
            let asked = shards.iter().map(|shard| self.ask_pods(**shard, &latest));
            let mut is_changed = false;
            for (shard, answers) in shards.iter().zip(join_all(asked).await) {
                is_changed |= self.update_placement(**shard, &latest, &answers);
            }
            if is_changed {
                self.api_server.publish();
            }
            sleep(PLACEMENT_PAUSE).await;
        }
    }

    async fn ask_pods(&self, shard: ShardId, catalog: &Snapshot) -> Answers {
        let mut pods = catalog.pods[&shard].clone();
        if catalog.stream.placements.get(&shard).is_some_and(|it| it.log.is_none()) {
            pods = vec![run::pick(&pods)];
            self.open(pods[0], shard).await;
        }
        let ask =
            async |pod| Some((pod, self.call(pod, Call::GetLogInfo(shard_ref(shard))).await?));
        join_all(pods.into_iter().map(ask)).await.into_iter().flatten().collect()
    }

    async fn call(&self, pod: Host, call: Call) -> Option<Reply> {
        self.peers[pod].call_until(call, Instant::now() + REPLY_MAX).await.ok()
    }

    /// `asked` is the catalog at the time of the questions. Returns true if the placement has changed.
    fn update_placement(&self, shard: ShardId, asked: &Snapshot, answers: &Answers) -> bool {
        let logs = answers.iter().filter_map(|(pod, reply)| match reply {
            Reply::Log(log) => Some((*pod, log)),
            _ => None,
        });
        let first = logs.clone().next();
        let single = || first.map(|(pod, log)| Placement::of_single(log.id, pod_name(pod)));
        let Some(mut placement) = self.api_server.placement(shard).or_else(single) else {
            return false;
        };
        placement.log = placement.log.or(first.map(|(_, log)| log.id));
        for (_, log) in logs {
            if let Some(members) = log.members.as_ref().filter(|_| placement.log == Some(log.id)) {
                members.confirm(&mut placement);
                if members.has_wanted_majority() {
                    self.ready.borrow_mut().insert(shard);
                }
            }
        }
        let before = asked.stream.placements.get(&shard);
        if before.is_some_and(|it| it.is_complete && it.generation == placement.generation) {
            let has_no_log = |pod: &String| {
                answers.contains(&(pod_number(pod), Reply::Refused(Refusal::NotHere)))
            };
            placement.leaving.retain(|pod| !has_no_log(pod));
        }
        self.api_server.set_placement(shard, placement)
    }
}
