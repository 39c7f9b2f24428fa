//! The conversion of JSON records to column formats.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::IcebergCatalog;
use crate::pods::AwsCredentials;

/// Converts JSON records to a column format. Records that do not match the schema count as refused.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct FormatConversion {
    /// How JSON is parsed. The OpenX JSON SerDe with its defaults when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub input: Option<ConversionInput>,

    /// The file format. Parquet with its defaults when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub output: Option<ConversionOutput>,

    /// The columns and their types.
    pub schema: ConversionSchema,
}

/// How JSON is parsed. Set at most one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!(has(self.openX) && has(self.hive))",
    "message": "set openX or hive, not both"
}]))]
pub struct ConversionInput {
    /// Parses JSON as the OpenX JSON SerDe does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub open_x: Option<OpenXJson>,

    /// Parses JSON as the Hive JSON SerDe does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hive: Option<HiveJson>,
}

/// Options of the OpenX JSON SerDe.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct OpenXJson {
    /// Converts keys to lower case before they are matched with columns. true when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub case_insensitive: Option<bool>,

    /// Replaces dots in keys by underscores. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub convert_dots_in_json_keys_to_underscores: Option<bool>,

    /// JSON keys by column name, for columns whose key differs from their name.
    #[schemars(extend("maxProperties" = 1000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub column_to_json_key_mappings: Option<BTreeMap<String, String>>,
}

/// Options of the Hive JSON SerDe.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct HiveJson {
    /// Formats of timestamps in the records, tried in this order: patterns of Joda-Time, or millis
    /// for milliseconds since 1970. The format of java.sql.Timestamp when not set.
    #[schemars(length(max = 32), inner(length(min = 1, max = 128)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timestamp_formats: Option<Vec<String>>,
}

/// The file format. Set at most one.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!(has(self.parquet) && has(self.orc))",
    "message": "set parquet or orc, not both"
}]))]
pub struct ConversionOutput {
    /// Writes Apache Parquet files.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parquet: Option<Parquet>,

    /// Writes Apache ORC files.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub orc: Option<Orc>,
}

/// Options of Parquet files.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Parquet {
    /// The compression of pages. SNAPPY when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub compression: Option<ParquetCompression>,

    /// The size of a row group, in MiB. 256 when not set.
    #[schemars(range(min = 64, max = 1024))]
    #[serde(rename = "blockSizeMiB", skip_serializing_if = "Option::is_none")]
    pub block_size_mib: Option<u32>,

    /// The size of a page, in KiB. 1024 when not set.
    #[schemars(range(min = 64, max = 65536))]
    #[serde(rename = "pageSizeKiB", skip_serializing_if = "Option::is_none")]
    pub page_size_kib: Option<u32>,

    /// True to store the repeated values of a column once, in a dictionary. true when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enable_dictionary_compression: Option<bool>,

    /// The maximum padding between row groups, in bytes. 0 when not set.
    #[schemars(range(min = 0, max = 1073741824))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_padding_bytes: Option<u32>,

    /// The version of the Parquet format. V1 when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub writer_version: Option<ParquetVersion>,

    /// The type of timestamps. INT96 when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timestamp_type: Option<ParquetTimestampType>,
}

/// The type of timestamps: all versions of Hive read INT96; INT64 has statistics, with which readers
/// skip data. INT96 when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum ParquetTimestampType {
    /// Nanoseconds, as Firehose writes them.
    Int96,
    /// Microseconds since 1970.
    Int64,
}

/// The compression of pages: SNAPPY is fast, GZIP makes smaller files. SNAPPY when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum ParquetCompression {
    /// Fast compression.
    Snappy,
    /// Smaller files than with Snappy, but slower.
    Gzip,
    /// No compression.
    Uncompressed,
}

/// The version of the Parquet format. All readers support V1; V2 has denser encodings. V1 when not
/// set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ParquetVersion {
    /// Supported by all readers.
    V1,
    /// Has denser encodings.
    V2,
}

