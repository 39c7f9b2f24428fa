//! The writer's side of the [journal](crate::journal).

use std::mem;

use bytes::Bytes;
use planted::{Bug, is_planted};
use storage::Storage;

use crate::append::Writer;
use crate::format::BatchHeader;
use crate::journal::{FileEnd, LogName, Token};
use crate::plain_bundle;
use crate::prepare::is_small;
use crate::segment::End;
use crate::tail::ENTRY_OVERHEAD_BYTES;
use crate::write::Unwritten;

#[derive(Default)]
pub(crate) struct Attachment {
    name: LogName,
    /// `Some` while the log is attached.
    token: Option<Token>,
    /// Tokens that the journal must keep until the witness is known not to have them.
    former_tokens: Vec<Token>,
    /// The encoded entries that only the journal has made durable.
    buffer: Vec<Bytes>,
    /// The end of the log before them.
    buffer_start: End,
    buffer_memory_bytes: usize,
    next_commit: NextCommit,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum NextCommit {
    /// After a start, a failure or a durable mark. So a log with long pauses never depends on the journal.
    #[default]
    Direct,
    /// The journal has failed.
    DirectAndDetach,
    MayUseJournal,
}

impl Attachment {
    pub(crate) fn new(
        name: LogName,
        token: Option<Token>,
        former_tokens: Vec<Token>,
    ) -> Attachment {
        Attachment { name, token, former_tokens, ..Attachment::default() }
    }

    pub(crate) fn token(&self) -> Option<Token> {
        self.token
    }

    pub(crate) fn has_former_tokens(&self) -> bool {
        !self.former_tokens.is_empty()
    }

    pub(crate) fn buffer(&self) -> &[Bytes] {
        &self.buffer
    }

    pub(crate) fn buffer_start(&self) -> Option<End> {
        (!self.buffer.is_empty()).then_some(self.buffer_start)
    }

    /// Adds `count` entries that follow `end`.
    pub(crate) fn push(&mut self, end: End, entries: Bytes, count: usize) {
        self.buffer_start = self.buffer_start().unwrap_or(end);
        self.buffer_memory_bytes += entries.len() + count * ENTRY_OVERHEAD_BYTES;
        self.buffer.push(entries);
    }

    pub(crate) fn clear_buffer(&mut self) {
        self.buffer.clear();
        self.buffer_memory_bytes = 0;
    }

    /// Takes effect with the next witness. The buffer must be empty.
    pub(crate) fn detach(&mut self) {
        self.former_tokens.extend(self.token.take());
        self.next_commit = NextCommit::Direct;
    }
}

impl<S: Storage> Writer<S> {
    /// Makes a small commit durable in the journal, and buffers it. After `None`, the commit must be written to the segment.
    pub(crate) async fn commit_in_journal(
        &mut self,
        batches: &[Unwritten],
    ) -> Option<Vec<BatchHeader>> {
        let is_allowed = mem::take(&mut self.attachment.next_commit) == NextCommit::MayUseJournal;
        let journal = self.options.journal.as_ref().filter(|_| is_allowed)?;
        let file_end = self.file_end();
        // Logs with the same load must not all write back at the same time.
        let half = journal.buffer_bytes_max() / 2;
        if !self.fits_buffer(batches, half + file_end.checksum as usize % half.max(1)) {
            return None;
        }
        let end = self.state().written();
        let entries = self.encode_small(batches, end);
        let token = self.attachment.token.unwrap_or_else(|| journal.new_token());
        let stored = journal.commit(token, &self.attachment.name, file_end, entries.bytes.clone());
        self.fenced = Some("write to the journal");
        let is_stored = stored.await && self.attach(token).await;
        self.fenced = None;
        if !is_stored {
            self.attachment.next_commit = NextCommit::DirectAndDetach;
            return None;
        }
        let headers = self.push_small(entries);
        self.advance_durable();
        self.prepare_next();
        self.attachment.next_commit = NextCommit::MayUseJournal;
        Some(headers)
    }

    fn fits_buffer(&self, batches: &[Unwritten], memory_bytes_max: usize) -> bool {
        let bytes: usize = batches.iter().map(|(_, payload)| payload.length).sum();
        let memory_bytes = bytes + batches.len() * ENTRY_OVERHEAD_BYTES;
        let state = self.state();
        let active = state.active();
        let bundle_bytes = plain_bundle::padded_bytes(active.buffered_bytes + bytes) as u64;
        is_small(bytes as u64)
            && self.attachment.buffer_memory_bytes + memory_bytes <= memory_bytes_max
            // A write-back then needs no new segment, and so works on a full disk.
            && active.end_position + bundle_bytes <= active.size_bytes
            && batches.iter().all(|(new, _)| new.term == active.end.term)
            && self.durable_position == active.end_position
            // Recovery could take the remains of a failed write for a write-back.
            && self.unclean_bytes == 0
    }

    /// Returns true once the witness tells that the log needs the journal.
    async fn attach(&mut self, token: Token) -> bool {
        self.attachment.token = Some(token);
        let is_witnessed = self.witness.is_some_and(|witness| witness.token == Some(token));
        is_witnessed
            || is_planted(Bug::AttachWithoutWitness)
            || self.write_witness(self.current_witness()).await.is_ok()
    }

    pub(crate) async fn after_direct_commit(&mut self) {
        if self.attachment.next_commit == NextCommit::DirectAndDetach
            && self.attachment.token.is_some()
        {
            self.attachment.detach();
            self.update_witness().await;
        }
        self.attachment.next_commit = NextCommit::MayUseJournal;
    }

    /// Lets the journal drop the entries that the segment has now.
    pub(crate) fn report_write_back(&self) {
        if let (Some(journal), Some(token)) = (&self.options.journal, self.attachment.token) {
            journal.advance(token, &self.attachment.name, self.file_end());
        }
    }

    /// To be called when a witness has become durable.
    pub(crate) fn release_former_tokens(&mut self) {
        if let Some(journal) = &self.options.journal {
            self.attachment.former_tokens.drain(..).for_each(|token| journal.release(token));
        }
    }

    fn file_end(&self) -> FileEnd {
        let state = self.state();
        let active = state.active();
        let checksum = self.attachment.buffer_start().unwrap_or(active.end).checksum;
        FileEnd { segment: active.number, position: active.end_position, checksum }
    }
}
