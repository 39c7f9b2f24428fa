//! Builds the segments of a log from their heads.

use std::collections::VecDeque;

use storage::LogFile;

use super::Recovered;
use super::classify::{FoundSegment, Head};
use crate::format::{BatchHeader, LogId, PreviousSegment};
use crate::index::SparseIndex;
use crate::position::Position;
use crate::segment::{End, Segment};
use crate::terms::Terms;

/// The end of each sealed segment comes from the next head. Also returns the log's id, and the state in the head of the
/// active segment.
pub(super) fn link<F: LogFile>(
    members: impl Iterator<Item = FoundSegment<F>>,
) -> (VecDeque<Segment<F>>, LogId, Recovered) {
    let mut segments: VecDeque<Segment<F>> = VecDeque::new();
    let (mut log_id, mut recovered) = (LogId(0), Recovered::default());
    for member in members {
        let Head { header, payload, pack } =
            member.head.expect("every member of the chain has a head");
        let (terms, hard_state) = Terms::decode(&payload.hard_state).expect("the head is valid");
        let size_bytes = member.file.size_bytes();
        if let (Some(sealed), Some(previous)) = (segments.back_mut(), &payload.previous) {
            seal(sealed, previous, &header);
            sealed.terms = terms;
        }
        let mut segment = Segment::new(member.file, size_bytes, &header);
        if let Some(layout) = pack {
            segment.set_layout(layout);
        }
        segments.push_back(segment);
        log_id = header.log_id;
        recovered = Recovered {
            hard_state: hard_state.to_vec(),
            image: payload.image,
            image_index: payload.image_index,
            applied: Position::after(&header),
            ..Recovered::default()
        };
    }
    (segments, log_id, recovered)
}

fn seal<F>(sealed: &mut Segment<F>, previous: &PreviousSegment, next: &BatchHeader) {
    sealed.file = None;
    if sealed.pack.is_some() {
        sealed.index.truncate(next.index);
    } else {
        sealed.end_position = previous.end_position;
        sealed.payload_bytes = None;
        sealed.index = SparseIndex::from_entries(previous.index.clone());
    }
    sealed.end = End {
        offset: next.base_offset,
        index: next.index,
        term: next.term,
        timestamp: next.timestamp,
        checksum: next.previous_checksum,
    };
}
