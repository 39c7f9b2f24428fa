//! The metadata of Apache Iceberg tables (version 2 of the format), and requests to change them.
//!
//! ```text
//!  metadata.json ─► TableMetadata ─► Schema, PartitionSpec ─► (data files are written elsewhere)
//!                        │                                          ▼
//!                        ├──────────────► Delta ◄───────────── DataFile
//!                        │                  └─► manifests, manifest list, the request of a commit
//!                        └──────────────► Growth ─► the request for a schema with more columns
//! ```
//!
//! This crate only adds and deletes rows. Query engines read and maintain tables. There is no I/O, no clock and
//! no random number: the same input results in the same bytes.
//!
//! The crate `iceberg` cannot be used here. Its transactions reload the table before each attempt, commit to the
//! state that they find, and retry automatically. Therefore a caller cannot check before a commit whether the
//! rows are already in the table. It would also add a second version of arrow and parquet, and about a hundred
//! crates.

mod avro;
mod delta;
mod growth;
mod manifest;
mod metadata;
mod schema;
mod transform;
mod value;

pub use delta::Delta;
pub use growth::Growth;
pub use manifest::{ColumnMetrics, Content, DataFile, Files, ManifestError};
pub use metadata::{Snapshot, TableError, TableMetadata};
pub use schema::{Field, Schema, SchemaError, Type};
pub use transform::{PartitionField, PartitionSpec, Transform};
pub use value::Value;
