//! A client that repeats its requests, as AWS's SDKs do. The history checks that all attempts get the same numbers.

use std::rc::Rc;
use std::time::Duration;

use auth::Caller;
use aws_service::{Invocation, RequestBody};
use futures_util::future::join_all;
use model::{Attempt, HashKey};
use tokio::task::spawn_local;
use tokio::time::{sleep, timeout};

use crate::clients::{Clients, Deduplicate};
use crate::gateway::Gateway;
use crate::run::{self, below, millis, per_mille, pick, seconds, up_to};

const ATTEMPTS_MAX: usize = 4;

/// Clones are the same call.
#[derive(Clone)]
pub(crate) struct SdkCall {
    clients: Clients,
    id: u64,
    keys: Rc<[HashKey]>,
    records: Rc<[(usize, Vec<u8>)]>,
}

impl SdkCall {
    /// A call with `count` new records of this size, and random keys.
    pub(crate) fn new(clients: &Clients, count: usize, bytes: usize) -> SdkCall {
        SdkCall {
            clients: clients.clone(),
            id: run::number(),
            keys: (0..count).map(|_| HashKey(u128::from(run::number()) << 64)).collect(),
            records: (0..count).map(|_| clients.history().begin_record(bytes)).collect(),
        }
    }

    pub(crate) fn with_id_of(self, other: &SdkCall) -> SdkCall {
        SdkCall { id: other.id, ..self }
    }

    /// Returns the number of acknowledged records.
    pub(crate) async fn attempt(self, gateway: Gateway, is_retry: bool) -> usize {
        let attempt = Deduplicate::ByAttempt(self.identify(is_retry));
        let numbers = self.clients.send(&gateway, &self.keys, &self.records, attempt).await;
        numbers.into_iter().flatten().count()
    }

    /// Retries until all records are acknowledged.
    pub(crate) async fn complete(&self, gateway: &Gateway) {
        while self.clone().attempt(gateway.clone(), true).await < self.records.len() {
            sleep(millis(200)).await;
        }
    }

    fn identify(&self, is_retry: bool) -> Attempt {
        let (account, user, source_ip) = ("1".into(), "producer".into(), [127, 0, 0, 1].into());
        let caller = Caller { account, user, cluster_user: None, source_ip, is_secure: false };
        let body = RequestBody::new(self.records.iter().map(|(_, it)| it.clone().into()).collect());
        Invocation { id: &self.id.to_le_bytes(), is_retry }.attempt(&caller, &body)
    }
}

/// Makes calls through any gateway. Some attempts arrive late, some replies are lost, and the client's timeout is short.
pub(crate) async fn run_sdk(clients: Clients, gateways: [Gateway; 2], interval: Duration) {
    let mut abandoned = Vec::new();
    while clients.pause(interval).await {
        let call = match below(20) {
            0 => SdkCall::new(&clients, 1 + below(500), 8),
            1 => SdkCall::new(&clients, 1, 6_000),
            _ => SdkCall::new(&clients, 1 + below(4), 8 + below(100)),
        };
        for number in 0..ATTEMPTS_MAX {
            let delay = up_to(if per_mille(100) { seconds(3) } else { Duration::ZERO });
            let attempt = call.clone().attempt(pick(&gateways), 0 < number);
            let mut attempt = spawn_local(async move {
                sleep(delay).await;
                attempt.await
            });
            match timeout(pick(&[millis(3), seconds(1), seconds(1)]), &mut attempt).await {
                Ok(Ok(count)) if count == call.records.len() && !per_mille(200) => break,
                Ok(_) => sleep(up_to(millis(500))).await,
                Err(_) => abandoned.push(attempt),
            }
        }
    }
    join_all(abandoned).await;
}
