//! The result of recovery, besides the open log.

use bytes::Bytes;

use crate::batch::Batch;
use crate::format::{BatchHeader, BatchKind};
use crate::position::Position;
use crate::witness::LostRecords;

/// The state after recovery. The state machine's state is its image with the commands applied to it.
#[derive(Debug, Default)]
pub struct Recovered {
    /// The latest hard state; empty when there is none.
    pub hard_state: Vec<u8>,
    /// The state machine's image; empty when there is none.
    pub image: Vec<u8>,
    /// The index of the last entry that the image includes. After a reset, the log may not have this entry yet.
    pub image_index: u64,
    /// The position after the last entry of the log that the image includes.
    pub applied: Position,
    /// The entries after the image, the oldest first.
    pub entries: Vec<BatchHeader>,
    /// The commands among these entries.
    pub commands: Vec<Command>,
    pub last_term: u64,
    pub last_index: u64,
    /// The torn tail that was removed, if there was one.
    pub cut: Option<Cut>,
    /// Reported once, because the witness then describes the remaining log.
    pub lost: Option<LostRecords>,
}

/// A command of the state machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Command {
    pub index: u64,
    pub payload: Bytes,
}

/// A torn tail: writes that had begun, but were never acknowledged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cut {
    pub segment: u64,
    pub position: u64,
}

impl Recovered {
    /// Adds the next batch of the log. The first one must not be after the image.
    pub(super) fn replay(&mut self, batch: &Batch) {
        let header = batch.header();
        if header.index <= self.image_index {
            self.applied = Position::after(header);
        } else if header.kind.is_entry() {
            self.entries.push(*header);
            self.commands.extend(Command::of(batch));
        }
    }
}

impl Command {
    pub(crate) fn of(batch: &Batch) -> Option<Command> {
        let BatchHeader { kind, index, .. } = *batch.header();
        // Copy the payload, because a reference would keep the whole chunk in memory.
        let copy = || Command { index, payload: Bytes::copy_from_slice(batch.payload()) };
        (kind == BatchKind::Command).then(copy)
    }
}
