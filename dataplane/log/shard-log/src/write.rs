//! Writes batches into the active segment.
//!
//! Each write begins with the [buffer](crate::attachment), as one plain bundle. So a segment that goes on after the position
//! that the journal knows has all entries that the journal had.

use std::io;
use std::rc::Rc;

use bytes::Bytes;
use planted::{Bug, is_planted};
use storage::{AlignedBuffer, BLOCK_BYTES, BUFFERS_MAX, LogFile, Storage};

use crate::append::{NewBatch, Unwritten, Writer, active_file, fenced, is_full};
use crate::batch::Batch;
use crate::error::LogAppendError;
use crate::format::{BATCH_BYTES_MAX, BatchHeader, BatchKind, encode_batch, encode_in_place};
use crate::plain_bundle;
use crate::prepare::is_small;
use crate::receipts::TableEntry;
use crate::segment::End;

/// The zeros that are written at once when small batches follow large ones.
const ZEROS_AHEAD_BYTES: u64 = 1 << 20;
/// A plain bundle takes no further entries from this size on, because it is read as a whole.
const BUNDLE_BYTES_TARGET: usize = 256 << 10;

pub(crate) struct EncodedBatch {
    pub(crate) header: BatchHeader,
    /// Also those that are not written.
    pub(crate) receipts: Box<[u8]>,
}

/// Entries in the encoding of a plain bundle.
pub(crate) struct SmallEntries {
    pub(crate) entries: Vec<EncodedBatch>,
    pub(crate) bytes: Bytes,
}

/// One batch of a write, before it is encoded.
#[derive(Clone, Copy)]
enum Planned {
    Single,
    /// A plain bundle with this number of new entries. It may have more bytes, of buffered ones.
    Bundle {
        count: usize,
        bytes: usize,
    },
}

enum Encoded {
    Single(EncodedBatch),
    Bundle(BatchHeader, SmallEntries),
}

impl<S: Storage> Writer<S> {
    /// Makes all entries durable in the files of the log, including those that only the journal has.
    pub(crate) async fn write_back(&mut self) -> Result<(), LogAppendError> {
        self.sync().await?;
        if !self.attachment.buffer().is_empty() {
            self.write_fitting(&mut Vec::new()).await?;
        }
        Ok(())
    }

    /// Writes a batch at the end of the log. The next sync makes it durable.
    pub(crate) async fn write(&mut self, batch: Unwritten) -> Result<BatchHeader, LogAppendError> {
        if !self.attachment.buffer().is_empty() {
            self.write_back().await?;
        }
        let bytes = batch.1.padded_bytes();
        self.make_room(bytes).await?;
        let (file, position) = self.prepare_end(bytes).await?;
        let end = self.state().written();
        let (encoded, buffer) = self.encode(batch, end);
        self.fenced = Some("write"); // After an error or a dropped future, the end of the log is unknown.
        let (written, buffer) = file.write_at(buffer, position).await;
        self.finish_write(written, 0)?;
        Ok(self.push_single(encoded, buffer))
    }

    /// Removes as many batches of one term from the front as fit into one segment, at least one, and writes them
    /// durably.
    pub(crate) async fn write_durable(
        &mut self,
        batches: &mut Vec<Unwritten>,
    ) -> Result<Vec<BatchHeader>, LogAppendError> {
        // The write covers only its own bytes.
        self.sync().await?;
        let first = &batches[0];
        let bytes = match self.is_bundled(first) {
            true => plain_bundle::padded_bytes(first.1.length),
            false => first.1.padded_bytes(),
        };
        self.make_room(bytes).await?;
        self.write_fitting(batches).await
    }

    /// Durably writes the buffer, and the batches from the front that fit into the active segment.
    async fn write_fitting(
        &mut self,
        batches: &mut Vec<Unwritten>,
    ) -> Result<Vec<BatchHeader>, LogAppendError> {
        let (plan, bytes) = self.plan(batches);
        let (file, position) = self.prepare_end(bytes).await?;
        let (encoded, buffers) = self.encode_all(&plan, batches);
        let last_start = buffers.iter().rev().skip(1).map(|buffer| buffer.len()).sum();
        self.fenced = Some("write");
        let (written, buffers) = file.write_durable_at(buffers, position).await;
        self.finish_write(written, last_start)?;
        let (had_buffer, mut headers) = (!self.attachment.buffer().is_empty(), Vec::new());
        for (encoded, buffer) in encoded.into_iter().zip(buffers) {
            match encoded {
                Encoded::Single(batch) => headers.push(self.push_single(batch, buffer)),
                Encoded::Bundle(bundle, entries) => {
                    headers.extend(self.push_small(entries));
                    self.attachment.clear_buffer();
                    self.state().tail.release_buffered();
                    self.state().active_mut().extend_file(&bundle);
                }
            }
        }
        self.advance_durable();
        self.prepare_next();
        if had_buffer {
            self.report_write_back();
        }
        Ok(headers)
    }

