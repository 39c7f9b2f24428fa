//! The calls to the shard of a table.

use std::ops::{ControlFlow, Range};
use std::time::Duration;

use model::Offset;
use shard::{AppendError, Lease, RETENTION_HOLD, ReadRequest, ShardHandle};

use crate::error::TableError;
use crate::record::TableRecord;

const READ_BYTES_MAX: usize = 1 << 20;
const READ_RECORDS_MAX: usize = 1_000;
const ATTEMPTS_MAX: usize = 3;

pub(crate) struct TableLog(pub(crate) ShardHandle);

impl TableLog {
    /// The offset after all records that were acknowledged before this call. A majority of the replicas confirms it.
    pub(crate) async fn end(&self) -> Result<u64, TableError> {
        Ok(self.0.end_offset().await.map_err(TableError::unavailable)?.0)
    }

    /// The offset of the oldest record.
    pub(crate) async fn start(&self) -> Result<u64, TableError> {
        Ok(self.0.start_offset().await.map_err(TableError::unavailable)?.0)
    }

    /// The offset from which on the shard keeps all records.
    pub(crate) async fn held_start(&self) -> Result<u64, TableError> {
        let hold = self.0.checkpoint(RETENTION_HOLD).await.map_err(TableError::unavailable)?;
        let start = self.start().await?;
        if hold.is_none() {
            self.hold(start).await?;
        }
        Ok(hold.unwrap_or_default().0.max(start))
    }

    /// Lets the shard delete the records before `offset`, and no others.
    pub(crate) async fn hold(&self, offset: u64) -> Result<(), TableError> {
        // All processes are the same holder. A late call can only move the hold back, which keeps more records.
        let lease = Lease { consumer: RETENTION_HOLD.to_owned(), holder: 0 };
        self.0.claim(&lease, Duration::ZERO).await.map_err(TableError::unavailable)?;
        self.0
            .set_checkpoint(&lease, RETENTION_HOLD, Offset(offset))
            .await
            .map_err(TableError::unavailable)
    }

    /// Returns an offset of the record, which the log can have more than once.
    pub(crate) async fn append(&self, record: &TableRecord<'_>) -> Result<u64, TableError> {
        let mut attempt = 1;
        loop {
            match self.0.append(record.to_buffer()).await {
                Ok(appended) => return Ok(appended.first.0),
                Err(AppendError::Unknown(_)) if attempt < ATTEMPTS_MAX => attempt += 1,
                Err(error) if 1 < attempt => return Err(TableError::Unknown(error.to_string())),
                Err(error) => return Err(TableError::unavailable(error)),
            }
        }
    }

    /// Visits committed records with their offsets, until `visit` breaks. Skips the records that a repair has given up.
    pub(crate) async fn read<T>(
        &self,
        mut offsets: Range<u64>,
        mut visit: impl FnMut(u64, TableRecord<'_>) -> ControlFlow<T>,
    ) -> Result<Option<T>, TableError> {
        while !offsets.is_empty() {
            let (from, records_max) =
                (Offset(offsets.start), offsets.size_hint().0.min(READ_RECORDS_MAX));
            let request = ReadRequest {
                from,
                bytes_max: READ_BYTES_MAX,
                records_max,
                wait: Duration::ZERO,
                charged: false,
            };
            let mut reply = self.0.read(request).await;
            // A read gives up sooner than a failover can take, and the outcome of an append may depend on it.
            for _ in 1..ATTEMPTS_MAX {
                if reply.is_err() {
                    reply = self.0.read(request).await;
                }
            }
            let reply = reply.map_err(TableError::unavailable)?;
            if from < reply.from() && self.start().await? <= from.0 {
                offsets.start = reply.from().0;
            } else if reply.records().next().is_none_or(|(first, _)| first.offset != from) {
                return Err(TableError::Gap(from));
            }
            for ((record, _), offset) in reply.records().zip(&mut offsets) {
                let decoded = postcard::from_bytes(record.data)
                    .map_err(|_| TableError::Format(record.offset))?;
                if let ControlFlow::Break(result) = visit(offset, decoded) {
                    return Ok(Some(result));
                }
            }
        }
        Ok(None)
    }
}
