//! The content of a merged object. It is copied in parts, so that it is never in memory as a whole.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use columnar::{PARQUET_HEAD, PARQUET_TAIL_BYTES, ParquetMerge, parquet_columns, parquet_footer};
use connectors::object_path;
use delivery_core::objects::compaction::Listed;
use delivery_core::objects::{SNAPPY_MAGIC_BYTES, is_snappy_for_java};
use object_store::buffered::BufWriter;
use object_store::path::Path;
use object_store::{ObjectStore, ObjectStoreExt, PutOptions};
use tokio::io::AsyncWriteExt;

use super::{CompactionError, MergeMethod};

/// The smallest part of an S3 upload. A few parts are in memory at a time.
const PART_BYTES: usize = 5 << 20;

/// The parts of an object, in order.
#[derive(Debug)]
pub(super) struct Content(Vec<Piece>);

#[derive(Debug)]
enum Piece {
    Bytes(Bytes),
    Copied(String, Range<u64>),
}

impl Content {
    pub(super) async fn of(
        method: MergeMethod,
        store: &Arc<dyn ObjectStore>,
        inputs: Vec<Listed>,
    ) -> Result<Content, CompactionError> {
        let whole = |Listed { key, bytes }| Piece::Copied(key, 0..bytes);
        if method == MergeMethod::Concatenate {
            return Ok(Content(inputs.into_iter().map(whole).collect()));
        }
        let mut merge = ParquetMerge::default();
        let mut pieces = vec![Piece::Bytes(Bytes::from_static(PARQUET_HEAD))];
        for object in inputs {
            let (footer_range, footer) = read_footer(store, &object).await?;
            pieces.push(Piece::Copied(object.key, merge.add(&footer_range, &footer)?));
        }
        pieces.push(Piece::Bytes(merge.finish()?.into()));
        Ok(Content(pieces))
    }

    /// Writes the object, whole or not at all.
    pub(super) async fn write(
        self,
        store: &Arc<dyn ObjectStore>,
        to: &Path,
        options: PutOptions,
    ) -> Result<(), CompactionError> {
        let mut writer = BufWriter::with_capacity(Arc::clone(store), to.clone(), PART_BYTES)
            .with_max_concurrency(1)
            .with_attributes(options.attributes);
        let written = self.write_to(store, &mut writer).await;
        if written.is_err() {
            // Unfinished uploads cost money, so try to abort this one.
            let _ = writer.abort().await;
            return written;
        }
        Ok(writer.shutdown().await?)
    }

    async fn write_to(
        self,
        store: &Arc<dyn ObjectStore>,
        writer: &mut BufWriter,
    ) -> Result<(), CompactionError> {
        for piece in self.0 {
            match piece {
                Piece::Bytes(bytes) => writer.put(bytes).await?,
                Piece::Copied(key, Range { mut start, end }) => {
                    while start < end {
                        let next = end.min(start + PART_BYTES as u64);
                        writer.put(read(store, &key, start..next).await?).await?;
                        start = next;
                    }
                }
            }
        }
        Ok(())
    }
}

/// Separates Parquet files with different columns. Damaged files are in no group.
pub(super) async fn by_columns(
    store: &Arc<dyn ObjectStore>,
    objects: Vec<Listed>,
) -> Result<Vec<Vec<Listed>>, CompactionError> {
    let mut groups = BTreeMap::<String, Vec<Listed>>::new();
    for object in objects {
        let columns = match read_footer(store, &object).await {
            Ok((_, footer)) => parquet_columns(&footer),
            Err(CompactionError::Formats(error)) => Err(error),
            Err(error) => return Err(error),
        };
        if let Ok(columns) = columns {
            groups.entry(columns).or_default().push(object);
        }
    }
    Ok(groups.into_values().collect())
}

/// Reads the footer of a Parquet file, and its place in the file.
async fn read_footer(
    store: &Arc<dyn ObjectStore>,
    Listed { key, bytes }: &Listed,
) -> Result<(Range<u64>, Bytes), CompactionError> {
    let tail = read(store, key, bytes.saturating_sub(PARQUET_TAIL_BYTES)..*bytes).await?;
    let range = parquet_footer(*bytes, &tail)?;
    let footer = read(store, key, range.clone()).await?;
    Ok((range, footer))
}

/// Reads the beginning of an object that is compressed with Snappy. Returns true for the format of snappy-java.
pub(super) async fn is_for_java(
    store: &Arc<dyn ObjectStore>,
    object: &Listed,
) -> Result<bool, CompactionError> {
    let magic = 0..SNAPPY_MAGIC_BYTES.min(object.bytes);
    Ok(is_snappy_for_java(&read(store, &object.key, magic).await?))
}

async fn read(
    store: &Arc<dyn ObjectStore>,
    key: &str,
    range: Range<u64>,
) -> Result<Bytes, CompactionError> {
    let length = range.end - range.start;
    let bytes = store.get_range(&object_path(key), range).await?;
    if bytes.len() as u64 == length { Ok(bytes) } else { Err(CompactionError::Short) }
}
