//! Reads the batches of one segment in order, between two positions.
//!
//! Recovery, readers and truncation all use this code to decode files.

use std::collections::VecDeque;
use std::io;
use std::rc::Rc;

use bytes::{Bytes, BytesMut};
use futures_util::FutureExt;
use futures_util::future::{self, LocalBoxFuture};
use storage::{AlignedBuffer, BLOCK_BYTES, LogFile};

use crate::batch::Batch;
use crate::format::{DecodeError, padded};

/// The largest number of chunks that are requested at the same time. The disk reads the next ones while one is decoded.
pub(crate) const READS_MAX: usize = 4;
/// The size of a read after the bytes that the caller expected to need.
const LATER_CHUNK_BYTES: usize = 128 << 10;

/// Reads the batches in `[position, end_position)` of a file.
pub(crate) struct Cursor<F> {
    file: Rc<F>,
    /// The position of the next batch. A multiple of the block size.
    position: u64,
    end_position: u64,
    chunk_bytes: usize,
    /// Chunks that begin before this position are read in advance.
    ahead_until: u64,
    /// The size of the chunks from `ahead_until` on.
    later_chunk_bytes: usize,
    /// The bytes from `position` on, without gaps.
    chunks: VecDeque<Bytes>,
    /// The reads of the chunks that follow.
    reads: VecDeque<LocalBoxFuture<'static, io::Result<Bytes>>>,
    /// The end of the last read.
    read_until: u64,
}

/// Why a cursor stopped. After `Bad` its position is unchanged.
#[derive(Debug)]
pub(crate) enum CursorError {
    Io(io::Error),
    Bad(DecodeError),
}

impl<F: LogFile> Cursor<F> {
    /// The cursor reads the file in chunks of `chunk_bytes`, rounded up to blocks, and more for a longer batch.
    pub(crate) fn new(file: Rc<F>, position: u64, end_position: u64, chunk_bytes: usize) -> Self {
        Cursor {
            file,
            position,
            end_position,
            chunk_bytes: padded(chunk_bytes.max(1)),
            ahead_until: position,
            later_chunk_bytes: padded(chunk_bytes.max(1)),
            chunks: VecDeque::new(),
            reads: VecDeque::new(),
            read_until: position,
        }
    }

    /// Reads the next `bytes` in advance, because the caller will probably need them, and little more.
    pub(crate) fn with_read_ahead(self, bytes: usize) -> Self {
        let ahead_until = self.position.saturating_add(bytes as u64);
        Cursor { ahead_until, later_chunk_bytes: self.chunk_bytes.min(LATER_CHUNK_BYTES), ..self }
    }

    pub(crate) fn position(&self) -> u64 {
        self.position
    }

    /// Returns the next batch, or `None` at the end position.
    pub(crate) async fn next(&mut self) -> Result<Option<Batch>, CursorError> {
        if self.end_position <= self.position {
            return Ok(None);
        }
        let batch = self.peek().await?;
        self.skip(batch.header().padded_bytes());
        Ok(Some(batch))
    }

    /// Returns the batch at the cursor without moving on.
    pub(crate) async fn peek(&mut self) -> Result<Batch, CursorError> {
        let first = Batch::decode(self.load(1).await.map_err(CursorError::Io)?);
        match first {
            // Decoding has already checked that `needed` does not exceed the limit for a batch.
            Err(DecodeError::Incomplete { needed, .. }) if self.has_bytes(needed) => {
                // Whole blocks, because the next batch can begin in any of them if this one is damaged.
                let blocks = self.load(padded(needed)).await.map_err(CursorError::Io)?;
                Batch::decode(blocks).map_err(CursorError::Bad)
            }
            decoded => decoded.map_err(CursorError::Bad),
        }
    }

    /// Returns the bytes at the cursor: at least a block, except at the end of the file.
    pub(crate) async fn peek_bytes(&mut self) -> io::Result<&Bytes> {
        self.load(1).await
    }

    /// Moves forward by `bytes`, a multiple of the block size.
    pub(crate) fn skip(&mut self, bytes: usize) {
        debug_assert!(bytes.is_multiple_of(BLOCK_BYTES));
        self.position += bytes as u64;
        self.take(bytes, drop);
    }

    /// True when the file can provide `needed` bytes.
    fn has_bytes(&self, needed: usize) -> bool {
        self.position + needed as u64 <= self.limit()
    }

    fn limit(&self) -> u64 {
        self.end_position.min(self.file.size_bytes())
    }

    /// Returns at least `bytes` from the position on, or fewer at the end of the file.
    async fn load(&mut self, bytes: usize) -> io::Result<&Bytes> {
        let mut loaded: usize = self.chunks.iter().map(Bytes::len).sum();
        if loaded < bytes && (self.reads.is_empty() || self.chunk_bytes < bytes) {
            // A large batch is read again as a whole, because a copy would need twice its memory.
            self.restart();
            loaded = 0;
        }
        while loaded < bytes {
            let chunk = self.next_chunk(bytes - loaded).await.inspect_err(|_| self.restart())?;
            if chunk.is_empty() {
                break;
            }
            loaded += chunk.len();
            self.chunks.push_back(chunk);
        }
        if self.chunks.front().is_none_or(|first| first.len() < bytes) {
            // A batch that crosses the border of two chunks is copied.
            let mut joined = BytesMut::with_capacity(bytes);
            self.take(bytes, |part| joined.extend_from_slice(&part));
            self.chunks.push_front(joined.freeze());
        }
        Ok(self.chunks.front().expect("there is at least an empty one"))
    }

    /// Continues to read at the current position.
    fn restart(&mut self) {
        self.chunks.clear();
        self.reads.clear();
        self.read_until = self.position;
    }

