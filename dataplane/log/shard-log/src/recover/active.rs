//! Finds the end of a log: scans its active segment, and adds the entries that only the journal has.

use std::rc::Rc;

use bytes::Bytes;
use planted::{Bug, is_planted};
use storage::{BLOCK_BYTES, Storage};

use super::{Cut, Recovered, Recovery, SCAN_CHUNK_BYTES, UNKNOWN_FORMAT, continues};
use crate::attachment::Attachment;
use crate::batch::Batch;
use crate::cursor::{Cursor, CursorError};
use crate::error::OpenError;
use crate::format::{BatchKind, DecodeError, LogId, is_unknown_batch};
use crate::journal::{FileEnd, JOURNAL_DIRECTORY, Slot, Token};
use crate::receipts::TableEntry;
use crate::segment::{End, Segment};
use crate::witness::Witness;

/// What the writer needs to know about the active segment.
#[derive(Default)]
pub(super) struct ScanResult {
    /// True if the last batch is a durable mark.
    pub(super) is_marked: bool,
    /// The bytes after the last batch in which batches of an incomplete write begin.
    pub(super) unclean_bytes: u64,
    pub(super) receipts: Vec<TableEntry>,
}

/// The encoded entries of each commit in the journal, with the decoded ones.
pub(super) type Commits = Vec<(Bytes, Vec<Batch>)>;

impl<S: Storage> Recovery<S> {
    /// Reads the active segment to its end. Returns an error if acknowledged data follows.
    pub(super) async fn scan(
        &self,
        log_id: LogId,
        active: &mut Segment<S::File>,
        recovered: &mut Recovered,
    ) -> Result<ScanResult, OpenError> {
        let file = Rc::clone(active.file.as_ref().expect("just opened"));
        let mut cursor =
            Cursor::new(file, active.end_position, active.size_bytes, SCAN_CHUNK_BYTES);
        let mut result = ScanResult::default();
        let stop = loop {
            match cursor.peek().await {
                Ok(batch) if continues(batch.header(), log_id, active.number, &active.end) => {
                    let parts = batch.unbundle().filter(|parts| is_chain(parts, log_id, active));
                    let parts =
                        parts.ok_or_else(|| self.later_format(active.number, cursor.position()))?;
                    cursor.skip(batch.header().padded_bytes());
                    active.extend_file(batch.header());
                    for part in parts {
                        active.push(part.header());
                        recovered.replay(&part);
                        result
                            .receipts
                            .extend(TableEntry::of(part.header(), part.receipts().into()));
                    }
                    result.is_marked = batch.header().kind == BatchKind::DurableMark;
                    if batch.header().kind == BatchKind::HardState {
                        recovered.hard_state = batch.payload().to_vec();
                    }
                }
                Ok(_) => break DecodeError::NotABatch,
                Err(CursorError::Bad(error)) => break error,
                Err(CursorError::Io(error)) => {
                    return Err(self.io("scanning a segment failed")(error));
                }
            }
            if active.size_bytes <= cursor.position() {
                return Ok(result);
            }
        };
        let position = cursor.position();
        let bytes = cursor.peek_bytes().await.map_err(self.io("scanning a segment failed"))?;
        if is_unknown_batch(bytes, log_id, active.number) {
            return Err(match stop {
                DecodeError::LaterFormat => self.later_format(active.number, position),
                _ => self.corrupt(active.number, position, UNKNOWN_FORMAT),
            });
        }
        if stop != DecodeError::NotABatch {
            recovered.cut = Some(Cut { segment: active.number, position });
            result.unclean_bytes = BLOCK_BYTES as u64;
        }
        while cursor.position() < active.size_bytes {
            let at = cursor.position();
            let header = match cursor.peek().await {
                Ok(batch) => Some(*batch.header()),
                Err(CursorError::Bad(_)) => None,
                Err(CursorError::Io(error)) => {
                    return Err(self.io("scanning a segment failed")(error));
                }
            };
            if let Some(own) =
                header.filter(|it| (it.log_id, it.segment) == (log_id, active.number))
            {
                if position < own.durable_end {
                    let what = format!(
                        "{stop}; the batch at byte {at} proves that the data here was durable"
                    );
                    return Err(self.corrupt(active.number, position, &what));
                }
                result.unclean_bytes = at - position + BLOCK_BYTES as u64;
            }
            cursor.skip(header.map_or(BLOCK_BYTES, |header| header.padded_bytes()));
        }
        Ok(result)
    }

    /// Returns the commits that follow the active segment, as the table in `journal.rs` defines.
    pub(super) async fn find_journaled(
        &self,
        log_id: LogId,
        active: &Segment<S::File>,
        witness: Option<&Witness>,
    ) -> Result<(Attachment, Commits), OpenError> {
        let needed = witness.and_then(|witness| witness.token);
        let slots = self.find_slots(needed, witness.is_some()).await?;
        let end = FileEnd {
            segment: active.number,
            position: active.end_position,
            checksum: active.end.checksum,
        };
        // Without a token in the witness, the entries were not acknowledged, or the witness has been lost.
        let own = slots
            .iter()
            .find(|(token, slot)| needed.map_or(slot.file_end == end, |it| it == *token));
        let commits = match own {
            Some((_, slot)) if slot.file_end == end => {
                let is_valid = |commits: &Commits| {
                    is_chain(commits.iter().flat_map(|it| &it.1), log_id, active)
                };
                slot.commits()
                    .filter(is_valid)
                    .ok_or_else(|| self.later_format(end.segment, end.position))?
            }
            Some((_, slot)) if !slot.file_end.is_before(&end) => {
                let what = "the last batches are damaged or missing; the journal proves that they were durable";
                return Err(self.corrupt(end.segment, end.position, what));
            }
            None if needed.is_some() && !is_planted(Bug::OpenWithoutJournal) => {
                let journal = self.options.journal.as_ref();
                let journal = journal.map_or_else(|| JOURNAL_DIRECTORY.into(), |it| it.directory());
                return Err(OpenError::JournalLost { directory: self.directory.clone(), journal });
            }
            _ => Vec::new(),
        };
        let token = own.map(|(token, _)| *token).filter(|_| !commits.is_empty());
        Ok((self.attachment(token, &slots), commits))
    }

    /// Returns the slots with this token, and those of earlier logs in the directory.
    pub(super) async fn find_slots(
        &self,
        token: Option<Token>,
        has_witness: bool,
    ) -> Result<Vec<(Token, Slot)>, OpenError> {
        let Some(journal) = &self.options.journal else { return Ok(Vec::new()) };
        match journal.find(token, &journal.name_of(&self.directory)).await {
            Err(_) if has_witness && token.is_none() => Ok(Vec::new()),
            found => found.map_err(self.io("reading the journal failed for the log")),
        }
    }

    /// The log keeps the slot with `token`, and releases the others.
    pub(super) fn attachment(&self, token: Option<Token>, slots: &[(Token, Slot)]) -> Attachment {
        let name = self.options.journal.as_ref().map(|journal| journal.name_of(&self.directory));
        let former = slots.iter().map(|(token, _)| *token).filter(|other| Some(*other) != token);
        Attachment::new(name.unwrap_or_default(), token, former.collect())
    }
}

/// True when the batches follow the end of the segment, and each other.
fn is_chain<'a, F>(
    batches: impl IntoIterator<Item = &'a Batch>,
    log_id: LogId,
    active: &Segment<F>,
) -> bool {
    let follow = |end: End, batch: &Batch| {
        continues(batch.header(), log_id, active.number, &end).then(|| End::after(batch.header()))
    };
    batches.into_iter().try_fold(active.end, follow).is_some()
}
