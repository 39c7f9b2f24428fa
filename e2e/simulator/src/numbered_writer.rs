//! A writer that numbers its records, as an SQL application does. After a crash, it continues at the last position that it saved.

use std::time::Duration;

use futures_util::future::join_all;
use model::{HashKey, ProducerId, RecordNumber, Serial};
use tokio::task::spawn_local;
use tokio::time::{sleep, timeout};

use crate::clients::{Clients, Deduplicate};
use crate::gateway::Gateway;
use crate::run::{self, below, millis, per_mille, pick, seconds};

#[derive(Clone)]
struct Record {
    key: HashKey,
    number: RecordNumber,
    content: (usize, Vec<u8>),
}

/// Sends up to `records_max` records at a time. The requests of a crashed run may still arrive.
pub(crate) async fn run_numbered_writer(
    clients: Clients,
    gateways: [Gateway; 2],
    interval: Duration,
    records_max: usize,
) {
    let producer = ProducerId::of(&[&run::number().to_le_bytes()]);
    let (mut records, mut abandoned) = (Vec::new(), Vec::new());
    let (mut saved, mut next) = (0, 0);
    while clients.pause(interval).await {
        let end = next + 1 + below(records_max);
        records.extend((records.len()..end).map(|serial| Record {
            key: HashKey(u128::from(run::number()) << 64),
            number: RecordNumber { producer, serial: Serial::of([0, 0, 0, serial as u64]) },
            content: clients.history().begin_record(8),
        }));
        let mut put =
            spawn_local(put_all(clients.clone(), pick(&gateways), records[next..end].to_vec()));
        let lifetime = if per_mille(100) { millis(3) } else { seconds(3) };
        match timeout(lifetime, &mut put).await {
            Ok(Ok(true)) if !per_mille(100) => next = end,
            Ok(_) => next = saved,
            Err(_) => {
                abandoned.push(put);
                next = saved;
            }
        }
        if per_mille(400) {
            saved = next;
        }
    }
    join_all(abandoned).await;
}

/// Sends the failed records again a few times. Returns true if all are acknowledged.
async fn put_all(clients: Clients, gateway: Gateway, mut left: Vec<Record>) -> bool {
    for _ in 0..50 {
        let keys = Vec::from_iter(left.iter().map(|it| it.key));
        let numbers = Vec::from_iter(left.iter().map(|it| it.number));
        let contents = Vec::from_iter(left.iter().map(|it| it.content.clone()));
        let results =
            clients.send(&gateway, &keys, &contents, Deduplicate::ByNumbers(&numbers)).await;
        let mut results = results.iter();
        left.retain(|_| results.next().is_none_or(Option::is_none));
        if left.is_empty() {
            return true;
        }
        sleep(millis(20)).await;
    }
    false
}
