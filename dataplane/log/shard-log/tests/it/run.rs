//! Applies operations to a log and to a model.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use model::{Offset, UnixMillis};
use shard_log::bundle::BundleEntries;
use shard_log::{
    Entry, EntryKind, Journal, JournalOptions, LogId, OpenError, OpenMode, Opened, Options,
    PackError, PackMode, Packer, Payload, ReadError, ReadRequest, Reader, RecordBuffer,
};
use storage::sim::{Faults, Sim, SimStorage};
use tokio::task::{JoinHandle, spawn_local, yield_now};

pub(crate) const UNLIMITED: PackMode = PackMode::Write { bytes_max: u64::MAX };
pub(crate) const DATA_DIR: &str = "/data";
pub(crate) const LOG_ID: LogId = LogId(0xfeed);

/// Small segments, so that a few batches fill them.
pub(crate) fn options() -> Options {
    Options {
        segment_bytes_min: 16 << 10,
        segment_bytes_max: 64 << 10,
        tail_bytes_max: 24 << 10,
        ..Options::standard()
    }
}

pub(crate) fn directory() -> PathBuf {
    PathBuf::from("/data/log")
}

/// Starts the journal of a new process.
pub(crate) fn start_journal(sim: &Sim) -> Journal {
    static SEED: AtomicU64 = AtomicU64::new(1);
    let standard =
        JournalOptions::standard(DATA_DIR.into(), SEED.fetch_add(1 << 32, Ordering::Relaxed));
    let options =
        JournalOptions { segment_bytes: 16 << 10, buffer_bytes_max: 24 << 10, ..standard };
    let (journal, task) = Journal::new(options);
    spawn_local(task.run(sim.storage()));
    journal
}

/// An operation on a log.
#[derive(Clone, Debug)]
pub(crate) enum LogOperation {
    /// Appends an entry with records of these sizes.
    Append(Vec<usize>),
    /// Appends entries with one record of each size, with one call of `append_durable`.
    AppendDurable(Vec<usize>),
    Command(u8),
    HardState(u8),
    Sync,
    Mark,
    /// Writes a durable mark, or seals the active segment if it has one.
    Idle,
    /// Sets an image of all commands so far.
    Image,
    /// Trims the entries that are older than the last one by more than this number of milliseconds.
    Trim(u64),
    /// Removes this number of entries from the end.
    Truncate(u64),
    /// Closes the log, and opens it again.
    Reopen,
    /// Packs all sealed segments.
    Pack,
    /// The same, beside the next operations.
    StartPack,
    /// Lets other tasks run this number of times.
    Wait(u32),
    /// Reads all records.
    Read,
}

/// An entry in the model.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ModelEntry {
    Records { first: u64, data: Vec<Vec<u8>> },
    Command(u8),
}

/// The expected state of the log.
#[derive(Clone, Debug)]
pub(crate) struct Model {
    /// The entries that were written and not truncated, by index.
    entries: BTreeMap<u64, ModelEntry>,
    end_offset: u64,
    last_index: u64,
    durable_index: u64,
    /// The last durable hard state, and the later ones.
    hard_states: Vec<Vec<u8>>,
    /// The image contains the commands up to this index.
    image_index: u64,
}

pub(crate) struct Run {
    pub(crate) sim: Sim,
    pub(crate) model: Model,
    pub(crate) log: Option<Opened<SimStorage>>,
    pub(crate) journal: Option<Journal>,
    /// Trimming continues if the witness cannot be written, so recovery can report expired records as lost.
    has_disk_errors: bool,
    packing: Option<JoinHandle<Result<(), PackError>>>,
}

/// Runs a future on a single thread, as log threads do.
pub(crate) fn on_log_thread<T>(future: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .start_paused(true)
        .build()
        .unwrap();
    let local = tokio::task::LocalSet::new();
    runtime.block_on(local.run_until(future))
}

pub(crate) async fn open(sim: &Sim, mode: OpenMode) -> Result<Opened<SimStorage>, OpenError> {
    open_with(sim, None, mode).await
}

