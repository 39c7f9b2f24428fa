//! Single queries, which people type to look at records. They have no state on disk.
//! `leat sql query` runs them itself, and a server runs them in a [child process](crate::sql_process).
//!
//! A query keeps its first records in memory, and finds its columns in them. Only then is it planned and run.

mod export;
pub mod reply;
mod running;
mod sampling;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use analytics::{PlannedQuery, QueryStream, Relation, Rows, SqlError};
use bytes::Bytes;
use serde::{Deserialize, Serialize};

pub use export::{ExportFormat, is_formula};
use running::RunningQuery;
use sampling::Sampling;
pub use sampling::{discover, streams_in};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct QuerySettings {
    pub text: String,
    pub streams: Vec<SampledStream>,
    /// The types that the user has set, by the paths of members.
    pub types: BTreeMap<String, String>,
    /// True if the input ends.
    pub is_bounded: bool,
    /// The value of `CURRENT_TIMESTAMP`, in milliseconds since 1970.
    pub now: i64,
    pub memory_bytes: usize,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SampledStream {
    pub name: String,
    /// Some of the newest records, which show the members of those to come.
    pub samples: Vec<Vec<u8>>,
    /// Set to read the records as CSV. A line break makes each line one column.
    pub delimiter: Option<char>,
}

/// A record as it is stored.
#[derive(Clone, Debug, Default)]
pub struct QueryRecord {
    /// The position of its stream in the settings.
    pub input: usize,
    pub time: i64,
    pub shard: String,
    pub sequence_number: String,
    pub partition_key: Bytes,
    pub data: Bytes,
}

/// How far the streams were read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReadPosition {
    /// More stored records follow.
    Behind,
    /// Only new records follow.
    CaughtUp,
    End,
}

#[derive(Debug, thiserror::Error)]
pub enum QueryError {
    #[error(transparent)]
    Sql(#[from] SqlError),
    #[error("{0}")]
    Other(String),
}

/// Receives the results of a query.
pub trait QueryOutput {
    /// Comes before all rows. `found` has all members of the streams, also those that the query does not use.
    fn start(&mut self, query: &PlannedQuery, found: &[QueryStream]);
    fn add_rows(&mut self, result: &Relation, rows: &Rows);
}

/// The current results of a query whose groups have no window.
pub struct ShownTable<'a> {
    pub result: &'a Relation,
    /// The first ones of `row_count` rows.
    pub rows: Rows,
    pub row_count: usize,
}

/// The parts of an aggregated record count one by one.
#[derive(Clone, Debug, Default)]
pub struct QueryCounts {
    pub records: u64,
    pub rows: u64,
    /// The records and rows that are missing from the results because of errors.
    pub skipped: u64,
    pub last_error: Option<String>,
}

pub struct Query {
    pub counts: QueryCounts,
    phase: Phase,
}

enum Phase {
    Sampling(Sampling),
    Running(Box<RunningQuery>),
}

impl Query {
    /// # Errors
    /// The syntax of the query or of a type is not valid.
    pub fn new(settings: QuerySettings) -> Result<Query, QueryError> {
        Ok(Query {
            counts: QueryCounts::default(),
            phase: Phase::Sampling(Sampling::new(settings)?),
        })
    }

    /// Takes the next records in the order of time. No record before `bound` follows. Returns true if the query is complete.
    ///
    /// # Errors
    /// The query is not valid, or cannot go on.
    pub fn push(
        &mut self,
        records: Vec<QueryRecord>,
        bound: i64,
        position: ReadPosition,
        out: &mut dyn QueryOutput,
    ) -> Result<bool, QueryError> {
        let is_end = position == ReadPosition::End;
        match &mut self.phase {
            Phase::Running(running) => running.push(records, bound, is_end, &mut self.counts, out),
            Phase::Sampling(sampling) => {
                sampling.add(records);
                if position == ReadPosition::Behind && !sampling.is_full() {
                    return Ok(false);
                }
                let (running, records) = sampling.finish(is_end, out)?;
                self.phase = Phase::Running(Box::new(running));
                self.push(records, bound, position, out)
            }
        }
    }

    /// The table of a query that [updates one](PlannedQuery::is_updating). Its output receives no rows.
    pub fn table(&mut self, rows_max: usize) -> Option<ShownTable<'_>> {
        let Phase::Running(running) = &mut self.phase else { return None };
        running.table(rows_max)
    }

    /// As [`table`](Self::table), if records have updated it since the last call of either.
    pub fn changed_table(&mut self, rows_max: usize) -> Option<ShownTable<'_>> {
        let has_changed = matches!(&self.phase, Phase::Running(running) if running.has_changed);
        has_changed.then(|| self.table(rows_max))?
    }
}

impl QueryCounts {
    fn skip(&mut self, error: String) {
        self.skipped += 1;
        self.last_error = Some(error);
    }
}
