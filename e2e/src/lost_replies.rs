//! A proxy in front of Leat that closes the connection instead of passing on every tenth reply to a write. It looks only at
//! bytes, so it works for HTTP/1.1 and HTTP/2, and for JSON and CBOR.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;

const EVERY: usize = 10;
/// Each reply to a write has one of these names.
const MEMBERS: [&[u8]; 2] = [b"SequenceNumber", b"RecordId"];

/// It stops when it is dropped.
pub struct LostReplies {
    pub endpoint: String,
    replies: Arc<AtomicUsize>,
    _runtime: Runtime,
}

impl LostReplies {
    /// # Errors
    /// No port is free.
    pub fn start(server: &str) -> io::Result<LostReplies> {
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0"))?;
        let endpoint = format!("http://{}", listener.local_addr()?);
        let (server, replies) = (server.to_owned(), Arc::<AtomicUsize>::default());
        let counted = Arc::clone(&replies);
        runtime.spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(forward(client, server.clone(), Arc::clone(&counted)));
            }
        });
        Ok(LostReplies { endpoint, replies, _runtime: runtime })
    }

    #[must_use]
    pub fn lost(&self) -> usize {
        self.replies.load(Ordering::Relaxed) / EVERY
    }
}

async fn forward(
    mut client: TcpStream,
    server: String,
    replies: Arc<AtomicUsize>,
) -> io::Result<()> {
    let mut server = TcpStream::connect(server).await?;
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    let ((mut from_client, mut to_client), (mut from_server, mut to_server)) =
        (client.split(), server.split());
    let pass_replies = async {
        let mut bytes = Vec::with_capacity(1 << 20);
        while 0 < from_server.read_buf(&mut bytes).await? {
            let has = |name: &&[u8]| bytes.windows(name.len()).any(|window| window == *name);
            if MEMBERS.iter().any(has)
                && replies.fetch_add(1, Ordering::Relaxed) % EVERY == EVERY - 1
            {
                break;
            }
            to_client.write_all(&bytes).await?;
            bytes.clear();
        }
        Ok(())
    };
    tokio::select! {
        ended = tokio::io::copy(&mut from_client, &mut to_server) => ended.map(drop),
        ended = pass_replies => ended,
    }
}
