//! The list of a shard's objects. It is part of the shard's state machine, so all replicas agree on it.

use model::{Offset, UnixMillis};
use planted::{Bug, is_planted};
use serde::{Deserialize, Serialize};

use crate::object_ref::ObjectRef;

/// With the largest pages, this is 8 million objects. The manifest then still fits into the image.
pub(crate) const PAGES_MAX: usize = 150;

/// Objects are in the order of their records. There is a gap between two only if retention removed records before their upload.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Manifest {
    /// The objects that end here or before have expired.
    start: u64,
    /// The end of the newest object, also after it has expired.
    end: u64,
    /// The highest end before a [`Change::Rewind`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    rewound_from: Option<u64>,
    /// The size of the expired objects in the first page.
    expired_bytes: u64,
    pub(crate) pages: Vec<ObjectRef>,
    /// The objects after the last page.
    pub(crate) objects: Vec<ObjectRef>,
}

/// A change of the manifest, in the format of the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Change {
    /// Has no effect unless the manifest ends at `after`. A `page` ends with the object, and replaces all that it covers.
    Append { after: u64, object: ObjectRef, page: Option<ObjectRef> },
    /// Removes the objects up to `start`. None of them has a record after `last_ms`.
    Expire { start: u64, last_ms: u64, expired_bytes: u64 },
    /// Drops the objects after `end`, so that their records are uploaded again. Has no effect unless the manifest ends at
    /// `after`. If `end` is within a page, `page` has the objects that remain of it.
    Rewind { after: u64, end: u64, page: Option<ObjectRef> },
}

impl Manifest {
    /// What other processes know of a manifest.
    #[must_use]
    pub fn with_end(end: Offset) -> Manifest {
        Manifest { end: end.0, ..Manifest::default() }
    }

    #[must_use]
    pub fn start(&self) -> Offset {
        Offset(self.start)
    }

    /// The records before this offset may leave the disk.
    #[must_use]
    pub fn end(&self) -> Offset {
        Offset(self.end)
    }

    /// The highest end that the manifest has ever had. No root of its own history has a higher one.
    #[must_use]
    pub fn highest_end(&self) -> Offset {
        Offset(self.rewound_from.unwrap_or_default().max(self.end))
    }

    /// The arrival time of the newest record, unless it has expired.
    #[must_use]
    pub fn last_timestamp(&self) -> Option<UnixMillis> {
        Some(self.objects.last().or(self.pages.last())?.last_timestamp)
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.pages.is_empty() && self.objects.is_empty()
    }

    /// The size of the objects that have not expired.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        let all: u64 = self.pages.iter().chain(&self.objects).map(|it| it.bytes).sum();
        all.saturating_sub(self.expired_bytes)
    }

    pub fn apply(&mut self, change: &Change) {
        match *change {
            Change::Append { after, .. }
                if after != self.end && !is_planted(Bug::TrustDeposedUploader) => {}
            Change::Append { object, page, .. } => {
                self.end = object.end.0;
                self.objects.push(object);
                if let Some(page) = page {
                    self.objects.clear();
                    self.pages.retain(|it| it.end <= page.first);
                    self.pages.push(page);
                }
            }
            Change::Expire { start, .. } if start <= self.start => {}
            Change::Expire { start, expired_bytes, .. } => {
                (self.start, self.expired_bytes) = (start, expired_bytes);
                self.pages.retain(|it| start < it.end.0);
                self.objects.retain(|it| start < it.end.0);
            }
            Change::Rewind { after, .. } if after != self.end => {}
            Change::Rewind { end, page, .. } => {
                (self.rewound_from, self.end) = (Some(self.highest_end().0), end);
                self.pages.retain(|it| it.end.0 <= end);
                self.pages.extend(page);
                self.objects.retain(|it| it.end.0 <= end);
            }
        }
    }

    /// A manifest whose JSON form is as long as any can be.
    #[must_use]
    pub fn largest() -> Manifest {
        let (offset, ms, bytes) = (10_u64.pow(15) - 1, 10_u64.pow(13) - 1, 10_u64.pow(13) - 1);
        let part = ObjectRef::from((offset, offset, ms, ms, bytes, 65_536, u32::MAX));
        let objects = vec![part; crate::Limits::STANDARD.page_objects_min];
        let pages = vec![part; PAGES_MAX];
        Manifest {
            start: offset,
            end: offset,
            rewound_from: Some(offset),
            expired_bytes: bytes,
            pages,
            objects,
        }
    }
}
