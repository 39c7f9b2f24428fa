//! Runs: entries in the order of their keys, in blocks of files. The first key of each block and a Bloom filter stay in
//! memory.

use std::ops::Range;
use std::sync::Arc;

use twox_hash::XxHash64;

use super::checkpoint::{Loader, WrittenCheckpoint};
use super::entry_value::EntryValue;
use super::key::Key;
use super::storage::{Appender, Blob, StateError, StateResult};

/// A lookup reads one block.
const BLOCK_BYTES: usize = 4_096;
/// With 16 bits for each key, fewer than one of a hundred lookups of a missing key read a block.
const KEYS_PER_FILTER_WORD: usize = 4;

pub(super) type StoredValue<'a> = EntryValue<&'a [u8]>;

pub(super) struct Run {
    blocks: Vec<(Key, Blob)>,
    filter: Vec<u64>,
    pub(super) entries: usize,
    pub(super) memory_bytes: usize,
    /// The other fields in a file.
    index: Blob,
}

/// A block in the index: its first key, and the file, offset and length.
type IndexEntry = (Key, u64, u64, usize);

/// The hash for filters. It is stored, so it must never change.
pub(super) fn filter_hash(key: &[u8]) -> u64 {
    XxHash64::oneshot(0, key)
}

/// The word of a filter for a hash, and the bits in it.
fn filter_bits(hash: u64, words: usize) -> (usize, u64) {
    let word = ((hash >> 32) * words as u64) >> 32;
    (word as usize, (0..5).fold(0, |bits, at| bits | 1 << (hash >> (6 * at) & 63)))
}

impl Run {
    fn new(blocks: Vec<(Key, Blob)>, filter: Vec<u64>, entries: usize, index: Blob) -> Run {
        let keys: usize = blocks.iter().map(|(key, _)| key.heap_bytes()).sum();
        let memory_bytes = keys + size_of_val(&*blocks) + size_of_val(&*filter);
        Run { blocks, filter, entries, memory_bytes, index }
    }

    /// Returns a cursor at the entry with this key. `hash` is its [`filter_hash`].
    pub(super) fn find(&self, key: &[u8], hash: u64) -> StateResult<Option<Cursor<'_>>> {
        let (word, bits) = filter_bits(hash, self.filter.len());
        if self.filter[word] & bits != bits {
            return Ok(None);
        }
        let after = self.blocks.partition_point(|(first, _)| **first <= *key);
        let mut cursor = Cursor::new(&self.blocks[after.saturating_sub(1)..after])?;
        while cursor.key().is_some_and(|found| found < key) {
            cursor.advance()?;
        }
        Ok((cursor.key() == Some(key)).then_some(cursor))
    }

    /// A cursor at the first entry.
    pub(super) fn cursor(&self) -> StateResult<Cursor<'_>> {
        Cursor::new(&self.blocks)
    }

    pub(super) fn save(&self, written: &mut WrittenCheckpoint) -> StateResult {
        let files = self.blocks.chunk_by(|one, other| Arc::ptr_eq(&one.1.file, &other.1.file));
        files.for_each(|blocks| written.keep(&blocks[0].1.file));
        written.blob(&self.index)
    }

    pub(super) fn restore(loader: &mut Loader<'_>) -> StateResult<Run> {
        let index = loader.blob()?;
        let (blocks, filter, entries): (Vec<IndexEntry>, _, _) =
            postcard::from_bytes(&index.read()?)?;
        let block = |(first, file, offset, length)| {
            Ok((first, Blob { file: loader.file(file)?, offset, length }))
        };
        let blocks = blocks.into_iter().map(block).collect::<StateResult<_>>()?;
        Ok(Run::new(blocks, filter, entries, index))
    }
}

pub(super) struct RunWriter<'a> {
    appender: &'a Appender,
    blocks: Vec<(Key, Blob)>,
    filter: Vec<u64>,
    entries: usize,
    /// The current block and its first key.
    block: Vec<u8>,
    first: Key,
}

