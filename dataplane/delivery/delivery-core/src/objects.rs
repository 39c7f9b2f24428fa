//! Objects: their names, their compression, and documents about refused records.
//!
//! ```text
//!  prefix with expressions ─► Template ─┐
//!  ObjectId, oldest arrival ────────────┴─► Naming ─► key
//!  records ─► ObjectWriter ─► bytes
//!  refused records ─► RefusedRecord ─► lines of JSON
//! ```
//!
//! This module also contains names for other destinations: the indexes of search engines, the ids of records,
//! and Redshift's COPY statement.

pub mod compaction;
mod compression;
mod id;
mod naming;
pub mod redshift;
mod refused;
pub mod search;
mod snappy;
mod template;
mod time;
mod zip;

pub use compression::{OBJECT_BYTES_MAX, ObjectWriter, WriteError, content_encoding};
pub use id::{ObjectId, PartitionKeys};
pub use naming::{KEY_BYTES_MAX, ManifestUse, Naming, NamingError, ParsedKey};
pub use refused::{CatalogTable, ErrorOutputType, Refusal, RefusedRecord};
pub use snappy::{SNAPPY_MAGIC_BYTES, is_snappy_for_java};
pub use template::{
    KeyError, KeySource, PREFIX_CHARS_MAX, Template, TemplateError, TemplateProblem,
};
pub use time::Zone;
