//! Makes the log shorter. Retention trims its start, and replication truncates its end or resets it.
//!
//! Trimming removes whole segments, the oldest first. Each removal is durable before the next one begins, so
//! that the log has no gap after any crash. Truncating does not overwrite data: the head of a new segment refers
//! to an earlier end of the log, and takes effect when it is durable. The truncated segments are removed
//! afterwards, or by recovery. A reset is the same with a head that refers to no segment.

use std::rc::Rc;
use std::time::Duration;
use std::{io, mem};

use model::{Offset, UnixMillis};
use storage::Storage;

use crate::append::{Writer, fenced};
use crate::cursor::CursorError;
use crate::error::{Corruption, LogAppendError, ReadError, TrimError};
use crate::position::Position;
use crate::read::Reader;
use crate::scan::CHUNK_BYTES_MAX;
use crate::segment::{self, End, Segment};
use crate::segment_cursor::SegmentCursor;
use crate::state::{Shared, State};

/// The limits of retention, as for [`Writer::trim_before`] and [`Writer::trim_to_size`].
#[derive(Clone, Copy, Debug)]
pub struct Trim {
    pub horizon: UnixMillis,
    pub bytes_max: Option<u64>,
    pub hold: Option<Offset>,
    pub local: Option<LocalLimits>,
}

/// The limits beyond which records leave the disk if a bucket has them.
#[derive(Clone, Copy, Debug)]
pub struct LocalLimits {
    pub horizon: UnixMillis,
    pub bytes_max: u64,
    pub uploaded_end: Offset,
}

impl LocalLimits {
    /// True if the oldest segment may go now.
    fn release_oldest<F>(&self, state: &State<F>) -> bool {
        let end = state.oldest().end;
        end.offset <= self.uploaded_end
            && (end.timestamp < self.horizon || self.bytes_max < state.size_bytes())
    }
}

impl<S: Storage> Reader<S> {
    /// Returns the time until [`Writer::trim`] removes the oldest segment, if only time passes.
    #[must_use]
    pub fn time_until_trim(&self, limits: &Trim) -> Option<Duration> {
        let oldest = self.oldest_sealed_timestamp()?;
        let state = self.shared.state.borrow();
        let local = limits.local.filter(|it| state.oldest().end.offset <= it.uploaded_end);
        let horizon = local.map_or(limits.horizon, |it| it.horizon.max(limits.horizon));
        let mut sizes = limits.bytes_max.into_iter().chain(local.map(|it| it.bytes_max));
        Some(match sizes.any(|bytes_max| bytes_max < state.size_bytes()) {
            true => Duration::ZERO,
            false => oldest.saturating_add(Duration::from_millis(1)).since(horizon),
        })
    }
}

impl<S: Storage> Writer<S> {
    /// Removes the segments that are beyond any of the limits.
    ///
    /// # Errors
    /// As [`trim_before`](Self::trim_before).
    ///
    /// # Cancel safety
    /// As [`trim_before`](Self::trim_before).
    pub async fn trim(&mut self, limits: Trim) -> Result<(), TrimError> {
        self.trim_before(limits.horizon).await?;
        if let Some(bytes_max) = limits.bytes_max {
            self.trim_to_size(bytes_max, limits.hold).await?;
        }
        let is_released =
            |it: &Self| limits.local.is_some_and(|local| local.release_oldest(&it.state()));
        while is_released(self) && self.remove_oldest().await? {}
        self.update_receipt_files();
        Ok(())
    }

    /// Removes the segments in which all records are older than `horizon`, except the active segment. Returns
    /// the offset of the oldest remaining record.
    ///
    /// # Errors
    /// See [`TrimError`]. The log remains usable.
    ///
    /// # Cancel safety
    /// After the future is dropped, the log may be shorter, as after a crash. It remains valid.
    pub async fn trim_before(&mut self, horizon: UnixMillis) -> Result<Offset, TrimError> {
        let expired = |writer: &Self| writer.state().oldest().end.timestamp < horizon;
        while expired(self) && self.remove_oldest().await? {}
        Ok(self.state().start_offset())
    }

