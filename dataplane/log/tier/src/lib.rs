//! Tiered storage: the older records of a shard, as objects in a bucket.
//!
//! ```text
//!  manifest, in the shard's state machine     [ page | page | page ] [ object | object ]
//!                                                 │                       │
//!  page: a list of objects, in the bucket         └─► [ object | ... ]    │
//!                                                          │              │
//!  object: records, in the bucket                          └──────────────┴─► [ bundle | bundle | ... | index ]
//! ```
//!
//! - A read needs at most three requests for its first record: a page, the index of an object, and bundles.
//! - Objects and pages never change. Their keys contain their checksums, so a former leader that still uploads overwrites
//!   nothing, and the bucket needs no conditional writes.
//! - An object counts once the shard has committed its [`Change`] to the [`Manifest`].
//! - Only keys that end before the committed start of the manifest are deleted. This rule also removes the objects that were
//!   never committed, and the pages that were merged.
//! - A copy of the manifest is in the shard's root, for a restore. The listing tells which objects came after it.
//! - A restored stream has a [`Pin`] in each folder that it reads. No deletion takes the objects that a pin covers.
//!
//! The crate `shard` decides when to upload and to delete. The program implements [`Bucket`].

mod bucket;
mod cache;
mod compare;
mod delete;
mod download;
mod expire;
mod folder;
mod manifest;
mod metrics;
mod object;
mod object_ref;
mod page;
mod pin;
mod read;
mod root;
mod table;
mod tiering;
mod upload;

pub use bucket::{Bucket, BucketRequest, ListedObject, TierError};
pub use compare::{MissingPart, Verification};
pub use folder::{Folder, SharedBucket};
pub use manifest::{Change, Manifest};
pub use metrics::Metrics;
pub use object::ObjectBuilder;
pub use object_ref::ObjectRef;
pub use pin::Pin;
pub use read::ColdRead;
pub use root::{RootVersion, RootWriter};
pub use tiering::{Limits, Tiering};
