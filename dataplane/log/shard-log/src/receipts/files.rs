//! Each recently sealed segment has a file with its receipts, because recovery does not scan sealed segments, and packs have
//! no receipts. If such a file is missing or damaged, its receipts are forgotten. The file of the newest sealed segment stays
//! while the log has high-water marks. All integers are little-endian:
//!
//! ```text
//!  bytes  field
//!  4      magic      "LtR1"
//!  4      checksum   CRC32C of the content
//!  4      length     of the content
//!  48     content:   log id, number of the segment, and the index, term, offset and checksum of its end (8 each)
//!  2                 the number of high-water marks
//!  56 each           a mark of this or an earlier segment (48), and the offset of its entry (8)
//!  rest              for each entry: first offset (8), end offset (8), timestamp (8), length (2), receipts
//! ```

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use bytes::{Buf, BufMut};
use model::{Offset, RecordNumber, UnixMillis};
use planted::{Bug, is_planted};
use storage::{AlignedBuffer, BLOCK_BYTES, Extents, FileEntry, LogFile, Storage};
use tokio::task::JoinHandle;

use super::table::TableEntry;
use crate::error::ReadError;
use crate::format::{LogId, padded};
use crate::scan::{CHUNK_BYTES_MAX, SegmentScan};
use crate::segment::{self, End};
use crate::state::Shared;

const FILE_PREFIX: &str = "receipts-";
const MAGIC: [u8; 4] = *b"LtR1";
/// More than the receipts of the largest segment. A larger file is not read.
const FILE_BYTES_MAX: u64 = 128 << 20;
/// The end of a segment that is scanned instead of its file. It has at least the last round of writes.
const SCANNED_BYTES: u64 = 5 << 20;

/// A high-water mark, and the offset of its entry.
type StoredMark = (RecordNumber, Offset);

#[derive(Debug, Default)]
pub(crate) struct ReceiptFiles {
    /// The files by their segment, each with the end for which it was written. That of an invalid file is the default.
    ends: BTreeMap<u64, End>,
    /// Files are changed in the background, because appends would wait for three more flushes at each new segment.
    task: Option<JoinHandle<()>>,
}

impl ReceiptFiles {
    pub(crate) fn among(files: &[FileEntry]) -> ReceiptFiles {
        let number = |file: &FileEntry| file.name.strip_prefix(FILE_PREFIX)?.parse().ok();
        let ends = files.iter().filter_map(number).map(|it| (it, End::default())).collect();
        ReceiptFiles { ends, task: None }
    }

    /// Adds the receipts of all sealed segments to the empty table. After a crash, the newest file may not be written yet.
    pub(crate) async fn load<S: Storage>(&mut self, log: &Rc<Shared<S>>, may_lack_newest: bool) {
        if is_planted(Bug::ForgetReceipts) {
            return;
        }
        let newest = newest_sealed(log).map(|(number, ..)| number);
        for (number, known_end) in self.ends.iter_mut().filter(|it| Some(*it.0) <= newest) {
            let Some(end) = log.state.borrow_mut().by_number(*number).map(|it| it.end) else {
                continue;
            };
            let may_be_volatile = may_lack_newest && Some(*number) == newest;
            match read(&log.storage, &log.directory, *number, may_be_volatile).await {
                Ok(file) => {
                    let Some((marks, entries)) =
                        decode(&file, &identity(log.log_id, *number, &end))
                    else {
                        continue;
                    };
                    log.receipts.with(|table| {
                        marks.into_iter().for_each(|(mark, at)| table.marks.set(mark, at))
                    });
                    entries.for_each(|entry| log.receipts.push(entry));
                    *known_end = end;
                }
                Err(error) => warn(&log.directory, "reading", &error),
            }
        }
        let lacks_file =
            |number: &u64| self.ends.get(number).is_none_or(|end| *end == End::default());
        if let Some(number) = newest.filter(|number| may_lack_newest && lacks_file(number)) {
            // Readers report damage.
            let _ = scan_end(log, number).await;
        }
    }