    /// Removes the first `bytes`, in parts, as far as they are loaded.
    fn take(&mut self, mut bytes: usize, mut part: impl FnMut(Bytes)) {
        while let Some(chunk) = self.chunks.front_mut() {
            let taken = chunk.split_to(bytes.min(chunk.len()));
            bytes -= taken.len();
            part(taken);
            if !chunk.is_empty() {
                break;
            }
            self.chunks.pop_front();
        }
    }

    /// Returns the next chunk. It is empty only at the end of the file.
    async fn next_chunk(&mut self, bytes_min: usize) -> io::Result<Bytes> {
        if self.reads.is_empty() {
            self.start_read(bytes_min);
        }
        while self.reads.len() < READS_MAX && self.read_until < self.ahead_until.min(self.limit()) {
            self.start_read(1);
        }
        let chunk = self.reads.front_mut().expect("a read was started").await;
        self.reads.pop_front();
        chunk
    }

    fn start_read(&mut self, bytes_min: usize) {
        let position = self.read_until;
        let left = usize::try_from(self.limit().saturating_sub(position)).unwrap_or(usize::MAX);
        let expected = usize::try_from(self.ahead_until.saturating_sub(position));
        let chunk_bytes =
            expected.unwrap_or(usize::MAX).clamp(self.later_chunk_bytes, self.chunk_bytes);
        let bytes = padded(bytes_min.max(chunk_bytes).min(left)).max(BLOCK_BYTES);
        self.read_until += bytes as u64;
        let file = Rc::clone(&self.file);
        let mut read = Box::pin(async move {
            let (result, buffer) = file.read_at(AlignedBuffer::zeroed(bytes), position).await;
            result.map(|read_bytes| Bytes::from_owner(buffer).slice(..read_bytes))
        });
        // The first poll hands the read to the disk.
        self.reads.push_back(match read.as_mut().now_or_never() {
            Some(chunk) => Box::pin(future::ready(chunk)),
            None => read,
        });
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use model::{Offset, UnixMillis};
    use storage::sim::Sim;
    use storage::{Extents, Storage};

    use super::*;
    use crate::format::{BatchHeader, BatchKind, LogId, encode_batch};

    /// The lengths of the batches, in blocks.
    const BLOCKS: [usize; 8] = [1, 5, 2, 3, 1, 1, 4, 2];

    /// Writes the batches. The length of batch `damaged` is wrong.
    async fn write_batches(damaged: Option<u64>) -> (Rc<impl LogFile>, u64) {
        let storage = Sim::new(1).storage();
        storage.create_dir_all(Path::new("/log")).await.unwrap();
        let size_bytes = (32 * BLOCK_BYTES) as u64;
        let path = Path::new("/log/segment");
        let file = storage.create(path, size_bytes, Extents::Written).await.unwrap();
        let mut end_position = 0;
        for (index, blocks) in (0..).zip(BLOCKS) {
            let header = BatchHeader {
                checksum: 0,
                length: 0,
                record_count: 0,
                kind: BatchKind::Command,
                receipt_bytes: 0,
                previous_checksum: 0,
                log_id: LogId(1),
                segment: 1,
                base_offset: Offset(0),
                index,
                term: 1,
                timestamp: UnixMillis(0),
                durable_end: 0,
            };
            let payload = vec![index as u8; (blocks - 1) * BLOCK_BYTES + 7];
            let (header, mut buffer) = encode_batch(&header, &[&payload]);
            if damaged == Some(index) {
                buffer[9] ^= 0x10;
            }
            file.write_at(buffer, end_position).await.0.unwrap();
            end_position += header.padded_bytes() as u64;
        }
        (Rc::new(file), end_position)
    }

    #[tokio::test]
    async fn batches_can_cross_the_borders_of_chunks() {
        let (file, end_position) = write_batches(None).await;
        for chunk_bytes in (1..=9).map(|blocks| blocks * BLOCK_BYTES) {
            for ahead_bytes in [0, 6 * BLOCK_BYTES, usize::MAX] {
                let mut cursor = Cursor::new(Rc::clone(&file), 0, end_position, chunk_bytes)
                    .with_read_ahead(ahead_bytes);
                for (index, blocks) in (0..).zip(BLOCKS) {
                    let batch = cursor.next().await.unwrap().expect("there are more batches");
                    assert_eq!(batch.header().index, index);
                    let want = vec![index as u8; (blocks - 1) * BLOCK_BYTES + 7];
                    assert!(*batch.payload() == want, "{index} in chunks of {chunk_bytes}");
                }
                assert!(cursor.next().await.unwrap().is_none());
            }
        }
    }

    /// Recovery searches the blocks after a damaged batch.
    #[tokio::test]
    async fn batches_after_a_damaged_one_are_found() {
        for damaged in 0..7 {
            let (file, end_position) = write_batches(Some(damaged)).await;
            for chunk_bytes in (1..=9).map(|blocks| blocks * BLOCK_BYTES) {
                let mut cursor = Cursor::new(Rc::clone(&file), 0, end_position, chunk_bytes)
                    .with_read_ahead(usize::MAX);
                let mut found = Vec::new();
                while cursor.position() < end_position {
                    match cursor.peek().await {
                        Ok(batch) => {
                            found.push(batch.header().index);
                            cursor.skip(batch.header().padded_bytes());
                        }
                        Err(CursorError::Bad(_)) => cursor.skip(BLOCK_BYTES),
                        Err(CursorError::Io(error)) => panic!("{error}"),
                    }
                }
                let want: Vec<u64> = (0..8).filter(|index| *index != damaged).collect();
                assert_eq!(found, want, "in chunks of {chunk_bytes}");
            }
        }
    }
}
