//! The settings for converting JSON records to column files, with all defaults applied.
//!
//! This is a separate crate, because `resource-rules` parses these settings and `columnar` uses them. Neither of
//! these should link the other's dependencies: Kubernetes types and Arrow.

use std::collections::BTreeMap;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct ConversionSettings {
    pub input: JsonDialect,
    pub output: FileFormat,
}

/// The rules for reading JSON.
#[derive(Clone, Debug, PartialEq)]
pub enum JsonDialect {
    /// The rules of the OpenX JSON SerDe.
    OpenX(OpenXJson),
    /// The rules of the Hive JSON SerDe. The formats of timestamps are tried in order: patterns of Joda-Time, or
    /// `millis`. Without formats, timestamps have the syntax of `java.sql.Timestamp`.
    Hive { timestamp_formats: Vec<String> },
}

#[derive(Clone, Debug, PartialEq)]
pub struct OpenXJson {
    pub case_insensitive: bool,
    pub dots_to_underscores: bool,
    /// The JSON keys of columns whose key differs from their name, by the column's name.
    pub keys_by_column: BTreeMap<String, String>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum FileFormat {
    Parquet(ParquetFormat),
    Orc(OrcFormat),
}

#[derive(Clone, Debug, PartialEq)]
pub struct ParquetFormat {
    pub compression: ParquetCompression,
    /// The size of a row group.
    pub block_size_mib: u32,
    pub page_size_kib: u32,
    pub has_dictionaries: bool,
    pub version: ParquetVersion,
    pub timestamps: ParquetTimestamps,
}

/// The type of timestamps in files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ParquetTimestamps {
    /// Nanoseconds, as Firehose and Hive write them.
    Int96,
    /// Microseconds, with statistics.
    Int64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ParquetCompression {
    Snappy,
    Gzip,
    Uncompressed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ParquetVersion {
    V1,
    V2,
}

#[derive(Clone, Debug, PartialEq)]
pub struct OrcFormat {
    pub compression: OrcCompression,
    pub stripe_size_mib: u32,
    /// The number of rows between entries of the index.
    pub row_index_stride: u32,
    pub version: OrcVersion,
    /// The largest fraction of distinct texts for which a column gets a dictionary.
    pub dictionary_threshold: f64,
    pub bloom_filter_columns: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OrcCompression {
    Snappy,
    Zlib,
    Uncompressed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OrcVersion {
    V0_11,
    V0_12,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ColumnSettings {
    pub name: String,
    /// The type in Hive's syntax, as in `decimal(10,2)`.
    pub hive_type: String,
}

impl Default for JsonDialect {
    fn default() -> JsonDialect {
        JsonDialect::OpenX(OpenXJson::default())
    }
}

impl Default for OpenXJson {
    fn default() -> OpenXJson {
        OpenXJson {
            case_insensitive: true,
            dots_to_underscores: false,
            keys_by_column: BTreeMap::new(),
        }
    }
}

impl FileFormat {
    /// The extension of the files' names.
    #[must_use]
    pub fn extension(&self) -> &'static str {
        match self {
            FileFormat::Parquet(_) => ".parquet",
            FileFormat::Orc(_) => ".orc",
        }
    }
}

impl Default for FileFormat {
    fn default() -> FileFormat {
        FileFormat::Parquet(ParquetFormat::default())
    }
}

impl Default for ParquetFormat {
    fn default() -> ParquetFormat {
        ParquetFormat {
            compression: ParquetCompression::Snappy,
            block_size_mib: 256,
            page_size_kib: 1024,
            has_dictionaries: true,
            version: ParquetVersion::V1,
            timestamps: ParquetTimestamps::Int96,
        }
    }
}

impl Default for OrcFormat {
    fn default() -> OrcFormat {
        OrcFormat {
            compression: OrcCompression::Snappy,
            stripe_size_mib: 64,
            row_index_stride: 10_000,
            version: OrcVersion::V0_12,
            dictionary_threshold: 0.8,
            bloom_filter_columns: Vec::new(),
        }
    }
}
