//! Format conversion: JSON records become Parquet or ORC objects.

use std::collections::BTreeMap;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Each, Mapping, Nested, OneOf, Within, at_least, shapes};
use conversion_settings::{OrcFormat, ParquetFormat};
use resource_rules::delivery::GlueTableSettings;
use resources::delivery_stream::{
    ConversionInput, ConversionOutput, ConversionSchema, FormatConversion, GlueTable, HiveJson,
    OpenXJson, Orc, Parquet,
};

use crate::draft::{DescribedStream, Draft, enum_name, saturating_u32, set_enum};
use crate::errors::invalid_argument;
use crate::texts::{NOT_BLANK, WORD};

const MEMBER: &str = "DataFormatConversionConfiguration";
/// The conversion that a disabled configuration had. It can contain settings that the AWS API does not have.
const DISABLED: &str = "DataFormatConversionConfiguration.Disabled";
const ROLE_MEMBER: &str = "DataFormatConversionConfiguration.RoleARN";
/// Set if the request left out the setting for dictionaries, so that descriptions leave it out too.
const DICTIONARIES_OMITTED: &str = "DataFormatConversionConfiguration.DictionariesOmitted";
/// AWS accepts format conversion only with batches of at least this size.
const BATCH_MIB_MIN: u32 = 64;
const KIB: i64 = 1 << 10;
const MIB: i64 = 1 << 20;

shapes! {
    /// AWS's `DataFormatConversionConfiguration`.
    DataFormatConversion {
        SchemaConfiguration: SchemaConfiguration, Never, Nested;
        InputFormatConfiguration: InputFormatConfiguration, Never, Nested;
        OutputFormatConfiguration: OutputFormatConfiguration, Never, Nested;
        Enabled: bool, Never, Anything;
    }

    SchemaConfiguration {
        RoleARN: String, Never, WORD;
        CatalogId: String, Never, WORD;
        DatabaseName: String, Never, WORD;
        TableName: String, Never, WORD;
        Region: String, Never, WORD;
        VersionId: String, Never, WORD;
    }

    InputFormatConfiguration {
        Deserializer: Deserializer, Never, Nested;
    }

    Deserializer {
        OpenXJsonSerDe: OpenXJsonSerDe, Never, Nested;
        HiveJsonSerDe: HiveJsonSerDe, Never, Nested;
    }

    OpenXJsonSerDe {
        ConvertDotsInJsonKeysToUnderscores: bool, Never, Anything;
        CaseInsensitive: bool, Never, Anything;
        ColumnToJsonKeyMappings: BTreeMap<String, String>, Never, Mapping(1..=1024);
    }

    HiveJsonSerDe {
        TimestampFormats: Vec<String>, Never, Each(&NOT_BLANK);
    }

    OutputFormatConfiguration {
        Serializer: Serializer, Never, Nested;
    }

    Serializer {
        ParquetSerDe: ParquetSerDe, Never, Nested;
        OrcSerDe: OrcSerDe, Never, Nested;
    }

    ParquetSerDe {
        BlockSizeBytes: i64, Never, at_least(64 * MIB);
        PageSizeBytes: i64, Never, at_least(64 * KIB);
        Compression: String, Never, OneOf(&["UNCOMPRESSED", "GZIP", "SNAPPY"]);
        EnableDictionaryCompression: bool, Never, Anything;
        MaxPaddingBytes: i64, Never, at_least(0);
        WriterVersion: String, Never, OneOf(&["V1", "V2"]);
    }

    OrcSerDe {
        StripeSizeBytes: i64, Never, at_least(8 * MIB);
        BlockSizeBytes: i64, Never, at_least(64 * MIB);
        RowIndexStride: i64, Never, at_least(1000);
        EnablePadding: bool, Never, Anything;
        PaddingTolerance: f64, Never, Within(0.0..=1.0);
        Compression: String, Never, OneOf(&["NONE", "ZLIB", "SNAPPY"]);
        BloomFilterColumns: Vec<String>, Never, Each(&WORD);
        BloomFilterFalsePositiveProbability: f64, Never, Within(0.0..=1.0);
        DictionaryKeyThreshold: f64, Never, Within(0.0..=1.0);
        FormatVersion: String, Never, OneOf(&["V0_11", "V0_12"]);
    }
}

/// Converts bytes to units, rounded up.
fn units(bytes: Option<i64>, unit: i64) -> Option<u32> {
    bytes.map(|bytes| saturating_u32(bytes / unit + i64::from(bytes % unit != 0)))
}