impl<'a> RunWriter<'a> {
    pub(super) fn new(appender: &'a Appender, entries_max: usize) -> RunWriter<'a> {
        let filter = vec![0; entries_max / KEYS_PER_FILTER_WORD + 1];
        RunWriter {
            appender,
            blocks: Vec::new(),
            filter,
            entries: 0,
            block: Vec::new(),
            first: Key::default(),
        }
    }

    /// Adds an entry whose key is larger than all before.
    pub(super) fn add(&mut self, key: &[u8], value: StoredValue<'_>) -> StateResult {
        if self.block.is_empty() {
            self.first = key.into();
        }
        let (word, bits) = filter_bits(filter_hash(key), self.filter.len());
        self.filter[word] |= bits;
        self.entries += 1;
        let lengths = (key.len(), value.map(<[u8]>::len));
        self.block.extend_from_slice(postcard::to_slice(&lengths, &mut [0; 24])?);
        self.block.extend_from_slice(key);
        self.block.extend_from_slice(value.value().unwrap_or_default());
        // The index stays small if keys are long.
        if BLOCK_BYTES.max(16 * self.first.len()) <= self.block.len() {
            self.write_block()
        } else {
            Ok(())
        }
    }

    fn write_block(&mut self) -> StateResult {
        let blob = self.appender.append(&mut self.block)?;
        self.blocks.push((std::mem::take(&mut self.first), blob));
        Ok(())
    }

    pub(super) fn finish(mut self) -> StateResult<Run> {
        if !self.block.is_empty() {
            self.write_block()?;
        }
        let entry = |(first, blob): &(Key, Blob)| {
            (first.clone(), blob.file.number(), blob.offset, blob.length)
        };
        let blocks: Vec<IndexEntry> = self.blocks.iter().map(entry).collect();
        let mut index = postcard::to_vec(&(blocks, &self.filter, self.entries))?;
        let index = self.appender.append(&mut index)?;
        Ok(Run::new(self.blocks, self.filter, self.entries, index))
    }
}

/// Reads the entries of blocks one by one.
pub(super) struct Cursor<'a> {
    blocks: std::slice::Iter<'a, (Key, Blob)>,
    block: Vec<u8>,
    /// The current entry in the block. There is no key at the end.
    key: Option<Range<usize>>,
    value: EntryValue<Range<usize>>,
    next: usize,
}

impl<'a> Cursor<'a> {
    fn new(blocks: &'a [(Key, Blob)]) -> StateResult<Cursor<'a>> {
        let mut cursor = Cursor {
            blocks: blocks.iter(),
            block: Vec::new(),
            key: None,
            value: EntryValue::Removed,
            next: 0,
        };
        cursor.advance()?;
        Ok(cursor)
    }

    pub(super) fn key(&self) -> Option<&[u8]> {
        self.key.clone().map(|key| &self.block[key])
    }

    pub(super) fn value(&self) -> StoredValue<'_> {
        self.value.clone().map(|value| &self.block[value])
    }

    pub(super) fn advance(&mut self) -> StateResult {
        if self.next == self.block.len() {
            let Some((_, blob)) = self.blocks.next() else {
                self.key = None;
                return Ok(());
            };
            (self.block, self.next) = (blob.read()?, 0);
        }
        let ((key, value), rest): ((usize, EntryValue<usize>), _) =
            postcard::take_from_bytes(&self.block[self.next..])?;
        let length = value.value().unwrap_or(0);
        if rest.len() < key.saturating_add(length) {
            return Err(StateError::Damaged("an entry is longer than its block".to_owned()));
        }
        let start = self.block.len() - rest.len();
        self.key = Some(start..start + key);
        self.next = start + key + length;
        self.value = value.map(|_| start + key..self.next);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::StateStorage;

    #[test]
    fn blocks_keep_their_stored_form() {
        let appender = StateStorage::in_memory().appender();
        let mut writer = RunWriter::new(&appender, 3);
        writer.add(b"a", EntryValue::Removed).unwrap();
        writer.add(b"b", EntryValue::Whole(b"xy")).unwrap();
        writer.add(b"c", EntryValue::Partial(b"z")).unwrap();
        let block = writer.finish().unwrap().blocks[0].1.read().unwrap();
        assert_eq!(block, b"\x01\x00a\x01\x01\x02bxy\x01\x02\x01cz");
    }
}
