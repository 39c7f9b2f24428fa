//! Documents about refused records, in AWS's format. Each document is a line of JSON.

use base64_simd::STANDARD;
use model::{Origin, UnixMillis};
use processing::FailureCode;
use resource_rules::delivery::{SchemaSettings, SearchEngine};
use serde::{Serialize, Serializer};

use super::search::record_id;

/// The maximum length of messages: AWS's limit for responses of HTTP endpoints.
const MESSAGE_BYTES_MAX: usize = 8_192;

/// The value of `!{firehose:error-output-type}`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ErrorOutputType {
    ProcessingFailed,
    /// The record could not be decompressed, or contained no log messages.
    DecompressionFailed,
    /// The record has no valid partition keys.
    MetadataExtractionFailed,
    FormatConversionFailed,
    OpenSearchFailed,
    ElasticsearchFailed,
    SplunkFailed,
    HttpEndpointFailed,
    SnowflakeFailed,
    IcebergFailed,
    StreamFailed,
}

impl From<FailureCode> for ErrorOutputType {
    fn from(code: FailureCode) -> ErrorOutputType {
        match code {
            FailureCode::Decompression => ErrorOutputType::DecompressionFailed,
            FailureCode::MetadataExtraction => ErrorOutputType::MetadataExtractionFailed,
            FailureCode::ConversionParse | FailureCode::ConversionMalformed => {
                ErrorOutputType::FormatConversionFailed
            }
            _ => ErrorOutputType::ProcessingFailed,
        }
    }
}

impl ErrorOutputType {
    pub const ALL: [ErrorOutputType; 11] = [
        ErrorOutputType::ProcessingFailed,
        ErrorOutputType::DecompressionFailed,
        ErrorOutputType::MetadataExtractionFailed,
        ErrorOutputType::FormatConversionFailed,
        ErrorOutputType::OpenSearchFailed,
        ErrorOutputType::ElasticsearchFailed,
        ErrorOutputType::SplunkFailed,
        ErrorOutputType::HttpEndpointFailed,
        ErrorOutputType::SnowflakeFailed,
        ErrorOutputType::IcebergFailed,
        ErrorOutputType::StreamFailed,
    ];

    /// Returns the name in keys.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            ErrorOutputType::ProcessingFailed => "processing-failed",
            ErrorOutputType::DecompressionFailed => "decompression-failed",
            ErrorOutputType::MetadataExtractionFailed => "metadata-extraction-failed",
            ErrorOutputType::FormatConversionFailed => "format-conversion-failed",
            ErrorOutputType::OpenSearchFailed => "AmazonOpenSearchService-failed",
            ErrorOutputType::ElasticsearchFailed => "elasticsearch-failed",
            ErrorOutputType::SplunkFailed => "splunk-failed",
            ErrorOutputType::HttpEndpointFailed => "http-endpoint-failed",
            ErrorOutputType::SnowflakeFailed => "snowflake-failed",
            ErrorOutputType::IcebergFailed => "iceberg-failed",
            ErrorOutputType::StreamFailed => "stream-failed",
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub struct RefusedRecord<'a> {
    pub data: &'a [u8],
    pub origin: &'a Origin,
    /// A code such as `Lambda.FunctionError`.
    pub error_code: &'a str,
    /// The document contains only the first 8192 bytes of this message.
    pub error_message: &'a str,
    pub attempts: u32,
    pub ended: UnixMillis,
    pub refusal: Refusal<'a>,
}

/// The step or the destination that refused a record, and the details for its document.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal<'a> {
    Processing {
        /// The function that was called, if there is one.
        lambda_arn: Option<&'a str>,
    },
    FormatConversion {
        /// The table that defines the columns, if there is one.
        table: Option<CatalogTable<'a>>,
    },
    Search {
        engine: SearchEngine,
        /// True for a collection of Amazon OpenSearch Serverless, whose documents have other field names.
        is_serverless: bool,
        /// `None` when the search engine creates ids.
        document_id: Option<&'a str>,
        index: &'a str,
        /// The type, for Elasticsearch before version 7.
        type_name: Option<&'a str>,
    },
    Splunk,
    HttpEndpoint,
    Snowflake,
    /// Both fields are `None` when the record has no table.
    Iceberg {
        database: Option<&'a str>,
        table: Option<&'a str>,
    },
    Stream,
}

/// A table in a catalog that defines the columns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct CatalogTable<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub catalog_id: Option<&'a str>,
    pub database_name: &'a str,
    pub table_name: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub region: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version_id: Option<&'a str>,
}

