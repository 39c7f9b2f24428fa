//! Writes Parquet files.

use std::sync::Arc;

use arrow_array::RecordBatch;
use arrow_schema::Schema;
use conversion_settings::{ParquetCompression, ParquetFormat, ParquetTimestamps, ParquetVersion};
use iceberg_table::{ColumnMetrics, Value};
use parquet::arrow::arrow_writer::ArrowWriterOptions;
use parquet::arrow::{ArrowSchemaConverter, ArrowWriter};
use parquet::basic::{
    Compression, Encoding, GzipLevel, LogicalType, Type as PhysicalType, ZstdLevel,
};
use parquet::errors::ParquetError;
use parquet::file::metadata::ColumnChunkMetaData;
use parquet::file::properties::{EnabledStatistics, WriterProperties, WriterVersion};
use parquet::file::statistics::Statistics;

use crate::error::ConversionError;
use crate::parquet_int96;
use crate::parquet_order::declare_type_order;
use crate::{CREATED_BY, check_range};

/// The name of the root that Hive uses.
const SCHEMA_ROOT: &str = "hive_schema";

/// The writer encodes a batch column by column. With more rows, it loads each dictionary into the cache less often.
pub(crate) const LARGE_BATCH_ROWS: usize = 4096;

/// The memory that the writer takes for the dictionary of a column, however few values the column has.
const DICTIONARY_BYTES: usize = 72 << 10;

pub(crate) struct ParquetFile {
    writer: ArrowWriter<Vec<u8>>,
    leaf_count: usize,
    /// The first rows, while they take less memory than their dictionaries would. With many partitions, most files are
    /// this small.
    held: Vec<RecordBatch>,
    held_bytes: usize,
    held_bytes_max: usize,
    /// True if byte arrays in the file are timestamps.
    has_int96: bool,
}

/// The settings of files.
#[derive(Clone, Debug)]
pub(crate) struct ParquetSettings {
    properties: WriterProperties,
    has_dictionaries: bool,
    /// True if there are timestamps that are written as INT96.
    has_int96: bool,
}

impl ParquetSettings {
    /// Padding between row groups is for block file systems, so there is none, whatever the configured maximum.
    pub(crate) fn new(
        parquet: &ParquetFormat,
        schema: &Schema,
    ) -> Result<ParquetSettings, ConversionError> {
        let ParquetFormat { block_size_mib, page_size_kib, has_dictionaries, .. } = *parquet;
        check_range("output.parquet.blockSizeMiB", block_size_mib, 64, 1024)?;
        check_range("output.parquet.pageSizeKiB", page_size_kib, 64, 65_536)?;
        let compression = match parquet.compression {
            ParquetCompression::Snappy => Compression::SNAPPY,
            ParquetCompression::Gzip => Compression::GZIP(GzipLevel::default()),
            ParquetCompression::Uncompressed => Compression::UNCOMPRESSED,
        };
        let version = match parquet.version {
            ParquetVersion::V1 => WriterVersion::PARQUET_1_0,
            ParquetVersion::V2 => WriterVersion::PARQUET_2_0,
        };
        let mut properties = WriterProperties::builder()
            .set_created_by(CREATED_BY.to_owned())
            .set_writer_version(version)
            .set_write_batch_size(LARGE_BATCH_ROWS)
            .set_compression(compression)
            .set_dictionary_enabled(has_dictionaries)
            .set_data_page_size_limit(page_size_kib as usize * 1024)
            .set_max_row_group_bytes(Some(block_size_mib as usize * 1024 * 1024))
            .set_max_row_group_row_count(None)
            .set_statistics_enabled(EnabledStatistics::Page);
        let mut has_int96 = false;
        if parquet.timestamps == ParquetTimestamps::Int96 {
            let columns = ArrowSchemaConverter::new().convert(schema).map_err(|error| {
                ConversionError::new("schema.columns", format!("cannot be written: {error}"))
            })?;
            let columns = columns.columns().iter();
            for column in columns.filter(|it| parquet_int96::is_timestamp(it.self_type())) {
                // Version 2 has a denser encoding for byte arrays, which timestamps cannot have.
                properties = properties.set_column_encoding(column.path().clone(), Encoding::PLAIN);
                has_int96 = true;
            }
        }
        Ok(ParquetSettings { properties: properties.build(), has_dictionaries, has_int96 })
    }

    /// The settings of files for an Iceberg table. The table's properties may select a compression.
    pub(crate) fn of_table(compression: Option<&str>) -> Result<ParquetSettings, ConversionError> {
        let compression = match compression.map(str::to_ascii_lowercase).as_deref() {
            None | Some("zstd") => Compression::ZSTD(ZstdLevel::default()),
            Some("snappy") => Compression::SNAPPY,
            Some("gzip") => Compression::GZIP(GzipLevel::default()),
            Some("none" | "uncompressed") => Compression::UNCOMPRESSED,
            Some(other) => {
                let what = format!("is {other}; set zstd, snappy, gzip or uncompressed");
                return Err(ConversionError::new(
                    "table property write.parquet.compression-codec",
                    what,
                ));
            }
        };
        let properties = WriterProperties::builder()
            .set_created_by(CREATED_BY.to_owned())
            .set_compression(compression)
            .set_write_batch_size(LARGE_BATCH_ROWS)
            // Write one row group, because a file has only the records of one batch.
            .set_max_row_group_row_count(None)
            .set_statistics_enabled(EnabledStatistics::Page);
        Ok(ParquetSettings {
            properties: properties.build(),
            has_dictionaries: true,
            has_int96: false,
        })
    }
}

