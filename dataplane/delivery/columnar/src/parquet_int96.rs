//! Timestamps as INT96. Firehose writes them so, and Hive 2 and 3 read no others.
//!
//! Arrow's writer does not support INT96. It therefore writes byte arrays of the same length, whose pages have the same
//! content, and the footer gets the right type when the file is finished.

use std::sync::Arc;

use arrow_schema::{DataType, Field, Schema};
use parquet::basic::{ConvertedType, Type as PhysicalType};
use parquet::data_type::Int96;
use parquet::errors::ParquetError;
use parquet::file::metadata::{
    ColumnChunkMetaData, FileMetaData, FooterTail, ParquetMetaData, ParquetMetaDataReader,
    ParquetMetaDataWriter, RowGroupMetaData,
};
use parquet::file::statistics::Statistics;
use parquet::schema::types::{ColumnDescPtr, SchemaDescriptor, Type};

use crate::parquet_merge::PARQUET_TAIL_BYTES;

pub(crate) const INT96_BYTES: i32 = 12;
const MICROS_PER_DAY: i64 = 24 * 60 * 60 * 1_000_000;
/// The Julian day of 1970-01-01.
const JULIAN_DAY: i64 = 2_440_588;

/// Returns the schema with byte arrays instead of timestamps.
pub(crate) fn with_byte_arrays(schema: &Schema) -> Schema {
    let fields = schema.fields().iter().map(replace);
    Schema::new(fields.collect::<Vec<_>>())
}

fn replace(field: &Arc<Field>) -> Arc<Field> {
    let type_ = match field.data_type() {
        DataType::Timestamp(..) => DataType::FixedSizeBinary(INT96_BYTES),
        DataType::List(element) => DataType::List(replace(element)),
        DataType::Map(entry, is_sorted) => DataType::Map(replace(entry), *is_sorted),
        DataType::Struct(fields) => DataType::Struct(fields.iter().map(replace).collect()),
        _ => return Arc::clone(field),
    };
    Arc::new(field.as_ref().clone().with_data_type(type_))
}

/// Returns the bytes of timestamps, which are microseconds since 1970: the nanoseconds of the day, and its Julian day.
pub(crate) fn to_bytes(timestamps: &[i64]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(timestamps.len() * INT96_BYTES as usize);
    for micros in timestamps {
        let day = micros.div_euclid(MICROS_PER_DAY) + JULIAN_DAY;
        let nanos = micros.rem_euclid(MICROS_PER_DAY) * 1_000;
        bytes.extend_from_slice(&nanos.to_le_bytes());
        bytes.extend_from_slice(&(day as i32).to_le_bytes());
    }
    bytes
}

/// True for a byte array that represents a timestamp. No other type of a converted column has this length without an
/// annotation.
pub(crate) fn is_timestamp(type_: &Type) -> bool {
    let Type::PrimitiveType { basic_info, physical_type, type_length, .. } = type_ else {
        return false;
    };
    (*physical_type, *type_length) == (PhysicalType::FIXED_LEN_BYTE_ARRAY, INT96_BYTES)
        && basic_info.converted_type() == ConvertedType::NONE
        && basic_info.logical_type_ref().is_none()
}

/// Replaces the footer of a file by one with timestamps instead of byte arrays.
pub(crate) fn declare_timestamps(mut file: Vec<u8>) -> Result<Vec<u8>, ParquetError> {
    let end = file.len().saturating_sub(PARQUET_TAIL_BYTES as usize);
    let footer_bytes = FooterTail::try_from(&file[end..])?.metadata_length();
    let start = end.saturating_sub(footer_bytes);
    let metadata = ParquetMetaDataReader::decode_metadata(&file[start..end])?;
    let about = metadata.file_metadata();
    let schema = Arc::new(SchemaDescriptor::new(Arc::new(with_timestamps(about.schema())?)));
    let row_groups = metadata.row_groups().iter().map(|row_group| {
        let columns = row_group.columns().iter().zip(schema.columns());
        let columns = columns.map(|(column, descriptor)| with_type(column, descriptor));
        let columns = columns.collect::<Result<_, ParquetError>>()?;
        row_group.clone().into_builder().set_column_metadata(columns).build()
    });
    let row_groups = row_groups.collect::<Result<Vec<RowGroupMetaData>, ParquetError>>()?;
    let about = FileMetaData::new(
        about.version(),
        about.num_rows(),
        about.created_by().map(str::to_owned),
        about.key_value_metadata().cloned(),
        schema,
        about.column_orders().cloned(),
    );
    file.truncate(start);
    ParquetMetaDataWriter::new(&mut file, &ParquetMetaData::new(about, row_groups)).finish()?;
    Ok(file)
}

fn with_timestamps(type_: &Type) -> Result<Type, ParquetError> {
    let about = type_.get_basic_info();
    if is_timestamp(type_) {
        let builder = Type::primitive_type_builder(type_.name(), PhysicalType::INT96);
        return builder.with_repetition(about.repetition()).build();
    }
    if type_.is_primitive() {
        return Ok(type_.clone());
    }
    let fields = type_.get_fields().iter().map(|field| with_timestamps(field).map(Arc::new));
    let mut builder = Type::group_type_builder(type_.name())
        .with_converted_type(about.converted_type())
        .with_logical_type(about.logical_type_ref().cloned())
        .with_fields(fields.collect::<Result<_, _>>()?);
    if about.has_repetition() {
        builder = builder.with_repetition(about.repetition());
    }
    builder.build()
}

fn with_type(
    column: &ColumnChunkMetaData,
    descriptor: &ColumnDescPtr,
) -> Result<ColumnChunkMetaData, ParquetError> {
    if descriptor.physical_type() != PhysicalType::INT96 {
        return Ok(column.clone());
    }
    // The smallest and the largest byte array are not those of the timestamps.
    let nulls = column.statistics().and_then(Statistics::null_count_opt);
    ColumnChunkMetaData::builder(Arc::clone(descriptor))
        .set_encodings_mask(*column.encodings_mask())
        .set_num_values(column.num_values())
        .set_compression(column.compression())
        .set_total_compressed_size(column.compressed_size())
        .set_total_uncompressed_size(column.uncompressed_size())
        .set_data_page_offset(column.data_page_offset())
        .set_dictionary_page_offset(column.dictionary_page_offset())
        .set_offset_index_offset(column.offset_index_offset())
        .set_offset_index_length(column.offset_index_length())
        .set_statistics(Statistics::new::<Int96>(None, None, None, nulls, false))
        .build()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_are_nanoseconds_of_a_julian_day() {
        let day = |bytes: &[u8]| i32::from_le_bytes(bytes[8..12].try_into().unwrap());
        let nanos = |bytes: &[u8]| i64::from_le_bytes(bytes[..8].try_into().unwrap());
        for (micros, want) in [
            (0, (0, 2_440_588)),
            (-1, (86_399_999_999_000, 2_440_587)),
            // 2013-01-31T22:31:08.5Z
            (1_359_671_468_500_000, (81_068_500_000_000, 2_456_324)),
        ] {
            let bytes = to_bytes(&[micros]);
            assert_eq!((nanos(&bytes), day(&bytes)), want, "{micros}");
        }
    }
}