fn bytes(units: Option<u32>, unit: i64) -> Option<i64> {
    units.map(|units| i64::from(units) * unit)
}

/// Applies AWS's default, which differs from that of a manifest. Returns false if `output` has a value already.
fn default_to_no_dictionaries(output: &mut ConversionOutput) -> bool {
    let before = output.clone();
    if let Some(orc) = &mut output.orc {
        orc.dictionary_key_threshold.get_or_insert(0.0);
    } else {
        output.parquet.get_or_insert_default().enable_dictionary_compression.get_or_insert(false);
    }
    *output != before
}

impl DataFormatConversion {
    pub(crate) fn apply(
        given: Option<&DataFormatConversion>,
        draft: &mut Draft<'_>,
    ) -> Result<(), ApiError> {
        let Some(given) = given else { return Ok(()) };
        let given = &given.merged(draft.before(MEMBER).unwrap_or_default());
        draft.set_merged(MEMBER, given);
        let before = draft.spec().format_conversion.take();
        let before: Option<FormatConversion> = before.or_else(|| draft.take_aws_only(DISABLED));
        if given.Enabled == Some(false) {
            // A disabled configuration has no effect, but DescribeDeliveryStream returns it.
            draft.set_aws_only(MEMBER, Some(given));
            draft.set_aws_only(DISABLED, before.as_ref());
            return Ok(());
        }
        draft.remove_aws_only(MEMBER);
        draft.remove_aws_only(DISABLED);
        let DataFormatConversion {
            SchemaConfiguration: Some(schema),
            InputFormatConfiguration: Some(input),
            OutputFormatConfiguration: Some(output),
            ..
        } = given
        else {
            return Err(invalid_argument(
                "SchemaConfiguration, InputFormatConfiguration and OutputFormatConfiguration are required when data format conversion is enabled.",
            ));
        };
        draft.set_aws_only(ROLE_MEMBER, schema.RoleARN.as_ref());
        let FormatConversion { schema: known, output: known_output, .. } =
            before.unwrap_or_default();
        let glue = schema.glue(known.glue.unwrap_or_default(), &draft.identity.region)?;
        let mut output = output.Serializer.clone().unwrap_or_default().to_spec()?;
        draft.remove_aws_only(DICTIONARIES_OMITTED);
        if default_to_no_dictionaries(&mut output) {
            draft.set_aws_only(DICTIONARIES_OMITTED, Some(&true));
        }
        if let Some(parquet) = &mut output.parquet {
            // The AWS API does not have this setting.
            let known = known_output.and_then(|output| output.parquet);
            parquet.timestamp_type = known.and_then(|parquet| parquet.timestamp_type);
        }
        draft.spec().format_conversion = Some(FormatConversion {
            input: input.Deserializer.as_ref().map(Deserializer::to_spec).transpose()?,
            output: Some(output),
            schema: ConversionSchema { glue: Some(glue), ..ConversionSchema::default() },
        });
        Ok(())
    }

    /// The configuration after an update: members that the update omits stay as they are.
    fn merged(&self, before: DataFormatConversion) -> DataFormatConversion {
        DataFormatConversion {
            SchemaConfiguration: match (&self.SchemaConfiguration, before.SchemaConfiguration) {
                (Some(given), Some(before)) => Some(given.merged(before)),
                (given, before) => given.clone().or(before),
            },
            InputFormatConfiguration: self
                .InputFormatConfiguration
                .clone()
                .or(before.InputFormatConfiguration),
            OutputFormatConfiguration: self
                .OutputFormatConfiguration
                .clone()
                .or(before.OutputFormatConfiguration),
            Enabled: self.Enabled.or(before.Enabled),
        }
    }

