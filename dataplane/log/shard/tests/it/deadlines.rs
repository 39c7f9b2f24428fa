//! Tests calls to a node that keeps its connections open, but replies late, never, or with a failure.

use std::fmt;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use bytes::BytesMut;
use futures_util::future::join_all;
use model::{Offset, UnixMillis};
use peer::{CALL_TIMEOUT, Connect, Connection, Peer, PeerError, Pending, next_frame};
use shard::peers::remote;
use shard::{AppendError, ReadError, ReadRequest, Unavailable};
use tokio::io::{AsyncWriteExt, DuplexStream};
use tokio::time::{Instant, sleep, timeout};
use wire::{Call, Refusal, Reply};

use crate::{OTHER, SHARD, from, records};

/// A node with faults. Its disk hangs for [`OTHER`].
#[derive(Clone, Default)]
struct FaultyNode {
    /// Like a stopped process, whose kernel still accepts connections and some data.
    is_frozen: Arc<AtomicBool>,
    failure: Option<&'static str>,
    appends: Arc<AtomicUsize>,
}

impl FaultyNode {
    async fn serve(self, mut connection: DuplexStream) -> io::Result<()> {
        let mut buffer = BytesMut::new();
        while let Some(frame) = next_frame(&mut connection, &mut buffer).await? {
            while self.is_frozen.load(Ordering::Relaxed) {
                sleep(Duration::from_millis(100)).await;
            }
            let id = frame.id;
            let reply = match (frame.call().unwrap(), self.failure) {
                (Call::Hello { .. }, _) => Reply::Hello(1),
                (_, Some(why)) => Reply::Refused(Refusal::Failed(why.to_owned())),
                (Call::Append { shard, .. }, None) => {
                    self.appends.fetch_add(1, Ordering::Relaxed);
                    if shard == OTHER {
                        continue;
                    }
                    Reply::Appended { first: Offset(0), timestamp: UnixMillis(0) }
                }
                _ => continue,
            };
            // A caller that has gone does not undo the calls that it has sent.
            let _ = connection.write_all(&reply.encode(id)).await;
        }
        Ok(())
    }
}

impl fmt::Display for FaultyNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("node-0")
    }
}

impl Connect for FaultyNode {
    fn connect(&self) -> Pending<'_, io::Result<Box<dyn Connection>>> {
        let (near, far) = tokio::io::duplex(4096);
        tokio::spawn(self.clone().serve(far));
        Box::pin(async { Ok(Box::new(near) as Box<dyn Connection>) })
    }
}

async fn in_time<T>(call: impl Future<Output = T>) -> T {
    timeout(CALL_TIMEOUT + Duration::from_millis(10), call).await.unwrap()
}

#[tokio::test(start_paused = true)]
async fn writes_to_a_frozen_node_end_in_time_and_only_unknown_ones_are_stored() {
    let node = FaultyNode::default();
    let handle = remote(Peer::new(node.clone()), SHARD);
    handle.append(records(&[b"before"])).await.unwrap();
    node.is_frozen.store(true, Ordering::Relaxed);
    // More than the connection, the queue of the node and the calls of the shard can take.
    let appends = (0..1_000).map(|_| handle.append(records(&[&[7; 1_000]])));
    let (mut unknown, mut not_stored) = (0, 0);
    for result in in_time(join_all(appends)).await {
        match result.unwrap_err() {
            AppendError::Unknown(why) if &*why == "node-0 did not reply in time" => unknown += 1,
            AppendError::Unavailable(Unavailable::Unreachable(_)) => not_stored += 1,
            other => panic!("{other:?}"),
        }
    }
    assert!(0 < unknown && 900 < not_stored, "{unknown} unknown, {not_stored} not stored");

    sleep(Duration::from_secs(2)).await;
    let started = Instant::now();
    let read = handle.read(ReadRequest { wait: Duration::ZERO, ..from(0) }).await;
    assert!(matches!(read, Err(ReadError::Unavailable(Unavailable::Unreachable(_)))));
    assert_eq!(started.elapsed(), Duration::ZERO, "later reads fail at once");
    let later = in_time(handle.append(records(&[b"later"]))).await;
    assert!(matches!(later, Err(AppendError::Unavailable(_))), "{later:?}");

    node.is_frozen.store(false, Ordering::Relaxed);
    handle.append(records(&[b"after"])).await.unwrap();
    sleep(CALL_TIMEOUT).await;
    let stored_late = node.appends.load(Ordering::Relaxed) - 2;
    assert!((1..=unknown).contains(&stored_late), "{stored_late} stored, {unknown} unknown");
}

#[tokio::test(start_paused = true)]
async fn a_hung_disk_fails_the_calls_of_its_shard_in_time_and_no_others() {
    let peer = Peer::new(FaultyNode::default());
    let (healthy, hung) = (remote(peer.clone(), SHARD), remote(peer, OTHER));
    let failing = async {
        let appended = in_time(hung.append(records(&[b"x"]))).await;
        assert_eq!(appended, Err(AppendError::Unknown("node-0 did not reply in time".into())));
        in_time(hung.start_offset()).await.unwrap_err();
        in_time(hung.close(UnixMillis(1))).await.unwrap_err();
    };
    let working = async {
        for _ in 0..40 {
            healthy.append(records(&[b"x"])).await.unwrap();
            sleep(Duration::from_secs(1)).await;
        }
    };
    tokio::join!(failing, working);
}

#[tokio::test(start_paused = true)]
async fn a_failed_write_is_unknown_unless_its_node_says_otherwise() {
    for (failure, want) in [
        ("sync failed", AppendError::Unknown("sync failed".into())),
        ("not stored: corrupt", Unavailable::Failed("corrupt".into()).into()),
    ] {
        let node = FaultyNode { failure: Some(failure), ..FaultyNode::default() };
        assert_eq!(remote(Peer::new(node), SHARD).append(records(&[b"x"])).await, Err(want));
    }
}

#[tokio::test(start_paused = true)]
async fn a_call_that_an_older_node_does_not_know_is_refused_without_being_sent() {
    let peer = Peer::new(FaultyNode::default());
    let refusal = Refusal::Failed("node-0 runs an older version of Leat".into());
    assert_eq!(peer.call(Call::GetLogInfo(SHARD)).await, Ok(Reply::Refused(refusal)));
}

#[tokio::test(start_paused = true)]
async fn a_call_waits_for_a_replaced_node_unless_the_node_is_silent() {
    let append =
        |shard| Call::Append { shard, record_count: 1, records: "x".into(), deduplication: None };
    // The times of the node's last reply, of its replacement, and of the call's end.
    for (replied, replaced, ended) in [(0, 100, 600), (600, 800, 1_300), (0, 800, 850)] {
        let (peer, started) = (Peer::new(FaultyNode::default()), Instant::now());
        let after = |millis| sleep(Duration::from_millis(millis));
        let hung = peer.call_until_replaced(append(OTHER), started + CALL_TIMEOUT, after(replaced));
        let working = async {
            after(replied).await;
            peer.call(append(SHARD)).await.unwrap();
        };
        let (answer, ()) = tokio::join!(hung, working);
        assert_eq!(answer, Err(PeerError::TimedOut("node-0".into())));
        assert_eq!(started.elapsed().as_millis(), ended);
    }
}
