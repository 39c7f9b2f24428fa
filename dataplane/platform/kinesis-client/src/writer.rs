//! Writes records in batches, so that those with the same partition key stay in order, also when some are retried.
//!
//! One request is under way at a time. If Leat refuses a record, it refuses the later ones of that shard in the request,
//! too. Other servers do not promise that, so their requests have at most one record for each key.
//!
//! A request whose outcome is unknown is repeated unchanged, so that Leat recognizes it.

use std::collections::HashSet;
use std::time::Duration;

use base64_simd::STANDARD;
use http::StatusCode;
use model::{RecordNumber, limits};
use serde::Deserialize;
use serde_json::json;

use crate::client::Client;
use crate::error::CallError;
use crate::invocation::Invocation;
use crate::retry::{PAUSE_FIRST, Retries};

/// The limit of PutRecords in older servers.
const BATCH_BYTES_MAX: usize = 5 << 20;
/// A larger record can exceed the limit of its stream. It is sent alone, so that the error is about this record.
const SHARED_BYTES_MAX: usize = (limits::RECORD_KIB_DEFAULT as usize) << 10;
/// Enough to fill a request with different keys.
const QUEUED_RECORDS_MAX: usize = 5_000;
const QUEUED_BYTES_MAX: usize = 8 << 20;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewRecord {
    pub key: String,
    pub data: Vec<u8>,
    /// Identifies the record for the caller, as a line number does.
    pub number: u64,
}

impl NewRecord {
    fn bytes(&self) -> usize {
        self.key.len() + self.data.len()
    }
}

struct Queued {
    record: NewRecord,
    producer_number: Option<RecordNumber>,
    /// True after an attempt with an unknown outcome.
    may_be_stored: bool,
    is_written: bool,
}

