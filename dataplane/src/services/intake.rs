//! Stores the records of Firehose producers. Each DirectPut delivery stream has its own hidden stream for them.

use std::collections::HashMap;
use std::sync::{Arc, PoisonError, RwLock};

use aws_protocol::{ApiError, Blob, ErrorCode};
use bytes::Bytes;
use firehose_api::{Intake, PutError, PutResults, RecordId};
use model::{Attempt, HashKey, StreamUid};
use resource_catalog::DeliveryStream;
use resource_rules::bindings::Bindings;
use streams_api::{NewRecord, StreamsService};

/// Writes records to the stream with the name of the delivery stream.
pub(crate) struct SourceIntake {
    pub(crate) streams: StreamsService,
    pub(crate) delivery_errors: DeliveryErrors,
}

/// The errors of delivery streams that cannot run. These accept no records, because nothing would deliver them.
#[derive(Clone, Default)]
pub(crate) struct DeliveryErrors(Arc<RwLock<HashMap<StreamUid, String>>>);

impl DeliveryErrors {
    /// Sets or clears the error of a delivery stream.
    pub(crate) fn set(&self, stream: StreamUid, why: Option<String>) {
        let mut all = self.0.write().unwrap_or_else(PoisonError::into_inner);
        match why {
            Some(why) => all.insert(stream, why),
            None => all.remove(&stream),
        };
    }

    pub(crate) fn get(&self, stream: StreamUid) -> Option<String> {
        self.0.read().unwrap_or_else(PoisonError::into_inner).get(&stream).cloned()
    }
}

impl Intake for SourceIntake {
    fn put<'a>(
        &'a self,
        stream: &'a DeliveryStream,
        records: Vec<Bytes>,
        attempt: Option<Attempt>,
    ) -> PutResults<'a> {
        Box::pin(async move {
            if let Some(why) = self.delivery_errors.get(stream.uid) {
                let unavailable = || {
                    Err(PutError::Unavailable(format!(
                        "This delivery stream cannot deliver records: {why}"
                    )))
                };
                return records.iter().map(|_| unavailable()).collect();
            }
            let blobs: Vec<Blob<'_>> =
                records.iter().map(|record| Blob::from(&record[..])).collect();
            // All records of a request go to one random shard, in one write.
            let hash_key = HashKey(attempt.map_or_else(rand::random, |attempt| attempt.key.0));
            let outgoing: Vec<NewRecord<'_>> = blobs
                .iter()
                .map(|data| NewRecord { hash_key, partition_key: "", data, number: None })
                .collect();
            match self.streams.put_once(&stream.name, &outgoing, attempt).await {
                Ok(puts) => {
                    let id =
                        |put: streams_api::StoredRecord| RecordId(put.sequence_number.to_string());
                    puts.into_iter().map(|put| put.map(id).map_err(put_error)).collect()
                }
                Err(error) => records.iter().map(|_| Err(put_error(error.clone()))).collect(),
            }
        })
    }
}

/// Checks that Leat can deliver with the settings of a delivery stream.
pub(crate) fn check_deliverable(
    stream: &DeliveryStream,
    bindings: &Arc<Bindings>,
) -> Result<(), String> {
    delivery::validate(stream, bindings)
        .map_err(|error| format!("{:#}", anyhow::Error::from(error)))
}

fn put_error(error: ApiError) -> PutError {
    match error.code {
        ErrorCode::KmsNotFoundException => PutError::Key(error.message),
        ErrorCode::InternalFailure => PutError::Failed(error.message),
        // The stream is not ACTIVE yet, or temporarily unavailable.
        _ => PutError::Unavailable(error.message),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn temporary_errors_are_unavailable() {
        let error = |code| put_error(ApiError::new(code, "why"));
        let why = || "why".to_owned();
        assert_eq!(error(ErrorCode::KmsNotFoundException), PutError::Key(why()));
        assert_eq!(error(ErrorCode::InternalFailure), PutError::Failed(why()));
        assert_eq!(error(ErrorCode::ResourceNotFoundException), PutError::Unavailable(why()));
        assert_eq!(error(ErrorCode::ServiceUnavailable), PutError::Unavailable(why()));
    }
}
