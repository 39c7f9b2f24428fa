//! The conversion of records to rows in column files.

use conversion_settings::{
    ColumnSettings, ConversionSettings, FileFormat, JsonDialect, OpenXJson, OrcCompression,
    OrcFormat, OrcVersion, ParquetCompression, ParquetFormat, ParquetTimestamps, ParquetVersion,
};
use resources::delivery_stream::{
    self as spec, ConversionInput, ConversionOutput, ConversionSchema, FormatConversion, GlueTable,
};
use resources::pods::AwsCredentials;

use super::catalog::IcebergCatalogSettings;

/// The settings for the conversion of records to rows in column files.
#[derive(Clone, Debug, PartialEq)]
pub struct FormatConversionSettings {
    pub conversion: ConversionSettings,
    pub schema: SchemaSettings,
}

/// The source of the columns and their types.
#[derive(Clone, Debug, PartialEq)]
pub enum SchemaSettings {
    Columns(Vec<ColumnSettings>),
    Glue(GlueTableSettings),
    Iceberg { catalog: IcebergCatalogSettings, database: String, table: String },
}

/// A table in an AWS Glue Data Catalog.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GlueTableSettings {
    pub database: String,
    pub table: String,
    pub region: String,
    /// An AWS account id. If `None`: the account of the credentials.
    pub catalog_id: Option<String>,
    /// A version number, or `LATEST`.
    pub version_id: String,
    pub endpoint: Option<String>,
    pub credentials: Option<AwsCredentials>,
}

impl FormatConversionSettings {
    /// The settings of a resource; `None` if it lacks a required choice.
    #[must_use]
    pub fn of(conversion: &FormatConversion) -> Option<FormatConversionSettings> {
        let schema = SchemaSettings::of(&conversion.schema)?;
        Some(FormatConversionSettings { conversion: conversion_settings(conversion), schema })
    }
}

/// The settings for reading records and writing files, which do not depend on the source of the
/// columns.
#[must_use]
pub fn conversion_settings(conversion: &FormatConversion) -> ConversionSettings {
    ConversionSettings {
        input: conversion.input.as_ref().map(dialect).unwrap_or_default(),
        output: conversion.output.as_ref().map(format).unwrap_or_default(),
    }
}

fn dialect(input: &ConversionInput) -> JsonDialect {
    if let Some(hive) = &input.hive {
        let timestamp_formats = hive.timestamp_formats.clone().unwrap_or_default();
        return JsonDialect::Hive { timestamp_formats };
    }
    let (given, default) = (input.open_x.clone().unwrap_or_default(), OpenXJson::default());
    JsonDialect::OpenX(OpenXJson {
        case_insensitive: given.case_insensitive.unwrap_or(default.case_insensitive),
        dots_to_underscores: given
            .convert_dots_in_json_keys_to_underscores
            .unwrap_or(default.dots_to_underscores),
        keys_by_column: given.column_to_json_key_mappings.unwrap_or_default(),
    })
}

fn format(output: &ConversionOutput) -> FileFormat {
    match &output.orc {
        Some(orc) => FileFormat::Orc(orc_format(orc)),
        None => FileFormat::Parquet(parquet_format(&output.parquet.clone().unwrap_or_default())),
    }
}

fn parquet_format(given: &spec::Parquet) -> ParquetFormat {
    let default = ParquetFormat::default();
    ParquetFormat {
        compression: match given.compression {
            None => default.compression,
            Some(spec::ParquetCompression::Snappy) => ParquetCompression::Snappy,
            Some(spec::ParquetCompression::Gzip) => ParquetCompression::Gzip,
            Some(spec::ParquetCompression::Uncompressed) => ParquetCompression::Uncompressed,
        },
        block_size_mib: given.block_size_mib.unwrap_or(default.block_size_mib),
        page_size_kib: given.page_size_kib.unwrap_or(default.page_size_kib),
        has_dictionaries: given.enable_dictionary_compression.unwrap_or(default.has_dictionaries),
        version: match given.writer_version {
            None => default.version,
            Some(spec::ParquetVersion::V1) => ParquetVersion::V1,
            Some(spec::ParquetVersion::V2) => ParquetVersion::V2,
        },
        timestamps: match given.timestamp_type {
            None => default.timestamps,
            Some(spec::ParquetTimestampType::Int96) => ParquetTimestamps::Int96,
            Some(spec::ParquetTimestampType::Int64) => ParquetTimestamps::Int64,
        },
    }
}

fn orc_format(given: &spec::Orc) -> OrcFormat {
    let default = OrcFormat::default();
    OrcFormat {
        compression: match given.compression {
            None => default.compression,
            Some(spec::OrcCompression::Snappy) => OrcCompression::Snappy,
            Some(spec::OrcCompression::Zlib) => OrcCompression::Zlib,
            Some(spec::OrcCompression::None) => OrcCompression::Uncompressed,
        },
        stripe_size_mib: given.stripe_size_mib.unwrap_or(default.stripe_size_mib),
        row_index_stride: given.row_index_stride.unwrap_or(default.row_index_stride),
        version: match given.format_version {
            None => default.version,
            Some(spec::OrcVersion::V0_11) => OrcVersion::V0_11,
            Some(spec::OrcVersion::V0_12) => OrcVersion::V0_12,
        },
        dictionary_threshold: given
            .dictionary_key_threshold
            .unwrap_or(default.dictionary_threshold),
        bloom_filter_columns: given.bloom_filter_columns.clone().unwrap_or_default(),
    }
}

impl SchemaSettings {
    /// The settings of a resource; `None` if it lacks a required choice.
    #[must_use]
    pub fn of(schema: &ConversionSchema) -> Option<SchemaSettings> {
        let ConversionSchema { columns, glue, iceberg } = schema;
        match (columns, glue, iceberg) {
            (Some(columns), None, None) => {
                let column = |column: &spec::Column| ColumnSettings {
                    name: column.name.clone(),
                    hive_type: column.type_.clone(),
                };
                Some(SchemaSettings::Columns(columns.iter().map(column).collect()))
            }
            (None, Some(glue), None) => Some(SchemaSettings::Glue(glue.into())),
            (None, None, Some(iceberg)) => Some(SchemaSettings::Iceberg {
                catalog: IcebergCatalogSettings::of(&iceberg.catalog)?,
                database: iceberg.database.clone(),
                table: iceberg.table.clone(),
            }),
            _ => None,
        }
    }
}

impl From<&GlueTable> for GlueTableSettings {
    fn from(glue: &GlueTable) -> GlueTableSettings {
        GlueTableSettings {
            database: glue.database.clone(),
            table: glue.table.clone(),
            region: glue.region.clone(),
            catalog_id: glue.catalog_id.clone(),
            version_id: glue.version_id.clone().unwrap_or_else(|| "LATEST".to_owned()),
            endpoint: glue.endpoint.clone(),
            credentials: glue.credentials.clone(),
        }
    }
}
