//! The shapes of PutRecord and PutRecordBatch.
//!
//! They are decoded and encoded for each record, so this crate is optimised for speed. The other shapes of Data Firehose
//! are many, large and rarely used. `firehose-api`, which contains them, is optimised for size, because otherwise it
//! would take a tenth of each release build.

use aws_protocol::{ApiError, Blob, EMPTY_BLOB, Encoding, codec};
use aws_service::{Body, IntoReply, Reply};
use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// The request of PutRecord.
#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct PutRecord<'a> {
    pub delivery_stream_name: Option<String>,
    #[serde(borrow)]
    pub record: Option<Record<'a>>,
}

/// The request of PutRecordBatch.
#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct PutRecordBatch<'a> {
    pub delivery_stream_name: Option<String>,
    #[serde(borrow)]
    pub records: Option<Vec<Record<'a>>>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Record<'a> {
    #[serde(borrow)]
    pub data: Option<Blob<'a>>,
}

/// The response of PutRecordBatch.
#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub struct BatchOutput {
    pub failed_put_count: usize,
    pub encrypted: bool,
    pub request_responses: Vec<RecordOutput>,
}

/// The result for one record of a batch.
#[derive(Default, Serialize)]
#[serde(rename_all = "PascalCase")]
pub struct RecordOutput {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error_code: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error_message: Option<String>,
}

impl<'a> PutRecord<'a> {
    /// # Errors
    /// `SerializationException`.
    pub fn decode(encoding: Encoding, body: &'a [u8]) -> Result<PutRecord<'a>, ApiError> {
        codec::decode(encoding, body)
    }
}

impl<'a> PutRecordBatch<'a> {
    /// # Errors
    /// `SerializationException`.
    pub fn decode(encoding: Encoding, body: &'a [u8]) -> Result<PutRecordBatch<'a>, ApiError> {
        codec::decode(encoding, body)
    }
}

impl Record<'_> {
    fn blob(&self) -> &Blob<'_> {
        self.data.as_ref().unwrap_or(&EMPTY_BLOB)
    }

    /// The size of the data.
    #[must_use]
    pub fn byte_count(&self) -> usize {
        self.blob().byte_count()
    }

    /// Returns the data of each record. All share one allocation.
    #[must_use]
    pub fn decode_data(records: &[Record<'_>]) -> Vec<Bytes> {
        let mut data = Vec::with_capacity(records.iter().map(Record::byte_count).sum());
        records.iter().for_each(|record| record.blob().append_to(&mut data));
        let mut rest = Bytes::from(data);
        records.iter().map(|record| rest.split_to(record.byte_count())).collect()
    }
}

impl IntoReply for BatchOutput {
    fn into_reply(self, encoding: Encoding) -> Reply {
        Body(self).into_reply(encoding)
    }
}
