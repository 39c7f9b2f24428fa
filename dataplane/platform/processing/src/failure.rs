//! Records that could not be processed.

use bytes::Bytes;
use model::Origin;

/// A record that could not be processed. If several records from one source record fail, there is only one
/// failure, because its error document contains the whole source record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failed {
    /// The source record, which is the `rawData` of the error document. For a record that was split without
    /// decompression, this is only the part.
    pub raw: Bytes,
    pub origin: Origin,
    pub code: FailureCode,
    pub message: String,
    /// The number of failed records that were made of this source record.
    pub records: usize,
    pub attempts: u32,
}

/// A list of failures. Consecutive failed records from the same source record are one failure.
#[derive(Debug, Default)]
pub struct Failures(Vec<Failed>);

impl Failures {
    pub fn push(&mut self, failed: Failed) {
        push(&mut self.0, failed);
    }

    #[must_use]
    pub fn into_all(self) -> Vec<Failed> {
        self.0
    }
}

/// Adds `failed`, or counts it in the last failure if this has the same source record.
pub(super) fn push(all: &mut Vec<Failed>, failed: Failed) {
    if let Some(last) = all.last_mut()
        && last.origin.shard == failed.origin.shard
        && last.origin.offset == failed.origin.offset
        && last.raw.as_ptr() == failed.raw.as_ptr()
        && last.raw.len() == failed.raw.len()
        && !last.raw.is_empty()
    {
        last.records += failed.records;
        last.attempts = last.attempts.max(failed.attempts);
        return;
    }
    all.push(failed);
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum FailureCode {
    /// The record is not compressed as configured, or contains no log messages.
    Decompression,
    /// The record does not consist of JSON objects.
    Deaggregation,
    Jq,
    /// The record has no partition keys, or has keys that cannot be in the name of an object.
    MetadataExtraction,
    PartitionsExceeded,
    ConversionParse,
    ConversionMalformed,
    /// The function reported a failure for the record.
    LambdaProcessingFailed,
    /// The function returned no result for the record.
    LambdaMissingRecordId,
    /// The function returned several results for the record.
    LambdaDuplicatedRecordId,
    /// The function returned the result `Ok` without data.
    LambdaInvalidReturnFormat,
    /// The function's response is not JSON in the required format.
    LambdaJsonProcessing,
    LambdaFunction,
    LambdaAccessDenied,
    LambdaNotFound,
    LambdaTimedOut,
    LambdaThrottled,
    /// The service of the function failed, or is unreachable.
    LambdaUnavailable,
    LambdaTooLarge,
}

impl FailureCode {
    /// Returns the `errorCode` of the error document.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            // The full stop is part of AWS's code.
            FailureCode::Decompression => "Decompression failed.",
            FailureCode::Deaggregation => "RecordDeAggregation.InvalidJson",
            FailureCode::Jq => "Jq.ProcessingFailed",
            FailureCode::MetadataExtraction => "DynamicPartitioning.MetadataExtractionFailed",
            FailureCode::ConversionParse => "DataFormatConversion.ParseError",
            FailureCode::ConversionMalformed => "DataFormatConversion.MalformedData",
            FailureCode::PartitionsExceeded => "DynamicPartitioning.ActivePartitionsLimitExceeded",
            FailureCode::LambdaProcessingFailed => "Lambda.ProcessingFailedStatus",
            FailureCode::LambdaMissingRecordId => "Lambda.MissingRecordId",
            FailureCode::LambdaDuplicatedRecordId => "Lambda.DuplicatedRecordId",
            FailureCode::LambdaInvalidReturnFormat => "Lambda.InvalidReturnFormat",
            FailureCode::LambdaJsonProcessing => "Lambda.JsonProcessingException",
            FailureCode::LambdaFunction => "Lambda.FunctionError",
            FailureCode::LambdaAccessDenied => "Lambda.InvokeAccessDenied",
            FailureCode::LambdaNotFound => "Lambda.ResourceNotFound",
            FailureCode::LambdaTimedOut => "Lambda.FunctionTimedOut",
            FailureCode::LambdaThrottled => "Lambda.InvokeLimitExceeded",
            FailureCode::LambdaUnavailable => "Lambda.InternalServerError",
            FailureCode::LambdaTooLarge => "Lambda.RequestTooLarge",
        }
    }
}
