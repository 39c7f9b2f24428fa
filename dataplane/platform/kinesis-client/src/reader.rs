//! Follows all shards of a stream. A shard is read after its parents, so the records of a partition key stay in order.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::{join_all, try_join_all};
use model::{Clock, SystemClock, UnixMillis};
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::time::Instant;

use crate::client::Client;
use crate::cursor::{Cursor, POLL_PAUSE, ReadOptions, Record, Shard, Start};
use crate::error::CallError;
use crate::retry::{RETRY_MAX, Retries};

/// The shards that are read at a time. Each response has up to 10 MiB of records.
pub(crate) const READS_MAX: usize = 8;

/// The position in each shard that was read, by its id.
pub(crate) type Positions = BTreeMap<String, Position>;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Position {
    End,
    /// The sequence number of the last record that was read.
    #[serde(untagged)]
    After(String),
}

pub struct StreamReader {
    client: Client,
    stream: String,
    /// The shards that have not been read to their end.
    cursors: Vec<Cursor>,
    /// Also has the shards that have ended, until they expire.
    known: BTreeSet<String>,
    /// Where shards begin that a later listing adds.
    start_of_children: Start,
    /// Set when a shard has ended, with the ids of its children.
    pending_listing: Option<Vec<String>>,
    listing_retries: Retries,
    options: ReadOptions,
    reads_max: usize,
    first_read: Option<UnixMillis>,
    end: Option<UnixMillis>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ShardList {
    shards: Vec<Shard>,
    next_token: Option<String>,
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
            options: ReadOptions { retry_time: RETRY_MAX, is_paced: false },
            reads_max: READS_MAX,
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
    pub fn retrying_forever(mut self) -> StreamReader {
        self.options.retry_time = Duration::MAX;
        self
    }

    /// Reads at most `reads_max` shards at a time, and within AWS's limits unless the server is Leat.
    pub(crate) fn paced(mut self, reads_max: usize) -> StreamReader {
        self.options.is_paced = !self.client.is_leat();
        StreamReader { reads_max, ..self }
    }

    /// Continues where an earlier reader was. Call it before the first read.
    pub(crate) fn continue_at(&mut self, positions: &Positions) {
        self.cursors.retain(|cursor| positions.get(&cursor.id) != Some(&Position::End));
        for cursor in &mut self.cursors {
            if let Some(Position::After(last)) = positions.get(&cursor.id) {
                cursor.last = Some(last.clone());
            }
        }
        // The children of the last shards may be missing in the listing.
        self.pending_listing = self.cursors.is_empty().then(Vec::new);
    }

    /// The positions after the records that were returned.
    pub(crate) fn positions(&self) -> Positions {
        let mut positions: Positions =
            self.known.iter().map(|id| (id.clone(), Position::End)).collect();
        for Cursor { id, last, .. } in &self.cursors {
            match last {
                Some(last) => positions.insert(id.clone(), Position::After(last.clone())),
                None => positions.remove(id),
            };
        }
        positions
    }

    /// The records that arrived before this time were returned. `None` while a shard waits for its first read.
    pub(crate) fn read_until(&mut self) -> Option<UnixMillis> {
        readable(&mut self.cursors).iter().map(|cursor| cursor.read_until).min()?
    }

    /// The number of shards that can be read now.
    pub(crate) fn shard_count(&mut self) -> usize {
        readable(&mut self.cursors).len()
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
        let due = cursors.into_iter().take(self.reads_max).take_while(|cursor| cursor.due <= now);
        let first_read = *self.first_read.get_or_insert_with(|| SystemClock.now());
        let (client, stream, options) = (&self.client, &self.stream, self.options);
        let reads = due.map(async |cursor| {
            (cursor.read(client, stream, first_read, options).await, cursor.id.clone())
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
        if self.known.is_empty() {
            // A stream that is being created lists no shards yet.
            self.pending_listing.get_or_insert_default();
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
                self.listing_retries.pause("ListShards", error, options.retry_time)?;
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
        let listed = shards.iter().map(|shard| &shard.shard_id);
        let current: BTreeSet<_> = listed.chain(self.cursors.iter().map(|it| &it.id)).collect();
        self.known.retain(|id| current.contains(id));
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
