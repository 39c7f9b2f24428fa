//! A caller that reads no replies, such as a frozen pod, does not stop the reads of the others.

use tokio::io::{AsyncReadExt, copy, split};

use super::*;

/// Its connections bring only the first bytes of the replies.
struct Frozen(MemoryConnector, Arc<tokio::sync::Notify>);

impl fmt::Display for Frozen {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Connect for Frozen {
    fn connect(&self) -> Pending<'_, io::Result<Box<dyn Connection>>> {
        Box::pin(async move {
            let ((near, far), has_frozen) = (tokio::io::duplex(4096), Arc::clone(&self.1));
            let ((mut calls, mut to_caller), (replies, mut to_node)) =
                (split(far), split(self.0.connect().await?));
            tokio::spawn(async move {
                let mut replies = replies.take(100_000);
                let first_replies = async {
                    copy(&mut replies, &mut to_caller).await.unwrap();
                    has_frozen.notify_one();
                };
                tokio::join!(copy(&mut calls, &mut to_node), first_replies)
            });
            Ok(Box::new(near) as Box<dyn Connection>)
        })
    }
}

#[tokio::test]
async fn small_reads_pass_a_frozen_caller_and_large_ones_have_it_disconnected() {
    let node = Node::new().await;
    for data in [&vec![7; 900_000][..], &vec![8; 900_000], b"recent"] {
        node.local.append(records(&[data])).await.unwrap();
    }
    let has_frozen = Arc::default();
    let connector = Frozen(MemoryConnector(Arc::clone(&node.connections)), Arc::clone(&has_frozen));
    let frozen = remote(Peer::new(connector), SHARD);
    tokio::spawn(async move {
        frozen.read(ReadRequest { wait: Duration::ZERO, ..from(0) }).await.is_ok()
    });
    has_frozen.notified().await;
    let is_disconnected = || node.connections.served.lock().unwrap()[0].is_finished();

    let other = remote(node.peer(), SHARD);
    assert_eq!(read(&other, 2).await, [b"recent"]);
    assert!(!is_disconnected());
    assert_eq!(read(&other, 0).await.len(), 3);
    assert!(is_disconnected());
    node.engine.shutdown().await;
}
