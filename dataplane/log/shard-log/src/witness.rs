//! The witness: a small file beside the segments that records where the log begins and ends.
//!
//! Each head names its predecessor, so the segments alone reveal a gap. They cannot reveal that the oldest or the
//! newest records are gone. The witness is written after the batches that it describes are durable, and before
//! expired segments are removed. After any crash, the log therefore contains at least what the witness describes.
//!
//! The file has one block. All fields are in its first sector, which a disk writes atomically:
//!
//! ```text
//!  position bytes  field
//!   0       4      magic               "LtW1", or "LtW2" with a token
//!   4       4      checksum            CRC32C of the following fields
//!   8       8      log_id
//!  16       8      first_segment       number of the oldest segment
//!  24       8      first_offset        of its first record
//!  32       8      last_segment        number of the newest segment
//!  40       8      last_segment_bytes  size of its file
//!  48       8      end_index           of the last durable entry in a segment
//!  56       8      end_offset          after its records
//!  64       8      token               while the journal may have later entries
//! ```
//!
//! A log without a valid witness opens unchecked and gets a new one: earlier versions wrote none, and an
//! administrator can delete the file to accept a loss.

use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};

use model::Offset;
use storage::{AlignedBuffer, BLOCK_BYTES, Extents, LogFile, Storage};

use crate::error::OpenError;
use crate::format::LogId;
use crate::journal::Token;
use crate::segment::{self, End, Segment};

const FILE_NAME: &str = "witness";
const MAGIC: [u8; 4] = *b"LtW1";
const MAGIC_WITH_TOKEN: [u8; 4] = *b"LtW2";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Witness {
    pub(crate) log_id: LogId,
    pub(crate) first_segment: u64,
    pub(crate) first_offset: Offset,
    pub(crate) last_segment: u64,
    pub(crate) last_segment_bytes: u64,
    pub(crate) end_index: u64,
    pub(crate) end_offset: Offset,
    pub(crate) token: Option<Token>,
}

/// Records at the start of a log whose segments are gone, although the log did not trim them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LostRecords {
    /// The oldest missing segment.
    pub path: PathBuf,
    pub offsets: Range<Offset>,
}

impl Witness {
    /// Describes the log from segment `first` to `durable`, which is in segment `last`.
    pub(crate) fn new<F>(
        log_id: LogId,
        first: &Segment<F>,
        last: &Segment<F>,
        durable: &End,
    ) -> Witness {
        Witness {
            log_id,
            first_segment: first.number,
            first_offset: first.start.offset,
            last_segment: last.number,
            last_segment_bytes: last.size_bytes,
            end_index: durable.index,
            end_offset: durable.offset,
            token: None,
        }
    }

    pub(crate) fn starting_at(self, first_segment: u64, first_offset: Offset) -> Witness {
        Witness { first_segment, first_offset, ..self }
    }

    /// Reads the witness of a log. Returns `None` if the file is missing or invalid.
    pub(crate) async fn read(
        storage: &impl Storage,
        directory: &Path,
    ) -> io::Result<Option<Witness>> {
        let file = match storage.open_for_reading(&path(directory)).await {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            opened => opened?,
        };
        let (read, block) = file.read_at(AlignedBuffer::zeroed(BLOCK_BYTES), 0).await;
        Ok(Witness::decode(&block[..read?]))
    }

    pub(crate) async fn write(&self, storage: &impl Storage, directory: &Path) -> io::Result<()> {
        let path = path(directory);
        match storage.open(&path).await {
            Ok(file) if file.size_bytes() == BLOCK_BYTES as u64 => {
                return file.write_durable_at(vec![self.encode()], 0).await.0;
            }
            Ok(_) => storage.remove(&path).await?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
        let file = storage.create(&path, BLOCK_BYTES as u64, Extents::Written).await?;
        file.write_durable_at(vec![self.encode()], 0).await.0?;
        storage.sync_dir(directory).await
    }

    pub(crate) async fn remove(storage: &impl Storage, directory: &Path) -> io::Result<()> {
        match storage.remove(&path(directory)).await {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => storage.sync_dir(directory).await,
        }
    }

    /// Returns an error if the log that recovery has `found` ends earlier than this witness allows.
    pub(crate) fn check_end(
        &self,
        found: Option<&Witness>,
        directory: &Path,
    ) -> Result<(), OpenError> {
        let what = match found {
            Some(found) if found.log_id != self.log_id => "belongs to another log".to_owned(),
            Some(found) if self.last_segment < found.last_segment => return Ok(()),
            Some(found) if self.last_segment == found.last_segment => {
                if found.last_segment_bytes < self.last_segment_bytes {
                    let (now, before) = (found.last_segment_bytes, self.last_segment_bytes);
                    format!("was shortened from {before} to {now} bytes")
                } else if found.end_index < self.end_index {
                    "lacks its last batches".to_owned()
                } else {
                    return Ok(());
                }
            }
            _ => "is missing or empty".to_owned(),
        };
        Err(OpenError::EndLost {
            path: segment::path(directory, self.last_segment),
            what,
            found_end: found.map_or(self.first_offset, |found| found.end_offset),
            witnessed_end: self.end_offset,
        })
    }

    /// Returns the records that are missing before the log that recovery has `found`.
    pub(crate) fn lost_before(&self, found: &Witness, directory: &Path) -> Option<LostRecords> {
        (self.first_offset < found.first_offset).then(|| LostRecords {
            path: segment::path(directory, self.first_segment),
            offsets: self.first_offset..found.first_offset,
        })
    }

    pub(crate) fn has_same_segments(&self, other: &Witness) -> bool {
        (self.first_segment, self.last_segment) == (other.first_segment, other.last_segment)
    }

    pub(crate) fn encode(&self) -> AlignedBuffer {
        let fields = [
            self.log_id.0,
            self.first_segment,
            self.first_offset.0,
            self.last_segment,
            self.last_segment_bytes,
            self.end_index,
            self.end_offset.0,
        ];
        let fields = fields.into_iter().chain(self.token.map(|token| token.0));
        let fields = Vec::from_iter(fields.flat_map(u64::to_le_bytes));
        let magic = if self.token.is_some() { MAGIC_WITH_TOKEN } else { MAGIC };
        AlignedBuffer::concat(&[&magic, &crc_fast::crc32_iscsi(&fields).to_le_bytes(), &fields])
    }

    fn decode(bytes: &[u8]) -> Option<Witness> {
        let has_token = match *bytes.first_chunk()? {
            MAGIC => false,
            MAGIC_WITH_TOKEN => true,
            _ => return None,
        };
        let fields = bytes.get(8..if has_token { 72 } else { 64 })?;
        if bytes[4..8] != crc_fast::crc32_iscsi(fields).to_le_bytes() {
            return None;
        }
        let field = |at: usize| u64::from_le_bytes(fields.as_chunks().0[at]);
        Some(Witness {
            log_id: LogId(field(0)),
            first_segment: field(1),
            first_offset: Offset(field(2)),
            last_segment: field(3),
            last_segment_bytes: field(4),
            end_index: field(5),
            end_offset: Offset(field(6)),
            token: has_token.then(|| Token(field(7))),
        })
    }
}

pub(crate) fn path(directory: &Path) -> PathBuf {
    directory.join(FILE_NAME)
}