    /// Refuses format conversion with batches that are smaller than AWS allows.
    pub(crate) fn check_batch(draft: &mut Draft<'_>) -> Result<(), ApiError> {
        let spec = draft.spec();
        let mib = spec.buffering.as_ref().and_then(|buffering| buffering.size_mib);
        match mib {
            Some(mib) if spec.format_conversion.is_some() && mib < BATCH_MIB_MIN => {
                Err(invalid_argument(format!(
                    "BufferingHints.SizeInMBs must be at least {BATCH_MIB_MIN} when data format conversion is enabled."
                )))
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn describe(described: &DescribedStream<'_>) -> Option<DataFormatConversion> {
        let Some(conversion) = &described.spec().format_conversion else {
            return described.aws_only(MEMBER);
        };
        let input = conversion.input.clone().unwrap_or_default();
        let mut serializer = Serializer::of(conversion.output.clone().unwrap_or_default());
        if described.aws_only(DICTIONARIES_OMITTED) == Some(true) {
            serializer.omit_no_dictionaries();
        }
        Some(DataFormatConversion {
            SchemaConfiguration: Some(SchemaConfiguration::describe(described, &conversion.schema)),
            InputFormatConfiguration: Some(InputFormatConfiguration {
                Deserializer: Some(Deserializer::of(input)),
            }),
            OutputFormatConfiguration: Some(OutputFormatConfiguration {
                Serializer: Some(serializer),
            }),
            Enabled: Some(true),
        })
    }
}

impl SchemaConfiguration {
    fn merged(&self, before: SchemaConfiguration) -> SchemaConfiguration {
        SchemaConfiguration {
            RoleARN: self.RoleARN.clone().or(before.RoleARN),
            CatalogId: self.CatalogId.clone().or(before.CatalogId),
            DatabaseName: self.DatabaseName.clone().or(before.DatabaseName),
            TableName: self.TableName.clone().or(before.TableName),
            Region: self.Region.clone().or(before.Region),
            VersionId: self.VersionId.clone().or(before.VersionId),
        }
    }

    fn glue(&self, known: GlueTable, region: &str) -> Result<GlueTable, ApiError> {
        let (Some(database), Some(table), Some(_)) =
            (&self.DatabaseName, &self.TableName, &self.RoleARN)
        else {
            return Err(invalid_argument(
                "SchemaConfiguration needs DatabaseName, TableName and RoleARN.",
            ));
        };
        Ok(GlueTable {
            database: database.clone(),
            table: table.clone(),
            region: self.Region.clone().unwrap_or_else(|| region.to_owned()),
            catalog_id: self.CatalogId.clone(),
            version_id: self.VersionId.clone(),
            ..known
        })
    }

    /// A schema whose columns are listed in the resource has no equivalent in the AWS API: the result is empty.
    fn describe(described: &DescribedStream<'_>, schema: &ConversionSchema) -> SchemaConfiguration {
        let role = described.aws_only(ROLE_MEMBER);
        let glue = schema.glue.as_ref().map(|glue| SchemaConfiguration {
            RoleARN: role,
            CatalogId: glue.catalog_id.clone(),
            DatabaseName: Some(glue.database.clone()),
            TableName: Some(glue.table.clone()),
            Region: Some(glue.region.clone()),
            VersionId: Some(GlueTableSettings::from(glue).version_id),
        });
        let iceberg = schema.iceberg.as_ref().map(|iceberg| SchemaConfiguration {
            DatabaseName: Some(iceberg.database.clone()),
            TableName: Some(iceberg.table.clone()),
            ..SchemaConfiguration::default()
        });
        glue.or(iceberg).unwrap_or_default()
    }
}

impl Deserializer {
    fn to_spec(&self) -> Result<ConversionInput, ApiError> {
        if self.OpenXJsonSerDe.is_some() && self.HiveJsonSerDe.is_some() {
            return Err(invalid_argument("Deserializer has OpenXJsonSerDe or HiveJsonSerDe."));
        }
        Ok(ConversionInput {
            open_x: self.OpenXJsonSerDe.as_ref().map(|open_x| OpenXJson {
                case_insensitive: open_x.CaseInsensitive,
                convert_dots_in_json_keys_to_underscores: open_x.ConvertDotsInJsonKeysToUnderscores,
                column_to_json_key_mappings: open_x.ColumnToJsonKeyMappings.clone(),
            }),
            hive: self
                .HiveJsonSerDe
                .as_ref()
                .map(|hive| HiveJson { timestamp_formats: hive.TimestampFormats.clone() }),
        })
    }

    fn of(input: ConversionInput) -> Deserializer {
        let ConversionInput { open_x, hive } = input;
        let hive = hive.map(|hive| HiveJsonSerDe { TimestampFormats: hive.timestamp_formats });
        let open_x = open_x.or_else(|| hive.is_none().then(OpenXJson::default));
        Deserializer {
            OpenXJsonSerDe: open_x.map(|open_x| OpenXJsonSerDe {
                ConvertDotsInJsonKeysToUnderscores: open_x.convert_dots_in_json_keys_to_underscores,
                CaseInsensitive: open_x.case_insensitive,
                ColumnToJsonKeyMappings: open_x.column_to_json_key_mappings,
            }),
            HiveJsonSerDe: hive,
        }
    }
}

impl Serializer {
    fn to_spec(&self) -> Result<ConversionOutput, ApiError> {
        if self.ParquetSerDe.is_some() && self.OrcSerDe.is_some() {
            return Err(invalid_argument("Serializer has ParquetSerDe or OrcSerDe."));
        }
        Ok(ConversionOutput {
            parquet: self.ParquetSerDe.as_ref().map(ParquetSerDe::to_spec).transpose()?,
            orc: self.OrcSerDe.as_ref().map(OrcSerDe::to_spec).transpose()?,
        })
    }

    fn of(output: ConversionOutput) -> Serializer {
        let ConversionOutput { parquet, orc } = output;
        let parquet = parquet.or_else(|| orc.is_none().then(Parquet::default));
        Serializer { ParquetSerDe: parquet.map(ParquetSerDe::of), OrcSerDe: orc.map(OrcSerDe::of) }
    }

    /// Reverts [`default_to_no_dictionaries`], unless somebody has edited the resource since.
    fn omit_no_dictionaries(&mut self) {
        if let Some(parquet) = &mut self.ParquetSerDe {
            parquet.EnableDictionaryCompression.take_if(|is_enabled| !*is_enabled);
        }
        if let Some(orc) = &mut self.OrcSerDe {
            orc.DictionaryKeyThreshold.take_if(|threshold| *threshold == 0.0);
        }
    }
}

impl ParquetSerDe {
    fn to_spec(&self) -> Result<Parquet, ApiError> {
        let mut parquet = Parquet {
            block_size_mib: units(self.BlockSizeBytes, MIB),
            page_size_kib: units(self.PageSizeBytes, KIB),
            enable_dictionary_compression: self.EnableDictionaryCompression,
            max_padding_bytes: units(self.MaxPaddingBytes, 1),
            ..Parquet::default()
        };
        set_enum(&mut parquet.compression, self.Compression.as_ref())?;
        set_enum(&mut parquet.writer_version, self.WriterVersion.as_ref())?;
        Ok(parquet)
    }

    fn of(parquet: Parquet) -> ParquetSerDe {
        ParquetSerDe {
            BlockSizeBytes: bytes(parquet.block_size_mib, MIB),
            PageSizeBytes: bytes(parquet.page_size_kib, KIB),
            Compression: parquet.compression.and_then(|it| enum_name(&it)),
            EnableDictionaryCompression: parquet
                .enable_dictionary_compression
                .or(Some(ParquetFormat::default().has_dictionaries)),
            MaxPaddingBytes: bytes(parquet.max_padding_bytes, 1),
            WriterVersion: parquet.writer_version.and_then(|it| enum_name(&it)),
        }
    }
}

impl OrcSerDe {
    fn to_spec(&self) -> Result<Orc, ApiError> {
        let mut orc = Orc {
            stripe_size_mib: units(self.StripeSizeBytes, MIB),
            block_size_mib: units(self.BlockSizeBytes, MIB),
            row_index_stride: units(self.RowIndexStride, 1),
            enable_padding: self.EnablePadding,
            padding_tolerance: self.PaddingTolerance,
            bloom_filter_columns: self.BloomFilterColumns.clone(),
            bloom_filter_false_positive_probability: self.BloomFilterFalsePositiveProbability,
            dictionary_key_threshold: self.DictionaryKeyThreshold,
            ..Orc::default()
        };
        set_enum(&mut orc.compression, self.Compression.as_ref())?;
        set_enum(&mut orc.format_version, self.FormatVersion.as_ref())?;
        Ok(orc)
    }

    fn of(orc: Orc) -> OrcSerDe {
        OrcSerDe {
            StripeSizeBytes: bytes(orc.stripe_size_mib, MIB),
            BlockSizeBytes: bytes(orc.block_size_mib, MIB),
            RowIndexStride: bytes(orc.row_index_stride, 1),
            EnablePadding: orc.enable_padding,
            PaddingTolerance: orc.padding_tolerance,
            Compression: orc.compression.and_then(|it| enum_name(&it)),
            BloomFilterColumns: orc.bloom_filter_columns,
            BloomFilterFalsePositiveProbability: orc.bloom_filter_false_positive_probability,
            DictionaryKeyThreshold: orc
                .dictionary_key_threshold
                .or(Some(OrcFormat::default().dictionary_threshold)),
            FormatVersion: orc.format_version.and_then(|it| enum_name(&it)),
        }
    }
}
