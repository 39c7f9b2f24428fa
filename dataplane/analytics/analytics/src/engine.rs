//! Runs the pumps of an application.

mod memory;
mod pump;
mod stream;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod watermark_tests;

use crate::operator::{RowFault, SourceEvent};
use crate::plan::Application;
use crate::rows::Rows;
use crate::state::{Checkpoint, Loader, RowQueue, StateError, StatePart, StateStorage};
use memory::{MeasuredOperator, MemoryBudget};
use pump::{Pump, Tables};
use stream::{PumpResults, Stream};

/// The version of checkpoints. It must change when the same code gets other operators, or an operator other state.
pub const STATE_FORMAT: u32 = 3;
/// Format 1 has no partial values. Formats 1 and 2 have a watermark for each shard, and the values of `DISTINCT` in each window.
pub const READABLE_STATE_FORMATS: [u32; 3] = [1, 2, STATE_FORMAT];

/// A running application.
pub struct Engine {
    streams: Vec<Stream>,
    pumps: Vec<Pump>,
    /// The relations in an order in which each comes after those from which its rows come.
    order: Vec<usize>,
    memory: MemoryBudget,
    storage: StateStorage,
    /// True if checkpoints of formats 1 and 2 do not fit.
    stores_changed_types: bool,
}

/// The output of one step.
#[derive(Default)]
pub struct Progress {
    /// The new rows of each stream that has some. Many rows are in files.
    rows: Vec<(String, RowQueue)>,
    pub errors: Vec<ErrorRow>,
}

/// A row that a pump could not process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ErrorRow {
    pub pump: String,
    /// The time of the row.
    pub rowtime: i64,
    pub message: String,
    /// The row as JSON, if it came too late for its window.
    pub late: Option<Vec<u8>>,
}

impl Progress {
    /// The number of new rows of a stream.
    #[must_use]
    pub fn count(&self, stream: &str) -> u64 {
        self.rows.iter().find(|(name, _)| name == stream).map_or(0, |(_, rows)| rows.end())
    }

    /// A batch with the new rows of a stream, from the one with this number on. `None` after the last one.
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn rows_from(&mut self, stream: &str, number: u64) -> Result<Option<Rows>, StateError> {
        let rows = self.rows.iter_mut().find(|(name, _)| name == stream);
        rows.map_or(Ok(None), |(_, rows)| rows.rows_from(number))
    }

    /// All new rows, with the names of their streams.
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn all_rows(&mut self) -> Result<Vec<(String, Rows)>, StateError> {
        let mut all = Vec::new();
        for (name, rows) in &mut self.rows {
            rows.for_each(|rows| {
                all.push((name.clone(), rows));
                Ok(())
            })?;
        }
        Ok(all)
    }
}

impl Engine {
    /// Creates a running application. `tables` has the rows of the reference tables.
    ///
    /// # Errors
    /// A setting of a function is refused by its library.
    pub fn new(
        application: &Application,
        tables: &[Rows],
        storage: StateStorage,
    ) -> Result<Engine, String> {
        let tables = Tables { rows: tables, first: application.tables.start };
        let mut writers = vec![0; application.relations.len()];
        let mut pumps = Vec::with_capacity(application.pumps.len());
        for planned in &application.pumps {
            pumps.push(Pump::new(planned, writers[planned.target], &tables, &storage)?);
            writers[planned.target] += 1;
        }
        let streams = application.relations.iter().zip(writers);
        let streams =
            streams.map(|(relation, writers)| Stream::new(relation, writers, &storage)).collect();
        Ok(Engine {
            streams,
            pumps,
            order: application.order(),
            memory: MemoryBudget::new(&storage),
            storage,
            stores_changed_types: application.stores_changed_types(),
        })
    }

    /// The approximate size of the state that is in memory.
    #[must_use]
    pub fn memory_bytes(&self) -> usize {
        self.memory.bytes
    }

    /// The event time of the slowest table. `None` if no table has one, and `i64::MIN` before its first row.
    #[must_use]
    pub fn watermark(&self) -> Option<i64> {
        self.pumps.iter().filter_map(Pump::watermark).min()
    }

    /// Without further rows, there are no results until the bound is this much after that of the last
    /// [`advance`](Self::advance).
    #[must_use]
    pub fn quiet_millis(&self) -> i64 {
        let mut moves = Vec::from_iter(self.streams.iter().map(|it| it.writers.is_none()));
        let mut quiet = i64::MAX;
        for at in self.order.iter().copied() {
            if moves[at] {
                let merge = self.streams[at].writers.iter();
                quiet = merge.map(MeasuredOperator::quiet_millis).fold(quiet, i64::min);
                for pump in &self.pumps {
                    moves[pump.target] |= pump.follow_bound(at, &mut quiet);
                }
            }
        }
        quiet.max(0)
    }

