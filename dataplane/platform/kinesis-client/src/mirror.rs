//! Copies the records of a stream to a [`Target`], and keeps the order of each partition key.
//!
//! The state is stored after the records that it covers. So a crash loses no record, but the last ones are sent again. Leat
//! recognizes these by their numbers, which come from the source.

use std::pin::pin;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use anyhow::{Context, ensure};
use connectors::StreamRecord;
use model::{Clock, ProducerId, RecordNumber, Serial, SystemClock, UnixMillis, limits};
use processing::{UserRecord, user_records};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::client::Client;
use crate::cursor::{Record, Start};
use crate::reader::{Positions, READS_MAX, StreamReader};

/// Bounds the size of the state.
const SHARDS_MAX: usize = 1_000;
/// The most records for one call of [`Target::put`].
const PUT_RECORDS_MAX: usize = 5_000;
const SAVE_INTERVAL: Duration = Duration::from_secs(1);
/// The interval while only [`State::copied_until`] changes.
const IDLE_SAVE_INTERVAL: Duration = Duration::from_secs(60);
/// A new mirror that begins at the oldest record has a lag near the retention period, without having missed a record.
const EXPIRY_MARGIN: Duration = Duration::from_secs(60);
/// A response with 10 MiB of records, these records, and those of the previous read.
const READ_BYTES: usize = 35 << 20;

/// Where a mirror stores records and its state. Both are durable when a method returns `Ok`.
pub trait Target {
    /// Records with the same partition key must stay in order.
    fn put(&mut self, records: &[StreamRecord]) -> impl Future<Output = anyhow::Result<()>> + Send;

    fn save(&mut self, state: &State) -> impl Future<Output = anyhow::Result<()>> + Send;
}

/// How far a mirror has copied. Later versions must read its JSON.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct State {
    pub stream: String,
    /// Tells the stream from others with the same name.
    stream_created: UnixMillis,
    /// Where shards without a position begin. `None` for the oldest record.
    start: Option<UnixMillis>,
    /// The records that arrived before this time are copied.
    copied_until: Option<UnixMillis>,
    shards: Positions,
}

/// What a running mirror reports.
#[derive(Debug, Default)]
pub struct Progress {
    records: AtomicU64,
    /// Zero while it is unknown.
    copied_until: AtomicU64,
    gaps: AtomicU64,
}

impl Progress {
    /// The records that were copied since the start of this process.
    pub fn records(&self) -> u64 {
        self.records.load(Relaxed)
    }

    /// The records that arrived before this time are copied.
    pub fn copied_until(&self) -> Option<UnixMillis> {
        Some(UnixMillis(self.copied_until.load(Relaxed))).filter(|it| it.0 != 0)
    }

    /// The age of the oldest record that may be missing in the target. It grows while either side fails.
    pub fn lag(&self) -> Option<Duration> {
        Some(SystemClock.now().since(self.copied_until()?))
    }

    pub fn forget_lag(&self) {
        self.copied_until.store(0, Relaxed);
    }

    /// How often the source may have lost records before they were copied.
    pub fn gaps(&self) -> u64 {
        self.gaps.load(Relaxed)
    }
}

pub struct Options<'a> {
    pub stream: &'a str,
    /// Has no effect if the state is about a stream of this name.
    pub start: Start,
    pub state: Option<State>,
    /// Differs from the id of any other mirror into the target, and stays the same as long as the state.
    pub id: u64,
    /// For records in transit. The mirror reads at least one shard at a time.
    pub memory_bytes: usize,
    /// False to end at the newest record.
    pub follows: bool,
    /// False to fail after half a minute of temporary errors.
    pub retries_forever: bool,
    pub progress: &'a Progress,
}

