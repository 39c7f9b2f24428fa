//! Lease tables: the part of DynamoDB's API that the KCL and other consumers use, one file for each operation.
//!
//! The definition of a table is an entry of a catalog. Its items are in `table-store`: each as JSON, under the bytes of its
//! key. An index is not stored. Tables are small, so a query of an index searches all items.

mod billing;
mod definition;
mod description;
mod direct;
mod errors;
mod expiry;
mod expressions;
mod item_write;
mod keys;
mod ops;
mod page;
mod runtime;
mod service;
mod stored_item;

pub use errors::TABLES;
pub use ops::DECLARATION;
pub use runtime::TableRuntime;
pub use service::{FindTableStream, TableOptions, TableService};
