//! Processes the records of an input before they become rows.

use std::collections::HashMap;
use std::sync::Arc;

use delivery::Preprocessor;
use model::{DeliveryRecord, Origin};
use rayon::iter::Either;
use rayon::prelude::*;
use resources::delivery_stream::Transform;
use tokio::task::block_in_place;

use crate::app::AppInput;
use crate::avro::AvroSchema;
use crate::context::Context;
use crate::source::{InputSource, SourceRecord};

/// The records of an input, ready to become rows.
#[derive(Default)]
pub(crate) struct InputRecords {
    pub(crate) records: Vec<SourceRecord>,
    /// Records with errors, and their errors.
    pub(crate) failed: Vec<(SourceRecord, String)>,
}

pub(crate) struct InputProcessor {
    preprocessor: Preprocessor,
    has_transform: bool,
    avro: Option<Arc<AvroSchema>>,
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
        Ok(InputProcessor {
            preprocessor,
            has_transform: transform.is_some(),
            avro: input.avro.clone(),
        })
    }

    pub(crate) async fn run(&self, sources: Vec<SourceRecord>) -> Result<InputRecords, String> {
        let mut input = self.preprocess(sources).await?;
        if let Some(avro) = self.avro.as_ref().filter(|_| !input.records.is_empty()) {
            let decode = |record: SourceRecord| match avro.to_json(&record.data) {
                Ok(json) => Either::Left(SourceRecord { data: json.into(), ..record }),
                Err(why) => Either::Right((record, why)),
            };
            let (records, failed): (_, Vec<_>) =
                block_in_place(|| input.records.into_par_iter().partition_map(decode));
            input.records = records;
            input.failed.extend(failed);
        }
        Ok(input)
    }

    async fn preprocess(&self, sources: Vec<SourceRecord>) -> Result<InputRecords, String> {
        let is_plain = |record: &SourceRecord| !Preprocessor::is_aggregated(&record.data);
        if !self.has_transform && sources.iter().all(is_plain) {
            return Ok(InputRecords { records: sources, failed: Vec::new() });
        }
        let records = sources.iter().map(|source| DeliveryRecord {
            data: source.data.clone(),
            partition_key: source.partition_key.clone(),
            origin: Origin {
                shard: source.shard,
                offset: source.offset,
                sub: 0,
                sequence_number: source.sequence_number,
                arrival: source.arrived,
            },
        });
        let done = self.preprocessor.run(records.collect()).await;
        let done = done.map_err(|error| error.to_string())?;
        let key = |source: &SourceRecord| (source.shard, source.offset);
        let sources: HashMap<_, _> =
            sources.into_iter().map(|source| (key(&source), source)).collect();
        let of = |record: DeliveryRecord| {
            let source = &sources[&(record.origin.shard, record.origin.offset)];
            let DeliveryRecord { data, partition_key, .. } = record;
            SourceRecord { data, partition_key, ..source.clone() }
        };
        Ok(InputRecords {
            records: done.records.into_iter().map(of).collect(),
            failed: done.failed.into_iter().map(|(record, why)| (of(record), why)).collect(),
        })
    }
}