    /// Begins to write the file of the newest sealed segment, and to remove the files that are no longer needed. A failure
    /// does not stop the log.
    pub(crate) fn update<S: Storage>(&mut self, log: &Rc<Shared<S>>, may_write: bool) {
        let (start, has_marks) =
            log.receipts.with(|table| (table.start(), 0 < table.marks.bytes()));
        let newest = newest_sealed(log);
        let with_marks = newest.filter(|_| has_marks).map(|(number, _, end)| (number, end));
        let is_old = |number: &u64, end: &mut End| {
            end.offset <= start && with_marks != Some((*number, *end))
                || log.state.borrow_mut().by_number(*number).is_none()
        };
        let old = Vec::from_iter(self.ends.extract_if(.., is_old).map(|(number, _)| number));
        let new = newest.filter(|(number, _, end)| may_write && self.ends.get(number) != Some(end));
        let new = new.and_then(|(number, start, end)| {
            let content = log.receipts.with(|table| {
                let entries =
                    table.starting_at(start).take_while(|it| it.offsets.end <= end.offset);
                let (mut entries, marks) = (entries.peekable(), table.marks.before(end.offset));
                (entries.peek().is_some() || !marks.is_empty())
                    .then(|| encode(&identity(log.log_id, number, &end), &marks, entries))
            })?;
            self.ends.insert(number, end);
            Some((number, content))
        });
        if old.is_empty() && new.is_none() {
            return;
        }
        let (log, previous) = (Rc::clone(log), self.task.take());
        self.task = Some(tokio::task::spawn_local(async move {
            if let Some(previous) = previous {
                let _ = previous.await;
            }
            change_files(&log, old, new).await;
        }));
    }

    /// Waits until the files are up to date.
    ///
    /// # Cancel safety
    /// The work continues.
    pub(crate) async fn wait(&mut self) {
        if let Some(task) = &mut self.task {
            let _ = task.await;
            self.task = None;
        }
    }
}

/// Its number, its first offset, and its end.
fn newest_sealed<S: Storage>(log: &Shared<S>) -> Option<(u64, Offset, End)> {
    let state = log.state.borrow();
    state.segments.iter().nth_back(1).map(|it| (it.number, it.start.offset, it.end))
}

async fn change_files<S: Storage>(
    log: &Shared<S>,
    mut old: Vec<u64>,
    new: Option<(u64, AlignedBuffer)>,
) {
    // The segment keeps its own receipts until this lock allows its pack to replace it.
    let _files = log.files.read().await;
    if log.is_closed.get() {
        return;
    }
    // An old file has the marks until the new one is written.
    if let Some((number, content)) = new {
        old.retain(|old| *old != number);
        if let Err(error) = write(&log.storage, &log.directory, number, content).await {
            warn(&log.directory, "writing", &error);
        }
    }
    for number in old {
        // After a failure, the next opening of the log finds the file.
        let _ = log.storage.remove(&path(&log.directory, number)).await;
    }
}

/// Adds the receipts in the last batches of a segment to the table.
async fn scan_end<S: Storage>(log: &Rc<Shared<S>>, number: u64) -> Result<(), ReadError> {
    let position =
        log.state.borrow_mut().by_number(number).filter(|it| it.pack.is_none()).map(|segment| {
            let mut positions = segment.index.entries().iter().map(|entry| entry.position);
            positions
                .rfind(|position| position + SCANNED_BYTES <= segment.end_position)
                .unwrap_or(0)
        });
    let Some(position) = position else { return Ok(()) };
    let Some(file) = log.file(number).await.map_err(ReadError::Io)? else { return Ok(()) };
    let mut scan = SegmentScan::new(log, number, file, position, CHUNK_BYTES_MAX);
    while let Some((batch, _)) = scan.next().await? {
        if let Some(entry) = TableEntry::of(batch.header(), batch.receipts().into()) {
            log.receipts.push(entry);
        }
    }
    Ok(())
}

fn path(directory: &Path, segment: u64) -> PathBuf {
    directory.join(format!("{FILE_PREFIX}{segment:020}"))
}

