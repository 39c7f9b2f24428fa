//! The results of a step. They become records a part at a time.

use analytics::{
    ERROR_STREAM, Engine, PartitionKey, Progress, RefusedRow, Rows, StateError, error_rows,
};
use bytes::Bytes;
use connectors::{StreamRecord, result_id};
use model::{ProducerId, RecordNumber, Serial, UnixMillis};
use rayon::prelude::*;

use crate::app::AppOutput;
use crate::convert::InputRows;
use crate::progress::to_signed;

/// The size of the rows that are converted together. Most steps have fewer. With more, the allocator keeps much free memory.
const PART_BYTES: usize = 2 << 20;
/// The rows that one thread converts at a time. Small batches spread a part over all threads.
const BATCH_ROWS_MAX: usize = 1_024;
/// The largest number of characters of a partition key.
const KEY_LENGTH_MAX: usize = 256;
/// The key of a job of Flink with one task.
const FIXED_KEY: &str = "0";

/// Identifies a result of an output.
#[derive(Clone, Copy)]
pub(crate) struct ResultNumber {
    /// The number of earlier results.
    pub(crate) count: u64,
    /// Gives the results of other applications and outputs other ids.
    pub(crate) salt: u64,
    /// `None` if a replay could have another result with this number.
    pub(crate) producer: Option<ProducerId>,
}

impl ResultNumber {
    fn after(self, rows: u64) -> ResultNumber {
        ResultNumber { count: self.count + rows, ..self }
    }

    fn id(self, data: &[u8]) -> String {
        result_id(self.salt.wrapping_add(self.count), data)
    }

    fn of_record(self) -> Option<RecordNumber> {
        Some(RecordNumber { producer: self.producer?, serial: Serial::of([0, 0, 0, self.count]) })
    }
}

pub(crate) struct Results {
    pub(crate) output: Progress,
    /// The rows of the error stream.
    pub(crate) errors: Rows,
    /// The number of records and rows with errors.
    pub(crate) refused: usize,
    /// The error of the last of them, or empty.
    pub(crate) last_refusal: String,
    /// The number of rows that came too late for their window.
    pub(crate) late: usize,
    /// The first error, with the name of its pump.
    pub(crate) first_error: Option<(Option<String>, String)>,
}

impl Results {
    /// Gives the rows before `bound` to the engine. This can take long.
    pub(crate) fn of_step(
        engine: &mut Engine,
        parts: Vec<InputRows>,
        bound: UnixMillis,
    ) -> Result<Results, StateError> {
        let mut refused = Vec::new();
        for part in parts {
            part.shards.iter().for_each(|shard| engine.observe(shard));
            part.rows.into_iter().for_each(|(stream, rows)| engine.push(stream, rows));
            refused.extend(part.refused);
        }
        let output = engine.advance(to_signed(bound))?;
        let of_record = refused.last().map(|it| match it.is_from_processing {
            true => {
                "the processing of the input has failed; error_stream and the log have the reason"
            }
            false => &*it.message,
        });
        let of_row = output.errors.iter().rfind(|it| it.late.is_none()).map(|it| &*it.message);
        let last_refusal = of_row.or(of_record).unwrap_or_default().to_owned();
        let of_records = refused.iter().map(|it| RefusedRow {
            message: &it.message,
            rowtime: it.rowtime,
            record: Some(&it.data),
            is_late: false,
            pump: None,
        });
        let of_rows = output.errors.iter().map(|it| RefusedRow {
            message: &it.message,
            rowtime: it.rowtime,
            record: it.late.as_deref(),
            is_late: it.late.is_some(),
            pump: Some(&it.pump),
        });
        let refused: Vec<RefusedRow<'_>> = of_records.chain(of_rows).collect();
        let late = refused.iter().filter(|row| row.is_late).count();
        Ok(Results {
            errors: error_rows(to_signed(bound), &refused),
            refused: refused.len() - late,
            last_refusal,
            late,
            first_error: refused
                .first()
                .map(|it| (it.pump.map(str::to_owned), it.message.to_owned())),
            output,
        })
    }

    /// The number of rows for an output.
    pub(crate) fn count(&self, output: &AppOutput) -> u64 {
        match output.relation.name.as_str() {
            ERROR_STREAM => self.errors.len() as u64,
            name => self.output.count(name),
        }
    }

    /// The records for some rows of an output, from `row` on. `first` is for the step's first row.
    pub(crate) fn records_from(
        &mut self,
        output: &AppOutput,
        mut row: u64,
        first: ResultNumber,
    ) -> Result<Vec<StreamRecord>, StateError> {
        let (mut batches, mut bytes) = (Vec::new(), 0);
        while bytes < PART_BYTES && row < self.count(output) {
            let rows = match output.relation.name.as_str() {
                ERROR_STREAM => {
                    Some(self.errors.slice(row as usize, self.errors.len() - row as usize))
                }
                name => self.output.rows_from(name, row)?,
            };
            let Some(rows) = rows else { break };
            let rows = rows.slice(0, rows.len().min(BATCH_ROWS_MAX));
            let number = first.after(row);
            (row, bytes) = (row + rows.len() as u64, bytes + rows.bytes());
            batches.push((rows, number));
        }
        let records: Vec<Vec<StreamRecord>> =
            batches.par_iter().map(|(rows, first)| records(output, rows, *first)).collect();
        let mut all = Vec::with_capacity(records.iter().map(Vec::len).sum());
        records.into_iter().for_each(|records| all.extend(records));
        Ok(all)
    }
}

/// A record for each row.
fn records(
    AppOutput { relation, format, key, writer, .. }: &AppOutput,
    rows: &Rows,
    first: ResultNumber,
) -> Vec<StreamRecord> {
    let (all, ends) = match writer {
        Some(writer) => writer.records(relation, rows, *format),
        None => relation.records(rows, *format),
    };
    let (all, mut start) = (Bytes::from(all), 0);
    let has_changes = relation.retractions(rows).is_some();
    let key = |row| match key {
        PartitionKey::Id => None,
        PartitionKey::Fixed => Some(FIXED_KEY.to_owned()),
        PartitionKey::Columns { positions, delimiter } => {
            let values =
                positions.iter().map(|at| rows.text(relation, *at, row).unwrap_or_default());
            let mut key = values.reduce(|key, value| key + delimiter + &value)?;
            key.truncate(key.char_indices().nth(KEY_LENGTH_MAX).map_or(key.len(), |(end, _)| end));
            Some(key)
        }
    };
    let record = |(row, end): (usize, usize)| {
        let data = all.slice(std::mem::replace(&mut start, end)..end);
        // A row and its retraction need the same key, also if their columns have none.
        let key = key(row)
            .filter(|key| !key.is_empty())
            .or_else(|| has_changes.then(|| FIXED_KEY.to_owned()));
        let number = first.after(row as u64);
        StreamRecord {
            partition_key: key.unwrap_or_else(|| number.id(&data)),
            data,
            number: number.of_record(),
        }
    };
    ends.into_iter().enumerate().map(record).collect()
}
