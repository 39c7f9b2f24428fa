//! Converts the records of a step to rows, on several threads.

use std::collections::BTreeMap;

use analytics::{Record, Rows, SourceEvent};
use bytes::Bytes;
use model::UnixMillis;
use rayon::prelude::*;
use shard::OwnedRecord;

use crate::app::{App, AppInput};
use crate::decoder::RecordDecoder;
use crate::input::InputRecords;
use crate::progress::to_signed;
use crate::source::RecordRun;

/// The records that one thread converts to a batch of rows.
const CHUNK_RECORDS_MAX: usize = 4_096;
const CHUNK_BYTES_MAX: usize = 1 << 20;
/// The error stream shows at most this much of a record.
const REFUSED_BYTES_MAX: usize = 24 << 10;
/// Further errors of one record do not repeat its data.
const REPETITIONS_MAX: usize = 1_000;

#[derive(Default)]
pub(crate) struct InputRows {
    /// The shards that the rows are from.
    pub(crate) shards: Vec<SourceEvent>,
    /// The rows with the positions of their streams in the application.
    pub(crate) rows: Vec<(usize, Rows)>,
    pub(crate) refused: Vec<RefusedRecord>,
}

/// A record that did not become a row.
pub(crate) struct RefusedRecord {
    pub(crate) message: String,
    pub(crate) rowtime: i64,
    pub(crate) data: Bytes,
    /// True if `processing` has failed. Its messages can have any part of the record.
    pub(crate) is_from_processing: bool,
}

/// Some records of a run.
type RunPart<'a> = (&'a RecordRun, &'a [OwnedRecord]);

struct Converter<'a> {
    input: &'a AppInput,
    target: usize,
    reads_record_ids: bool,
    /// After a change of the clock, a record can be older than those before it. Its row then has this time.
    reached: UnixMillis,
}

/// Converts the records of each input. All records before `reached` were converted before.
pub(crate) fn convert(app: &App, inputs: Vec<InputRecords>, reached: UnixMillis) -> InputRows {
    let mut all = InputRows::default();
    for (input, InputRecords { runs, failed }) in app.inputs.iter().zip(inputs) {
        let refuse = |(time, data, message): (UnixMillis, _, _)| RefusedRecord {
            message,
            rowtime: to_signed(time.max(reached)),
            data,
            is_from_processing: true,
        };
        all.refused.extend(failed.into_iter().map(refuse));
        // Each shard belongs to one of the streams of the input.
        for (target, at) in input.targets.clone().zip(0..) {
            let converter =
                Converter { input, target, reads_record_ids: app.reads_record_ids, reached };
            let own = runs.iter().filter(|run| run.shard.0 as usize % input.targets.len() == at);
            let shards: BTreeMap<_, _> = own.clone().map(|it| (it.shard, it.shard_range)).collect();
            all.shards.extend(shards.into_iter().map(|(shard, range)| SourceEvent::Shard {
                input: target,
                name: shard.to_string(),
                keys: range.starting().0..=range.ending().0,
            }));
            let chunks: Vec<InputRows> =
                chunks(own).par_iter().map(|parts| converter.convert(parts)).collect();
            for InputRows { rows, refused, .. } in chunks {
                all.rows.extend(rows);
                all.refused.extend(refused);
            }
        }
    }
    all
}

fn chunks<'a>(runs: impl Iterator<Item = &'a RecordRun>) -> Vec<Vec<RunPart<'a>>> {
    let (mut chunks, mut chunk, mut count, mut bytes) = (Vec::new(), Vec::new(), 0, 0);
    for run in runs {
        let mut start = 0;
        for (at, record) in run.records.iter().enumerate() {
            (count, bytes) = (count + 1, bytes + record.data.len());
            if CHUNK_RECORDS_MAX <= count || CHUNK_BYTES_MAX <= bytes {
                chunk.push((run, &run.records[start..=at]));
                chunks.push(std::mem::take(&mut chunk));
                (start, count, bytes) = (at + 1, 0, 0);
            }
        }
        chunk.push((run, &run.records[start..]));
    }
    chunks.extend((0 < count).then_some(chunk));
    chunks
}

impl Converter<'_> {
    fn convert(&self, parts: &[RunPart<'_>]) -> InputRows {
        let shards: Vec<String> = parts.iter().map(|(run, _)| run.shard.to_string()).collect();
        let with_ids = parts.iter().filter(|_| self.reads_record_ids);
        let numbers = with_ids.flat_map(|(run, records)| {
            records.iter().map(|it| run.sequence_number(it).to_string())
        });
        let numbers: Vec<String> = numbers.collect();
        let mut records = Vec::with_capacity(parts.iter().map(|(_, records)| records.len()).sum());
        for ((run, own), shard) in parts.iter().zip(&shards) {
            for record in *own {
                let number = numbers.get(records.len());
                records.push(Record {
                    time: to_signed(run.time.max(self.reached)),
                    arrived: to_signed(record.timestamp),
                    data: &record.data,
                    shard,
                    partition_key: number
                        .and_then(|_| str::from_utf8(&record.partition_key).ok())
                        .unwrap_or_default(),
                    sequence_number: number.map_or("", String::as_str),
                });
            }
        }
        let mut result = InputRows::default();
        let Some(decoder) = &self.input.decoder else {
            self.read(&records, &records, &mut result);
            return result;
        };
        // Decoded records are much larger, so only some are decoded at a time.
        let mut rest = records.into_iter();
        while 0 < rest.len() {
            let (mut originals, mut texts, mut bytes) = (Vec::new(), Vec::new(), 0);
            while bytes < CHUNK_BYTES_MAX
                && let Some(record) = rest.next()
            {
                match decoder.decode(record.data) {
                    Ok(parts) => {
                        bytes += parts.iter().map(Bytes::len).sum::<usize>();
                        originals.extend(std::iter::repeat_n(record, parts.len()));
                        texts.extend(parts);
                    }
                    Err(message) => result.refused.push(refuse(&record, message)),
                }
            }
            let decoded = originals.iter().zip(&texts);
            let decoded = Vec::from_iter(
                decoded.map(|(record, text)| Record { data: text, ..record.clone() }),
            );
            // Each refused event of CloudWatch Logs would repeat the whole record.
            let reported =
                if matches!(decoder, RecordDecoder::Query) { &decoded } else { &originals };
            self.read(&decoded, reported, &mut result);
        }
        result
    }

    fn read(&self, records: &[Record<'_>], originals: &[Record<'_>], result: &mut InputRows) {
        let (rows, errors) = self.input.schema.read(records);
        result.rows.push((self.target, rows));
        for of_record in errors.chunk_by(|one, next| one.0 == next.0) {
            let refused = refuse(&originals[of_record[0].0], String::new());
            result.refused.extend(of_record.iter().enumerate().map(|(count, (_, message))| {
                let data =
                    if count < REPETITIONS_MAX { refused.data.clone() } else { Bytes::new() };
                RefusedRecord { message: message.clone(), data, ..refused }
            }));
        }
    }
}

fn refuse(record: &Record<'_>, message: String) -> RefusedRecord {
    let data = Bytes::copy_from_slice(&record.data[..record.data.len().min(REFUSED_BYTES_MAX)]);
    RefusedRecord { message, rowtime: record.time, data, is_from_processing: false }
}
