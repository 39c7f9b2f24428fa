//! The streams in which a stripe stores a column.

use super::blocks::Blocks;
use super::rle::Position;

/// The content of a stream. The values are the numbers of the format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StreamKind {
    Present = 0,
    Data = 1,
    Length = 2,
    DictionaryData = 3,
    Secondary = 5,
    RowIndex = 6,
}

/// The position of a value in a stream that is not compressed yet.
#[derive(Clone, Copy)]
pub(super) enum StreamPosition {
    Bytes(usize),
    Run(Position),
    Bits(Position, usize),
}

/// A stream of a column, in the format of the file.
pub(super) struct Stream {
    pub(super) column: u32,
    pub(super) kind: StreamKind,
    pub(super) blocks: Blocks,
}

impl StreamPosition {
    pub(super) fn push_positions(self, blocks: &Blocks, positions: &mut Vec<u64>) {
        let (position, skipped, bits) = match self {
            StreamPosition::Bytes(position) => (position, None, None),
            StreamPosition::Run((position, values)) => (position, Some(values), None),
            StreamPosition::Bits((position, values), bits) => (position, Some(values), Some(bits)),
        };
        blocks.push_position(position, positions);
        positions.extend([skipped, bits].into_iter().flatten().map(|count| count as u64));
    }
}