/// Returns the metrics of a column. `None` for a column without an id, which tables do not have.
fn metrics_of(column: &ColumnChunkMetaData) -> Option<ColumnMetrics> {
    let descriptor = column.column_descr();
    let about = descriptor.self_type().get_basic_info();
    let id = about.has_id().then(|| about.id())?;
    let statistics = column.statistics();
    // Repeated values have no bounds, because lists have no order.
    let bound = |bytes: fn(&Statistics) -> Option<&[u8]>, zero: f64| {
        let bytes = statistics.filter(|_| descriptor.max_rep_level() == 0).and_then(bytes)?;
        let is_decimal = matches!(descriptor.logical_type_ref(), Some(LogicalType::Decimal { .. }));
        match descriptor.physical_type() {
            PhysicalType::FLOAT => {
                let value = f32::from_le_bytes(bytes.try_into().ok()?);
                Some((float_bound(value.into(), zero)? as f32).to_le_bytes().into())
            }
            PhysicalType::DOUBLE => {
                let value = f64::from_le_bytes(bytes.try_into().ok()?);
                Some(float_bound(value, zero)?.to_le_bytes().into())
            }
            stored if is_decimal => Some(decimal(stored, bytes)),
            _ => Some(bytes.to_vec()),
        }
    };
    Some(ColumnMetrics {
        id,
        bytes: u64::try_from(column.compressed_size()).unwrap_or(0),
        values: u64::try_from(column.num_values()).unwrap_or(0),
        nulls: statistics.and_then(Statistics::null_count_opt),
        lower: bound(Statistics::min_bytes_opt, -0.0),
        upper: bound(Statistics::max_bytes_opt, 0.0),
    })
}

/// Iceberg allows no NaN as a bound. A zero is replaced by `zero`, so that a search for either zero reads the file.
fn float_bound(value: f64, zero: f64) -> Option<f64> {
    (!value.is_nan()).then_some(if value == 0.0 { zero } else { value })
}

/// Converts a decimal to Iceberg's form. Parquet stores decimals with few digits as integers, whose lowest byte
/// is first.
fn decimal(stored: PhysicalType, bytes: &[u8]) -> Vec<u8> {
    let mut bytes = bytes.to_vec();
    if matches!(stored, PhysicalType::INT32 | PhysicalType::INT64) {
        bytes.reverse();
    }
    let is_negative = bytes.first().is_some_and(|first| 0x80 <= *first);
    let number = bytes.iter().fold(if is_negative { -1 } else { 0_i128 }, |number, byte| {
        (number << 8) | i128::from(*byte)
    });
    Value::Decimal(number).to_bytes()
}

impl ParquetFile {
    pub(crate) fn new(
        schema: Arc<Schema>,
        leaf_count: usize,
        settings: &ParquetSettings,
    ) -> Result<ParquetFile, ParquetError> {
        // Without arrow's own metadata, all readers interpret the file in the same way.
        let options = ArrowWriterOptions::new()
            .with_properties(settings.properties.clone())
            .with_schema_root(SCHEMA_ROOT.to_owned())
            .with_skip_arrow_metadata(true);
        let writer = ArrowWriter::try_new_with_options(Vec::new(), schema, options)?;
        let dictionaries = if settings.has_dictionaries { leaf_count } else { 0 };
        Ok(ParquetFile {
            writer,
            leaf_count,
            held: Vec::new(),
            held_bytes: 0,
            held_bytes_max: dictionaries * DICTIONARY_BYTES,
            has_int96: settings.has_int96,
        })
    }

    /// Adds rows to the current row group, which ends at the block size.
    pub(crate) fn write(&mut self, batch: RecordBatch) -> Result<(), ParquetError> {
        self.held_bytes += batch.get_array_memory_size();
        self.held.push(batch);
        if self.held_bytes < self.held_bytes_max { Ok(()) } else { self.write_held() }
    }

    fn write_held(&mut self) -> Result<(), ParquetError> {
        (self.held_bytes, self.held_bytes_max) = (0, 0);
        self.held.drain(..).try_for_each(|batch| self.writer.write(&batch))
    }

    pub(crate) fn memory_bytes(&self) -> usize {
        self.held_bytes + self.writer.bytes_written() + self.writer.memory_size()
    }

    /// Finishes the file, and returns its bytes and the metrics of its columns.
    pub(crate) fn finish(mut self) -> Result<(Vec<u8>, Vec<ColumnMetrics>), ParquetError> {
        self.write_held()?;
        // A buffer that grows by doubling would copy the file once more.
        let row_group_bytes = self.writer.in_progress_size();
        self.writer.inner_mut().reserve(row_group_bytes);
        self.writer.flush()?;
        let groups = self.writer.flushed_row_groups().iter();
        let columns = groups.flat_map(|group| group.columns()).filter_map(metrics_of).collect();
        let file = self.writer.into_inner()?;
        let mut file = if self.has_int96 { parquet_int96::declare_timestamps(file)? } else { file };
        declare_type_order(&mut file, self.leaf_count)?;
        Ok((file, columns))
    }
}