pub(crate) async fn open_with(
    sim: &Sim,
    journal: Option<Journal>,
    mode: OpenMode,
) -> Result<Opened<SimStorage>, OpenError> {
    shard_log::open(sim.storage(), &directory(), mode, Options { journal, ..options() }).await
}

pub(crate) async fn pack_all(reader: Reader<SimStorage>) -> Result<(), PackError> {
    let packer = Packer::new(&reader, UNLIMITED);
    while let Some(candidate) = packer.candidate(UnixMillis(0)) {
        packer.pack(candidate, async |entries: BundleEntries| entries.encode()).await?;
    }
    Ok(())
}

impl Run {
    pub(crate) async fn new(seed: u64, faults: Faults) -> Run {
        Run::start(seed, faults, false).await
    }

    pub(crate) async fn start(seed: u64, faults: Faults, has_journal: bool) -> Run {
        let sim = Sim::new(seed);
        let journal = has_journal.then(|| start_journal(&sim));
        let log = open_with(&sim, journal.clone(), OpenMode::Create(LOG_ID)).await.unwrap();
        sim.set_faults(faults);
        let has_disk_errors = 0 < faults.write_errors_per_mille + faults.sync_errors_per_mille;
        Run { sim, model: Model::new(), log: Some(log), journal, has_disk_errors, packing: None }
    }

    /// Applies an operation. Returns false when the log failed and has to be opened again.
    pub(crate) async fn step(&mut self, step: &LogOperation) -> bool {
        let Some(log) = &mut self.log else { return false };
        let writer = &mut log.writer;
        let model = &mut self.model;
        match step {
            LogOperation::AppendDurable(sizes) => {
                let first_index = model.last_index + 1;
                let entries = sizes.iter().map(|size| {
                    let data = vec![model.end_offset as u8; *size];
                    let mut buffer =
                        RecordBuffer::with_capacity(RecordBuffer::encoded_bytes("key", *size));
                    buffer.push("key", &data);
                    let timestamp = UnixMillis(1_000 + model.last_index);
                    model.push(ModelEntry::Records { first: model.end_offset, data: vec![data] });
                    Entry {
                        kind: EntryKind::Records(1),
                        term: 1,
                        timestamp,
                        payload: buffer.into(),
                    }
                });
                let mut appended = Vec::new();
                let result = writer.append_durable(entries, &mut appended).await;
                for (index, entry) in (first_index..).zip(&appended) {
                    assert_eq!(entry.index, index);
                    model.durable_index = index;
                }
                if result.is_ok() {
                    assert_eq!(appended.len(), sizes.len());
                    model.synced();
                }
                result.is_ok()
            }
            LogOperation::Append(sizes) => {
                let mut buffer = RecordBuffer::default();
                let mut data = Vec::new();
                for (at, size) in sizes.iter().enumerate() {
                    let byte = (model.end_offset + at as u64) as u8;
                    data.push(vec![byte; *size]);
                    buffer.push(&format!("key-{byte}"), data.last().unwrap());
                }
                let entry = Entry {
                    kind: EntryKind::Records(buffer.record_count()),
                    term: 1,
                    timestamp: UnixMillis(1_000 + model.last_index),
                    payload: buffer.into(),
                };
                // The entry may have been written even if the append fails.
                let appended = writer.append(entry).await;
                model.push(ModelEntry::Records { first: model.end_offset, data });
                let Ok(appended) = appended else { return false };
                assert_eq!(appended.index, model.last_index);
                assert_eq!(appended.offsets.end, Offset(model.end_offset));
                true
            }
            LogOperation::Command(byte) => {
                let entry = Entry {
                    kind: EntryKind::Command,
                    term: 1,
                    timestamp: UnixMillis(1_000 + model.last_index),
                    payload: Payload::concat(&[&[*byte]]),
                };
                let appended = writer.append(entry).await;
                model.push(ModelEntry::Command(*byte));
                appended.is_ok()
            }
            LogOperation::HardState(byte) => {
                model.hard_states.push(vec![*byte]);
                let stored = writer.append_hard_state(&[*byte]).await.is_ok();
                if stored {
                    model.synced();
                }
                stored
            }
            LogOperation::Sync => {
                let synced = writer.sync().await.is_ok();
                if synced {
                    model.synced();
                }
                synced
            }
            LogOperation::Mark => {
                let marked = writer.mark_durable().await.is_ok();
                if marked {
                    model.synced();
                }
                marked
            }
            LogOperation::Idle => writer.do_idle_work().await.is_ok(),
            LogOperation::Image => {
                model.image_index = model.last_index;
                writer.set_image(model.last_index, model.commands_to(model.last_index));
                true
            }
            LogOperation::Trim(ago) => {
                let horizon = UnixMillis((1_000 + model.last_index).saturating_sub(*ago));
                let trimmed = writer.trim_before(horizon).await;
                self.check_reads().await;
                trimmed.is_ok()
            }
            LogOperation::Truncate(count) => self.truncate(*count).await,
            LogOperation::Reopen => {
                let log = self.log.take().unwrap();
                drop(log.reader);
                let closed = log.writer.close().await.is_ok();
                if closed {
                    self.model.synced();
                }
                closed && self.reopen().await
            }
            LogOperation::Pack | LogOperation::StartPack => {
                let reader = log.reader.clone();
                self.finish_packing().await;
                self.packing = Some(spawn_local(pack_all(reader)));
                if let LogOperation::Pack = step {
                    self.finish_packing().await;
                }
                true
            }
            LogOperation::Wait(count) => {
                for _ in 0..*count {
                    yield_now().await;
                }
                true
            }
            LogOperation::Read => {
                self.check_reads().await;
                true
            }
        }
    }