/// Copies until `stop` completes, and then stores the records that were read, and the state.
///
/// # Errors
/// The source or the target fails. Another run can continue with the stored state.
pub async fn run(
    client: &Client,
    options: Options<'_>,
    target: &mut impl Target,
    stop: impl Future<Output = ()>,
) -> anyhow::Result<()> {
    let Options { stream, id, follows, progress, .. } = options;
    let stored = options.state.as_ref().and_then(|state| state.copied_until);
    progress.copied_until.store(stored.map_or(0, |it| it.0), Relaxed);
    let reading = || format!("read stream {stream} at {}", client.origin());
    let (mut reader, state, retention) = open(client, options).await.with_context(reading)?;
    target.save(&state).await?;
    let is_expiring = state.copied_until.is_none();
    let saved = (state.shards.clone(), Instant::now());
    let mut writer = Writer { target, id, state, saved, retention, is_expiring, progress };
    writer.report();
    let (mut stop, mut round) = (pin!(stop), Round::after(Vec::new(), &mut reader));
    let result = loop {
        let next = async {
            if !follows && reader.has_caught_up() {
                return None;
            }
            tokio::select! {
                () = &mut stop => None,
                records = reader.read() => Some(records),
            }
        };
        match tokio::join!(writer.write(round), next) {
            (Err(error), _) => break Err(error),
            (Ok(()), None) => break Ok(()),
            (Ok(()), Some(Err(error))) => break Err(error).with_context(reading),
            (Ok(()), Some(Ok(records))) => round = Round::after(records, &mut reader),
        }
    };
    result.and(writer.target.save(&writer.state).await)
}

/// Returns the reader, the state and the retention period of the source.
async fn open(
    client: &Client,
    options: Options<'_>,
) -> anyhow::Result<(StreamReader, State, Duration)> {
    let Options { stream, progress, .. } = options;
    let reply: Value = client.call("DescribeStreamSummary", &json!({"StreamName": stream})).await?;
    let summary = &reply["StreamDescriptionSummary"];
    // It has no shards yet, and a restore can still change its creation time.
    ensure!(summary["StreamStatus"] != "CREATING", "it is still CREATING");
    let seconds = summary["StreamCreationTimestamp"].as_f64().unwrap_or_default();
    let stream_created = UnixMillis((seconds * 1_000.0).round() as u64);
    let hours = summary["RetentionPeriodHours"].as_u64().unwrap_or(u64::MAX);
    let stored = options.state.filter(|state| state.stream == stream);
    let start =
        stored.as_ref().map_or(options.start, |it| it.start.map_or(Start::Oldest, Start::At));
    let time = match start {
        Start::Now => Some(SystemClock.now()),
        Start::At(time) => Some(time),
        Start::Oldest => None,
    };
    let mut reader = StreamReader::start(client, stream, start).await?;
    let mut copied_until = None;
    match stored {
        Some(state) if state.stream_created == stream_created => {
            reader.continue_at(&state.shards);
            copied_until = state.copied_until;
        }
        Some(_) => {
            progress.gaps.fetch_add(1, Relaxed);
            tracing::warn!(
                "stream {stream} was created again, and is copied from its start; the last records of the earlier \
                 stream may be missing"
            );
        }
        None => {}
    }
    let count = reader.shard_count();
    ensure!(count <= SHARDS_MAX, "it has {count} shards, and a mirror reads at most {SHARDS_MAX}");
    let shards = reader.positions();
    let state =
        State { stream: stream.to_owned(), stream_created, start: time, copied_until, shards };
    let reader = reader.paced((options.memory_bytes / READ_BYTES).clamp(1, READS_MAX));
    let reader = if options.retries_forever { reader.retrying_forever() } else { reader };
    Ok((reader, state, Duration::from_secs(hours.saturating_mul(3_600))))
}

/// The records of one read, and the reader's progress after them.
struct Round {
    records: Vec<Record>,
    positions: Positions,
    read_until: Option<UnixMillis>,
}

impl Round {
    fn after(records: Vec<Record>, reader: &mut StreamReader) -> Round {
        Round { records, positions: reader.positions(), read_until: reader.read_until() }
    }
}

