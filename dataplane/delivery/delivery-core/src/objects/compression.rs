//! Writes objects, and compresses the data as soon as that saves memory. The same input results in the same object.

use std::io::{self, Write};

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use resources::delivery_stream::ObjectCompression;

use super::snappy::{SnappyFormat, SnappyWriter};
use super::zip::Zip;

/// The maximum size of an object before compression: the limit of the fields in a ZIP archive.
pub const OBJECT_BYTES_MAX: u64 = u32::MAX as u64 - 1;

/// The default of the library.
const ZSTD_LEVEL: i32 = 3;
/// The memory of an encoder at this level: its window, its tables and its buffers.
const ZSTD_ENCODER_BYTES: usize = 3_584 << 10;

type ZstdEncoder = zstd::stream::write::Encoder<'static, Vec<u8>>;

pub struct ObjectWriter {
    body: Body,
    raw_len: u64,
}

enum Body {
    Plain(Vec<u8>),
    Gzip(GzEncoder<Vec<u8>>),
    Zip(Zip),
    Snappy(Box<SnappyWriter>),
    /// Data that takes less memory than its encoder would.
    BeforeZstd(Vec<u8>),
    Zstd(Box<ZstdEncoder>),
}

#[derive(Debug, thiserror::Error)]
pub enum WriteError {
    /// The bytes were not written. Finish the object, and begin another one.
    #[error("the object has more than {OBJECT_BYTES_MAX} bytes")]
    Full,
    /// The object is lost. Its records have to be written to another object.
    #[error("compressing the object failed")]
    Compress(#[source] io::Error),
}

impl ObjectWriter {
    #[must_use]
    pub fn new(compression: ObjectCompression) -> ObjectWriter {
        let body = match compression {
            ObjectCompression::Uncompressed => Body::Plain(Vec::new()),
            ObjectCompression::Gzip => {
                Body::Gzip(GzEncoder::new(Vec::new(), Compression::default()))
            }
            ObjectCompression::Zip => Body::Zip(Zip::new()),
            ObjectCompression::Snappy => {
                Body::Snappy(Box::new(SnappyWriter::new(SnappyFormat::Java)))
            }
            ObjectCompression::HadoopSnappy => {
                Body::Snappy(Box::new(SnappyWriter::new(SnappyFormat::Hadoop)))
            }
            ObjectCompression::Zstd => Body::BeforeZstd(Vec::new()),
        };
        ObjectWriter { body, raw_len: 0 }
    }

    /// # Errors
    /// See [`WriteError`].
    pub fn push(&mut self, bytes: &[u8]) -> Result<(), WriteError> {
        let raw_len = self.raw_len.saturating_add(bytes.len() as u64);
        if OBJECT_BYTES_MAX < raw_len {
            return Err(WriteError::Full);
        }
        if let Body::BeforeZstd(held) = &self.body
            && ZSTD_ENCODER_BYTES < held.len() + bytes.len()
        {
            self.body = Body::Zstd(Box::new(begin_zstd(held).map_err(WriteError::Compress)?));
        }
        match &mut self.body {
            Body::Plain(held) | Body::BeforeZstd(held) => {
                held.extend_from_slice(bytes);
                Ok(())
            }
            Body::Gzip(encoder) => encoder.write_all(bytes),
            Body::Zip(zip) => zip.push(bytes),
            Body::Snappy(writer) => writer.push(bytes),
            Body::Zstd(encoder) => encoder.write_all(bytes),
        }
        .map_err(WriteError::Compress)?;
        self.raw_len = raw_len;
        Ok(())
    }

    /// Returns the number of bytes before compression.
    #[must_use]
    pub fn raw_len(&self) -> u64 {
        self.raw_len
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.raw_len == 0
    }

    /// The memory of the content. Among the compressors, it includes only that of ZSTD, which is ten times as large as the others.
    #[must_use]
    pub fn memory_bytes(&self) -> usize {
        match &self.body {
            Body::Plain(held) | Body::BeforeZstd(held) => held.len(),
            Body::Gzip(encoder) => encoder.get_ref().len(),
            Body::Zip(zip) => zip.len(),
            Body::Snappy(writer) => writer.len(),
            Body::Zstd(encoder) => ZSTD_ENCODER_BYTES + encoder.get_ref().len(),
        }
    }

    /// Returns the complete object. The only file in a ZIP archive is named after the last part of `key`,
    /// without `.zip`.
    ///
    /// # Errors
    /// `Compress`: the object is lost.
    pub fn finish(self, key: &str) -> Result<Bytes, WriteError> {
        match self.body {
            Body::Plain(held) => Ok(held),
            Body::Gzip(encoder) => encoder.finish(),
            Body::Zip(zip) => return zip.finish(file_name(key)).map_err(WriteError::Compress),
            Body::Snappy(writer) => writer.finish(),
            Body::BeforeZstd(held) => begin_zstd(&held).and_then(ZstdEncoder::finish),
            Body::Zstd(encoder) => encoder.finish(),
        }
        .map(Bytes::from)
        .map_err(WriteError::Compress)
    }
}

fn begin_zstd(bytes: &[u8]) -> io::Result<ZstdEncoder> {
    let mut encoder = ZstdEncoder::new(Vec::new(), ZSTD_LEVEL)?;
    encoder.write_all(bytes).map(|()| encoder)
}

/// Returns the Content-Encoding of objects with this compression. The names are AWS's, and the registered name of
/// ZSTD, which AWS lacks.
#[must_use]
pub fn content_encoding(compression: ObjectCompression) -> Option<&'static str> {
    match compression {
        ObjectCompression::Uncompressed => None,
        ObjectCompression::Gzip => Some("gzip"),
        ObjectCompression::Zip => Some("zip"),
        ObjectCompression::Snappy => Some("snappy-java"),
        ObjectCompression::HadoopSnappy => Some("hadoop-snappy"),
        ObjectCompression::Zstd => Some("zstd"),
    }
}

fn file_name(key: &str) -> &str {
    let name = key.rsplit_once('/').map_or(key, |(_, name)| name);
    name.strip_suffix(".zip").unwrap_or(name)
}

#[cfg(test)]
mod tests;
