//! Builds settings for tests from the JSON of a resource.

use conversion_settings::{
    ConversionSettings, FileFormat, JsonDialect, OpenXJson, OrcCompression, OrcFormat, OrcVersion,
    ParquetCompression, ParquetFormat, ParquetTimestamps, ParquetVersion,
};
use serde_json::Value;

pub(crate) fn conversion(input: &str, output: &str) -> ConversionSettings {
    let [input, output]: [Value; 2] =
        [input, output].map(|text| serde_json::from_str(text).unwrap());
    let is = |value: &Value, default: bool| value.as_bool().unwrap_or(default);
    let input = match input.get("hive") {
        Some(hive) => {
            let formats = hive["timestampFormats"].as_array().into_iter().flatten();
            let formats = formats.map(|format| format.as_str().unwrap().to_owned());
            JsonDialect::Hive { timestamp_formats: formats.collect() }
        }
        None => {
            let keys = input["openX"]["columnToJsonKeyMappings"].as_object().into_iter().flatten();
            let keys = keys.map(|(column, key)| (column.clone(), key.as_str().unwrap().to_owned()));
            JsonDialect::OpenX(OpenXJson {
                case_insensitive: is(&input["openX"]["caseInsensitive"], true),
                dots_to_underscores: {
                    is(&input["openX"]["convertDotsInJsonKeysToUnderscores"], false)
                },
                keys_by_column: keys.collect(),
            })
        }
    };
    let (parquet, default) = (&output["parquet"], ParquetFormat::default());
    let output = match output.get("orc") {
        Some(orc) => FileFormat::Orc(orc_format(orc)),
        None => FileFormat::Parquet(ParquetFormat {
            compression: match parquet["compression"].as_str() {
                Some("GZIP") => ParquetCompression::Gzip,
                Some("UNCOMPRESSED") => ParquetCompression::Uncompressed,
                _ => ParquetCompression::Snappy,
            },
            block_size_mib: number(&parquet["blockSizeMiB"], default.block_size_mib),
            page_size_kib: number(&parquet["pageSizeKiB"], default.page_size_kib),
            has_dictionaries: is(&parquet["enableDictionaryCompression"], default.has_dictionaries),
            version: match parquet["writerVersion"].as_str() {
                Some("V2") => ParquetVersion::V2,
                _ => ParquetVersion::V1,
            },
            timestamps: match parquet["timestampType"].as_str() {
                Some("INT64") => ParquetTimestamps::Int64,
                _ => ParquetTimestamps::Int96,
            },
        }),
    };
    ConversionSettings { input, output }
}

pub(crate) fn orc_format(orc: &Value) -> OrcFormat {
    let default = OrcFormat::default();
    let columns = orc["bloomFilterColumns"].as_array().into_iter().flatten();
    OrcFormat {
        compression: match orc["compression"].as_str() {
            Some("ZLIB") => OrcCompression::Zlib,
            Some("NONE") => OrcCompression::Uncompressed,
            _ => OrcCompression::Snappy,
        },
        stripe_size_mib: number(&orc["stripeSizeMiB"], default.stripe_size_mib),
        row_index_stride: number(&orc["rowIndexStride"], default.row_index_stride),
        version: match orc["formatVersion"].as_str() {
            Some("V0_11") => OrcVersion::V0_11,
            _ => OrcVersion::V0_12,
        },
        dictionary_threshold: orc["dictionaryKeyThreshold"]
            .as_f64()
            .unwrap_or(default.dictionary_threshold),
        bloom_filter_columns: columns.map(|name| name.as_str().unwrap().to_owned()).collect(),
    }
}

fn number(value: &Value, default: u32) -> u32 {
    value.as_u64().map_or(default, |number| u32::try_from(number).unwrap())
}
