//! The state that the writer and the readers of one log share. All of them are on one thread, so a `RefCell`
//! guards it. No borrow is held across an await.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::path::PathBuf;
use std::rc::Rc;

use model::{Offset, UnixMillis};
use storage::Storage;

use crate::format::LogId;
use crate::segment::{self, End, Segment};
use crate::tail::Tail;

/// The number of sealed segments whose files stay open for readers.
const SEALED_FILES_OPEN_MAX: usize = 4;

pub(crate) struct Shared<S: Storage> {
    pub(crate) storage: S,
    pub(crate) directory: PathBuf,
    pub(crate) log_id: LogId,
    pub(crate) state: RefCell<State<S::File>>,
}

/// Invariants: there is at least one segment, and their numbers increase. Each segment starts at the end of the
/// previous one. `durable <= written`, and both are within the log. The tail contains the last written batches.
pub(crate) struct State<F> {
    /// The segments, the oldest first. The last one is active.
    pub(crate) segments: VecDeque<Segment<F>>,
    pub(crate) tail: Tail,
    pub(crate) durable: End,
}

impl<F> State<F> {
    pub(crate) fn active(&self) -> &Segment<F> {
        self.segments.back().expect("a log has at least one segment")
    }

    pub(crate) fn active_mut(&mut self) -> &mut Segment<F> {
        self.segments.back_mut().expect("a log has at least one segment")
    }

    pub(crate) fn oldest(&self) -> &Segment<F> {
        self.segments.front().expect("a log has at least one segment")
    }

    pub(crate) fn start_offset(&self) -> Offset {
        self.oldest().start.offset
    }

    pub(crate) fn written(&self) -> End {
        self.active().end
    }

    pub(crate) fn size_bytes(&self) -> u64 {
        self.segments.iter().map(|segment| segment.end_position).sum()
    }

    pub(crate) fn by_number(&mut self, number: u64) -> Option<&mut Segment<F>> {
        let at = self.segments.binary_search_by_key(&number, |segment| segment.number).ok()?;
        self.segments.get_mut(at)
    }

    /// Returns the segment that contains `offset`. For an offset after the end, returns the active segment.
    pub(crate) fn segment_of(&self, offset: Offset) -> &Segment<F> {
        let before_end = self.segments.partition_point(|segment| segment.end.offset <= offset);
        self.segments.get(before_end).unwrap_or_else(|| self.active())
    }

    /// Returns the segment that contains the entry `index`.
    pub(crate) fn segment_of_entry(&self, index: u64) -> Option<&Segment<F>> {
        let at = self.segments.partition_point(|segment| segment.end.index < index);
        self.segments.get(at).filter(|segment| segment.start.index < index)
    }

    /// Returns the first segment with a batch of `timestamp` or later, if there is one.
    pub(crate) fn reaching(&self, timestamp: UnixMillis) -> Option<&Segment<F>> {
        let at = self.segments.partition_point(|segment| segment.end.timestamp < timestamp);
        self.segments.get(at)
    }

    /// Closes the files of sealed segments except the newest few and segment `number`.
    fn close_idle_files(&mut self, number: u64) {
        let sealed = self.segments.len() - 1;
        let open = self.segments.iter_mut().take(sealed).filter(|s| s.file.is_some());
        let mut others: Vec<_> = open.filter(|segment| segment.number != number).collect();
        let excess = others.len().saturating_sub(SEALED_FILES_OPEN_MAX - 1);
        for segment in &mut others[..excess] {
            segment.file = None;
        }
    }
}

impl<S: Storage> Shared<S> {
    /// Returns the file of segment `number`, and opens it if necessary. `None` if the segment was trimmed in the
    /// meantime.
    pub(crate) async fn file(&self, number: u64) -> std::io::Result<Option<Rc<S::File>>> {
        match self.state.borrow_mut().by_number(number) {
            None => return Ok(None),
            Some(Segment { file: Some(file), .. }) => return Ok(Some(Rc::clone(file))),
            Some(Segment { file: None, .. }) => {}
        }
        let opened = self.storage.open(&segment::path(&self.directory, number)).await;
        let mut state = self.state.borrow_mut();
        if state.by_number(number).is_none() {
            return Ok(None);
        }
        let file = Rc::new(opened?);
        state.close_idle_files(number);
        if let Some(segment) = state.by_number(number) {
            segment.file = Some(Rc::clone(&file));
        }
        Ok(Some(file))
    }
}
