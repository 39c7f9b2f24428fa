//! A stream that is deleted and created again under its name is another stream, with shards of the same ids.

use std::time::Duration;

use model::StreamUid;

use crate::fixture::{Fixture, line};

const DELIVERED_MAX: Duration = Duration::from_secs(60);

/// Puts lines, and waits until they are delivered.
async fn put_and_await(fixture: &Fixture, numbers: std::ops::Range<u32>) {
    fixture.put(numbers.clone()).await;
    let all = async {
        loop {
            let lines = fixture.stores.lines("lake", "");
            let is_delivered = |number| lines.iter().any(|it| *it == line(number).trim_end());
            if numbers.clone().all(is_delivered) {
                return;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    let delivered = tokio::time::timeout(DELIVERED_MAX, all).await;
    assert!(delivered.is_ok(), "{numbers:?} are not delivered");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shards_of_a_recreated_stream_are_read_again() {
    let fixture = Fixture::new(1).await;
    let stream = fixture.delivery_stream(
        r#""buffering": {"sizeMiB": 1, "intervalSeconds": 0},
            "destination": {"s3": {"bucket": "lake"}}"#,
    );
    let group = fixture.deliver(&stream, 64 << 20);
    put_and_await(&fixture, 0..3).await;
    fixture.split().await;
    // The children's records are read after their parent is finished.
    put_and_await(&fixture, 3..6).await;
    fixture.create(StreamUid(9), 1).await;
    put_and_await(&fixture, 6..9).await;
    group.stop(Duration::from_secs(20)).await;
    fixture.end().await;
}
