//! The server's side of a query: it reads the streams, and feeds the child process.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use catalog::Catalog;
use child_process::message;
use model::{Clock, StreamName, UnixMillis};
use serde::Serialize;
use shard::Shards;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::UnixStream;
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::message::{Batch, QUERY_TIME_MAX, RecordHeader, Reply, Task, start};
use crate::progress::to_signed;
use crate::query::reply::{QueryEnd, QueryMessage};
use crate::query::{ExportFormat, QuerySettings, ReadPosition};
use crate::source::{InputReader, RecordRun, SourceError};

const REPORT_INTERVAL: Duration = Duration::from_millis(500);
/// The pause between reads once the query has caught up.
const READ_PAUSE: Duration = Duration::from_millis(250);
/// A batch ends with the records of the time at which it reaches this size.
const BATCH_BYTES: usize = 1 << 20;

/// A query and what it reads.
pub struct Session {
    pub settings: QuerySettings,
    /// Set to send all rows as the text of a file.
    pub export: Option<ExportFormat>,
    /// The streams of the settings.
    pub streams: Vec<StreamName>,
    /// Earlier records are not read.
    pub from: UnixMillis,
    /// Records from this time on are not read.
    pub until: Option<UnixMillis>,
    pub catalog: Arc<dyn Catalog>,
    pub shards: Shards,
    pub clock: Arc<dyn Clock>,
}

/// Why a query has ended.
enum End {
    /// The client has the reason, or has left.
    Reported,
    Process,
    Source(SourceError),
}

impl From<io::Error> for End {
    fn from(_: io::Error) -> End {
        End::Process
    }
}

impl Session {
    /// Sends lines of JSON until the query ends, or `lines` is closed. The last line says why the query has ended.
    pub async fn run(self, lines: mpsc::Sender<Bytes>) {
        let message = tokio::select! {
            message = self.run_process(&lines) => message,
            () = tokio::time::sleep(QUERY_TIME_MAX) => {
                Some(format!("A query runs for at most {} minutes. To run longer, create an application.", QUERY_TIME_MAX.as_secs() / 60))
            }
            () = lines.closed() => None,
        };
        if let Some(message) = message {
            let line =
                QueryMessage::End { end: QueryEnd { message, ..QueryEnd::default() } }.to_line();
            // The client may have left, or have stopped reading.
            let _ = lines.send_timeout(line.into(), REPORT_INTERVAL * 10).await;
        }
    }

    /// Returns the reason for the end, unless the client has it.
    async fn run_process(&self, lines: &mpsc::Sender<Bytes>) -> Option<String> {
        let (mut process, socket) = match start() {
            Ok(started) => started,
            Err(message) => return Some(message),
        };
        let socket = match socket.set_nonblocking(true).and_then(|()| UnixStream::from_std(socket))
        {
            Ok(socket) => socket,
            Err(error) => return Some(error.to_string()),
        };
        let mut child = Child { socket, lines, next_report: Instant::now() };
        match self.feed(&mut child).await.err()? {
            End::Reported => None,
            End::Source(error) => Some(format!("A stream cannot be read: {error}")),
            End::Process if process.end() == child_process::ENDED_FOR_MEMORY => {
                Some("The server has no memory for the query now. Try again later.".to_owned())
            }
            End::Process => Some(format!(
                "The query has needed more than {} MiB of memory, or has crashed ({}).",
                self.settings.memory_bytes >> 20,
                process.end()
            )),
        }
    }

    async fn feed(&self, child: &mut Child<'_>) -> Result<(), End> {
        child.exchange(&Task::Query(self.settings.clone(), self.export), &[]).await?;
        let reader = |name: &StreamName| {
            let (catalog, shards) = (Arc::clone(&self.catalog), self.shards.clone());
            InputReader::new(
                catalog,
                shards,
                name.clone(),
                self.from,
                None,
                self.settings.memory_bytes / self.streams.len(),
            )
        };
        let mut readers: Vec<InputReader> = self.streams.iter().map(reader).collect();
        let mut reached = UnixMillis(0);
        loop {
            let now = self.clock.now();
            let mut bound = self.until.map_or(now, |until| until.min(now));
            for reader in &mut readers {
                bound = bound.min(reader.read(now).await.map_err(End::Source)?);
            }
            let mut runs = Vec::new();
            for (input, reader) in readers.iter_mut().enumerate() {
                runs.extend(reader.take_before(bound).into_iter().map(|run| (input, run)));
            }
            runs.sort_by_key(|(_, run)| run.time);
            // The engine cannot go back with a clock.
            runs.iter_mut().for_each(|(_, run)| run.time = run.time.max(reached));
            reached = reached.max(bound);
            let position = match to_signed(bound) < self.settings.now {
                _ if Some(bound) == self.until => ReadPosition::End,
                true => ReadPosition::Behind,
                false => ReadPosition::CaughtUp,
            };
            child.push(runs, reached, position).await?;
            if bound == now {
                tokio::time::sleep(READ_PAUSE).await;
            }
        }
    }
}

/// The connection to the process, and the way of its replies to the client.
struct Child<'a> {
    socket: UnixStream,
    lines: &'a mpsc::Sender<Bytes>,
    next_report: Instant,
}

impl Child<'_> {
    /// Sends the records of each input before `bound`, in batches.
    async fn push(
        &mut self,
        runs: Vec<(usize, RecordRun)>,
        bound: UnixMillis,
        position: ReadPosition,
    ) -> Result<(), End> {
        let (mut records, mut bytes) = (Vec::new(), Vec::new());
        for (input, run) in runs {
            if BATCH_BYTES <= bytes.len() + records.len() * size_of::<RecordHeader>() {
                self.send_batch(
                    std::mem::take(&mut records),
                    &bytes,
                    run.time,
                    ReadPosition::Behind,
                )
                .await?;
                bytes.clear();
            }
            for record in &run.records {
                records.push(RecordHeader {
                    input,
                    time: to_signed(run.time),
                    shard: run.shard.to_string(),
                    sequence_number: run.sequence_number(record).to_string(),
                    key_bytes: record.partition_key.len(),
                    data_bytes: record.data.len(),
                });
                bytes.extend_from_slice(&record.partition_key);
                bytes.extend_from_slice(&record.data);
            }
        }
        self.send_batch(records, &bytes, bound, position).await
    }

    async fn send_batch(
        &mut self,
        records: Vec<RecordHeader>,
        bytes: &[u8],
        bound: UnixMillis,
        position: ReadPosition,
    ) -> Result<(), End> {
        let wants_report = self.next_report <= Instant::now();
        if wants_report {
            self.next_report = Instant::now() + REPORT_INTERVAL;
        }
        self.exchange(&Batch { records, bound: to_signed(bound), position, wants_report }, bytes)
            .await
    }

    async fn exchange(&mut self, request: &impl Serialize, bytes: &[u8]) -> Result<(), End> {
        let mut framed = Vec::new();
        message::write(&mut framed, request)?;
        self.socket.write_all(&framed).await?;
        self.socket.write_all(bytes).await?;
        loop {
            let length = self.socket.read_u32_le().await?;
            let mut framed = length.to_le_bytes().to_vec();
            (&mut self.socket).take(length.into()).read_to_end(&mut framed).await?;
            match message::read(&mut &*framed, usize::MAX)? {
                Reply::Line(line) => {
                    self.lines.send(line.into()).await.map_err(|_| End::Reported)?
                }
                Reply::Ready => return Ok(()),
                Reply::Ended => return Err(End::Reported),
            }
        }
    }
}
