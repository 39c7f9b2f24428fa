//! The controller of Streams: it observes a stream, decides on changes, applies them, reports the
//! status, and then sends requests to the pods.

use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use k8s_openapi::ByteString;
use kube::ResourceExt;
use kube::runtime::controller::{Action, Config, Controller};
use kube::runtime::reflector::ObjectRef;
use model::{Clock, ShardId, SystemClock, UnixMillis};
use operator_core::labels::PodRole;
use operator_core::manifests::secret_name;
use operator_core::{
    Decision, Finalizer, ObjectChange, Observed, PodReply, RestartKind, ShardRequest, decide,
    owners, report_rejection,
};
use resource_rules::deletion::erases;
use resource_rules::names;
use resources::Stream;
use serde_json::json;

use super::shared::{CONFLICT_PAUSE, ControllerParts, Kind, Reconciled, log_watch_error};
use crate::events::{self, Note};
use crate::execute::{self, ExecuteError};
use crate::memory::ReconcileMemory;
use crate::metrics::{Outcome, ReconciledKind};
use crate::namespace_keys;
use crate::observe::{self, Guarded, Triggers, Watches};
use crate::pod_requests::{self, StreamLocation};
use crate::trust::NodeSecrets;
use crate::trust::key_file_in;
use crate::turns::Turns;

const CONCURRENCY: u16 = 32;
/// Changes within this time cause one reconcile.
const DEBOUNCE: Duration = Duration::from_millis(20);
/// The pause after a change of an object. The local copy has the change then.
const APPLIED_PAUSE: Duration = Duration::from_millis(200);
/// The pause before requests to pods are repeated that have failed, or have found no change.
const REQUEST_PAUSE: Duration = Duration::from_millis(500);
/// The minimum interval between checks of a stream without a trigger. Urgent checks are triggered
/// by watches and by replies of pods.
const CHECK_PAUSE_MIN: Duration = Duration::from_secs(10);
/// The interval between checks of an invalid stream, which renew the certificates of its pods.
const INVALID_PAUSE: Duration = Duration::from_secs(60 * 60);

impl Kind for Stream {
    const LABEL: ReconciledKind = ReconciledKind::Stream;
}

struct Context {
    parts: ControllerParts,
    memory: Arc<ReconcileMemory>,
    triggers: Triggers,
    turns: Turns,
    pace: Pace,
}

/// How fast on-demand streams scale.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Pace {
    /// The interval between two checks of the load.
    pub(crate) every: Duration,
    /// Neighbouring shards are merged after this time without load.
    pub(crate) quiet_for: Duration,
}

/// Reconciles until a watch ends.
pub(crate) async fn run(parts: ControllerParts, watches: Watches, pace: Pace) {
    let Watches { memory, touched, pumps, triggers, mut triggered } = watches;
    let streams = parts.caches.streams.clone();
    let context = Context { parts, memory, triggers, turns: Turns::default(), pace };
    let triggered = futures_util::stream::poll_fn(move |task| triggered.poll_recv(task));
    let controller = Controller::for_stream(touched, streams)
        .with_config(Config::default().concurrency(CONCURRENCY).debounce(DEBOUNCE))
        .reconcile_on(triggered)
        .run(reconcile, after_error, Arc::new(context));
    let mut pumps: FuturesUnordered<_> = pumps.into_iter().collect();
    tokio::select! {
        () = controller.for_each(|result| async { log_watch_error(Stream::LABEL, result.err()) }) => {}
        _ = pumps.next() => {}
    }
}

async fn reconcile(guarded: Arc<Guarded>, ctx: Arc<Context>) -> Result<Action, ExecuteError> {
    ctx.parts.caches.filled().await;
    let take_turn =
        |stream| ctx.turns.take(names::stateful_set(stream), ObjectRef::from_obj(&*guarded));
    let turn = match guarded.0.as_ref().map(take_turn) {
        // Another stream of the pool triggers this one later. It does not occupy a slot until then.
        Ok(None) => return Ok(Action::requeue(CHECK_PAUSE_MIN)),
        turn => turn.ok().flatten(),
    };
    let result =
        Box::pin(ctx.parts.reconcile(&guarded, |stream| reconcile_stream(stream, &ctx))).await;
    if let Some(next) = turn.and_then(|turn| turn.end()) {
        // If the queue is full, the regular check of that stream does the work later.
        let _ = ctx.triggers.try_send(next);
    }
    result
}