    /// Removes the oldest segments until the log has at most `bytes_max`, or only the active segment is left.
    /// Records from `hold` on are not removed. Returns the offset of the oldest remaining record.
    ///
    /// # Errors
    /// As [`trim_before`](Self::trim_before).
    ///
    /// # Cancel safety
    /// As [`trim_before`](Self::trim_before).
    pub async fn trim_to_size(
        &mut self,
        bytes_max: u64,
        hold: Option<Offset>,
    ) -> Result<Offset, TrimError> {
        let is_surplus = |writer: &Self| {
            let state = writer.state();
            bytes_max < state.size_bytes()
                && hold.is_none_or(|hold| state.oldest().end.offset <= hold)
        };
        while is_surplus(self) && self.remove_oldest().await? {}
        Ok(self.state().start_offset())
    }

    /// Removes the segments before segment `number`, as far as the trim limit allows. Their files are not recycled, because
    /// those would keep their content.
    pub(crate) async fn erase_before(&mut self, number: u64) -> Result<(), TrimError> {
        let is_earlier = |writer: &Self| writer.state().oldest().number < number;
        while is_earlier(self) && self.remove_oldest().await? {
            self.preparer.discard().await.map_err(failed("removing a segment failed"))?;
        }
        self.finish_removal().await
    }

    /// Removes all entries after `index`, durably. No reader may have received any of them.
    ///
    /// # Errors
    /// As [`append`](Self::append). Reading the remaining entries may fail too.
    ///
    /// # Panics
    /// `index` is before the start of the log. Or it is before the index of the image, which contains committed entries,
    /// and the log is not a replica: a replica can have an image before it has durably stored these entries.
    ///
    /// # Cancel safety
    /// Dropping the future fences the log.
    pub async fn truncate_suffix(&mut self, index: u64) -> Result<(), TruncateError> {
        self.check_fence()?;
        assert!(
            self.image_index <= index || self.is_replica(),
            "what is in the image was committed"
        );
        if self.state().written().index <= index {
            return Ok(());
        }
        // The next head refers to the new end of the log, which must be correct after any crash.
        self.write_back().await?;
        let shared = Rc::clone(&self.shared);
        let _files = shared.files.read().await;
        let kept = self.segment_up_to(index).await?;
        let (number, end) = (kept.number, kept.end);
        self.continue_at(Some(kept.as_previous()), end).await?;
        {
            let mut state = self.state();
            *state.by_number(number).expect("only the writer removes segments") = kept;
            state.tail.truncate(index);
        }
        self.shared.receipts.with(|table| table.truncate(end.offset));
        self.remove_after(number, end).await
    }

    /// Removes all entries, durably, and continues after `base`. The image is as of `image_index`, which is not before
    /// the base. Opening the log ignores the commands up to this index.
    ///
    /// # Errors
    /// As [`truncate_suffix`](Self::truncate_suffix).
    ///
    /// # Cancel safety
    /// Dropping the future fences the log.
    pub async fn reset(
        &mut self,
        base: Position,
        image_index: u64,
        image: Vec<u8>,
    ) -> Result<(), TruncateError> {
        self.write_back().await?;
        let shared = Rc::clone(&self.shared);
        let _files = shared.files.read().await;
        let next = self.state().active().number + 1;
        self.announce_start(next, base.offset).await.map_err(fenced("write the witness"))?;
        let before = (self.image_index, mem::take(&mut self.image));
        self.set_image(image_index, image);
        if let Err(error) = self.continue_at(None, End::at(base)).await {
            (self.image_index, self.image) = before;
            return Err(error.into());
        }
        self.state().tail.truncate(0);
        self.shared.receipts.with(|table| {
            table.truncate(Offset::FIRST);
            table.skip_to(base.offset);
        });
        self.remove_after(0, End::at(base)).await
    }

