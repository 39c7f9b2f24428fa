//! Applications for Leat's SQL engine.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{DirectoryLocation, S3Location};
use crate::delivery_stream::{LambdaTransform, Transform};
use crate::pods::StreamRef;

/// An application in SQL.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SqlApp {
    /// The SQL statements of the application. They can be empty while it is stopped.
    #[schemars(length(max = 102400))]
    pub code: String,

    /// The SQL dialect of code. Kinesis when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dialect: Option<SqlDialect>,

    /// The sources that the application reads. It needs one to run. Empty with dialect Flink, whose
    /// tables name their streams.
    #[schemars(length(max = 16))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub inputs: Vec<SqlInput>,

    /// The destinations of the results.
    #[schemars(length(max = 16))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outputs: Option<Vec<SqlOutput>>,

    /// Tables with reference data, for joins.
    #[schemars(length(max = 16))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reference_data_sources: Option<Vec<ReferenceDataSource>>,
}

/// The SQL dialect of code. Kinesis: that of runtime SQL-1_0, with streams, pumps and ROWTIME.
/// Flink: that of Flink SQL, with its windowing table functions. Query: one SELECT as for
/// `leat sql query`, whose rows are in the stream RESULT. Kinesis when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum SqlDialect {
    /// The dialect of runtime SQL-1_0, with streams, pumps and ROWTIME.
    Kinesis,
    /// The dialect of Flink SQL, with its windowing table functions.
    Flink,
    /// One SELECT as for `leat sql query`, whose rows are in the stream RESULT.
    Query,
}

/// A source that the application reads.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "[has(self.stream), has(self.deliveryStream)].exists_one(set, set)",
    "message": "set exactly one of stream and deliveryStream"
}]))]
pub struct SqlInput {
    /// The start of the names of the in-application streams. _001, _002 and so on follow, up to
    /// parallelism.
    #[schemars(length(min = 1, max = 32), extend("pattern" = "^[a-zA-Z][a-zA-Z0-9_]*$"))]
    pub name_prefix: String,

    /// A Stream in the same namespace.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stream: Option<StreamRef>,

    /// The records that producers send to a DeliveryStream in the same namespace.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub delivery_stream: Option<DeliveryStreamRef>,

    /// The position at which reading starts if there is no checkpoint. NOW when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub starting_position: Option<InputStartingPosition>,

    /// The number of in-application streams over which the shards are distributed. 1 when not set.
    #[schemars(range(min = 1, max = 64))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parallelism: Option<u32>,

    /// A transformation of the records before they become rows. None when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub processing: Option<Transform>,

    /// The format of the records and the columns of the rows.
    pub schema: RecordSchema,
}

/// A DeliveryStream in the same namespace.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct DeliveryStreamRef {
    /// The name of the DeliveryStream.
    #[schemars(length(min = 1, max = 64))]
    pub name: String,
}

/// The position at which reading starts if there is no checkpoint. NOW: records that arrive from
/// now on. TRIM_HORIZON: the oldest record. LAST_STOPPED_POINT: the position at which the
/// application last stopped, or NOW. NOW when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum InputStartingPosition {
    /// Records that arrive from now on.
    Now,
    /// The oldest record.
    TrimHorizon,
    /// The position at which the application last stopped, or `Now`.
    LastStoppedPoint,
}

/// The format of the records and the columns of the rows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RecordSchema {
    /// The format of the records.
    pub format: RecordFormat,

    /// The columns.
    #[schemars(length(min = 1, max = 1000))]
    pub columns: Vec<RecordColumn>,
}

/// The format of records. Set exactly one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "[has(self.json), has(self.csv), has(self.avro)].exists_one(set, set)",
    "message": "set exactly one format: json, csv or avro"
}]))]
pub struct RecordFormat {
    /// JSON in UTF-8.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub json: Option<JsonFormat>,

    /// Text with delimiters, in UTF-8.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub csv: Option<CsvFormat>,

    /// The binary encoding of Apache Avro, for inputs. Columns have paths as for JSON.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub avro: Option<AvroFormat>,
}

/// Options for Avro records.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct AvroFormat {
    /// The Avro schema with which the records were written, as JSON.
    #[schemars(length(min = 1, max = 102400))]
    pub schema: String,
}

/// Options for JSON records.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct JsonFormat {
    /// The JSONPath of the object or array from which rows are read. $ when not set.
    #[schemars(length(min = 1, max = 65535), extend("pattern" = "^\\$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record_row_path: Option<String>,
}

/// Options for text with delimiters.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CsvFormat {
    /// The delimiter between rows. "\n" when not set.
    #[schemars(length(min = 1, max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record_row_delimiter: Option<String>,

    /// The delimiter between columns. "," when not set.
    #[schemars(length(min = 1, max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record_column_delimiter: Option<String>,
}

/// A column of the rows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RecordColumn {
    /// The name of the column.
    #[schemars(length(min = 1, max = 256))]
    pub name: String,

    /// The SQL type of the column, as in VARCHAR(32), DOUBLE or TIMESTAMP.
    #[schemars(length(min = 1, max = 100))]
    pub sql_type: String,

    /// The location of the value in a record. For JSON: a JSONPath, as in $.user.id; $. and the
    /// column's name when not set. For CSV: the position in the row, from 0; the position in this
    /// list when not set.
    #[schemars(length(min = 1, max = 65535))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mapping: Option<String>,
}

/// A destination of results.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "[has(self.stream), has(self.deliveryStream), \
        has(self.lambda)].exists_one(set, set)",
    "message": "set exactly one of stream, deliveryStream and lambda"
}]))]
pub struct SqlOutput {
    /// The in-application stream whose rows are written.
    #[schemars(length(min = 1, max = 128))]
    pub name: String,

    /// A Stream in the same namespace.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stream: Option<StreamRef>,

    /// A DeliveryStream in the same namespace.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub delivery_stream: Option<DeliveryStreamRef>,

    /// A function that is called by the AWS Lambda API.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lambda: Option<LambdaTransform>,

    /// The format of the written records. JSON when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub format: Option<OutputFormat>,
}

/// The format of the written records. JSON: one object for each row. CSV: one line for each row.
/// JSON when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum OutputFormat {
    /// One object for each row.
    Json,
    /// One line for each row.
    Csv,
}

/// A table with reference data, for joins. Set exactly one of s3, directory and configMap.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "[has(self.s3), has(self.directory), has(self.configMap)].exists_one(set, set)",
    "message": "set exactly one of s3 and configMap"
}]))]
pub struct ReferenceDataSource {
    /// The name of the table in code.
    #[schemars(length(min = 1, max = 128))]
    pub table_name: String,

    /// An object of up to 1 GiB in a bucket. The prefix is the whole key of the object.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub s3: Option<S3Location>,

    /// A file of up to 1 GiB. The prefix is its whole path in the directory. Only for leat standalone.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub directory: Option<DirectoryLocation>,

    /// An entry of a ConfigMap in the same namespace.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub config_map: Option<ConfigMapRef>,

    /// The interval between two checks for a new version, in seconds. The data is read only at the
    /// start and on changes of the application when not set.
    #[schemars(range(min = 10, max = 86400))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refresh_interval_seconds: Option<u32>,

    /// The format of the data and the columns of the table.
    pub schema: RecordSchema,
}

/// An entry of a ConfigMap in the namespace of the resource.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ConfigMapRef {
    /// The name of the ConfigMap.
    #[schemars(length(min = 1, max = 253))]
    pub name: String,

    /// The key of the entry in the ConfigMap's data.
    #[schemars(length(min = 1, max = 253))]
    pub key: String,
}
