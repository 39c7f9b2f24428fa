//! Recovery opens a log. The steps are the same after a crash and after a clean stop.
//!
//! First the heads of all segments are read. By the table in `recover/classify.rs`, each file is part of the
//! log, left over, or damaged.
//!
//! Sealed segments are not scanned, because the next segment's head contains their index, and readers detect
//! damage. The active segment is scanned up to the first position `p` that has no valid next batch. All data
//! from `p` on is removed as a torn tail, unless a later batch proves that the log was durable beyond `p`. In
//! this case acknowledged data is missing, and the log is refused. The same applies if the log ends before its
//! witness, if a header has an unknown format, or if a replica lacks its oldest segment.
//! Recovery changes no file of a log that it refuses.
//!
//! The writer clears the batches of the torn tail before it writes. Otherwise a later write to the same position
//! with similar content (such as a client's retry) could complete an old batch, or be continued by one. Recovery
//! itself writes nothing into segments, so that a log can be read although the disk is full.
//!
//! Batches after the last sync are synced before they can be read, because a record that was read must not be
//! lost in the next crash.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::io;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use planted::{Bug, is_planted};
use storage::{BLOCK_BYTES, Extents, LogFile, Storage};
use tokio::sync::{Notify, RwLock};

use crate::Options;
use crate::append::Writer;
use crate::attachment::Attachment;
use crate::batch::Batch;
use crate::cursor::{Cursor, CursorError};
use crate::error::{Corruption, OpenError};
use crate::format::{
    BatchHeader, BatchKind, DecodeError, IMAGE_BYTES_MAX, LogId, PackLayout, SegmentHead,
    encode_batch, is_unknown_head,
};
use crate::pack::PACKING_FILE;
use crate::prepare::{NewSegment, PendingRemoval, Preparer, SPARE_FILE};
use crate::read::Reader;
use crate::receipts::{ReceiptFiles, SharedTable, TableEntry};
use crate::segment::{self, End, Segment};
use crate::segment_cursor::SegmentCursor;
use crate::state::{Shared, State};
use crate::tail::Tail;
use crate::terms::Terms;
use crate::witness::Witness;
use crate::write::{EncodedBatch, SmallEntries};
use active::{Commits, ScanResult};
pub(crate) use classify::Head;
use classify::{Classification, FoundSegment, classify};
pub use first_head::FirstHead;
use link::link;
pub use recovered::{Command, Cut, Recovered};

mod active;
mod classify;
mod first_head;
mod link;
mod recovered;

/// The size of one disk read.
const SCAN_CHUNK_BYTES: usize = 1 << 20;
/// The size of the first disk read of a segment. Most heads fit.
const HEAD_CHUNK_BYTES: usize = 16 << 10;
/// The largest distance from the start of a segment with a damaged head to its first batch.
const HEAD_BYTES_MAX: u64 = 2 * IMAGE_BYTES_MAX as u64;
const UNKNOWN_FORMAT: &str =
    "unknown format: a later version of Leat wrote the data and must read it, or it is damaged";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OpenMode {
    Create(LogId),
    /// Open an existing log. If there is none, return an error.
    Existing,
}

pub struct Opened<S: Storage> {
    pub writer: Writer<S>,
    pub reader: Reader<S>,
    pub recovered: Recovered,
}

/// Opens the log in `directory`, or creates it.
///
/// # Errors
/// See [`OpenError`].
///
/// # Cancel safety
/// Dropping the future is like a crash. The next call continues the recovery.
pub async fn open<S: Storage>(
    storage: S,
    directory: &Path,
    mode: OpenMode,
    options: Options,
) -> Result<Opened<S>, OpenError> {
    open_with(storage, directory, mode, options, FirstHead::default()).await
}

