//! Reads one shard of a stream.

use std::time::Duration;

use base64_simd::STANDARD;
use bytes::Bytes;
use model::{Clock, SystemClock, UnixMillis, limits};
use serde::{Deserialize, Deserializer};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::client::Client;
use crate::error::CallError;
use crate::retry::Retries;

/// The pause between two reads at the end of a shard, within AWS's limit of five a second.
pub(crate) const POLL_PAUSE: Duration = Duration::from_millis(250);
/// Leaves four of the five calls to other consumers.
const PACED_PAUSE: Duration = Duration::from_secs(1);

/// Where reading begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    Now,
    Oldest,
    At(UnixMillis),
}

#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Record {
    #[serde(skip)]
    pub shard: String,
    pub sequence_number: String,
    #[serde(rename = "ApproximateArrivalTimestamp", deserialize_with = "from_seconds")]
    pub arrival: UnixMillis,
    #[serde(default)]
    pub partition_key: String,
    #[serde(deserialize_with = "from_base64")]
    pub data: Bytes,
}

#[derive(Clone, Copy)]
pub(crate) struct ReadOptions {
    pub(crate) retry_time: Duration,
    /// True to stay within AWS's limits also while the reader is behind.
    pub(crate) is_paced: bool,
}

/// The position in one shard.
pub(crate) struct Cursor {
    pub(crate) id: String,
    pub(crate) parents: Vec<String>,
    start: Start,
    /// The sequence number of the last record that was read. Reading continues there when the iterator has expired.
    pub(crate) last: Option<String>,
    iterator: Option<String>,
    pub(crate) due: Instant,
    pub(crate) has_caught_up: bool,
    /// True after a read in the current call of [`StreamReader::read_each_shard`].
    pub(crate) was_read: bool,
    /// The records that arrived before this time were read. `None` before the first read.
    pub(crate) read_until: Option<UnixMillis>,
    retries: Retries,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Shard {
    pub(crate) shard_id: String,
    parent_shard_id: Option<String>,
    adjacent_parent_shard_id: Option<String>,
    #[serde(default)]
    pub(crate) sequence_number_range: Value,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct IteratorReply {
    shard_iterator: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct RecordsReply {
    pub(crate) records: Vec<Record>,
    pub(crate) next_shard_iterator: Option<String>,
    #[serde(default)]
    millis_behind_latest: u64,
    pub(crate) child_shards: Option<Vec<Shard>>,
}

impl Cursor {
    pub(crate) fn new(shard: Shard, start: Start) -> Cursor {
        let parents = [shard.parent_shard_id, shard.adjacent_parent_shard_id];
        Cursor {
            id: shard.shard_id,
            parents: parents.into_iter().flatten().collect(),
            start,
            last: None,
            iterator: None,
            due: Instant::now(),
            has_caught_up: false,
            was_read: false,
            read_until: None,
            retries: Retries::default(),
        }
    }

    pub(crate) async fn skip_to_end(
        &mut self,
        client: &Client,
        stream: &str,
        now: UnixMillis,
    ) -> Result<(), CallError> {
        self.start = Start::Now;
        let reply: IteratorReply = client.call("GetShardIterator", &self.position(stream)).await?;
        // A later iterator must not skip the records in between.
        (self.iterator, self.start) = (Some(reply.shard_iterator), Start::At(now));
        Ok(())
    }

    /// The request for an iterator.
    fn position(&self, stream: &str) -> Value {
        let mut request = json!({"StreamName": stream, "ShardId": self.id});
        request["ShardIteratorType"] = json!(match (&self.last, self.start) {
            (Some(last), _) => {
                request["StartingSequenceNumber"] = json!(last);
                "AFTER_SEQUENCE_NUMBER"
            }
            (None, Start::At(time)) => {
                request["Timestamp"] = json!(time.0 as f64 / 1_000.0);
                "AT_TIMESTAMP"
            }
            (None, Start::Oldest) => "TRIM_HORIZON",
            (None, Start::Now) => "LATEST",
        });
        request
    }

    /// Returns `None` after a temporary error.
    pub(crate) async fn read(
        &mut self,
        client: &Client,
        stream: &str,
        first_read: UnixMillis,
        options: ReadOptions,
    ) -> Result<Option<RecordsReply>, CallError> {
        let requested = SystemClock.now();
        let reply = match self.get_records(client, stream).await {
            Ok(reply) => reply,
            Err(error) if error.is("ExpiredIteratorException") => {
                self.iterator = None;
                return Ok(None);
            }
            Err(error) => {
                let call = format!("GetRecords from {} of {stream}", self.id);
                let pause_min = if options.is_paced { PACED_PAUSE } else { Duration::ZERO };
                let pause = self.retries.pause(&call, error, options.retry_time)?;
                self.due = Instant::now() + pause.max(pause_min);
                return Ok(None);
            }
        };
        self.retries = Retries::default();
        self.iterator.clone_from(&reply.next_shard_iterator);
        if let Some(record) = reply.records.last() {
            self.last = Some(record.sequence_number.clone());
        }
        // A lag of 0 alone is not enough: AWS rounds it, and may report the end of a shard only in the next response.
        let is_at_end = reply.millis_behind_latest == 0
            && reply.records.last().is_none_or(|record| first_read < record.arrival);
        self.has_caught_up |= is_at_end;
        self.was_read = true;
        let behind = Duration::from_millis(reply.millis_behind_latest);
        let last = reply.records.last().filter(|_| !is_at_end);
        self.read_until = Some(last.map_or(requested.saturating_sub(behind), |it| it.arrival));
        let pause = match reply.records.as_slice() {
            // AWS returns many empty responses on the way through a shard with few records.
            [] if !is_at_end => POLL_PAUSE,
            records if options.is_paced => paced_pause(records),
            _ if is_at_end => POLL_PAUSE,
            _ => Duration::ZERO,
        };
        self.due = Instant::now() + pause;
        Ok(Some(reply))
    }

    async fn get_records(&self, client: &Client, stream: &str) -> Result<RecordsReply, CallError> {
        let iterator = match &self.iterator {
            Some(iterator) => iterator.clone(),
            None => {
                let request = self.position(stream).to_string().into();
                client.call_once::<IteratorReply>("GetShardIterator", request).await?.shard_iterator
            }
        };
        client.call_once("GetRecords", json!({"ShardIterator": iterator}).to_string().into()).await
    }
}

fn from_seconds<'de, D: Deserializer<'de>>(deserializer: D) -> Result<UnixMillis, D::Error> {
    Ok(UnixMillis((f64::deserialize(deserializer)? * 1_000.0).round() as u64))
}

fn from_base64<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Bytes, D::Error> {
    let decoded = STANDARD.decode_to_vec(String::deserialize(deserializer)?);
    decoded.map(Bytes::from).map_err(serde::de::Error::custom)
}

/// The time in which a shard on AWS allows these records to be read.
fn paced_pause(records: &[Record]) -> Duration {
    let bytes: usize = records.iter().map(|it| it.partition_key.len() + it.data.len()).sum();
    let seconds = bytes as f64 / limits::SHARD_READ_BYTES_PER_SECOND as f64;
    Duration::from_secs_f64(seconds).max(PACED_PAUSE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_paced_reader_takes_at_most_two_mebibytes_a_second() {
        let record = Record {
            shard: String::new(),
            sequence_number: String::new(),
            arrival: UnixMillis(0),
            partition_key: "k".into(),
            data: vec![0; (1 << 20) - 1].into(),
        };
        let pause = |count| paced_pause(&vec![record.clone(); count]).as_secs();
        assert_eq!([0, 2, 10].map(pause), [1, 1, 5]);
    }
}