fn after_error(guarded: Arc<Guarded>, error: &ExecuteError, ctx: Arc<Context>) -> Action {
    if error.is_conflict() {
        return Action::requeue(CONFLICT_PAUSE);
    }
    if error.is_gone() {
        return Action::await_change();
    }
    let Ok(stream) = &guarded.0 else {
        tracing::warn!(name = guarded.name_any(), %error, "cannot report in the status that a Stream cannot be parsed, will retry");
        return Action::requeue(CHECK_PAUSE_MIN);
    };
    let pause = ctx.memory.failed(stream);
    let (namespace, name) = (stream.namespace(), stream.name_any());
    let source = std::error::Error::source(error).map(ToString::to_string);
    tracing::warn!(namespace, name, %error, source, ?pause, "reconciling a Stream failed, will retry");
    if let Some(refusal) = error.refusal() {
        tokio::spawn(async move {
            events::publish(&ctx.parts.recorder, &*guarded, vec![Note::invalid(refusal)]).await;
        });
    }
    Action::requeue(pause)
}

async fn reconcile_stream(cached: &Stream, ctx: &Arc<Context>) -> Reconciled {
    let now = SystemClock.now();
    let stream = ctx.memory.newest(cached);
    if stream.status.as_ref().is_none_or(|it| it.shards.is_empty())
        && let Some(ended) = ctx.parts.take_deleted(&stream).await?
    {
        return Ok(ended);
    }
    let mut observed = ctx.parts.caches.observe(&stream, &ctx.memory);
    let (namespace, set) = (stream.namespace().unwrap_or_default(), names::stateful_set(&stream));
    if stream.metadata.deletion_timestamp.is_none() {
        let unlabelled = ctx.parts.caches.unlabelled(&ctx.parts.client, &namespace, &set).await;
        observed.unlabelled = unlabelled.map_err(ExecuteError::List)?;
    }
    let decision = decide(&stream, &ctx.parts.settings, &observed, now);
    let live = observed.children.get("StatefulSet");
    let removes_pods = decision.changes.iter().any(|change| execute::is_scale_down(change, live));
    let is_last = decision.finalizer == Finalizer::Remove && live.is_none();
    let replaces_volume = decision
        .restart
        .as_ref()
        .is_some_and(|it| matches!(it.kind, RestartKind::ReplaceVolume { .. }));
    if !removes_pods
        && !replaces_volume
        && decision.removal.is_none()
        && !is_last
        && !decision.keeps
    {
        return carry_out(&stream, &observed, decision, now, ctx).await;
    }
    // Volumes may be deleted with the pods. So the decision is made again with data from the API
    // server: the local copies may lack a new stream of the pool, whose shards are on these pods.
    let fresh = observe::fresh(&ctx.parts.client, &stream).await.map_err(ExecuteError::List)?;
    let Some(stream) = fresh.stream else {
        return Ok((Action::await_change(), Outcome::Unchanged));
    };
    let (neighbours, is_partial) = (fresh.neighbours, fresh.is_partial);
    let again = ctx.parts.caches.observe_with(&stream, neighbours, is_partial, &ctx.memory);
    let mut observed = Observed { unlabelled: observed.unlabelled, ..again };
    if stream.spec.pool.is_some() {
        // Read after the streams: a stream that has left their list is in this one.
        let deleted =
            ctx.parts.trash.of_set(&namespace, &set).await.map_err(ExecuteError::Trash)?;
        observed.has_kept_logs = !deleted.is_empty();
    }
    if stream.metadata.deletion_timestamp.is_some() {
        let result = observe::fresh_set(&ctx.parts.client, &namespace, &set, &mut observed).await;
        result.map_err(ExecuteError::List)?;
    }
    let mut decision = decide(&stream, &ctx.parts.settings, &observed, now);
    if stream.spec.pool.is_some() && is_partial {
        let live = observed.children.get("StatefulSet");
        let keep_pods = |change: ObjectChange| match execute::is_scale_down(&change, live) {
            true => execute::without_scale_down(change, live),
            false => Some(change),
        };
        decision.changes = decision.changes.into_iter().filter_map(keep_pods).collect();
    }
    carry_out(&stream, &observed, decision, now, ctx).await
}

