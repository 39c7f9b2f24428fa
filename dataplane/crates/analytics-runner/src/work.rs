//! The work of the engine for some records. It runs on a thread of its own, because it can take long.

use std::collections::BTreeMap;
use std::sync::Arc;

use analytics::{Engine, Record, RefusedRow, Rows, StateError, error_rows};
use bytes::Bytes;
use model::UnixMillis;
use rayon::prelude::*;

use crate::app::{App, AppInput};
use crate::input::InputRecords;
use crate::progress::to_signed;
use crate::results::Results;
use crate::source::SourceRecord;

/// The records that one thread converts to a batch of rows.
const CHUNK_RECORDS_MAX: usize = 4_096;
const CHUNK_BYTES_MAX: usize = 1 << 20;

/// Records to process, and all of them before a time.
pub(crate) struct Work {
    pub(crate) app: Arc<App>,
    /// The records of each input.
    pub(crate) inputs: Vec<InputRecords>,
    /// All records before this time were processed.
    pub(crate) reached: UnixMillis,
    pub(crate) bound: UnixMillis,
}

/// A record that did not become a row.
struct RefusedRecord {
    message: String,
    rowtime: i64,
    data: Bytes,
}

impl Work {
    pub(crate) fn run(self, engine: &mut Engine) -> Result<Results, StateError> {
        let mut refused = Vec::new();
        for (input, InputRecords { records, failed }) in self.app.inputs.iter().zip(&self.inputs) {
            refused.extend(
                failed.iter().map(|(record, message)| self.refuse(record, message.clone())),
            );
            // Each shard belongs to one of the streams of the input.
            let count = input.targets.len();
            for (target, at) in input.targets.clone().zip(0..) {
                let own = records
                    .iter()
                    .filter(|record| count == 1 || record.shard.0 as usize % count == at);
                let chunks =
                    chunks(own).into_par_iter().map(|records| self.convert(input, &records));
                for (rows, errors) in chunks.collect::<Vec<_>>() {
                    engine.push(target, rows);
                    refused.extend(errors);
                }
            }
        }
        drop(self.inputs);
        let output = engine.advance(to_signed(self.bound))?;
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
            errors: error_rows(to_signed(self.bound), &refused),
            refused: refused.len() - late,
            late,
            first_error: refused
                .first()
                .map(|it| (it.pump.map(str::to_owned), it.message.to_owned())),
            output,
        })
    }

    /// After a change of the clock, a record can be older than those before it.
    fn time(&self, record: &SourceRecord) -> i64 {
        to_signed(record.time.max(self.reached))
    }

    fn refuse(&self, record: &SourceRecord, message: String) -> RefusedRecord {
        RefusedRecord { message, rowtime: self.time(record), data: record.data.clone() }
    }

    fn convert(&self, input: &AppInput, records: &[&SourceRecord]) -> (Rows, Vec<RefusedRecord>) {
        let by_shard = || records.chunk_by(|one, other| one.shard == other.shard);
        let shards: BTreeMap<_, _> = by_shard().map(|records| (records[0].shard, ())).collect();
        let shards: BTreeMap<_, _> =
            shards.into_keys().map(|shard| (shard, shard.to_string())).collect();
        let numbers = records.iter().filter(|_| self.app.reads_record_ids);
        let numbers: Vec<String> =
            numbers.map(|record| record.sequence_number.to_string()).collect();
        let mut converted = Vec::with_capacity(records.len());
        for records in by_shard() {
            let shard = &shards[&records[0].shard];
            for record in records {
                let number = numbers.get(converted.len());
                converted.push(Record {
                    time: self.time(record),
                    arrived: to_signed(record.arrived),
                    data: &record.data,
                    shard,
                    partition_key: number
                        .and_then(|_| str::from_utf8(&record.partition_key).ok())
                        .unwrap_or_default(),
                    sequence_number: number.map_or("", String::as_str),
                });
            }
        }
        let (rows, errors) = input.schema.read(&converted);
        (rows, errors.into_iter().map(|(at, message)| self.refuse(records[at], message)).collect())
    }
}

fn chunks<'a>(records: impl Iterator<Item = &'a SourceRecord>) -> Vec<Vec<&'a SourceRecord>> {
    let (mut chunks, mut bytes) = (Vec::<Vec<_>>::new(), 0);
    for record in records {
        match chunks
            .last_mut()
            .filter(|last| last.len() < CHUNK_RECORDS_MAX && bytes < CHUNK_BYTES_MAX)
        {
            Some(last) => last.push(record),
            None => {
                chunks.push(vec![record]);
                bytes = 0;
            }
        }
        bytes += record.data.len();
    }
    chunks
}
