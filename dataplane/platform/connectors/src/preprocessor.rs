//! Processes records for other programs, as a delivery stream does before it delivers them.

use std::sync::Arc;

use model::DeliveryRecord;
use processing::lambda::{Envelope, Sender};
use processing::{KPL_MAGIC, Processor, StartError};
use resource_rules::delivery::{ProcessingSettings, TransformSettings};
use resources::delivery_stream::Transform;

use crate::environment::Environment;
use crate::setup_error::SetupError;
use crate::transformer::Transformer;

/// Extracts the records that KPL has aggregated, and transforms them.
pub struct Preprocessor {
    processor: Arc<Processor>,
    transformer: Option<Transformer>,
}

/// The result of [`Preprocessor::run`].
#[derive(Debug, Default)]
pub struct Preprocessed {
    /// The records in the order of the records that they were made of.
    pub records: Vec<DeliveryRecord>,
    /// The records with errors, and their errors.
    pub failed: Vec<(DeliveryRecord, String)>,
}

impl Preprocessor {
    /// `arn` is that of the application, `source_arn` that of its stream.
    ///
    /// # Errors
    /// An invalid setting.
    pub fn new(
        environment: &Environment,
        transform: Option<&Transform>,
        arn: String,
        source_arn: String,
        region: &str,
    ) -> Result<Preprocessor, SetupError> {
        let settings = match transform {
            None => ProcessingSettings::default(),
            Some(transform) => {
                ProcessingSettings::of_transform(transform).ok_or(SetupError::Wrong {
                    field: "processing",
                    what: "needs exactly one transformation",
                })?
            }
        };
        let envelope = Envelope {
            sender: Sender::Application,
            arn,
            source_arn: Some(source_arn),
            region: region.to_owned(),
        };
        let transformer = match &settings.transform {
            Some(TransformSettings::Calls(calls)) => {
                Some(Transformer::new(environment, envelope, calls)?.waiting())
            }
            _ => None,
        };
        Ok(Preprocessor { processor: Arc::new(Processor::new(&settings, true)?), transformer })
    }

    /// True if KPL may have aggregated several records into this one.
    #[must_use]
    pub fn is_aggregated(data: &[u8]) -> bool {
        data.starts_with(&KPL_MAGIC)
    }

    /// Processes records. While a function is unreachable, it waits.
    ///
    /// # Errors
    /// The system cannot start a thread for a program.
    pub async fn run(&self, records: Vec<DeliveryRecord>) -> Result<Preprocessed, StartError> {
        let processor = Arc::clone(&self.processor);
        let work = move || {
            let prepared = processor.prepare(records);
            let mut transformed = processor.transform_in_place(prepared.passed)?;
            transformed.failed.splice(..0, prepared.failed);
            Ok(transformed)
        };
        let mut outcome = match self.processor.is_quick() {
            true => work()?,
            false => tokio::task::block_in_place(work)?,
        };
        if let Some(transformer) = &self.transformer {
            let called = transformer.call(std::mem::take(&mut outcome.passed)).await;
            outcome.passed = called.passed;
            outcome.failed.extend(called.failed);
        }
        let failed = outcome.failed.into_iter().map(|failed| {
            let record = DeliveryRecord {
                data: failed.raw,
                partition_key: Default::default(),
                origin: failed.origin,
            };
            (record, failed.message)
        });
        Ok(Preprocessed {
            records: outcome.passed.into_iter().map(|item| item.record).collect(),
            failed: failed.collect(),
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::environment::Environment;
    use crate::testing::{Server, SlowMotion, json_reply, record, reply};

    fn preprocessor(transform: serde_json::Value) -> Preprocessor {
        let transform: Transform = serde_json::from_value(transform).unwrap();
        let source = "arn:aws:kinesis:us-east-1:0:stream/clicks".to_owned();
        Preprocessor::new(
            &Environment::disconnected(),
            Some(&transform),
            "arn".to_owned(),
            source,
            "us-east-1",
        )
        .unwrap()
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_program_transforms_records() {
        let jq = preprocessor(json!({"jq": {"program": "{n: .a}, {n: (.a + 1)}"}}));
        let records = vec![record(0, r#"{"a": 1}"#), record(1, "x")];
        let done = jq.run(records).await.unwrap();
        let texts: Vec<&[u8]> = done.records.iter().map(|record| &*record.data).collect();
        assert_eq!(texts, [br#"{"n":1}"#, br#"{"n":2}"#]);
        assert_eq!(&*done.failed[0].0.data, b"x");
    }

    #[tokio::test(start_paused = true)]
    async fn records_wait_for_an_unreachable_function() {
        let _time = SlowMotion::start();
        let done = json!({"records": [{"recordId": "shardId-000000000000.0.0", "result": "Ok", "data": "Yg=="}]});
        let acts = vec![reply(503, &[], ""), reply(503, &[], ""), json_reply(200, &done)];
        let server = Server::scripted(acts).await;
        let webhook = preprocessor(json!({"webhook": {"url": server.url.clone(), "retries": 0}}));
        let done = webhook.run(vec![record(0, "a")]).await.unwrap();
        assert_eq!((&*done.records[0].data, done.failed.len()), (&b"b"[..], 0));
        let request = server.received()[0].json();
        assert_eq!(request["applicationArn"], "arn");
        assert!(request["records"][0]["kinesisStreamRecordMetadata"]["sequenceNumber"].is_string());
    }
}