async fn carry_out(
    stream: &Stream,
    observed: &Observed,
    decision: Decision,
    now: UnixMillis,
    ctx: &Arc<Context>,
) -> Reconciled {
    let Decision {
        mut changes,
        requests,
        measured_shards,
        checked_shards,
        mut status,
        edit,
        identity,
        warning,
        finalizer,
        keeps,
        removal,
        restart,
        next,
    } = decision;
    if keeps {
        return ctx.parts.keep(stream, None).await;
    }
    if finalizer == Finalizer::Remove && erases(&stream.metadata) {
        let ControllerParts { trash, settings, .. } = &ctx.parts;
        trash.pass_on_erasure(&json!(stream)).await.map_err(ExecuteError::Trash)?;
        trash.erase_origins(stream, settings).await.map_err(ExecuteError::Trash)?;
    }
    if let Some(removal) = &removal {
        execute::remove(&ctx.parts.client, stream, removal).await?;
        ctx.parts.count_write(Stream::LABEL);
    }
    if finalizer != Finalizer::Keep {
        let wanted = finalizer == Finalizer::Add;
        let written = execute::set_finalizer(
            &ctx.parts.api(stream),
            stream,
            wanted,
            (edit.as_ref(), identity.as_deref()),
        )
        .await?;
        ctx.memory.succeeded(stream);
        let Some(written) = written else {
            // The finalizer was removed before. Other finalizers may still delay the deletion.
            return Ok((Action::await_change(), Outcome::Unchanged));
        };
        ctx.parts.count_write(Stream::LABEL);
        ctx.memory.written(written);
        let action = if wanted { Action::requeue(Duration::ZERO) } else { Action::await_change() };
        return Ok((action, Outcome::Changed));
    }
    // The Secret is applied before the pods. It is also renewed for an invalid stream, whose pods
    // are in service.
    let has_pods = observed.children.contains_key("StatefulSet") || !changes.is_empty();
    let is_deleted = stream.metadata.deletion_timestamp.is_some();
    if has_pods && !is_deleted && observed.foreign_object(stream).is_none() {
        let secret = secret_change(stream, observed, now, ctx).await?;
        changes.splice(..0, secret);
    }
    let mut refused = None;
    let mut applied = Vec::new();
    for change in changes {
        let (name, namespace) = (stream.name_any(), stream.namespace());
        tracing::info!(name, namespace, reason = change.reason, "applying an object");
        match execute::apply(&ctx.parts.client, &change).await {
            Ok(()) => {
                ctx.parts.count_write(Stream::LABEL);
                applied.push(change);
            }
            // The other changes are applied: a stream in service can still be resharded.
            Err(error) if error.refusal().is_some() => refused = Some(error),
            Err(error) => return Err(error),
        }
    }
    let before = stream.status.as_ref().map_or(&[][..], |status| &status.conditions);
    if let Some(why) = refused.as_ref().and_then(ExecuteError::refusal) {
        report_rejection(before, &mut status.conditions, why, now);
    }
    let mut notes: Vec<Note> = events::of_changes(&applied).into_iter().collect();
    notes.extend(events::of_conditions(before, &status.conditions));
    let data_keys =
        namespace_keys::complete_data_keys(stream, &ctx.parts.trust.material().master_keys);
    let adds_entries = data_keys != status.data_keys;
    status.data_keys = data_keys;
    let written = execute::set_status(&ctx.parts.client, stream, status).await?;
    let edited = match edit.filter(|_| written.is_none() && refused.is_none()) {
        Some(edit) => Some(execute::edit_spec(&ctx.parts.client, stream, &edit).await?),
        None => None,
    };
    let mut written = written.or(edited);
    if let Some(identity) = identity.filter(|_| written.is_none()) {
        written = Some(execute::set_identity(&ctx.parts.api(stream), stream, &identity).await?);
    }
    notes.extend(warning.map(Note::without_records));
    let is_changed = written.is_some() || !applied.is_empty();
    if let Some(written) = written {
        ctx.parts.count_write(Stream::LABEL);
        ctx.memory.written(written);
    }
    if refused.is_none() {
        ctx.memory.succeeded(stream);
    }
    if let Some(restart) = &restart
        && execute::restart(&ctx.parts.client, &stream.namespace().unwrap_or_default(), restart)
            .await?
    {
        ctx.parts.count_write(Stream::LABEL);
        notes.push(events::of_restart(restart));
    }
    events::publish(&ctx.parts.recorder, stream, notes).await;
    if requests.is_empty() {
        ctx.memory.clear_answers(stream);
    } else {
        begin_requests(stream, requests, ctx);
    }
    let until_check = begin_check(stream, checked_shards, observed, ctx);
    if let Some(refused) = refused {
        return Err(refused);
    }
    let pause = match next {
        Some(pause) => pause.max(CHECK_PAUSE_MIN),
        None => INVALID_PAUSE,
    };
    let pause = until_check.map_or(pause, |until_check| pause.min(until_check));
    let pause = if measured_shards.is_empty() { pause } else { pause.min(ctx.pace.every) };
    // The key file of the pods waits for new entries of data keys.
    let pause = if applied.is_empty() && !adds_entries { pause } else { pause.min(APPLIED_PAUSE) };
    begin_load_request(stream, measured_shards, ctx);
    let outcome = if is_changed { Outcome::Changed } else { Outcome::Unchanged };
    Ok((Action::requeue(pause), outcome))
}