/// The same as [`open`], but a new log has a hard state and an image from the moment that it exists.
///
/// # Errors
/// See [`OpenError`].
pub async fn open_with<S: Storage>(
    storage: S,
    directory: &Path,
    mode: OpenMode,
    options: Options,
    first_head: FirstHead,
) -> Result<Opened<S>, OpenError> {
    let mut recovery = Recovery {
        storage,
        directory: directory.to_owned(),
        temporary_files: Vec::new(),
        receipt_files: ReceiptFiles::default(),
        options,
    };
    if let OpenMode::Create(_) = mode {
        recovery
            .storage
            .create_dir_all(directory)
            .await
            .map_err(recovery.io("creating the directory failed"))?;
    }
    let found = recovery.read_heads().await?;
    let classification = classify(&found).map_err(|damage| damage.at(directory))?;
    let witness = Witness::read(&recovery.storage, directory).await;
    let witness = witness.map_err(recovery.io("reading the witness failed"))?;
    let witness = witness.filter(|_| !is_planted(Bug::IgnoreWitness));
    if !classification.chain.is_empty() {
        return recovery.open_chain(found, classification, witness).await;
    }
    if let Some(witness) = witness {
        witness.check_end(None, directory)?;
    }
    let OpenMode::Create(log_id) = mode else {
        return Err(OpenError::Missing { directory: directory.to_owned() });
    };
    if !classification.removed.is_empty() {
        recovery.remove_leftovers(&classification.removed).await?;
    }
    recovery.create(log_id, first_head).await
}

struct Recovery<S> {
    storage: S,
    directory: PathBuf,
    options: Options,
    temporary_files: Vec<&'static str>,
    receipt_files: ReceiptFiles,
}

impl<S: Storage> Recovery<S> {
    fn io(&self, action: &'static str) -> impl FnOnce(io::Error) -> OpenError + use<S> {
        let directory = self.directory.clone();
        move |source| OpenError::Io { action, directory, source }
    }

    fn corrupt(&self, segment: u64, position: u64, what: &str) -> OpenError {
        let path = segment::path(&self.directory, segment);
        Corruption { path, position, what: what.to_owned() }.into()
    }

    fn later_format(&self, segment: u64, position: u64) -> OpenError {
        OpenError::LaterFormat { path: segment::path(&self.directory, segment), position }
    }

    async fn read_heads(&mut self) -> Result<Vec<FoundSegment<S::File>>, OpenError> {
        let entries = match self.storage.list(&self.directory).await {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            listed => listed.map_err(self.io("listing the directory failed"))?,
        };
        let exists = |name: &&str| entries.iter().any(|entry| entry.name == *name);
        self.temporary_files = [PACKING_FILE, SPARE_FILE].into_iter().filter(exists).collect();
        self.receipt_files = ReceiptFiles::among(&entries);
        let mut numbers: Vec<u64> =
            entries.iter().filter_map(|entry| segment::parse_file_name(&entry.name)).collect();
        numbers.sort_unstable();
        let mut found = Vec::with_capacity(numbers.len());
        for number in numbers {
            let path = segment::path(&self.directory, number);
            let file =
                self.storage.open(&path).await.map_err(self.io("opening a segment failed"))?;
            found.push(self.read_head(number, file).await?);
        }
        // If no later head is valid, a segment with an invalid head is either unused or damaged.
        for segment in found.iter_mut().rev().take_while(|segment| segment.head.is_none()) {
            segment.holds_batches = self.holds_batches(segment).await?;
        }
        Ok(found)
    }

    async fn read_head(
        &self,
        number: u64,
        file: S::File,
    ) -> Result<FoundSegment<S::File>, OpenError> {
        let file = Rc::new(file);
        let size_bytes = file.size_bytes();
        let mut cursor = Cursor::new(Rc::clone(&file), 0, size_bytes, HEAD_CHUNK_BYTES);
        let first = cursor.peek_bytes().await;
        let is_unknown =
            is_unknown_head(first.map_err(self.io("reading a segment's head failed"))?);
        let head = match cursor.next().await {
            Err(CursorError::Bad(DecodeError::LaterFormat)) => {
                return Err(self.later_format(number, 0));
            }
            Err(CursorError::Bad(_)) if is_unknown => {
                return Err(self.corrupt(number, 0, UNKNOWN_FORMAT));
            }
            Ok(Some(batch)) if is_head_of(number, batch.header()) => {
                Some(decode_head(&batch).ok_or_else(|| self.later_format(number, 0))?)
            }
            Ok(_) | Err(CursorError::Bad(_)) => None,
            Err(CursorError::Io(error)) => {
                return Err(self.io("reading a segment's head failed")(error));
            }
        };
        drop(cursor);
        let file = Rc::into_inner(file).expect("the cursor is gone");
        Ok(FoundSegment { number, file, head, holds_batches: false })
    }

