use std::io::{Cursor, Read};

use flate2::read::MultiGzDecoder;
use proptest::prelude::*;

use super::super::snappy::{BLOCK_BYTES, is_snappy_for_java};
use super::*;

const ALL: [ObjectCompression; 6] = [
    ObjectCompression::Uncompressed,
    ObjectCompression::Gzip,
    ObjectCompression::Zip,
    ObjectCompression::Snappy,
    ObjectCompression::HadoopSnappy,
    ObjectCompression::Zstd,
];

fn write(compression: ObjectCompression, pushes: &[&[u8]]) -> Bytes {
    let mut writer = ObjectWriter::new(compression);
    for bytes in pushes {
        writer.push(bytes).unwrap();
    }
    assert_eq!(writer.raw_len(), pushes.iter().map(|bytes| bytes.len() as u64).sum::<u64>());
    let held = writer.memory_bytes();
    let object = writer.finish("data/2026/02/03/04/clicks-1.zip").unwrap();
    assert!(held <= object.len() || compression == ObjectCompression::Zstd);
    object
}

fn read(compression: ObjectCompression, object: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    match compression {
        ObjectCompression::Uncompressed => bytes.extend_from_slice(object),
        ObjectCompression::Gzip => {
            MultiGzDecoder::new(object).read_to_end(&mut bytes).unwrap();
        }
        ObjectCompression::Zip => {
            let mut archive = zip::ZipArchive::new(Cursor::new(object)).unwrap();
            assert_eq!(archive.len(), 1);
            let mut file = archive.by_index(0).unwrap();
            assert_eq!(file.name().unwrap(), "clicks-1");
            file.read_to_end(&mut bytes).unwrap();
        }
        ObjectCompression::Snappy => return read_snappy_for_java(object),
        ObjectCompression::HadoopSnappy => return read_hadoop_snappy(object),
        ObjectCompression::Zstd => bytes = zstd::stream::decode_all(object).unwrap(),
    }
    bytes
}

fn number(object: &mut &[u8]) -> usize {
    let (number, rest) = object.split_first_chunk::<4>().unwrap();
    *object = rest;
    u32::from_be_bytes(*number) as usize
}

/// Reads like snappy-java's SnappyInputStream, which recognizes the header of a joined object by its first number.
fn read_snappy_for_java(mut object: &[u8]) -> Vec<u8> {
    const HEADER: &[u8] = b"\x82SNAPPY\0\0\0\0\x01\0\0\0\x01";
    assert!(object.starts_with(HEADER));
    let mut bytes = Vec::new();
    while !object.is_empty() {
        if let Some(rest) = object.strip_prefix(HEADER) {
            object = rest;
            continue;
        }
        let length = number(&mut object);
        let (chunk, rest) = object.split_at(length);
        bytes.extend(snap::raw::Decoder::new().decompress_vec(chunk).unwrap());
        object = rest;
    }
    bytes
}

/// Reads like Hadoop's BlockDecompressorStream: chunks until the length of the block is reached.
fn read_hadoop_snappy(mut object: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    while !object.is_empty() {
        let end = bytes.len() + number(&mut object);
        while bytes.len() < end {
            let length = number(&mut object);
            let (chunk, rest) = object.split_at(length);
            let chunk = snap::raw::Decoder::new().decompress_vec(chunk).unwrap();
            assert!(chunk.len() <= 256 << 10, "Hadoop's buffer");
            bytes.extend_from_slice(&chunk);
            object = rest;
        }
        assert_eq!(bytes.len(), end);
    }
    bytes
}

fn noise(bytes: usize) -> Vec<u8> {
    let mut state = 0x2545_f491_4f6c_dd1d_u64;
    let next = |state: &mut u64| {
        *state ^= *state << 13;
        *state ^= *state >> 7;
        *state ^= *state << 17;
        state.to_le_bytes()[0]
    };
    (0..bytes).map(|_| next(&mut state)).collect()
}

#[test]
fn objects_contain_the_pushed_bytes() {
    let text = "{\"customer\": 42}\n".repeat(50_000).into_bytes();
    let noise = noise(BLOCK_BYTES * 2 + 1);
    for compression in ALL {
        for bytes in [&b""[..], b"a", &text, &noise, &noise[..BLOCK_BYTES]] {
            let object = write(compression, &[bytes]);
            assert!(read(compression, &object) == bytes, "{compression:?} of {}", bytes.len());
            if compression != ObjectCompression::Uncompressed && bytes == text {
                assert!(object.len() < text.len() / 10, "{compression:?}: {}", object.len());
            }
        }
    }
}

#[test]
fn concatenated_objects_are_one_object_except_for_archives() {
    let noise = noise(BLOCK_BYTES + 1);
    for compression in ALL.into_iter().filter(|it| *it != ObjectCompression::Zip) {
        let parts = [&b"a\n"[..], &noise, b"", b"b\n"].map(|part| write(compression, &[part]));
        let whole = [&b"a\n"[..], &noise, b"b\n"].concat();
        assert!(read(compression, &parts.concat()) == whole, "{compression:?}");
    }
}

