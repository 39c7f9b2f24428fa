use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use prometheus_client::registry::Registry;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{Instant, sleep, timeout};

use crate::client::OWN_BYTES;
use crate::ledger::PATIENCE;
use crate::{Budget, Claim, Client, Connection, ConnectionLimit, Metrics, Overloaded, WAIT_MAX};

const KIB: usize = 1 << 10;
const MIB: usize = 1 << 20;
const SECOND: Duration = Duration::from_secs(1);

/// Its lanes have 8, 8 and 48 MiB.
fn budget() -> Budget {
    Budget::new("test", 64 * MIB, &Metrics::default())
}

/// A new connection of a user.
fn client(namespace: &str, user: &str) -> Arc<Client> {
    let connection = Connection::new(Ipv4Addr::LOCALHOST.into());
    Arc::new(Client { namespace: namespace.into(), user: user.into(), connection })
}

fn anybody() -> Arc<Client> {
    client("", "any")
}

async fn is_closed(client: &Client) -> bool {
    timeout(Duration::ZERO, client.connection.closing()).await.is_ok()
}

/// Sends `bytes` in a step each second, as a server reads a body.
async fn upload(
    budget: Budget,
    client: Arc<Client>,
    bytes: usize,
    step: usize,
) -> Result<Claim, Overloaded> {
    let mut claim = budget.begin(&client, bytes);
    for sent in (0..bytes).step_by(step) {
        claim.grow_to(bytes.min(sent + step)).await?;
        claim.moved(step);
        sleep(SECOND).await;
    }
    claim.arrived();
    Ok(claim)
}

/// Takes a response at a rate that counts as progress, without an end.
fn read_slowly(budget: &Budget, client: &Arc<Client>, bytes: usize) -> JoinHandle<()> {
    let claim = budget.take(client, bytes).unwrap();
    tokio::spawn(async move {
        loop {
            sleep(SECOND).await;
            claim.moved(bytes / 100);
        }
    })
}

#[tokio::test(start_paused = true)]
async fn an_announced_size_takes_no_memory_and_slow_uploads_finish() {
    let budget = budget();
    for _ in 0..100 {
        tokio::spawn(upload(budget.clone(), anybody(), 20 * MIB, 100));
    }
    let slow = (0..3).map(|_| upload(budget.clone(), anybody(), 14 * MIB, 125_000));
    let slow = JoinSet::from_iter(slow);
    sleep(20 * SECOND).await;
    let started = Instant::now();
    budget.reserve(&anybody(), 20 * MIB).await.unwrap();
    assert_eq!(started.elapsed(), Duration::ZERO);
    assert!(slow.join_all().await.iter().all(Result::is_ok));
}

#[tokio::test(start_paused = true)]
async fn slow_uploads_that_outgrow_their_lane_go_on_in_a_larger_one() {
    for (count, bytes) in [(12, 4 * MIB), (100, 512 * KIB)] {
        let (budget, started) = (budget(), Instant::now());
        let uploads = (0..count).map(|_| upload(budget.clone(), anybody(), bytes, bytes / 32));
        assert!(JoinSet::from_iter(uploads).join_all().await.iter().all(Result::is_ok));
        assert_eq!(started.elapsed(), 32 * SECOND);
    }
}

