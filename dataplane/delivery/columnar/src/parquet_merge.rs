//! Merges Parquet files. The row groups of the files are copied unchanged, one file after the other, and get a
//! common footer. Their content is not decoded, so merging costs no more than copying.
//!
//! ```text
//!  PAR1 │ row groups of a, of b, of c │ the metadata from the footers of a, b and c, with new offsets │ PAR1
//! ```
//!
//! The page indexes are not copied, because they contain offsets in their file. Readers do not require them.

use std::ops::Range;

use parquet::errors::ParquetError;
use parquet::file::metadata::{
    ColumnChunkMetaData, FileMetaData, FooterTail, ParquetMetaData, ParquetMetaDataReader,
    ParquetMetaDataWriter, RowGroupMetaData,
};
use parquet::schema::types::SchemaDescPtr;

use crate::parquet_order::declare_type_order;

/// The first bytes of a file.
pub const PARQUET_HEAD: &[u8] = b"PAR1";
/// The number of bytes at the end of a file that contain the length of its footer.
pub const PARQUET_TAIL_BYTES: u64 = 8;
/// The largest total size of the footers of merged files.
const FOOTERS_BYTES_MAX: u64 = 64 << 20;
/// The largest number of row groups. Their ordinals have 16 bits.
const ROW_GROUPS_MAX: usize = i16::MAX as usize;

/// Files that are being merged.
#[derive(Default)]
pub struct ParquetMerge {
    schema: Option<SchemaDescPtr>,
    row_groups: Vec<RowGroupMetaData>,
    rows: i64,
    footers_bytes: u64,
    /// The offset at which the next file's row groups begin.
    end: u64,
}

/// Why files cannot be merged. The files are unchanged.
#[derive(Debug, thiserror::Error)]
pub enum MergeError {
    /// A file is damaged, or is not a Parquet file.
    #[error("invalid Parquet footer")]
    Footer(#[from] ParquetError),
    /// A file is shorter than its footer requires.
    #[error("the footer of a Parquet file is longer than the file")]
    Short,
    /// The files have different columns.
    #[error("the Parquet files have different columns")]
    Schema,
    /// The footers are too large, or there are too many row groups.
    #[error("the Parquet files have too many row groups or columns to be merged")]
    Many,
}

/// Returns the position of the footer in a file of `file_bytes`. `tail` has the last [`PARQUET_TAIL_BYTES`] of
/// the file.
///
/// # Errors
/// The file is not a Parquet file, or its footer is too large.
pub fn parquet_footer(file_bytes: u64, tail: &[u8]) -> Result<Range<u64>, MergeError> {
    let footer_bytes = FooterTail::try_from(tail)?.metadata_length() as u64;
    if FOOTERS_BYTES_MAX < footer_bytes {
        return Err(MergeError::Many);
    }
    let end = file_bytes.checked_sub(PARQUET_TAIL_BYTES).ok_or(MergeError::Short)?;
    let start = end.checked_sub(footer_bytes).ok_or(MergeError::Short)?;
    if start < PARQUET_HEAD.len() as u64 { Err(MergeError::Short) } else { Ok(start..end) }
}

/// Returns a text that is the same for files that can be merged.
///
/// # Errors
/// The footer is damaged.
pub fn parquet_columns(footer: &[u8]) -> Result<String, MergeError> {
    let metadata = ParquetMetaDataReader::decode_metadata(footer)?;
    Ok(format!("{:?}", metadata.file_metadata().schema()))
}

impl ParquetMerge {
    /// Adds a file with this footer, which is at `footer_range` in the file. Returns the range of the file that has to
    /// be appended to the merged file, which begins with [`PARQUET_HEAD`].
    ///
    /// # Errors
    /// See [`MergeError`]; nothing was added.
    pub fn add(
        &mut self,
        footer_range: &Range<u64>,
        footer: &[u8],
    ) -> Result<Range<u64>, MergeError> {
        let head = PARQUET_HEAD.len() as u64;
        let body = head..footer_range.start;
        let metadata = ParquetMetaDataReader::decode_metadata(footer)?;
        let file = metadata.file_metadata();
        let schema = self.schema.get_or_insert_with(|| file.schema_descr_ptr());
        if schema.root_schema() != file.schema_descr().root_schema() {
            return Err(MergeError::Schema);
        }
        let footers_bytes = self.footers_bytes + footer.len() as u64;
        let count = self.row_groups.len() + metadata.num_row_groups();
        if FOOTERS_BYTES_MAX < footers_bytes || ROW_GROUPS_MAX < count {
            return Err(MergeError::Many);
        }
        let by = i64::try_from(self.end.max(head) - head).map_err(|_| MergeError::Many)?;
        let first = self.row_groups.len();
        for (at, row_group) in metadata.row_groups().iter().enumerate() {
            let number = i32::try_from(first + at).map_err(|_| MergeError::Many)?;
            let moved = move_row_group(row_group, by, &body, number);
            match moved {
                Ok(row_group) => self.row_groups.push(row_group),
                Err(error) => {
                    self.row_groups.truncate(first);
                    return Err(error);
                }
            }
        }
        self.rows = self.rows.saturating_add(file.num_rows());
        self.footers_bytes = footers_bytes;
        self.end = self.end.max(head) + (body.end - body.start);
        Ok(body)
    }

    /// Returns the end of the merged file.
    ///
    /// # Errors
    /// The footer cannot be written.
    pub fn finish(self) -> Result<Vec<u8>, MergeError> {
        let schema = self.schema.ok_or(MergeError::Short)?;
        let created_by = Some(crate::CREATED_BY.to_owned());
        let file = FileMetaData::new(1, self.rows, created_by, None, schema, None);
        let metadata = ParquetMetaData::new(file, self.row_groups);
        let mut footer = Vec::new();
        ParquetMetaDataWriter::new(&mut footer, &metadata).finish()?;
        declare_type_order(&mut footer, metadata.file_metadata().schema_descr().num_columns())?;
        Ok(footer)
    }
}

/// Returns the row group with all offsets increased by `by`. The offsets must be within `body`.
fn move_row_group(
    row_group: &RowGroupMetaData,
    by: i64,
    body: &Range<u64>,
    number: i32,
) -> Result<RowGroupMetaData, MergeError> {
    let new_offset = |offset: i64| {
        let is_inside = u64::try_from(offset).is_ok_and(|offset| body.contains(&offset));
        offset.checked_add(by).filter(|_| is_inside).ok_or(MergeError::Short)
    };
    let column = |column: &ColumnChunkMetaData| {
        let column = column.clone();
        let (data, dictionary) = (column.data_page_offset(), column.dictionary_page_offset());
        let builder = column
            .into_builder()
            .set_data_page_offset(new_offset(data)?)
            .set_dictionary_page_offset(dictionary.map(new_offset).transpose()?)
            .set_index_page_offset(None)
            .set_bloom_filter_offset(None)
            .set_bloom_filter_length(None)
            .set_offset_index_offset(None)
            .set_offset_index_length(None)
            .set_column_index_offset(None)
            .set_column_index_length(None);
        Ok(builder.build()?)
    };
    let columns: Result<Vec<_>, MergeError> = row_group.columns().iter().map(column).collect();
    let mut builder =
        row_group.clone().into_builder().set_column_metadata(columns?).set_ordinal(number);
    if let Some(offset) = row_group.file_offset() {
        builder = builder.set_file_offset(new_offset(offset)?);
    }
    Ok(builder.build()?)
}

#[cfg(test)]
mod tests;
