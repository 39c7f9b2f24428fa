//! The writer appends batches and syncs them.

use std::cell::RefMut;
use std::io;
use std::ops::Range;
use std::rc::Rc;

use model::{Offset, UnixMillis};
use storage::{LogFile, Storage};

use crate::Options;
use crate::attachment::Attachment;
use crate::error::LogAppendError;
use crate::format::{BatchHeader, BatchKind, IMAGE_BYTES_MAX, LogId, Payload};
use crate::prepare::{PendingRemoval, Preparer};
use crate::receipts::ReceiptFiles;
use crate::segment::{End, Segment};
use crate::state::{Shared, State};
use crate::terms::HARD_STATE_BYTES_MAX;
use crate::witness::Witness;

/// The only writer of a log.
///
/// [`append`](Self::append) returns when the batch is *written*. [`sync`](Self::sync) and
/// [`append_durable`](Self::append_durable) make it *durable*.
pub struct Writer<S: Storage> {
    pub(crate) shared: Rc<Shared<S>>,
    pub(crate) options: Options,
    pub(crate) preparer: Preparer<S>,
    pub(crate) pending_removal: PendingRemoval,
    /// The position in the active segment up to which all batches are durable.
    pub(crate) durable_position: u64,
    pub(crate) hard_state: Vec<u8>,
    pub(crate) image_index: u64,
    pub(crate) image: Vec<u8>,
    /// The image index in the active segment's head. Segments up to this index can be trimmed.
    pub(crate) head_image_index: u64,
    /// Trimming keeps the entries after this index.
    pub(crate) trim_limit: u64,
    /// True when the last batch is a durable mark that was synced.
    pub(crate) marked: bool,
    /// The bytes after the last batch in which batches of an incomplete write may begin. They are cleared before the
    /// next write.
    pub(crate) unclean_bytes: u64,
    /// The position in the active segment from which on small writes would be slow, because its extents are unwritten.
    pub(crate) written_until: u64,
    /// The content of the witness file, if it is valid.
    pub(crate) witness: Option<Witness>,
    pub(crate) receipt_files: ReceiptFiles,
    pub(crate) attachment: Attachment,
    /// The operation that failed or is in progress. If its future is dropped, the result is unknown.
    pub(crate) fenced: Option<&'static str>,
}

/// An entry to append.
#[derive(Debug)]
pub struct Entry {
    pub kind: EntryKind,
    /// The term of the leader that proposed the entry.
    pub term: u64,
    /// The arrival time. If the previous entry has a later time, that time is stored instead.
    pub timestamp: UnixMillis,
    pub payload: Payload,
}