    /// Learns something about an input. A restored engine must learn it again.
    pub fn observe(&mut self, event: &SourceEvent) {
        let operators = self.pumps.iter_mut().flat_map(Pump::operators);
        operators.for_each(|it| it.operator.observe(event));
    }

    /// Adds rows of an input. They are processed with the next [`advance`](Self::advance). Their times must not be before the
    /// last bound, nor before those of earlier rows of the same input.
    pub fn push(&mut self, input: usize, rows: Rows) {
        self.streams[input].rows.push(rows);
    }

    /// Processes the rows of all inputs, and learns that no further row is before `bound`, in milliseconds since 1970.
    ///
    /// # Errors
    /// The state cannot be read or spilled.
    pub fn advance(&mut self, bound: i64) -> Result<Progress, StateError> {
        let (mut progress, mut progress_bytes) = (Progress::default(), 0);
        for at in self.order.iter().copied() {
            let stream = &mut self.streams[at];
            if stream.writers.is_none() {
                stream.bound = bound;
            }
            let (mut rows, bound) = (stream.rows.take(), stream.bound);
            for pump in self.pumps.iter_mut().filter(|pump| pump.reads(at)) {
                let mut writer = PumpResults {
                    stream: &mut self.streams[pump.target],
                    writer: pump.writer,
                    faults: Vec::new(),
                };
                pump.read((at, &mut rows, bound), &mut self.memory, &mut writer)?;
                writer.advance(pump.bound, &mut self.memory)?;
                let error = |RowFault { time, message, late }| ErrorRow {
                    pump: pump.name.clone(),
                    rowtime: time,
                    message,
                    late,
                };
                progress.errors.extend(writer.faults.into_iter().map(error));
            }
            progress_bytes += rows.memory_bytes();
            if self.storage.temporary_bytes_max() < progress_bytes {
                progress_bytes -= rows.memory_bytes();
                rows.spill()?;
            }
            if !rows.is_empty() {
                progress.rows.push((self.streams[at].relation.name.clone(), rows));
            }
        }
        self.memory.finish_step(operators(&mut self.pumps, &mut self.streams))?;
        Ok(progress)
    }

    /// Takes a checkpoint after [`advance`](Self::advance). This takes little time; [`Checkpoint::write`] does the work.
    ///
    /// # Errors
    /// State that an earlier checkpoint left unwritten cannot be written. The engine can go on.
    pub fn checkpoint(&mut self) -> Result<Checkpoint, StateError> {
        let mut checkpoint = Checkpoint::default();
        self.state().into_iter().try_for_each(|part| part.save(&mut checkpoint))?;
        Ok(checkpoint)
    }

    /// Gives a new engine the state of a checkpoint of the same application. Values stay in files until they are needed.
    ///
    /// # Errors
    /// The checkpoint is damaged, or one of its files cannot be read.
    pub fn restore(&mut self, checkpoint: &[u8], format: u32) -> Result<(), StateError> {
        if format < 3 && self.stores_changed_types {
            let why = "its decimals or variances have the types of an earlier version of Leat";
            return Err(StateError::Damaged(why.to_owned()));
        }
        let files = self.storage.files.clone();
        let mut loader = Loader::new(checkpoint, format, &*files);
        self.state().into_iter().try_for_each(|part| part.restore(&mut loader))?;
        let other =
            || StateError::Damaged("the checkpoint belongs to another application".to_owned());
        loader.is_at_end().then_some(()).ok_or_else(other)
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        let mut parts: Vec<&mut dyn StatePart> = Vec::new();
        parts.extend(
            self.pumps.iter_mut().flat_map(Pump::operators).flat_map(|it| it.operator.state()),
        );
        for stream in &mut self.streams {
            parts.push(&mut stream.last);
            parts.extend(stream.writers.iter_mut().flat_map(|it| it.operator.state()));
        }
        parts
    }
}

fn operators<'a>(
    pumps: &'a mut [Pump],
    streams: &'a mut [Stream],
) -> Vec<&'a mut MeasuredOperator> {
    let merges = streams.iter_mut().flat_map(|stream| &mut stream.writers);
    pumps.iter_mut().flat_map(Pump::operators).chain(merges).collect()
}
