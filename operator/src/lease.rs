//! Leader election: only the operator that holds a Lease reconciles.
//!
//! A Lease has expired when it has not changed for its duration, measured by this process's own clock, so
//! the clocks of nodes need not agree. A holder that cannot renew it stops well before that.

use std::time::Duration;

use k8s_openapi::api::coordination::v1::{Lease as Record, LeaseSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use k8s_openapi::jiff::Timestamp;
use kube::api::{Api, ObjectMeta};
use kube::{Client, ResourceExt};
use model::{Clock, SystemClock, UnixMillis};
use tokio::time::{Instant, sleep, timeout, timeout_at};

use crate::execute::post_params;
use crate::metrics::Metrics;

/// The Lease expires after this time without a change.
const LASTS: Duration = Duration::from_secs(15);
/// A holder that cannot renew the Lease for this long stops.
const RENEWED_WITHIN: Duration = Duration::from_secs(10);
const RENEW_PAUSE: Duration = Duration::from_secs(3);
const LOOK_PAUSE: Duration = Duration::from_secs(1);
const REQUEST_MAX: Duration = Duration::from_secs(3);

pub(crate) struct Lease {
    api: Api<Record>,
    name: String,
    identity: String,
    seen: Option<Seen>,
    /// The time of the API server at the last write.
    pub(crate) server_time: Option<(UnixMillis, Instant)>,
    metrics: Metrics,
}

/// The record as last read, and since when it is unchanged.
struct Seen {
    version: Option<String>,
    since: Instant,
}

impl Lease {
    pub(crate) fn new(
        client: Client,
        namespace: &str,
        name: &str,
        identity: &str,
        metrics: Metrics,
    ) -> Lease {
        let api = Api::namespaced(client, namespace);
        let (name, identity) = (name.to_owned(), identity.to_owned());
        Lease { api, name, identity, seen: None, server_time: None, metrics }
    }

    /// Waits until this process is the leader.
    pub(crate) async fn acquire(&mut self) {
        loop {
            match self.attempt().await {
                Ok(true) => {
                    tracing::info!(
                        lease = self.name,
                        identity = self.identity,
                        "acquired the Lease, this operator is the leader"
                    );
                    self.metrics.leader.set(1);
                    return;
                }
                Ok(false) => {}
                Err(error) => tracing::warn!(
                    lease = self.name,
                    error,
                    "the request for the Lease failed, will retry"
                ),
            }
            sleep(LOOK_PAUSE).await;
        }
    }

    /// Renews the Lease. Returns when it is lost.
    pub(crate) async fn keep(&mut self) {
        let mut renewed = Instant::now();
        while let Ok(Some(started)) = timeout_at(renewed + RENEWED_WITHIN, self.renew()).await {
            renewed = started;
        }
        self.metrics.leader.set(0);
    }

    /// Renews the Lease after a pause and returns the time of that; `None` when another operator holds it.
    async fn renew(&mut self) -> Option<Instant> {
        loop {
            sleep(RENEW_PAUSE).await;
            let started = Instant::now();
            match self.attempt().await {
                Ok(true) => return Some(started),
                Ok(false) => return None,
                Err(error) => tracing::warn!(
                    lease = self.name,
                    error,
                    "renewing the Lease failed, will retry"
                ),
            }
        }
    }

    /// Releases the Lease, so that another operator need not wait until it expires.
    pub(crate) async fn release(&mut self) {
        let release = async {
            let mut record = self.api.get(&self.name).await?;
            let spec = record.spec.get_or_insert_default();
            if spec.holder_identity.as_deref() == Some(&self.identity) {
                spec.holder_identity = None;
                self.api.replace(&self.name, &post_params(), &record).await?;
            }
            Ok::<_, kube::Error>(())
        };
        if let Ok(Err(error)) = timeout(REQUEST_MAX, release).await {
            tracing::warn!(lease = self.name, %error, "releasing the Lease failed, other operators wait until it expires");
        }
        self.metrics.leader.set(0);
    }

    /// Acquires or renews the Lease. Returns false when another operator holds it.
    async fn attempt(&mut self) -> Result<bool, String> {
        match timeout(REQUEST_MAX, self.attempt_now()).await {
            Ok(Ok(held)) => Ok(held),
            // Another operator was faster, or an earlier request of ours succeeded without a response.
            Ok(Err(kube::Error::Api(status))) if status.is_conflict() => {
                Err("conflict with a concurrent update".to_owned())
            }
            Ok(Err(error)) => Err(error.to_string()),
            Err(_) => Err(format!("no response within {} s", REQUEST_MAX.as_secs())),
        }
    }

    async fn attempt_now(&mut self) -> kube::Result<bool> {
        let now = self.timestamp();
        let Some(mut record) = self.api.get_opt(&self.name).await? else {
            let metadata = ObjectMeta { name: Some(self.name.clone()), ..Default::default() };
            let mut record = Record { metadata, ..Record::default() };
            take(record.spec.get_or_insert_default(), &self.identity, &now);
            self.server_time = time_of_write(&self.api.create(&post_params(), &record).await?);
            return Ok(true);
        };
        let version = record.resource_version();
        let since = match &self.seen {
            Some(seen) if seen.version == version => seen.since,
            _ => Instant::now(),
        };
        self.seen = Some(Seen { version, since });
        let spec = record.spec.get_or_insert_default();
        if !may_take(spec, &self.identity, since.elapsed()) {
            return Ok(false);
        }
        take(spec, &self.identity, &now);
        self.server_time =
            time_of_write(&self.api.replace(&self.name, &post_params(), &record).await?);
        Ok(true)
    }

    fn timestamp(&self) -> MicroTime {
        let millis = i64::try_from(SystemClock.now().0).unwrap_or(i64::MAX);
        MicroTime(Timestamp::from_millisecond(millis).unwrap_or(Timestamp::MAX))
    }
}

/// The API server sets the times of the managed fields by its own clock.
fn time_of_write(written: &Record) -> Option<(UnixMillis, Instant)> {
    let newest = written.managed_fields().iter().filter_map(|it| it.time.as_ref()).max()?;
    Some((UnixMillis(newest.0.as_millisecond().try_into().ok()?), Instant::now()))
}

/// True when this process may acquire a Lease that has not changed for `unchanged`.
fn may_take(spec: &LeaseSpec, identity: &str, unchanged: Duration) -> bool {
    let lasts = spec.lease_duration_seconds.and_then(|seconds| u64::try_from(seconds).ok());
    let lasts = lasts.map_or(LASTS, Duration::from_secs);
    match spec.holder_identity.as_deref() {
        None | Some("") => true,
        Some(holder) => holder == identity || lasts < unchanged,
    }
}

fn take(spec: &mut LeaseSpec, identity: &str, now: &MicroTime) {
    if spec.holder_identity.as_deref() != Some(identity) {
        spec.holder_identity = Some(identity.to_owned());
        spec.acquire_time = Some(now.clone());
        spec.lease_transitions = Some(spec.lease_transitions.unwrap_or_default().saturating_add(1));
    }
    spec.lease_duration_seconds = i32::try_from(LASTS.as_secs()).ok();
    spec.renew_time = Some(now.clone());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lease_is_acquired_when_it_is_free_or_expired() {
        let held = |holder: Option<&str>| LeaseSpec {
            holder_identity: holder.map(str::to_owned),
            lease_duration_seconds: Some(15),
            ..LeaseSpec::default()
        };
        let check = |holder, seconds, want| {
            let unchanged = Duration::from_secs(seconds);
            assert_eq!(may_take(&held(holder), "me", unchanged), want, "{holder:?} {seconds}");
        };
        check(None, 0, true);
        check(Some(""), 0, true);
        check(Some("me"), 0, true);
        check(Some("other"), 0, false);
        check(Some("other"), 15, false);
        check(Some("other"), 16, true);
    }

    #[test]
    fn a_holder_stops_before_others_may_start() {
        // The previous holder may stop late, and another operator may see its last renewal late.
        assert!(RENEWED_WITHIN + REQUEST_MAX < LASTS);
        assert!(RENEW_PAUSE + REQUEST_MAX < RENEWED_WITHIN, "one attempt may fail");
    }
}