    pub(crate) fn is_bundled(&self, (new, payload): &Unwritten) -> bool {
        self.options.journal.is_some() && new.kind.is_entry() && is_small(payload.length as u64)
    }

    /// Divides the buffer and the batches that fit into those of one write. Also returns its size.
    fn plan(&self, batches: &[Unwritten]) -> (Vec<Planned>, usize) {
        let (buffered_bytes, free_bytes) = {
            let state = self.state();
            (state.active().buffered_bytes, state.active().free_bytes())
        };
        let mut plan = Vec::new();
        let mut total_bytes = plain_bundle::padded_bytes(buffered_bytes);
        let bytes_max = total_bytes as u64 + free_bytes;
        if 0 < buffered_bytes {
            plan.push(Planned::Bundle { count: 0, bytes: buffered_bytes });
        }
        for batch in batches.iter().take_while(|(new, _)| new.term == batches[0].0.term) {
            let (count, bytes) = match plan.last() {
                Some(&Planned::Bundle { count, bytes }) if bytes < BUNDLE_BYTES_TARGET => {
                    (count, bytes)
                }
                _ => (0, 0),
            };
            let (planned, added_bytes) = match self.is_bundled(batch) {
                true => {
                    let [before, after] =
                        [bytes, bytes + batch.1.length].map(plain_bundle::padded_bytes);
                    (
                        Planned::Bundle { count: count + 1, bytes: bytes + batch.1.length },
                        after - before,
                    )
                }
                false => (Planned::Single, batch.1.padded_bytes()),
            };
            if bytes_max < (total_bytes + added_bytes) as u64 || plan.len() == BUFFERS_MAX {
                break;
            }
            plan.pop_if(|_| 0 < bytes && matches!(planned, Planned::Bundle { .. }));
            plan.push(planned);
            total_bytes += added_bytes;
        }
        (plan, total_bytes)
    }

    /// Removes the planned batches from the front, and encodes them.
    fn encode_all(
        &self,
        plan: &[Planned],
        batches: &mut Vec<Unwritten>,
    ) -> (Vec<Encoded>, Vec<AlignedBuffer>) {
        let count = |planned: &Planned| match planned {
            Planned::Single => 1,
            Planned::Bundle { count, .. } => *count,
        };
        let mut batches = batches.drain(..plan.iter().map(count).sum::<usize>());
        let (mut buffered, mut end) = (self.attachment.buffer(), self.state().written());
        let mut start = self.attachment.buffer_start().unwrap_or(end);
        if is_planted(Bug::OvertakeBuffer) && 1 < plan.len() {
            (buffered, start) = (&[], end);
        }
        let encode = |planned: &Planned| {
            let encoded = match planned {
                Planned::Single => {
                    let (batch, buffer) = self.encode(batches.next().expect("it was planned"), end);
                    end = End::after(&batch.header);
                    (Encoded::Single(batch), buffer)
                }
                Planned::Bundle { count, .. } => {
                    let small =
                        self.encode_small(&Vec::from_iter(batches.by_ref().take(*count)), end);
                    end = small.entries.last().map_or(end, |last| End::after(&last.header));
                    let parts = buffered.iter().chain([&small.bytes]).map(|part| &part[..]);
                    let new = NewBatch::after(&start, BatchKind::PlainBundle);
                    let header = self.header(&new, self.state().active().number, start);
                    let (header, buffer) = encode_batch(&header, &Vec::from_iter(parts));
                    (Encoded::Bundle(header, small), buffer)
                }
            };
            (buffered, start) = (&[], end);
            encoded
        };
        plan.iter().map(encode).unzip()
    }

    /// Starts a new segment if the active one has no room for a batch of this size, or for a further term.
    async fn make_room(&mut self, bytes: usize) -> Result<(), LogAppendError> {
        self.check_fence()?;
        assert!(bytes <= BATCH_BYTES_MAX, "the group commit keeps batches under the limit");
        let is_full = {
            let state = self.state();
            state.active().free_bytes() < bytes as u64 || state.active().terms.is_full()
        };
        if is_full {
            Box::pin(self.roll(bytes)).await?;
        }
        Ok(())
    }

