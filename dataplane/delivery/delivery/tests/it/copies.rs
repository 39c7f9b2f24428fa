//! The backup of all records, which has its own buffering and its own positions.

use std::time::Duration;

use crate::fixture::{Fixture, line};

const WAIT_MAX: Duration = Duration::from_secs(60);

async fn wait_for_lines(fixture: &Fixture, bucket: &str, count: u32) {
    let arrived = async {
        while fixture.stores.lines(bucket, "").len() < count as usize {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(WAIT_MAX, arrived).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn copies_span_windows_survive_a_kill_and_cover_the_times_when_they_were_switched_on() {
    let fixture = Fixture::new(1).await;
    let deliver = async |mode: &str, seconds: u32, numbers: std::ops::Range<u32>| {
        let stream = fixture.delivery_stream(&format!(
            r#""buffering": {{"intervalSeconds": 0}}, "destination": {{"s3": {{"bucket": "lake"}}}},
            "backup": {{"mode": "{mode}", "s3": {{"bucket": "all"}}, "buffering": {{"sizeMiB": 5, "intervalSeconds": {seconds}}}}}"#
        ));
        let group = fixture.deliver(&stream, 64 << 20);
        for number in numbers {
            fixture.put(number..number + 1).await;
            wait_for_lines(&fixture, "lake", number + 1).await;
        }
        group
    };
    deliver("FailedOnly", 0, 0..1).await.stop(WAIT_MAX).await;
    drop(deliver("AllRecords", 900, 1..4).await);
    assert_eq!(fixture.stores.keys("all"), [""; 0]);
    let restarted = deliver("AllRecords", 1, 4..4).await;
    wait_for_lines(&fixture, "all", 3).await;
    restarted.stop(WAIT_MAX).await;
    assert_eq!(fixture.stores.keys("all").len(), 1);

    fixture.split().await;
    deliver("FailedOnly", 0, 4..6).await.stop(WAIT_MAX).await;
    let last = deliver("AllRecords", 0, 6..8).await;
    wait_for_lines(&fixture, "all", 5).await;
    last.stop(WAIT_MAX).await;
    let mut copied = fixture.stores.lines("all", "");
    copied.sort();
    assert!(copied == [1, 2, 3, 6, 7].map(|number| line(number).trim_end().to_owned()));
    fixture.end().await;
}
