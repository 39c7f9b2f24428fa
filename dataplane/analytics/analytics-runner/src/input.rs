//! Processes the records of an input before they become rows.

use std::collections::HashMap;

use bytes::Bytes;
use connectors::Preprocessor;
use model::{DeliveryRecord, Origin, UnixMillis};
use resources::delivery_stream::Transform;
use shard::OwnedRecord;

use crate::app::AppInput;
use crate::context::Context;
use crate::source::{InputSource, RecordRun};

/// The records of an input, ready to become rows.
pub(crate) struct InputRecords {
    pub(crate) runs: Vec<RecordRun>,
    /// The times, the data and the errors of records that could not be processed.
    pub(crate) failed: Vec<(UnixMillis, Bytes, String)>,
}

pub(crate) struct InputProcessor {
    preprocessor: Preprocessor,
    has_transform: bool,
}

impl InputProcessor {
    /// The error is a message for people.
    pub(crate) fn new(
        context: &Context,
        application: &str,
        input: &AppInput,
        transform: Option<&Transform>,
    ) -> Result<InputProcessor, String> {
        let source_arn = match &input.source {
            InputSource::Stream(name) => context.arn("kinesis", &format!("stream/{name}")),
            InputSource::DeliveryStream(name) => {
                context.arn("firehose", &format!("deliverystream/{name}"))
            }
        };
        let arn = context.arn("kinesisanalytics", &format!("application/{application}"));
        let (environment, region) = (&context.environment, &context.region);
        let preprocessor = Preprocessor::new(environment, transform, arn, source_arn, region);
        let preprocessor =
            preprocessor.map_err(|error| format!("{}: {error}", input.name_prefix))?;
        Ok(InputProcessor { preprocessor, has_transform: transform.is_some() })
    }

    pub(crate) async fn run(&self, mut runs: Vec<RecordRun>) -> Result<InputRecords, String> {
        let is_plain = |record: &OwnedRecord| !Preprocessor::is_aggregated(&record.data);
        if !self.has_transform && runs.iter().flat_map(|run| &run.records).all(is_plain) {
            return Ok(InputRecords { runs, failed: Vec::new() });
        }
        // The position of each record's run.
        let (mut records, mut positions) = (Vec::new(), HashMap::new());
        for (at, run) in runs.iter_mut().enumerate() {
            for record in std::mem::take(&mut run.records) {
                let sequence_number = run.sequence_number(&record);
                let OwnedRecord { offset, partition_key, data, timestamp } = record;
                let origin = Origin {
                    shard: run.shard,
                    offset,
                    sub: 0,
                    sequence_number,
                    arrival: timestamp,
                };
                positions.insert((run.shard, offset), at);
                records.push(DeliveryRecord { data, partition_key, origin });
            }
        }
        let done = self.preprocessor.run(records).await.map_err(|error| error.to_string())?;
        let position = |origin: &Origin| positions[&(origin.shard, origin.offset)];
        for DeliveryRecord { data, partition_key, origin } in done.records {
            let record = OwnedRecord {
                offset: origin.offset,
                partition_key,
                data,
                timestamp: origin.arrival,
            };
            runs[position(&origin)].records.push(record);
        }
        let failed = done
            .failed
            .into_iter()
            .map(|(record, why)| (runs[position(&record.origin)].time, record.data, why));
        Ok(InputRecords { failed: failed.collect(), runs })
    }
}
