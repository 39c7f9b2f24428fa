//! The state that the writer and the readers of one log share. All of them are on one thread, so a `RefCell`
//! guards it. No borrow is held across an await.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;

use model::{Offset, UnixMillis};
use storage::Storage;
use tokio::sync::{Notify, RwLock};

use crate::format::LogId;
use crate::prepare::UnusedFiles;
use crate::receipts::SharedTable;
use crate::segment::{self, End, Segment};
use crate::tail::Tail;

/// The number of sealed segments whose files stay open for readers.
const SEALED_FILES_OPEN_MAX: usize = 4;

pub(crate) struct Shared<S: Storage> {
    pub(crate) storage: S,
    pub(crate) directory: PathBuf,
    pub(crate) log_id: LogId,
    pub(crate) state: RefCell<State<S::File>>,
    /// Keeps the packer from changing a segment's file while the writer trims or truncates. Only that change needs the
    /// exclusive lock.
    pub(crate) files: RwLock<()>,
    /// The segment over which a pack is being renamed. Its name can refer to either file.
    pub(crate) replacing: Cell<Option<u64>>,
    /// True once the writer is gone. The directory may then belong to the next opening of the log.
    pub(crate) is_closed: Cell<bool>,
    /// Notified when a segment has been sealed or replaced, and when the log has been closed.
    pub(crate) changed: Notify,
    /// Notifies one waiter when the sizes of the log are changing.
    pub(crate) resized: Notify,
    pub(crate) unused: Rc<UnusedFiles>,
    pub(crate) receipts: Arc<SharedTable>,
    /// The segment that was active when the log was opened.
    pub(crate) first_new_segment: u64,
}

/// Invariants: there is at least one segment, and their numbers increase. Each segment starts at the end of the
/// previous one. `durable <= written`, and both are within the log. The tail contains the last written batches.
pub(crate) struct State<F> {
    /// The segments, the oldest first. The last one is active.
    pub(crate) segments: VecDeque<Segment<F>>,
    pub(crate) tail: Tail,
    pub(crate) durable: End,
    /// The number of the last segment that was packed, or that cannot be packed.
    pub(crate) last_pack_attempt: u64,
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
        self.segments.iter().map(Segment::unpacked_bytes).sum()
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
    pub(crate) fn close(&self) {
        self.is_closed.set(true);
        self.changed.notify_waiters();
    }

    pub(crate) async fn closed(&self) {
        while !self.is_closed.get() {
            self.changed.notified().await;
        }
    }

    /// Returns the file of segment `number`, and opens it if necessary. `None` if the segment was trimmed in the
    /// meantime. The file matches the segment's positions until the caller's next await.
    pub(crate) async fn file(&self, number: u64) -> std::io::Result<Option<Rc<S::File>>> {
        // Readers take no lock, because one that its task does not poll would stop the writer.
        loop {
            while self.replacing.get() == Some(number) {
                self.changed.notified().await;
            }
            let was_packed = match self.state.borrow_mut().by_number(number) {
                None => return Ok(None),
                Some(Segment { file: Some(file), .. }) => return Ok(Some(Rc::clone(file))),
                Some(segment) => segment.pack.is_some(),
            };
            let opened = self.storage.open(&segment::path(&self.directory, number)).await;
            let mut state = self.state.borrow_mut();
            let Some(segment) = state.by_number(number) else { return Ok(None) };
            if self.replacing.get() != Some(number) && segment.pack.is_some() == was_packed {
                let file = Rc::clone(segment.file.insert(Rc::new(opened?)));
                state.close_idle_files(number);
                return Ok(Some(file));
            }
        }
    }
}
