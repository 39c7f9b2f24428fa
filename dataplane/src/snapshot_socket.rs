//! The socket over which `leat backup` gets snapshots of the logs from a running `leat standalone`.
//!
//! The server holds the files of its logs for as long as a connection is open, and sends an empty line once it does. It answers
//! each further line with a snapshot, as one line of JSON. The socket has an abstract name, so a crash leaves no file behind.

use std::io::{self, BufRead, Write};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::fs::MetadataExt;
use std::os::unix::net::{SocketAddr, UnixListener, UnixStream};
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use rustix::process::geteuid;
use serde::{Deserialize, Serialize};
use shard::Engine;
use shard_log::LogSnapshot;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::task::{JoinHandle, JoinSet};

const ROOT: u32 = 0;

/// A [`LogSnapshot`] with paths in the data directory.
#[derive(Serialize, Deserialize)]
pub(crate) struct LogFiles {
    pub(crate) segments: Vec<(PathBuf, u64)>,
    pub(crate) witness: (PathBuf, Vec<u8>),
}

/// The name is the same for all paths to the directory.
fn address(data_dir: &Path) -> io::Result<SocketAddr> {
    let directory = std::fs::metadata(data_dir)?;
    SocketAddr::from_abstract_name(format!(
        "leat-snapshots-{}-{}",
        directory.dev(),
        directory.ino()
    ))
}

/// Serves until the task is aborted, which closes all connections.
pub(crate) fn start(data_dir: PathBuf, engine: Engine) -> JoinHandle<()> {
    let listener = address(&data_dir).and_then(|address| {
        let listener = UnixListener::bind_addr(&address)?;
        listener.set_nonblocking(true)?;
        tokio::net::UnixListener::from_std(listener)
    });
    tokio::spawn(async move {
        let listener = match listener {
            Ok(listener) => listener,
            Err(error) => {
                return tracing::warn!(%error, "opening the socket for backups failed, `leat backup` needs a stopped server");
            }
        };
        let mut connections = JoinSet::new();
        loop {
            tokio::select! {
                accepted = listener.accept() => match accepted {
                    Ok((socket, _)) => drop(connections.spawn(serve(socket, data_dir.clone(), engine.clone()))),
                    // Most likely, the process has too many open files.
                    Err(_) => tokio::time::sleep(std::time::Duration::from_secs(1)).await,
                },
                Some(_) = connections.join_next() => {}
            }
        }
    })
}

async fn serve(
    mut socket: tokio::net::UnixStream,
    data_dir: PathBuf,
    engine: Engine,
) -> anyhow::Result<()> {
    let user = socket.peer_cred()?.uid();
    ensure!(user == ROOT || user == geteuid().as_raw());
    let mut hold = engine.hold_files().await;
    tracing::info!(
        "a backup has begun; records are neither packed nor removed from the disk until it ends"
    );
    let relative = |path: PathBuf| path.strip_prefix(&data_dir).unwrap_or(&path).to_owned();
    let files = |LogSnapshot { segments, witness }| LogFiles {
        segments: segments.into_iter().map(|(path, bytes)| (relative(path), bytes)).collect(),
        witness: (relative(witness.0), witness.1),
    };
    let mut line = Vec::new();
    loop {
        line.push(b'\n');
        if socket.write_all(&line).await.is_err() || socket.read_u8().await.is_err() {
            tracing::info!("a backup has ended");
            return Ok(());
        }
        let logs = engine.snapshot(&mut hold).await?;
        line = serde_json::to_vec(&Vec::from_iter(logs.into_iter().map(files)))?;
    }
}

/// A connection to the server. The files of its snapshots stay until this value is dropped.
pub(crate) struct SnapshotClient(io::BufReader<UnixStream>);

impl SnapshotClient {
    /// Waits until the server holds its files.
    pub(crate) fn connect(data_dir: &Path) -> anyhow::Result<SnapshotClient> {
        let socket = UnixStream::connect_addr(&address(data_dir)?).with_context(|| {
            format!(
                "{} is in use, but no `leat standalone` offers backups of it; wait until the server has started, and run this \
                 command on its machine and in its container",
                data_dir.display()
            )
        })?;
        let (own, server) =
            (geteuid().as_raw(), rustix::net::sockopt::socket_peercred(&socket)?.uid.as_raw());
        let owner = std::fs::metadata(data_dir.join("catalog"))?.uid();
        ensure!(
            own == server || own == ROOT && owner == server,
            "the server runs as user {server}; run this command as that user"
        );
        let mut client = SnapshotClient(io::BufReader::new(socket));
        client.read_line()?;
        Ok(client)
    }

    pub(crate) fn take_snapshot(&mut self) -> anyhow::Result<Vec<LogFiles>> {
        // A failure shows when the reply is read.
        let _ = self.0.get_mut().write_all(b"\n");
        Ok(serde_json::from_str(&self.read_line()?)?)
    }

    fn read_line(&mut self) -> anyhow::Result<String> {
        let mut line = String::new();
        let is_complete = self.0.read_line(&mut line).is_ok() && line.ends_with('\n');
        ensure!(is_complete, "the server has stopped during the backup; run the command again");
        Ok(line)
    }
}