/// Tells the file of a segment from one that was written before a truncation, or by an earlier replica of the same log.
fn identity(log_id: LogId, segment: u64, end: &End) -> Vec<u8> {
    let fields = [log_id.0, segment, end.index, end.term, end.offset.0, end.checksum.into()];
    fields.map(u64::to_le_bytes).concat()
}

fn encode<'a>(
    identity: &[u8],
    marks: &[StoredMark],
    entries: impl Iterator<Item = &'a TableEntry>,
) -> AlignedBuffer {
    let mut content = identity.to_vec();
    content.put_u16_le(u16::try_from(marks.len()).expect("a log has few marks"));
    for (mark, offset) in marks {
        mark.encode(&mut content);
        content.put_u64_le(offset.0);
    }
    for TableEntry { offsets, timestamp, receipts } in entries {
        for field in [offsets.start.0, offsets.end.0, timestamp.0] {
            content.put_u64_le(field);
        }
        content.put_u16_le(u16::try_from(receipts.len()).expect("a header has this length too"));
        content.put_slice(receipts);
    }
    let length = u32::try_from(content.len()).expect("the receipts of a segment fit 4 GiB");
    let checksum = crc_fast::crc32_iscsi(&content);
    AlignedBuffer::concat(&[&MAGIC, &checksum.to_le_bytes(), &length.to_le_bytes(), &content])
}

/// `None` if the file is damaged, or has another identity.
fn decode<'a>(
    file: &'a [u8],
    identity: &[u8],
) -> Option<(Vec<StoredMark>, impl Iterator<Item = TableEntry> + use<'a>)> {
    let content = file.strip_prefix(&MAGIC).and_then(|mut rest| {
        let (checksum, length) = (rest.try_get_u32_le().ok()?, rest.try_get_u32_le().ok()?);
        rest.get(..length as usize).filter(|content| crc_fast::crc32_iscsi(content) == checksum)
    });
    let mut rest = content?.strip_prefix(identity)?;
    let count = rest.try_get_u16_le().ok()?;
    let mark = |_| Some((RecordNumber::decode(&mut rest)?, Offset(rest.try_get_u64_le().ok()?)));
    let marks = (0..count).map(mark).collect::<Option<_>>()?;
    let entries = std::iter::from_fn(move || {
        let offsets = Offset(rest.try_get_u64_le().ok()?)..Offset(rest.try_get_u64_le().ok()?);
        let timestamp = UnixMillis(rest.try_get_u64_le().ok()?);
        let length = usize::from(rest.try_get_u16_le().ok()?);
        Some(TableEntry { offsets, timestamp, receipts: rest.split_off(..length)?.into() })
    });
    Some((marks, entries))
}

/// A file of a killed process may be volatile. It has to be durable before a pack replaces its segment.
async fn read(
    storage: &impl Storage,
    directory: &Path,
    segment: u64,
    may_be_volatile: bool,
) -> io::Result<AlignedBuffer> {
    let file = storage.open_for_reading(&path(directory, segment)).await?;
    if may_be_volatile {
        file.sync().await?;
        storage.sync_dir(directory).await?;
    }
    let bytes = padded(file.size_bytes().min(FILE_BYTES_MAX) as usize).max(BLOCK_BYTES);
    let (read, buffer) = file.read_at(AlignedBuffer::zeroed(bytes), 0).await;
    read.map(|_| buffer)
}

async fn write(
    storage: &impl Storage,
    directory: &Path,
    segment: u64,
    content: AlignedBuffer,
) -> io::Result<()> {
    let (path, size_bytes) = (path(directory, segment), content.len() as u64);
    let file = segment::create(storage, &path, size_bytes, Extents::Unwritten).await?;
    file.write_durable_at(vec![content], 0).await.0?;
    storage.sync_dir(directory).await
}

fn warn(directory: &Path, action: &str, error: &io::Error) {
    tracing::warn!(
        directory = %directory.display(),
        %error,
        "{action} the receipts of a segment failed; after a restart, a retry of its records stores them twice"
    );
}
