//! Keys in the order of the times at which they need attention.
//!
//! A timer cannot be removed, because it can be in a file. The operator checks whether it is still needed when it fires.

use std::collections::{BTreeMap, BTreeSet};

use super::checkpoint::{Checkpoint, Loader, StatePart};
use super::key::Key;
use super::storage::{Appender, StateResult, StateStorage};
use super::stored::{Encode, Stored};

/// The memory of the timers that are stored together.
const CHUNK_BYTES: usize = 64 << 10;

type Timer = (i64, Key);

pub(crate) struct Timers {
    /// The timers that were added since the last checkpoint or spill, and those that fire next.
    current: BTreeSet<Timer>,
    /// Sorted chunks, by their first timer and a number of their own.
    chunks: BTreeMap<(Timer, u64), Stored<Vec<Timer>>>,
    next_chunk: u64,
    memory_bytes: usize,
    appender: Appender,
}

fn bytes_of(timer: &Timer) -> usize {
    3 * size_of::<Timer>() / 2 + timer.1.heap_bytes()
}

impl Encode for Vec<Timer> {
    fn encode(&self) -> StateResult<Vec<u8>> {
        Ok(postcard::to_vec(self)?)
    }

    fn decode(bytes: &[u8]) -> StateResult<Vec<Timer>> {
        Ok(postcard::from_bytes(bytes)?)
    }

    fn memory_bytes(&self) -> usize {
        self.iter().map(bytes_of).sum()
    }
}

impl Timers {
    pub(crate) fn new(storage: &StateStorage) -> Timers {
        let appender = storage.appender();
        Timers {
            current: BTreeSet::new(),
            chunks: BTreeMap::new(),
            next_chunk: 0,
            memory_bytes: 0,
            appender,
        }
    }

    pub(crate) fn add(&mut self, time: i64, key: &[u8]) {
        let timer = (time, key.into());
        let bytes = bytes_of(&timer);
        if self.current.insert(timer) {
            self.memory_bytes += bytes;
        }
    }

    pub(crate) fn first_time(&self) -> Option<i64> {
        let firsts = self
            .current
            .first()
            .into_iter()
            .chain(self.chunks.keys().next().map(|(first, _)| first));
        firsts.map(|(time, _)| *time).min()
    }

    /// Removes and returns the first timer, if its time is at most `now`.
    pub(crate) fn pop(&mut self, now: i64) -> StateResult<Option<Timer>> {
        if self.first_time().is_none_or(|first| now < first) {
            return Ok(None);
        }
        while let Some(chunk) = self.chunks.first_entry()
            && self.current.first().is_none_or(|first| chunk.key().0 <= *first)
        {
            let chunk = chunk.remove();
            self.memory_bytes -= chunk.memory_bytes();
            chunk.load()?.iter().for_each(|(time, key)| self.add(*time, key));
        }
        let timer = self.current.pop_first();
        self.memory_bytes -= timer.as_ref().map_or(0, bytes_of);
        Ok(timer)
    }

    /// Moves the current timers to chunks.
    fn freeze(&mut self) {
        let mut timers = std::mem::take(&mut self.current).into_iter();
        while let Some(first) = timers.next() {
            let (mut bytes, mut chunk) = (bytes_of(&first), vec![first.clone()]);
            while bytes < CHUNK_BYTES
                && let Some(timer) = timers.next()
            {
                bytes += bytes_of(&timer);
                chunk.push(timer);
            }
            self.chunks.insert((first, self.next_chunk), Stored::new(chunk));
            self.next_chunk += 1;
        }
    }
}

impl StatePart for Timers {
    fn memory_bytes(&mut self) -> usize {
        self.memory_bytes
    }

    fn spill(&mut self) -> StateResult {
        self.freeze();
        self.chunks.values_mut().try_for_each(|chunk| chunk.spill(&self.appender))?;
        self.memory_bytes = 0;
        Ok(())
    }

    fn save(&mut self, checkpoint: &mut Checkpoint) -> StateResult {
        self.freeze();
        checkpoint.value(&(self.next_chunk, self.chunks.keys().collect::<Vec<_>>()))?;
        self.chunks.values().for_each(|chunk| chunk.save(&self.appender, checkpoint));
        Ok(())
    }

    fn restore(&mut self, loader: &mut Loader<'_>) -> StateResult {
        let firsts: Vec<(Timer, u64)>;
        (self.next_chunk, firsts) = loader.value()?;
        let chunks = firsts.into_iter().map(|first| Ok((first, Stored::restore(loader)?)));
        self.chunks = chunks.collect::<StateResult<_>>()?;
        Ok(())
    }
}
