use tokio::task::{spawn_local, yield_now};

use super::*;

impl Fixture {
    /// Copies the files of a snapshot to a new shard.
    async fn restore(&self, log: &LogSnapshot, name: &str) -> ShardHandle {
        let directory = Path::new("/copies").join(name);
        self.sim.storage().create_dir_all(&directory).await.unwrap();
        let files = self.sim.files(log.witness.0.parent().unwrap());
        let segments =
            log.segments.iter().map(|(path, bytes)| (path, &files[path][..*bytes as usize]));
        for (path, content) in segments.chain([(&log.witness.0, &log.witness.1[..])]) {
            self.sim.replace(&directory.join(path.file_name().unwrap()), content);
        }
        self.engine.open(directory, OpenMode::Existing, options()).await.unwrap()
    }
}

#[test]
fn a_snapshot_with_a_commit_has_all_that_were_acknowledged_before_it() {
    test(async {
        let fixture = Fixture::new();
        let (first, second) = (fixture.open("a").await, fixture.open("b").await);
        let mut hold = fixture.engine.hold_files().await;
        let shards = [first.clone(), second.clone()];
        let writing = spawn_local(async move {
            loop {
                first.append(records(&["x"])).await.unwrap();
                second.append(records(&["x"])).await.unwrap();
            }
        });
        let pause = async |turns| {
            for _ in 0..turns {
                yield_now().await;
            }
        };
        let mut snapshots = Vec::new();
        for turns in 0..40 {
            pause(turns).await;
            let before = shards[0].progress().commit_end.0;
            hold.begin_snapshot();
            let mut logs = Vec::new();
            for shard in &shards {
                // The request reaches a busy shard late.
                pause(50).await;
                let (reply, log) = oneshot::channel();
                shard.0.writes.send(Write::Snapshot(reply)).await.unwrap();
                logs.push(log.await.unwrap());
            }
            snapshots.push((before, logs));
        }
        writing.abort();
        for (number, (before, logs)) in snapshots.iter().enumerate() {
            let end = async |at: usize| {
                let copy = fixture.restore(&logs[at], &format!("{number}-{at}")).await;
                assert_eq!(copy.progress().unavailable, None);
                copy.progress().commit_end.0
            };
            let (first, second) = (end(0).await, end(1).await);
            assert!(*before <= first && (second..=second + 1).contains(&first), "{first} {second}");
        }
        assert!(40 < shards[0].progress().commit_end.0);
    });
}

#[test]
fn files_are_neither_trimmed_nor_packed_while_they_are_held() {
    test(async {
        let fixture = Fixture::new();
        let limited = Retention { age: HOUR, bytes_max: Some(200 << 10) };
        let handle = fixture.open_with("a", ShardOptions { retention: limited, ..options() }).await;
        let fill = async || {
            for _ in 0..20 {
                handle.append(big()).await.unwrap();
            }
        };
        let mut hold = fixture.engine.hold_files().await;
        fill().await;
        let logs = fixture.engine.snapshot(&mut hold).await.unwrap();
        fill().await;
        fixture.clock.advance(2 * PACK_DELAY);
        tokio::time::sleep(2 * PACK_DELAY).await;
        let copy = fixture.restore(&logs[0], "a").await;
        assert_eq!(read(&copy, 0).await.unwrap().records().count(), 20);
        assert_eq!(handle.start_offset().await, Ok(Offset(0)));

        drop(hold);
        tokio::time::sleep(2 * PACK_DELAY).await;
        assert!(Offset(20) < handle.start_offset().await.unwrap());
    });
}