    /// Encodes a batch of the active segment that follows `end`.
    fn encode(&self, (new, payload): Unwritten, end: End) -> (EncodedBatch, AlignedBuffer) {
        let (segment, receipts) = (self.state().active().number, payload.receipts().into());
        let payload =
            if self.options.receipts.are_stored { payload } else { payload.without_receipts() };
        let (header, buffer) = encode_in_place(&self.header(&new, segment, end), payload);
        (EncodedBatch { header, receipts }, buffer)
    }

    /// Encodes entries of the active segment that follow `end`.
    pub(crate) fn encode_small(&self, batches: &[Unwritten], mut end: End) -> SmallEntries {
        let segment = self.state().active().number;
        let mut bytes = Vec::with_capacity(batches.iter().map(|(_, payload)| payload.length).sum());
        let encode = |(new, payload): &Unwritten| {
            let receipt_bytes =
                if self.options.receipts.are_stored { payload.receipt_bytes } else { 0 };
            let length = payload.length - usize::from(payload.receipt_bytes - receipt_bytes);
            let header = BatchHeader { receipt_bytes, ..self.header(new, segment, end) };
            let header =
                plain_bundle::encode_entry(&header, &payload.batch()[..length], &mut bytes);
            end = End::after(&header);
            EncodedBatch { header, receipts: payload.receipts().into() }
        };
        SmallEntries { entries: batches.iter().map(encode).collect(), bytes: bytes.into() }
    }

    /// Adds a batch that was written to the active segment.
    fn push_single(&mut self, batch: EncodedBatch, buffer: AlignedBuffer) -> BatchHeader {
        let header = self.push(batch);
        self.state().active_mut().extend_file(&header);
        if header.kind.is_entry() {
            self.state().tail.push(Batch::from_encoded(header, &Bytes::from_owner(buffer)));
        }
        self.prepare_next();
        header
    }

    /// Adds entries to the log as buffered ones.
    pub(crate) fn push_small(&mut self, small: SmallEntries) -> Vec<BatchHeader> {
        let SmallEntries { entries, mut bytes } = small;
        let end = self.state().written();
        self.attachment.push(end, bytes.clone(), entries.len());
        self.state().active_mut().buffered_bytes += bytes.len();
        let push = |entry| {
            let header = self.push(entry);
            let entry = Batch::from_encoded(header, &bytes.split_to(header.length as usize));
            self.state().tail.push_buffered(entry);
            header
        };
        entries.into_iter().map(push).collect()
    }

    fn push(&mut self, EncodedBatch { header, receipts }: EncodedBatch) -> BatchHeader {
        if let Some(entry) = TableEntry::of(&header, receipts) {
            self.shared.receipts.push(entry);
        }
        self.marked = false;
        self.state().active_mut().push(&header);
        self.shared.resized.notify_one();
        header
    }

    /// Returns the file and the position for a write of this size, and writes zeros there if necessary. They clear an
    /// incomplete write (`recover.rs` explains why), and turn unwritten extents into written ones if the write is small.
    async fn prepare_end(&mut self, bytes: usize) -> Result<(Rc<S::File>, u64), LogAppendError> {
        let (file, position, free_bytes) = {
            let state = self.state();
            let active = state.active();
            (active_file(active), active.end_position, active.size_bytes - active.end_position)
        };
        // With a journal, few small writes follow.
        let is_slow = self.options.journal.is_none()
            && is_small(bytes as u64)
            && self.written_until < position + bytes as u64;
        let ahead_bytes = if is_slow { ZEROS_AHEAD_BYTES } else { 0 };
        let zero_bytes = ahead_bytes.max(self.unclean_bytes).min(free_bytes);
        if zero_bytes == 0 {
            return Ok((file, position));
        }
        let zeros = AlignedBuffer::zeroed(usize::try_from(zero_bytes).expect("at most one write"));
        self.fenced = Some("write");
        let (written, _) = file.write_durable_at(vec![zeros], position).await;
        self.finish_write(written, 0)?;
        self.unclean_bytes = 0;
        self.written_until = self.written_until.max(position + zero_bytes);
        Ok((file, position))
    }

    /// Removes the fence after a write at the end of the log, also if the disk was full: such a write changes no
    /// earlier batch, so the log can continue at the same position. The last batch of the write begins `last_start`
    /// bytes after the first.
    fn finish_write(
        &mut self,
        written: io::Result<()>,
        last_start: usize,
    ) -> Result<(), LogAppendError> {
        match written {
            Ok(()) => {
                self.fenced = None;
                Ok(())
            }
            Err(error) if is_full(&error) => {
                self.fenced = None;
                self.unclean_bytes = self.unclean_bytes.max((last_start + BLOCK_BYTES) as u64);
                Err(LogAppendError::NoSpace(error))
            }
            Err(error) => Err(fenced("write")(error)),
        }
    }
}