    /// True when the range that can contain the segment's first batch has a batch of this segment.
    async fn holds_batches(&self, segment: &FoundSegment<S::File>) -> Result<bool, OpenError> {
        let path = segment::path(&self.directory, segment.number);
        let file =
            Rc::new(self.storage.open(&path).await.map_err(self.io("opening a segment failed"))?);
        let size_bytes = file.size_bytes();
        let mut cursor = Cursor::new(file, 0, size_bytes, SCAN_CHUNK_BYTES);
        while cursor.position() < size_bytes.min(HEAD_BYTES_MAX) {
            match cursor.peek().await {
                Ok(batch) if batch.header().segment == segment.number => return Ok(true),
                Ok(batch) => cursor.skip(batch.header().padded_bytes()),
                Err(CursorError::Bad(_)) => cursor.skip(BLOCK_BYTES),
                Err(CursorError::Io(error)) => {
                    return Err(self.io("reading a segment failed")(error));
                }
            }
        }
        Ok(false)
    }

    /// Also makes earlier removals durable. The process may have been killed after it removed an incomplete segment.
    /// If that came back after a power cut, it would end the log before batches that are written from now on.
    async fn remove_leftovers(&self, numbers: &[u64]) -> Result<(), OpenError> {
        let segments = numbers.iter().map(|number| segment::path(&self.directory, *number));
        let temporary = self.temporary_files.iter().map(|name| self.directory.join(name));
        for path in segments.chain(temporary) {
            let removed = self.storage.remove(&path).await;
            removed.map_err(self.io("removing an unused segment failed"))?;
        }
        let synced = self.storage.sync_dir(&self.directory).await;
        synced.map_err(self.io("syncing the directory failed"))
    }

    async fn create(self, log_id: LogId, content: FirstHead) -> Result<Opened<S>, OpenError> {
        const FIRST: u64 = 1;
        let header = content.header(log_id, FIRST);
        let FirstHead { hard_state, image, base } = content;
        let field = Terms::default().encode_with(&hard_state);
        let head =
            SegmentHead { previous: None, hard_state: field, image_index: base.index, image };
        let (header, buffer) = encode_batch(&header, &[&head.encode()]);
        let mut preparer = Preparer::new(self.storage.clone(), self.directory.clone());
        let size_bytes = self.options.segment_bytes_min;
        let first = NewSegment {
            number: FIRST,
            size_bytes,
            size_bytes_min: size_bytes,
            extents: Extents::Written,
        };
        let prepared = preparer.take(first, 0).await;
        let prepared = prepared.map_err(self.io("creating the first segment failed"))?;
        let (written, _) = prepared.file.write_durable_at(vec![buffer], 0).await;
        written.map_err(self.io("writing the first segment failed"))?;
        let segment = Segment::new(prepared.file, prepared.size_bytes, &header);
        let recovered = Recovered {
            hard_state,
            image: head.image,
            image_index: base.index,
            applied: base,
            ..Recovered::default()
        };
        let attachment = self.attachment(None, &self.find_slots(None, true).await?);
        let mut opened = self.assemble(log_id, VecDeque::from([segment]), recovered, attachment);
        restore_receipts(&mut opened.writer, Vec::new()).await;
        opened.writer.update_witness().await;
        Ok(opened)
    }

