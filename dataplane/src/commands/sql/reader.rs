//! Reads the streams of a query through the AWS API, in the order of arrival.

use std::collections::BTreeMap;
use std::time::Duration;

use analytics_runner::query::{QueryRecord, ReadPosition, SampledStream};
use kinesis_client::{CallError, Client, Record, Start, StreamReader};
use model::{Clock, SystemClock, UnixMillis};

use crate::commands::output::note;

const EMPTY_STREAM_PAUSE: Duration = Duration::from_millis(250);
/// A row is shown this long after its record arrived, so that the rows of all shards are in order.
const DELAY_MS: i64 = 500;
/// The limits for records that wait until other shards have reached their time.
const WAITING_RECORDS_MAX: usize = 1_000_000;
const WAITING_BYTES_MAX: usize = 512 << 20;
/// For each shard.
const SAMPLES: usize = 100;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum InputEnd {
    Never,
    Newest,
    Before(UnixMillis),
}

pub(super) struct QueryReader {
    readers: Vec<StreamReader>,
    end: InputEnd,
    /// Records that later ones of other shards can still precede.
    waiting: Vec<QueryRecord>,
    started: i64,
    /// The last bound.
    reached: i64,
    has_warned: bool,
}

impl QueryReader {
    pub(super) async fn start(
        client: &Client,
        streams: &[String],
        start: Start,
        end: InputEnd,
    ) -> Result<QueryReader, CallError> {
        let (mut readers, started) = (Vec::new(), SystemClock.now().0.cast_signed());
        for stream in streams {
            let reader = StreamReader::start(client, stream, start).await?;
            readers.push(match end {
                InputEnd::Before(end) => reader.ending_before(end),
                InputEnd::Never | InputEnd::Newest => reader,
            });
        }
        Ok(QueryReader {
            readers,
            end,
            waiting: Vec::new(),
            started,
            reached: 0,
            has_warned: false,
        })
    }

    /// Returns the next records, and a time before which no record follows.
    pub(super) async fn read(
        &mut self,
    ) -> Result<(Vec<QueryRecord>, i64, ReadPosition), CallError> {
        let mut bound = self.read_each_shard().await?;
        let is_end =
            self.end != InputEnd::Never && self.readers.iter().all(StreamReader::has_caught_up);
        let is_full = WAITING_RECORDS_MAX < self.waiting.len()
            || WAITING_BYTES_MAX < self.waiting.iter().map(|it| it.data.len()).sum();
        if is_end || is_full {
            bound = self.waiting.iter().map(|it| it.time + 1).fold(bound, i64::max);
        }
        if is_full && !std::mem::replace(&mut self.has_warned, true) {
            note(
                "warning: some shards are far behind others, so their older records get a later ROWTIME",
            );
        }
        let bound = bound.max(self.reached);
        let mut ready = Vec::from_iter(self.waiting.extract_if(.., |it| it.time < bound));
        ready.sort_by_key(|record| record.time);
        ready.iter_mut().for_each(|record| record.time = record.time.max(self.reached));
        self.reached = bound;
        let position = match bound <= self.started {
            _ if is_end => ReadPosition::End,
            true => ReadPosition::Behind,
            false => ReadPosition::CaughtUp,
        };
        Ok((ready, bound, position))
    }

    /// Returns the time before which all records were read.
    async fn read_each_shard(&mut self) -> Result<i64, CallError> {
        let mut bound = SystemClock.now().0.cast_signed() - DELAY_MS;
        for (input, reader) in self.readers.iter_mut().enumerate() {
            let mut last_of_shard = BTreeMap::new();
            for record in reader.read_each_shard().await? {
                let Record { shard, sequence_number, arrival, partition_key, data } = record;
                let (time, partition_key) = (arrival.0.cast_signed(), partition_key.into());
                last_of_shard.insert(shard.clone(), time);
                self.waiting.push(QueryRecord {
                    input,
                    time,
                    shard,
                    sequence_number,
                    partition_key,
                    data,
                });
            }
            // The next page of a shard can have records from the time of its last one on.
            if !reader.has_caught_up() {
                bound = bound.min(last_of_shard.into_values().min().unwrap_or(self.reached));
            }
        }
        Ok(bound)
    }
}

/// Reads some of the newest records. `waits` is true to wait for the first ones of an empty stream.
pub(super) async fn sample(
    client: &Client,
    name: String,
    waits: bool,
) -> Result<SampledStream, CallError> {
    let mut samples = newest_records(client, &name).await?;
    if waits && samples.is_empty() {
        note(&format!("waiting for the first records of {name}"));
        while samples.is_empty() {
            tokio::time::sleep(EMPTY_STREAM_PAUSE).await;
            samples = newest_records(client, &name).await?;
        }
    }
    Ok(SampledStream { name, samples, delimiter: None })
}

/// Records of the last minute, or else of the last hour, the last day or any time.
async fn newest_records(client: &Client, stream: &str) -> Result<Vec<Vec<u8>>, CallError> {
    let ago = |seconds| Start::At(SystemClock.now().saturating_sub(Duration::from_secs(seconds)));
    for start in [ago(60), ago(3600), ago(86_400), Start::Oldest] {
        let records = StreamReader::start(client, stream, start).await?.read_each_shard().await?;
        if !records.is_empty() {
            let shards = records.chunk_by(|one, next| one.shard == next.shard);
            let newest = shards.flat_map(|it| &it[it.len().saturating_sub(SAMPLES)..]);
            return Ok(newest.map(|record| record.data.to_vec()).collect());
        }
    }
    Ok(Vec::new())
}