/// Options of ORC files.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Orc {
    /// The compression of streams. SNAPPY when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub compression: Option<OrcCompression>,

    /// The size of a stripe, in MiB. 64 when not set.
    #[schemars(range(min = 8, max = 1024))]
    #[serde(rename = "stripeSizeMiB", skip_serializing_if = "Option::is_none")]
    pub stripe_size_mib: Option<u32>,

    /// The size of a file system block, in MiB. 256 when not set.
    #[schemars(range(min = 64, max = 1024))]
    #[serde(rename = "blockSizeMiB", skip_serializing_if = "Option::is_none")]
    pub block_size_mib: Option<u32>,

    /// The number of rows between two index entries. 10000 when not set.
    #[schemars(range(min = 1000, max = 1000000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub row_index_stride: Option<u32>,

    /// True to pad stripes to block boundaries. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enable_padding: Option<bool>,

    /// The maximum fraction of a stripe that is padding, 0 to 1. 0.05 when not set.
    #[schemars(range(min = 0.0, max = 1.0))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub padding_tolerance: Option<f64>,

    /// Must be empty, because Leat writes no Bloom filters.
    #[schemars(length(max = 100), inner(length(min = 1, max = 255)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bloom_filter_columns: Option<Vec<String>>,

    /// The false positive probability of the Bloom filters, 0 to 1. 0.05 when not set.
    #[schemars(range(min = 0.0, max = 1.0))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bloom_filter_false_positive_probability: Option<f64>,

    /// The maximum fraction of distinct values for which a column of texts gets a dictionary, 0 to 1.
    /// 0.8 when not set. With 0, there are no dictionaries.
    #[schemars(range(min = 0.0, max = 1.0))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dictionary_key_threshold: Option<f64>,

    /// The version of the ORC format. V0_12 when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub format_version: Option<OrcVersion>,
}

/// The compression of the streams in an ORC file: SNAPPY is fast, ZLIB makes smaller files. SNAPPY
/// when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum OrcCompression {
    /// Fast compression.
    Snappy,
    /// Smaller files than with Snappy, but slower.
    Zlib,
    /// No compression.
    None,
}

/// The version of the ORC format: V0_11 as Hive 0.11, V0_12 as Hive 0.12 and later. V0_12 when not
/// set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum OrcVersion {
    /// The format of Hive 0.11, which Leat refuses.
    #[serde(rename = "V0_11")]
    V0_11,
    /// The format of Hive 0.12 and later.
    #[serde(rename = "V0_12")]
    V0_12,
}

/// The source of the columns and their types. Set exactly one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "[has(self.columns), has(self.glue), has(self.iceberg)].exists_one(set, set)",
    "message": "set exactly one schema: columns, glue or iceberg"
}]))]
pub struct ConversionSchema {
    /// The columns, listed here.
    #[schemars(length(min = 1, max = 1000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub columns: Option<Vec<Column>>,

    /// A table in an AWS Glue Data Catalog has the columns.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub glue: Option<GlueTable>,

    /// A table in an Iceberg catalog has the columns.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub iceberg: Option<IcebergSchema>,
}

/// A column of the output files.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Column {
    /// The name of the column.
    #[schemars(length(min = 1, max = 255))]
    pub name: String,

    /// The type of the column in the notation of Hive, as in bigint, decimal(10,2), timestamp,
    /// array<string> or struct<a:int,b:string>.
    #[schemars(length(min = 1, max = 4096))]
    #[serde(rename = "type")]
    pub type_: String,
}

/// A table in an AWS Glue Data Catalog.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct GlueTable {
    /// The database.
    #[schemars(length(min = 1, max = 255))]
    pub database: String,

    /// The table.
    #[schemars(length(min = 1, max = 255))]
    pub table: String,

    /// The AWS region.
    #[schemars(length(min = 1, max = 64))]
    pub region: String,

    /// The catalog id: an AWS account id. The account of the credentials when not set.
    #[schemars(length(min = 1, max = 255))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub catalog_id: Option<String>,

    /// The version of the table. LATEST is looked up again from time to time. LATEST when not set.
    #[schemars(length(min = 1, max = 32), extend("pattern" = "^(LATEST|[0-9]+)$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version_id: Option<String>,

    /// The URL of the Glue API, for servers other than AWS. AWS's when not set.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,

    /// The access key for the Glue API. The pod's own identity when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials: Option<AwsCredentials>,
}

/// A table in an Iceberg catalog.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct IcebergSchema {
    /// The catalog.
    pub catalog: IcebergCatalog,

    /// The namespace.
    #[schemars(length(min = 1, max = 255))]
    pub database: String,

    /// The table.
    #[schemars(length(min = 1, max = 255))]
    pub table: String,
}
