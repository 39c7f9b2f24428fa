//! Reads all files of a log that is not open, changes none, and reports what is damaged and what is left.
//!
//! Recovery stops at the first damage. A survey goes on at the next block, because each batch has its own checksum, and names
//! its log, its segment and its offsets. The segments are read from the newest to the oldest, because each head tells where the
//! previous segment ends. Data after that end, and a torn tail, were never acknowledged: they are neither damage nor records.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::rc::Rc;

use storage::{BLOCK_BYTES, LogFile, Storage};

use crate::batch::Batch;
use crate::cursor::{Cursor, CursorError};
use crate::error::{Corruption, OpenError, ReadError};
use crate::format::{DecodeError, LogId};
use crate::scan::CHUNK_BYTES_MAX;
use crate::segment;
use crate::witness::Witness;
pub use result::{Gap, SegmentSummary, Survey};
use scan::{LaterFormat, Run, TolerantCursor, scan_segment};
use surveyor::Surveyor;

mod journaled;
mod result;
mod scan;
mod surveyor;

/// Surveys the log in `directory`, and calls `progress` with the size of each file that it has read. The result is
/// complete only after [`Survey::with_journal`].
///
/// # Errors
/// `Missing` if no file has a valid batch, and there is no witness. `LaterFormat`. `Io` if a file cannot be opened.
pub async fn survey<S: Storage>(
    storage: &S,
    directory: &Path,
    mut progress: impl FnMut(u64),
) -> Result<Survey, OpenError> {
    let io = |action| move |source| OpenError::Io { action, directory: directory.into(), source };
    let entries = match storage.list(directory).await {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
        listed => listed.map_err(io("listing the directory failed"))?,
    };
    let numbers =
        Vec::from_iter(entries.iter().filter_map(|it| segment::parse_file_name(&it.name)));
    let open = async |number| {
        let opened = storage.open_for_reading(&segment::path(directory, number)).await;
        opened.map(Rc::new).map_err(io("opening a segment failed"))
    };
    // An unreadable witness is no worse than a missing one.
    let witness = Witness::read(storage, directory).await.unwrap_or_default();
    // A file of another log may have been restored by mistake. The witness outweighs one segment, but not two.
    let mut votes = BTreeMap::from_iter(witness.map(|witness| (witness.log_id, 3)));
    for number in &numbers {
        if let Some(log_id) = log_of(open(*number).await?, *number).await {
            *votes.entry(log_id).or_insert(0) += 2;
        }
    }
    let log_id = votes.into_iter().max_by_key(|(_, votes)| *votes).map(|(log_id, _)| log_id);
    let log_id = log_id.ok_or_else(|| OpenError::Missing { directory: directory.into() })?;

    let mut surveyor = Surveyor::new(directory, log_id, witness);
    for number in numbers.into_iter().rev() {
        let file = open(number).await?;
        let file_bytes = file.size_bytes();
        let scanned = scan_segment(file, (log_id, number), surveyor.limits(number)).await;
        let scanned = scanned.map_err(|LaterFormat(position)| OpenError::LaterFormat {
            path: segment::path(directory, number),
            position,
        })?;
        surveyor.add(number, file_bytes, scanned);
        progress(file_bytes);
    }
    Ok(surveyor.finish())
}

impl Survey {
    /// Describes a log of which nothing is left.
    #[must_use]
    pub fn of_missing_log(directory: &Path, new_id: LogId) -> Survey {
        let mut survey = Surveyor::new(directory, new_id, None).finish();
        let what = "no file of the log is left".to_owned();
        survey.damage.push(Corruption { path: directory.to_owned(), position: 0, what });
        survey
    }

    /// True if nothing is damaged, although the oldest segments may be missing.
    pub(crate) fn is_intact_after_start(&self) -> bool {
        let is_before_start = |path| self.segments.first().is_some_and(|first| path < &first.path);
        self.damage.iter().all(|it| it.what == surveyor::MISSING && is_before_start(&it.path))
    }

    /// Calls `visit` with each entry or other batch of a run, and with the bytes that were read for it.
    pub(crate) async fn read_run<E: From<ReadError>>(
        &self,
        storage: &impl Storage,
        run: &Run,
        mut visit: impl AsyncFnMut(&Batch, u64) -> Result<(), E>,
    ) -> Result<(), E> {
        for entry in &run.journaled {
            visit(entry, 0).await?;
        }
        if run.positions.is_empty() {
            return Ok(());
        }
        let path = segment::path(&self.directory, run.segment);
        let file = Rc::new(storage.open_for_reading(&path).await.map_err(ReadError::Io)?);
        let mut cursor = Cursor::new(file, run.positions.start, run.positions.end, CHUNK_BYTES_MAX);
        loop {
            let position = cursor.position();
            let batches = match cursor.next().await {
                Ok(None) => return Ok(()),
                Ok(Some(batch)) => batch.unbundle().ok_or(DecodeError::Bundle),
                Err(CursorError::Bad(error)) => Err(error),
                Err(CursorError::Io(error)) => return Err(ReadError::Io(error).into()),
            };
            let damaged = |error: DecodeError| {
                ReadError::from(Corruption {
                    path: path.clone(),
                    position,
                    what: error.to_string(),
                })
            };
            let (batches, mut read_bytes) =
                (batches.map_err(damaged)?, cursor.position() - position);
            for batch in batches.iter().filter(|it| it.header().index <= run.after.index) {
                visit(batch, std::mem::take(&mut read_bytes)).await?;
            }
        }
    }
}

/// Returns the log of the first valid batch in a file, unless that batch is old content of a recycled file.
async fn log_of<F: LogFile>(file: Rc<F>, number: u64) -> Option<LogId> {
    let mut cursor = TolerantCursor::new(file, 16 * BLOCK_BYTES);
    loop {
        if let (_, Ok(batch)) = cursor.next().await? {
            return (batch.header().segment == number).then(|| batch.header().log_id);
        }
    }
}
