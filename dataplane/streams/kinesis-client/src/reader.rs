//! Follows all shards of a stream. A shard is read after its parents, so the records of a partition key stay in order.

use std::collections::BTreeSet;
use std::time::Duration;

use base64_simd::STANDARD;
use bytes::Bytes;
use futures_util::future::{join_all, try_join_all};
use model::{Clock, SystemClock, UnixMillis};
use serde::{Deserialize, Deserializer};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::client::Client;
use crate::error::CallError;
use crate::retry::{RETRY_MAX, Retries};

/// The pause between two reads at the end of a shard, within AWS's limit of five a second.
const POLL_PAUSE: Duration = Duration::from_millis(250);
/// The shards that are read at a time. Each response has up to 10 MiB of records.
const READS_MAX: usize = 8;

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

pub struct StreamReader {
    client: Client,
    stream: String,
    /// The shards that have not been read to their end.
    cursors: Vec<Cursor>,
    /// Also has the shards that have ended.
    known: BTreeSet<String>,
    /// Where shards begin that a later listing adds.
    start_of_children: Start,
    /// Set when a shard has ended, with the ids of its children.
    pending_listing: Option<Vec<String>>,
    listing_retries: Retries,
    retry_time: Duration,
    first_read: Option<UnixMillis>,
    end: Option<UnixMillis>,
}