    /// Removes the oldest segment, unless it is the only one or has commands that are not in the active head's
    /// image. If the next segment needs a file and no reader uses this one, the file is recycled.
    async fn remove_oldest(&mut self) -> Result<bool, TrimError> {
        self.finish_removal().await?;
        let (next, start) = {
            let state = self.state();
            let limit = self.head_image_index.min(self.trim_limit);
            match state.segments.get(1) {
                Some(next) if next.start.index <= limit => (next.number, next.start.offset),
                _ => return Ok(false),
            }
        };
        if self.is_replica() {
            self.announce_start(next, start).await.map_err(failed("writing the witness failed"))?;
        }
        let removed = {
            let _files = self.shared.files.read().await;
            self.state().segments.pop_front().expect("just seen")
        };
        self.pending_removal.set(Some(removed.number));
        self.shared.resized.notify_one();
        // Recovery reports segments that disappear while the witness still names them.
        self.update_witness().await;
        let is_read = removed.file.is_some_and(|file| 1 < Rc::strong_count(&file));
        let is_large_enough = self.next_size_bytes() <= removed.size_bytes;
        if is_large_enough && removed.pack.is_none() && !is_read && self.preparer.is_idle() {
            let next = self.state().active().number + 1;
            self.preparer.recycle(removed.number, next, &self.pending_removal);
        } else {
            self.finish_removal().await?;
            // On a full disk, the first attempt may have lacked the space that is free now.
            self.update_witness().await;
        }
        Ok(true)
    }

    /// Waits until the last removal is durable. Otherwise a crash during the next removal could leave a gap.
    async fn finish_removal(&mut self) -> Result<(), TrimError> {
        if self.pending_removal.get().is_some() {
            self.preparer.wait_until_idle().await;
        }
        if let Some(number) = self.pending_removal.get() {
            self.remove_file(number).await?;
            self.pending_removal.set(None);
        }
        Ok(())
    }

    /// Removes the file of a segment, durably.
    pub(crate) async fn remove_file(&self, number: u64) -> Result<(), TrimError> {
        let Shared { storage, directory, .. } = &*self.shared;
        match storage.remove(&segment::path(directory, number)).await {
            // The file was already renamed, or the last sync failed.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            removed => removed.map_err(failed("removing an expired segment failed"))?,
        }
        storage.sync_dir(directory).await.map_err(failed("syncing the log's directory failed"))
    }

    /// Returns the segment with the entry `index` as it will be without later entries.
    async fn segment_up_to(&self, index: u64) -> Result<Segment<S::File>, ReadError> {
        let segment = {
            let state = self.state();
            let holding = state.segments.iter().rfind(|segment| segment.start.index <= index);
            let segment = holding.expect("an entry before the log's start is never dropped");
            segment.truncated(segment.end, segment.end_position)
        };
        if segment.end.index <= index {
            return Ok(segment);
        }
        let path = segment::path(&self.shared.directory, segment.number);
        let file = Rc::new(self.shared.storage.open(&path).await.map_err(ReadError::Io)?);
        let mut batches = SegmentCursor::new(file, &segment, 0, CHUNK_BYTES_MAX);
        let (mut end, mut end_position) = (segment.start, 0);
        loop {
            match batches.next().await {
                Ok(Some(batch)) if batch.header().index <= index => {
                    (end, end_position) = (End::after(batch.header()), batches.next_position());
                }
                // A pack keeps its bundles, because the end can be within one.
                Ok(_) if segment.pack.is_some() => {
                    return Ok(segment.truncated(end, segment.end_position));
                }
                Ok(_) => return Ok(segment.truncated(end, end_position)),
                Err(CursorError::Io(error)) => return Err(ReadError::Io(error)),
                Err(CursorError::Bad(error)) => {
                    let position = batches.position();
                    return Err(Corruption { path, position, what: error.to_string() }.into());
                }
            }
        }
    }

    /// Removes the segments between segment `number` and the active one, whose head has just been written with `end`.
    async fn remove_after(&mut self, number: u64, end: End) -> Result<(), TruncateError> {
        let cut_off: Vec<u64> = {
            let mut state = self.state();
            state.durable = end;
            let first = state.segments.partition_point(|segment| segment.number <= number);
            let active = state.segments.len() - 1;
            state.segments.drain(first..active).map(|segment| segment.number).collect()
        };
        self.update_receipt_files();
        self.update_witness().await;
        for number in cut_off {
            self.remove_file(number).await.map_err(TruncateError::Remove)?;
        }
        Ok(())
    }
}

fn failed(action: &'static str) -> impl FnOnce(io::Error) -> TrimError {
    move |source| TrimError { action, source }
}

#[derive(Debug, thiserror::Error)]
pub enum TruncateError {
    #[error(transparent)]
    Append(#[from] LogAppendError),
    /// No entry was removed, because the remaining ones could not be read.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// The entries are removed. Some of their files are left, and the next opening of the log removes them.
    #[error(transparent)]
    Remove(TrimError),
}
