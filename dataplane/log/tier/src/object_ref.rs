//! The description of an object or a page, from which its key follows.

use bytes::{Buf, BufMut};
use model::{Offset, UnixMillis};
use serde::{Deserialize, Serialize};

use crate::table::Row;

const OBJECT_EXTENSION: &str = "pack";
const PAGE_EXTENSION: &str = "page";

/// Describes an object, or a page with all its objects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Numbers", into = "Numbers")]
pub struct ObjectRef {
    pub(crate) first: Offset,
    /// The offset after the last record.
    pub(crate) end: Offset,
    pub(crate) first_timestamp: UnixMillis,
    pub(crate) last_timestamp: UnixMillis,
    /// The size of the object. For a page, the size of its objects.
    pub(crate) bytes: u64,
    /// The rows of the index, or of the page.
    pub(crate) rows: u32,
    /// The CRC32C of these rows.
    pub(crate) checksum: u32,
}

/// The form in the state machine, whose image has little room.
type Numbers = (u64, u64, u64, u64, u64, u32, u32);

impl ObjectRef {
    pub(crate) fn object_name(&self) -> String {
        self.name(OBJECT_EXTENSION)
    }

    pub(crate) fn page_name(&self) -> String {
        self.name(PAGE_EXTENSION)
    }

    /// Names begin with the end, so that a bucket lists the expired ones first.
    fn name(&self, extension: &str) -> String {
        format!("{:020}-{}-{:08x}.{extension}", self.end.0, self.first.0, self.checksum)
    }
}

/// What the name of an object or a page tells about it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ObjectName {
    pub(crate) first: Offset,
    pub(crate) end: Offset,
    pub(crate) checksum: u32,
    pub(crate) is_page: bool,
}

impl ObjectName {
    /// Returns `None` for a name that Leat has not written.
    pub(crate) fn parse(name: &str) -> Option<ObjectName> {
        let (stem, extension) = name.rsplit_once('.')?;
        let (end, rest) = stem.split_once('-').filter(|(end, _)| end.len() == 20)?;
        let (first, checksum) = rest.split_once('-')?;
        [OBJECT_EXTENSION, PAGE_EXTENSION].contains(&extension).then_some(ObjectName {
            first: Offset(first.parse().ok()?),
            end: Offset(end.parse().ok()?),
            checksum: u32::from_str_radix(checksum, 16).ok()?,
            is_page: extension == PAGE_EXTENSION,
        })
    }

    /// A text that comes after the names that end at `end` or before, and before all others.
    pub(crate) fn after(end: Offset) -> String {
        format!("{:020}.", end.0)
    }
}

impl From<Numbers> for ObjectRef {
    fn from((first, end, first_ms, last_ms, bytes, rows, checksum): Numbers) -> ObjectRef {
        let (first_timestamp, last_timestamp) = (UnixMillis(first_ms), UnixMillis(last_ms));
        let (first, end) = (Offset(first), Offset(end));
        ObjectRef { first, end, first_timestamp, last_timestamp, bytes, rows, checksum }
    }
}

impl From<ObjectRef> for Numbers {
    fn from(it: ObjectRef) -> Numbers {
        let (first_ms, last_ms) = (it.first_timestamp.0, it.last_timestamp.0);
        (it.first.0, it.end.0, first_ms, last_ms, it.bytes, it.rows, it.checksum)
    }
}

impl Row for ObjectRef {
    const BYTES: usize = 48;
    const MAGIC: [u8; 4] = *b"LtP1";

    fn encode(&self, row: &mut Vec<u8>) {
        let (first, end, first_ms, last_ms, bytes, rows, checksum) = Numbers::from(*self);
        [first, end, first_ms, last_ms, bytes].into_iter().for_each(|it| row.put_u64_le(it));
        [rows, checksum].into_iter().for_each(|it| row.put_u32_le(it));
    }

    fn decode(mut row: &[u8]) -> ObjectRef {
        let [first, end, first_ms, last_ms, bytes] = [(); 5].map(|()| row.get_u64_le());
        ObjectRef::from((first, end, first_ms, last_ms, bytes, row.get_u32_le(), row.get_u32_le()))
    }
}