#[test]
fn both_formats_of_snappy_are_those_of_snappy_java() {
    // A literal of one byte: its length, and the tag of the literal.
    let raw = b"\x01\x00a";
    let for_java = write(ObjectCompression::Snappy, &[b"a"]);
    let header = b"\x82SNAPPY\0\0\0\0\x01\0\0\0\x01".as_slice();
    assert_eq!(for_java, [header, b"\0\0\0\x03", raw].concat());
    let for_hadoop = write(ObjectCompression::HadoopSnappy, &[b"a"]);
    assert_eq!(for_hadoop, [b"\0\0\0\x01\0\0\0\x03".as_slice(), raw].concat());
    assert_eq!([&for_java, &for_hadoop].map(|object| is_snappy_for_java(object)), [true, false]);
}

#[test]
fn compressed_objects_have_the_content_encodings_of_aws() {
    let want = [None, Some("gzip"), Some("zip"), Some("snappy-java"), Some("hadoop-snappy")];
    assert_eq!(ALL.map(content_encoding)[..5], want);
}

#[test]
fn only_compressed_bytes_are_in_memory() {
    let text = "{\"customer\": 42}\n".repeat(50_000).into_bytes();
    for compression in ALL.into_iter().filter(|it| *it != ObjectCompression::Uncompressed) {
        let mut writer = ObjectWriter::new(compression);
        (0..20).for_each(|_| writer.push(&text).unwrap());
        let encoder = if compression == ObjectCompression::Zstd { ZSTD_ENCODER_BYTES } else { 0 };
        let held = writer.memory_bytes() - encoder;
        assert!(held < text.len() * 2, "{compression:?}: {held}");
    }
}

#[test]
fn zstd_takes_no_encoder_for_less_data_and_counts_it_in_full() {
    let text = "{\"customer\": 42}\n".repeat(50_000).into_bytes();
    let mut writer = ObjectWriter::new(ObjectCompression::Zstd);
    for pushed in 1..=6 {
        writer.push(&text).unwrap();
        let least = ZSTD_ENCODER_BYTES.min(pushed * text.len());
        assert!((least..least + 10_000).contains(&writer.memory_bytes()), "{pushed}");
    }
    assert!(read(ObjectCompression::Zstd, &writer.finish("").unwrap()) == text.repeat(6));

    let mut context = zstd::zstd_safe::CCtx::create();
    context.init(ZSTD_LEVEL).unwrap();
    let mut input = zstd::zstd_safe::InBuffer::around(b"a");
    let mut output = Vec::with_capacity(64);
    context
        .compress_stream(&mut zstd::zstd_safe::OutBuffer::around(&mut output), &mut input)
        .unwrap();
    assert!(context.sizeof().abs_diff(ZSTD_ENCODER_BYTES) < 256 << 10, "{}", context.sizeof());
}

#[test]
fn the_timestamps_of_zip_and_gzip_are_fixed() {
    let object = write(ObjectCompression::Gzip, &[b"a"]);
    assert_eq!(object[4..8], [0; 4], "no time");
    let object = write(ObjectCompression::Zip, &[b"a"]);
    let mut archive = zip::ZipArchive::new(Cursor::new(object)).unwrap();
    let time = archive.by_index(0).unwrap().last_modified().unwrap();
    assert_eq!(time.to_string(), "1980-01-01 00:00:00");
}

#[test]
fn the_file_in_an_archive_is_named_after_its_object() {
    let check = |key: &str, want: &str| {
        let object = ObjectWriter::new(ObjectCompression::Zip).finish(key).unwrap();
        let archive = zip::ZipArchive::new(Cursor::new(object)).unwrap();
        assert_eq!(archive.name_for_index(0).unwrap().unwrap(), want);
    };
    check("a/b/clicks-1-2026.zip", "clicks-1-2026");
    check("clicks.json", "clicks.json");
    check("a/ключ.zip", "ключ");
    check(&("x/".to_owned() + &"ß".repeat(600)), &"ß".repeat(512));
}

#[test]
fn a_full_object_accepts_no_more_bytes() {
    let mut writer = ObjectWriter::new(ObjectCompression::Zip);
    writer.raw_len = OBJECT_BYTES_MAX;
    assert!(matches!(writer.push(b"a"), Err(WriteError::Full)));
    assert!(matches!(writer.push(b""), Ok(())));
}

proptest! {
    #[test]
    fn the_same_pushes_result_in_the_same_object(
        pushes in proptest::collection::vec(proptest::collection::vec(0..4_u8, 0..2_000), 0..20),
    ) {
        let pushes: Vec<&[u8]> = pushes.iter().map(Vec::as_slice).collect();
        for compression in ALL {
            let object = write(compression, &pushes);
            prop_assert_eq!(&object, &write(compression, &pushes));
            prop_assert_eq!(read(compression, &object), pushes.concat());
        }
    }
}
