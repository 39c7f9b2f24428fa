//! Tests the appends that share a connection.

use futures_util::future::join_all;
use model::Offset;
use peer::{CALL_TIMEOUT, Connect};
use shard::peers::remote;
use tokio::io::AsyncWriteExt;
use wire::Call;

use crate::{MemoryConnector, Node, SHARD, records};

#[tokio::test]
async fn appends_that_have_begun_are_stored_without_being_awaited() {
    let node = Node::new().await;
    let handle = remote(node.peer(), SHARD);
    let begin = |_| handle.begin_append(records(&[b"x"]), None, Vec::new());
    // Most of them have to wait for the calls of the others.
    let mut appends = Vec::from_iter((0..300).map(begin));
    assert_eq!(appends[299].stored_at_once().await, None);
    assert_eq!(appends[99].stored_at_once().await.unwrap().first, Offset(99));
    assert!(Offset(100) <= node.local.progress().commit_end);

    let results = join_all(appends.into_iter().map(|it| it.result())).await;
    let mut offsets = Vec::from_iter(results.into_iter().map(|it| it.unwrap().first.0));
    offsets.sort_unstable();
    assert_eq!(offsets, Vec::from_iter(0..300));
}

#[tokio::test]
async fn a_caller_that_reads_no_replies_does_not_stop_other_connections() {
    let node = Node::new().await;
    let connector = MemoryConnector(node.connections.clone());
    let mut deaf = connector.connect().await.unwrap();
    deaf.write_all_buf(&mut Call::Hello { oldest: 1, newest: 1 }.encode(0)).await.unwrap();
    let append =
        |records| Call::Append { shard: SHARD, record_count: 1, records, deduplication: None };
    // More replies than the connection and its queue can take.
    for id in 1..=5_000 {
        deaf.write_all_buf(&mut append("malformed".into()).encode(id)).await.unwrap();
    }
    deaf.write_all_buf(&mut append(records(&[b"x"]).into_bytes()).encode(5_001)).await.unwrap();
    node.local.wait_beyond(Offset(0), CALL_TIMEOUT).await;

    let appended = remote(node.peer(), SHARD).append(records(&[b"y"])).await;
    assert_eq!(appended.unwrap().first, Offset(1));
}
