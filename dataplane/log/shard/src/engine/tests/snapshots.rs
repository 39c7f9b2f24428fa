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
        let watched = first.clone();
        let writing = spawn_local(async move {
            loop {
                // The actor of this shard has many other messages before that of a snapshot.
                join_all((0..3).map(|_| first.append(records(&["x"])))).await;
                second.append(records(&["x"; 3])).await.unwrap();
            }
        });
        let mut snapshots = Vec::new();
        for pause in 0..40 {
            for _ in 0..pause {
                yield_now().await;
            }
            let before = watched.progress().commit_end.0;
            snapshots.push((before, fixture.engine.snapshot(&mut hold).await.unwrap()));
        }
        writing.abort();
        for (number, (before, logs)) in snapshots.iter().enumerate() {
            let end = async |at: usize| {
                let copy = fixture.restore(&logs[at], &format!("{number}-{at}")).await;
                assert_eq!(copy.progress().unavailable, None);
                copy.progress().commit_end.0
            };
            let (first, second) = (end(0).await, end(1).await);
            assert!(*before <= first && (second..=second + 3).contains(&first), "{first} {second}");
        }
        assert!(30 < watched.progress().commit_end.0);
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
