//! Commits through the [journal](crate::journal), and attaches the log to it.

use std::mem;

use planted::{Bug, is_planted};
use storage::Storage;

use crate::append::{Unwritten, Writer};
use crate::attachment::NextCommit;
use crate::format::BatchHeader;
use crate::journal::{FileEnd, Token};
use crate::plain_bundle;
use crate::prepare::is_small;
use crate::tail::ENTRY_OVERHEAD_BYTES;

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
