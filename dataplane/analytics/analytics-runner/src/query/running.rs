//! Runs a planned query on records.

use analytics::{
    END_OF_INPUT, Engine, PlannedQuery, RESULT, Record, StateError, StateStorage, UpdatingTable,
};
use processing::{decode, user_records};

use super::{QueryCounts, QueryError, QueryOutput, QueryRecord, ShownTable};

/// The engine takes a step when the decoded records reach this size.
const STEP_BYTES: usize = 1 << 20;

pub(super) struct RunningQuery {
    planned: PlannedQuery,
    engine: Engine,
    rows_left: u64,
    table: Option<UpdatingTable>,
    /// True if the table may differ from the one that was last shown.
    pub(super) has_changed: bool,
    memory_bytes_max: usize,
}

impl RunningQuery {
    pub(super) fn new(
        planned: PlannedQuery,
        memory_bytes_max: usize,
    ) -> Result<RunningQuery, QueryError> {
        let engine = Engine::new(&planned.application, &[], StateStorage::in_memory());
        let (engine, table) = (engine.map_err(QueryError::Other)?, planned.updating_table());
        let rows_left = planned.limit.filter(|_| table.is_none()).unwrap_or(u64::MAX);
        Ok(RunningQuery { planned, engine, rows_left, table, has_changed: false, memory_bytes_max })
    }

    pub(super) fn table(&mut self, rows_max: usize) -> Option<ShownTable<'_>> {
        let table = self.table.as_ref()?;
        let limit = self.planned.limit.and_then(|limit| usize::try_from(limit).ok());
        let row_count = table.row_count().min(limit.unwrap_or(usize::MAX));
        self.has_changed = false;
        Some(ShownTable {
            result: self.planned.result(),
            rows: table.first_rows(row_count.min(rows_max)),
            row_count,
        })
    }

    /// Returns true if the query is complete.
    pub(super) fn push(
        &mut self,
        records: Vec<QueryRecord>,
        bound: i64,
        is_end: bool,
        counts: &mut QueryCounts,
        out: &mut dyn QueryOutput,
    ) -> Result<bool, QueryError> {
        let (mut decoded, mut bytes) = (Vec::new(), 0);
        for record in records {
            for part in user_records(record.partition_key.clone(), record.data.clone()) {
                counts.records += 1;
                for data in decode(&part.data).map_err(|it| counts.skip(it)).unwrap_or_default() {
                    bytes += size_of::<QueryRecord>() + data.len();
                    let partition_key = part.partition_key.clone();
                    decoded.push(QueryRecord { data, partition_key, ..record.clone() });
                }
                if STEP_BYTES <= bytes {
                    self.step(&std::mem::take(&mut decoded), record.time, counts, out)?;
                    bytes = 0;
                }
                if self.rows_left == 0 {
                    return Ok(true);
                }
            }
        }
        self.step(&decoded, bound, counts, out)?;
        if is_end {
            self.step(&[], END_OF_INPUT, counts, out)?;
        }
        Ok(is_end || self.rows_left == 0)
    }

    fn step(
        &mut self,
        decoded: &[QueryRecord],
        bound: i64,
        counts: &mut QueryCounts,
        out: &mut dyn QueryOutput,
    ) -> Result<(), QueryError> {
        for (input, schema) in self.planned.schemas.iter().enumerate() {
            let own = decoded.iter().filter(|it| it.input == input).map(|it| Record {
                time: it.time,
                arrived: it.time,
                shard: &it.shard,
                partition_key: str::from_utf8(&it.partition_key).unwrap_or_default(),
                sequence_number: &it.sequence_number,
                data: &it.data,
            });
            let (rows, errors) = schema.read(&Vec::from_iter(own));
            errors.into_iter().for_each(|(_, error)| counts.skip(error));
            self.engine.push(input, rows);
        }
        let failed = |error: StateError| QueryError::Other(error.to_string());
        let mut progress = self.engine.advance(bound).map_err(failed)?;
        for (_, rows) in progress.all_rows().map_err(failed)?.iter().filter(|it| it.0 == RESULT) {
            if let Some(table) = &mut self.table {
                table.apply(rows).map_err(QueryError::Other)?;
                self.has_changed = true;
                continue;
            }
            let count = self.rows_left.min(rows.len() as u64);
            out.add_rows(self.planned.result(), &rows.slice(0, count as usize));
            self.rows_left -= count;
            counts.rows += count;
        }
        progress
            .errors
            .into_iter()
            .for_each(|error| counts.skip(format!("a row or a group failed: {}", error.message)));
        // Sorting and returning the state doubles its size.
        let table_bytes = self.table.as_ref().map_or(0, UpdatingTable::memory_bytes);
        if self.memory_bytes_max / 2 < self.engine.memory_bytes() + table_bytes {
            return Err(QueryError::Other(format!(
                "The query needs more than {} MiB of memory. Read fewer records or columns, or make fewer groups.",
                self.memory_bytes_max >> 20
            )));
        }
        Ok(())
    }
}