async fn secret_change(
    stream: &Stream,
    observed: &Observed,
    now: UnixMillis,
    ctx: &Context,
) -> Result<Option<ObjectChange>, ExecuteError> {
    let namespace = stream.namespace().unwrap_or_default();
    let set = names::stateful_set(stream);
    let live = ctx.parts.caches.child("Secret", &namespace, &secret_name(&set));
    let owners = owners(stream, observed);
    let material = ctx.parts.trust.material();
    let current = live.as_ref().and_then(key_file_in);
    let keys =
        namespace_keys::key_file(stream, &observed.neighbours, &material.master_keys, current);
    let mut secrets = NodeSecrets { key_file: Some(ByteString(keys.into())), bound: None };
    if ctx.parts.settings.has_bucket(std::iter::once(stream).chain(&observed.neighbours)) {
        let bound = super::workload::bound_secrets(&ctx.parts, &namespace).await;
        secrets.bound = Some(bound.map_err(ExecuteError::BoundSecrets)?);
    }
    Ok(material.node_secret(
        (PodRole::Stream, secrets),
        &set,
        &namespace,
        owners,
        live.as_ref(),
        now,
    )?)
}

/// Sends requests to the pods in the background. Their replies trigger the next reconcile.
fn begin_requests(stream: &Stream, requests: Vec<ShardRequest>, ctx: &Arc<Context>) {
    let Some(shards) = location_of(stream, ctx) else { return };
    if !ctx.memory.begin_requests(stream) {
        return;
    }
    let (stream, ctx) = (stream.clone(), Arc::clone(ctx));
    tokio::spawn(async move {
        let tls = ctx.parts.trust.material().tls();
        let replies = pod_requests::send_requests(requests, &shards, tls, &ctx.parts.metrics).await;
        let is_failed = |reply: &PodReply| matches!(reply, PodReply::Failed(_));
        if replies.values().any(is_failed) {
            tokio::time::sleep(REQUEST_PAUSE).await;
        } else if replies == ctx.memory.replies(&stream) {
            // Thousands of shards can wait for one pod, and for hours.
            tokio::time::sleep(REQUEST_PAUSE.mul_f64(1.0 + replies.len() as f64 / 100.0)).await;
        }
        ctx.memory.end_requests(&stream, replies);
        trigger_reconcile(&stream, &ctx).await;
    });
}

/// The status that this reconcile has written can have new addresses.
fn location_of(stream: &Stream, ctx: &Context) -> Option<StreamLocation> {
    StreamLocation::of(&ctx.memory.newest(stream))
}

async fn trigger_reconcile(stream: &Stream, ctx: &Context) {
    let reference = ObjectRef::new(&stream.name_any());
    let reference = reference.within(&stream.namespace().unwrap_or_default());
    // Sending fails only when the controller has stopped.
    let _ = ctx.triggers.send(reference).await;
}

/// Requests the load of an on-demand stream's shards, unless that was done recently.
fn begin_load_request(
    stream: &Stream,
    measured_shards: Vec<(ShardId, String)>,
    ctx: &Arc<Context>,
) {
    let Some(shards) = location_of(stream, ctx) else { return };
    let (every, quiet_for) = (ctx.pace.every, ctx.pace.quiet_for);
    if measured_shards.is_empty()
        || !ctx.memory.begin_load_request(stream, every, std::time::Instant::now())
    {
        return;
    }
    let (stream, ctx) = (stream.clone(), Arc::clone(ctx));
    tokio::spawn(async move {
        let loads = pod_requests::loads(
            measured_shards,
            &shards,
            quiet_for,
            ctx.parts.trust.material().tls(),
        )
        .await;
        ctx.memory.end_load_request(&stream, loads);
        trigger_reconcile(&stream, &ctx).await;
    });
}

/// Checks the pods of these shards in the background, which triggers a reconcile. If no check is due, returns the time
/// until the next.
fn begin_check(
    stream: &Stream,
    checked_shards: Vec<(ShardId, Vec<String>)>,
    observed: &Observed,
    ctx: &Arc<Context>,
) -> Option<Duration> {
    let shards = location_of(stream, ctx).filter(|_| !checked_shards.is_empty())?;
    let incarnation = ctx.parts.caches.incarnation(&shards.namespace, &observed.pods_ready);
    if let Err(pause) = ctx.memory.begin_check(stream, &incarnation, std::time::Instant::now()) {
        return Some(pause);
    }
    let (stream, ctx) = (stream.clone(), Arc::clone(ctx));
    tokio::spawn(async move {
        let (level, tls) = (ctx.parts.settings.format_level, ctx.parts.trust.material().tls());
        let check = pod_requests::check(checked_shards, &shards, level, tls).await;
        ctx.memory.end_check(&stream, &incarnation, check, std::time::Instant::now());
        trigger_reconcile(&stream, &ctx).await;
    });
    None
}