    /// A disk error ends packing, and does not affect the log.
    async fn finish_packing(&mut self) {
        let Some(packing) = self.packing.take() else { return };
        match packing.await.unwrap() {
            Ok(()) | Err(PackError::Io { .. } | PackError::Read(ReadError::Io(_))) => {}
            Err(error) => panic!("{error}"),
        }
    }

    async fn truncate(&mut self, count: u64) -> bool {
        let log = self.log.as_mut().unwrap();
        // The index must not be in the trimmed part of the log or in the image. The real caller guarantees this
        // too.
        let start = self.model.index_at(log.reader.start_offset().0).max(self.model.image_index);
        let index = self.model.last_index.saturating_sub(count).max(start);
        let truncated = log.writer.truncate_suffix(index).await;
        match &truncated {
            Ok(()) => self.model.truncate(index),
            // Recovery shows whether the entries were removed.
            Err(_) => self.model.durable_index = self.model.durable_index.min(index),
        }
        truncated.is_ok()
    }

    /// Opens the log after a power failure or an error.
    pub(crate) async fn recover(&mut self) {
        if let Some(log) = self.log.take() {
            drop(log.reader);
            log.writer.abandon().await;
        }
        self.sim.restart();
        self.sim.set_faults(Faults::default());
        self.journal = self.journal.as_ref().map(|_| start_journal(&self.sim));
        assert!(self.reopen().await, "a log opens after any crash");
    }

    /// Opens the log. It must contain all durable entries, and no entries that were never written.
    pub(crate) async fn reopen(&mut self) -> bool {
        let opened = match open_with(&self.sim, self.journal.clone(), OpenMode::Existing).await {
            Ok(opened) => opened,
            Err(OpenError::Io { .. }) => return false,
            Err(error) => panic!("{error}"),
        };
        let recovered = &opened.recovered;
        assert!(recovered.lost.is_none() || self.has_disk_errors, "trimming is no loss");
        let model = &mut self.model;
        assert!(
            model.durable_index <= recovered.last_index,
            "durable up to {}, recovered {}",
            model.durable_index,
            recovered.last_index
        );
        assert!(recovered.last_index <= model.last_index, "entries from nowhere");
        let next = recovered.applied.index + 1;
        assert!(
            recovered.entries.iter().map(|it| it.index).eq(next..=recovered.last_index),
            "entries after the image"
        );
        let hard_state = recovered.hard_state.clone();
        assert!(
            model.hard_states.contains(&hard_state),
            "hard state {hard_state:?}, written {:?}",
            model.hard_states
        );
        let mut commands = recovered.image.clone();
        commands.extend(recovered.commands.iter().map(|command| command.payload[0]));
        assert_eq!(commands, model.commands_to(recovered.last_index), "commands");
        model.truncate(recovered.last_index);
        model.hard_states = vec![hard_state];
        model.synced();
        self.log = Some(opened);
        self.check_reads().await;
        true
    }