impl Entry {
    fn into_batch(self) -> Unwritten {
        let (kind, record_count) = match self.kind {
            EntryKind::Records(0) | EntryKind::SealedRecords(0) => {
                panic!("the group commit never forms an empty batch")
            }
            EntryKind::Records(count) => (BatchKind::Records, count),
            EntryKind::SealedRecords(count) => (BatchKind::SealedRecords, count),
            EntryKind::Command => (BatchKind::Command, 0),
        };
        (NewBatch { kind, record_count, term: self.term, timestamp: self.timestamp }, self.payload)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EntryKind {
    /// This number of records, at least one, in the encoding of [`RecordBuffer`](crate::RecordBuffer).
    Records(u32),
    /// This number of records, at least one, encoded and then encrypted.
    SealedRecords(u32),
    /// A command of the shard's state machine, which this crate does not interpret.
    Command,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AppendedEntry {
    /// Empty for a command.
    pub offsets: Range<Offset>,
    pub index: u64,
    pub timestamp: UnixMillis,
}

impl AppendedEntry {
    fn of(header: &BatchHeader) -> AppendedEntry {
        let offsets = header.base_offset..header.end_offset();
        AppendedEntry { offsets, index: header.index, timestamp: header.timestamp }
    }
}

impl<S: Storage> Writer<S> {
    /// Appends an entry. When this returns, the entry is written, but not durable.
    ///
    /// # Errors
    /// `NextSegment` and `NoSpace`: the entry was not appended, and the caller can retry when there is disk space.
    /// `Fenced`: the end of the log is unknown, and the log has to be dropped and opened again.
    ///
    /// # Panics
    /// The entry is longer than [`BATCH_BYTES_MAX`](crate::format::BATCH_BYTES_MAX), or its number of records is 0.
    ///
    /// # Cancel safety
    /// Dropping the future fences the log.
    pub async fn append(&mut self, entry: Entry) -> Result<AppendedEntry, LogAppendError> {
        Ok(AppendedEntry::of(&self.write(entry.into_batch()).await?))
    }

    /// Appends entries in their order, and makes all entries up to the last one durable. This is equivalent to
    /// [`append`](Self::append) for each and [`sync`](Self::sync), but needs only one disk operation for each segment
    /// if all earlier entries are durable already. Small entries share that operation with other logs, if there is a journal.
    ///
    /// # Errors
    /// As for these two functions. `appended` has the entries that were made durable before the error.
    ///
    /// # Panics
    /// As [`append`](Self::append).
    ///
    /// # Cancel safety
    /// Dropping the future fences the log.
    pub async fn append_durable(
        &mut self,
        entries: impl IntoIterator<Item = Entry>,
        appended: &mut Vec<AppendedEntry>,
    ) -> Result<(), LogAppendError> {
        let mut batches: Vec<_> = entries.into_iter().map(Entry::into_batch).collect();
        self.check_fence()?;
        if batches.is_empty() {
            return Ok(());
        }
        if let Some(headers) = self.commit_in_journal(&batches).await {
            appended.extend(headers.iter().map(AppendedEntry::of));
            return Ok(());
        }
        while !batches.is_empty() {
            let headers = self.write_durable(&mut batches).await?;
            appended.extend(headers.iter().map(AppendedEntry::of));
        }
        self.after_direct_commit().await;
        Ok(())
    }

    /// Stores Raft's hard state, and makes it durable with all earlier batches. Opening the log returns the latest one.
    ///
    /// # Errors
    /// As [`append`](Self::append).
    ///
    /// # Panics
    /// The hard state is longer than 2,047 bytes.
    ///
    /// # Cancel safety
    /// Dropping the future fences the log.
    pub async fn append_hard_state(&mut self, hard_state: &[u8]) -> Result<(), LogAppendError> {
        assert!(hard_state.len() <= HARD_STATE_BYTES_MAX, "a hard state is a few numbers");
        let batch = (self.non_entry(BatchKind::HardState), Payload::concat(&[hard_state]));
        self.write_durable(&mut vec![batch]).await?;
        self.hard_state = hard_state.to_vec();
        Ok(())
    }

    /// Makes all written batches durable.
    ///
    /// # Errors
    /// `Fenced`: batches since the last sync may or may not be on disk. The call must not be repeated; drop the
    /// log and open it again.
    ///
    /// # Cancel safety
    /// Dropping the future fences the log.
    pub async fn sync(&mut self) -> Result<(), LogAppendError> {
        self.check_fence()?;
        let (file, end_position) = {
            let state = self.state();
            (active_file(state.active()), state.active().end_position)
        };
        if end_position == self.durable_position {
            return Ok(());
        }
        self.fenced = Some("sync");
        file.sync().await.map_err(fenced("sync"))?;
        self.fenced = None;
        self.advance_durable();
        Ok(())
    }

    pub(crate) fn advance_durable(&mut self) {
        let (end, end_position) = {
            let state = self.state();
            (state.active().end, state.active().end_position)
        };
        self.durable_position = end_position;
        self.state().durable = end;
    }

    /// Writes a durable mark, which proves that all batches before it were acknowledged. If one of them is
    /// damaged later, recovery reports the damage instead of removing the batch as a torn tail. Used for logs
    /// that are idle or closed. Adds no second mark after a mark. Also updates the witness, and detaches the log
    /// from the journal.
    ///
    /// # Errors
    /// As [`append`](Self::append).
    ///
    /// # Cancel safety
    /// Dropping the future fences the log.
    pub async fn mark_durable(&mut self) -> Result<(), LogAppendError> {
        self.check_fence()?;
        if !self.is_marked() {
            self.write_back().await?;
            // Recovery relies on these files if it finds a mark.
            self.receipt_files.wait().await;
            let mark = (self.non_entry(BatchKind::DurableMark), Payload::concat(&[]));
            self.write_durable(&mut vec![mark]).await?;
            self.marked = true;
        }
        self.attachment.detach();
        self.update_witness().await;
        Ok(())
    }

    /// True when the last batch is a durable mark, and no part of an incomplete write follows it.
    #[must_use]
    pub fn is_marked(&self) -> bool {
        self.marked && self.unclean_bytes == 0
    }

    /// Sets the image of the state machine as of `index`. The heads of later segments contain the image, so that
    /// the commands up to `index` do not have to be replayed.
    ///
    /// # Panics
    /// The image is longer than [`IMAGE_BYTES_MAX`].
    pub fn set_image(&mut self, index: u64, image: Vec<u8>) {
        assert!(image.len() <= IMAGE_BYTES_MAX, "the state machine bounds its image");
        self.image_index = index;
        self.image = image;
    }

    /// Declares that the image is still valid at `index`, because there were no commands since.
    pub fn confirm_image(&mut self, index: u64) {
        self.image_index = index;
    }

    /// Keeps trimming from removing entries after `index`. Without a limit, it can remove all that the image includes.
    pub fn set_trim_limit(&mut self, index: u64) {
        self.trim_limit = index;
    }

    pub fn set_tail_bytes_max(&mut self, bytes_max: usize) {
        self.options.tail_bytes_max = bytes_max;
        self.state().tail.set_bytes_max(bytes_max);
    }

    /// The size of all segments before packing.
    #[must_use]
    pub fn size_bytes(&self) -> u64 {
        self.state().size_bytes()
    }

    #[must_use]
    pub fn log_id(&self) -> LogId {
        self.shared.log_id
    }

    #[must_use]
    pub fn durable_index(&self) -> u64 {
        self.state().durable.index
    }

    #[must_use]
    pub fn written_index(&self) -> u64 {
        self.state().written().index
    }

    pub(crate) fn is_replica(&self) -> bool {
        !self.hard_state.is_empty()
    }

    /// Writes a durable mark and closes the files.
    ///
    /// # Errors
    /// As [`append`](Self::append). The files are closed nevertheless.
    pub async fn close(mut self) -> Result<(), LogAppendError> {
        let marked = self.mark_durable().await;
        // A full disk can refuse the mark, and still accept the witness.
        if marked.is_err() && self.fenced.is_none() {
            self.update_witness().await;
        }
        self.abandon().await;
        marked
    }

    /// Closes the files without a durable mark, and waits until no task uses the directory. Then a fenced log
    /// can be opened again.
    pub async fn abandon(mut self) {
        // If a segment was being prepared, recovery removes it.
        self.preparer.wait_until_idle().await;
        self.receipt_files.wait().await;
        self.shared.close();
        // A pack that is being created or renamed is the last one.
        drop(self.shared.files.write().await);
    }

    /// Writes the witness if the log has changed. A failure does not stop the log, because an older witness only
    /// detects less, and trimming must work on a full disk.
    pub(crate) async fn update_witness(&mut self) {
        if let Err(error) = self.write_witness(self.current_witness()).await {
            tracing::warn!(
                directory = %self.shared.directory.display(),
                %error,
                "updating the witness of a shard's log failed, retrying with the next segment or durable mark"
            );
        }
    }

    /// Writes a witness that allows the log to begin at `start`, before a replica removes its earlier records. Recovery
    /// would refuse the replica if they were gone without it. On a full disk, the witness is removed instead.
    pub(crate) async fn announce_start(&mut self, segment: u64, start: Offset) -> io::Result<()> {
        match self.write_witness(self.current_witness().starting_at(segment, start)).await {
            Err(error) if is_full(&error) => {
                Witness::remove(&self.shared.storage, &self.shared.directory).await
            }
            written => written,
        }
    }

    pub(crate) fn update_receipt_files(&mut self) {
        self.receipt_files.update(&self.shared, self.options.receipts.are_stored);
    }

    pub(crate) fn current_witness(&self) -> Witness {
        let state = self.state();
        let end = self.attachment.buffer_start().unwrap_or(state.durable);
        let witness = Witness::new(self.shared.log_id, state.oldest(), state.active(), &end);
        Witness { token: self.attachment.token, ..witness }
    }

    pub(crate) async fn write_witness(&mut self, witness: Witness) -> io::Result<()> {
        if self.witness != Some(witness) {
            // After a failure, the file has the old content or the new one.
            self.witness = None;
            witness.write(&self.shared.storage, &self.shared.directory).await?;
            self.witness = Some(witness);
            self.release_former_tokens();
        }
        Ok(())
    }

    pub(crate) fn state(&self) -> RefMut<'_, State<S::File>> {
        self.shared.state.borrow_mut()
    }

    pub(crate) fn check_fence(&self) -> Result<(), LogAppendError> {
        match self.fenced {
            None => Ok(()),
            Some(action) => Err(LogAppendError::Fenced { action, source: None }),
        }
    }

    fn non_entry(&self, kind: BatchKind) -> NewBatch {
        NewBatch::after(&self.state().written(), kind)
    }

    pub(crate) fn header(&self, new: &NewBatch, segment: u64, end: End) -> BatchHeader {
        BatchHeader {
            checksum: 0,
            length: 0,
            record_count: new.record_count,
            kind: new.kind,
            receipt_bytes: 0,
            previous_checksum: end.checksum,
            log_id: self.shared.log_id,
            segment,
            base_offset: end.offset,
            index: end.index + u64::from(new.kind.is_entry()),
            term: new.term,
            timestamp: new.timestamp.max(end.timestamp),
            durable_end: self.durable_position,
        }
    }
}

impl<S: Storage> Drop for Writer<S> {
    fn drop(&mut self) {
        self.shared.close();
    }
}

/// A batch that is not encoded yet.
pub(crate) type Unwritten = (NewBatch, Payload);

/// The fields of a new batch's header that do not depend on its position.
#[derive(Clone, Copy)]
pub(crate) struct NewBatch {
    pub(crate) kind: BatchKind,
    pub(crate) record_count: u32,
    pub(crate) term: u64,
    pub(crate) timestamp: UnixMillis,
}

impl NewBatch {
    /// A batch that is not an entry has the term and the timestamp of the last entry.
    pub(crate) fn after(end: &End, kind: BatchKind) -> NewBatch {
        NewBatch { kind, record_count: 0, term: end.term, timestamp: end.timestamp }
    }
}

pub(crate) fn active_file<F>(active: &Segment<F>) -> Rc<F> {
    Rc::clone(active.file.as_ref().expect("the active segment's file stays open"))
}

/// True for the errors of a full disk and of a used-up quota.
#[must_use]
pub fn is_full(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}

pub(crate) fn fenced(action: &'static str) -> impl FnOnce(io::Error) -> LogAppendError {
    move |source| LogAppendError::Fenced { action, source: Some(source) }
}
