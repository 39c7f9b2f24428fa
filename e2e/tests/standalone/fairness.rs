//! No client can stop the others. The crate `admission` has the tests of the rules.

mod open_files;

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::time::Duration;

use e2e::cluster::wait;
use e2e::fairness::{Habit, Server, TICK, streams_yaml};
use e2e::{Leat, Start};
use hyper::client::conn::http2;
use hyper_util::rt::{TokioExecutor, TokioIo};
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::sleep;

/// The budget of a process with a limit of 256 MiB.
const SMALL_BUDGET: [&str; 2] = ["--memory-requests", "64"];

/// Starts a server with these resources from a shell, which runs the command `limit` first.
fn start_limited(directory: &tempfile::TempDir, limit: &str, yaml: &str, args: &[&str]) -> Leat {
    let (program, manifest) =
        (directory.path().join("limited"), directory.path().join("resources.yaml"));
    let script = format!("#!/bin/sh -e\n{limit}\nexec '{}' \"$@\"\n", e2e::program().display());
    fs::write(&program, script).unwrap();
    fs::set_permissions(&program, Permissions::from_mode(0o755)).unwrap();
    fs::write(&manifest, yaml).unwrap();
    let start = Start::on(&directory.path().join("data")).with(&["-f", manifest.to_str().unwrap()]);
    Leat::start(&Start { program, ..start.with(args) }).unwrap()
}

fn start(directory: &tempfile::TempDir) -> (Leat, Server) {
    let leat = start_limited(directory, "", &streams_yaml(), &SMALL_BUDGET);
    let server = Server::of(&leat, "any");
    (leat, server)
}

async fn status_of(socket: &mut TcpStream) -> std::io::Result<String> {
    let mut line = [0; "HTTP/1.1 200".len()];
    socket.read_exact(&mut line).await?;
    Ok(String::from_utf8_lossy(&line[9..]).into_owned())
}

fn metric(leat: &Leat, name: &str) -> usize {
    let text = leat.raw("GET /metrics HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n");
    let series = format!("leat_admission_{name}{{budget=\"transfers\"}} ");
    text.unwrap().lines().find_map(|line| line.strip_prefix(&series)?.parse().ok()).unwrap()
}

/// Megabytes fit into the buffers of sockets, so the end of a write does not show that the server has the bytes.
fn wait_until_held(leat: &Leat, bytes: usize) {
    let is_held = || Ok((bytes <= metric(leat, "memory_bytes")).then_some(()));
    wait("the body in memory", Duration::from_secs(60), is_held).unwrap();
}

mod cgroup {
    use e2e::cluster::MemoryCgroup;

    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn ordinary_clients_get_every_answer_beside_clients_that_stall_trickle_or_flood() {
        let (directory, group) = (tempfile::tempdir().unwrap(), MemoryCgroup::create(256).unwrap());
        let leat = start_limited(&directory, &group.join_command(), &streams_yaml(), &[]);
        e2e::fairness::check(&Server::of(&leat, "any")).await;
        assert_ne!(metric(&leat, "disconnected_clients_total"), 0);
        leat.stop().unwrap();
        assert_eq!(group.kills(), Some(0));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_consumer_that_keeps_up_does_not_wait_for_those_that_read_the_disk() {
    const CROWD: usize = 40;
    let directory = tempfile::tempdir().unwrap();
    let (_leat, server) = start(&directory);
    server.put("bulk", 500, 20_000).send().await;
    server.put("orders", 100, 1_000).send().await;
    let (mut old, recent) = (server.oldest("bulk").await, server.oldest("orders").await);
    old["Limit"] = json!(1);
    let (old, mut crowd) = (server.call("GetRecords", &old), JoinSet::new());
    for call in vec![old; CROWD] {
        crowd.spawn(async move { call.send_on(&mut call.open().await).await });
    }
    crowd.join_next().await;
    server.call("GetRecords", &recent).send().await;
    let passed = std::iter::from_fn(|| crowd.try_join_next()).count();
    assert!(passed < CROWD - 5, "{passed} reads of the disk came first");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stalled_client_makes_room_and_a_slow_one_succeeds_while_others_are_refused() {
    let directory = tempfile::tempdir().unwrap();
    let (leat, _) = start(&directory);
    // The budget has room for one of these.
    let large_of = |user| Server::of(&leat, user).put("bulk", 500, 20_000);
    let (large, late) = (large_of("slow"), large_of("late"));
    let stalled = large_of("stalled").misbehave(Habit::StallsBeforeTheEnd);
    let mut stalled = stalled.await.unwrap();
    wait_until_held(&leat, large.body.len() - 1);

    let mut slow = large.begin().await;
    let (first, mut rest) = large.body.split_at(9 << 20);
    slow.write_all(first).await.unwrap();
    assert!(status_of(&mut stalled).await.is_err());
    wait_until_held(&leat, first.len());

    let refused = async {
        let (mut input, mut output) = late.begin().await.into_split();
        let mut line = [0; "HTTP/1.1 503".len()];
        let (_, read) = tokio::join!(output.write_all(&large.body), input.read_exact(&mut line));
        read.unwrap();
        assert_eq!(&line, b"HTTP/1.1 503");
    };
    let trickle = async {
        loop {
            slow.write_all_buf(&mut bytes::Buf::take(&mut rest, 12_500)).await.unwrap();
            sleep(TICK).await;
        }
    };
    tokio::select! {
        () = refused => {}
        () = trickle => {}
    }
    slow.write_all(rest).await.unwrap();
    assert_eq!(status_of(&mut slow).await.unwrap(), "200");

    assert_eq!(metric(&leat, "refused_requests_total"), 1);
    assert_eq!(metric(&leat, "disconnected_clients_total"), 1);
    let log = leat.stop().unwrap();
    for line in [
        r#"disconnected "stalled" at 127.0.0.1, which has stalled"#,
        r#"refused a request of "late" at 127.0.0.1 for lack of memory; "slow" at 127.0.0.1 holds the most"#,
    ] {
        assert!(log.contains(line), "{log}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn uploads_on_one_connection_do_not_stop_each_other() {
    let directory = tempfile::tempdir().unwrap();
    let (_leat, server) = start(&directory);
    // The budget has room for three of these.
    let large = server.put("bulk", 250, 20_000);
    let socket = TokioIo::new(large.connect().await);
    let (mut sender, connection) = http2::handshake(TokioExecutor::new(), socket).await.unwrap();
    tokio::spawn(connection);
    let calls = (0..8).map(|_| sender.send_request(large.request("http://localhost")));
    let responses = JoinSet::from_iter(calls).join_all().await;
    let mut statuses =
        Vec::from_iter(responses.into_iter().map(|it| it.unwrap().status().as_u16()));
    statuses.sort_unstable();
    assert_eq!(statuses[0], 200);
    assert!(statuses.iter().all(|status| [200, 503].contains(status)), "{statuses:?}");
}