    /// Looks up the last entries by their time.
    async fn check_offsets_at(&self, reader: &Reader<SimStorage>) {
        for (index, entry) in self.model.entries.iter().rev().take(3) {
            if let ModelEntry::Records { first, .. } = entry
                && reader.base().index < *index
                && let Ok(offset) = reader.offset_at(UnixMillis(999 + index)).await
            {
                assert_eq!(offset.0, *first, "the time of entry {index}");
            }
        }
    }

    /// Reads all records, from the start and from other offsets, and compares them with the model.
    pub(crate) async fn check_reads(&self) {
        let Some(log) = &self.log else { return };
        let reader = &log.reader;
        let (start, end) = (reader.start_offset(), reader.written_end());
        assert_eq!(end, Offset(self.model.end_offset));
        self.check_offsets_at(reader).await;
        let want = self.model.records();
        for (from, bytes_max) in [(start.0, 1 << 30), (start.0, 1), ((start.0 + end.0) / 2, 9_000)]
        {
            let mut next = from;
            while next < end.0 {
                let request =
                    ReadRequest { from: Offset(next), end, bytes_max, records_max: usize::MAX };
                let batches = match reader.read(&request).await {
                    Err(ReadError::Io(_)) => return,
                    read => read.unwrap(),
                };
                assert!(!batches.is_empty(), "nothing at {next} of {end}");
                let from = Offset(next);
                for record in batches.iter().flat_map(|batch| batch.records_from(from)) {
                    assert_eq!(record.offset.0, next, "a gap or a repetition");
                    assert_eq!(record.data, want[&next], "offset {next}");
                    next += 1;
                }
            }
        }
    }
}

impl Model {
    fn new() -> Model {
        Model {
            entries: BTreeMap::new(),
            end_offset: 0,
            last_index: 0,
            durable_index: 0,
            hard_states: vec![Vec::new()],
            image_index: 0,
        }
    }

    fn push(&mut self, entry: ModelEntry) {
        if let ModelEntry::Records { data, .. } = &entry {
            self.end_offset += data.len() as u64;
        }
        self.last_index += 1;
        self.entries.insert(self.last_index, entry);
    }

    fn synced(&mut self) {
        self.durable_index = self.last_index;
        if let Some(last) = self.hard_states.pop() {
            self.hard_states = vec![last];
        }
    }

    fn truncate(&mut self, index: u64) {
        self.entries.split_off(&(index + 1));
        self.last_index = index;
        self.durable_index = self.durable_index.min(index);
        let records = self.entries.values().rev().find_map(|entry| match entry {
            ModelEntry::Records { first, data } => Some(first + data.len() as u64),
            ModelEntry::Command(_) => None,
        });
        self.end_offset = records.unwrap_or(0);
        self.image_index = self.image_index.min(index);
    }

    /// The index of the last entry before the record at `offset`.
    fn index_at(&self, offset: u64) -> u64 {
        let before = self.entries.iter().filter(|(_, entry)| match entry {
            ModelEntry::Records { first, .. } => *first < offset,
            ModelEntry::Command(_) => false,
        });
        before.map(|(index, _)| *index).max().unwrap_or(0)
    }

    fn commands_to(&self, index: u64) -> Vec<u8> {
        let commands = self.entries.range(..=index).filter_map(|(_, entry)| match entry {
            ModelEntry::Command(byte) => Some(*byte),
            ModelEntry::Records { .. } => None,
        });
        commands.collect()
    }

    fn records(&self) -> BTreeMap<u64, &[u8]> {
        let records = self.entries.values().flat_map(|entry| match entry {
            ModelEntry::Records { first, data } => {
                (*first..).zip(data.iter().map(Vec::as_slice)).collect::<Vec<_>>()
            }
            ModelEntry::Command(_) => Vec::new(),
        });
        records.collect()
    }
}

pub(crate) fn segment_path(number: u64) -> PathBuf {
    directory().join(Path::new(&format!("{number:020}.segment")))
}
