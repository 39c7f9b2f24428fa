use bytes::Bytes;
use conversion_settings::{
    ColumnSettings, ConversionSettings, FileFormat, ParquetCompression, ParquetFormat,
};
use parquet::arrow::arrow_reader::ParquetRecordBatchReaderBuilder;
use parquet::basic::ColumnOrder;
use proptest::prelude::*;
use serde_json::json;

use super::*;
use crate::Converter;

fn file(columns: &serde_json::Value, compression: &str, rows: &[serde_json::Value]) -> Bytes {
    let compression = match compression {
        "GZIP" => ParquetCompression::Gzip,
        "UNCOMPRESSED" => ParquetCompression::Uncompressed,
        _ => ParquetCompression::Snappy,
    };
    // Files with and without dictionaries can be merged.
    let has_dictionaries = rows.len().is_multiple_of(3);
    let format = ParquetFormat { compression, has_dictionaries, ..ParquetFormat::default() };
    let output = FileFormat::Parquet(format);
    let settings = ConversionSettings { output, ..ConversionSettings::default() };
    let text = |value: &serde_json::Value| value.as_str().unwrap().to_owned();
    let columns = columns.as_array().unwrap().iter().map(|column| ColumnSettings {
        name: text(&column["name"]),
        hive_type: text(&column["type"]),
    });
    let columns: Vec<ColumnSettings> = columns.collect();
    let mut file = Converter::new(&settings, &columns).unwrap().begin().unwrap();
    for row in rows {
        file.push(row.to_string().as_bytes()).unwrap();
    }
    file.finish().unwrap()
}

fn columns() -> serde_json::Value {
    json!([{"name": "id", "type": "int"}, {"name": "tags", "type": "array<string>"}])
}

fn rows(ids: std::ops::Range<u32>) -> Vec<serde_json::Value> {
    ids.map(|id| json!({"id": id, "tags": [format!("tag {}", id % 3), "x"]})).collect()
}

fn merge(files: &[Bytes]) -> Result<Bytes, MergeError> {
    let mut merge = ParquetMerge::default();
    let mut merged = PARQUET_HEAD.to_vec();
    for file in files {
        let length = file.len() as u64;
        let tail = file.len().saturating_sub(PARQUET_TAIL_BYTES as usize);
        let footer_range = parquet_footer(length, &file[tail..])?;
        let cut = |range: &Range<u64>| &file[range.start as usize..range.end as usize];
        let body = merge.add(&footer_range, cut(&footer_range))?;
        merged.extend_from_slice(cut(&body));
    }
    merged.extend(merge.finish()?);
    Ok(merged.into())
}

/// Returns the number of row groups, and the rows as the parquet crate reads them.
fn read(file: &Bytes) -> (usize, String) {
    let builder = ParquetRecordBatchReaderBuilder::try_new(file.clone()).unwrap();
    let count = builder.metadata().num_row_groups();
    let batches: Vec<_> = builder.build().unwrap().map(Result::unwrap).collect();
    let rows = batches.iter().map(|batch| format!("{:?}", batch.columns())).collect::<String>();
    let total: usize = batches.iter().map(arrow_array::RecordBatch::num_rows).sum();
    (count, format!("{total} {rows}"))
}

#[test]
fn a_merged_file_has_the_rows_of_all() {
    for compression in ["UNCOMPRESSED", "SNAPPY", "GZIP"] {
        let part = |ids| file(&columns(), compression, &rows(ids));
        let merged = merge(&[part(0..5), part(5..6), part(6..30)]).unwrap();
        let (count, read_rows) = read(&merged);
        assert_eq!(count, 3, "{compression}");
        assert_eq!(read_rows, read(&part(0..30)).1, "{compression}");
        let again = merge(&[merged, part(30..40)]).unwrap();
        assert_eq!(read(&again), (4, read(&part(0..40)).1), "{compression}");
    }
}

#[test]
fn all_columns_have_the_order_that_older_readers_know() {
    for last in ["double", "timestamp"] {
        let nested = "map<double,struct<a:float,b:array<int>>>";
        let columns = json!([{"name": "m", "type": nested}, {"name": "last", "type": last}]);
        let written = file(&columns, "SNAPPY", &[json!({"last": 1})]);
        for file in [merge(&[written.clone(), written.clone()]).unwrap(), written] {
            let metadata = ParquetMetaDataReader::new().parse_and_finish(&file).unwrap();
            let orders = metadata.file_metadata().column_orders().unwrap();
            let known = orders.iter().filter(|it| matches!(it, ColumnOrder::TYPE_DEFINED_ORDER(_)));
            assert_eq!(known.count(), 4, "{orders:?}");
        }
    }
}

#[test]
fn files_with_other_columns_are_not_merged() {
    let one = file(&columns(), "SNAPPY", &rows(0..3));
    let other = file(&json!([{"name": "id", "type": "string"}]), "SNAPPY", &[json!({"id": "a"})]);
    assert!(matches!(merge(&[one, other]), Err(MergeError::Schema)));
    assert!(matches!(merge(&[]), Err(MergeError::Short)));
}

#[test]
fn damaged_files_are_refused() {
    let whole = file(&columns(), "SNAPPY", &rows(0..3));
    for cut in [0, 1, 7, 8, 12, whole.len() - 1] {
        assert!(merge(&[whole.slice(..cut)]).is_err(), "{cut}");
    }
    // The first footer is longer than the file, and the second exceeds the limit.
    let length = |length: u32| [&length.to_le_bytes()[..], b"PAR1"].concat();
    assert!(matches!(parquet_footer(100, &length(93)), Err(MergeError::Short)));
    assert!(matches!(parquet_footer(u64::MAX, &length(u32::MAX)), Err(MergeError::Many)));
    assert_eq!(parquet_footer(100, &length(80)).unwrap(), 12..92);
}

proptest! {
    #[test]
    fn damage_never_panics(at in any::<prop::sample::Index>(), byte in any::<u8>()) {
        let mut bytes = file(&columns(), "SNAPPY", &rows(0..3)).to_vec();
        let at = at.index(bytes.len());
        bytes[at] = byte;
        let _ = merge(&[bytes.into()]);
    }
}