impl<'a> CatalogTable<'a> {
    /// Returns the table of a schema, if the schema is from a catalog.
    #[must_use]
    pub fn of(schema: &'a SchemaSettings) -> Option<CatalogTable<'a>> {
        match schema {
            SchemaSettings::Columns(_) => None,
            SchemaSettings::Glue(glue) => Some(CatalogTable {
                catalog_id: glue.catalog_id.as_deref(),
                database_name: &glue.database,
                table_name: &glue.table,
                region: Some(&glue.region),
                version_id: Some(&glue.version_id),
            }),
            SchemaSettings::Iceberg { database, table, .. } => Some(CatalogTable {
                catalog_id: None,
                database_name: database,
                table_name: table,
                region: None,
                version_id: None,
            }),
        }
    }
}

impl RefusedRecord<'_> {
    /// Returns the value of `!{firehose:error-output-type}`.
    #[must_use]
    pub fn output_type(&self) -> ErrorOutputType {
        match self.refusal {
            Refusal::Processing { .. } => ErrorOutputType::ProcessingFailed,
            Refusal::FormatConversion { .. } => ErrorOutputType::FormatConversionFailed,
            Refusal::Search { engine: SearchEngine::OpenSearch, .. } => {
                ErrorOutputType::OpenSearchFailed
            }
            Refusal::Search { engine: SearchEngine::Elasticsearch, .. } => {
                ErrorOutputType::ElasticsearchFailed
            }
            Refusal::Splunk => ErrorOutputType::SplunkFailed,
            Refusal::HttpEndpoint => ErrorOutputType::HttpEndpointFailed,
            Refusal::Snowflake => ErrorOutputType::SnowflakeFailed,
            Refusal::Iceberg { .. } => ErrorOutputType::IcebergFailed,
            Refusal::Stream => ErrorOutputType::StreamFailed,
        }
    }

    /// Returns the document as a line.
    #[must_use]
    pub fn line(&self) -> Vec<u8> {
        let mut line = Vec::with_capacity(self.data.len() / 3 * 4 + 512);
        serde_json::to_writer(&mut line, &self.document()).expect("texts and numbers are JSON");
        line.push(b'\n');
        line
    }

    fn document(&self) -> Document<'_> {
        let message = self.error_message;
        let message = &message[..message.floor_char_boundary(MESSAGE_BYTES_MAX)];
        let Origin { sub, sequence_number, arrival, .. } = self.origin;
        let mut document = Document {
            raw_data: Base64(self.data),
            attempts_made: self.attempts,
            arrival_timestamp: arrival.0,
            attempt_ending_timestamp: self.ended.0,
            ..Document::default()
        };
        (document.error_code, document.error_message) = (Some(self.error_code), Some(message));
        match self.refusal {
            Refusal::Processing { lambda_arn } => document.lambda_arn = lambda_arn,
            Refusal::FormatConversion { table } => {
                document.last_error_code = document.error_code.take();
                document.last_error_message = document.error_message.take();
                document.sequence_number = Some(sequence_number.to_string());
                document.sub_sequence_number = Some(*sub);
                document.data_catalog_table = table;
            }
            Refusal::Search { is_serverless: true, document_id, index, .. } => {
                document.os_document_id = document_id;
                document.os_index_name = Some(index);
            }
            Refusal::Search { document_id, index, type_name, .. } => {
                document.es_document_id = document_id;
                document.es_index_name = Some(index);
                document.es_type_name = type_name;
            }
            Refusal::Splunk | Refusal::Stream => {
                document.event_id = Some(record_id(self.origin));
            }
            Refusal::HttpEndpoint => {
                document.subsequence_number = Some(*sub);
                document.data_id = Some(record_id(self.origin));
            }
            Refusal::Snowflake => {}
            Refusal::Iceberg { database, table } => {
                document.event_id = Some(record_id(self.origin));
                document.destination_database_name = database;
                document.destination_table_name = table;
            }
        }
        document
    }
}

/// All fields of documents. Fields without a value are omitted.
#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct Document<'a> {
    raw_data: Base64<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    error_code: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    error_message: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_error_code: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_error_message: Option<&'a str>,
    attempts_made: u32,
    arrival_timestamp: u64,
    attempt_ending_timestamp: u64,
    /// AWS's objects contain this spelling, unlike its documentation.
    #[serde(rename = "lambdaARN", skip_serializing_if = "Option::is_none")]
    lambda_arn: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    sequence_number: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    sub_sequence_number: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    data_catalog_table: Option<CatalogTable<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    es_document_id: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    es_index_name: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    es_type_name: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    os_document_id: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    os_index_name: Option<&'a str>,
    /// The field for HTTP endpoints has a lower-case s, unlike the field for conversions.
    #[serde(skip_serializing_if = "Option::is_none")]
    subsequence_number: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    data_id: Option<String>,
    #[serde(rename = "EventId", skip_serializing_if = "Option::is_none")]
    event_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    destination_database_name: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    destination_table_name: Option<&'a str>,
}

#[derive(Default)]
struct Base64<'a>(&'a [u8]);

impl Serialize for Base64<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&STANDARD.encode_to_string(self.0))
    }
}

#[cfg(test)]
mod tests;
