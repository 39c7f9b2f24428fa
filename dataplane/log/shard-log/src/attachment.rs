//! What a writer keeps for the [journal](crate::journal): its token, and its buffer.

use bytes::Bytes;

use crate::journal::{LogName, Token};
use crate::segment::End;
use crate::tail::ENTRY_OVERHEAD_BYTES;

#[derive(Default)]
pub(crate) struct Attachment {
    pub(crate) name: LogName,
    /// `Some` while the log is attached.
    pub(crate) token: Option<Token>,
    /// Tokens that the journal must keep until the witness is known not to have them.
    pub(crate) former_tokens: Vec<Token>,
    /// The encoded entries that only the journal has made durable.
    buffer: Vec<Bytes>,
    /// The end of the log before them.
    buffer_start: End,
    pub(crate) buffer_memory_bytes: usize,
    pub(crate) next_commit: NextCommit,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum NextCommit {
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