#[tokio::test(start_paused = true)]
async fn small_claims_pass_large_ones_and_cannot_starve_them() {
    let budget = budget();
    let large = budget.reserve(&anybody(), 40 * MIB).await.unwrap();
    let waiting = tokio::spawn(upload(budget.clone(), anybody(), 40 * MIB, 40 * MIB));
    sleep(SECOND).await;
    let started = Instant::now();
    let mut small = Vec::new();
    for bytes in [KIB, 500 * KIB, 4 * MIB, 4 * MIB] {
        small.push(budget.reserve(&anybody(), bytes).await.unwrap());
    }
    assert_eq!(started.elapsed(), Duration::ZERO);
    // The large lane has room for it, but that room is awaited.
    assert!(timeout(SECOND, budget.reserve(&anybody(), 4 * MIB)).await.is_err());
    drop(large);
    let _large = waiting.await.unwrap().unwrap();
    budget.reserve(&anybody(), 4 * MIB).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_connection_has_memory_of_its_own_when_the_budget_is_full() {
    let mut registry = Registry::default();
    let budget = Budget::new("test", 64 * MIB, &Metrics::register(&mut registry));
    let mut all = Vec::new();
    for _ in 0..128 {
        all.push(budget.reserve(&anybody(), 512 * KIB).await.unwrap());
    }
    let (client, started) = (anybody(), Instant::now());
    assert_eq!(budget.offer(&client), OWN_BYTES);
    drop(budget.take(&client, OWN_BYTES).unwrap());
    let own = budget.reserve(&client, OWN_BYTES).await.unwrap();
    assert_eq!(budget.take(&client, 1).err(), Some(Overloaded));
    assert_eq!(budget.reserve(&client, 1).await.err(), Some(Overloaded));
    assert_eq!(started.elapsed(), WAIT_MAX);
    let beyond = budget.overdraw(&client, 1);
    drop(own);
    assert_eq!(budget.reserve(&client, 1).await.err(), Some(Overloaded));

    let mut text = String::new();
    prometheus_client::encoding::text::encode(&mut text, &registry).unwrap();
    assert!(text.contains("leat_admission_refused_requests_total{budget=\"test\"} 3\n"), "{text}");
    assert!(text.contains("leat_admission_memory_bytes{budget=\"test\"} 67108865\n"), "{text}");
    drop(beyond);
    budget.reserve(&client, 1).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_stalled_client_is_disconnected_only_when_others_need_its_memory() {
    let budget = budget();
    let [stalled, dripping, slow] = [anybody(), anybody(), anybody()];
    let _unread = budget.take(&stalled, 16 * MIB).unwrap();
    let drips = budget.take(&dripping, 15 * MIB).unwrap();
    read_slowly(&budget, &slow, 16 * MIB);
    for _ in 0..600 {
        sleep(SECOND).await;
        drips.moved(1);
        budget.reserve(&anybody(), 4 * MIB).await.unwrap();
    }
    assert!(!is_closed(&stalled).await);

    let started = Instant::now();
    let _first = budget.reserve(&anybody(), 16 * MIB).await.unwrap();
    assert!(is_closed(&stalled).await && !is_closed(&dripping).await);
    let _second = budget.take(&anybody(), 16 * MIB).unwrap();
    assert!(is_closed(&dripping).await);
    assert_eq!(started.elapsed(), Duration::ZERO);

    // The second one stalls as well.
    let _third = budget.reserve(&anybody(), 16 * MIB).await.unwrap();
    assert!((PATIENCE..PATIENCE + SECOND).contains(&started.elapsed()));
    assert!(budget.reserve(&anybody(), 16 * MIB).await.is_err());
    assert!(!is_closed(&slow).await);
}

#[tokio::test(start_paused = true)]
async fn a_client_that_waits_for_the_server_has_not_stalled() {
    let budget = budget();
    let client = anybody();
    let uploading = tokio::spawn(upload(budget.clone(), Arc::clone(&client), 20 * MIB, 5 * MIB));
    sleep(SECOND / 2).await;
    let work = budget.reserve(&anybody(), 40 * MIB).await.unwrap();
    let other = tokio::spawn(upload(budget.clone(), anybody(), 20 * MIB, 20 * MIB));
    sleep(PATIENCE + 2 * SECOND).await;
    drop(work);
    // The upload has its memory now, but does not know it yet.
    assert!(budget.take(&anybody(), 40 * MIB).is_err());
    let _arrived = uploading.await.unwrap().unwrap();
    let _other = other.await.unwrap().unwrap();
    assert!(budget.reserve(&anybody(), 20 * MIB).await.is_err());
    assert!(!is_closed(&client).await);
}

#[tokio::test(start_paused = true)]
async fn slow_clients_keep_only_their_share_while_others_wait() {
    let streams = anybody();
    let same_connection: &dyn Fn(usize) -> _ = &|_| Arc::clone(&streams);
    let same_caller = &|_| client("", "greedy");
    let same_namespace = &|user: usize| client("greedy", &user.to_string());
    for greedy in [same_connection, same_caller, same_namespace] {
        let budget = budget();
        let greedy = Vec::from_iter((0..6).map(greedy));
        greedy.iter().for_each(|client| drop(read_slowly(&budget, client, 8 * MIB)));
        let started = Instant::now();
        let _first = budget.reserve(&anybody(), 8 * MIB).await.unwrap();
        assert!((PATIENCE..PATIENCE + SECOND).contains(&started.elapsed()));
        let mut closed = 0;
        for client in &greedy {
            closed += usize::from(is_closed(client).await);
        }
        assert_eq!(closed, 1);
    }

    let budget = budget();
    (0..6).for_each(|_| drop(read_slowly(&budget, &client("", "greedy"), 8 * MIB)));
    let mut held = Vec::new();
    while let Ok(claim) = budget.reserve(&anybody(), 8 * MIB).await {
        held.push(claim);
    }
    assert_eq!(held.len(), 3);
}

#[tokio::test(start_paused = true)]
async fn whoever_holds_least_goes_first() {
    let budget = budget();
    let flood = (0..40).map(|_| upload(budget.clone(), client("busy", "any"), 16 * MIB, 16 * MIB));
    for request in flood {
        tokio::spawn(async { request.await.is_ok() });
    }
    sleep(SECOND / 2).await;
    let started = Instant::now();
    budget.reserve(&client("quiet", "any"), 16 * MIB).await.unwrap();
    assert_eq!(started.elapsed(), SECOND / 2);
}

#[tokio::test(start_paused = true)]
async fn offers_shrink_and_leave_room_for_claims_that_cannot() {
    let budget = budget();
    assert_eq!(budget.offer(&anybody()), 32 * MIB);
    let clients = Vec::from_iter((0..1_000).map(|_| anybody()));
    let pages = clients.iter().map(|it| budget.take(it, budget.offer(it).min(14 * MIB)).unwrap());
    let _unread = Vec::from_iter(pages);
    assert_eq!(budget.offer(&anybody()), OWN_BYTES);
    for bytes in [512 * KIB, 2 * MIB, 16 * MIB] {
        budget.take(&anybody(), bytes).unwrap();
    }
    budget.improve_offer(8 * MIB);
    assert_eq!(budget.offer(&anybody()), OWN_BYTES);

    sleep(PATIENCE).await;
    budget.improve_offer(8 * MIB);
    assert!(8 * MIB <= budget.offer(&anybody()));
    assert!(is_closed(&clients[0]).await && !is_closed(&clients[20]).await);
}

#[tokio::test(start_paused = true)]
async fn a_claim_that_is_larger_than_the_budget_runs_alone() {
    let budget = budget();
    let _huge = upload(budget.clone(), anybody(), 100 * MIB, 10 * MIB).await.unwrap();
    assert!(budget.reserve(&anybody(), 5 * MIB).await.is_err());
    budget.reserve(&anybody(), 4 * MIB).await.unwrap();
}

/// Any mixture of quick uploads stays within the budget, and all of them finish without waiting for a timeout.
#[tokio::test(start_paused = true)]
async fn uploads_that_have_begun_never_wait_for_each_other() {
    for seed in 0..20 {
        let (mut random, metrics) = (StdRng::seed_from_u64(seed), Metrics::default());
        let budget = Budget::new("test", 64 * MIB, &metrics);
        let mut uploads = JoinSet::new();
        for _ in 0..60 {
            let bytes = random.random_range(1..20 * MIB) >> random.random_range(0..6);
            let step = 1 + bytes / random.random_range(1..10);
            let client = client(&random.random_range(0..3).to_string(), "any");
            let (mut claim, metrics) = (budget.begin(&client, bytes), metrics.clone());
            uploads.spawn(async move {
                for sent in (0..bytes).step_by(step) {
                    claim.grow_to(bytes.min(sent + step)).await.unwrap();
                    assert!(metrics.used_bytes("test") <= 64 * MIB, "seed {seed}");
                    sleep(Duration::from_millis(10)).await;
                }
            });
        }
        uploads.join_all().await;
        assert_eq!(metrics.used_bytes("test"), 0);
    }
}

/// Opens a connection that ends when it is told to.
async fn connect(limit: &ConnectionLimit, host: u8) -> Option<(Arc<Connection>, JoinHandle<()>)> {
    let open = limit.admit(Ipv4Addr::new(127, 0, 0, host).into()).await?;
    let connection = Arc::clone(&open.connection);
    let serve = async move {
        open.connection.closing().await;
        drop(open);
    };
    Some((connection, tokio::spawn(serve)))
}

#[tokio::test(start_paused = true)]
async fn a_new_connection_replaces_an_idle_one_or_one_of_the_address_with_the_most() {
    let (limit, mut crowd) = (ConnectionLimit::new(4, &Metrics::default()), Vec::new());
    for _ in 0..4 {
        crowd.push(connect(&limit, 1).await.unwrap());
        sleep(SECOND / 10).await;
    }
    let ended = || Vec::from_iter(crowd.iter().map(|(_, served)| served.is_finished()));
    assert!(connect(&limit, 1).await.is_none());

    crowd[0].0.mark_active();
    let others = [connect(&limit, 2).await.unwrap(), connect(&limit, 2).await.unwrap()];
    assert!(connect(&limit, 2).await.is_none());
    assert_eq!(ended(), [false, true, true, false]);

    sleep(SECOND).await;
    others.iter().chain([&crowd[3]]).for_each(|(connection, _)| connection.mark_active());
    assert!(connect(&limit, 2).await.is_some());
    assert_eq!(ended(), [true, true, true, false]);
}

#[tokio::test(start_paused = true)]
async fn a_claim_settles_at_its_true_size_and_a_try_passes_nobody() {
    let metrics = Metrics::default();
    let (budget, client) = (Budget::new("test", 32 << 20, &metrics), Client::internal("a"));
    let mut first = budget.try_reserve(&client, 16 << 20).unwrap();
    let mut waiting = Box::pin(budget.wait_for(&client, 16 << 20));
    assert!(
        tokio::time::timeout(3 * WAIT_MAX + Duration::from_secs(1), &mut waiting).await.is_err()
    );
    assert!(budget.try_reserve(&client, 5 << 20).is_none());
    first.settle(1 << 20);
    let _second = waiting.await;
    assert_eq!(metrics.used_bytes("test"), 17 << 20);

    let mut small = budget.try_reserve(&client, 1 << 10).unwrap();
    small.settle(40 << 20);
    assert_eq!(metrics.used_bytes("test"), 57 << 20);
}
