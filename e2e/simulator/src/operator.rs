//! The operator: carries out what `operator_core::decide` decides.
//!
//! The real operator does not know replicas yet. For a replicated shard, this one opens a shard by founding its group:
//! each pod creates a replica, the member ids are stored, and then each pod gets the list.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::join_all;
use model::ShardId;
use operator_core::manifests::Settings;
use operator_core::{Finalizer, Observed, PodCheck, PodReply, ShardAction, ShardRequest, decide};
use resource_rules::names;
use shard::peers::Host as _;
use shard::{AppendError, Member, Shards};
use shard_log::LogId;
use shard_manager::Node;
use tokio::time::{sleep, timeout};
use wire::{Call, Reply};

use crate::api_server::{ApiServer, shard_key, shard_ref};
use crate::gateway;
use crate::network::{Host, Network, OPERATOR, pod_name, pod_number};
use crate::pod::Pod;
use crate::run::{self, millis, seconds, trace};

const REPLY_MAX: Duration = seconds(2);
const RETRY_PAUSE: Duration = millis(500);

pub(crate) struct Operator {
    api_server: Rc<ApiServer>,
    network: Network,
    pods: Rc<[Pod]>,
    is_replicated: bool,
    shards: Shards,
    /// It belongs to the stream's status, so it outlasts a restart of the operator.
    groups: RefCell<BTreeMap<ShardId, Group>>,
}

#[derive(Clone)]
struct Group {
    log: LogId,
    /// Empty until all pods have joined.
    members: Vec<Member>,
    /// The pods that have accepted or refused the members.
    informed: BTreeSet<Host>,
}

impl Operator {
    pub(crate) fn new(
        api_server: Rc<ApiServer>,
        network: Network,
        pods: Rc<[Pod]>,
        is_replicated: bool,
    ) -> Operator {
        let shards = gateway::route(OPERATOR, network.clone(), api_server.copies[OPERATOR].clone());
        Operator { api_server, network, pods, is_replicated, shards, groups: RefCell::default() }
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
            let ready = self.pods.iter().filter(|pod| self.is_replicated || pod.node().is_some());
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
            // An operator that restarts forgets the replies.
            observed.replies = replies.into_iter().filter(|_| !run::per_mille(20)).collect();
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
                ShardAction::Open if self.is_replicated => self.open_group(*shard).await,
                ShardAction::Open => {
                    let peer = self.network.peer(OPERATOR, pod_number(pod));
                    let reply = peer.call(Call::Open(shard_ref(*shard))).await;
                    (reply == Ok(Reply::Done)).then_some(PodReply::Opened)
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

    async fn open_group(&self, shard: ShardId) -> Option<PodReply> {
        let new =
            || Group { log: LogId(run::number()), members: Vec::new(), informed: BTreeSet::new() };
        let mut group = self.groups.borrow_mut().entry(shard).or_insert_with(new).clone();
        // A pod that has restarted opens a new shard only on request, so it has to join again.
        let joined = join_all(self.pods.iter().map(|pod| self.join(pod.host, shard))).await;
        if group.members.is_empty() {
            let member =
                |(pod, id): (Host, Option<u64>)| Some(Member { id: id?, pod: pod_name(pod) });
            group.members = joined.into_iter().enumerate().map(member).collect::<Option<_>>()?;
            self.groups.borrow_mut().insert(shard, group.clone());
        }
        let founded = join_all(self.pods.iter().map(|pod| self.set_members(pod.host, shard))).await;
        for (pod, founded) in self.pods.iter().zip(&founded) {
            if *founded == Some(Ok(())) || pod.is_damaged.get() {
                group.informed.insert(pod.host);
            }
        }
        let is_majority = self.pods.len() / 2 < founded.iter().flatten().flatten().count();
        let is_open = is_majority && group.informed.len() == self.pods.len();
        self.groups.borrow_mut().insert(shard, group);
        is_open.then_some(PodReply::Opened)
    }

    /// Asks a pod to create its replica, and returns the member id.
    pub(crate) async fn join(&self, pod: Host, shard: ShardId) -> Option<u64> {
        let log = self.groups.borrow()[&shard].log;
        self.call(pod, move |node| async move { node.join(shard_ref(shard), log).await.ok() }).await
    }

    /// Sends the members to a pod.
    pub(crate) async fn set_members(
        &self,
        pod: Host,
        shard: ShardId,
    ) -> Option<Result<(), AppendError>> {
        let members = self.groups.borrow()[&shard].members.clone();
        let found = move |node: Node| async move {
            Some(node.shard(shard_ref(shard))?.set_members(members).await)
        };
        self.call(pod, found).await
    }

    /// Stands in for a call that the protocol does not have yet. The pod completes it even if the operator gives up.
    async fn call<T: 'static, F: Future<Output = Option<T>> + 'static>(
        &self,
        pod: Host,
        call: impl FnOnce(Node) -> F,
    ) -> Option<T> {
        let reply = async {
            self.network.travel(OPERATOR, pod).await;
            let reply = tokio::task::spawn_local(call(self.pods[pod].node()?)).await.ok()?;
            self.network.travel(pod, OPERATOR).await;
            reply
        };
        timeout(REPLY_MAX, reply).await.ok()?
    }
}