pub struct StreamWriter {
    client: Client,
    stream: String,
    queue: Vec<Queued>,
    queued_bytes: usize,
    retries: Retries,
    retry_time: Duration,
    written: u64,
    repeated: u64,
    /// The highest number of a record that is or may be stored.
    last_sent: Option<u64>,
    /// The request to repeat, with the positions of its records in the queue.
    in_doubt: Option<(Vec<usize>, Invocation)>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct PutReply {
    records: Vec<PutResult>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct PutResult {
    error_code: Option<String>,
    error_message: Option<String>,
}

impl StreamWriter {
    /// The writer fails when it could not write any record for `retry_time`.
    #[must_use]
    pub fn new(client: Client, stream: &str, retry_time: Duration) -> StreamWriter {
        StreamWriter {
            client,
            stream: stream.to_owned(),
            queue: Vec::new(),
            queued_bytes: 0,
            retries: Retries::default(),
            retry_time,
            written: 0,
            repeated: 0,
            last_sent: None,
            in_doubt: None,
        }
    }

    /// Adds a record to the queue. The caller limits the queue with [`StreamWriter::has_room`].
    pub fn push(&mut self, record: NewRecord) {
        self.push_numbered(record, None);
    }

    /// Leat stores a record with a producer's number once, also if another writer has sent it.
    pub fn push_numbered(&mut self, record: NewRecord, producer_number: Option<RecordNumber>) {
        self.queued_bytes += record.bytes();
        self.queue.push(Queued {
            record,
            producer_number,
            may_be_stored: false,
            is_written: false,
        });
    }

    #[must_use]
    pub fn has_room(&self) -> bool {
        self.queue.len() < QUEUED_RECORDS_MAX && self.queued_bytes < QUEUED_BYTES_MAX
    }

    /// The number of the first record in the queue.
    #[must_use]
    pub fn first_unwritten(&self) -> Option<u64> {
        self.queue.first().map(|queued| queued.record.number)
    }

    /// The number of the last record that is or may be stored, unless it is before the first unwritten one.
    #[must_use]
    pub fn last_sent_ahead(&self) -> Option<u64> {
        self.last_sent.filter(|last| self.first_unwritten().is_some_and(|first| first <= *last))
    }

    /// The count of acknowledged records.
    #[must_use]
    pub fn written(&self) -> u64 {
        self.written
    }

    /// The count of acknowledged records that were sent again after an attempt with an unknown outcome.
    #[must_use]
    pub fn repeated(&self) -> u64 {
        self.repeated
    }

    /// Writes all records of the queue.
    ///
    /// # Errors
    /// As [`StreamWriter::send_batch`].
    pub async fn flush(&mut self) -> Result<(), CallError> {
        while !self.queue.is_empty() {
            self.send_batch().await?;
        }
        Ok(())
    }

    /// Sends one request, and pauses if records have failed. These stay in the queue, which must not be empty.
    ///
    /// # Errors
    /// The error is permanent, or the time for retries is over.
    pub async fn send_batch(&mut self) -> Result<(), CallError> {
        let new = || (select_batch(&self.queue, self.client.is_leat()), Invocation::random());
        let (batch, mut invocation) = self.in_doubt.take().unwrap_or_else(new);
        let last = batch.last().map(|at| self.queue[*at].record.number);
        let sent_before = self.last_sent;
        // Before the call, because the caller can drop this future.
        self.last_sent = sent_before.max(last);
        let (headers, body) = (invocation.next_attempt(), self.encode(&batch).into());
        let reply = self.client.send("PutRecords", &headers, body).await;
        let reply = reply.and_then(|reply| self.client.decode("PutRecords", &reply));
        let written_before = self.written;
        let error = match reply {
            Ok(PutReply { records }) if records.len() == batch.len() => {
                self.settle(&batch, records)
            }
            Ok(_) => {
                Some(CallError::Invalid("PutRecords returned too few or too many results".into()))
            }
            Err(error) if error.is_outcome_unknown() => {
                batch.iter().for_each(|at| self.queue[*at].may_be_stored = true);
                Some(error)
            }
            Err(error) => {
                self.last_sent = sent_before;
                Some(error)
            }
        };
        let has_progressed = written_before < self.written;
        if has_progressed {
            self.retries = Retries::default();
        } else if batch.iter().any(|at| self.queue[*at].may_be_stored) {
            self.in_doubt = Some((batch, invocation));
        }
        let pause = match error {
            None => return Ok(()),
            Some(_) if has_progressed => PAUSE_FIRST,
            Some(error) => {
                let call = format!("PutRecords to {}", self.stream);
                self.retries.pause(&call, error, self.client.retry_time(self.retry_time))?
            }
        };
        tokio::time::sleep(pause).await;
        Ok(())
    }

    fn encode(&self, batch: &[usize]) -> String {
        let mut body = format!(r#"{{"StreamName":{},"Records":["#, json!(self.stream));
        for at in batch {
            let NewRecord { key, data, .. } = &self.queue[*at].record;
            body += &format!(r#"{{"PartitionKey":{},"Data":""#, json!(key));
            STANDARD.encode_append(data, &mut body);
            body += r#""},"#;
        }
        body.pop();
        body.push(']');
        let numbers: Option<Vec<_>> =
            batch.iter().map(|at| self.queue[*at].producer_number).collect();
        if let Some(numbers) = numbers.filter(|_| self.client.is_leat()) {
            let mut encoded = Vec::new();
            numbers.iter().for_each(|number| number.encode(&mut encoded));
            body += &format!(r#","LeatNumbers":"{}""#, STANDARD.encode_to_string(encoded));
        }
        body + "}"
    }

    /// Removes the written records from the queue. Returns the error of the first other one.
    fn settle(&mut self, batch: &[usize], results: Vec<PutResult>) -> Option<CallError> {
        let mut first_error = None;
        for (at, PutResult { error_code, error_message }) in batch.iter().zip(results) {
            let queued = &mut self.queue[*at];
            if let Some(code) = error_code {
                queued.may_be_stored |= code == "InternalFailure";
                // All errors of single records are temporary.
                let status = StatusCode::SERVICE_UNAVAILABLE;
                let message = error_message.unwrap_or_default();
                first_error.get_or_insert(CallError::Refused { status, code, message });
            } else {
                queued.is_written = true;
                self.written += 1;
                self.repeated += u64::from(queued.may_be_stored);
                self.queued_bytes -= queued.record.bytes();
            }
        }
        self.queue.retain(|queued| !queued.is_written);
        first_error
    }
}

/// The positions in the queue of the records for the next request.
fn select_batch(queue: &[Queued], allows_equal_keys: bool) -> Vec<usize> {
    let (mut batch, mut bytes, mut keys) = (Vec::new(), 0, HashSet::new());
    for (at, Queued { record, .. }) in queue.iter().enumerate() {
        if SHARED_BYTES_MAX < record.bytes() {
            return if at == 0 { vec![at] } else { batch };
        }
        if allows_equal_keys || keys.insert(&record.key) {
            bytes += record.bytes();
            if BATCH_BYTES_MAX < bytes || batch.len() == limits::PUT_RECORDS_MAX {
                break;
            }
            batch.push(at);
        }
    }
    batch
}

#[cfg(test)]
mod tests {
    use super::*;

    fn batch(records: &[(&str, usize)], allows_equal_keys: bool) -> Vec<usize> {
        let queued = |(key, bytes): &(&str, usize)| Queued {
            record: NewRecord { key: (*key).to_owned(), data: vec![0; *bytes], number: 0 },
            producer_number: None,
            may_be_stored: false,
            is_written: false,
        };
        select_batch(&records.iter().map(queued).collect::<Vec<_>>(), allows_equal_keys)
    }

    #[test]
    fn other_servers_get_one_record_of_each_key_in_a_request() {
        let records = [("a", 1), ("b", 1), ("a", 1), ("c", 1), ("b", 1)];
        assert_eq!(batch(&records, false), [0, 1, 3]);
        assert_eq!(batch(&records, true), [0, 1, 2, 3, 4]);
    }

    #[test]
    fn a_request_stays_within_the_limits() {
        assert_eq!(batch(&[("a", 1); 600], true).len(), 500);
        assert_eq!(batch(&[("a", 1_000_000); 8], true).len(), 5);
        assert_eq!(batch(&[("a", 1), ("b", 2 << 20), ("c", 1)], true), [0]);
        assert_eq!(batch(&[("b", 10 << 20), ("c", 1)], true), [0]);
    }
}
