//! Tests of properties that files have with any records.

use parquet::basic::{Compression, Encoding, Type as PhysicalType};
use parquet::file::reader::{FileReader, SerializedFileReader};

use super::tests::{ORC, PARQUET, columns, conversion, read_parquet, read_rows};
use super::*;

/// Writes rows of different sizes, enough for several batches and pages. Returns the open file, and the finished
/// bytes of an identical one.
fn sample(output: &str, rows: usize) -> (File, Bytes) {
    let schema = "a int; s string; l array<struct<x:bigint,y:string>>; d decimal(12,3)";
    let converter = Converter::new(&conversion("{}", output), &columns(schema)).unwrap();
    let fill = || {
        let mut file = converter.begin().unwrap();
        for row in 0..rows {
            let elements = vec![format!(r#"{{"x":{row},"y":"{}"}}"#, row % 7); row % 4];
            let record = format!(
                r#"{{"a":{row},"s":"{}","l":[{}],"d":{row}.{}}}"#,
                "text ".repeat(row % 50),
                elements.join(","),
                row % 1000,
            );
            file.push(record.as_bytes()).unwrap();
        }
        file
    };
    (fill(), fill().finish().unwrap())
}

#[test]
fn the_same_records_result_in_the_same_bytes() {
    let gzip = r#"{"parquet":{"compression":"GZIP","writerVersion":"V2"}}"#;
    for output in [PARQUET, gzip, ORC, r#"{"orc":{"compression":"ZLIB"}}"#] {
        let (again, first) = sample(output, 20_000);
        assert_eq!(again.rows(), 20_000);
        assert!(again.source_bytes() > 2_000_000);
        assert!(again.memory_bytes() >= first.len() / 2, "{} bytes", again.memory_bytes());
        assert!(again.finish().unwrap() == first);
    }
}

#[test]
fn parquet_files_follow_the_settings() {
    let gzip = Compression::GZIP(Default::default());
    for (parquet, compression, dictionary, encoding, version) in [
        ("{}", Compression::SNAPPY, true, Encoding::RLE_DICTIONARY, 1),
        (
            r#"{"enableDictionaryCompression":false}"#,
            Compression::SNAPPY,
            false,
            Encoding::PLAIN,
            1,
        ),
        (
            r#"{"compression":"GZIP","enableDictionaryCompression":true}"#,
            gzip,
            true,
            { Encoding::RLE_DICTIONARY },
            1,
        ),
        (
            r#"{"compression":"UNCOMPRESSED","writerVersion":"V2","pageSizeKiB":64,
                "enableDictionaryCompression":false}"#,
            { Compression::UNCOMPRESSED },
            false,
            Encoding::DELTA_BINARY_PACKED,
            2,
        ),
        (r#"{"maxPaddingBytes":8388608}"#, Compression::SNAPPY, true, Encoding::RLE_DICTIONARY, 1),
    ] {
        let (_, file) = sample(&format!(r#"{{"parquet":{parquet}}}"#), 10_000);
        let reader = SerializedFileReader::new(file.clone()).unwrap();
        let metadata = reader.metadata();
        assert_eq!(metadata.file_metadata().version(), version, "{parquet}");
        assert_eq!(metadata.file_metadata().created_by(), Some(crate::CREATED_BY));
        assert!(metadata.file_metadata().key_value_metadata().is_none());
        assert_eq!(metadata.num_row_groups(), 1);
        let column = metadata.row_group(0).column(0);
        assert_eq!(column.compression(), compression, "{parquet}");
        assert_eq!(column.dictionary_page_offset().is_some(), dictionary, "{parquet}");
        let encodings = column.encodings().collect::<Vec<_>>();
        assert!(encodings.contains(&encoding), "{parquet}: {encodings:?}");
        let rows = show::rows(&read_parquet(&file));
        assert_eq!(rows.len(), 10_000);
        assert_eq!(
            rows[9_999],
            format!(
                "a=9999 s={:?} l=[(x=9999 y=\"3\"), (x=9999 y=\"3\"), (x=9999 y=\"3\")] d=9999.999",
                "text ".repeat(49)
            )
        );
    }
}

#[test]
fn timestamps_are_int96_unless_int64_is_configured() {
    let typed = columns("t timestamp; l array<struct<x:timestamp>>; b binary");
    for (parquet, want) in [
        ("{}", PhysicalType::INT96),
        (r#"{"writerVersion":"V2"}"#, PhysicalType::INT96),
        (r#"{"writerVersion":"V2","enableDictionaryCompression":false}"#, PhysicalType::INT96),
        (r#"{"timestampType":"INT64"}"#, PhysicalType::INT64),
    ] {
        let output = conversion("{}", &format!(r#"{{"parquet":{parquet}}}"#));
        let mut file = Converter::new(&output, &typed).unwrap().begin().unwrap();
        let record = r#"{"t":"1969-12-31 23:59:59.5","l":[{"x":"2017-02-07 15:13:01.14"},null]}"#;
        file.push(record.as_bytes()).unwrap();
        file.push(b"{}").unwrap();
        let file = file.finish().unwrap();
        let reader = SerializedFileReader::new(file.clone()).unwrap();
        let schema = reader.metadata().file_metadata().schema_descr();
        let types: Vec<_> = schema.columns().iter().map(|column| column.physical_type()).collect();
        assert_eq!(types, [want, want, PhysicalType::BYTE_ARRAY], "{parquet}");
        assert_eq!(
            show::rows(&read_parquet(&file)),
            [
                "t=1969-12-31T23:59:59.5 l=[(x=2017-02-07T15:13:01.14), null] b=null",
                "t=null l=null b=null"
            ],
            "{parquet}"
        );
    }
}

#[test]
fn a_row_group_ends_at_the_block_size() {
    let output = r#"{"parquet":{"compression":"UNCOMPRESSED","blockSizeMiB":64}}"#;
    let converter = Converter::new(&conversion("{}", output), &columns("s string")).unwrap();
    let mut file = converter.begin().unwrap();
    for row in 0..150 {
        let record = format!(r#"{{"s":"{row:03}{}"}}"#, "x".repeat(999_997));
        file.push(record.as_bytes()).unwrap();
    }
    let reader = SerializedFileReader::new(file.finish().unwrap()).unwrap();
    let sizes = reader.metadata().row_groups().iter().map(|group| group.num_rows());
    assert_eq!(sizes.collect::<Vec<_>>(), [67, 67, 16]);
}

#[test]
fn small_files_take_no_memory_for_dictionaries() {
    let converter = Converter::new(&conversion("{}", PARQUET), &columns("a int; b int")).unwrap();
    let mut file = converter.begin().unwrap();
    for row in 0..2 * BATCH_ROWS {
        file.push(format!(r#"{{"a":{row},"b":1}}"#).as_bytes()).unwrap();
    }
    assert!((16 << 10..32 << 10).contains(&file.memory_bytes()), "{}", file.memory_bytes());
    assert_eq!(read_rows(&file.finish().unwrap()).len(), 2 * BATCH_ROWS);
}

#[test]
fn a_file_without_rows_is_valid() {
    for (output, extension) in [(PARQUET, ".parquet"), (ORC, ".orc")] {
        let converter = Converter::new(&conversion("{}", output), &columns("a int")).unwrap();
        assert_eq!(converter.extension(), extension);
        let mut file = converter.begin().unwrap();
        file.push(b"{").unwrap_err();
        assert_eq!((file.rows(), file.source_bytes()), (0, 0));
        assert_eq!(read_rows(&file.finish().unwrap()).len(), 0);
    }
}

#[test]
fn files_can_be_sent_between_threads() {
    fn check<T: Send>() {}
    check::<Converter>();
    check::<File>();
}