    async fn open_chain(
        self,
        found: Vec<FoundSegment<S::File>>,
        Classification { chain, removed }: Classification,
        witness: Option<Witness>,
    ) -> Result<Opened<S>, OpenError> {
        let members = found.into_iter().filter(|segment| chain.contains(&segment.number));
        let (mut segments, log_id, mut recovered) = link(members);
        self.replay_sealed(&segments, &mut recovered).await?;
        let active = segments.back_mut().expect("the chain is not empty");
        let scanned = match active.pack {
            Some(_) => {
                self.scan_pack(active, &mut recovered).await.map(|()| ScanResult::default())?
            }
            None => self.scan(log_id, active, &mut recovered).await?,
        };
        let active = segments.back().expect("the chain is not empty");
        let found = Witness::new(log_id, &segments[0], active, &active.end);
        if let Some(witness) = &witness {
            witness.check_end(Some(&found), &self.directory)?;
            recovered.lost = witness.lost_before(&found, &self.directory);
        }
        if let Some(lost) = recovered.lost.take_if(|_| !recovered.hard_state.is_empty()) {
            return Err(OpenError::StartLost { path: lost.path });
        }
        // The witness counts records, and so misses a segment that had only commands.
        if !recovered.hard_state.is_empty() && recovered.image_index < segments[0].start.index {
            let path = segment::path(&self.directory, segments[0].number - 1);
            return Err(OpenError::StartLost { path });
        }
        if !active.size_bytes.is_multiple_of(BLOCK_BYTES as u64) {
            return Err(self.corrupt(active.number, active.size_bytes, "the file was shortened"));
        }
        let (attachment, commits) = self.find_journaled(log_id, active, witness.as_ref()).await?;
        let file = active.file.as_ref().expect("just opened");
        file.sync().await.map_err(self.io("sync failed"))?;
        self.remove_leftovers(&removed).await?;
        // Slots are released only after a write, because the witness of a killed process may not be durable.
        let is_current =
            |it: &Witness| it.token == attachment.token && !attachment.has_former_tokens();
        let witness = witness.filter(is_current);
        let mut opened = self.assemble(log_id, segments, recovered, attachment);
        let writer = &mut opened.writer;
        (writer.witness, writer.marked, writer.unclean_bytes) =
            (witness, scanned.is_marked, scanned.unclean_bytes);
        restore_receipts(writer, scanned.receipts).await;
        restore_buffer(&mut opened, commits);
        // An earlier end can wait for the next durable mark, which saves a write for each shard at the start.
        if witness.is_none_or(|witness| !witness.has_same_segments(&found)) {
            opened.writer.update_witness().await;
        }
        Ok(opened)
    }

    /// Replays the entries of sealed segments that are not part of the head's image.
    async fn replay_sealed(
        &self,
        segments: &VecDeque<Segment<S::File>>,
        recovered: &mut Recovered,
    ) -> Result<(), OpenError> {
        let index = recovered.image_index;
        let sealed = segments.iter().take(segments.len() - 1);
        for segment in sealed.filter(|segment| index < segment.end.index) {
            let path = segment::path(&self.directory, segment.number);
            let file =
                self.storage.open(&path).await.map_err(self.io("opening a segment failed"))?;
            let start = segment.index.before_index(index + 1).map_or(0, |entry| entry.position);
            let cursor = SegmentCursor::new(Rc::new(file), segment, start, SCAN_CHUNK_BYTES);
            self.read_to_end(segment.number, cursor, |batch| recovered.replay(batch)).await?;
        }
        Ok(())
    }

    /// Reads a pack that is the newest segment, because the later ones are lost. The next write starts a new segment.
    async fn scan_pack(
        &self,
        pack: &mut Segment<S::File>,
        recovered: &mut Recovered,
    ) -> Result<(), OpenError> {
        let file = Rc::clone(pack.file.as_ref().expect("just opened"));
        let cursor = SegmentCursor::new(file, pack, 0, SCAN_CHUNK_BYTES).without_last_index();
        let number = pack.number;
        let replay = |batch: &Batch| {
            pack.advance_end(batch.header());
            recovered.replay(batch);
        };
        self.read_to_end(number, cursor, replay).await
    }

    async fn read_to_end(
        &self,
        segment: u64,
        mut cursor: SegmentCursor<S::File>,
        mut visit: impl FnMut(&Batch),
    ) -> Result<(), OpenError> {
        loop {
            match cursor.next().await {
                Ok(None) => return Ok(()),
                Ok(Some(batch)) => visit(&batch),
                Err(CursorError::Io(error)) => {
                    return Err(self.io("reading a segment failed")(error));
                }
                Err(CursorError::Bad(error)) => {
                    return Err(self.corrupt(segment, cursor.position(), &error.to_string()));
                }
            }
        }
    }

