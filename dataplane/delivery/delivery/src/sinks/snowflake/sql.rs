//! Inserts rows with SQL statements, over the protocol of Snowflake's own drivers.
//!
//! A statement inserts all of its rows or none. Its text is constant, and the rows are bound to it as one JSON
//! array. When a row makes a statement fail, the statement is halved until the row is found.

mod response;
mod session;
mod statement;

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use connectors::Secrets;
use model::Clock;
use resource_rules::delivery::SnowflakeSettings;
use tokio::time::Instant;

use self::response::StatementOutcome;
use self::session::Client;
use self::statement::Table;
use super::error::TemporaryError;
use super::row::Rows;
use crate::destination::{Batch, BatchOutcome, Failure};

/// Snowflake accepts texts of up to 16 MiB.
const ROWS_BYTES_MAX: usize = 8 << 20;
/// Snowflake's limit for the rows of a VALUES clause.
const ROWS_MAX: usize = 16_384;
/// The largest number of statements in one attempt. A search for invalid rows may need many.
const STATEMENTS_MAX: usize = 256;
/// The lifetime of cached column descriptions.
const TABLE_AGE_MAX: Duration = Duration::from_secs(60);

pub(super) struct Sql {
    client: Client,
    rows: Rows,
    settings: Arc<SnowflakeSettings>,
    table: Mutex<Option<(Arc<Table>, Instant)>>,
}

impl Sql {
    pub(super) fn new(
        settings: Arc<SnowflakeSettings>,
        rows: Rows,
        secrets: Arc<dyn Secrets>,
        clock: Arc<dyn Clock>,
    ) -> Sql {
        let client = Client::new(Arc::clone(&settings), secrets, clock);
        Sql { client, rows, settings, table: Mutex::new(None) }
    }

    pub(super) async fn attempt(&self, batch: &Batch) -> BatchOutcome {
        let table = match self.table().await {
            Ok(table) => table,
            Err(error) => {
                let attempt = BatchOutcome::retry_all(batch.records.len(), &error.failure);
                return BatchOutcome { pause: error.pause, ..attempt };
            }
        };
        let mut call = DeliveryAttempt {
            sql: self,
            table,
            batch,
            attempt: BatchOutcome::default(),
            statements: 0,
        };
        call.run().await;
        call.attempt
    }

    /// Returns the table's columns, from the cache if they are recent.
    async fn table(&self) -> Result<Arc<Table>, TemporaryError> {
        {
            let cached = self.table.lock().unwrap_or_else(PoisonError::into_inner);
            if let Some((table, since)) = &*cached
                && since.elapsed() < TABLE_AGE_MAX
            {
                return Ok(Arc::clone(table));
            }
        }
        let select = statement::select_all(&self.settings);
        let table = Arc::new(Table::new(&self.settings, self.client.describe(&select).await?)?);
        let cached = Some((Arc::clone(&table), Instant::now()));
        *self.table.lock().unwrap_or_else(PoisonError::into_inner) = cached;
        Ok(table)
    }

    /// Clears the cached columns, because the table may have been changed.
    fn clear_table(&self) {
        *self.table.lock().unwrap_or_else(PoisonError::into_inner) = None;
    }
}

struct DeliveryAttempt<'a> {
    sql: &'a Sql,
    table: Arc<Table>,
    batch: &'a Batch,
    attempt: BatchOutcome,
    statements: usize,
}

impl DeliveryAttempt<'_> {
    async fn run(&mut self) {
        let mut at = 0;
        while at < self.batch.records.len() {
            let (rows, next) = self.next_rows(at);
            at = next;
            if let Err(error) = self.insert(rows).await {
                self.sql.clear_table();
                self.attempt.retry(at..self.batch.records.len(), &error.failure);
                self.attempt.pause = error.pause;
                return;
            }
        }
    }

    /// Returns the rows of the next statement, and the index of the first record after them. Records that do not
    /// fit the table are refused.
    fn next_rows(&mut self, start: usize) -> (Vec<Row>, usize) {
        let (mut rows, mut bytes) = (Vec::new(), 0);
        for (at, record) in self.batch.records.iter().enumerate().skip(start) {
            let row = self.sql.rows.with_members(record, |members| self.table.row(members));
            match row {
                Err(failure) => self.attempt.refused.push((at, failure)),
                Ok(json) if !rows.is_empty() && ROWS_BYTES_MAX < bytes + json.len() => {
                    return (rows, at);
                }
                Ok(json) => {
                    bytes += json.len() + 1;
                    rows.push(Row { at, json });
                }
            }
            if rows.len() == ROWS_MAX {
                return (rows, at + 1);
            }
        }
        (rows, self.batch.records.len())
    }

    /// Inserts rows, and halves statements that contain an invalid row. If Snowflake cannot accept the rows now,
    /// they are marked for a retry.
    async fn insert(&mut self, rows: Vec<Row>) -> Result<(), TemporaryError> {
        let mut waiting: VecDeque<Range<usize>> = std::iter::once(0..rows.len()).collect();
        while let Some(part) = waiting.pop_front() {
            let some = &rows[part.clone()];
            if some.is_empty() {
                continue;
            }
            self.statements += 1;
            let array = statement::array(some.iter().map(|row| &row.json[..]));
            let error = match self.sql.client.run(self.table.insert(), &array).await {
                StatementOutcome::Done => continue,
                StatementOutcome::InvalidRecord(failure) if part.len() == 1 => {
                    self.attempt.refused.push((some[0].at, failure));
                    continue;
                }
                StatementOutcome::InvalidRecord(_) if self.statements < STATEMENTS_MAX => {
                    let middle = part.start + part.len() / 2;
                    waiting.push_front(middle..part.end);
                    waiting.push_front(part.start..middle);
                    continue;
                }
                StatementOutcome::InvalidRecord(failure) => TemporaryError { failure, pause: None },
                StatementOutcome::TemporaryError(error) => error,
            };
            waiting.push_front(part);
            self.retry_rest(&rows, waiting, &error.failure);
            return Err(error);
        }
        Ok(())
    }

    fn retry_rest(&mut self, rows: &[Row], waiting: VecDeque<Range<usize>>, failure: &Failure) {
        let left = waiting.into_iter().flatten().map(|at| (rows[at].at, failure.clone()));
        self.attempt.retry.extend(left);
    }
}

struct Row {
    at: usize,
    json: Vec<u8>,
}

#[cfg(test)]
mod tests;
