//! The start of a child process, and the messages that it receives.

use std::os::unix::net::UnixStream;
use std::time::Duration;

use child_process::{Process, own_command};
use serde::{Deserialize, Serialize};

use crate::query::{ExportFormat, QuerySettings, ReadPosition, SampledStream};

/// The command of this program that calls [`serve`](super::serve).
pub const COMMAND: &str = "sql-process";
pub(super) const QUERY_TIME_MAX: Duration = Duration::from_mins(15);

pub(super) fn start() -> Result<(Process, UnixStream), String> {
    let mut command = own_command(COMMAND);
    // The stack of each thread counts towards the limit on memory.
    command.env("RAYON_NUM_THREADS", "1");
    Process::start(command).map_err(|error| format!("a process for SQL cannot start: {error}"))
}

/// The first message. Specs are in JSON, because the format of messages cannot leave out fields.
#[derive(Serialize, Deserialize)]
pub(super) enum Task {
    Query(QuerySettings, Option<ExportFormat>),
    Discover(SampledStream),
    Check { spec_json: String, now: u64 },
    Outline { sql_json: String },
}

/// The partition key and the data of each record follow it.
#[derive(Serialize, Deserialize)]
pub(super) struct Batch {
    /// In the order of time.
    pub(super) records: Vec<RecordHeader>,
    /// No record before this time follows.
    pub(super) bound: i64,
    pub(super) position: ReadPosition,
    /// True to ask for the results since the last report.
    pub(super) wants_report: bool,
}

#[derive(Serialize, Deserialize)]
pub(super) struct RecordHeader {
    pub(super) input: usize,
    pub(super) time: i64,
    pub(super) shard: String,
    pub(super) sequence_number: String,
    pub(super) key_bytes: usize,
    pub(super) data_bytes: usize,
}

#[derive(Serialize, Deserialize)]
pub(super) enum Reply {
    /// JSON for the client.
    Line(String),
    /// The query waits for the next batch.
    Ready,
    Ended,
}