/// The position in one shard.
struct Cursor {
    id: String,
    parents: Vec<String>,
    start: Start,
    /// The sequence number of the last record that was read. Reading continues there when the iterator has expired.
    last: Option<String>,
    iterator: Option<String>,
    due: Instant,
    has_caught_up: bool,
    /// True after a read in the current call of [`StreamReader::read_each_shard`].
    was_read: bool,
    retries: Retries,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ShardList {
    shards: Vec<Shard>,
    next_token: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Shard {
    shard_id: String,
    parent_shard_id: Option<String>,
    adjacent_parent_shard_id: Option<String>,
    #[serde(default)]
    sequence_number_range: Value,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct IteratorReply {
    shard_iterator: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct RecordsReply {
    records: Vec<Record>,
    next_shard_iterator: Option<String>,
    #[serde(default)]
    millis_behind_latest: u64,
    child_shards: Option<Vec<Shard>>,
}

impl StreamReader {
    /// With [`Start::Now`], the reader returns all records that are written after this call.
    ///
    /// # Errors
    /// The stream does not exist, or the endpoint fails.
    pub async fn start(
        client: &Client,
        stream: &str,
        start: Start,
    ) -> Result<StreamReader, CallError> {
        let now = SystemClock.now();
        let mut reader = StreamReader {
            client: client.clone(),
            stream: stream.to_owned(),
            cursors: Vec::new(),
            known: BTreeSet::new(),
            start_of_children: if start == Start::Now { Start::Oldest } else { start },
            pending_listing: None,
            listing_retries: Retries::default(),
            retry_time: RETRY_MAX,
            first_read: None,
            end: None,
        };
        reader.list_shards(start == Start::Now).await?;
        if start == Start::Now {
            for cursors in readable(&mut reader.cursors).chunks_mut(READS_MAX) {
                try_join_all(cursors.iter_mut().map(|it| it.skip_to_end(client, stream, now)))
                    .await?;
            }
        }
        Ok(reader)
    }

    /// Retries temporary errors without limit, instead of for half a minute.
    #[must_use]
    pub fn retrying_forever(self) -> StreamReader {
        StreamReader { retry_time: Duration::MAX, ..self }
    }

    /// Leaves out the records from this time on. The reader has caught up when it has returned the earlier ones that are stored.
    #[must_use]
    pub fn ending_before(self, end: UnixMillis) -> StreamReader {
        StreamReader { end: Some(end), ..self }
    }

    /// True once the reader has returned all records that were written before its first read.
    #[must_use]
    pub fn has_caught_up(&self) -> bool {
        self.pending_listing.is_none() && self.cursors.iter().all(|cursor| cursor.has_caught_up)
    }

    /// Reads until each shard whose parents have ended was read at least once.
    ///
    /// # Errors
    /// As [`StreamReader::read`].
    pub async fn read_each_shard(&mut self) -> Result<Vec<Record>, CallError> {
        self.cursors.iter_mut().for_each(|cursor| cursor.was_read = false);
        let mut records = Vec::new();
        while self.pending_listing.is_some()
            || readable(&mut self.cursors).iter().any(|it| !it.was_read)
        {
            records.extend(self.read().await?);
        }
        Ok(records)
    }

    /// Waits until shards are due, and reads some of them once. The result can be empty. A temporary error of one shard
    /// does not stop the others.
    ///
    /// # Errors
    /// The error is permanent, as after the deletion of the stream, or the time for retries is over.
    pub async fn read(&mut self) -> Result<Vec<Record>, CallError> {
        let mut cursors = readable(&mut self.cursors);
        cursors.sort_by_key(|cursor| cursor.due);
        let first = cursors.first().map(|cursor| cursor.due);
        tokio::time::sleep_until(first.unwrap_or_else(|| Instant::now() + POLL_PAUSE)).await;
        let now = Instant::now();
        let due = cursors.into_iter().take(READS_MAX).take_while(|cursor| cursor.due <= now);
        let first_read = *self.first_read.get_or_insert_with(|| SystemClock.now());
        let (client, stream, retry_time) = (&self.client, &self.stream, self.retry_time);
        let reads = due.map(async |cursor| {
            (cursor.read(client, stream, first_read, retry_time).await, cursor.id.clone())
        });
        let mut records = Vec::new();
        for (reply, shard) in join_all(reads).await {
            let Some(reply) = reply? else { continue };
            let named = |record| Record { shard: shard.clone(), ..record };
            let is_wanted = |record: &Record| self.end.is_none_or(|end| record.arrival < end);
            let has_reached_end = !reply.records.last().is_none_or(is_wanted);
            records.extend(reply.records.into_iter().filter(is_wanted).map(named));
            if has_reached_end {
                self.cursors.retain(|cursor| cursor.id != shard);
            } else if reply.next_shard_iterator.is_none() {
                self.cursors.retain(|cursor| cursor.id != shard);
                let children = reply.child_shards.into_iter().flatten().map(|it| it.shard_id);
                self.pending_listing.get_or_insert_default().extend(children);
            }
        }
        if let Some(mut children) = self.pending_listing.take() {
            let listed = self.list_shards(false).await;
            // The listing can lag behind the end of a shard.
            children.retain(|child| !self.known.contains(child));
            let lacks_shards = self.cursors.is_empty() && self.end.is_none();
            if listed.is_err() || !children.is_empty() || lacks_shards {
                self.pending_listing = Some(children);
            }
            // A permanent error waits until the caller has the records.
            if let (Err(error), true) = (listed, records.is_empty()) {
                self.listing_retries.pause("ListShards", error, retry_time)?;
            }
        }
        Ok(records)
    }

    /// Adds the shards that are not known yet.
    async fn list_shards(&mut self, skips_closed: bool) -> Result<(), CallError> {
        let (mut shards, mut request) = (Vec::new(), json!({"StreamName": self.stream}));
        loop {
            let page: ShardList = self.client.call("ListShards", &request).await?;
            shards.extend(page.shards);
            let Some(token) = page.next_token else { break };
            request = json!({"NextToken": token});
        }
        for shard in shards {
            let is_closed = shard.sequence_number_range["EndingSequenceNumber"].is_string();
            if self.known.insert(shard.shard_id.clone()) && !(skips_closed && is_closed) {
                self.cursors.push(Cursor::new(shard, self.start_of_children));
            }
        }
        Ok(())
    }
}

/// The shards whose parents have ended.
fn readable(cursors: &mut [Cursor]) -> Vec<&mut Cursor> {
    let unfinished: BTreeSet<String> = cursors.iter().map(|cursor| cursor.id.clone()).collect();
    let is_next = |cursor: &&mut Cursor| !cursor.parents.iter().any(|it| unfinished.contains(it));
    cursors.iter_mut().filter(is_next).collect()
}

impl Cursor {
    fn new(shard: Shard, start: Start) -> Cursor {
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
            retries: Retries::default(),
        }
    }

    async fn skip_to_end(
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
    async fn read(
        &mut self,
        client: &Client,
        stream: &str,
        first_read: UnixMillis,
        retry_time: Duration,
    ) -> Result<Option<RecordsReply>, CallError> {
        let reply = match self.get_records(client, stream).await {
            Ok(reply) => reply,
            Err(error) if error.is("ExpiredIteratorException") => {
                self.iterator = None;
                return Ok(None);
            }
            Err(error) => {
                let call = format!("GetRecords from {} of {stream}", self.id);
                self.due = Instant::now() + self.retries.pause(&call, error, retry_time)?;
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
        let pause = if is_at_end || reply.records.is_empty() { POLL_PAUSE } else { Duration::ZERO };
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