struct Writer<'a, T> {
    target: &'a mut T,
    id: u64,
    state: State,
    /// The positions that were saved last, and when.
    saved: (Positions, Instant),
    retention: Duration,
    /// True from the report of a gap until the mirror is within the retention period again.
    is_expiring: bool,
    progress: &'a Progress,
}

impl<T: Target> Writer<'_, T> {
    async fn write(&mut self, round: Round) -> anyhow::Result<()> {
        let State { stream, stream_created, start, .. } = &self.state;
        let numbers =
            [self.id, stream_created.0, start.unwrap_or_default().0].map(u64::to_le_bytes);
        let source = ProducerId::of(&[stream.as_bytes(), numbers.as_flattened()]);
        let mut records = round.records.into_iter().flat_map(|it| copies(it, source)).peekable();
        while records.peek().is_some() {
            let part: Vec<_> = records.by_ref().take(PUT_RECORDS_MAX).collect();
            self.target.put(&part).await?;
            self.progress.records.fetch_add(part.len() as u64, Relaxed);
        }
        // A slow target can make the source expire the next records.
        self.report();
        self.state.shards = round.positions;
        self.state.copied_until = self.state.copied_until.max(round.read_until);
        self.report();
        let has_moved = self.saved.0 != self.state.shards;
        if self.saved.1.elapsed() >= if has_moved { SAVE_INTERVAL } else { IDLE_SAVE_INTERVAL } {
            self.target.save(&self.state).await?;
            self.saved = (self.state.shards.clone(), Instant::now());
        }
        Ok(())
    }

    fn report(&mut self) {
        let Some(until) = self.state.copied_until else { return };
        self.progress.copied_until.store(until.0, Relaxed);
        let lag = SystemClock.now().since(until);
        if lag + EXPIRY_MARGIN < self.retention {
            self.is_expiring = false;
        } else if self.retention < lag && !self.is_expiring {
            self.is_expiring = true;
            self.progress.gaps.fetch_add(1, Relaxed);
            let (stream, hours) = (&self.state.stream, self.retention.as_secs() / 3_600);
            let minutes = (lag - self.retention).as_secs().div_ceil(60);
            tracing::warn!(
                "stream {stream} keeps its records for {hours} hours, and the mirror is further behind: the records of \
                 {minutes} minutes may have expired before they were copied"
            );
        }
    }
}

/// Splits a record of the Kinesis Producer Library. The target has other shards, and the KCL drops the parts whose keys
/// do not belong to the shard of the whole.
fn copies(record: Record, source: ProducerId) -> impl Iterator<Item = StreamRecord> {
    let Record { shard, partition_key, data, sequence_number, .. } = record;
    let producer = ProducerId::of(&[&source.0, shard.as_bytes()]);
    let copy = move |(UserRecord { partition_key, data }, index)| {
        let serial = Serial::of_sequence_number(&sequence_number, index);
        let key = String::from_utf8_lossy(&partition_key);
        // Streams with automatic distribution have records without a key.
        let key = if key.is_empty() { &*sequence_number } else { &key };
        let partition_key = key.chars().take(limits::PARTITION_KEY_CHARS_MAX).collect();
        StreamRecord {
            partition_key,
            data,
            number: serial.map(|serial| RecordNumber { producer, serial }),
        }
    };
    user_records(partition_key.into(), data).into_iter().zip(0..).map(copy)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::reader::Position;

    #[test]
    fn the_state_keeps_its_format() {
        let text = r#"{"stream":"s","streamCreated":1,"start":null,"copiedUntil":3,"shards":{"a":"end","b":"49"}}"#;
        let state: State = serde_json::from_str(text).unwrap();
        assert_eq!(state.shards["a"], Position::End);
        assert_eq!(state.shards["b"], Position::After("49".into()));
        assert_eq!(serde_json::to_string(&state).unwrap(), text);
    }
}