    fn assemble(
        self,
        log_id: LogId,
        segments: VecDeque<Segment<S::File>>,
        recovered: Recovered,
        attachment: Attachment,
    ) -> Opened<S> {
        let active = segments.back().expect("a log has at least one segment");
        let Segment { end, end_position, number: first_new_segment, .. } = *active;
        let recovered = Recovered { last_term: end.term, last_index: end.index, ..recovered };
        let tail = Tail::new(self.options.tail_bytes_max);
        let state = RefCell::new(State { segments, tail, durable: end, last_pack_attempt: 0 });
        let preparer = Preparer::new(self.storage.clone(), self.directory.clone());
        let shared = Rc::new(Shared {
            storage: self.storage,
            directory: self.directory,
            log_id,
            state,
            files: RwLock::new(()),
            replacing: Cell::new(None),
            is_closed: Cell::new(false),
            changed: Notify::new(),
            resized: Notify::new(),
            unused: Rc::clone(&preparer.unused),
            receipts: SharedTable::new(&self.options.receipts.budget),
            first_new_segment,
        });
        let writer = Writer {
            shared: Rc::clone(&shared),
            options: self.options,
            preparer,
            pending_removal: PendingRemoval::default(),
            durable_position: end_position,
            hard_state: recovered.hard_state.clone(),
            image_index: recovered.image_index,
            image: recovered.image.clone(),
            head_image_index: recovered.image_index,
            trim_limit: u64::MAX,
            marked: false,
            unclean_bytes: 0,
            // The extents are unknown after a start. At worst, small writes are slow until the next segment.
            written_until: u64::MAX,
            witness: None,
            receipt_files: self.receipt_files,
            attachment,
            fenced: None,
        };
        Opened { writer, reader: Reader { shared, resume: Rc::default() }, recovered }
    }
}

/// Fills the table of a log that has just been opened. `active` has the entries of its active segment.
async fn restore_receipts<S: Storage>(writer: &mut Writer<S>, active: Vec<TableEntry>) {
    let may_lack_newest = writer.options.receipts.are_stored && !writer.marked;
    writer.receipt_files.load(&writer.shared, may_lack_newest).await;
    let (table, end) = (&writer.shared.receipts, writer.state().written());
    active.into_iter().for_each(|entry| table.push(entry));
    table.with(|table| table.skip_to(end.offset));
    writer.update_receipt_files();
}

fn restore_buffer<S: Storage>(Opened { writer, recovered, .. }: &mut Opened<S>, commits: Commits) {
    for (bytes, entries) in commits {
        entries.iter().for_each(|entry| recovered.replay(entry));
        let encoded =
            |it: &Batch| EncodedBatch { header: *it.header(), receipts: it.receipts().into() };
        writer.push_small(SmallEntries { entries: entries.iter().map(encoded).collect(), bytes });
    }
    writer.advance_durable();
    let end = writer.state().written();
    (recovered.last_term, recovered.last_index) = (end.term, end.index);
}

pub(crate) fn is_head_of(segment: u64, header: &BatchHeader) -> bool {
    matches!(header.kind, BatchKind::Head | BatchKind::PackHead) && header.segment == segment
}

pub(crate) fn decode_head(batch: &Batch) -> Option<Head> {
    let header = *batch.header();
    let (pack, payload) = match header.kind {
        BatchKind::PackHead => {
            PackLayout::decode(batch.payload()).map(|(layout, rest)| (Some(layout), rest))?
        }
        _ => (None, &batch.payload()[..]),
    };
    let payload = SegmentHead::decode(payload)?;
    Terms::decode(&payload.hard_state).is_some().then_some(Head { header, payload, pack })
}

/// True when a batch is the next one of the log, and not left over from an earlier use of the file.
pub(crate) fn continues(header: &BatchHeader, log_id: LogId, segment: u64, end: &End) -> bool {
    header.log_id == log_id
        && header.segment == segment
        && header.kind != BatchKind::Head
        && !header.kind.is_in_pack()
        && header.previous_checksum == end.checksum
        && header.base_offset == end.offset
        && header.index == end.index + u64::from(header.kind.is_entry())
        && end.timestamp <= header.timestamp
}
